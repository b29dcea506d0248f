// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/token_exchange.c - requests a ServiceAccount token and exchanges it for
 * bucket credentials. See TokenRequest in the Kubernetes API reference.
 */
#include "shared/source_spec/token_exchange.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/secret_text.h"
#include "base/time/clock.h"
#include "bucket/token_exchange.h"
#include "kube/response_status.h"
#include "shared/source_spec/source_spec.h"

/* The ServiceAccount annotations that EKS and GKE use for workload identity. */
#define ANNOTATION_ROLE           "eks.amazonaws.com/role-arn"
#define ANNOTATION_AUDIENCE       "eks.amazonaws.com/audience"
#define ANNOTATION_GOOGLE_ACCOUNT "iam.gke.io/gcp-service-account"

/*
 * The limit on concurrent exchanges, since thousands of PVCs may ask at once. It applies per
 * token service, so an unresponsive one does not block the others.
 */
#define MAX_EXCHANGES_PER_SERVICE 8

struct dc_token_exchange_job {
    struct dc_side_job job; /* Must be the first member. */
    struct dc_token_exchanges *queue;
    enum { JOB_IDLE, JOB_WAITS, JOB_RUNS } state;
    TAILQ_ENTRY(dc_token_exchange_job) link;

    char ns[64];
    json_t *spec;

    /*
     * The source being processed: 0 for the top-level source, then the entries of spec.folders.
     * DC_CREDENTIALS_MAX when all are done.
     */
    size_t source_index;
    char account[254], session[65];
    /* If no service was found, `url` is NULL and `err` is set. */
    struct dc_token_service service;
    char *role, *token;
    /* The ServiceAccount's annotation asks for a different token audience. */
    bool wants_audience;
    struct dc_credentials trust; /* Holds the token service's CA certificates in `ca_pem`. */
    struct dc_kube_call *call;
    struct dc_exchange *exchange;

    /* The result for each source. `header` is NULL if the source uses no ServiceAccount. */
    struct dc_session_credentials credentials[DC_CREDENTIALS_MAX];
    struct dc_err err;
};

/* --- The queue --- */

static bool service_has_capacity(const struct dc_token_exchanges *l,
                                 const struct dc_token_exchange_job *j)
{
    const struct dc_token_exchange_job *other;
    unsigned n = 0;

    TAILQ_FOREACH(other, &l->running, link)
    {
        n += other->service.url == j->service.url;
    }
    return n < MAX_EXCHANGES_PER_SERVICE;
}

static void leave_queue(struct dc_token_exchange_job *j)
{
    struct dc_token_exchanges *l = j->queue;

    if (j->state == JOB_WAITS)
        TAILQ_REMOVE(&l->waiting, j, link);
    else if (j->state == JOB_RUNS)
        TAILQ_REMOVE(&l->running, j, link);
    j->state = JOB_IDLE;
    if (!TAILQ_EMPTY(&l->waiting))
        dc_loop_timer_arm(l->runtime->loop, &l->turn, 0);
}

static void join_queue(struct dc_token_exchange_job *j)
{
    struct dc_token_exchanges *l = j->queue;

    TAILQ_INSERT_TAIL(&l->waiting, j, link);
    j->state = JOB_WAITS;
    dc_loop_timer_arm(l->runtime->loop, &l->turn, 0);
}

/* Finishes the job, after its credentials or its error have been stored. */
static void end_job(struct dc_token_exchange_job *j)
{
    leave_queue(j);
    dc_secret_free(&j->token);
    dc_job_done(&j->job, NULL);
}

/* --- Iterating over the ServiceAccounts --- */

/* Clears the state of one exchange, so that nothing carries over to the next ServiceAccount. */
static void forget_account(struct dc_token_exchange_job *j)
{
    j->service = (struct dc_token_service){0};
    free(dc_steal(j->role));
    dc_secret_free(&j->token);
    dc_credentials_done(&j->trust);
}

/*
 * Looks up the token service for a source. An error is stored in the job for run_job() to
 * report.
 */
static void find_service(struct dc_token_exchange_job *j, const json_t *source)
{
    dc_autojson json_t *spec =
        j->source_index > 0 ? dc_directory_spec_new(source) : json_incref(j->spec);

    (void)dc_token_service_find(j->queue->services, spec, &j->service, &j->err);
}

/*
 * Advances to the next source that specifies a ServiceAccount. Returns false if none is left.
 */
static bool find_next_account(struct dc_token_exchange_job *j)
{
    const json_t *directories = json_object_get(j->spec, "folders");

    forget_account(j);
    for (; j->source_index < DC_CREDENTIALS_MAX; j->source_index++) {
        const json_t *source =
            j->source_index > 0 ? json_array_get(directories, j->source_index - 1) : j->spec;
        const char *account = dc_source_account(source);

        if (!account)
            continue;
        (void)snprintf(j->account, sizeof j->account, "%s", account);
        (void)snprintf(j->session, sizeof j->session, "decant@%.28s.%.28s", j->ns, account);
        find_service(j, source);
        return true;
    }
    return false;
}

/* --- The steps of an exchange, in reverse order --- */

static void send_api_request(struct dc_token_exchange_job *j,
                             const struct dc_kube_request *request, dc_kube_done_fn *done)
{
    if (dc_kube_start(j->queue->runtime->kube, request, done, j, &j->call, &j->err) != 0)
        end_job(j);
}

/* If the API request failed, ends the job with an error and returns true. */
static bool end_job_if_failed(struct dc_token_exchange_job *j,
                              const struct dc_kube_reply *reply)
{
    j->call = NULL;
    if (reply->answer == DC_KUBE_DONE)
        return false;
    if (reply->answer == DC_KUBE_NOT_FOUND)
        (void)dc_fail(&j->err, DC_NOT_FOUND, 0, "it does not exist in namespace %s", j->ns);
    else if (reply->answer == DC_KUBE_DENIED && dc_kube_status_is_rbac_denial(reply->body))
        (void)dc_fail(
            &j->err, DC_DENIED, 0,
            "Decant is not allowed to request its tokens. To allow that, an administrator of "
            "the namespace has to run: kubectl create rolebinding decant-logins -n %s "
            "--clusterrole=decant-logins --serviceaccount=%s:decant-controller",
            j->ns, j->queue->runtime->config->ns);
    else
        j->err = reply->err;
    end_job(j);
    return true;
}

static void on_exchanged(void *arg, struct dc_session_credentials *credentials,
                         const struct dc_err *err)
{
    struct dc_token_exchange_job *j = arg;

    j->exchange = NULL;
    j->credentials[j->source_index] = *credentials;
    j->err = *err;
    if (err->kind != DC_OK) {
        if (j->wants_audience)
            (void)dc_wrap(&j->err,
                          "its token is for %s, regardless of " ANNOTATION_AUDIENCE
                          "; configure the role to trust that audience too",
                          j->service.audience);
        end_job(j);
        return;
    }
    leave_queue(j);
    j->source_index++;
    if (find_next_account(j))
        join_queue(j);
    else
        end_job(j);
}

static int start_exchange(struct dc_token_exchange_job *j, const char *token,
                          struct dc_err *err)
{
    struct dc_token_exchanges *l = j->queue;

    if (!token[0])
        return dc_fail(err, DC_REMOTE, 0, "the API server's response contains no token");
    j->token = dc_xstrdup(token);
    if (!l->has_http && dc_http_new(l->runtime->loop, &l->http, err) != 0)
        return -1;
    l->has_http = true;
    const struct dc_exchange_spec spec = {.store = j->service.store,
                                          .url = j->service.url,
                                          .ca_pem = j->trust.ca_pem,
                                          .token = j->token,
                                          .role = j->role,
                                          .session = j->session,
                                          .provider = j->service.provider,
                                          .accounts = DC_GOOGLE_ACCOUNTS};
    return dc_exchange_start(l->http, &spec, on_exchanged, j, &j->exchange, err);
}

static void on_token(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_token_exchange_job *j = arg;

    if (!end_job_if_failed(j, reply) &&
        start_exchange(j, dc_json_text_or_empty(reply->body, "status.token"), &j->err) != 0)
        end_job(j);
}

/*
 * Requests a token with the lifetime wanted for the credentials, because some services expire
 * both together.
 */
static void request_token(struct dc_token_exchange_job *j)
{
    dc_autojson json_t *body =
        json_pack("{ss ss s{s[s] si}}", "apiVersion", "authentication.k8s.io/v1", "kind",
                  "TokenRequest", "spec", "audiences", j->service.audience, "expirationSeconds",
                  DC_CREDENTIALS_LIFETIME_S);
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE,
        .ref = {DC_KUBE_SERVICEACCOUNT, j->ns, j->account, "token"},
        .body = body};

    if (body) {
        send_api_request(j, &request, on_token);
        return;
    }
    (void)dc_fail(&j->err, DC_BAD_INPUT, 0, "the token service's audience is not valid UTF-8");
    end_job(j);
}

static void on_ca(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_token_exchange_job *j = arg;
    const struct dc_credential_ref need = {.kind = DC_NEEDS_TOKEN_SERVICE_CA,
                                           .name = j->service.ca};

    j->call = NULL;
    j->err = reply->err;
    if (reply->answer != DC_KUBE_DONE)
        (void)dc_wrap(&j->err, "--s3-token-service-ca of decant-controller");
    if (j->err.kind != DC_OK ||
        dc_credentials_read_object(&j->trust, &need, reply->body, &j->err) != 0)
        end_job(j);
    else
        request_token(j);
}

static int read_role_annotation(struct dc_token_exchange_job *j, const json_t *account,
                                struct dc_err *err)
{
    const bool is_s3 = j->service.store == DC_STORE_S3;
    const char *role =
        dc_json_annotation(account, is_s3 ? ANNOTATION_ROLE : ANNOTATION_GOOGLE_ACCOUNT);
    const char *audience = dc_json_annotation(account, ANNOTATION_AUDIENCE);

    /*
     * The annotation is never honoured: a user who could choose the audience could get tokens
     * for any service, including the API server.
     */
    j->wants_audience = is_s3 && audience && strcmp(audience, j->service.audience) != 0;
    if (!role || !role[0])
        return is_s3 ? dc_fail(err, DC_NOT_FOUND, 0,
                               "it specifies no role; annotate it with " ANNOTATION_ROLE "=ARN")
                     : 0;
    j->role = dc_xstrdup(role);
    return 0;
}

static void on_account(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_token_exchange_job *j = arg;
    const struct dc_kube_request ca = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_CONFIGMAP, j->queue->runtime->config->ns, j->service.ca, NULL}};

    if (end_job_if_failed(j, reply))
        return;
    if (read_role_annotation(j, reply->body, &j->err) != 0)
        end_job(j);
    else if (j->service.ca)
        send_api_request(j, &ca, on_ca);
    else
        request_token(j);
}

static void run_job(struct dc_token_exchange_job *j)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_SERVICEACCOUNT, j->ns, j->account, NULL},
        .metadata_only = true};

    if (j->err.kind == DC_OK &&
        dc_kube_has_audience(j->queue->runtime->kube, j->service.audience))
        (void)dc_fail(&j->err, DC_DENIED, 0,
                      "the API server itself accepts tokens for %.100s, so the token service "
                      "could use them there; remove that audience from its --api-audiences",
                      j->service.audience);
    if (j->err.kind == DC_OK)
        send_api_request(j, &request, on_account);
    else
        end_job(j);
}

/*
 * Starts one waiting job per timer tick, because finishing a job can remove others from the
 * queue.
 */
static void start_next_job(struct dc_loop_timer *timer)
{
    struct dc_token_exchanges *l = dc_container_of(timer, struct dc_token_exchanges, turn);
    /*
     * The last service found at its limit. Thousands of consecutive jobs may be waiting for it.
     */
    const char *full = "";
    struct dc_token_exchange_job *j;

    TAILQ_FOREACH(j, &l->waiting, link)
    {
        if (j->service.url != full && service_has_capacity(l, j))
            break;
        full = j->service.url;
    }
    if (!j)
        return;
    leave_queue(j);
    TAILQ_INSERT_TAIL(&l->running, j, link);
    j->state = JOB_RUNS;
    run_job(j);
}

/* --- The job --- */

static int start_job(struct dc_side_job *job, void *context, struct dc_err *err)
{
    struct dc_token_exchange_job *j = (struct dc_token_exchange_job *)job;

    (void)context;
    if (!find_next_account(j))
        return dc_fail(err, DC_INTERNAL, 0, "no source specifies a ServiceAccount");
    join_queue(j);
    return 0;
}

static void clear_job(struct dc_side_job *job)
{
    struct dc_token_exchange_job *j = (struct dc_token_exchange_job *)job;

    if (j->state != JOB_IDLE)
        leave_queue(j);
    dc_kube_cancel(j->call);
    dc_exchange_cancel(j->exchange);
    forget_account(j);
    json_decref(j->spec);
    for (size_t i = 0; i < DC_CREDENTIALS_MAX; i++)
        dc_session_credentials_done(&j->credentials[i]);
}

void dc_token_exchanges_init(struct dc_token_exchanges *l, const struct dc_runtime *runtime,
                             const struct dc_token_services *services)
{
    *l = (struct dc_token_exchanges){
        .runtime = runtime, .services = services, .turn.fire = start_next_job};
    TAILQ_INIT(&l->running);
    TAILQ_INIT(&l->waiting);
}

void dc_token_exchanges_done(struct dc_token_exchanges *l)
{
    if (l->runtime)
        dc_loop_timer_disarm(l->runtime->loop, &l->turn);
    if (l->http)
        dc_http_free(l->http);
}

void dc_start_token_exchange(struct dc_outcome *out, struct dc_token_exchanges *l,
                             const char *ns, const json_t *spec)
{
    if (!dc_source_has_account(spec))
        return;
    struct dc_token_exchange_job *j = dc_xcalloc(1, sizeof *j);
    dc_start_job(out, &j->job);
    j->job =
        (struct dc_side_job){.start = start_job, .clear = clear_job, .interruptible = true};
    j->queue = l;
    (void)snprintf(j->ns, sizeof j->ns, "%s", ns);
    j->spec = json_deep_copy(spec);
}

static const struct dc_token_exchange_job *find_job(const struct dc_view *view)
{
    const struct dc_side_job *job = view->job;

    return job && job->start == start_job ? (const struct dc_token_exchange_job *)job : NULL;
}

bool dc_token_exchange_is_done(const struct dc_view *view, const json_t *spec)
{
    const struct dc_token_exchange_job *j = find_job(view);

    return !dc_source_has_account(spec) ||
           (j && (j->source_index == DC_CREDENTIALS_MAX || j->err.kind != DC_OK));
}

int dc_get_exchanged_credentials(const struct dc_view *view, struct dc_credentials *c,
                                 struct dc_err *err)
{
    const struct dc_token_exchange_job *j = find_job(view);

    if (!j)
        return 0;
    if (j->err.kind != DC_OK) {
        *err = j->err;
        (void)dc_wrap(err, "ServiceAccount %.100s cannot authenticate", j->account);
        return j->source_index > 0 ? dc_wrap(err, "spec.folders[%zu]", j->source_index - 1)
                                   : -1;
    }
    for (size_t i = 0; i < DC_CREDENTIALS_MAX; i++) {
        if (!j->credentials[i].header)
            continue;
        const uint64_t due_ms =
            view->now_ms + dc_credentials_renewal_ms(&j->credentials[i], view->wall_ms / 1000);
        c->renew_ms = c->renew_ms > 0 ? DC_MIN(c->renew_ms, due_ms) : due_ms;
        if (dc_credentials_set_temporary(c, i, &j->credentials[i], err) != 0)
            return -1;
    }
    return 0;
}
