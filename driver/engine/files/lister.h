// SPDX-License-Identifier: Apache-2.0
/*
 * files/lister.h - what is particular to a kind of source: which files it has, and where each of them is read.
 *
 * Pages of lists and the files themselves are read by the http source, with its logins, redirects and retries.
 */
#pragma once
#include "files/file_list.h"
#include "files/single_file.h"
#include "registry/reference.h"
#include "source/source.h"

/* All is borrowed for the life of a lister. */
struct lister_access {
    struct dc_loop *loop;
    struct dc_http *http;
    struct dc_waker waker;
    const struct dc_source_spec *spec;
    struct dc_source_options options;
    const char
        *version; /* to take, if the source has versions; NULL: the one that the url names */
    const char *checksum; /* that a single file on a web server must have; NULL: any */
    unsigned first_tries; /* of the first request, in place of options.max_tries */
};

/* How one file is asked for. */
struct file_address {
    struct dc_source_spec spec;          /* begins as that of the source */
    char *url;                           /* from malloc */
    const char *validator;               /* NULL: none */
    struct dc_registry_client *registry; /* supplies the credentials; NULL: spec does */
};

/* A range of what the source serves. */
struct file_part {
    struct file_entry of;
    uint64_t at, bytes; /* 0 bytes: none */
};

struct lister;

struct lister_ops {
    /* Bytes of one request. What arrives out of order is read back for its digest: from memory if ranges are short. */
    uint64_t range_most;
    /* NULL, or lists without the pages of lister.c; it sets `ended` or `err` in the end. */
    void (*step)(struct lister *l);
    /* Take a whole page, which may be changed, and ask for the next one or set `ended`. */
    int (*take_page)(struct lister *l, char *page, struct dc_err *err);
    /* A page has not come, or was not taken: say better why, or clear *err and ask for another. */
    void (*explain_page)(struct lister *l, struct dc_err *err);
    /* Set ret->url, and what else differs. */
    void (*address)(struct lister *l, const struct file_entry *e, struct file_address *ret);
    /* What is served around a file; NULL: nothing. It lasts as long as the lister. NULL: there never is. */
    const struct file_frame *(*find_frame)(struct lister *l, const struct file_entry *e);
    /* NULL, or refuses a file for the head of an answer. */
    int (*check_head)(struct lister *l, const struct file_entry *e,
                      const struct dc_http_head *head, struct dc_err *err);
    /* A file has not come: say better why. */
    void (*explain_file)(struct dc_err *err);
    void (*close)(struct lister *l); /* what it has beside the struct */
};

/* First member of each lister's own struct, which is from malloc. */
struct lister {
    const struct lister_ops *ops;
    struct lister_access access;
    struct file_list *list;
    bool ended;
    struct dc_err err;           /* of what is no page: why it has failed */
    char version[DC_OCI_DIGEST]; /* Of all files together, or "" if each has its own. */
    bool lacks_digests; /* There is a version, but the files cannot be verified against it. */
    const char *const *headers; /* for pages and files */
    const char *waits;          /* what step() waits for */
    const char *index;          /* the content of the list's FILE_INDEX */

    char *url;              /* of the page that is wanted; NULL: none */
    bool failed_at_range;   /* the last page, as in struct dc_source */
    struct file_part part;  /* that is wanted as a page, in place of url */
    struct dc_source *page; /* that is being read; NULL: none */
    struct dc_buf text;
    bool has_page; /* all of the last one has come */
    char *link;    /* its header Link; NULL: none */
    unsigned pages;
};

/* DC_BAD_INPUT: the url. They ask for nothing before the first step, but for the registry's. */
int lister_open_bucket(const struct lister_access *access, struct file_list *list,
                       struct lister **ret, struct dc_err *err);
int lister_open_web(const struct lister_access *access, struct file_list *list,
                    struct lister **ret, struct dc_err *err);
int lister_open_hub(const struct lister_access *access, struct file_list *list,
                    struct lister **ret, struct dc_err *err);
int lister_open_artifact(const struct lister_access *access, struct file_list *list,
                         struct lister **ret, struct dc_err *err);

/* WAIT: the waker runs when there is more to do. END: all is in the list. FAIL. */
enum dc_pull lister_step(struct lister *l, struct dc_err *err);
/* As ops->find_frame. */
const struct file_frame *lister_find_frame(struct lister *l, const struct file_entry *e);
/* options: a copy of those of access, with the window in the file. */
int lister_open_file(struct lister *l, const struct file_entry *e,
                     struct dc_source_options *options, struct dc_source **ret,
                     struct dc_err *err);
void lister_close(struct lister *l); /* NULL is allowed */

/* --- For listers --- */

/* For DC_AUTO(). */
void lister_close_at(struct lister **l);
/* NULL: out of memory. */
struct lister *lister_new(size_t size, const struct lister_ops *ops,
                          const struct lister_access *access, struct file_list *list);
/* The next page. Takes url, where NULL is out of memory. DC_REMOTE: it is the last one again. */
int lister_ask(struct lister *l, char *url, struct dc_err *err);
/* Whether text is so many hexadecimal digits in lower case. */
bool lister_is_hex(const char *text, size_t digits);

/* Whether a file that changes during the download would fail its checksum. */
bool lister_verifies_version(const struct lister *l);
