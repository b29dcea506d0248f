// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/bucket_calls.c - loads a destination's credentials, and sends bucket
 * operations to the node agents, trying each in turn.
 */
#include "exports/transfer/bucket_calls.h"

#include <stdio.h>
#include <string.h>

#include "age/age.h"
#include "base/err.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "bucket/object_url.h"
#include "chain/backup_names.h"
#include "exports/bucket_layout.h"
#include "exports/transfer/bucket_pods.h"
#include "exports/transfer/object_lock.h"
#include "shared/agent_client/agent_bundles.h"
#include "shared/worker_pod/worker_pod.h"

/* Long enough to store and read back a megabyte, or to delete the objects of 256 volumes. */
#define CALL_MS 120000u
/*
 * Long enough to sync 1,100 backups at a dozen requests each, or to lock the objects of 256
 * volumes.
 */
#define LONG_CALL_MS 1800000u
/* After this time, an export asks an agent again that had no sandbox, or lacked a feature. */
#define POD_S 600

const char *dc_ex_push_reason(const char *reason)
{
    static const char *const words[][2] = {{"InvalidSource", "InvalidDestination"},
                                           {"SourceNotFound", "DestinationNotFound"},
                                           {"SourceUnreachable", "DestinationUnreachable"},
                                           {"AlreadyExists", DC_EX_PREFIX_TAKEN}};

    for (size_t i = 0; i < DC_LEN(words); i++)
        if (strcmp(reason, words[i][0]) == 0)
            return words[i][1];
    return reason;
}

/* --- Credentials --- */

void dc_ex_expire_credentials(const struct dc_view *v, struct dc_ex_bucket *bucket)
{
    if (dc_credentials_need_renewal(&bucket->credentials, v->now_ms))
        bucket->has_credentials = false;
}

/*
 * Refuses an ambiguous URL, unless an earlier release has already stored backups under it. The
 * exports that a schedule creates inherit its URL.
 */
static int check_path(const json_t *export, struct dc_err *err)
{
    const char *given = dc_json_str(export, "spec.destination.s3.url");
    const bool is_prefix = dc_ex_has_workload_source(export);
    char url[DC_OBJECT_URL_SIZE];

    if (!given || dc_json_at(export, "status.lastBackupTime") ||
        dc_json_at(export, "status.push.completionTime") ||
        dc_json_find(dc_json_at(export, "metadata.ownerReferences"), "kind", "VolumeExport"))
        return 0;
    if ((is_prefix ? dc_prefix_url_normalize : dc_object_url_normalize)(DC_STORE_S3, given, url,
                                                                        err) != 0 ||
        dc_object_url_check_destination(url, is_prefix, err) != 0)
        return dc_wrap(err, "spec.destination.s3");
    return 0;
}

void dc_ex_read_credentials(const struct dc_view *v, const json_t *export,
                            struct dc_ex_bucket *bucket, struct dc_ex_failure *failure,
                            struct dc_outcome *out)
{
    struct dc_ex_context *c = v->context;
    const json_t *destination = dc_ex_destination(export);
    /* The URL may be a bare bucket. */
    dc_autojson json_t *first = dc_ex_stores_workload(export)
                                    ? dc_ex_object_destination(destination, DC_BACKUP_MANIFESTS)
                                    : NULL;
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];
    struct dc_err err = {0};

    bucket->has_credentials = false;
    dc_credentials_done(&bucket->credentials);
    if (dc_source_check("Import", first ? first : destination, false, &err) != 0 ||
        check_path(export, &err) != 0) {
        dc_ex_fail_step(failure, v, "InvalidDestination", err.msg, out);
        return;
    }
    const size_t n = dc_list_source_credential_refs(destination, needs);
    if (n == 0 && !dc_source_account(destination)) {
        bucket->has_credentials = true;
        dc_wake_in(out, 1);
        return;
    }
    out->step = DC_EX_STEP_CREDENTIALS;
    for (size_t i = 0; i < n; i++)
        dc_read(out, needs[i].kind == DC_NEEDS_CA ? DC_KUBE_CONFIGMAP : DC_KUBE_SECRET,
                dc_namespace(export), needs[i].name);
    dc_start_token_exchange(out, &c->credentials, dc_namespace(export),
                            first ? first : destination);
}

static int take_credentials(struct dc_credentials *credentials,
                            const struct dc_credential_ref *need,
                            const struct dc_answer *answer, struct dc_err *err)
{
    if (answer->answer == DC_KUBE_DONE)
        return dc_credentials_read_object(credentials, need, answer->body, err);
    if (answer->answer == DC_KUBE_NOT_FOUND)
        return dc_fail(err, DC_NOT_FOUND, 0, "waiting for %s %s, which does not exist",
                       need->kind == DC_NEEDS_CA ? "ConfigMap" : "Secret", need->name);
    *err = answer->err;
    return -1;
}

void dc_ex_handle_credentials_response(const struct dc_view *v, const json_t *export,
                                       struct dc_ex_bucket *bucket,
                                       struct dc_ex_failure *failure)
{
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];
    const size_t n = dc_list_source_credential_refs(dc_ex_destination(export), needs);
    struct dc_err err = {0};

    if (v->n_answers != n || !dc_token_exchange_is_done(v, dc_ex_destination(export)))
        return;
    for (size_t i = 0; i < n; i++) {
        if (take_credentials(&bucket->credentials, &needs[i], &v->answers[i], &err) == 0)
            continue;
        dc_credentials_done(&bucket->credentials);
        if (v->answers[i].answer != DC_KUBE_UNKNOWN)
            dc_ex_record_failure(failure, v, "SecretNotFound", err.msg);
        return;
    }
    if (dc_get_exchanged_credentials(v, &bucket->credentials, &err) != 0) {
        dc_credentials_done(&bucket->credentials);
        dc_ex_record_failure(failure, v, DC_REASON_TOKEN_EXCHANGE_FAILED, err.msg);
        return;
    }
    if (strcmp(failure->reason, DC_REASON_TOKEN_EXCHANGE_FAILED) == 0)
        failure->reason[0] = '\0';
    bucket->has_credentials = true;
}

/* --- Calls --- */

static bool choose_callee(struct dc_view *v, const json_t *export, struct dc_ex_bucket *bucket,
                          uint32_t timeout_ms, struct dc_agent_pod *ret,
                          struct dc_ex_failure *failure, struct dc_outcome *out)
{
    const bool has_own_agents = dc_count_agents(v, DC_OWN_AGENTS, DC_ANY_NODE, false) > 0;
    const json_t *agents = dc_ready_agents(v, has_own_agents ? DC_OWN_AGENTS : bucket->bundle);

    bucket->has_called_pod = (dc_ex_now(v) < bucket->pod_until_s ||
                              (!has_own_agents && json_array_size(agents) == 0)) &&
                             dc_worker_template(v);
    if (bucket->has_called_pod)
        return dc_ex_acquire_bucket_pod(v, dc_namespace(export), timeout_ms, ret, failure, out);
    if (dc_agent_pod_ready(
            json_array_get(agents, bucket->agent % DC_MAX(json_array_size(agents), 1u)), ret))
        return true;
    dc_ex_fail_step(
        failure, v, "NoAgent",
        has_own_agents
            ? "no decant-node agent is ready: check the decant-node DaemonSet"
            : "calls to the bucket need the decant-node DaemonSet or the PodTemplate "
              "decant-worker: apply deploy/worker (Helm: set worker.enabled=true)",
        out);
    return false;
}

void dc_ex_call_any_agent(struct dc_view *v, const json_t *export, struct dc_ex_bucket *bucket,
                          const struct dc_ex_object_call *call, struct dc_ex_failure *failure,
                          struct dc_outcome *out)
{
    const struct dc_ex_context *c = v->context;
    dc_autojson json_t *to = dc_ex_object_destination(dc_ex_destination(export), call->object);
    const uint32_t timeout_ms =
        call->step == DC_EX_STEP_SYNC || call->step == DC_EX_STEP_LOCK ? LONG_CALL_MS : CALL_MS;
    Decant__V1alpha1__ObjectLock lock;
    struct dc_source_message source;
    struct dc_agent_pod agent;

    if (!to) {
        (void)dc_fail(&out->failure, DC_BAD_INPUT, 0,
                      "cannot build the URL of %s from spec.destination.s3", call->object);
        return;
    }
    if (!choose_callee(v, export, bucket, timeout_ms, &agent, failure, out))
        return;
    /* Markers are not encrypted. Send the key only with calls that need it. */
    if (call->step != DC_EX_STEP_MANIFESTS && call->step != DC_EX_STEP_LOCKED_MANIFESTS &&
        call->step != DC_EX_STEP_SYNC && call->step != DC_EX_STEP_DRILL_LOAD)
        (void)json_object_del(to, "encryption");
    dc_source_message(to, &bucket->credentials,
                      &(struct dc_server_settings){.ns = dc_namespace(export)}, &source);
    dc_ex_lock_message(export, &lock, &source.http);
    *call->where = &source.source;
    out->step = (int)call->step;
    dc_call_agent(out, c->agents, &agent, call->method, call->request, timeout_ms);
    *call->where = NULL;
}

const ProtobufCMessage *dc_ex_get_agent_reply(struct dc_view *v, struct dc_ex_bucket *bucket,
                                              struct dc_ex_failure *failure)
{
    const struct dc_agent_answer *answer = dc_agent_answer(v);

    if (bucket->has_called_pod)
        dc_ex_release_bucket_pod(v,
                                 dc_namespace(dc_view_by_uid(v, DC_KUBE_VOLUMEEXPORT, v->key)));
    if (!answer && v->last_error) /* The call could not be sent. */
        dc_ex_record_failure(failure, v, dc_err_reason(v->last_error->kind),
                             v->last_error->msg);
    if (!answer)
        return NULL;
    const struct dc_err *err = &answer->err;
    /* Every agent implements StoreObject, so there DC_UNSUPPORTED is an ordinary error. */
    const bool is_outdated = err->kind == DC_UNSUPPORTED && v->step != DC_EX_STEP_MANIFESTS;

    if (answer->reply)
        return answer->reply;
    bucket->agent++;
    if (dc_err_problem(err) == DC_PROBLEM_NEEDS_WORKER && !bucket->has_called_pod &&
        dc_worker_template(v)) {
        bucket->pod_until_s = dc_ex_now(v) + POD_S;
        dc_ex_record_failure(failure, v, "DirectModeFailed", err->msg);
        return NULL;
    }
    bucket->has_credentials = false; /* Reload the credentials, which may be the cause. */
    if (is_outdated)
        dc_ex_record_failure(failure, v, "AgentOutdated", DC_EX_AGENT_OUTDATED);
    else if (dc_err_problem(err) == DC_PROBLEM_NEEDS_WORKER)
        dc_ex_record_failure(failure, v, "WorkerTemplateMissing", err->msg);
    else
        dc_ex_record_failure(failure, v, dc_ex_push_reason(dc_err_reason(err->kind)), err->msg);
    return NULL;
}

void dc_ex_load_object(struct dc_view *v, const json_t *export, struct dc_ex_bucket *bucket,
                       enum dc_ex_step step, const char *object, struct dc_ex_failure *failure,
                       struct dc_outcome *out)
{
    Decant__V1alpha1__LoadObjectRequest request = DECANT__V1ALPHA1__LOAD_OBJECT_REQUEST__INIT;
    const struct dc_ex_object_call call = {step, "LoadObject", &request.base, &request.from,
                                           object};

    dc_ex_call_any_agent(v, export, bucket, &call, failure, out);
}

int dc_ex_decode_manifests(bool is_encrypted, const struct dc_ex_bucket *bucket,
                           const ProtobufCMessage *reply, struct dc_buf *ret,
                           struct dc_err *err)
{
    const ProtobufCBinaryData *data =
        &((const Decant__V1alpha1__LoadObjectResponse *)reply)->data;

    if (is_encrypted && !bucket->credentials.key)
        return dc_age_fail_without_key(err);
    if (is_encrypted)
        return dc_age_open(bucket->credentials.key, DC_AGE_TEXT, data->data, data->len, ret,
                           err);
    *ret = DC_BUF(data->len);
    (void)dc_xcheck(dc_buf_add(ret, data->data, data->len) ? ret : NULL);
    return 0;
}

char **dc_ex_to_string_array(const json_t *array, size_t *ret_n)
{
    char **all = dc_xcalloc(json_array_size(array), sizeof *all);

    *ret_n = json_array_size(array);
    for (size_t i = 0; i < *ret_n; i++)
        all[i] = dc_ex_cast_away_const(json_string_value(json_array_get(array, i)));
    return all;
}

char *dc_ex_format_owner_name(const json_t *owner, char ret[DC_EX_OWNER_NAME_SIZE])
{
    (void)snprintf(ret, DC_EX_OWNER_NAME_SIZE, "VolumeExport %s/%s", dc_namespace(owner),
                   dc_name(owner));
    return ret;
}

void dc_ex_reserve_prefix(struct dc_view *v, const json_t *export, struct dc_ex_bucket *bucket,
                          const json_t *owner, const char *mark,
                          Decant__V1alpha1__ReserveFolderRequest *request,
                          struct dc_ex_failure *failure, struct dc_outcome *out)
{
    const struct dc_ex_object_call call = {DC_EX_STEP_RESERVE, "ReserveFolder", &request->base,
                                           &request->mark, mark};
    char name[DC_EX_OWNER_NAME_SIZE];

    request->owner = dc_ex_cast_away_const(dc_uid(owner));
    request->owner_name = dc_ex_format_owner_name(owner, name);
    dc_ex_call_any_agent(v, export, bucket, &call, failure, out);
    request->owner_name = NULL;
}
