// SPDX-License-Identifier: Apache-2.0
/* cli/upload.h - the parts of decant upload: the file, the claim that waits for it, and the gateway that takes its bytes. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "cli/cluster_session.h"
#include "cli/new_pvc.h"
#include "cli/options.h"
#include "decant/err.h"
#include "net/http.h"

/* --- The file: upload_file.c --- */

#define CLI_UPLOAD_MARK 128

struct cli_upload_file {
    const char *path; /* borrowed */
    int fd;
    uint64_t size;                 /* of what is sent */
    struct dc_tar_file *directory; /* is sent instead of fd; may be NULL */
    /* If not empty, this is sent before the file's file_size bytes, and zeros after them. */
    struct dc_buf tar_header;
    uint64_t file_size;
    bool is_stream; /* fd is a buffered pipe, which has no name or permissions of its own */
    /*
     * Size, time of change, and a checksum of its first and last bytes: the same text is the same file,
     * so that an upload that another run has begun can be gone on with.
     */
    char mark[CLI_UPLOAD_MARK];
};

/* A file or a block device that has bytes: what can be read again from any place. */
int cli_upload_file_open(const char *path, struct cli_upload_file *ret, struct dc_err *err);
/* Present a directory as a tar archive. */
int cli_upload_open_directory(struct cli_session *s, const char *path,
                              struct cli_upload_file *ret, struct dc_err *err);
/* Buffer a pipe, or standard input for "-", in a temporary file, so that it can be sent again. */
int cli_upload_open_stream(struct cli_session *s, const char *path, struct cli_upload_file *ret,
                           struct dc_err *err);
/* Present an open file as a tar archive that contains it. name NULL: its own. */
int cli_upload_wrap_file(struct cli_upload_file *image, const char *name, struct dc_err *err);
void cli_upload_file_close(struct cli_upload_file *image); /* one of fd -1 is allowed */

/* At most cap bytes at off; fewer than 1 fails, as a file that has shrunk does. */
ssize_t cli_upload_file_read(const struct cli_upload_file *image, uint64_t off, void *to,
                             size_t cap, struct dc_err *err);

/*
 * The checksum of all of it, by the algorithm before the colon of `wanted` ("sha256", "sha256:HEX").
 * step learns how far it is; false ends it with DC_CANCELLED. DC_CORRUPT: not what HEX says.
 */
int cli_upload_file_digest(const struct cli_upload_file *image, const char *wanted,
                           bool (*step)(void *arg, uint64_t done), void *arg,
                           char ret[DC_DIGEST_TEXT], struct dc_err *err);

/* --- The claim and its Upload: upload_claim.c --- */

struct cli_upload_claim {
    struct cli_session *session;
    const struct cli_settings *settings;
    const char *ns, *claim; /* borrowed */
    const char *checksum;   /* "ALG:HEX" that the Upload has or gets; NULL: whatever it has */
    char *upload, *claim_uid;
    bool failed;            /* the claim has, for good                           */
    char *url, *token, *ca; /* as last read; ca NULL: the system's           */
    json_t *observed;       /* the Upload as it was then                         */
    bool filled;            /* the PVC already contains its data */
    bool has_data;          /* the PVC had its volume or its data when it was found */
    enum cli_content content;
    struct cli_new_pvc pvc; /* the PVC to create, unless claim_uid is set */
};

enum cli_awaits {
    CLI_AWAITS_BYTES,
    CLI_AWAITS_NOTHING, /* the claim is filled                             */
    CLI_AWAITS_FAILED,  /* *err: the claim has failed, or cannot be waited for */
};

/* Read the PVC and its Upload, if they exist. */
int cli_upload_claim_find(struct cli_upload_claim *a, struct dc_err *err);
/* Set a->content and a->pvc from the options, the existing objects and the file: upload_content.c. */
int cli_upload_inspect(struct cli_upload_claim *a, const struct cli_upload_file *file,
                       struct dc_err *err);
/* Create the objects that do not exist, or print them for --dry-run. */
int cli_upload_claim_create(struct cli_upload_claim *a, struct dc_err *err);
/*
 * Wait until bytes are awaited, then url, token and ca are there. What it waits for is reported on
 * standard error. Until until_ns, then DC_TIMEOUT.
 */
enum cli_awaits cli_upload_claim_ready(struct cli_upload_claim *a, uint64_t until_ns,
                                       struct dc_err *err);
/* If the gateway has rejected the data for lack of space, add the remedy to err. */
void cli_upload_advise_on_space(const struct cli_upload_claim *a, struct dc_err *err);
/* Does the Upload say that this file has been begun? And say it. Failing to is ignored. */
bool cli_upload_claim_begun(const struct cli_upload_claim *a, const char *mark);
void cli_upload_claim_note(struct cli_upload_claim *a, const char *mark);
int cli_upload_claim_bound(struct cli_upload_claim *a, uint64_t until_ns, struct dc_err *err);
void cli_upload_claim_done(struct cli_upload_claim *a);

/* A new reference, or NULL if out of memory. */
json_t *cli_upload_make_source(const struct cli_upload_claim *a);

/* --- decant-gateway: gateway_client.c --- */

/* Strings are borrowed for as long as requests run. */
struct cli_gateway {
    struct cli_session *session;
    struct dc_http *http;
    const char *url;        /* https://HOST/v1/upload/NAMESPACE/NAME          */
    const char *connect_to; /* "127.0.0.1:PORT" of a port-forward; NULL: url's */
    const char *token;
    const char *ca_file, *ca_pem; /* NULL: the system's */
    bool insecure;
};

/* What it said. */
struct cli_gateway_reply {
    int status;      /* of HTTP; 0: nothing came, and err says why        */
    char reason[64]; /* "Busy"                                            */
    char message[900];
    bool filled, ready, busy; /* of a question that was answered with 200 */
    uint64_t offset, length;  /* length 0: not known                      */
    struct dc_err err;
};

int cli_gateway_get_status(struct cli_gateway *d, struct cli_gateway_reply *ret,
                           struct dc_err *err);

struct cli_put {
    const struct cli_upload_file *image;
    uint64_t from; /* 0: from the start, over what has come before */
    /* Bytes up to here have been handed to the kernel, or more. */
    void (*sent)(void *arg, uint64_t upto);
    void *arg;
};
/*
 * Send the rest of it. Both fail with what is wrong on this side (DC_CANCELLED: interrupted); what the
 * gateway said or that nothing came is in *ret.
 */
int cli_gateway_put(struct cli_gateway *d, const struct cli_put *put,
                    struct cli_gateway_reply *ret, struct dc_err *err);

/* The answer's body, as an object of the gateway's. Pure. */
void cli_gateway_reply_parse(const char *body, size_t len, struct cli_gateway_reply *ret);
