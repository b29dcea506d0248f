// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/pvc_status.c - reads progress from a PVC and its Population, and checks that a
 * Bound PVC was populated.
 */
#include "cli/common/pvc_status.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "cli/common/wait.h"
#include "kube/patch.h"
#include "kube/resource.h"
#include "runtime/names.h"
#include "runtime/storage/claim_data.h"
#include "runtime/wrong_api_group.h"
#include "shared/source_spec/content_record.h"
#include "shared/volumes/clone_origin.h"

/* Estimates above 100 hours are meaningless, and are not shown. */
#define ETA_MAX_S 360000

static const json_t *get_populated_condition(const json_t *population)
{
    return dc_json_condition(population, "Populated");
}

uint64_t cli_parse_rate(const char *s)
{
    static const struct {
        const char *unit;
        uint64_t bytes;
    } units[] = {{" bytes/s", 1},
                 {" KiB/s", DC_KIB},
                 {" MiB/s", DC_MIB},
                 {" GiB/s", DC_GIB},
                 {" TiB/s", 1024 * DC_GIB}};
    char *end = NULL;
    double n = strtod(s, &end);

    for (size_t i = 0; end != s && i < DC_LEN(units); i++)
        if (strcmp(end, units[i].unit) == 0 && n > 0 && n < 1e6)
            return (uint64_t)(n * (double)units[i].bytes);
    return 0;
}

static double parse_percent(const char *s)
{
    char *end = NULL;
    double n = strtod(s, &end);

    return end != s && strcmp(end, "%") == 0 && n >= 0 && n <= 100 ? n : -1;
}

static uint64_t get_bytes(const json_t *status, const char *key)
{
    int64_t n = dc_json_int(status, key);

    return n > 0 ? (uint64_t)n : 0;
}

/*
 * Describe a PVC without a Population status: either the controller has not seen it yet, or the
 * Population was deleted after it finished.
 */
static bool read_without_population(const json_t *claim, struct cli_claim *ret)
{
    bool bound = dc_json_text_is(claim, "status.phase", "Bound");

    if (!dc_is_our_claim(claim) && !dc_claim_has_wrong_group(claim))
        return false;
    ret->phase = bound ? "Bound" : "Waiting";
    ret->percent = -1;
    ret->state = bound ? DC_STATE_DONE : DC_STATE_PROGRESSING;
    ret->node = ret->last_error = "";
    ret->reason = bound ? "" : "NotSeen";
    ret->message =
        bound ? ""
        : ret->waiting_s <= CLI_FIRST_REPORT_S
            ? "waiting for the controller"
            : "no controller has reported on it yet. To see why, run: kubectl decant doctor";
    if (!dc_is_our_claim(claim)) {
        ret->phase = "Failed";
        ret->reason = "InvalidSource";
        ret->message = dc_explain_wrong_group(claim);
    }
    return true;
}

/* Whether the Population belongs to this PVC, and not to an earlier PVC of the same name. */
static bool population_belongs_to_pvc(const json_t *claim, const json_t *population)
{
    const json_t *owner = json_array_get(dc_json_at(population, "metadata.ownerReferences"), 0);

    return !claim ||
           dc_json_text_is(owner, "uid", dc_json_text_or_empty(claim, "metadata.uid"));
}

bool cli_claim_read(const json_t *claim, const json_t *population, int64_t now_ms,
                    struct cli_claim *ret)
{
    if (!population_belongs_to_pvc(claim, population))
        population = NULL;
    const json_t *object = population ? population : claim,
                 *condition = get_populated_condition(population);
    const json_t *status = json_object_get(population, "status");

    *ret = (struct cli_claim){
        .ns = dc_json_text_or_empty(object, "metadata.namespace"),
        .name = dc_json_text_or_empty(object, "metadata.name"),
        .waiting_s =
            dc_time_age_s(claim ? claim : object, "metadata.creationTimestamp", now_ms),
        .pvc = claim,
        .failing_s = dc_time_age_s(status, "failingSince", now_ms),
        .progress_s = dc_time_s(status, "lastProgressTime"),
        .left_out = dc_json_str(status, "leftOut"),
    };
    if (!status)
        return claim && read_without_population(claim, ret);
    const struct dc_activity activity = dc_activity_of(population);

    ret->state = dc_state_at(&activity, now_ms, DC_STUCK_MS);
    ret->phase = dc_json_text_or_empty(status, "phase");
    ret->percent = parse_percent(dc_json_text_or_empty(status, "progress"));
    ret->done = get_bytes(status, "bytesDone");
    ret->total = get_bytes(status, "bytesTotal");
    ret->rate = cli_parse_rate(dc_json_text_or_empty(status, "rate"));
    ret->node = dc_json_text_or_empty(status, "node");
    ret->reason = dc_json_text_or_empty(condition, "reason");
    ret->message = dc_json_text_or_empty(condition, "message");
    ret->last_error = dc_json_text_or_empty(status, "lastError");
    return true;
}

json_t *cli_read_content(const json_t *claim)
{
    /* Until the finalizer is removed, the annotation can only be a copy from another PVC. */
    if (!dc_json_text_is(claim, "status.phase", "Bound") ||
        dc_kube_has_finalizer(claim, DC_CLAIM_FINALIZER))
        return NULL;
    return dc_read_content_record(claim);
}

static bool phase_is(const struct cli_claim *c, const char *phase)
{
    return strcmp(c->phase, phase) == 0;
}

bool cli_claim_is_done(const struct cli_claim *c)
{
    return phase_is(c, "Succeeded") || phase_is(c, "Bound");
}

bool cli_claim_has_failed(const struct cli_claim *c)
{
    return phase_is(c, "Failed");
}

/*
 * In the phase Filling, any other reason means a delay, such as an unreachable agent or a
 * retry.
 */
bool cli_claim_is_copying(const struct cli_claim *c)
{
    return phase_is(c, "Filling") && (!c->reason[0] || strcmp(c->reason, "Filling") == 0);
}

bool cli_claim_is_waiting(const struct cli_claim *c)
{
    return !cli_claim_is_done(c) && !cli_claim_is_copying(c) && !phase_is(c, "Rebinding");
}

bool cli_claim_eta(const struct cli_claim *c, uint64_t *ret_s)
{
    if (!cli_claim_is_copying(c) || c->rate == 0 || c->total == 0 || c->done > c->total)
        return false;
    uint64_t s = (c->total - c->done + c->rate - 1) / c->rate;
    if (s > ETA_MAX_S)
        return false;
    *ret_s = s;
    return true;
}

/* Whether the PVC is in a step that every PVC passes, and that ends without the user's help. */
static bool is_routine_step(const struct cli_claim *c)
{
    static const char *const reasons[] = {
        "Attaching",      "Cloned",           "CloningDevice",    "Expanding",
        "Filled",         "Populated",        "Probing",          "Provisioning",
        "ReaderStarting", "Rebinding",        "Restoring",        "Snapshotting",
        "WaitForCluster", "WaitForScheduler", "WaitingForDetach", "WaitingForWorker",
        "WorkerStarting"};

    for (size_t i = 0; i < DC_LEN(reasons); i++)
        if (strcmp(c->reason, reasons[i]) == 0)
            return true;
    return strcmp(c->reason, "NotSeen") == 0 && c->waiting_s <= CLI_FIRST_REPORT_S;
}

int cli_check_provisioning(const struct cli_session *s, const struct cli_claim *c,
                           struct dc_err *err)
{
    /* Not our text: sig-storage-lib-external-provisioner and two releases of local-path. */
    static const struct {
        const char *message, *lacks, *option;
    } refusals[] = {
        {"does not support block volume provisioning", "Block volumes",
         "--volume-mode filesystem"},
        {"only supports ReadWriteOnce", "this access mode", "--access-mode ReadWriteOnce"},
        {"Only support ReadWriteOnce", "this access mode", "--access-mode ReadWriteOnce"},
    };

    for (size_t i = 0; strcmp(c->reason, "ProvisioningFailed") == 0 && i < DC_LEN(refusals);
         i++)
        if (strstr(c->message, refusals[i].message))
            return dc_fail(err, DC_PRECONDITION, 0,
                           "the StorageClass does not support %s. To try again with %s, first "
                           "run: kubectl delete pvc %s %s",
                           refusals[i].lacks, refusals[i].option, c->name, s->kubectl_options);
    return 0;
}

void cli_describe_claim(struct cli_session *s, const struct cli_claim *c, struct dc_buf *state)
{
    /* The size of compressed data is unknown, so estimate it from the share that was read. */
    const uint64_t estimate =
        c->percent >= 1 ? (uint64_t)DC_MIN((double)c->done * 100 / c->percent, 1e18) : 0;

    if (cli_claim_is_copying(c))
        cli_describe_transfer(s, c->done, c->total > 0 ? c->total : estimate, state);
    else if (is_routine_step(c))
        cli_describe_step(state, c->message);
    else
        (void)dc_buf_adds(state, c->message);
}

int cli_compare_claims(const void *a, const void *b)
{
    const struct cli_claim *x = a, *y = b;

    if (cli_claim_is_done(x) != cli_claim_is_done(y))
        return cli_claim_is_done(x) ? 1 : -1;
    int by_ns = strcmp(x->ns, y->ns);
    return by_ns ? by_ns : strcmp(x->name, y->name);
}

static json_t *number_or_null(bool is, uint64_t n)
{
    return is ? json_integer((json_int_t)n) : json_null();
}

json_t *cli_claim_json(const struct cli_claim *c)
{
    uint64_t eta_s = 0;
    bool has_eta = cli_claim_eta(c, &eta_s);
    dc_autojson json_t *content = cli_claim_is_done(c) ? cli_read_content(c->pvc) : NULL;
    const enum dc_content_match match = dc_compare_content(content, c->source);

    return json_pack(
        "{ss ss ss so sI so so so ss ss ss ss ss sO* so*}", "namespace", c->ns, "name", c->name,
        "phase", c->phase, "percent", c->percent >= 0 ? json_real(c->percent) : json_null(),
        "done", (json_int_t)c->done, "total", number_or_null(c->total > 0, c->total), "rate",
        number_or_null(c->rate > 0 && cli_claim_is_copying(c), c->rate), "eta_seconds",
        number_or_null(has_eta, eta_s), "node", c->node, "reason", c->reason, "message",
        c->message, "last_error", c->last_error, "state", dc_state_name(c->state), "content",
        content, "outdated",
        match == DC_CONTENT_UNKNOWN ? NULL : json_boolean(match != DC_CONTENT_CURRENT));
}

/* --- Lists of PVCs --- */

json_t *cli_index_by_name(const json_t *objects)
{
    json_t *map = json_object();
    json_t *object;
    size_t i;

    json_array_foreach (objects, i, object) {
        dc_autofree char *key =
            dc_xasprintf("%s/%s", dc_json_text_or_empty(object, "metadata.namespace"),
                         dc_json_text_or_empty(object, "metadata.name"));

        (void)json_object_set(map, key, object);
    }
    return map;
}

static void add_claim(struct cli_claim_list *s, const json_t *claim, const json_t *population,
                      int64_t now_ms)
{
    s->n += cli_claim_read(claim, population, now_ms, &s->claims[s->n]);
}

struct cli_claim_list cli_claim_list_make(const json_t *claims, const json_t *populations,
                                          int64_t now_ms)
{
    dc_autojson json_t *of_claims = cli_index_by_name(claims),
                       *of_populations = cli_index_by_name(populations);
    struct cli_claim_list s = {0};
    const char *key;
    json_t *object;

    s.claims =
        dc_xcalloc(json_array_size(claims) + json_array_size(populations), sizeof *s.claims);
    json_object_foreach (of_claims, key, object)
        add_claim(&s, object, json_object_get(of_populations, key), now_ms);
    json_object_foreach (of_populations, key, object)
        if (!json_object_get(of_claims, key))
            add_claim(&s, NULL, object, now_ms);
    qsort(s.claims, s.n, sizeof *s.claims, cli_compare_claims);
    return s;
}

void cli_claim_list_add_sources(struct cli_claim_list *s, enum dc_kube_kind kind,
                                const json_t *sources)
{
    dc_autojson json_t *by_name = cli_index_by_name(sources);

    for (struct cli_claim *c = s->claims; c < s->claims + s->n; c++) {
        if (!dc_is_our_claim(c->pvc) ||
            strcmp(dc_claim_source_kind(c->pvc), dc_kube_resource(kind)->kind) != 0)
            continue;
        dc_autofree char *key = dc_xasprintf("%s/%s", c->ns, dc_claim_source_name(c->pvc));
        const json_t *source = json_object_get(by_name, key);

        if (kind == DC_KUBE_IMPORT ||
            dc_is_clone_of_data_source(json_object_get(source, "spec")))
            c->source = source;
    }
}

void cli_claim_list_done(struct cli_claim_list *s)
{
    json_decref(dc_steal(s->protection));
    json_decref(dc_steal(s->kept_volumes));
    json_decref(dc_steal(s->retained_volumes));
    free(s->claims);
    s->claims = NULL;
}

/* --- Checking that a Bound PVC was populated --- */

bool cli_claim_is_unpopulated(const json_t *claim, const json_t *volume,
                              const json_t *population)
{
    struct cli_claim shown;

    if (volume)
        return dc_judge_claim_data(claim, volume) == DC_DATA_MISSING;
    return cli_claim_read(claim, population, 0, &shown) && cli_claim_has_failed(&shown);
}

/* Return a new reference to the object, or NULL on any error. */
static json_t *get_object(struct cli_session *s, struct dc_kube_ref ref)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_GET, .ref = ref};
    struct dc_err ignored = {0};
    json_t *object = NULL;

    (void)cli_send_request(s, &request, &object, &ignored);
    return object;
}

int cli_check_populated(struct cli_session *s, const json_t *claim, struct dc_err *err)
{
    const char *ns = dc_json_text_or_empty(claim, "metadata.namespace");
    const char *name = dc_json_text_or_empty(claim, "metadata.name");
    const char *volume_name = dc_json_str(claim, "spec.volumeName");
    dc_autojson json_t *volume =
        volume_name ? get_object(s, (struct dc_kube_ref){DC_KUBE_PV, NULL, volume_name, NULL})
                    : NULL;
    dc_autojson json_t *population =
        volume ? NULL : get_object(s, (struct dc_kube_ref){DC_KUBE_POPULATION, ns, name, NULL});

    if (!cli_claim_is_unpopulated(claim, volume, population))
        return 0;
    return dc_fail(err, DC_PRECONDITION, 0,
                   "PVC %s/%s is Bound to a volume that was not populated for it. For details, "
                   "run: kubectl describe pvc %s %s",
                   ns, name, name, s->kubectl_options);
}

void cli_warn_of_left_out(const struct cli_session *s, const struct cli_claim *c)
{
    if (c->left_out)
        cli_notify(s, "warning: PVC %s lacks parts of its source: %s", c->name, c->left_out);
}
