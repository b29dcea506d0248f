// SPDX-License-Identifier: Apache-2.0
/*
 * files/download.h - downloads a list of files over several connections, and passes the data to
 * the writer threads.
 *
 * Each file is read in order by an HTTP source, as a disk is, and has one connection. If there
 * are fewer files than connections, the large ones share the rest (files/spare_connections.h).
 */
#pragma once
#include "files/lister.h"
#include "files/staging.h"

struct download;

/* Download statistics for the current run. */
struct download_counts {
    uint64_t pulled, written; /* Bytes received and written. */
    uint64_t files;           /* Completed files. */
    /* Completed files without a checksum, including those from earlier runs. */
    uint64_t unverified;
    uint32_t retries;
    unsigned connections; /* Active connections. */
    bool switched_mirror; /* A file was continued under another ETag or date. */
    bool is_writing;      /* A write is in progress. */
    /* The reason if all connections are waiting, otherwise "". Valid until the next call. */
    const char *wait_reason;
};

struct download_request {
    const struct file_list *list;
    const struct file_meta *meta;
    const struct resume_point *point; /* Where to resume. */
    int dir;                          /* Destination directory. */
    /*
     * Optional source of the first `head_bytes` of a list's only file. The download owns it,
     * even after a failure.
     */
    struct dc_source *head;
    uint64_t head_bytes;
};

/* Starts a download. The lister, list and metadata must outlive it. */
int download_open(struct lister *lister, const struct download_request *request,
                  struct download **ret, struct dc_err *err);
/*
 * Advances the download, using at most `connections`. Returns DC_PULL_END when all files are
 * complete. After DC_PULL_WAIT, call again when the lister's waker runs.
 */
enum dc_pull download_step(struct download *d, unsigned connections, struct dc_err *err);
/*
 * Stops reading. Returns false if writes are still running, in which case the waker will run.
 */
bool download_stop(struct download *d);
/* Stores the current progress in `*ret`, leaving its `fill` and layer state unchanged. */
void download_get_resume_point(const struct download *d, struct resume_point *ret);
struct download_counts download_get_counts(const struct download *d);
/* Call after DC_PULL_END or a successful download_stop(). Accepts NULL. */
void download_close(struct download *d);
