// SPDX-License-Identifier: Apache-2.0
/*
 * kube/client.h - asynchronous, concurrent requests to one Kubernetes API server.
 *
 * Each response is passed to a callback on the event loop's thread. There is no client-side
 * rate limit. A request that the server did not process (429, or 503 with Retry-After) is
 * retried with backoff until it times out. After a 401, the credentials are reloaded and the
 * request is retried once. All other results go to the caller.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "decant/err.h"
#include "kube/config.h"
#include "kube/resource.h"
#include "net/loop.h"

struct dc_kube;      /* A connection pool for one API server. */
struct dc_kube_call; /* One pending request. */

/*
 * Create a client. `config` must outlive it. `name`, such as "decant-controller", is copied,
 * and used as the User-Agent and as the fieldManager of all writes.
 */
int dc_kube_new(struct dc_loop *loop, const struct dc_kube_config *config, const char *name,
                struct dc_kube **ret, struct dc_err *err);
/*
 * Free the client, which may be NULL, and cancel pending requests without callbacks. Stop its
 * watches and Event recorders first. Must not be called from a callback.
 */
void dc_kube_free(struct dc_kube *kube);

enum dc_kube_verb {
    DC_KUBE_GET,         /* Read one object. */
    DC_KUBE_LIST,        /* Read one page. metadata.continue is set if there are more. */
    DC_KUBE_CREATE,      /* The body is the object. */
    DC_KUBE_REPLACE,     /* The body is the object, with its resourceVersion. */
    DC_KUBE_JSON_PATCH,  /* The body is an RFC 6902 array of operations; see kube/patch.h. */
    DC_KUBE_MERGE_PATCH, /* The body is an RFC 7386 merge patch. */
    DC_KUBE_APPLY,       /* Forced server-side apply. The body has the fields that we own. */
    DC_KUBE_DELETE,
};

enum dc_kube_propagation {
    DC_KUBE_BACKGROUND, /* Delete dependents after the object. */
    DC_KUBE_FOREGROUND, /* Delete dependents before the object. */
    DC_KUBE_ORPHAN,     /* Keep dependents. */
};

struct dc_kube_reader; /* See kube/list_item_reader.h. */

/* An API request. dc_kube_start() copies everything that it needs. */
struct dc_kube_request {
    enum dc_kube_verb verb;
    struct dc_kube_ref ref;
    const json_t *body;         /* NULL for GET, LIST and DELETE. */
    const char *label_selector; /* Optional, for LIST. */
    const char *field_selector; /* Optional, for LIST. */
    const char *continue_token; /* For LIST: the previous page's metadata.continue, or NULL. */
    uint32_t limit;             /* For LIST: the page size, or 0 for 500. */
    bool metadata_only;         /* For GET and LIST: return only the objects' metadata. */
    const struct dc_kube_reader *reader;  /* Optional, for LIST: filters the items. */
    const char *uid;                      /* Optional precondition for DELETE. */
    const char *resource_version;         /* Optional precondition for DELETE. */
    enum dc_kube_propagation propagation; /* For DELETE. */
    bool dry_run; /* Run validation and admission, including quotas, but store nothing. */
    uint32_t timeout_ms; /* Timeout including retries, or 0 for 30 s. */
};

/* The result of a request, classified by HTTP status. */
enum dc_kube_answer {
    DC_KUBE_DONE,      /* 2xx */
    DC_KUBE_NOT_FOUND, /* 404: the object does not exist, or its CRD is not installed. */
    DC_KUBE_EXISTS,    /* 409 AlreadyExists */
    /*
     * 409 Conflict, a failed `test` or missing path in a JSON Patch, or a refused eviction.
     * Another writer came first, so read the object again before retrying.
     */
    DC_KUBE_CONFLICT,
    DC_KUBE_DENIED,  /* 401 or 403, including rejection by admission or a quota. */
    DC_KUBE_INVALID, /* 400, 405, 406, 413, 415 or 422. Retrying does not help. */
    DC_KUBE_EXPIRED, /* 410: the resourceVersion or continue token is too old. List again. */
    /* No response, 5xx, or 429 until the timeout. The request may have taken effect. */
    DC_KUBE_UNKNOWN,
};

/*
 * The response to a request, valid only during the callback. Use json_incref() to keep the
 * body.
 */
struct dc_kube_reply {
    enum dc_kube_answer answer;
    int status; /* HTTP status, or 0 if there was no response. */
    /*
     * The object, list or Status; NULL if the response could not be parsed. DELETE returns the
     * object while it has finalizers, and otherwise usually a Status.
     */
    json_t *body;
    /*
     * DC_OK for DC_KUBE_DONE. Otherwise the message has the verb, the object, the server's
     * error and a remedy, and the kind is:
     *
     *     DC_KUBE_NOT_FOUND   DC_NOT_FOUND
     *     DC_KUBE_EXISTS      DC_EXISTS
     *     DC_KUBE_CONFLICT    DC_BUSY
     *     DC_KUBE_DENIED      DC_DENIED
     *     DC_KUBE_INVALID     DC_BAD_INPUT
     *     DC_KUBE_EXPIRED     DC_CHANGED
     *     DC_KUBE_UNKNOWN     DC_UNAVAILABLE or DC_TIMEOUT
     *
     * Do not use dc_err_reason() of these in an Event: its reasons describe data sources.
     */
    struct dc_err err;
};

/*
 * Called exactly once, on the loop's thread, unless cancelled; never from inside
 * dc_kube_start().
 */
typedef void dc_kube_done_fn(void *arg, const struct dc_kube_reply *reply);

/*
 * Start a request. `ret` may be NULL; *ret is valid until `done` is called or the request is
 * cancelled. A malformed request fails here with DC_BAD_INPUT, and all other results go to
 * `done`, which may start and cancel other requests.
 */
int dc_kube_start(struct dc_kube *kube, const struct dc_kube_request *request,
                  dc_kube_done_fn *done, void *arg, struct dc_kube_call **ret,
                  struct dc_err *err);

/*
 * Cancel a request without calling its callback. The server may still process it. `call` may be
 * NULL.
 */
void dc_kube_cancel(struct dc_kube_call *call);

/*
 * Whether the client's own token has this audience, which shows that the API server accepts it.
 * False if there is no such JWT.
 */
bool dc_kube_has_audience(const struct dc_kube *kube, const char *audience);

/* Request counters since the client was created, for metrics. */
struct dc_kube_stats {
    uint64_t calls;   /* Finished requests. */
    uint64_t retries; /* Automatic retries. */
    uint64_t failed;  /* Requests that ended with DC_KUBE_UNKNOWN. */
    uint64_t call_ms; /* Total duration of finished requests, including retry delays. */
    unsigned running;
};
void dc_kube_stats(const struct dc_kube *kube, struct dc_kube_stats *ret);

/*
 * One HTTP round trip, for metrics. Each retry is reported separately, and watches are not
 * reported.
 */
struct dc_kube_exchange {
    const char *verb; /* A static string, such as "get", "list" or "patch". */
    const struct dc_kube_ref *ref;
    int status;           /* HTTP status, or 0 if there was no response. */
    uint64_t duration_ns; /* Nanoseconds from sending the request to the end of the response. */
};
/*
 * Set the single listener for round trips, or remove it with NULL. It runs on the event loop's
 * thread, before the request's own callback.
 */
void dc_kube_on_exchange(struct dc_kube *kube,
                         void (*on_exchange)(void *arg,
                                             const struct dc_kube_exchange *exchange),
                         void *arg);

/* Return the result's name as a static string, such as "CONFLICT". */
const char *dc_kube_answer_name(enum dc_kube_answer answer);
