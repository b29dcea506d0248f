// SPDX-License-Identifier: Apache-2.0
/* confine/messages.h - what parent and child say to each other: structs of one size, one a packet. */
#pragma once
#include <liburing.h>
#include <limits.h>
#include <netinet/in.h>
#include <sys/un.h>

#include "base/volume/volume_content.h"
#include "decant/stage.h"
#include "export/tree_file.h"
#include "fill/probe.h"
#include "net/temporary_login.h"
#include "sink/target.h"

/* The child's only argument. With the second one it is a spare: its job comes with the first order, and a stream with the second. */
#define CONFINE_ARGUMENT       "--confined-child"
#define CONFINE_ARGUMENT_SPARE "--confined-spare"

/* Set and not empty: a system call that the filter refuses unexpectedly ends the child. */
#define CONFINE_STRICT_VARIABLE "DECANT_STRICT_FILTER"

/* Fills of one child, from its start to its end. They are numbered from 1. */
#define CONFINE_JOBS_MOST 64

/* Its descriptors. 0 is a source that is a stream; 1 and 2 are a pipe to the parent's log. */
enum {
    CONFINE_FD_REQUESTS = 3, /* struct confine_message out, struct confine_answer in */
    CONFINE_FD_ORDERS,       /* struct confine_order in                              */
    CONFINE_FD_RING,         /* inherited, because Linux sends no ring through a socket */
    CONFINE_FD_JOB,
    CONFINE_FDS,
};

enum confine_type {
    /* Not answered. */
    CONFINE_READY, /* the first; number: the parts that are missing */
    CONFINE_ALIVE,
    CONFINE_PROGRESS,
    CONFINE_DONE,         /* the last of its job */
    CONFINE_JOURNAL_PART, /* text: what the next WRITE_JOURNAL writes goes on so */

    /* Answered: see base/system/broker.h. */
    CONFINE_OPEN_SOURCE,   /* text */
    CONFINE_CHECK_SIBLING, /* text */
    CONFINE_OPEN_SPILL,
    CONFINE_OPEN_TARGET, /* number: keep    */
    CONFINE_OPEN_RING,   /* no descriptor comes: the target is put into CONFINE_FD_RING */
    CONFINE_SYNC_NAME,
    CONFINE_READ_JOURNAL,
    CONFINE_WRITE_JOURNAL,
    CONFINE_REMOVE_JOURNAL,
    CONFINE_RESOLVE, /* name; number: AI_ADDRCONFIG or 0. A socket, which brings a struct confine_resolved */
    CONFINE_CONNECT,      /* address         */
    CONFINE_IS_MACHINE,   /* address; number: gateway */
    CONFINE_AUTHORITIES,  /* number: of curl */
    CONFINE_FIND_DISK,    /* a file in memory with its path */
    CONFINE_OPEN_WINDOW,  /* a file in memory that is a struct confine_window */
    CONFINE_PULL,         /* range: its len is the most that is wanted */
    CONFINE_SEEK,         /* range */
    CONFINE_COVER_MEMORY, /* range: its len is what the job wants to use in all */
    CONFINE_SET_ATTRIBUTE, /* text: the entry; number: bytes of the value. Name and value are in the window */

    /* Of a child that reads a tree, beside READY and OPEN_WINDOW. */
    CONFINE_GET_ATTRIBUTE, /* text: the entry. Name and value are in the window, and pulled.len has its bytes */
    CONFINE_OUTPUT, /* number: bytes in the window. Answered once they are taken */
    CONFINE_RESULT, /* result; not answered */

    /* Of a task. */
    CONFINE_OPEN_INPUT,  /* a file in memory */
    CONFINE_QUESTION,    /* number: bytes of text */
    CONFINE_TASK_OUTPUT, /* the same; not answered */
    CONFINE_TYPES,
};

union confine_ip {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

union confine_address {
    union confine_ip ip;
    struct sockaddr_un path;
};

struct confine_error {
    uint32_t kind, remedy, problem, checksum_differs;
    int32_t sys, http_status;
    char text[sizeof(((struct dc_err *)0)->msg)];
};

struct confine_name {
    char host[256], port[32];
};

/* Of PROGRESS and DONE. */
struct confine_report {
    struct dc_fill_progress progress; /* its engine is in `number` */
    struct dc_source_info info;
    char version[DC_SOURCE_VERSION_SIZE];
    struct confine_error error;
};

/* What a call of export/tree_reader.h has returned. Its bytes are in the window. */
struct confine_result {
    struct confine_error error;
    uint64_t
        number; /* whether disk.img is all; the size of the tar file; the pieces of a block */
    struct dc_tree_file file;
    char left_out[DC_LEFT_OUT_SIZE];
};

struct confine_message {
    uint32_t type, number;
    uint32_t job; /* 0: the oldest one that runs */
    union {
        char text[PATH_MAX];
        struct confine_name name;
        union confine_address address;
        struct confine_report report;
        struct confine_result result;
        struct {
            uint64_t off, len;
        } range;
    };
};

/* Memory that both have, for what is too large for a message. The child can change it at any time. */
struct confine_window {
    char pulled[1 << 20]; /* as much as a push source holds */
    char attribute[XATTR_NAME_MAX + 1], value[XATTR_SIZE_MAX];
};

struct confine_pulled {
    enum dc_pull got;
    enum dc_span_kind kind;
    uint64_t off, len;
    bool known;
    struct dc_source_info info;
};

/* It may come with a descriptor. */
struct confine_answer {
    int32_t sys; /* why there is none; 0 after an OPEN_RING that has succeeded */
    bool yes;
    struct confine_error error;
    struct dc_target target;
    struct io_uring_params ring;
    struct confine_pulled pulled;
};

struct confine_resolved {
    int32_t rc, sys; /* of getaddrinfo(3) */
    uint32_t n;
    union confine_ip address[64];
};

enum confine_order_type {
    CONFINE_ADD, /* comes with a file in memory that is a packed job */
    CONFINE_CANCEL,
    CONFINE_LIMIT,
    CONFINE_WAKE,  /* a PULL that had to wait may have more */
    CONFINE_LOGIN, /* begins a struct confine_login */
};

struct confine_order {
    uint32_t type, job;
    uint64_t bytes_per_s, connections; /* of CONFINE_LIMIT */
};

/* The orders of a child that reads a tree. */
struct confine_call {
    enum {
        CONFINE_FIND_REST,
        CONFINE_LIST,
        CONFINE_READ,
        CONFINE_CUT, /* len: blocks at most. Where they start is its output */
        CONFINE_READ_FILE,
        CONFINE_PACK,
    } type;
    uint64_t off, len;
    char path[PATH_MAX];
};

/* struct dc_login, where "" is NULL. */
struct confine_login {
    struct confine_order order;
    char user[DC_LOGIN_KEY_SIZE], password[DC_LOGIN_KEY_SIZE], header[DC_LOGIN_HEADER_SIZE];
};

void confine_error_pack(const struct dc_err *err, struct confine_error *ret);
void confine_error_unpack(const struct confine_error *error, struct dc_err *ret);
/* Whether a child may end with it. */
bool confine_is_engine_kind(uint32_t kind);
/* For `number` of a message with this progress. */
uint32_t confine_engine_number(const struct dc_fill_progress *progress);

/*
 * Make a child's message safe to use, in place: texts end and show nothing invisible, enums and bools are in their
 * ranges, pointers are ours. False: no child of ours sends this.
 */
bool confine_message_check(struct confine_message *m);

/* One packet, with the descriptor fd unless that is -1. Never waits. */
bool confine_send(int socket, const void *data, size_t len, int fd);
/* Waits for one packet, and answers as recvmsg(2). *ret_fd: what has come with it, or -1. */
ssize_t confine_receive(int socket, void *data, size_t len, int *ret_fd);
/* A file in memory with these bytes, which nobody can change or add to; -1: see errno. */
int confine_memory_file(const void *data, size_t len);
/* The descriptor of a new window, which is mapped at *ret; -1: see errno. */
int confine_window_open(struct confine_window **ret);
