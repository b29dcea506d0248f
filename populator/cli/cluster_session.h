// SPDX-License-Identifier: Apache-2.0
/*
 * cli/cluster_session.h - a cluster from a shell: one question, one answer, and Ctrl-C in between.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "cli/options.h"
#include "copy/exit_codes.h"
#include "copy/signals.h"
#include "decant/err.h"
#include "kube/client.h"
#include "runtime/storage/storage_class.h"

struct cli_session {
    struct dc_kube_config config;
    struct dc_loop *loop;
    struct dc_kube *kube;
    struct copy_stop *stop;
    const struct cli_settings *settings;
    const char *ns; /* from --namespace, or else from the context */
    /* Options that direct a suggested kubectl command to the same cluster and namespace. */
    char *scope;
    struct dc_loop_timer timeout;
    bool interrupted; /* by a signal or by --timeout */
    bool timed_out;
    char state[1024];      /* the last state that cli_wait() printed */
    char unfinished[1024]; /* see cli_set_unfinished() */
};

/* *s must be all zero, and be closed whatever comes of it. */
int cli_session_open(struct cli_session *s, const struct cli_settings *settings,
                     struct dc_err *err);
void cli_session_close(struct cli_session *s);
/* What a failure of any of these exits with. */
enum copy_exit cli_exit_of(const struct dc_err *err);

/*
 * One question of several that are asked at once. Filled in before: request. After: answer, err,
 * and body, a new reference; NULL where nothing readable came.
 */
struct cli_question {
    struct dc_kube_request request;
    enum dc_kube_answer answer;
    json_t *body;
    struct dc_err err;
    unsigned *waiting; /* cli_ask()'s own */
};
/* Until all are answered, or Ctrl-C: then what is missing is UNKNOWN with DC_CANCELLED. */
void cli_ask(struct cli_session *s, struct cli_question *q, size_t n);
void cli_question_done(struct cli_question *q);
/* One alone. *ret is a new reference with DC_KUBE_DONE, else unchanged, and *err says why. */
enum dc_kube_answer cli_ask_one(struct cli_session *s, const struct dc_kube_request *request,
                                json_t **ret, struct dc_err *err);

/* Read an object, in the session's namespace if its kind has one. As cli_ask_one(). */
enum dc_kube_answer cli_get(struct cli_session *s, enum dc_kube_kind kind, const char *name,
                            json_t **ret, struct dc_err *err);
/* The same, except that a missing object is not an error and leaves *ret unchanged. */
int cli_get_optional(struct cli_session *s, enum dc_kube_kind kind, const char *name,
                     json_t **ret, struct dc_err *err);

/* A whole collection; *ret is a new array, written only with DC_KUBE_DONE. */
enum dc_kube_answer cli_list(struct cli_session *s, const struct dc_kube_request *list,
                             json_t **ret, struct dc_err *err);

/*
 * Set one member of object's spec, unless object has changed since it was read: that is DC_KUBE_CONFLICT. Takes value.
 * A CRD that drops the member is a failure.
 */
enum dc_kube_answer cli_set_spec(struct cli_session *s, enum dc_kube_kind kind,
                                 const json_t *object, const char *member, json_t *value,
                                 struct dc_err *err);
/* Whether the class, or for NULL the default one, has a front class; ret is then its name. */
bool cli_find_front(struct cli_session *s, const char *class, char ret[DC_CLASS_NAME_SIZE]);

/* message as a line, or an object with it and name, which may be NULL. output: enum cli_output. */
int cli_print_result(unsigned output, const char *name, const char *message,
                     struct dc_err *err);

/* Sleep with the loop turning; DC_CANCELLED: Ctrl-C. */
int cli_pause(struct cli_session *s, uint64_t ms, struct dc_err *err);

/* ns NULL: all namespaces. output: enum cli_output. */
typedef int cli_listing_fn(struct cli_session *s, const char *ns, unsigned output,
                           struct dc_err *err);
/* A whole command that prints objects: its session, its namespace, and the message of a failure. */
enum copy_exit cli_run_listing(const struct cli_settings *settings, const char *command,
                               cli_listing_fn *print);
