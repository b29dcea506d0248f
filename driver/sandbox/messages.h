// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/messages.h - the protocol between parent and child: one fixed-size struct per packet.
 */
#pragma once
#include <liburing.h>
#include <limits.h>
#include <netinet/in.h>
#include <sys/un.h>

#include "base/system/sandbox_broker.h"
#include "base/volume/volume_content.h"
#include "decant/stage.h"
#include "export/tree_file.h"
#include "fill/probe.h"
#include "net/temporary_credentials.h"
#include "sink/target.h"

/*
 * The child's only argument. An idle (pre-started) child gets its job with the first command,
 * and any input stream with the second.
 */
#define SANDBOX_ARGUMENT      "--confined-child"
#define SANDBOX_ARGUMENT_IDLE "--confined-spare"

/*
 * If this environment variable is non-empty, an unexpected seccomp denial terminates the child.
 */
#define SANDBOX_STRICT_VARIABLE "DECANT_STRICT_FILTER"

/* Maximum number of fills over a child's lifetime. They are numbered from 1. */
#define SANDBOX_JOBS_MAX 64
/*
 * A fill needs one spill file, plus one for each of its at most three restarts. Listing a tree
 * needs five, and a push two more for its table and the base's, in up to three attempts.
 */
#define SANDBOX_SPILLS_MAX 24

/*
 * The child's file descriptors. 0 is the source if that is a stream. 1 and 2 are a pipe to the
 * parent's log.
 */
enum {
    /* Sends struct sandbox_message, receives struct sandbox_response. */
    SANDBOX_FD_REQUESTS = 3,
    SANDBOX_FD_COMMANDS, /* Receives struct sandbox_command. */
    SANDBOX_FD_RING, /* The io_uring. Inherited, because Linux cannot pass one over a socket. */
    SANDBOX_FD_JOB,
    SANDBOX_FDS,
    /* The child's executable, if it was started from a descriptor. The child closes it. */
    SANDBOX_FD_PROGRAM = SANDBOX_FDS,
};

enum sandbox_type {
    /* Notifications, which get no response. */
    SANDBOX_READY, /* Always first. `number` is the mask of missing sandbox features. */
    SANDBOX_ALIVE, /* From a tree reader, `listed_files` is the progress of its listing. */
    SANDBOX_PROGRESS,
    SANDBOX_DONE,         /* The last message of a job. */
    SANDBOX_JOURNAL_PART, /* Appends `text` to the data for the next SANDBOX_WRITE_JOURNAL. */

    /* Requests, which get a response. See base/system/sandbox_broker.h. */
    SANDBOX_OPEN_SOURCE,   /* `text` is the path. */
    SANDBOX_CHECK_SIBLING, /* `text` is the name of a file next to the source. */
    SANDBOX_OPEN_SPILL,
    SANDBOX_OPEN_TARGET, /* `number` is nonzero to keep the existing content. */
    SANDBOX_OPEN_RING,   /* Registers the target with SANDBOX_FD_RING. Returns no descriptor. */
    SANDBOX_SYNC_NAME,
    SANDBOX_READ_JOURNAL,
    SANDBOX_WRITE_JOURNAL,
    SANDBOX_REMOVE_JOURNAL,
    /*
     * Resolves `name`, with AI_ADDRCONFIG or 0 in `number`. Returns a socket that delivers a
     * struct sandbox_resolved.
     */
    SANDBOX_RESOLVE,
    SANDBOX_CONNECT, /* Returns a socket that is connecting to `address`. */
    /* Asks whether `address` is local or, if `number` is nonzero, a gateway. */
    SANDBOX_IS_HOST_ADDRESS,
    SANDBOX_CHECK_CONNECTION, /* Asks whether NetworkPolicies allow `address`. */
    /* Returns the CA certificates: libcurl's if `number` is nonzero, otherwise OpenSSL's. */
    SANDBOX_OPEN_CA_BUNDLE,
    SANDBOX_FIND_DISK, /* Returns a memfd with the path of the disk in a mounted image. */
    SANDBOX_OPEN_SHARED_BUFFER, /* Returns a memfd to map as a struct sandbox_shared_buffer. */
    SANDBOX_PULL,               /* Pulls `range.len` bytes; `number` is `whole_holes`. */
    SANDBOX_SEEK,               /* Seeks the fed source to `range`. */
    SANDBOX_RESERVE_MEMORY,     /* Asks to use `range.len` bytes of memory in total. */
    /*
     * Sets an extended attribute on the path in `text`. The name and the `number` bytes of its
     * value are in the shared buffer.
     */
    SANDBOX_SET_ATTRIBUTE,

    /*
     * Sent by a tree reader, which also uses SANDBOX_READY, SANDBOX_OPEN_SHARED_BUFFER and
     * SANDBOX_OPEN_SPILL.
     */
    /*
     * Reads an extended attribute of the path in `text`. The name and value pass through the
     * shared buffer, and the response has the length in `pulled.len`.
     */
    SANDBOX_GET_ATTRIBUTE,
    SANDBOX_FIND_PLAIN_FILES, /* Answers the batch in the shared buffer. */
    /* The shared buffer holds `number` bytes. The parent responds after consuming them. */
    SANDBOX_OUTPUT,
    SANDBOX_RESULT, /* Ends a call with `result`. Gets no response. */

    /* Sent by a task. */
    SANDBOX_OPEN_INPUT,  /* Returns a memfd with the task's input. */
    SANDBOX_QUESTION,    /* Passes `number` bytes of `text` to the caller's ask(). */
    SANDBOX_TASK_OUTPUT, /* Outputs `number` bytes of `text`. Gets no response. */
    SANDBOX_TYPES,
};

union sandbox_ip {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

union sandbox_address {
    union sandbox_ip ip;
    struct sockaddr_un path;
};

struct sandbox_error {
    uint32_t kind, remedy, problem, checksum_differs;
    int32_t sys, http_status;
    char text[sizeof(((struct dc_err *)0)->msg)];
};

struct sandbox_name {
    char host[256], port[32];
};

/* Payload of SANDBOX_PROGRESS and SANDBOX_DONE. */
struct sandbox_report {
    /* The `engine` pointer is sent as an index in the message's `number`. */
    struct dc_fill_progress progress;
    struct dc_source_info info;
    char version[DC_SOURCE_VERSION_SIZE];
    struct sandbox_error error;
};

/* The result of a call from export/tree_reader.h. Any data is in the shared buffer. */
struct sandbox_result {
    struct sandbox_error error;
    /*
     * Depends on the call: whether disk.img is the only content (FIND_REST), the tar size
     * (LIST), or the pieces per block (CUT).
     */
    uint64_t number;
    struct dc_tree_file file;
    char left_out[DC_LEFT_OUT_SIZE];
};

struct sandbox_message {
    uint32_t type, number;
    uint32_t job; /* Job number, or 0 for the oldest running job. */
    union {
        char text[PATH_MAX];
        struct sandbox_name name;
        union sandbox_address address;
        struct sandbox_report report;
        struct sandbox_result result;
        uint64_t listed_files;
        struct {
            uint64_t off, len;
        } range;
    };
};

/*
 * Shared memory for data that is too large for a message. The child can modify it at any time.
 */
struct sandbox_shared_buffer {
    char pulled[1 << 20]; /* The size of an upload's buffer. */
    char attribute[XATTR_NAME_MAX + 1], value[XATTR_SIZE_MAX];
    struct dc_file_batch batch;
};

struct sandbox_pulled {
    enum dc_pull got;
    enum dc_span_kind kind;
    uint64_t off, len;
    bool known;
    struct dc_source_info info;
};

/* The parent's response. A file descriptor may be attached. */
struct sandbox_response {
    /* errno if no descriptor is attached. 0 after a successful SANDBOX_OPEN_RING. */
    int32_t sys;
    bool yes;
    struct sandbox_error error;
    struct dc_target target;
    struct io_uring_params ring;
    struct sandbox_pulled pulled;
};

struct sandbox_resolved {
    int32_t rc, sys; /* Return value and errno of getaddrinfo(3). */
    uint32_t n;
    union sandbox_ip address[64];
};

enum sandbox_command_type {
    SANDBOX_ADD, /* Adds a job, serialised in the attached memfd. */
    SANDBOX_CANCEL,
    SANDBOX_LIMIT,
    SANDBOX_WAKE,        /* A SANDBOX_PULL that had to wait can be retried. */
    SANDBOX_CREDENTIALS, /* The packet is a struct sandbox_credentials. */
};

struct sandbox_command {
    uint32_t type, job;
    uint64_t bytes_per_s, connections; /* Arguments of SANDBOX_LIMIT. */
};

/* A command for a tree reader child. */
struct sandbox_call {
    enum {
        SANDBOX_FIND_REST,
        SANDBOX_LIST,
        SANDBOX_READ,
        /* Splits the archive into at most `len` blocks, and outputs their offsets. */
        SANDBOX_CUT,
        SANDBOX_READ_FILE,
        SANDBOX_PACK,
    } type;
    uint64_t off, len;
    char path[PATH_MAX];
};

/* Wire form of struct dc_session_credentials. An empty string stands for NULL. */
struct sandbox_credentials {
    struct sandbox_command order;
    char user[DC_CREDENTIALS_KEY_SIZE];
    char password[DC_CREDENTIALS_KEY_SIZE];
    char header[DC_CREDENTIALS_HEADER_SIZE];
};

void sandbox_error_pack(const struct dc_err *err, struct sandbox_error *ret);
void sandbox_error_unpack(const struct sandbox_error *error, struct dc_err *ret);
/* Returns true if a child is allowed to report this error kind. */
bool sandbox_is_allowed_error_kind(uint32_t kind);
/* Encodes `progress->engine` for the `number` field of a message. */
uint32_t sandbox_engine_number(const struct dc_fill_progress *progress);

/*
 * Validates and sanitises a child's message in place. Checks string termination and the ranges
 * of enums and booleans, escapes invisible characters, and replaces pointers. Returns false on
 * a protocol violation.
 */
bool sandbox_message_check(struct sandbox_message *m);

/* Sends one packet without blocking, and attaches `fd` unless it is -1. */
bool sandbox_send(int socket, const void *data, size_t len, int fd);
/*
 * Waits for one packet and returns the same as recvmsg(2). `*ret_fd` is the attached
 * descriptor, or -1.
 */
ssize_t sandbox_receive(int socket, void *data, size_t len, int *ret_fd);
/* Returns a sealed, read-only memfd that contains `data`, or -1 with errno set. */
int sandbox_create_memfd(const void *data, size_t len);
/*
 * Creates the shared buffer and maps it at `*ret`. Returns its descriptor, or -1 with errno
 * set.
 */
int sandbox_shared_buffer_open(struct sandbox_shared_buffer **ret);
