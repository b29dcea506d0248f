// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/messages.h - the protocol between parent and child: one fixed-size struct per packet.
 */
#pragma once
#include <liburing.h>
#include <limits.h>
#include <netinet/in.h>
#include <sys/un.h>

#include "base/volume/volume_content.h"
#include "decant/stage.h"
#include "export/tree_file.h"
#include "fill/probe.h"
#include "net/temporary_credentials.h"
#include "sink/target.h"

/*
 * The child's only argument. A spare (pre-started) child gets its job with the first command,
 * and any input stream with the second.
 */
#define CONFINE_ARGUMENT       "--confined-child"
#define CONFINE_ARGUMENT_SPARE "--confined-spare"

/*
 * If this environment variable is non-empty, an unexpected seccomp denial terminates the child.
 */
#define CONFINE_STRICT_VARIABLE "DECANT_STRICT_FILTER"

/* Maximum number of fills over a child's lifetime. They are numbered from 1. */
#define CONFINE_JOBS_MOST 64

/*
 * The child's file descriptors. 0 is the source if that is a stream. 1 and 2 are a pipe to the
 * parent's log.
 */
enum {
    CONFINE_FD_REQUESTS = 3, /* Sends struct confine_message, receives struct confine_answer. */
    CONFINE_FD_ORDERS,       /* Receives struct confine_order. */
    CONFINE_FD_RING, /* The io_uring. Inherited, because Linux cannot pass one over a socket. */
    CONFINE_FD_JOB,
    CONFINE_FDS,
};

enum confine_type {
    /* Notifications, which get no response. */
    CONFINE_READY, /* Always first. `number` is the mask of missing sandbox features. */
    CONFINE_ALIVE,
    CONFINE_PROGRESS,
    CONFINE_DONE,         /* The last message of a job. */
    CONFINE_JOURNAL_PART, /* Appends `text` to the data for the next CONFINE_WRITE_JOURNAL. */

    /* Requests, which get a response. See base/system/sandbox_broker.h. */
    CONFINE_OPEN_SOURCE,   /* `text` is the path. */
    CONFINE_CHECK_SIBLING, /* `text` is the name of a file next to the source. */
    CONFINE_OPEN_SPILL,
    CONFINE_OPEN_TARGET, /* `number` is nonzero to keep the existing content. */
    CONFINE_OPEN_RING,   /* Registers the target with CONFINE_FD_RING. Returns no descriptor. */
    CONFINE_SYNC_NAME,
    CONFINE_READ_JOURNAL,
    CONFINE_WRITE_JOURNAL,
    CONFINE_REMOVE_JOURNAL,
    /*
     * Resolves `name`, with AI_ADDRCONFIG or 0 in `number`. Returns a socket that delivers a
     * struct confine_resolved.
     */
    CONFINE_RESOLVE,
    CONFINE_CONNECT, /* Returns a socket that is connecting to `address`. */
    /* Asks whether `address` is local or, if `number` is nonzero, a gateway. */
    CONFINE_IS_MACHINE,
    /* Returns the CA certificates: libcurl's if `number` is nonzero, otherwise OpenSSL's. */
    CONFINE_AUTHORITIES,
    CONFINE_FIND_DISK,    /* Returns a memfd with the path of the disk in a mounted image. */
    CONFINE_OPEN_WINDOW,  /* Returns a memfd to map as a struct confine_window. */
    CONFINE_PULL,         /* Reads up to `range.len` bytes from the push source. */
    CONFINE_SEEK,         /* Seeks the push source to `range`. */
    CONFINE_COVER_MEMORY, /* Asks to use `range.len` bytes of memory in total. */
    /*
     * Sets an extended attribute on the path in `text`. The name and the `number` bytes of its
     * value are in the shared buffer.
     */
    CONFINE_SET_ATTRIBUTE,

    /* Sent by a tree reader, which also uses CONFINE_READY and CONFINE_OPEN_WINDOW. */
    /*
     * Reads an extended attribute of the path in `text`. The name and value pass through the
     * shared buffer, and the response has the length in `pulled.len`.
     */
    CONFINE_GET_ATTRIBUTE,
    /* The shared buffer holds `number` bytes. The parent responds after consuming them. */
    CONFINE_OUTPUT,
    CONFINE_RESULT, /* Ends a call with `result`. Gets no response. */

    /* Sent by a task. */
    CONFINE_OPEN_INPUT,  /* Returns a memfd with the task's input. */
    CONFINE_QUESTION,    /* Passes `number` bytes of `text` to the caller's ask(). */
    CONFINE_TASK_OUTPUT, /* Outputs `number` bytes of `text`. Gets no response. */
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

/* Payload of CONFINE_PROGRESS and CONFINE_DONE. */
struct confine_report {
    /* The `engine` pointer is sent as an index in the message's `number`. */
    struct dc_fill_progress progress;
    struct dc_source_info info;
    char version[DC_SOURCE_VERSION_SIZE];
    struct confine_error error;
};

/* The result of a call from export/tree_reader.h. Any data is in the shared buffer. */
struct confine_result {
    struct confine_error error;
    /*
     * Depends on the call: whether disk.img is the only content (FIND_REST), the tar size
     * (LIST), or the pieces per block (CUT).
     */
    uint64_t number;
    struct dc_tree_file file;
    char left_out[DC_LEFT_OUT_SIZE];
};

struct confine_message {
    uint32_t type, number;
    uint32_t job; /* Job number, or 0 for the oldest running job. */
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

/*
 * Shared memory for data that is too large for a message. The child can modify it at any time.
 */
struct confine_window {
    char pulled[1 << 20]; /* The size of an upload's buffer. */
    char attribute[XATTR_NAME_MAX + 1], value[XATTR_SIZE_MAX];
};

struct confine_pulled {
    enum dc_pull got;
    enum dc_span_kind kind;
    uint64_t off, len;
    bool known;
    struct dc_source_info info;
};

/* The parent's response. A file descriptor may be attached. */
struct confine_answer {
    /* errno if no descriptor is attached. 0 after a successful CONFINE_OPEN_RING. */
    int32_t sys;
    bool yes;
    struct confine_error error;
    struct dc_target target;
    struct io_uring_params ring;
    struct confine_pulled pulled;
};

struct confine_resolved {
    int32_t rc, sys; /* Return value and errno of getaddrinfo(3). */
    uint32_t n;
    union confine_ip address[64];
};

enum confine_order_type {
    CONFINE_ADD, /* Adds a job, serialised in the attached memfd. */
    CONFINE_CANCEL,
    CONFINE_LIMIT,
    CONFINE_WAKE,  /* A CONFINE_PULL that had to wait can be retried. */
    CONFINE_LOGIN, /* The packet is a struct confine_login. */
};

struct confine_order {
    uint32_t type, job;
    uint64_t bytes_per_s, connections; /* Arguments of CONFINE_LIMIT. */
};

/* A command for a tree reader child. */
struct confine_call {
    enum {
        CONFINE_FIND_REST,
        CONFINE_LIST,
        CONFINE_READ,
        /* Splits the archive into at most `len` blocks, and outputs their offsets. */
        CONFINE_CUT,
        CONFINE_READ_FILE,
        CONFINE_PACK,
    } type;
    uint64_t off, len;
    char path[PATH_MAX];
};

/* Wire form of struct dc_login. An empty string stands for NULL. */
struct confine_login {
    struct confine_order order;
    char user[DC_LOGIN_KEY_SIZE], password[DC_LOGIN_KEY_SIZE], header[DC_LOGIN_HEADER_SIZE];
};

void confine_error_pack(const struct dc_err *err, struct confine_error *ret);
void confine_error_unpack(const struct confine_error *error, struct dc_err *ret);
/* Returns true if a child is allowed to report this error kind. */
bool confine_is_engine_kind(uint32_t kind);
/* Encodes `progress->engine` for the `number` field of a message. */
uint32_t confine_engine_number(const struct dc_fill_progress *progress);

/*
 * Validates and sanitises a child's message in place. Checks string termination and the ranges
 * of enums and booleans, escapes invisible characters, and replaces pointers. Returns false on
 * a protocol violation.
 */
bool confine_message_check(struct confine_message *m);

/* Sends one packet without blocking, and attaches `fd` unless it is -1. */
bool confine_send(int socket, const void *data, size_t len, int fd);
/*
 * Waits for one packet and returns the same as recvmsg(2). `*ret_fd` is the attached
 * descriptor, or -1.
 */
ssize_t confine_receive(int socket, void *data, size_t len, int *ret_fd);
/* Returns a sealed, read-only memfd that contains `data`, or -1 with errno set. */
int confine_memory_file(const void *data, size_t len);
/*
 * Creates the shared buffer and maps it at `*ret`. Returns its descriptor, or -1 with errno
 * set.
 */
int confine_window_open(struct confine_window **ret);
