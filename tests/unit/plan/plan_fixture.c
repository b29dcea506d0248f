// SPDX-License-Identifier: Apache-2.0
/* unit/plan/plan_fixture.c - see plan_fixture.h. */
#include "plan_fixture.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static const struct dc_obs_worker no_worker = {
    .state = DC_WORKER_NONE, .name = "", .node = "", .reason = "", .message = ""};

/* The PVC has everything that it needs, and no temporary PVC yet. */
void at_resolve(struct dc_observed *o)
{
    *o = (struct dc_observed){
        .now_ms = AT_MS,
        .jitter = 128,
        .direct_drivers = "csi.example",
        .claim = {.exists = true,
                  .finalizer = true,
                  .has_provisioner_annotation = true,
                  .block = true,
                  .ns = "ns",
                  .name = "disk",
                  .uid = "u-1",
                  .volume_name = "",
                  .source_kind = "Import",
                  .source_name = "image",
                  .source_ns = "",
                  .class_name = "fast",
                  .attributes = "",
                  .selected_node = "",
                  .retry = "",
                  .request_bytes = 64 * DC_MIB},
        .class = {.exists = true,
                  .csi = true,
                  .direct = true,
                  .read_only = DC_READ_ONLY_WORKS,
                  .clone_tail = DC_CLONE_TAIL_ACCEPTABLE,
                  .provisioner = "csi.example",
                  .secret = "",
                  .shared = ""},
        .proxy = {.problem = "no such pool", .ns = "app", .name = "prime-u"},
        .source = {.exists = true, .uid = "s-1", .generation = 1, .refusal = ""},
        .secrets = {.state = DC_SECRETS_READY, .problem = ""},
        .probe = {.state = DC_PROBE_OK,
                  .node = "node-1",
                  .virtual_bytes = 64 * DC_MIB,
                  .reason = "",
                  .message = ""},
        .temporary_pvc = {.uid = "",
                          .route = {.supply = DC_SUPPLY_PROVISIONED, .writer = DC_WRITER_AGENT},
                          .volume_name = "",
                          .selected_node = "",
                          .node = "",
                          .source_uid = "",
                          .why = "",
                          .copied = "",
                          .origin = "",
                          .retry = "",
                          .populated = "",
                          .failed_reason = "",
                          .problem = "",
                          .failed_message = "no such file"},
        .volume = {.attributes = "", .claim_uid = ""},
        .origin = {.ns = "",
                   .name = "",
                   .uid = "",
                   .problem = "",
                   .driver = "",
                   .volume = "",
                   .snapshot_class = "",
                   .snapshot_class_problem =
                       "there is no VolumeSnapshotClass for the source's driver",
                   .node = "",
                   .user = ""},
        .shared_snapshot = {.error = ""},
        .copy_source = {.volume = "", .duplicate_pv_of = "", .class = "", .problem = ""},
        .returned = {.volume = ""},
        .attachment = {.node = "", .error = ""},
        .worker = no_worker,
        .agents = {.name = "the decant-node DaemonSet",
                   .any_node = "node-1",
                   .new_node = "node-1",
                   .suitable_node = "",
                   .full_node = "",
                   .volume_only_node = "",
                   .source_node = ""},
        .fill = {.digest = "", .reason = "", .message = "", .refused_by = ""},
        .writer.node = "node-1",
        .second_agent = {.node = "", .message = ""},
    };
}

/* Like at_resolve(), with WaitForFirstConsumer and a pod scheduled to node-1. */
void at_consumer(struct dc_observed *o)
{
    at_resolve(o);
    o->class.wait_for_consumer = true;
    o->claim.selected_node = "node-1";
    o->agents.on_selected = true;
}

void at_pending(struct dc_observed *o)
{
    at_resolve(o);
    o->temporary_pvc.exists = o->temporary_pvc.ours = o->temporary_pvc.finalizer = true;
    o->temporary_pvc.uid = "p-1";
    o->temporary_pvc.attempt = 1;
    o->temporary_pvc.source_uid = "s-1";
    o->temporary_pvc.source_generation = 1;
}

/* The temporary PVC of a WaitForFirstConsumer class, created for node-1. */
void at_pending_node(struct dc_observed *o)
{
    at_consumer(o);
    o->temporary_pvc.exists = o->temporary_pvc.ours = o->temporary_pvc.finalizer = true;
    o->temporary_pvc.uid = "p-1";
    o->temporary_pvc.attempt = 1;
    o->temporary_pvc.source_uid = "s-1";
    o->temporary_pvc.source_generation = 1;
    o->temporary_pvc.selected_node = o->temporary_pvc.node = "node-1";
    o->temporary_pvc.generation = 1;
    o->agents.on_fill_node = true;
}

/* The temporary PVC of an upload that has not begun. An agent waits, and there is no volume. */
void at_deferred(struct dc_observed *o)
{
    at_pending(o);
    o->claim.source_kind = "Upload";
    o->temporary_pvc.awaits_volume_name = o->temporary_pvc.deferred = true;
    o->temporary_pvc.route.supply = DC_SUPPLY_DEFERRED;
    o->temporary_pvc.selected_node = o->temporary_pvc.node = "node-1";
    o->temporary_pvc.generation = 1;
    o->agents.on_fill_node = true;
}

void at_bound(struct dc_observed *o)
{
    at_pending(o);
    o->temporary_pvc.phase = DC_TEMPORARY_PVC_BOUND;
    o->temporary_pvc.volume_name = "v-1";
    o->volume = (struct dc_obs_volume){.exists = true,
                                       .history = DC_HISTORY_UNUSED,
                                       .block = true,
                                       .attributes = "",
                                       .claim_uid = "p-1",
                                       .capacity_bytes = 64 * DC_MIB};
    o->agents.suitable_node = "node-1";
}

/* The node is chosen and recorded. */
void at_fill(struct dc_observed *o)
{
    at_bound(o);
    o->temporary_pvc.node = "node-1";
    o->temporary_pvc.generation = 1;
    o->agents.on_fill_node = true;
}

/* Like at_fill(), with a running worker pod. */
void at_worker(struct dc_observed *o)
{
    at_bound(o);
    o->class.direct = false;
    o->temporary_pvc.route.writer = DC_WRITER_WORKER;
    o->temporary_pvc.generation = 1;
    o->agents.suitable_node = "";
    o->worker = (struct dc_obs_worker){.has_template = true,
                                       .state = DC_WORKER_RUNS,
                                       .current = true,
                                       .started = true,
                                       .generation = 1,
                                       .name = "prime-u-1",
                                       .node = "node-1",
                                       .reason = "",
                                       .message = ""};
}

void at_working(struct dc_observed *o)
{
    at_worker(o);
    o->fill.state = DC_FILL_RUNNING;
    o->fill.total_bytes = 64 * DC_MIB;
    o->fill.durable_bytes = 16 * DC_MIB;
}

/* The temporary PVC carries the completion marker, and the pod is still there. */
void at_worked(struct dc_observed *o)
{
    at_worker(o);
    o->temporary_pvc.populated = "sha256:ab";
}

/* The PVC's driver is not enabled for direct mode. */
void at_unlisted(struct dc_observed *o)
{
    at_resolve(o);
    o->class.direct = false;
    o->worker.has_template = true;
}

/* The driver requires attachments, and the volume is attached. */
void at_attached(struct dc_observed *o)
{
    at_fill(o);
    o->attachment = (struct dc_obs_attachment){
        .needed = true, .exists = true, .attached = true, .node = "node-1", .error = ""};
}

void at_running(struct dc_observed *o)
{
    at_fill(o);
    o->fill.state = DC_FILL_RUNNING;
    o->fill.total_bytes = 64 * DC_MIB;
    o->fill.durable_bytes = 16 * DC_MIB;
}

void at_failed(struct dc_observed *o)
{
    at_fill(o);
    o->fill.state = DC_FILL_FAILED;
    o->fill.reason = "SourceUnreachable";
    o->fill.message = "connection refused";
    o->fill.retryable = true;
    o->fill.at_ms = AT_MS;
}

void at_succeeded(struct dc_observed *o)
{
    at_running(o);
    o->fill.state = DC_FILL_SUCCEEDED;
    o->fill.digest = "sha256:ab";
}

/* The temporary PVC carries the completion marker. */
void at_populated(struct dc_observed *o)
{
    at_fill(o);
    o->temporary_pvc.populated = "sha256:ab";
}

void at_rebound(struct dc_observed *o)
{
    at_populated(o);
    o->volume.claim_uid = "u-1";
    o->volume.populated = true;
}

/* The PVC is bound to the volume; the temporary PVC is still there. */
void at_done(struct dc_observed *o)
{
    at_rebound(o);
    o->claim.volume_name = "v-1";
    o->claim.bind_completed = true;
}

static void check_row(const struct plan_case *c, const struct dc_action *a)
{
    if (a->kind != c->action || a->report.phase != c->phase ||
        strcmp(a->report.reason, c->reason) != 0)
        fail_msg("%s: %s, %s, %s (%s); expected %s, %s, %s", c->name, dc_action_name(a->kind),
                 dc_phase_name(a->report.phase), a->report.reason, a->report.message,
                 dc_action_name(c->action), dc_phase_name(c->phase), c->reason);
    /* Every reported phase has a reason and, unless it is obvious, a message. */
    assert_true((a->report.phase == DC_PHASE_NONE) == (a->report.reason[0] == '\0'));
    assert_true(a->report.event == DC_EVENT_NONE || a->report.message[0] != '\0');
}

static void write_row(FILE *out, const struct plan_case *c, const struct dc_action *a)
{
    static const char *const events[] = {"-", "Normal", "Warning", "Passing"};
    static const char *const supplies[] = {[DC_SUPPLY_PROXY] = "proxy",
                                           [DC_SUPPLY_STATIC] = "static",
                                           [DC_SUPPLY_SPARE] = "spare"};
    static const char *const pods[] = {[DC_WRITER_WORKER] = "a pod",
                                       [DC_WRITER_TWO_WORKERS] = "two pods",
                                       [DC_WRITER_WORKER_WITH_READER] = "a pod and a reader"};
    static const char *const reader_uses[] = {"nothing", "trial", "volume", "root"};
    static const char *const kept_reasons[] = {[DC_KEPT_MAYBE_USED] = "MaybeUsed",
                                               [DC_KEPT_SHARED] = "Shared",
                                               [DC_KEPT_NOT_EMPTY] = "NotEmpty",
                                               [DC_KEPT_MAYBE_SHARED] = "MaybeShared",
                                               [DC_KEPT_WRITER_LOST] = "WriterLost"};

    fprintf(out, "%s: %s", c->name, dc_action_name(a->kind));
    if (a->node[0])
        fprintf(out, " node=%s", a->node);
    if (a->source_node[0])
        fprintf(out, " from=%s", a->source_node);
    if (a->generation)
        fprintf(out, " generation=%" PRId64, a->generation);
    if (a->wait_ms)
        fprintf(out, " wait=%" PRIu64, a->wait_ms);
    if (a->kind == DC_ACT_CREATE_TEMPORARY_PVC && dc_writer_is_pod(a->route.writer))
        fprintf(out, " by %s", pods[a->route.writer]);
    if (a->kind == DC_ACT_REQUEST_READER)
        fprintf(out, " use=%s", reader_uses[a->reader]);
    if (a->kind == DC_ACT_CREATE_TEMPORARY_PVC && a->bytes)
        fprintf(out, " bytes=%" PRIu64, a->bytes);
    if (a->kind == DC_ACT_CREATE_TEMPORARY_PVC && a->route.supply > DC_SUPPLY_DEFERRED)
        fprintf(out, " supply=%s", supplies[a->route.supply]);
    if (a->kind == DC_ACT_RECLAIM_RETAIN)
        fprintf(out, " kept=%s", kept_reasons[a->permit.keep_reason]);
    if (a->refused)
        fprintf(out, " refused=%d", (int)a->refused);
    if (a->next_class)
        fprintf(out, " next class");
    if (a->needs_worker_pod)
        fprintf(out, " next by a pod");
    if (a->route.supply == DC_SUPPLY_DEFERRED)
        fprintf(out, " defers");
    fprintf(out, "%s%s%s%s%s%s\n", a->discards ? " discards" : "",
            a->rejects_node ? " rejects" : "", a->removes_finalizer ? " releases" : "",
            a->unused ? " unused" : "", a->without_volume ? " later" : "",
            a->upload_in_progress ? " sends" : "");
    if (a->report.phase != DC_PHASE_NONE)
        fprintf(out, "    %s %s %s: %s\n", dc_phase_name(a->report.phase),
                events[a->report.event], a->report.reason, a->report.message);
}

static void compare(const char *path, const char *got)
{
    FILE *f = fopen(path, "r");
    char line[1024], row[1024];

    if (!f)
        fail_msg("%s is missing: make it with PLAN_GOLDEN=accept", path);
    while (fgets(line, sizeof line, f)) {
        size_t len = strcspn(got, "\n");

        (void)snprintf(row, sizeof row, "%.*s\n", (int)len, got);
        if (strcmp(row, line) != 0)
            fail_msg("%s\nexpected: %sanswered: %s(PLAN_GOLDEN=accept accepts it)", path, line,
                     row);
        got += len + (got[len] != '\0');
    }
    fclose(f);
    if (got[0])
        fail_msg("%s\nexpected: no more\nanswered: %s", path, got);
}

/* Decant's own PVCs have neither a one-time link nor a source that the API server drops. */
static void check_advice_for_internal_pvc(const struct plan_case *c, struct dc_observed *o)
{
    struct dc_action a, usual;

    if (o->source.single_request || o->claim.source_was_dropped)
        return;
    dc_plan_next(o, &usual);
    o->claim.is_internal = true;
    dc_plan_next(o, &a);
    assert_int_equal(a.kind, c->action);
    assert_int_equal(a.report.phase, c->phase);
    assert_int_equal(a.report.event, usual.report.event);
    if (strcasestr(a.report.message, "recreate the PVC") ||
        strcasestr(a.report.message, "delete the PVC"))
        fail_msg("%s: a restore would report: %s", c->name, a.report.message);
}

void plan_table(const char *name, const struct plan_case *cases, size_t n)
{
    const char *needs = getenv("PLAN_GOLDEN");
    char path[512], *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);

    assert_non_null(out);
    for (size_t i = 0; i < n; i++) {
        struct dc_observed o;
        struct dc_action a;

        cases[i].station(&o);
        cases[i].change(&o);
        dc_plan_next(&o, &a);
        check_row(&cases[i], &a);
        write_row(out, &cases[i], &a);
        check_advice_for_internal_pvc(&cases[i], &o);
    }
    fclose(out);
    (void)snprintf(path, sizeof path, PLAN_GOLDEN_DIR "/plan_%s.txt", name);
    if (needs && strcmp(needs, "accept") == 0) {
        FILE *f = fopen(path, "w");

        assert_non_null(f);
        fputs(text, f);
        fclose(f);
    }
    compare(path, text);
    free(text);
}
