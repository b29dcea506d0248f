// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/status.c - pure functions that build the status fields common to downloads
 * and pushes.
 */
#include <stdio.h>
#include <string.h>

#include "exports/bucket_layout.h"
#include "exports/manifests/manifests.h"
#include "exports/reader/route.h"
#include "runtime/storage/snapshot_trust.h"
#include "schedules/live_backup.h"

enum importance {
    IS_SKIPPED,
    IS_READY,
    IS_STORED,
    KEEPS_FAILING,
    AWAITS_QUOTA,
    IS_QUEUED,
    IS_WORKING,
    IS_PENDING,
    IS_DELAYED
};

static enum importance rank_volume(const struct dc_ex_volume *volume)
{
    if (volume->observed.is_skipped)
        return IS_SKIPPED;
    if (volume->plan.deferral != DC_EX_NOT_DEFERRED)
        return volume->plan.deferral == DC_EX_AWAITS_QUOTA ? AWAITS_QUOTA : KEEPS_FAILING;
    if (volume->delay != DC_EX_NO_DELAY)
        return volume->delay == DC_EX_QUEUED ? IS_QUEUED : IS_DELAYED;
    if (volume->plan.phase == DC_EX_PENDING)
        return IS_PENDING;
    if (volume->plan.phase == DC_EX_READY)
        return IS_READY;
    return volume->observed.stored_s > 0 ? IS_STORED : IS_WORKING;
}

const struct dc_ex_volume *dc_ex_get_representative_volume(const struct dc_ex_export *x)
{
    const struct dc_ex_volume *found = x->volumes;

    for (unsigned i = 1; i < x->n; i++)
        if (rank_volume(&x->volumes[i]) > rank_volume(found))
            found = &x->volumes[i];
    return found;
}

/* --- Contents --- */

static json_t *make_stat(const struct dc_file_stat *s)
{
    return json_pack("{sI sI sI sI sI}", "uid", (json_int_t)s->uid, "gid", (json_int_t)s->gid,
                     "mode", (json_int_t)s->mode, "mtime", (json_int_t)s->mtime_s,
                     "mtimeNanoseconds", (json_int_t)s->mtime_ns);
}

/*
 * Describes the files that the agent skipped and the metadata that the snapshot's restore lost.
 * Returns NULL if nothing is missing.
 */
static json_t *describe_omissions(const struct dc_ex_volume *volume)
{
    const char *skipped = volume->memory->content.left_out;
    const char *loss = dc_json_annotation(volume->volume, DC_ANNOTATION_NOT_PRESERVED);

    if (!loss || !volume->snapshot[0])
        return skipped[0] ? json_string(skipped) : NULL;
    /* The CRD limits the length. */
    if (strlen(loss) + strlen("; ") + strlen(skipped) >= DC_LEFT_OUT_SIZE)
        skipped = "some files could not be exported";
    return json_sprintf("%s%s%s", loss, skipped[0] ? "; " : "", skipped);
}

static json_t *describe_content(const json_t *export, const struct dc_ex_volume *volume)
{
    const struct dc_ex_memory *m = volume->memory;
    const struct dc_volume_content *c = &m->content;
    dc_autojson json_t *exact =
        dc_ex_build_exact_spec(dc_ex_destination(export), m->tree, m->size);

    if (!c->known && !dc_json_text_is(volume->claim, "spec.volumeMode", "Block"))
        return json_pack(
            "{ss ss}", "name", volume->name, "leftOut",
            "not known: the node agent is an older version, which exports only disk.img if the "
            "volume has that file; export it again after the upgrade");
    if (c->has_disk_file) {
        (void)dc_json_put(exact, "file", make_stat(&c->file));
        (void)dc_json_put(exact, "directory", make_stat(&c->directory));
    }
    return json_pack("{ss ss sO so*}", "name", volume->name, "contentType",
                     m->tree ? "archive" : "kubevirt", "exact", exact, "leftOut",
                     describe_omissions(volume));
}

/*
 * An uploaded volume's entry is never rewritten, because a restarted controller could not
 * rebuild it.
 */
static bool add_content(json_t *contents, const json_t *export,
                        const struct dc_ex_volume *volume)
{
    json_t *before = dc_json_find(dc_json_at(export, "status.contents"), "name", volume->name);
    const bool is_stored = volume->observed.stored_s > 0;

    if (is_stored && before)
        return json_array_append(contents, before) == 0;
    const bool is_known =
        is_stored ? volume->memory->transfer.done_s > 0 : volume->plan.phase == DC_EX_READY;
    return !is_known || json_array_append_new(contents, describe_content(export, volume)) == 0;
}

static json_t *make_contents(const struct dc_ex_export *x)
{
    dc_autojson json_t *contents = json_array();

    for (unsigned i = 0; i < x->n; i++)
        if (!add_content(contents, x->object, &x->volumes[i]))
            return NULL;
    return dc_steal(contents);
}

/* --- Where the volumes are --- */

static json_t *make_server(const struct dc_ex_volume *volume)
{
    const struct dc_ex_plan *plan = &volume->plan;
    const char *claim = dc_json_str(volume->worker.claim, "metadata.uid");
    char agent[DC_AGENT_TARGET_SIZE] = "", worker[DC_WORKER_NAME_SIZE];

    if (plan->phase == DC_EX_READY)
        dc_format_agent_address(&volume->agent, agent);
    return json_pack(
        "{ss ss* so* ss* ss* ss ss ss ss* ss* ss* ss* ss* sI}", "volume", volume->name,
        "liveUID", volume->live_uid, "prepared", plan->is_prepared ? json_true() : NULL,
        "copyName", volume->copy_name, "copyUID", volume->copy_uid, "id", volume->id, "node",
        plan->node, "agent", agent, "agentName",
        agent[0] && volume->agent_name[0] ? volume->agent_name : NULL, "bundle",
        plan->node[0] && volume->bundle[0] ? volume->bundle : NULL, "worker",
        plan->node[0] && claim ? dc_worker_name(claim, worker) : NULL, "route",
        dc_ex_route_name(plan->node[0] ? volume->route : volume->memory->route), "keptRoute",
        volume->kept_route, "generation", (json_int_t)plan->generation);
}

/*
 * Builds status.servers. For a WorkloadSnapshot it lists every volume from the start, because
 * it is the export's record of its volumes.
 */
static json_t *make_servers(const struct dc_ex_export *x)
{
    dc_autojson json_t *servers = json_array();
    const bool several = dc_ex_has_workload_source(x->object);

    for (unsigned i = 0; i < x->n; i++)
        if (x->volumes[i].name[0] && (several || x->volumes[i].plan.generation > 0) &&
            json_array_append_new(servers, make_server(&x->volumes[i])) != 0)
            return NULL;
    return dc_steal(servers);
}

/* --- The source --- */

/*
 * A WorkloadSnapshot's manifests are recorded once, because it may be deleted before the
 * export. Those of a live one follow its indications until it ends.
 */
static json_t *make_definitions(const struct dc_ex_export *x, bool ready)
{
    json_t *before = dc_json_at(x->object, "status.definitions");

    if (!dc_ex_has_workload_source(x->object))
        return ready ? json_pack("[o]",
                                 dc_ex_build_pvc_manifest(x->volumes->name, x->volumes->claim))
                     : NULL;
    if (before && dc_get_live_phase(x->snapshot) == DC_LIVE_NONE)
        return json_incref(before);
    return x->snapshot ? dc_ex_build_workload_manifests(x->snapshot) : NULL;
}

/*
 * The UID is pinned so that all volumes come from the same snapshot, even if its name is
 * reused.
 */
static json_t *get_source_uid(const struct dc_ex_export *x)
{
    json_t *before = dc_json_at(x->object, "status.sourceUID");

    return before ? before : dc_json_at(x->snapshot, "metadata.uid");
}

/* --- The complete status --- */

/* The success message mentions omitted files, because users rarely read further. */
static void set_ready(const struct dc_ex_export *x, const struct dc_ex_plan *plan,
                      const json_t *contents, struct dc_outcome *out)
{
    const bool done = plan->phase == DC_EX_READY || plan->phase == DC_EX_SUCCEEDED;
    const bool is_blocked = dc_ex_get_representative_volume(x)->delay == DC_EX_BLOCKED;
    const bool usual = (plan->phase != DC_EX_PENDING && !is_blocked) ||
                       strcmp(plan->reason, "Starting") == 0 ||
                       strcmp(plan->reason, "Copying") == 0;
    dc_autojson json_t *longer = NULL;
    const json_t *content;
    size_t i;

    json_array_foreach (contents, i, content)
        if (done && !longer && dc_json_str(content, "leftOut"))
            longer = json_sprintf("%s. Left out of %s (see status.contents): %s", plan->message,
                                  dc_json_text_or_empty(content, "name"),
                                  dc_json_str(content, "leftOut"));
    dc_ex_set_ready(out, x->view, x->object, done, usual ? DC_KUBE_NORMAL : DC_KUBE_WARNING,
                    plan->reason, longer ? json_string_value(longer) : plan->message);
}

static void warn_of_slow_attach(const struct dc_ex_export *x, struct dc_outcome *out)
{
    const struct dc_ex_volume *volume = dc_ex_get_representative_volume(x);

    if (volume->delay == DC_EX_SLOW_ATTACH &&
        !dc_json_find(dc_json_at(x->object, "status.conditions"), "message",
                      volume->plan.message))
        dc_add_event(out, DC_KUBE_WARNING, "AttachSlow", "%s", volume->plan.message);
}

void dc_ex_report(const struct dc_ex_export *x, int64_t expires_s, json_t *own,
                  struct dc_outcome *out)
{
    static const char *const phases[] = {[DC_EX_PENDING] = "Pending",
                                         [DC_EX_READY] = "Ready",
                                         [DC_EX_TERMINATED] = "Terminated",
                                         [DC_EX_RUNNING] = "Running",
                                         [DC_EX_SUCCEEDED] = "Succeeded"};
    const struct dc_ex_plan *plan = &dc_ex_get_representative_volume(x)->plan;
    dc_autojson json_t *contents = make_contents(x), *members = own;
    dc_autojson json_t *status = json_pack(
        "{ss so* so so* sO* sO*}", "phase", phases[plan->phase], "ttlExpirationTime",
        dc_time_to_json(expires_s == DC_EX_NEVER ? 0 : expires_s), "servers", make_servers(x),
        "definitions", make_definitions(x, plan->phase == DC_EX_READY), "sourceUID",
        get_source_uid(x), "contents", json_array_size(contents) > 0 ? contents : NULL);

    dc_set_status(out, contents && json_object_update(status, members) == 0 ? dc_steal(status)
                                                                            : NULL);
    set_ready(x, plan, contents, out);
    warn_of_slow_attach(x, out);
}
