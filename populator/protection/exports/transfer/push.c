// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/push.c - the reconciler of exports that are stored in a bucket or a
 * registry.
 */
#include "exports/transfer/push.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup_manifests/volumes.h"
#include "base/num.h"
#include "base/text/text_list.h"
#include "exports/backups/backup_list.h"
#include "exports/bucket_layout.h"
#include "exports/manifests/manifest_header.h"
#include "exports/manifests/manifests.h"
#include "exports/manifests/related_objects.h"
#include "exports/transfer/bucket_calls.h"
#include "exports/transfer/copy_quota.h"
#include "exports/transfer/failing_volumes.h"
#include "exports/transfer/object_lock.h"
#include "exports/transfer/read_reports.h"
#include "schedules/scheduled_snapshot.h"
#include "schedules/snapshot_losses.h"

/*
 * Uploading the volumes can take hours, so ownership of the prefix is checked again before
 * storing the manifests.
 */
enum prefix_reservation { PREFIX_UNKNOWN, PREFIX_FOR_VOLUMES, PREFIX_FOR_MANIFESTS };

struct push_state {
    struct dc_ex_memories volumes; /* Must be the first member. */
    struct dc_ex_captures captures;
    struct dc_ex_bucket bucket;
    /* How far ownership of the prefix is confirmed. Failures reset it. */
    enum prefix_reservation reservation;
    bool has_bucket_failed; /* The last step that concerns no single volume has failed. */
    int64_t complete_s;     /* When the manifests were stored, or 0. */
    unsigned losses;        /* The verdict in the manifests. */
    struct dc_ex_application application;
    bool found_manifests; /* The prefix already contains different manifests. */
};

/* --- status.push --- */

static json_t *positive_integer_or_null(json_int_t n)
{
    return n > 0 ? json_integer(n) : NULL;
}

/*
 * Builds one volume's progress from its previous status, `before`. Returns NULL if nothing is
 * known yet.
 */
static json_t *describe_transfer(const struct dc_ex_volume *volume, const json_t *before)
{
    const struct dc_ex_memory *m = volume->memory;
    const int64_t stored_s = volume->observed.stored_s;
    /* An agent that restarts after the upload has forgotten this number. */
    const json_int_t verified = DC_MAX((json_int_t)m->transfer.verified_bytes,
                                       stored_s > 0 ? dc_json_int(before, "verifiedBytes") : 0);
    char percent[8] = "100%";

    /* Keep a finished entry, which a restarted controller could not rebuild. */
    if (dc_json_str(before, "completionTime"))
        return json_deep_copy(before);
    if (stored_s == 0 && m->size == 0 && m->listed_files == 0)
        return before ? json_deep_copy(before) : NULL;
    if (stored_s == 0)
        (void)snprintf(
            percent, sizeof percent, "%u%%",
            (unsigned)DC_MIN(m->transfer.read_bytes * 100 / DC_MAX(m->size, 1u), 99ull));
    return json_pack("{ss so* sI sI so* ss* ss* so*}", "progress", percent, "listedFiles",
                     positive_integer_or_null((json_int_t)m->listed_files), "storedBytes",
                     (json_int_t)m->transfer.stored_bytes, "resumedBytes",
                     (json_int_t)m->transfer.resumed_bytes, "verifiedBytes",
                     positive_integer_or_null(verified), "digest",
                     stored_s > 0 && m->digest[0] ? m->digest : NULL, "version",
                     stored_s > 0 && m->transfer.version[0] ? m->transfer.version : NULL,
                     "completionTime", dc_time_to_json(stored_s));
}

static json_t *describe_volume(const struct dc_ex_export *x, unsigned index, json_t *reads)
{
    const struct dc_ex_volume *volume = &x->volumes[index];
    const struct dc_ex_memory *m = volume->memory;
    const json_t *before = dc_ex_transfer(x->object, index);
    dc_autojson json_t *made = describe_transfer(volume, before);
    bool is_new = dc_json_str(made, "completionTime") && !dc_json_str(before, "completionTime");

    if (dc_ex_is_skipped(before))
        return json_deep_copy(before);
    if (volume->observed.is_skipped)
        return json_pack("{ss ss}", "name", volume->name, "error", m->trouble.text);
    if (!made)
        made = json_object();
    (void)dc_json_put(made, "name", json_string(volume->name));
    if (!is_new)
        return dc_steal(made);
    dc_autojson json_t *to = dc_ex_volume_destination(x->object, made);
    json_t *stored = json_pack(
        "{sO* sO ss sI so* so*}", "reads", reads, "url", dc_json_at(to, "s3.url"), "content",
        m->tree ? "archive" : "kubevirt", "size", (json_int_t)m->size, "neededBytes",
        positive_integer_or_null((json_int_t)m->transfer.needed_bytes), "neededInodes",
        positive_integer_or_null((json_int_t)m->transfer.needed_inodes));

    return json_object_update_new(made, stored) == 0 ? dc_steal(made) : NULL;
}

static json_int_t sum_field(const json_t *volumes, const char *field)
{
    const json_t *volume;
    json_int_t sum = 0;
    size_t i;

    json_array_foreach (volumes, i, volume)
        sum += dc_json_int(volume, field);
    return sum;
}

/* Volumes are weighted equally, because some sizes are not known yet. */
static unsigned average_progress(const json_t *volumes)
{
    const json_t *volume;
    unsigned long sum = 0;
    size_t i;

    json_array_foreach (volumes, i, volume)
        sum += strtoul(dc_json_text_or_empty(volume, "progress"), NULL, 10);
    return (unsigned)(sum / DC_MAX(json_array_size(volumes), 1u));
}

static void add_once(json_t *names, json_t *name)
{
    if (!dc_json_strings_contain(names, json_string_value(name)))
        (void)json_array_append(names, name);
}

/*
 * Lists the PVCs that were skipped, followed by those that the snapshot lacks, or returns NULL.
 * Recorded names are kept, because the snapshot may be deleted before the export.
 */
static json_t *list_missing_pvcs(const json_t *before, const json_t *volumes,
                                 const json_t *snapshot)
{
    dc_autojson json_t *names = json_array();
    json_t *item;
    size_t i;

    json_array_foreach (volumes, i, item)
        if (dc_ex_is_skipped(item))
            add_once(names, json_object_get(item, "name"));
    json_array_foreach (json_object_get(before, "missingVolumes"), i, item)
        add_once(names, item);
    json_array_foreach (dc_json_at(snapshot, "status.excludedVolumes"), i, item)
        if (dc_snapshot_excludes_claim(item))
            add_once(names, json_object_get(item, "name"));
    return json_array_size(names) > 0 ? dc_steal(names) : NULL;
}

static json_t *describe_workload(const struct dc_ex_export *x, const struct dc_ex_pushing *p)
{
    const json_t *before = dc_json_at(x->object, "status.push");
    const int64_t complete_s = p->complete_s;
    dc_autojson json_t *volumes = json_array();
    char percent[8] = "100%";

    if (dc_json_str(before, "completionTime"))
        return json_deep_copy(before);
    if (!x->volumes->name[0])
        return NULL;
    for (unsigned i = 0; i < x->n; i++)
        if (json_array_append_new(
                volumes, describe_volume(x, i, p->captures ? p->captures[i].reads : NULL)) != 0)
            return NULL;
    if (complete_s == 0)
        (void)snprintf(percent, sizeof percent, "%u%%", DC_MIN(average_progress(volumes), 99u));
    dc_autojson json_t *to =
        dc_ex_object_destination(dc_ex_destination(x->object), dc_ex_manifests_name(x->object));
    return json_pack("{ss so* so* sI sI so* sO so* sO* so* sO* so*}", "progress", percent,
                     "reads", dc_ex_sum_reads(volumes), "listedFiles",
                     positive_integer_or_null(sum_field(volumes, "listedFiles")), "storedBytes",
                     sum_field(volumes, "storedBytes"), "resumedBytes",
                     sum_field(volumes, "resumedBytes"), "verifiedBytes",
                     positive_integer_or_null(sum_field(volumes, "verifiedBytes")), "volumes",
                     volumes, "missingVolumes", list_missing_pvcs(before, volumes, x->snapshot),
                     "manifests", complete_s > 0 ? dc_json_at(to, "s3.url") : NULL,
                     "completionTime", dc_time_to_json(complete_s), "objectsLeftOut",
                     complete_s > 0 && json_array_size(p->left_out) > 0 ? p->left_out : NULL,
                     "losses", dc_losses_to_json(complete_s > 0 ? p->losses : 0));
}

static unsigned get_accepted_losses(const json_t *export)
{
    return dc_losses_from_json(dc_json_at(export, "spec.acceptedLosses"));
}

static unsigned judge_volume(const json_t *export, const char *left_out)
{
    return dc_losses_judge(
        &(struct dc_copy_facts){.left_out = left_out, .accepted = get_accepted_losses(export)});
}

/* An export of a single volume has no manifests, so only its status has the verdict. */
static void report_volume_losses(const json_t *export, json_t *status)
{
    const json_t *content = json_array_get(json_object_get(status, "contents"), 0);
    json_t *push = json_object_get(status, "push");

    (void)json_object_del(push, "losses"); /* May be absent. */
    (void)json_object_set_new(
        push, "losses",
        dc_losses_to_json(judge_volume(export, dc_json_str(content, "leftOut"))));
}

void dc_ex_report_push(const struct dc_ex_export *x, const struct dc_ex_pushing *p,
                       struct dc_outcome *out)
{
    json_t *push = p->is_workload ? describe_workload(x, p)
                                  : describe_transfer(x->volumes, dc_ex_transfer(x->object, 0));

    if (dc_json_str(push, "completionTime") && dc_ex_locked_until(x->object) > 0)
        (void)dc_json_put(push, "lockedUntil", dc_time_to_json(dc_ex_locked_until(x->object)));
    dc_ex_report(x, p->expires_s, json_pack("{so*}", "push", push), out);
    if (p->is_workload)
        dc_ex_report_hidden_changes(x->object, dc_ex_source_name(x->object),
                                    json_object_get(out->status, "push"), out);
    else
        report_volume_losses(x->object, out->status);
}

/* --- Volumes --- */

void dc_ex_push_request(const json_t *destination, bool chain,
                        const struct dc_credentials *credentials,
                        const struct dc_server_settings *plain, struct dc_ex_push_request *ret)
{
    *ret = (struct dc_ex_push_request){.request = DECANT__V1ALPHA1__START_EXPORT_REQUEST__INIT,
                                       .push = DECANT__V1ALPHA1__PUSH_EXPORT__INIT,
                                       .chain = DECANT__V1ALPHA1__CHAIN_EXPORT__INIT,
                                       .destination = DECANT__V1ALPHA1__DESTINATION__INIT};
    dc_source_message(destination, credentials, plain, &ret->to);
    if (ret->to.source.connection) {
        ret->destination.service_namespace = ret->to.connection.service_namespace;
        ret->destination.insecure_skip_verify = ret->to.connection.insecure_skip_verify;
    }
    if (json_object_get(destination, "registry")) {
        ret->destination.kind_case = DECANT__V1ALPHA1__DESTINATION__KIND_REGISTRY;
        ret->destination.registry = &ret->to.registry;
    } else {
        ret->destination.kind_case = DECANT__V1ALPHA1__DESTINATION__KIND_BUCKET;
        ret->destination.bucket = &ret->to.http;
    }
    ret->push.destination = ret->chain.destination = &ret->destination;
    ret->push.format = ret->chain.format =
        dc_ex_cast_away_const(dc_json_text_or_empty(destination, "format"));
    ret->chain.changes_since =
        dc_ex_cast_away_const(dc_json_text_or_empty(destination, "changesSince"));
    if (chain) {
        ret->request.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_CHAIN;
        ret->request.chain = &ret->chain;
    } else {
        ret->request.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_PUSH;
        ret->request.push = &ret->push;
    }
}

static void start_transfer(const struct dc_ex_export *x, struct dc_ex_volume *volume,
                           struct push_state *s, struct dc_outcome *out)
{
    const struct dc_ex_context *c = x->view->context;
    const struct dc_server_settings plain = {
        .plain_registries = &c->settings->plain_registries,
        .ns = dc_namespace(x->object),
        .config = dc_view_get(x->view, DC_KUBE_CDICONFIG, NULL, "config")};
    const bool chain = dc_ex_stores_workload(x->object);
    dc_autojson json_t *index = chain ? dc_ex_index_destination(x->object, volume->name) : NULL;
    Decant__V1alpha1__ObjectLock lock;
    struct dc_ex_capture_message capture;
    struct dc_ex_push_request r;

    if (chain && !index) {
        (void)dc_fail(&out->failure, DC_BAD_INPUT, 0,
                      "the backup of a workload needs spec.destination.s3");
        return;
    }
    dc_ex_push_request(chain ? index : dc_ex_destination(x->object), chain,
                       &s->bucket.credentials, &plain, &r);
    r.chain.capture = dc_ex_seal_capture(&s->captures.all[volume - x->volumes], &capture);
    if (volume->live_uid) {
        r.request.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_LIVE_CHAIN;
        r.request.live_chain = &r.chain;
    }
    r.push.requires_all_files = !(get_accepted_losses(x->object) & DC_LOSS_FILES_OMITTED);
    r.push.refuses_ambiguous_disk = !(get_accepted_losses(x->object) & DC_LOSS_AMBIGUOUS_DISK);
    r.push.needs_confirmation = !volume->is_protected;
    r.push.is_confirmed = volume->observed.confirmation == DC_EX_AWAITS_CONFIRMATION &&
                          !volume->observed.awaits_pods && volume->observed.node[0];
    dc_ex_lock_message(x->object, &lock, &r.to.http);
    dc_ex_start(x, volume, &r.request, out);
}

static bool has_progressed(const struct dc_ex_transfer *before,
                           const Decant__V1alpha1__ExportStatus *status)
{
    return status->phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_PUSHING &&
           !status->waits_for[0] &&
           (status->stored_bytes > before->stored_bytes ||
            status->read_bytes > before->read_bytes);
}

static void record_wait(struct dc_ex_transfer *t, const Decant__V1alpha1__ExportStatus *status)
{
    if (status->queue) {
        t->wait = status->queue->lacks_memory ? DC_EX_WAITS_FOR_MEMORY : DC_EX_WAITS_FOR_PUSHES;
        t->queue_idle_s = status->queue->idle_seconds;
    } else if (status->waits_for[0]) {
        t->wait = DC_EX_WAITS_FOR_DESTINATION;
    }
    (void)snprintf(t->wait_text, sizeof t->wait_text, "%s", status->waits_for);
}

void dc_ex_record_transfer(struct dc_ex_memory *m, const Decant__V1alpha1__ExportStatus *status,
                           int64_t now_s)
{
    /*
     * Progress clears the error but not the failure count, so that the backoff keeps growing.
     */
    if (has_progressed(&m->transfer, status))
        m->failure.reason[0] = '\0';
    dc_ex_record_content(m, status);
    m->transfer = (struct dc_ex_transfer){
        .read_bytes = status->read_bytes,
        .stored_bytes = status->stored_bytes,
        .resumed_bytes = status->resumed_bytes,
        .verified_bytes = status->verified_bytes,
        .needed_bytes = status->needed_bytes,
        .needed_inodes = status->needed_inodes,
        .verifies = status->phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_VERIFYING};
    record_wait(&m->transfer, status);
    if (status->phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_SUCCEEDED) {
        m->served = DC_EX_STOPPED;
        m->transfer.done_s = now_s;
        (void)snprintf(m->transfer.version, sizeof m->transfer.version, "%s", status->version);
        dc_ex_forget_failure(&m->failure);
    } else if (status->phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_PUSHING ||
               m->transfer.verifies || status->queue) {
        m->served = DC_EX_READABLE;
    }
}

/* Returns true if the agent has not reported which object version it has locked. */
static bool lacks_locked_version(const json_t *export,
                                 const Decant__V1alpha1__ExportStatus *status)
{
    return dc_ex_locked_until(export) > 0 &&
           status->phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_SUCCEEDED &&
           !status->version[0];
}

/*
 * Returns true if the agent has refused to omit the files beside disk.img, or has omitted them.
 * Agents up to 0.6.0 ignore requires_all_files.
 */
static bool omits_files(const json_t *export, const Decant__V1alpha1__ExportStatus *status)
{
    if (dc_ex_stores_workload(export))
        return false;
    if (status->error)
        return strcmp(status->error->reason, dc_err_reason(DC_NOT_EMPTY)) == 0;
    return status->phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_SUCCEEDED &&
           status->content && strstr(status->content->left_out, DC_LEFT_OUT_FILES) &&
           (judge_volume(export, status->content->left_out) & DC_LOSS_FILES_OMITTED);
}

/* `advice` gives the cause and how to avoid the loss. */
static void refuse_loss(const struct dc_view *v, const json_t *export, const char *loss,
                        const char *advice, struct dc_ex_memory *m)
{
    char text[sizeof m->failure.text];
    dc_autojson json_t *patch =
        json_pack("{s{so}}", "spec", "acceptedLosses",
                  dc_losses_to_json(get_accepted_losses(export) | dc_losses_parse(loss)));
    dc_autofree char *patch_text = json_dumps(patch, JSON_COMPACT);

    (void)snprintf(text, sizeof text,
                   "%s" DC_ACCEPT_ADVICE
                   "kubectl patch volumeexport %s -n %s --type merge -p '%s'",
                   advice, dc_name(export), dc_namespace(export), patch_text);
    dc_ex_record_failure(&m->failure, v, loss, text);
    m->served = DC_EX_STOPPED;
}

/* Returns true if the push has met a loss that the export does not accept. */
static bool handle_loss(const struct dc_view *v, const json_t *export,
                        const Decant__V1alpha1__ExportStatus *status, struct dc_ex_memory *m)
{
    const Decant__V1alpha1__FillError *error = status->error;
    char advice[256];

    if (error && dc_problem_from_code(error->problem) == DC_PROBLEM_AMBIGUOUS_DISK) {
        (void)snprintf(advice, sizeof advice, "%.160s. Export it in the format qcow2 instead",
                       error->message);
        refuse_loss(v, export, "AmbiguousDisk", advice, m);
        return true;
    }
    if (!omits_files(export, status))
        return false;
    (void)snprintf(advice, sizeof advice,
                   "the format omits %.120s. Export to a bucket in the format zstd instead",
                   error ? error->message : status->content->left_out);
    refuse_loss(v, export, "FilesOmitted", advice, m);
    return true;
}

static void handle_push_response(const struct dc_view *v, const json_t *export,
                                 struct push_state *s, struct dc_outcome *out)
{
    Decant__V1alpha1__ExportStatus status;
    struct dc_ex_memory *m = &s->volumes.all[s->volumes.turn];
    struct dc_ex_capture *capture = &s->captures.all[s->volumes.turn];

    if (!dc_ex_handle_start_response(v, &s->volumes, false, &status, out))
        return;
    if (lacks_locked_version(export, &status)) {
        dc_ex_record_failure(&m->failure, v, dc_err_reason(DC_RESTARTED),
                             "the agent was restarted before it reported which object version "
                             "is locked, so the volume is uploaded again");
        m->served = DC_EX_STOPPED;
        return;
    }
    if (handle_loss(v, export, &status, m))
        return;
    dc_ex_record_transfer(m, &status, dc_ex_now(v));
    json_decref(capture->reads);
    capture->reads = dc_ex_describe_reads(&status, capture->driver, capture->obstacle);
    /* After a failure, reload the credentials and check again who owns the prefix. */
    if (status.phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_FAILED) {
        s->bucket.has_credentials = false;
        s->reservation = PREFIX_UNKNOWN;
    }
}

/* --- Reserving the prefix --- */

/* Builds the strings for BackupRecord.lineages. */
static json_t *list_lineages(const json_t *definitions)
{
    json_t *all = json_array();
    const json_t *claim;
    size_t i;

    json_array_foreach (definitions, i, claim) {
        dc_autojson json_t *original = dc_recovery_original(claim);
        const char *lineage = dc_json_str(original, "lineage");

        if (lineage && dc_json_text_is(claim, "kind", "PersistentVolumeClaim"))
            (void)json_array_append_new(all, json_sprintf("%s %s", dc_name(claim), lineage));
    }
    return all;
}

/*
 * Waits until the status lists the volumes, because the owner marker is written once and must
 * list all their objects.
 */
static void reserve_prefix(struct dc_view *v, const json_t *export, struct push_state *s,
                           struct dc_ex_failure *failure, struct dc_outcome *out)
{
    Decant__V1alpha1__ReserveFolderRequest request =
        DECANT__V1ALPHA1__RESERVE_FOLDER_REQUEST__INIT;
    dc_autojson json_t *all = dc_ex_object_names(export, DC_EX_ALL_OBJECTS);
    dc_autojson json_t *unwritten = dc_ex_object_names(export, DC_EX_UNWRITTEN_OBJECTS);
    dc_autofree char **objects = dc_ex_to_string_array(all, &request.n_objects);
    dc_autofree char **absent = dc_ex_to_string_array(unwritten, &request.n_absent);
    Decant__V1alpha1__BackupRecord record = DECANT__V1ALPHA1__BACKUP_RECORD__INIT;
    const json_t *owner = dc_ex_find_owner(v, export);
    const json_t *definitions = dc_json_at(export, "status.definitions");
    dc_autojson json_t *original = dc_recovery_original(json_array_get(definitions, 0));
    dc_autojson json_t *lineages = list_lineages(definitions);
    dc_autofree char **lines = dc_ex_to_string_array(lineages, &record.n_lineages);

    if (!dc_ex_get_server_status(export, 0))
        return;
    request.objects = objects;
    request.absent = absent;
    request.record = &record;
    record.lineages = lines;
    record.indications = dc_ex_cast_away_const(dc_json_text_or_empty(original, "indications"));
    record.zone = dc_ex_cast_away_const(dc_json_text_or_empty(owner, "status.timeZone"));
    record.since =
        dc_ex_cast_away_const(dc_json_text_or_empty(export, "spec.destination.changesSince"));
    dc_ex_reserve_prefix(v, export, &s->bucket, owner, DC_BACKUP_OWNER, &request, failure, out);
}

static void record_prefix_reserved(const json_t *export, struct push_state *s)
{
    s->reservation = dc_ex_is_all_stored(export) ? PREFIX_FOR_MANIFESTS : PREFIX_FOR_VOLUMES;
    /*
     * Keep the failure count for the backoff, since the upload itself may be what keeps
     * failing.
     */
    for (unsigned i = 0; i < s->volumes.n; i++) {
        struct dc_ex_failure *failure = &s->volumes.all[i].failure;

        if (i == s->volumes.turn || strcmp(failure->reason, DC_EX_PREFIX_TAKEN) == 0)
            failure->reason[0] = '\0';
    }
}

static void report_prefix_taken(const struct dc_view *v, const json_t *export,
                                const char *owner_name, const char *obstacle,
                                struct dc_ex_failure *failure)
{
    char why[DC_EX_TEXT_SIZE / 2], text[DC_EX_TEXT_SIZE];

    if (dc_backup_is_manifests(obstacle))
        (void)snprintf(why, sizeof why,
                       "already contains a complete backup, which is never overwritten");
    else if (obstacle[0])
        (void)snprintf(why, sizeof why, "contains the object %.200s from another writer",
                       obstacle);
    else
        (void)snprintf(why, sizeof why, "belongs to another %.200s", owner_name);
    (void)snprintf(text, sizeof text,
                   "the prefix in the bucket %s. Create a VolumeExport with another url; or, "
                   "if nobody uses that prefix, delete all its objects%s",
                   why, dc_ex_locked_until(export) > 0 ? " with their versions" : "");
    dc_ex_record_failure(failure, v, DC_EX_PREFIX_TAKEN, text);
}

static void handle_reservation_response(struct dc_view *v, const json_t *export,
                                        struct push_state *s, struct dc_ex_failure *failure)
{
    const Decant__V1alpha1__ReserveFolderResponse *is =
        (const void *)dc_ex_get_agent_reply(v, &s->bucket, failure);

    s->reservation = PREFIX_UNKNOWN;
    if (!is)
        return;
    const bool is_own = strcmp(dc_uid(dc_ex_find_owner(v, export)), is->owner) == 0;
    if (is_own && !is->obstacle[0])
        record_prefix_reserved(export, s);
    else if (is_own && dc_backup_is_manifests(is->obstacle))
        dc_ex_record_failure(failure, v, DC_EX_PREFIX_TAKEN,
                             "the bucket already has a complete backup of this snapshot, which "
                             "is never overwritten");
    else
        report_prefix_taken(v, export, is->owner_name, is->obstacle, failure);
}

/* --- The manifests --- */

static unsigned read_verdict(const json_t *export, const char *manifests)
{
    dc_autojson json_t *original =
        dc_recovery_original(json_array_get(dc_json_at(export, "status.definitions"), 0));

    return dc_losses_of_backup(manifests, dc_json_str(original, "indications"));
}

static void store_manifests(struct dc_view *v, const json_t *export, struct push_state *s,
                            struct dc_ex_failure *failure, struct dc_outcome *out)
{
    Decant__V1alpha1__StoreObjectRequest request = DECANT__V1ALPHA1__STORE_OBJECT_REQUEST__INIT;
    const bool locks = dc_ex_locked_until(export) > 0;
    const struct dc_ex_object_call call = {
        locks ? DC_EX_STEP_LOCKED_MANIFESTS : DC_EX_STEP_MANIFESTS,
        locks ? "StoreLockedObject" : "StoreObject", &request.base, &request.to,
        dc_ex_manifests_name(export)};
    struct dc_err err = {0};

    if (s->found_manifests) {
        dc_ex_load_object(v, export, &s->bucket, DC_EX_STEP_FOUND_MANIFESTS, call.object,
                          failure, out);
        return;
    }
    if (!dc_ex_gather_application(v, export, &s->application, failure, out))
        return;
    dc_autofree char *text = dc_ex_manifests_make_with(export, &s->application.documents,
                                                       s->application.left_out, &err);
    if (!text) {
        dc_ex_fail_step(failure, v, dc_err_reason(err.kind), err.msg, out);
        return;
    }
    s->losses = read_verdict(export, text);
    request.data = (ProtobufCBinaryData){strlen(text), (uint8_t *)text};
    request.create_only = true;
    dc_ex_call_any_agent(v, export, &s->bucket, &call, failure, out);
    explicit_bzero(text, request.data.len);
}

static void complete_backup(const struct dc_view *v, struct push_state *s,
                            struct dc_ex_failure *failure)
{
    dc_ex_forget_failure(failure);
    dc_ex_wipe_and_free_text(&s->application.documents);
    s->complete_s = dc_ex_now(v);
}

static void handle_existing_manifests(struct dc_view *v, const json_t *export,
                                      struct push_state *s, struct dc_ex_failure *failure)
{
    const ProtobufCMessage *reply = dc_ex_get_agent_reply(v, &s->bucket, failure);
    DC_AUTO(dc_ex_wipe_and_free_text) struct dc_buf text = {0};
    struct dc_err ignored = {0};

    s->found_manifests = false;
    if (reply &&
        dc_ex_decode_manifests(dc_ex_is_encrypted(export), &s->bucket, reply, &text,
                               &ignored) == 0 &&
        dc_ex_accept_manifests(export, &text, &s->application)) {
        s->losses = read_verdict(export, text.data);
        complete_backup(v, s, failure);
        return;
    }
    s->reservation = PREFIX_UNKNOWN;
    if (reply)
        report_prefix_taken(v, export, "", DC_BACKUP_MANIFESTS, failure);
}

static void handle_manifests_response(struct dc_view *v, struct push_state *s,
                                      struct dc_ex_failure *failure)
{
    const struct dc_agent_answer *answer = dc_agent_answer(v);

    s->found_manifests = answer && answer->err.kind == DC_EXISTS;
    if (s->found_manifests)
        return;
    if (!dc_ex_get_agent_reply(v, &s->bucket, failure)) {
        s->reservation = PREFIX_UNKNOWN; /* Check again who owns the prefix. */
        return;
    }
    complete_backup(v, s, failure);
}

/* --- The reconciler --- */

static void handle_response(struct dc_view *v, const json_t *export, struct push_state *s,
                            struct dc_outcome *out)
{
    struct dc_ex_failure *failure = &s->volumes.all[s->volumes.turn].failure;

    if (v->step == DC_EX_STEP_CREDENTIALS)
        dc_ex_handle_credentials_response(v, export, &s->bucket, failure);
    else if (v->step == DC_EX_STEP_RESERVE)
        handle_reservation_response(v, export, s, failure);
    else if (v->step == DC_EX_STEP_START)
        handle_push_response(v, export, s, out);
    else if (v->step == DC_EX_STEP_APPLICATION)
        dc_ex_handle_object_response(v, export, &s->application, failure);
    else if (v->step == DC_EX_STEP_FOUND_MANIFESTS)
        handle_existing_manifests(v, export, s, failure);
    else if (v->step == DC_EX_STEP_MANIFESTS || v->step == DC_EX_STEP_LOCKED_MANIFESTS)
        handle_manifests_response(v, s, failure);
    if (v->step == DC_EX_STEP_CREDENTIALS)
        s->has_bucket_failed = !s->bucket.has_credentials ||
                               (s->has_bucket_failed && s->reservation == PREFIX_UNKNOWN);
    else if (v->step == DC_EX_STEP_RESERVE)
        s->has_bucket_failed = s->reservation == PREFIX_UNKNOWN;
}

static struct dc_ex_pushing observe_pushing(struct dc_ex_export *x, const struct push_state *s)
{
    const json_t *export = x->object;
    struct dc_ex_pushing p = {.has_credentials = s->bucket.has_credentials,
                              .left_out = s->application.left_out,
                              .is_workload = dc_ex_stores_workload(export),
                              .all_stored = dc_ex_is_all_stored(export)};

    for (unsigned i = 0; i < x->n; i++) {
        dc_ex_observe_transfer(export, i, &x->volumes[i]);
        p.has_reader |=
            !x->volumes[i].observed.is_skipped && x->volumes[i].reader.state != DC_READER_NONE;
    }
    if (p.is_workload) {
        p.awaits_verdict = dc_ex_awaits_live_verdict(x);
        p.obstacle = dc_ex_explain_no_live_verdict(x);
        p.needs_prefix =
            s->reservation < (p.all_stored ? PREFIX_FOR_MANIFESTS : PREFIX_FOR_VOLUMES);
        p.missing = json_string_value(
            json_array_get(dc_json_at(export, "status.push.missingVolumes"), 0));
        p.volume_error = dc_ex_get_volume_error(export);
        p.has_bucket_failed = s->has_bucket_failed;
        p.can_copy_again = x->snapshot != NULL;
        dc_ex_observe_quota(x, &p);
        p.complete_s = dc_time_s(export, "status.push.completionTime");
        p.losses = dc_losses_from_json(dc_json_at(export, "status.push.losses"));
        if (p.complete_s == 0) {
            p.complete_s = s->complete_s;
            p.losses = s->losses;
        }
    }
    const int64_t end_s = p.is_workload ? p.complete_s : x->volumes->observed.stored_s;
    p.expires_s = end_s > 0 ? end_s + dc_ex_ttl(export) : DC_EX_NEVER;
    return p;
}

static void apply_action(const struct dc_ex_export *x, struct dc_ex_volume *volume,
                         struct push_state *s, struct dc_outcome *out)
{
    const enum dc_ex_action action = volume->plan.action;
    struct dc_ex_failure *failure = &volume->memory->failure;

    if (volume->bundle[0] && !volume->observed.worker.wanted)
        (void)snprintf(s->bucket.bundle, sizeof s->bucket.bundle, "%s", volume->bundle);
    if (action == DC_EX_READ_CREDENTIALS)
        dc_ex_read_credentials(x->view, x->object, &s->bucket, failure, out);
    else if (action == DC_EX_RESERVE_PREFIX)
        reserve_prefix(x->view, x->object, s, failure, out);
    else if (action == DC_EX_START)
        start_transfer(x, volume, s, out);
    else if (action == DC_EX_STORE_MANIFESTS)
        store_manifests(x->view, x->object, s, failure, out);
    else
        dc_ex_apply_action(x, volume, out);
}

static void reconcile_push(struct dc_view *v, const json_t *export, void *state,
                           struct dc_outcome *out)
{
    DC_AUTO(dc_ex_export_done) struct dc_ex_export x = {0};
    struct push_state *s = state;

    if (dc_ex_follows_schedule(v, export))
        return;
    if (v->step != DC_EX_STEP_NONE)
        handle_response(v, export, s, out);
    dc_ex_expire_credentials(v, &s->bucket);
    if (dc_ex_handle_step_response(v, export, &s->volumes, out))
        return;
    dc_ex_observe(v, export, &s->volumes, &x);

    struct dc_ex_pushing pushing = observe_pushing(&x, s);
    /* A skipped volume cannot store the manifests, because its agent may never release it. */
    for (unsigned i = 0, first = 0; i < x.n; i++) {
        first += i == first && x.volumes[i].observed.is_skipped;
        dc_ex_plan_push(&x.volumes[i].observed, &pushing, i == first, &x.volumes[i].plan);
    }
    dc_ex_prepare_captures(&x, &s->captures, out);
    pushing.captures = s->captures.all;
    dc_ex_explain_delays(&x);
    if (pushing.is_workload)
        dc_ex_handle_failing_volumes(&x, &pushing);
    if (!dc_ex_has_unknown_volume(&x))
        dc_ex_report_push(&x, &pushing, out);

    struct dc_ex_volume *volume = dc_ex_pick_next_volume(&x, out);
    if (volume)
        apply_action(&x, volume, s, out);
}

static void start_background_calls(void *context, const json_t *export, void *state)
{
    dc_ex_open_job_watches(context, export, state);
    dc_ex_start_delta_queries(context, dc_work_key(state),
                              &((struct push_state *)state)->captures);
}

static bool is_push(const struct dc_runtime_config *config, const json_t *export)
{
    (void)config;
    return dc_ex_destination(export) && !dc_ex_is_scheduled(export) &&
           !dc_json_is_deleting(export);
}

static void clear_state(void *context, void *state)
{
    struct push_state *s = state;

    (void)context;
    dc_ex_memories_done(&s->volumes);
    dc_ex_captures_done(&s->captures);
    dc_ex_application_done(&s->application);
    dc_credentials_done(&s->bucket.credentials);
}

const struct dc_reconciler dc_ex_push_reconciler = {
    .kind = DC_KUBE_VOLUMEEXPORT,
    .selects = is_push,
    .log_key = "export",
    .state_size = sizeof(struct push_state),
    .clear = clear_state,
    .reconcile = reconcile_push,
    .act = start_background_calls,
};
