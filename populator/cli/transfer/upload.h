// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/upload.h - the parts of decant upload: the local file, the target PVC and the
 * gateway client.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "base/volume/extents.h"
#include "cli/common/cluster_session.h"
#include "cli/common/new_pvc.h"
#include "cli/options.h"
#include "decant/err.h"
#include "net/http.h"

/* --- The file: upload_file.c --- */

#define CLI_UPLOAD_FINGERPRINT_SIZE 128

struct cli_upload_file {
    const char *path; /* Borrowed from the caller. */
    int fd;
    uint64_t size; /* Total number of bytes to send. */
    /* If not NULL, this tar of a directory is sent instead of `fd`. */
    struct dc_tar_file *directory;
    /*
     * If not empty, the file is sent as a tar archive: this header, `file_size` bytes of data,
     * and zero padding.
     */
    struct dc_buf tar_header;
    uint64_t file_size;
    bool is_stream; /* `fd` is a buffered pipe, which has no name or permissions of its own. */
    struct cli_upload_guard
        *guard; /* Detects writers. NULL if only this process has the file. */
    /*
     * Fingerprint of the file: its size, its mtime and a hash of its first and last bytes. A
     * later run resumes an upload only if this matches.
     */
    char fingerprint[CLI_UPLOAD_FINGERPRINT_SIZE];
    bool starts_over; /* No later run has the same fingerprint. */
};

/*
 * Open a non-empty regular file or block device. Both are seekable, which resuming requires.
 * This and the next two functions fail with DC_CHANGED for a disk that is in use.
 */
int cli_upload_file_open(const char *path, struct cli_upload_file *ret, struct dc_err *err);
/* Present a directory as a tar archive. */
int cli_upload_open_directory(struct cli_session *s, const char *path,
                              struct cli_upload_file *ret, struct dc_err *err);
/*
 * Buffer a pipe, or standard input for "-", in a temporary file, so that it can be sent again.
 */
int cli_upload_open_stream(struct cli_session *s, const char *path, struct cli_upload_file *ret,
                           struct dc_err *err);
/*
 * Present an open file as a tar archive that contains it under `name`, or under its own name if
 * that is NULL.
 */
int cli_upload_wrap_file(struct cli_upload_file *image, const char *name, struct dc_err *err);
/* Make the fingerprint unique, if a later run cannot tell whether the data has changed. */
void cli_upload_prevent_resume(struct cli_upload_file *image);
/* Close the file. image->fd may be -1. */
void cli_upload_file_close(struct cli_upload_file *image);

/* Read up to `cap` bytes at `off`. Fails with DC_CHANGED if the file has been written to. */
ssize_t cli_upload_file_read(const struct cli_upload_file *image, uint64_t off, void *to,
                             size_t cap, struct dc_err *err);

/* Measure the hole at `off`, or else read up to `cap` bytes. `off` must lie in the file. */
int cli_upload_file_read_extent(const struct cli_upload_file *image, uint64_t off, void *to,
                                size_t cap, struct dc_extent *ret, struct dc_err *err);

/*
 * Compute the file's checksum. `wanted` is "ALG" or "ALG:HEX"; a mismatch with HEX fails with
 * DC_CORRUPT. `step` receives the progress, and can return false to abort with DC_CANCELLED.
 */
int cli_upload_file_digest(const struct cli_upload_file *image, const char *wanted,
                           bool (*step)(void *arg, uint64_t done), void *arg,
                           char ret[DC_DIGEST_TEXT], struct dc_err *err);

/* --- The file as records of extents: upload_extents.c --- */

struct cli_extent_reader;

/* Start at offset `from` of `image`, which is borrowed. Release the result with free(). */
struct cli_extent_reader *cli_extent_reader_new(const struct cli_upload_file *image,
                                                uint64_t from);
/* Produce up to `cap` bytes of records (base/volume/extents.h). Returns 0 at the end. */
ssize_t cli_extent_reader_read(struct cli_extent_reader *r, void *to, size_t cap,
                               struct dc_err *err);
/* Return the offset in the file up to which records have been produced. */
uint64_t cli_extent_reader_get_offset(const struct cli_extent_reader *r);

/* --- The PVC and its Upload: upload_pvc.c --- */

struct cli_upload_claim {
    struct cli_session *session;
    const struct cli_settings *settings;
    const char *ns, *claim; /* Namespace and name of the PVC; borrowed. */
    const char *checksum;   /* "ALG:HEX" that the Upload must specify, or NULL to accept any. */
    char *upload, *claim_uid;
    bool failed; /* Populating the PVC has failed permanently. */
    /* How to reach the gateway, as last read. `ca` is NULL to use the system's CAs. */
    char *url, *token, *ca;
    json_t *observed;   /* The Upload, as last read. */
    int64_t progress_s; /* The last value of cli_claim.progress_s. */
    bool filled;        /* The PVC already contains its data. */
    bool has_data;      /* The PVC was already bound or populated when the command started. */
    bool starts_over;   /* A later run cannot resume this upload. */
    enum cli_content content;
    struct cli_new_pvc pvc; /* The PVC to create, unless `claim_uid` is set. */
};

enum cli_upload_state {
    CLI_UPLOAD_READY,
    CLI_UPLOAD_POPULATED, /* The PVC is already populated. */
    CLI_UPLOAD_FAILED,    /* The PVC or the wait has failed, and `err` says why. */
};

/* Read the PVC and its Upload, if they exist. */
int cli_upload_claim_find(struct cli_upload_claim *a, struct dc_err *err);
/*
 * Set a->content and a->pvc from the options, the existing objects and the file. Defined in
 * upload_content.c.
 */
int cli_upload_inspect(struct cli_upload_claim *a, const struct cli_upload_file *file,
                       struct dc_err *err);
/* Create the objects that do not exist, or print them for --dry-run. */
int cli_upload_claim_create(struct cli_upload_claim *a, struct dc_err *err);
/*
 * Wait until the Upload accepts data, and set a->url, a->token and a->ca. Reports its state on
 * standard error. Fails with DC_TIMEOUT at `until_ns`.
 */
enum cli_upload_state cli_upload_await_ready(struct cli_upload_claim *a, uint64_t until_ns,
                                             struct dc_err *err);
/*
 * If the PVC was deleted, replace `err` with that cause and return true. Otherwise the error
 * would be about a consequence, such as the missing Upload or a rejected token.
 */
bool cli_upload_blame_deleted_claim(struct cli_upload_claim *a, struct dc_err *err);
/* If the gateway has rejected the data for lack of space, add the remedy to err. */
void cli_upload_advise_on_space(const struct cli_upload_claim *a, struct dc_err *err);
/* Whether the Upload is annotated with the file fingerprint `mark`. */
bool cli_upload_has_fingerprint(const struct cli_upload_claim *a, const char *mark);
/* Whether the Upload is annotated with a fingerprint other than `mark`. */
bool cli_upload_has_other_file(const struct cli_upload_claim *a, const char *mark);
/* Annotate the Upload with `mark`. Fails only if another file's fingerprint may remain. */
int cli_upload_record_fingerprint(struct cli_upload_claim *a, const char *mark,
                                  struct dc_err *err);
int cli_upload_await_bound(struct cli_upload_claim *a, uint64_t until_ns, struct dc_err *err);
void cli_upload_claim_done(struct cli_upload_claim *a);

/* Return a new Upload manifest, or NULL if an argument is not valid UTF-8. */
json_t *cli_upload_make_source(const struct cli_upload_claim *a);

/* --- decant-gateway: gateway_client.c --- */

/* How to reach the gateway. Strings are borrowed, and must outlive each request. */
struct cli_gateway {
    struct cli_session *session;
    struct dc_http *http;
    const char *url; /* https://HOST/v1/upload/NAMESPACE/NAME */
    /* "127.0.0.1:PORT" of a port-forward, or NULL to connect to the host in `url`. */
    const char *connect_to;
    const char *token;
    const char *ca_file, *ca_pem; /* Both NULL to use the system's CAs. */
    bool insecure;
};

/* The gateway's response. */
struct cli_gateway_reply {
    int status;      /* HTTP status, or 0 if there was no response; see `err`. */
    char reason[64]; /* Machine-readable error, such as "Busy". */
    char message[900];
    bool filled, ready, busy; /* Valid after a status request that returned 200. */
    bool accepts_extents;     /* Likewise. */
    uint64_t offset, length;  /* Bytes received, and total size (0 if unknown). */
    struct dc_err err;
};

int cli_gateway_get_status(struct cli_gateway *d, struct cli_gateway_reply *ret,
                           struct dc_err *err);
/* Discard the data that has arrived so far. The gateway confirms with status 204. */
int cli_gateway_discard(struct cli_gateway *d, struct cli_gateway_reply *ret,
                        struct dc_err *err);

struct cli_put {
    const struct cli_upload_file *image;
    uint64_t from;   /* Offset to resume at. 0 starts over, replacing any earlier data. */
    bool as_extents; /* Leave out the zeros. Requires a status with `accepts_extents`. */
    /*
     * Progress callback, with the offset up to which data has been passed to the HTTP client.
     */
    void (*sent)(void *arg, uint64_t upto);
    /* Optional. Called every few seconds while no data is sent. Setting `err` aborts. */
    void (*stalled)(void *arg, struct dc_err *err);
    void *arg;
};
/*
 * Send the file from put->from to its end. Like cli_gateway_get_status(), this fails only on
 * local errors, such as DC_CANCELLED. The response or network error is returned in *ret.
 */
int cli_gateway_put(struct cli_gateway *d, const struct cli_put *put,
                    struct cli_gateway_reply *ret, struct dc_err *err);

/* Whether the gateway or a proxy has refused extents, and may accept a plain body. */
bool cli_gateway_refuses_extents(const struct cli_gateway_reply *reply);

/* Parse the gateway's JSON response. Any other body is copied to ret->message. */
void cli_gateway_reply_parse(const char *body, size_t len, struct cli_gateway_reply *ret);
