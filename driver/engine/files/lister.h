// SPDX-License-Identifier: Apache-2.0
/*
 * files/lister.h - the interface through which each kind of source lists and locates its files.
 *
 * Listing pages and files are both read through the HTTP source, which handles authentication,
 * redirects and retries.
 */
#pragma once
#include "files/file_list.h"
#include "files/single_file_tar.h"
#include "registry/reference.h"
#include "source/source.h"

/* All pointers must outlive the lister. */
struct lister_access {
    struct dc_loop *loop;
    struct dc_http *http;
    struct dc_waker waker;
    const struct dc_source_spec *spec;
    struct dc_source_options options;
    /* Required version of the source, or NULL for whatever the URL refers to. */
    const char *version;
    const char *checksum; /* Required checksum of a single file on a web server, or NULL. */
    unsigned first_tries; /* Replaces `options.max_tries` for the first request. */
    /* How the content of files is downloaded, as in `dc_source_options`. */
    enum dc_range_policy ranges;
    struct dc_parallel_ranges *parallel_ranges;
};

/* The request for one file. */
struct file_address {
    struct dc_source_spec spec; /* Initialized from the source's spec. */
    char *url;                  /* Allocated by the lister and freed by the caller. */
    const char *validator;      /* Required version, or NULL. */
    /* Supplies the credentials. If NULL, those in `spec` are used. */
    struct dc_registry_client *registry;
};

/* A byte range of a file or layer. */
struct file_part {
    struct file_entry of;
    uint64_t at, bytes; /* Unused if `bytes` is 0. */
};

struct lister;

struct lister_ops {
    /*
     * Optional. Does the listing itself instead of through `handle_page`, and eventually sets
     * `ended` or `err`.
     */
    void (*step)(struct lister *l);
    /*
     * Processes a complete page, which it may modify, then requests the next one or sets
     * `ended`.
     */
    int (*handle_page)(struct lister *l, char *page, struct dc_err *err);
    /*
     * Called if fetching or processing a page fails. May improve `*err`, or clear it and
     * request another page.
     */
    void (*handle_page_error)(struct lister *l, struct dc_err *err);
    /* Sets `ret->url` and any other request details for a file. */
    void (*locate)(struct lister *l, const struct file_entry *e, struct file_address *ret);
    /*
     * Optional. Returns the tar framing around a file, valid for the lister's lifetime, or
     * NULL.
     */
    const struct file_frame *(*find_frame)(struct lister *l, const struct file_entry *e);
    /* Optional. May reject a file based on its response headers. */
    int (*check_head)(struct lister *l, const struct file_entry *e,
                      const struct dc_http_head *head, struct dc_err *err);
    /* Optional for a single file. Adjusts the error from a failed file download. */
    void (*explain_file)(struct dc_err *err);
    /* Frees the lister's resources, but not the struct itself. */
    void (*close)(struct lister *l);
};

/* The first member of each lister's heap-allocated struct. */
struct lister {
    const struct lister_ops *ops;
    struct lister_access access;
    struct file_list *list;
    bool ended;
    struct dc_err err; /* Error from an operation other than a page request. */
    /* The commit or digest that pins all files, or "" if each has its own version. */
    char version[DC_OCI_DIGEST];
    bool is_single_file; /* See files/web_file.h. */
    bool lacks_size;     /* The single file has no Content-Length, and is listed as empty. */
    struct dc_source *open_source; /* Its unread response, until the download takes that. */
    const char *const *headers;    /* Sent with page and file requests. */
    const char *wait_reason;       /* Why `ops->step` is waiting, or "". */
    const char *index;             /* Content of the list's FILE_INDEX entry. */

    char *url;              /* URL of the page to fetch, or NULL. */
    bool failed_at_range;   /* The last page failed on a range request. */
    struct file_part part;  /* A file range to fetch as the page, instead of `url`. */
    struct dc_source *page; /* The page request in progress, or NULL. */
    struct dc_buf text;
    bool has_page; /* The last page was received completely. */
    char *link;    /* The last page's Link header, or NULL. */
    unsigned pages;
};

/*
 * These open a lister, and fail with DC_BAD_INPUT for an invalid URL. Bucket and hub listers
 * send no request before the first step.
 */
int lister_open_bucket(const struct lister_access *access, struct file_list *list,
                       struct lister **ret, struct dc_err *err);
int lister_open_hub(const struct lister_access *access, struct file_list *list,
                    struct lister **ret, struct dc_err *err);
int lister_open_artifact(const struct lister_access *access, struct file_list *list,
                         struct lister **ret, struct dc_err *err);

/*
 * Continues listing, and returns DC_PULL_END when the list is complete. After DC_PULL_WAIT,
 * call again when the waker runs.
 */
enum dc_pull lister_step(struct lister *l, struct dc_err *err);
/* Returns the tar framing around a file, or NULL if it has none. */
const struct file_frame *lister_find_frame(struct lister *l, const struct file_entry *e);
/*
 * Starts reading a listed file. `options` is a copy of `l->access.options` with the range to
 * read, and is modified.
 */
int lister_open_file(struct lister *l, const struct file_entry *e,
                     struct dc_source_options *options, struct dc_source **ret,
                     struct dc_err *err);
/* Returns the options for a source that downloads a file into the target. */
struct dc_source_options lister_get_download_options(const struct lister *l);
void lister_close(struct lister *l); /* Accepts NULL. */

/* --- Helpers for lister implementations --- */

/* Cleanup function for DC_AUTO(). */
void lister_close_at(struct lister **l);
/* Allocates a lister of `size` bytes. Returns NULL if out of memory. */
struct lister *lister_new(size_t size, const struct lister_ops *ops,
                          const struct lister_access *access, struct file_list *list);
/*
 * Sets the next page to fetch. Takes ownership of `url`, and treats NULL as a failed
 * allocation. Fails with DC_REMOTE if the URL repeats or there are too many pages.
 */
int lister_request_page(struct lister *l, char *url, struct dc_err *err);
/* Returns true if `text` consists of exactly `digits` lower-case hexadecimal digits. */
bool lister_is_hex(const char *text, size_t digits);
