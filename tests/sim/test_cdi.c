// SPDX-License-Identifier: Apache-2.0
/*
 * test_cdi.c - the controllers of DataVolumes, kept PVCs and DataImportCrons, together with
 * those of PVCs, DataSources and profiles. This file has the invariants, and cdi_*.c the
 * scenarios.
 */
#include <string.h>

#include "base/num.h"
#include "claims/controller.h"
#include "datasources/datasources.h"
#include "datavolumes/controller.h"
#include "importcrons/controller.h"
#include "profiles/profiles.h"
#include "runtime/names.h"
#include "sim/cdi.h"
#include "uploadtargets/uploadtargets.h"

static json_t *guarded; /* Keyed by UID. */

const json_t *guard_object(const json_t *object)
{
    assert_non_null(object);
    assert_true(dc_json_put(guarded, sim_uid(object), json_true()));
    return object;
}

const json_t *create_datavolume(const char *name, const char *source, const char *storage)
{
    return sim_create("{kind: DataVolume, metadata: {namespace: " NS
                      ", name: %s}, spec: {source: %s, storage: {%s}}}",
                      name, source, storage);
}

const json_t *create_writer(const char *claim)
{
    const json_t *pod = sim_create(
        "{kind: Pod, metadata: {namespace: " NS ", name: writer-%s}, spec: {"
        "containers: [{name: c, image: i, volumeDevices: [{name: v, devicePath: /dev/v}]}], "
        "volumes: [{name: v, persistentVolumeClaim: {claimName: %s}}]}}",
        claim, claim);

    sim_await(has_phase(pod, "Running"));
    return pod;
}

void create_static_volume(const char *class)
{
    sim_create("{kind: PersistentVolume, metadata: {name: static}, spec: {storageClassName: "
               "%s, " BLOCK ", capacity: {storage: 1Gi}, csi: {driver: " SIM_DRIVER
               ", volumeHandle: static}}}",
               class);
    sim_set_content_at("static", "");
}

const json_t *claim_of(const json_t *object)
{
    return sim_get(DC_KUBE_PVC, sim_namespace(object), sim_name(object));
}

const char *text_at(const json_t *object, const char *path)
{
    return dc_json_text_or_empty(object ? sim_latest(object) : NULL, path);
}

bool has_text(const json_t *object, const char *path, const char *text)
{
    return strcmp(text_at(object, path), text) == 0;
}

bool has_condition(const json_t *object, const char *type, const char *state, const char *text)
{
    const json_t *c = dc_json_find(
        dc_json_at(object ? sim_latest(object) : NULL, "status.conditions"), "type", type);
    const char *status = dc_json_text_or_empty(c, "status"), *slash = strchr(state, '/');

    return c && strncmp(state, status, strlen(status)) == 0 &&
           dc_json_text_is(c, "reason", slash + 1) &&
           strstr(dc_json_text_or_empty(c, "message"), text);
}

bool holds_content(const json_t *object, const char *content)
{
    const char *has = object ? sim_content(sim_latest(object)) : NULL;

    return has && strcmp(has, content) == 0;
}

/* --- Invariants --- */

static bool has_data(const json_t *object)
{
    const char *content = object ? sim_content(object) : NULL;

    return content && content[0] && strcmp(content, SIM_PARTIAL) != 0;
}

/* The PVC may be gone before the controller notices. */
static void check_datavolume(const json_t *before, const json_t *dv)
{
    const bool succeeded = dc_json_text_is(dv, "status.phase", "Succeeded");
    const json_t *claim = claim_of(dv);

    sim_require(succeeded == dc_json_has_condition(dv, "Ready"),
                "phase and Ready of DataVolume %s disagree", sim_name(dv));
    if (succeeded && claim && !dc_json_text_is(before, "status.phase", "Succeeded"))
        sim_require(has_data(claim) || dc_json_annotation(claim, DC_ANNOTATION_ACCEPT_VOLUME),
                    "I13: DataVolume %s is Succeeded without data", sim_name(dv));
}

/*
 * With a stale cache, the controller may create a DataSource for a deleted DataImportCron.
 * Kubernetes collects it.
 */
static bool is_garbage(const json_t *datasource)
{
    const json_t *owner = dc_json_find(dc_json_at(datasource, "metadata.ownerReferences"),
                                       "kind", "DataImportCron");

    return owner && !sim_get(DC_KUBE_IMPORTCRON, sim_namespace(datasource),
                             dc_json_text_or_empty(owner, "name"));
}

static void check_datasource(const json_t *before, const json_t *datasource)
{
    const char *claim = dc_json_str(datasource, "spec.source.pvc.name");
    const char *snapshot = dc_json_str(datasource, "spec.source.snapshot.name");

    if ((!claim && !snapshot) || is_garbage(datasource) ||
        json_equal(dc_json_at(before, "spec"), dc_json_at(datasource, "spec")))
        return;
    sim_require(has_data(sim_get(claim ? DC_KUBE_PVC : DC_KUBE_SNAPSHOT,
                                 sim_namespace(datasource), claim ? claim : snapshot)),
                "I13: DataSource %s was made to name an image without data",
                sim_name(datasource));
}

void check_invariants(const struct sim_change *change)
{
    const json_t *before = change->before, *after = change->after;

    if (before && json_object_get(guarded, sim_uid(before)))
        sim_require(after && !dc_json_is_deleting(after), "I15: %s %s was deleted",
                    dc_json_text_or_empty(before, "kind"), sim_name(before));
    if (!after || strcmp(change->by, "controller") != 0)
        return;
    if (change->kind == DC_KUBE_DATAVOLUME)
        check_datavolume(before, after);
    if (change->kind == DC_KUBE_DATASOURCE)
        check_datasource(before, after);
}

/* --- The process and its neighbours --- */

static struct dc_claims_settings claims = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};

static void begin_run(void)
{
    guarded = sim_keep(json_object());
}

static const struct sim_neighbour guard = {.name = "guard", .begin = begin_run};

static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE,          SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet,
    &sim_virt_controller, &sim_agent,    &guard,         NULL};

static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims},     {&dc_datavolumes_controller, NULL},
    {&dc_kept_claims_controller, NULL},   {&dc_datasources_controller, NULL},
    {&dc_profiles_controller, NULL},      {&dc_importcrons_controller, NULL},
    {&dc_volumesources_controller, NULL}, {0},
};

/* The controllers of PVCs and profiles have their own scenarios. */
static bool is_own_write(const struct sim_request *r)
{
    if (!r->ns || strcmp(r->ns, "decant-volumes") == 0 || r->kind == DC_KUBE_POPULATION)
        return false;
    return r->kind == DC_KUBE_DATAVOLUME || r->kind == DC_KUBE_DATASOURCE ||
           r->kind == DC_KUBE_IMPORTCRON || !r->subresource;
}

int main(int argc, char **argv)
{
    static const char *const args[] = {"--upload-url=https://gateway.example.org", NULL};
    const struct sim_scenario *const lists[] = {
        datavolume_scenarios, writer_scenarios,  source_scenarios,   kind_scenarios,
        cron_scenarios,       version_scenarios, agentless_scenarios};
    struct sim_scenario all[128];
    static struct dc_claims_settings no_direct_drivers = {.token_s = 3600};
    struct dc_controller_entry without_direct_drivers[DC_LEN(controllers)];
    size_t n = 0;

    memcpy(without_direct_drivers, controllers, sizeof controllers);
    without_direct_drivers[0].settings = &no_direct_drivers;
    for (size_t i = 0; i < DC_LEN(lists); i++)
        for (const struct sim_scenario *s = lists[i]; s->name && n < DC_LEN(all); s++) {
            all[n] = *s;
            all[n].controllers =
                lists[i] == agentless_scenarios ? without_direct_drivers : controllers;
            all[n].args = args;
            all[n].certificates |= lists[i] == agentless_scenarios;
            all[n].explores = s->explores ? s->explores : is_own_write;
            all[n].neighbours = neighbours;
            all[n++].check = s->check ? s->check : check_invariants;
        }
    return sim_main(all, n, argc, argv);
}
