// SPDX-License-Identifier: Apache-2.0
/*
 * store/store.h - the one way to reach objects, whatever keeps them.
 *
 * A store is opened at the url of an object or a folder, and calls name objects from that
 * folder on. Each type of store has a folder here and a row in types.c, and is held to the same
 * contract by tests/unit/store.
 */
#pragma once
#include <stdbool.h>
#include <unistd.h>

#include "base/text/buf.h"
#include "base/time/backoff.h"
#include "decant/err.h"
#include "decant/source.h"
#include "decant/stage.h"
#include "net/call.h"
#include "net/request.h"
#include "store/object.h"

/*
 * Behind each: the members of the call that it reads beside the name, and those that it sets.
 */
enum dc_store_op {
    DC_STORE_LOOK,   /* version, wants_checksum -> object. DC_NOT_FOUND */
    DC_STORE_READ,   /* version, range -> object.version. DC_NOT_FOUND */
    DC_STORE_WRITE,  /* body, lock, if_absent -> object.version */
    DC_STORE_DELETE, /* version, which goes for good. What is gone already is no failure */

    /* One page for each start, until `more` is false. The name is a prefix. */
    DC_STORE_LIST,          /* deep -> entries, without folders */
    DC_STORE_LIST_VERSIONS, /* -> entries: of one name, data from the latest to the oldest */

    DC_STORE_LIST_UPLOADS, /* -> entries: the unfinished ones to this name */
    DC_STORE_LIST_PARTS,   /* upload -> its parts, in pages. DC_EXISTS: another program's */
    DC_STORE_BEGIN,        /* lock -> upload */
    DC_STORE_PART,         /* upload, part, body -> that part of upload */
    DC_STORE_COMPLETE,     /* upload, part: how many -> object.etag and .version */
    DC_STORE_ABORT,        /* upload */

    DC_STORE_CHECK_LOCKS, /* DC_PRECONDITION: this store cannot lock */
    DC_STORE_GET_LOCK,    /* version -> lock, which may be over, or none */
    DC_STORE_SET_LOCK,    /* version, lock */
    DC_STORE_GET_HOLD,    /* version -> has_legal_hold */
    DC_STORE_OPS,
};

struct dc_store_body {
    const void *data;
    struct dc_call_stream *stream; /* of a part, in place of data */
    size_t len;
    const char *sha256; /* "sha256:HEX" */
    const char *md5;    /* "md5:HEX" of a stream; NULL or "": not known */
};

/* All that it points to is borrowed until it has ended. */
struct dc_store_call {
    struct dc_store *store;
    enum dc_store_op op;
    const char *folder; /* NULL, "NAME/" below that of the store, or "../NAME/" beside it */
    const char *name;
    const char *version; /* NULL or "": the current one */
    struct dc_call_range *range;
    struct dc_store_body body;
    struct dc_multipart *upload;
    unsigned part; /* from 1 on */
    struct dc_object_lock lock;
    bool wants_checksum;
    bool deep; /* also what is in folders below */
    /* With deep: the store may omit hidden folders, and those more than so many levels down. */
    unsigned levels;
    /* DC_EXISTS, or DC_UNSUPPORTED where the store refuses the condition. Some ignore it. */
    bool if_absent;
    bool once;             /* it is not tried again */
    struct dc_waker waker; /* zeroed, or runs when it is over, unless it is at its start */

    /* --- The answer --- */
    bool over, more, has_legal_hold;
    struct dc_err err;
    unsigned tries; /* that have failed */
    struct dc_object object;
    struct dc_object *entries;
    size_t n_entries;

    void *own; /* the type's; it lasts from page to page */
};

/* Borrowed for the life of a store. */
struct dc_store_access {
    struct dc_loop *loop;
    const struct dc_source_spec *spec; /* url, login, CAs, address policy */
    bool is_folder;                    /* else the url is that of an object */
    struct dc_http *http;              /* connections to share; NULL: it has its own */
    unsigned max_tries;                /* of each call, beyond the first */
    struct dc_backoff backoff;         /* zero: the usual one */
    bool is_source; /* of a fill: it follows redirects, and gives up on answers that trickle */
    bool (*stopped)(void *arg); /* for the functions that run the loop */
    void *arg;
};

/* The first member of each type's own struct. */
struct dc_store {
    const struct dc_store_type *type;
    struct dc_store_access access;
    char *name;        /* of the object that the url names; "" for a folder */
    char *path;        /* of its folder, with a '/' at the end, as people are shown it */
    size_t top;        /* bytes of path that name the bucket; calls may correct this */
    bool sees_oldest;  /* the url has DC_VERSION_OLDEST */
    bool is_read_only; /* by its url */
    bool wants_md5;    /* it has turned out to refuse SHA-256 checksums */
    const char *waits; /* why a call is tried again later; "": none is */
    int64_t ahead_s;   /* by which its clock is ahead of this one, as its last answer shows */
};

struct dc_store_type {
    const char *name; /* "a directory" */
    size_t size;      /* of its struct */
    bool (*is_meant)(const struct dc_source_spec *spec);
    int (*open)(struct dc_store *s, struct dc_err *err); /* close() follows either way */
    void (*close)(struct dc_store *s);

    /* A type that answers at once has these; NULL: it cannot do that. */
    int (*run[DC_STORE_OPS])(struct dc_store_call *c, struct dc_err *err);
    /* A type that answers from the loop has this, and calls dc_store_finish(). */
    void (*start)(struct dc_store_call *c);
    void (*end)(struct dc_store_call *c); /* frees `own`, if that is set */
};

/* DC_BAD_INPUT: the url. Nothing is asked yet. */
int dc_store_open(const struct dc_store_access *access, struct dc_store **ret,
                  struct dc_err *err);
int dc_store_open_as(const struct dc_store_type *type, const struct dc_store_access *access,
                     struct dc_store **ret, struct dc_err *err);
void dc_store_close(struct dc_store **s); /* NULL in it is allowed */

/* DC_PRECONDITION: the url is one for reading. */
int dc_store_check_writable(const struct dc_store *s, struct dc_err *err);

/* By the store's clock, in seconds since 1970. */
int64_t dc_store_now(const struct dc_store *s);

/* --- Calls --- */

/* One that is over may be started again: for the next page, or after a failure. */
void dc_store_start(struct dc_store_call *c);
/* Over or not; `object` and `lock` stay. A zeroed one is allowed. */
void dc_store_end(struct dc_store_call *c);

/* Turns the loop once, or waits until something happens. DC_CANCELLED: stopped() was true. */
int dc_store_step(struct dc_store *s, bool waits, struct dc_err *err);

/* May make other calls. */
typedef int dc_object_fn(void *arg, const struct dc_object *o, struct dc_err *err);

/* Runs all pages of a call, and ends it. each: NULL, or hears of the entries. */
int dc_store_run(struct dc_store_call *c, dc_object_fn *each, void *arg, struct dc_err *err);

/* For tidying up, also after a stop: one try of a few seconds, whatever becomes of it. */
void dc_store_run_last(struct dc_store_call *c);

/*
 * Notes in *oldest the last version with data that a page of LIST_VERSIONS has of c->name.
 * The order counts, since some stores give a version the date at which it was replaced.
 * True: no later page can have another one.
 */
bool dc_store_note_oldest(const struct dc_store_call *c, struct dc_object *oldest);

/* Adds the path of the call's folder, without "..". False: it is above the bucket. */
bool dc_store_add_folder(const struct dc_store_call *c, struct dc_buf *to);

/* The path of the call's object, for messages; it lasts to the end of the block. */
#define DC_STORE_SHOWN   160
#define dc_store_show(c) dc_store_describe(c, (char[DC_STORE_SHOWN]){0})
const char *dc_store_describe(const struct dc_store_call *c, char ret[DC_STORE_SHOWN]);

/* --- For types --- */

/* c->err says how it went. */
void dc_store_finish(struct dc_store_call *c, bool wakes);

/* A zeroed entry with a copy of that name. NULL: out of memory. */
struct dc_object *dc_store_add_entry(struct dc_store_call *c, const char *name,
                                     struct dc_err *err);
