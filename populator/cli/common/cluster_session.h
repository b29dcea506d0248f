// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/cluster_session.h - blocking requests to the API server, which Ctrl-C can
 * interrupt.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "cli/options.h"
#include "copy/exit_codes.h"
#include "copy/progress.h"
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
    const char *ns; /* From --namespace, or else from the kubeconfig context. */
    /* Options that direct a suggested kubectl command to the same cluster and namespace. */
    char *kubectl_options;
    struct dc_loop_timer timeout;
    bool interrupted; /* Set by a signal or by --timeout. */
    bool timed_out;
    bool has_no_controller; /* Set by cli_warn_if_no_controller(). */
    char state[1024];       /* The last state that cli_wait() printed. */
    /* The current state, if it is a routine step that has no lasting line in the output. */
    char unprinted_step[1024];
    uint64_t state_printed_ns;
    uint64_t progress_ns; /* See cli_note_progress(). */
    uint64_t blocked_ns;  /* See cli_should_give_up(). */
    /* The transfer that cli_describe_transfer() last reported. */
    uint64_t transferred_bytes;
    struct copy_rate transfer_rate;
    /* Message to print if interrupted; see cli_set_interrupt_message(). */
    char interrupt_message[1024];
    /* Why the API server did not answer a cli_try_list(), whose caller then saw no objects. */
    struct dc_err unanswered_list;
};

/*
 * Load the kubeconfig and create the client. *s must be zeroed, and must be closed even after a
 * failure.
 */
int cli_session_open(struct cli_session *s, const struct cli_settings *settings,
                     struct dc_err *err);
void cli_session_close(struct cli_session *s);
/* Return the exit code for an error from a cluster operation. */
enum copy_exit cli_exit_code_for_error(const struct dc_err *err);

/*
 * An API request and its result. The caller sets `request`, and cli_send_requests() sets the
 * rest. `body` is a new reference, or NULL if the response could not be parsed.
 */
struct cli_api_call {
    struct dc_kube_request request;
    enum dc_kube_answer answer;
    json_t *body;
    struct dc_err err;
    unsigned *waiting; /* Private to cli_send_requests(). */
};
/*
 * Send `n` requests concurrently, and wait for all responses. After Ctrl-C, unfinished requests
 * get DC_KUBE_UNKNOWN and DC_CANCELLED.
 */
void cli_send_requests(struct cli_session *s, struct cli_api_call *q, size_t n);
void cli_api_call_done(struct cli_api_call *q);
/*
 * Send one request. On DC_KUBE_DONE, *ret is a new reference to the response. Otherwise *ret is
 * unchanged and `err` is set.
 */
enum dc_kube_answer cli_send_request(struct cli_session *s,
                                     const struct dc_kube_request *request, json_t **ret,
                                     struct dc_err *err);

/*
 * Get an object, from the session's namespace if its kind is namespaced. Results are as for
 * cli_send_request().
 */
enum dc_kube_answer cli_get(struct cli_session *s, enum dc_kube_kind kind, const char *name,
                            json_t **ret, struct dc_err *err);
/* Like cli_get(), but a missing object is not an error and leaves *ret unchanged. */
int cli_get_optional(struct cli_session *s, enum dc_kube_kind kind, const char *name,
                     json_t **ret, struct dc_err *err);

/* List all pages of a collection. On DC_KUBE_DONE, *ret is a new array. */
enum dc_kube_answer cli_list(struct cli_session *s, const struct dc_kube_request *list,
                             json_t **ret, struct dc_err *err);

/*
 * Patch one field of the object's spec, taking ownership of `value`. Returns DC_KUBE_CONFLICT
 * if the object has changed since it was read. Also fails if an outdated CRD drops the field.
 */
enum dc_kube_answer cli_set_spec(struct cli_session *s, enum dc_kube_kind kind,
                                 const json_t *object, const char *member, json_t *value,
                                 struct dc_err *err);
/*
 * Whether the StorageClass (the default one if NULL) has a front class, the companion that
 * Decant creates for a provisioner without CSI. If so, `ret` receives its name.
 */
bool cli_find_front_class(struct cli_session *s, const char *class,
                          char ret[DC_CLASS_NAME_SIZE]);

/*
 * Print `message` as a line, or as a JSON object together with `name`, which may be NULL.
 * `output` is an enum cli_output.
 */
int cli_print_result(unsigned output, const char *name, const char *message,
                     struct dc_err *err);

/* Run the event loop for `ms` milliseconds. Fails with DC_CANCELLED on Ctrl-C. */
int cli_pause(struct cli_session *s, uint64_t ms, struct dc_err *err);

/*
 * Prints the objects in `ns`, or in all namespaces if that is NULL. `output` is an enum
 * cli_output.
 */
typedef int cli_listing_fn(struct cli_session *s, const char *ns, unsigned output,
                           struct dc_err *err);
/*
 * Run a command that lists objects: open a session, choose the namespace, call `print`, and
 * report any error.
 */
enum copy_exit cli_run_listing(const struct cli_settings *settings, const char *command,
                               cli_listing_fn *print);
