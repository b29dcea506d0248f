// SPDX-License-Identifier: Apache-2.0
/*
 * store/store.h - the common interface to all object stores.
 *
 * A store is opened with the URL of an object or a prefix, and calls name objects relative to
 * that prefix. Each store type has a subdirectory here and a row in types.c. tests/unit/store
 * runs the same contract tests on all types.
 */
#pragma once
#include <stdbool.h>
#include <unistd.h>

#include "base/text/buf.h"
#include "base/time/backoff.h"
#include "decant/err.h"
#include "decant/source.h"
#include "decant/stage.h"
#include "net/http_internal.h"
#include "net/retrying_call.h"
#include "store/object.h"

/*
 * Operations on the object `name`. The comments list the other fields of struct dc_store_call
 * that each one uses.
 */
enum dc_store_op {
    /*
     * Gets the metadata of `version` into `object`, honouring `wants_checksum`. Fails with
     * DC_NOT_FOUND if it is missing.
     */
    DC_STORE_STAT,
    /*
     * Reads `range` of `version` and sets `object.version`. Fails with DC_NOT_FOUND if it is
     * missing.
     */
    DC_STORE_READ,
    /* Writes `body`, honouring `lock` and `if_absent`, and sets `object.version`. */
    DC_STORE_WRITE,
    /* Deletes the object, or permanently deletes `version`. Succeeds if it is already gone. */
    DC_STORE_DELETE,

    /*
     * Lists the objects whose names start with `name` into `entries`, recursively if `deep` is
     * set. Directories are omitted. All list operations return one page per start, until `more`
     * is false. Keys with dot segments cannot be requested, and are listed only for a source.
     */
    DC_STORE_LIST,
    /*
     * Lists the versions of names that start with `name` into `entries`. The data versions of
     * each name come newest first.
     */
    DC_STORE_LIST_VERSIONS,

    /* Lists the unfinished multipart uploads for `name` into `entries`. */
    DC_STORE_LIST_UPLOADS,
    /*
     * Loads the stored parts into `upload`. Fails with DC_EXISTS if it belongs to another
     * program.
     */
    DC_STORE_LIST_PARTS,
    /* Starts a multipart upload with `lock`, and initialises `upload`. */
    DC_STORE_BEGIN,
    /*
     * Uploads `body` as number `part` of `upload`. If this sets the store's `wants_md5`, an
     * upload that has `has_sha256` must be started again.
     */
    DC_STORE_PART,
    /*
     * Completes `upload` from its first `part` parts. Sets `object.etag` and `object.version`.
     */
    DC_STORE_COMPLETE,
    /* Aborts `upload`. */
    DC_STORE_ABORT,

    /* Fails with DC_PRECONDITION unless the store supports Object Lock. */
    DC_STORE_CHECK_LOCKS,
    /* Gets the retention of `version` into `lock`. It may be expired or empty. */
    DC_STORE_GET_LOCK,
    /* Applies `lock` to `version`. */
    DC_STORE_SET_LOCK,
    /* Sets `has_legal_hold` for `version`. */
    DC_STORE_GET_HOLD,
    DC_STORE_OPS,
};

struct dc_store_body {
    const void *data;
    struct dc_call_stream *stream; /* Alternative to `data`. */
    size_t len;
    const char *sha256; /* "sha256:HEX" */
    const char *md5;    /* "md5:HEX" of a streamed body. NULL or "" if unknown. */
};

/* One store operation. Everything it points to must stay valid until dc_store_end(). */
struct dc_store_call {
    struct dc_store *store;
    enum dc_store_op op;
    /*
     * Relative to the store's prefix: NULL, "NAME/" for a child, or "../NAME/" for a sibling.
     * Any other dot segment, here or in `name`, fails with DC_BAD_INPUT.
     */
    const char *directory;
    const char *name;
    const char *version; /* NULL or "" selects the current version. */
    struct dc_call_range *range;
    struct dc_store_body body;
    struct dc_multipart *upload;
    unsigned part; /* Part number, starting at 1. */
    struct dc_object_lock lock;
    bool wants_checksum;
    bool deep; /* List recursively. */
    /*
     * If non-zero, a recursive listing may skip hidden directories and those deeper than this.
     */
    unsigned levels;
    /*
     * Fail with DC_EXISTS if the object exists. Some stores reject the condition
     * (DC_UNSUPPORTED), and some ignore it.
     */
    bool if_absent;
    bool no_retry; /* Do not retry. */
    /* Optional. Called when the call finishes, unless that happens within dc_store_start(). */
    struct dc_waker waker;

    /* --- Results --- */
    bool finished, more, has_legal_hold;
    struct dc_err err;
    unsigned tries; /* Number of retries. */
    struct dc_object object;
    struct dc_object *entries;
    size_t n_entries;

    void *private_data; /* Private to the store type. Preserved between pages. */
};

/* Settings for opening a store. The pointers must outlive the store. */
struct dc_store_access {
    struct dc_loop *loop;
    const struct dc_source_spec *spec; /* URL, credentials, CAs and address policy. */
    bool is_directory;                 /* The URL names a prefix rather than an object. */
    struct dc_http *http;              /* A connection pool to share, or NULL to create one. */
    unsigned max_tries;        /* Maximum retries per call, not counting the first attempt. */
    struct dc_backoff backoff; /* Zero selects the default. */
    /* The store is the source of an import, so follow redirects and time out slow responses. */
    bool is_source;
    bool (*stopped)(void *arg); /* Polled by the blocking functions. Returns true to cancel. */
    void *arg;
};

/* The base struct, which each store type embeds as its first member. */
struct dc_store {
    const struct dc_store_type *type;
    struct dc_store_access access;
    char *name;        /* The object name from the URL, or "" if the URL is a prefix. */
    char *path;        /* The unescaped path of the prefix, ending in '/'. */
    size_t bucket_len; /* Length of the bucket component of `path`. Calls may correct it. */
    bool reads_oldest_version; /* The URL's query is DC_VERSION_OLDEST. */
    bool is_read_only;         /* The URL is of a form that cannot be written to. */
    bool wants_md5;            /* The store has rejected SHA-256 checksums, so use MD5. */
    const char *wait_reason;   /* Status text that explains a pending retry, or "". */
    /* How far the store's clock is ahead of the local one, as of its last response. */
    int64_t clock_skew_s;
};

struct dc_store_type {
    const char *name; /* For messages, such as "a directory". */
    size_t size;      /* Size of the type's store struct. */
    bool (*handles_spec)(const struct dc_source_spec *spec);
    /* close() is called even if this fails. */
    int (*open)(struct dc_store *s, struct dc_err *err);
    void (*close)(struct dc_store *s);

    /* Handlers of a synchronous store. NULL marks an unsupported operation. */
    int (*run[DC_STORE_OPS])(struct dc_store_call *c, struct dc_err *err);
    /*
     * An asynchronous store implements this instead of `run`, and calls dc_store_finish() when
     * done.
     */
    void (*start)(struct dc_store_call *c);
    /* Frees the call's private data. Only called if there is any. */
    void (*end)(struct dc_store_call *c);
};

/* Opens a store without sending any request. Fails with DC_BAD_INPUT if the URL is invalid. */
int dc_store_open(const struct dc_store_access *access, struct dc_store **ret,
                  struct dc_err *err);
int dc_store_open_as(const struct dc_store_type *type, const struct dc_store_access *access,
                     struct dc_store **ret, struct dc_err *err);
void dc_store_close(struct dc_store **s); /* *s may be NULL. */

/* Fails with DC_PRECONDITION if the store's URL is read-only. */
int dc_store_check_writable(const struct dc_store *s, struct dc_err *err);

/* Returns the current Unix time by the store's clock. */
int64_t dc_store_now(const struct dc_store *s);

/* --- Calls --- */

/* Starts a call. A finished call may be restarted, to get the next page or to retry. */
void dc_store_start(struct dc_store_call *c);
/*
 * Releases a call, cancelling it if necessary. `object` and `lock` stay valid. Accepts a zeroed
 * struct.
 */
void dc_store_end(struct dc_store_call *c);

/*
 * Runs one loop iteration, blocking for events if `waits` is set. Fails with DC_CANCELLED if
 * stopped() returns true.
 */
int dc_store_step(struct dc_store *s, bool waits, struct dc_err *err);

/* Called for each listed entry. It may make other store calls. */
typedef int dc_object_fn(void *arg, const struct dc_object *o, struct dc_err *err);

/*
 * Runs a call through all its pages, and then releases it. `each`, if not NULL, receives every
 * entry.
 */
int dc_store_run(struct dc_store_call *c, dc_object_fn *each, void *arg, struct dc_err *err);

/*
 * Runs a best-effort cleanup call, even after cancellation. Makes one attempt of at most a few
 * seconds, and ignores the result.
 */
void dc_store_run_cleanup(struct dc_store_call *c);

/*
 * Updates *oldest with the last data version of c->name in a page of DC_STORE_LIST_VERSIONS.
 * Relies on the list order, because some stores date a version by when it was replaced. Returns
 * true if no later page can contain an older version.
 */
bool dc_store_track_oldest_version(const struct dc_store_call *c, struct dc_object *oldest);

/*
 * Appends the path of the call's prefix, resolving "..". Returns false if it would leave the
 * bucket.
 */
bool dc_store_add_directory(const struct dc_store_call *c, struct dc_buf *to);

/*
 * dc_store_show() returns the path of the call's object for messages. The string is valid until
 * the end of the enclosing block.
 */
#define DC_STORE_SHOWN   160
#define dc_store_show(c) dc_store_describe(c, (char[DC_STORE_SHOWN]){0})
const char *dc_store_describe(const struct dc_store_call *c, char ret[DC_STORE_SHOWN]);

/* --- For store implementations --- */

/* Marks the call as finished, with its result in c->err. Runs the waker if `wakes` is set. */
void dc_store_finish(struct dc_store_call *c, bool wakes);

/* Appends and returns a zeroed entry with a copy of name. Returns NULL if out of memory. */
struct dc_object *dc_store_add_entry(struct dc_store_call *c, const char *name,
                                     struct dc_err *err);
