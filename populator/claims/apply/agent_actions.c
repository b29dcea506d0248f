// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/agent_actions.c - the actions that call an agent or a worker pod (probe, start
 * and cancel), and the reading of Secrets for those calls.
 *
 * A copy between nodes takes three steps:
 *
 *     1. Read the CA, and issue a client certificate for the writer.
 *     2. Have the agent on the source's node serve the source volume.
 *     3. Have the agent on the target's node fill the PV, using that certificate.
 *
 * In worker mode, two pods take the place of the agents. A reader pod needs no second step. The
 * certificate contains the fill's ID and generation, and gives access only to that source. The
 * CA's key stays in memory only for one signature. After a crash all steps are repeated, and
 * the agents recognise the jobs that are running.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/crypto/checksum_list.h"
#include "base/crypto/hash.h"
#include "base/num.h"
#include "claims/apply/apply.h"
#include "claims/apply/fill_status.h"
#include "claims/apply/zeroing.h"
#include "claims/sources/pinned_version.h"
#include "claims/sources/probe.h"
#include "claims/sources/probe_pods.h"
#include "claims/sources/secret_changes.h"
#include "claims/sources/shared_listings.h"
#include "rpc/fill_error.h"
#include "runtime/certs/cert_secrets.h"
#include "runtime/certs/certs.h"
#include "runtime/storage/destroy.h"
#include "shared/agent_client/error_json.h"
#include "shared/agent_client/job_calls.h"
#include "shared/agent_client/remote_source.h"
#include "shared/agent_client/volume_message.h"
#include "shared/source_spec/backup_source.h"
#include "shared/source_spec/import_kinds.h"
#include "shared/source_spec/source_spec.h"
#include "shared/volumes/class_traits.h"
#include "shared/volumes/clone_source_pvc.h"
#include "shared/volumes/read_lock.h"
#include "shared/worker_pod/worker_pod.h"

/*
 * The timeout for listing files: ten million files take 10,000 pages. The agent detects an
 * unresponsive server much sooner.
 */
#define LIST_MS  3600000u
#define START_MS 15000u
/* The CRD limits checksumFile to 2048 bytes. */
#define CHECKSUM_SIZE (sizeof DC_CHECKSUM_IN_FILE + 2048)

/* The maximum lifetime of a copy's client certificate. Each retry gets a new one. */
#define CERTIFICATE_LIFE_S (24u * 3600u)

/* Casts away const for protobuf-c. This is safe because the message is only serialised. */
static char *cast_away_const(const char *text)
{
    return (char *)(uintptr_t)text;
}

/* --- Secrets --- */

static size_t list_required_secrets(const struct dc_action_run *run,
                                    struct dc_credential_ref ret[DC_MAX_CREDENTIAL_REFS])
{
    const struct dc_observation *s = run->s;
    size_t n = dc_list_source_secrets(run->view, s, ret);

    /* kubelet attaches and mounts a worker pod's volumes, and reads their Secrets itself. */
    if (dc_writer_is_pod(s->observed.temporary_pvc.route.writer))
        return n;
    n = dc_add_volume_secret_refs(s->volume, false, ret, n);
    return dc_add_volume_secret_refs(s->copied, true, ret, n);
}

static int extract_secret(struct dc_credentials *found, const struct dc_credential_ref *need,
                          const char *ns, const struct dc_answer *a, struct dc_err *err)
{
    if (a->answer == DC_KUBE_DONE)
        return dc_credentials_read_object(found, need, a->body, err);
    return dc_fail(err, DC_NOT_FOUND, 0, "waiting for %s %s in namespace %s, which %s",
                   dc_ref_is_config_map(need) ? "ConfigMap" : "Secret", need->name,
                   need->ns ? need->ns : ns,
                   a->answer == DC_KUBE_NOT_FOUND ? "does not exist"
                                                  : "Decant is not allowed to read");
}

/* Records that credentials are missing. `need` is NULL for those of a ServiceAccount. */
static void record_missing_secret(struct dc_action_run *run,
                                  const struct dc_credential_ref *need,
                                  const struct dc_err *err)
{
    struct dc_secrets_findings *s = &run->entry->secrets;

    s->state = DC_SECRETS_MISSING;
    s->of_volume = need && need->ns && need->kind != DC_NEEDS_PROXY_CA;
    s->of_credentials = !need;
    s->tries++;
    s->at_ms = run->view->now_ms;
    dc_text_set(&s->problem, err->msg);
}

static void store_secrets(struct dc_action_run *run, const struct dc_credential_ref *needs,
                          size_t n)
{
    DC_AUTO(dc_credentials_done) struct dc_credentials found = {0};
    struct dc_secrets_findings *s = &run->entry->secrets;
    struct dc_err err = {0};

    for (size_t i = 0; i < n; i++) {
        if (extract_secret(&found, &needs[i], run->s->source_ns, &run->view->answers[i],
                           &err) == 0)
            continue;
        record_missing_secret(run, &needs[i], &err);
        return;
    }
    if (dc_get_exchanged_credentials(run->view, &found, &err) != 0) {
        record_missing_secret(run, NULL, &err);
        return;
    }
    dc_secrets_forget(s);
    s->values = found;
    s->state = DC_SECRETS_READY;
    (void)snprintf(s->volume, sizeof s->volume, "%s", dc_uid(run->s->volume));
    found = (struct dc_credentials){0};
}

void dc_run_read_secrets(struct dc_action_run *run)
{
    struct dc_credential_ref needs[DC_MAX_CREDENTIAL_REFS];
    size_t n = list_required_secrets(run, needs);
    const json_t *spec = dc_observation_source_spec(run->s);
    bool answered = run->step == DC_STEP_SECRETS && run->view->n_answers == n &&
                    dc_token_exchange_is_done(run->view, spec);

    for (size_t i = 0; answered && i < n; i++)
        answered = run->view->answers[i].answer != DC_KUBE_UNKNOWN;
    if (answered) {
        store_secrets(run, needs, n);
        dc_record_secret_versions(run);
        dc_claims_metrics_action(run->claims->metrics, DC_ACT_READ_SECRETS, true);
        dc_plan_again(run);
        return;
    }
    for (size_t i = 0; i < n; i++)
        dc_read(run->out, dc_ref_is_config_map(&needs[i]) ? DC_KUBE_CONFIGMAP : DC_KUBE_SECRET,
                needs[i].ns ? needs[i].ns : run->s->source_ns, needs[i].name);
    dc_start_token_exchange(run->out, &run->claims->credentials, run->s->source_ns, spec);
    run->out->step = DC_STEP_SECRETS;
    run->out->tolerates_4xx = true;
}

static void read_ca_secret(struct dc_action_run *run)
{
    dc_read(run->out, DC_KUBE_SECRET, run->view->config->ns, DC_CA_SECRET);
    run->out->step = DC_STEP_READ_CA;
}

/* --- Responses --- */

static void handle_cancel_response(struct dc_entry *e, const struct dc_err *err)
{
    struct dc_err contact = *err;

    if (err->kind == DC_OK) {
        dc_fill_stream_leave(e);
        e->fill.state = DC_FILL_CANCELLED;
        e->fill.contact_failures = 0;
        return;
    }
    /* Retry after any error, because the agent must confirm that it has released the volume. */
    contact.kind = DC_UNAVAILABLE;
    dc_fill_record_error(e, &contact);
}

static void handle_second_agent_end(struct dc_entry *e, const struct dc_err *err,
                                    uint64_t now_ms)
{
    struct dc_fill_findings *f = &e->fill;

    if (err->kind == DC_OK) {
        f->second_agent_ended = true;
        f->second_agent_failures = 0;
        free(e->last.release_node);
        e->last.release_node = dc_steal(e->last.second_agent_node);
        return;
    }
    f->second_agent_failures++;
    f->second_agent_failed_ms = now_ms;
    dc_text_set(&f->second_agent_error, err->msg);
}

void dc_handle_agent_response(struct dc_action_run *run, const struct dc_agent_answer *answer)
{
    struct dc_entry *e = run->entry;

    if (e->last.kind == DC_ACT_PROBE && e->probe.is_of_backup) {
        dc_probe_store_backup(&e->probe, answer, e->import, run->view->now_ms);
        /* Read the Secrets again, in case the user corrects the credentials or the key. */
        if (e->probe.state != DC_PROBE_OK)
            dc_secrets_forget(&e->secrets);
    } else if (e->last.kind == DC_ACT_PROBE) {
        struct dc_agent_answer explained = *answer;

        dc_probe_explain_deadline(e, &explained.err);
        dc_probe_store_response(&e->probe, &explained, run->view->now_ms);
        dc_probe_enforce_pin(&e->probe,
                             dc_view_by_uid(run->view, DC_KUBE_IMPORT, e->source_uid));
    } else if (e->last.kind == DC_ACT_CANCEL_FILL) {
        handle_cancel_response(e, &answer->err);
    } else if (e->last.kind == DC_ACT_END_SECOND_AGENT) {
        handle_second_agent_end(e, &answer->err, run->view->now_ms);
    } else {
        if (answer->reply)
            dc_fill_on_status(run->claims, e, (const void *)answer->reply);
        if (answer->reply)
            e->fill.renew_ms = e->secrets.values.renew_ms;
        if (answer->reply && !e->last.without_volume)
            e->unwritten[0] = '\0';
        dc_secrets_forget(&e->secrets);
        dc_fill_handle_start_result(e, &answer->err);
    }
}

/* Handles a call that could not be sent as if the agent had returned the error. */
static void fail_call(struct dc_action_run *run, const struct dc_err *err)
{
    dc_handle_agent_response(run, &(struct dc_agent_answer){.err = *err});
    run->call_has_failed = true;
    dc_plan_again(run);
}

/* --- Finding the agent, and describing the source and the volumes --- */

static bool is_for_worker(const struct dc_action_run *run)
{
    return dc_writer_is_pod(run->s->observed.temporary_pvc.route.writer) &&
           !run->action->without_volume && run->action->kind != DC_ACT_END_SECOND_AGENT;
}

static int find_agent_to_call(const struct dc_action_run *run, struct dc_agent_pod *ret,
                              struct dc_err *err)
{
    const char *node = run->action->node;
    bool worker = is_for_worker(run);

    if (worker ? dc_worker_pod_runs(run->s->worker, ret)
               : dc_find_agent_on_node(run->view, run->s->bundle, node, ret))
        return 0;
    return dc_fail(err, DC_UNAVAILABLE, 0, "no %s is ready on node %s",
                   worker ? "worker pod" : "decant-node agent", node);
}

static int find_second_agent(const struct dc_action_run *run, struct dc_agent_pod *ret,
                             struct dc_err *err)
{
    const char *from = run->s->observed.second_agent.node;
    char name[DC_SOURCE_POD_NAME_SIZE];

    if (run->s->observed.temporary_pvc.route.writer != DC_WRITER_TWO_WORKERS)
        return dc_find_agent_on_node(run->view, run->s->bundle, from, ret)
                   ? 0
                   : dc_fail(err, DC_UNAVAILABLE, 0, "no decant-node agent is ready on node %s",
                             from);
    if (dc_worker_pod_runs(run->s->source_pod, ret))
        return 0;
    return dc_fail(err, DC_UNAVAILABLE, 0, "pod %s is not running",
                   dc_source_pod_name(run->entry->uid, name));
}

static int describe_source(const struct dc_action_run *run,
                           struct dc_directory_messages *directories,
                           struct dc_source_message *ret, struct dc_err *err)
{
    const struct dc_server_settings plain = {
        &run->claims->settings->agents.plain_registries,
        dc_view_get(run->view, DC_KUBE_CDICONFIG, NULL, "config"), run->s->source_ns};

    dc_source_message(dc_observation_source_spec(run->s), &run->entry->secrets.values, &plain,
                      ret);
    dc_source_message_directories(dc_observation_source_spec(run->s),
                                  &run->entry->secrets.values, &plain, directories, ret);
    return dc_source_message_check(ret, err);
}

static void describe_volume(const struct dc_action_run *run, const json_t *volume,
                            const struct dc_agent_pod *callee, struct dc_volume_message *ret)
{
    const struct dc_credentials *secrets = &run->entry->secrets.values;
    bool copied = volume == run->s->copied;
    struct dc_volume_objects objects = {
        .volume = volume,
        .claim = run->s->claim,
        .temporary =
            copied && dc_copy_source_is_temporary(volume, run->view->config->volumes_ns),
        .attachment = copied ? dc_read_lock_find_attachment(run->view, dc_uid(volume))
                             : run->s->attachment,
        .driver = dc_view_get(run->view, DC_KUBE_CSIDRIVER, NULL,
                              dc_json_str(volume, "spec.csi.driver")),
        .pod = callee->pod,
    };

    if (!is_for_worker(run)) {
        objects.stage = copied ? secrets->copied_stage : secrets->stage;
        objects.publish = copied ? secrets->copied_publish : secrets->publish;
    }
    dc_volume_message(&objects, ret);
}

/* --- Probe --- */

/*
 * Whether the probe may download an image's layers, or a file without a Content-Length, to
 * count what is in them. The result only tells a user how large a PVC must be. A PVC that
 * exists has its size, and its fill checks the space and the names as it writes.
 */
static bool should_count_files(const struct dc_action_run *run)
{
    const json_t *import = run->s->source;

    if (run->entry->import)
        return !dc_import_may_download_to_count(json_object_get(import, "spec")) ||
               !dc_import_has_unbound_claim(run->view, import);
    /* If the layers have been rejected, fail again before a volume is provisioned. */
    const enum dc_err_kind error =
        dc_err_kind_of(dc_json_text_or_empty(import, "status.error.reason"));

    return dc_import_is_refused(import) && (error == DC_BAD_INPUT || error == DC_UNSUPPORTED);
}

void dc_run_probe(struct dc_action_run *run)
{
    Decant__V1alpha1__ProbeSourceRequest req = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    struct dc_backup_request find;
    const json_t *spec = dc_observation_source_spec(run->s);
    struct dc_entry *e = run->entry;
    struct dc_source_message source = {0};
    struct dc_directory_messages directories;
    struct dc_agent_pod pod;
    struct dc_err err = {0};

    req.reads_layers = should_count_files(run);
    const bool only_lists =
        dc_import_has_listing(spec) && !(req.reads_layers && dc_import_has_layers(spec));
    run->awaits_shared_listing =
        only_lists && !e->import && dc_listing_follow(run->claims, e, run->view->now_ms);
    if (run->awaits_shared_listing)
        return;
    run->needs_probe_slot = true;
    e->tenant_hash = dc_hash_text(dc_text(run->s->source_ns));
    e->probe.is_of_backup = run->s->observed.source.backup.wanted;
    struct dc_probes *probes = e->import ? &run->claims->import_probes : &run->claims->probes;
    const bool uses_pod = !run->action->node[0];
    if (!dc_probes_acquire_slot(probes, e) || (uses_pod && !dc_acquire_probe_pod(run, &pod)))
        return;
    dc_text_set(&e->probe.node, uses_pod ? pod.node : run->action->node);
    if (e->probe.tries > 0)
        dc_claims_metrics_retry(run->claims->metrics, DC_CLAIMS_RETRY_PROBE);
    if ((!uses_pod && find_agent_to_call(run, &pod, &err) != 0) ||
        describe_source(run, &directories, &source, &err) != 0) {
        fail_call(run, &err);
        return;
    }
    req.source = &source.source;
    req.content_type = source.content;
    req.asks_version = dc_cache_is_allowed(spec);
    req.checksum_file = cast_away_const(dc_json_text_or_empty(spec, "checksumFile"));
    if (e->probe.is_of_backup) {
        dc_backup_make_request(run->view, run->s->claim, spec, &find);
        find.message.mark = &source.source;
        dc_call_agent(run->out, run->claims->agents, &pod, "FindBackup", &find.message.base,
                      LIST_MS);
    } else {
        dc_call_agent(run->out, run->claims->agents, &pod, "ProbeSource", &req.base,
                      source.source.files ? LIST_MS : dc_probes_choose_deadline(probes, e));
    }
    if (run->out->job) /* Deleting the PVC must not wait for the probe. */
        run->out->job->interruptible = true;
    e->is_counting_files = req.reads_layers && dc_import_may_download_to_count(spec);
    if (run->out->job && only_lists)
        dc_listing_begin(e, run->view->now_ms);
}

/* --- Start --- */

/* Returns the expected checksum, or a reference to the file that contains it. */
static char *get_expected_checksum(const struct dc_action_run *run, char ret[CHECKSUM_SIZE])
{
    const char *file = dc_json_str(dc_observation_source_spec(run->s), "checksumFile");

    if (!file)
        return (char *)(uintptr_t)dc_json_text_or_empty(dc_observation_source_spec(run->s),
                                                        "checksum");
    (void)snprintf(ret, CHECKSUM_SIZE, DC_CHECKSUM_IN_FILE "%s", file);
    return ret;
}

/* Returns the previous worker pod's checkpoint, from memory or else from the temporary PVC. */
static char *get_checkpoint(const struct dc_action_run *run)
{
    const char *reported = run->entry->fill.checkpoint;
    const char *noted = dc_json_annotation(run->s->temporary_pvc, DC_ANNOTATION_CHECKPOINT);

    return (char *)(uintptr_t)(reported ? reported : noted ? noted : "");
}

/*
 * Builds the part of a StartFill request that is the same for writing and for serving a volume.
 */
static Decant__V1alpha1__StartFillRequest make_request(const struct dc_action_run *run,
                                                       char claim[DC_CLAIM_TEXT_SIZE])
{
    Decant__V1alpha1__StartFillRequest req = DECANT__V1ALPHA1__START_FILL_REQUEST__INIT;

    req.fill_id = run->entry->fill.temporary_pvc_uid;
    req.generation = run->action->generation;
    req.claim = cast_away_const(dc_claim_text(run->entry->ns, run->entry->name, claim));
    req.tenant = cast_away_const(run->s->source_ns ? run->s->source_ns : "");
    return req;
}

/*
 * Sends StartFill to the writer. `remote` is NULL unless the source is a volume on another
 * node.
 */
static int start_fill(struct dc_action_run *run, Decant__V1alpha1__RemoteSource *remote,
                      struct dc_err *err)
{
    const struct dc_observation *s = run->s;
    const json_t *spec = dc_observation_source_spec(s);
    char claim[DC_CLAIM_TEXT_SIZE], checksum[CHECKSUM_SIZE], name[512];
    Decant__V1alpha1__StartFillRequest req = make_request(run, claim);
    Decant__V1alpha1__UploadSource upload = DECANT__V1ALPHA1__UPLOAD_SOURCE__INIT;
    Decant__V1alpha1__AddedSpace added_space;
    DC_AUTO(dc_volume_message_done) struct dc_volume_message volume = {0};
    DC_AUTO(dc_volume_message_done) struct dc_volume_message copied = {0};
    struct dc_source_message source = {0};
    struct dc_directory_messages directories;
    struct dc_agent_pod pod;

    if (!run->action->without_volume &&
        dc_check_may_write(s->volume, run->action->permit, err) != 0)
        return -1;
    if (find_agent_to_call(run, &pod, err) != 0 ||
        describe_source(run, &directories, &source, err) != 0)
        return -1;
    if (!run->action->without_volume)
        describe_volume(run, s->volume, &pod, &volume);
    if (remote) {
        dc_source_message_remote(remote, &source);
    } else if (s->copied) {
        describe_volume(run, s->copied, &pod, &copied);
        dc_source_message_copy(&copied.volume, &source);
    } else if (dc_source_is_upload(s)) {
        (void)snprintf(name, sizeof name, "%s/%s", run->entry->ns,
                       dc_json_text_or_empty(s->recorded_source, "name"));
        upload.upload = name;
        source.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_UPLOAD;
        source.source.upload = &upload;
    }
    const struct dc_zeroing zeroing =
        run->action->without_volume ? (struct dc_zeroing){0} : dc_choose_zeroing(run);

    /* The agent takes a file system that is much larger than this for a shared one. */
    if (s->observed.growth.is_allowed &&
        s->observed.temporary_pvc.route.supply != DC_SUPPLY_STATIC)
        volume.volume.capacity_bytes = s->observed.volume.capacity_bytes;
    volume.volume.reads_as_zeros = zeroing.reads_as_zeros;
    volume.volume.tail_is_exempt = zeroing.tail_is_exempt;
    req.volume = run->action->without_volume ? NULL : &volume.volume;
    req.attach_later = run->action->without_volume;
    req.upload_begun = s->observed.temporary_pvc.upload_in_progress;
    req.source = &source.source;
    req.content_type = source.content;
    /* A user who can make the reader send device nodes could also create them as root. */
    req.device_nodes =
        source.device_nodes || dc_reader_observe(run->view, s->temporary_pvc).is_root;
    req.checksum = get_expected_checksum(run, checksum);
    req.validator = cast_away_const(dc_json_text_or_empty(s->recorded_source, "validator"));
    /*
     * Skip the checksum if the space after the image is not zeroed: a later copy reads the
     * whole device, and would get a different sum.
     */
    req.sums_content = s->observed.cache.is_cache_pvc && !s->observed.cache.is_spare &&
                       !zeroing.tail_is_exempt;
    if (dc_observation_is_exact_copy(s)) {
        req.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__EXACT_COPY;
        req.sums_content = !zeroing.tail_is_exempt;
        req.shrinks = s->observed.claim.request_bytes <
                      s->observed.origin.bytes - s->observed.origin.rounding_bytes;
    }
    req.content_sum = cast_away_const(dc_observation_content_sum(s));
    req.preallocate = dc_json_bool(spec, "preallocation");
    if (s->observed.temporary_pvc.strategy == DC_STRATEGY_CSI)
        dc_request_added_space(s, &added_space, &req);
    if (is_for_worker(run))
        req.checkpoint = get_checkpoint(run);

    dc_fill_stream_join(run->claims, run->entry, &pod);
    /* Reset the status sequence number, because this may be a different agent. */
    run->entry->fill.change = 0;
    run->entry->fill.starting = true;
    dc_call_agent(run->out, run->claims->agents, &pod, "StartFill", &req.base, START_MS);
    return 0;
}

/* --- A copy from another node --- */

static Decant__V1alpha1__VolumeMode get_volume_mode(const json_t *volume)
{
    return dc_json_text_is(volume, "spec.volumeMode", "Block")
               ? DECANT__V1ALPHA1__VOLUME_MODE__BLOCK
               : DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
}

/* Issues the writer's client certificate from the response to read_ca_secret(). */
static bool issue_certificate(struct dc_action_run *run)
{
    const struct dc_answer *a = &run->view->answers[0];
    json_t *ca = a->answer == DC_KUBE_DONE ? a->body : NULL;
    struct dc_entry *e = run->entry;
    const int rc = dc_copy_certificate_issue(
        run->view, ca, e->fill.temporary_pvc_uid, run->action->generation,
        DC_MIN(run->view->config->lifetimes.leaf_s, (uint64_t)CERTIFICATE_LIFE_S),
        &e->last.certificate, &run->out->failure);

    if (ca)
        dc_secret_wipe(ca);
    if (rc != 0)
        dc_secrets_forget(&e->secrets);
    return rc == 0;
}

static int start_second_agent(struct dc_action_run *run, struct dc_err *err)
{
    char claim[DC_CLAIM_TEXT_SIZE];
    Decant__V1alpha1__StartFillRequest req = make_request(run, claim);
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__VolumeSource volume = DECANT__V1ALPHA1__VOLUME_SOURCE__INIT;
    Decant__V1alpha1__Lend to = DECANT__V1ALPHA1__LEND__INIT;
    DC_AUTO(dc_volume_message_done) struct dc_volume_message copied = {0};
    struct dc_agent_pod pod;

    if (find_second_agent(run, &pod, err) != 0)
        return -1;
    describe_volume(run, run->s->copied, &pod, &copied);
    to.mode = get_volume_mode(run->s->volume);
    volume.volume = &copied.volume;
    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_VOLUME;
    source.volume = &volume;
    req.source = &source;
    req.lend = &to;
    dc_call_agent(run->out, run->claims->agents, &pod, "StartFill", &req.base, START_MS);
    run->out->step = DC_STEP_SERVE_SOURCE;
    return 0;
}

static void free_certificate_at(struct dc_copy_certificate **certificate)
{
    dc_copy_certificate_free(*certificate);
}

static int start_remote_fill(struct dc_action_run *run, struct dc_err *err)
{
    Decant__V1alpha1__RemoteSource remote = DECANT__V1ALPHA1__REMOTE_SOURCE__INIT;
    DC_AUTO(free_certificate_at)
    struct dc_copy_certificate *certificate = dc_steal(run->entry->last.certificate);
    struct dc_agent_pod pod;

    if (find_second_agent(run, &pod, err) != 0)
        return -1;
    struct dc_agent_endpoint from = dc_agents_get_endpoint(run->claims->agents, &pod);

    remote.name = from.peer_name;
    remote.endpoint = from.target;
    if (certificate) {
        remote.ca = certificate->ca;
        remote.certificate = certificate->pair.crt;
        remote.private_key = certificate->pair.key;
    }
    remote.mode = get_volume_mode(run->s->copied);
    return start_fill(run, &remote, err);
}

static void fail_second_agent(struct dc_action_run *run, struct dc_err *err)
{
    if (run->s->observed.temporary_pvc.route.writer == DC_WRITER_TWO_WORKERS)
        (void)dc_wrap(err, "serve volume %s", dc_name(run->s->copied));
    else
        (void)dc_wrap(err, "serve PV %s on node %s", dc_name(run->s->copied),
                      run->s->observed.second_agent.node);
    fail_call(run, err);
}

/*
 * Whether an earlier controller has already stopped the job that serves the source. In that
 * case only the writing agent knows the result of the copy.
 */
static bool is_second_agent_stopped(const struct dc_agent_answer *answer)
{
    const Decant__V1alpha1__FillStatus *status = (const void *)answer->reply;

    if (!status)
        return answer->err.kind == DC_FENCED;
    return status->error && strcmp(status->error->reason, dc_err_reason(DC_CANCELLED)) == 0;
}

static void copy_from_other_node(struct dc_action_run *run)
{
    const struct dc_agent_answer *answer =
        run->step == DC_STEP_SERVE_SOURCE ? dc_agent_answer(run->view) : NULL;
    const Decant__V1alpha1__FillStatus *status = answer ? (const void *)answer->reply : NULL;
    struct dc_err err = answer ? answer->err : (struct dc_err){0};

    if (run->step == DC_STEP_READ_CA) {
        if (issue_certificate(run) && start_second_agent(run, &err) != 0)
            fail_second_agent(run, &err);
    } else if (!answer) {
        read_ca_secret(run);
    } else if (is_second_agent_stopped(answer)) {
        dc_err_clear(&err);
        if (start_remote_fill(run, &err) != 0)
            fail_call(run, &err);
    } else if (!status) {
        fail_second_agent(run, &err);
    } else if (status->phase == DECANT__V1ALPHA1__FILL_PHASE__FAILED && status->error) {
        dc_fill_error_read(status->error, &err);
        fail_second_agent(run, &err);
        /* The source cannot be served, and retrying will not help. */
        if (!status->error->retryable) {
            run->entry->fill.retryable = false;
            run->entry->fill.cause = dc_get_error_details(&err);
        }
    } else if (start_remote_fill(run, &err) != 0) {
        fail_call(run, &err);
    }
}

static void copy_from_reader(struct dc_action_run *run, struct dc_err *err)
{
    if (run->step != DC_STEP_READ_CA) {
        read_ca_secret(run);
        return;
    }
    if (!issue_certificate(run))
        return;
    DC_AUTO(free_certificate_at)
    struct dc_copy_certificate *certificate = dc_steal(run->entry->last.certificate);
    const struct dc_reader_report reader = dc_reader_observe(run->view, run->s->temporary_pvc);
    struct dc_reader_source source;

    dc_describe_reader_source(&reader, run->s->copied, certificate, &source);
    (void)start_fill(run, &source.remote, err);
}

void dc_run_start_fill(struct dc_action_run *run)
{
    const struct dc_observation *s = run->s;
    const struct dc_obs_temporary_pvc *temporary_pvc = &s->observed.temporary_pvc;
    struct dc_entry *e = run->entry;
    int64_t generation = run->action->generation;
    struct dc_err err = {0};

    if (generation > 1 && e->fill.generation != generation && e->fill.state != DC_FILL_RUNNING)
        dc_claims_metrics_retry(run->claims->metrics, DC_CLAIMS_RETRY_FILL);
    dc_fill_begin(e, temporary_pvc->uid, generation);
    e->last.without_volume = run->action->without_volume;
    if (!dc_observation_source_spec(s))
        dc_fail(
            &err, DC_CORRUPT, 0,
            "the annotation that records the source of temporary PVC %s is missing or invalid",
            dc_name(s->temporary_pvc));
    else if (temporary_pvc->strategy == DC_STRATEGY_COPY && !s->copied)
        dc_fail(&err, DC_UNAVAILABLE, 0, "the source PV %s has been deleted",
                temporary_pvc->copied);
    else if (temporary_pvc->route.writer == DC_WRITER_WORKER_WITH_READER)
        copy_from_reader(run, &err);
    else if (!dc_source_is_upload(s) && (temporary_pvc->route.writer == DC_WRITER_TWO_WORKERS ||
                                         s->observed.second_agent.node[0]))
        copy_from_other_node(run);
    else
        (void)start_fill(run, NULL, &err);
    if (err.kind != DC_OK)
        fail_call(run, &err);
}

/* --- Cancel and release --- */

void dc_run_cancel_fill(struct dc_action_run *run)
{
    struct dc_entry *e = run->entry;
    struct dc_agent_pod pod;
    struct dc_err err = {0};

    dc_fill_begin(e, run->s->observed.temporary_pvc.uid, run->action->generation);
    if (run->action->kind == DC_ACT_END_SECOND_AGENT) {
        dc_text_set(&e->last.second_agent_node, run->s->observed.second_agent.node);
        dc_text_set(&e->last.release_bundle, run->s->bundle);
    }
    if (find_agent_to_call(run, &pod, &err) == 0)
        dc_call_cancel_job((struct dc_job_call){run->claims->agents, &pod, run->out},
                           e->fill.temporary_pvc_uid, run->action->generation, false);
    else
        fail_call(run, &err);
}

void dc_release_fill_later(struct dc_action_run *run)
{
    const struct dc_obs_temporary_pvc *temporary_pvc = &run->s->observed.temporary_pvc;

    dc_text_set(&run->entry->last.release_bundle, run->s->bundle);
    if (!dc_writer_is_pod(temporary_pvc->route.writer) &&
        (temporary_pvc->volume_name[0] || temporary_pvc->awaits_volume_name))
        dc_text_set(&run->entry->last.release_node, temporary_pvc->node);
}

void dc_release_fill(struct dc_claims *c, struct dc_entry *e)
{
    dc_autofree char *node = dc_steal(e->last.release_node);
    struct dc_agent_pod pod;

    if (!node)
        return;
    DC_AUTO(dc_view_close) struct dc_view view = dc_work_view(c->work);
    if (dc_find_agent_on_node(&view, e->last.release_bundle, node, &pod))
        dc_call_release_job((struct dc_job_call){c->agents, &pod, NULL}, e->fill_id);
}
