// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_untested_storage.c - a driver that nobody has tested or declared gets neither direct
 * mode nor duplicate PVs, except in operations that already use them. Scenarios are named
 * STORAGE.OPERATION.
 */
#include <stdio.h>

#include "base/num.h"
#include "claims/controller.h"
#include "exports/controller.h"
#include "runtime/read_lock_names.h"
#include "runtime/storage/traits.h"
#include "sim/claims_world.h"
#include "sim/core/generated.h"
#include "sim/exports_fixture.h"

#define NS    "app"
#define DATA  "orders"
#define PVC   "PersistentVolumeClaim"
#define HINT  "FastPathAvailable"
#define EXACT "exact: true, acceptedLosses: [MetadataNotPreserved]"

static const struct storage {
    const char *name, *annotations, *parameters;
    bool attaches;
} storages[] = {
    {"thin", DC_ANNOTATION_EXACT_RESTORES ": 'true'", "", true},
    {"thick", DC_ANNOTATION_SNAPSHOTS_RESTORABLE ": 'false'", "restores: refused", true},
    {"local", DC_ANNOTATION_SNAPSHOTS_RESTORABLE ": 'false'", "restores: refused", false},
};

static struct {
    const struct storage *storage;
    void (*run)(void);
} current;

static struct {
    const json_t *claim;
    unsigned duplicates, worker_pods;
    /* Reader pods and snapshots. */
    unsigned other_readers;
    /* The fast paths are permitted, or have been. */
    bool was_declared;
} world;

static void check(const struct sim_change *change)
{
    if (change->before || !change->after)
        return;
    if (change->kind == DC_KUBE_POD &&
        dc_json_text_is(change->after, "metadata.namespace", HIDDEN))
        world.worker_pods++;
    if (change->kind == DC_KUBE_SNAPSHOT ||
        (change->kind == DC_KUBE_POD &&
         dc_json_text_is(change->after, "metadata.namespace", NS)))
        world.other_readers++;
    if (change->kind == DC_KUBE_PV &&
        dc_json_annotation(change->after, DC_ANNOTATION_DUPLICATE_PV_OF)) {
        world.duplicates++;
        sim_require(world.was_declared, "a duplicate PV is created on untested storage");
    }
    sim_require(!dc_json_label(change->after, DC_LABEL_READS_VOLUME),
                "an agent attaches the user's volume, which denies pods");
}

/* --- Steps --- */

/* `value` is YAML: null removes the annotation. */
static void set_trait(const char *annotation, const char *value)
{
    sim_stop_controller();
    sim_patch(sim_get(DC_KUBE_CSIDRIVER, NULL, SIM_DRIVER),
              "{metadata: {annotations: {%s: %s}}}", annotation, value);
    sim_start_controller(NULL);
}

/* The controller then creates the same objects as 0.6.0 does on untested storage. */
static void declare(const char *annotation)
{
    world.was_declared = true;
    set_trait(annotation, "'true'");
}

static void upgrade(void)
{
    set_trait(DC_ANNOTATION_SAFE_DUPLICATES, "null");
    set_trait(DC_ANNOTATION_SAFE_DIRECT_MODE, "null");
}

static const json_t *find_duplicate(void)
{
    sim_each (volume, DC_KUBE_PV, NULL)
        if (dc_json_annotation(volume, DC_ANNOTATION_DUPLICATE_PV_OF))
            return volume;
    return NULL;
}

static const json_t *start_import(const char *name)
{
    return create_claim(name, create_import(name, URL), "storageClassName: own");
}

static const json_t *start_copy(const char *options)
{
    return create_claim(
        "copy",
        create_clone("copy", sim_text("source: {kind: " PVC ", name: data}, %s", options)),
        "storageClassName: own");
}

static void await_copy(const json_t *claim)
{
    sim_await(is_bound(claim));
    assert_string_equal(sim_content(claim), DATA);
}

static const json_t *start_push(void)
{
    return create_export(NS, "push", PVC, "data", to_bucket("data"));
}

/* A fault can lose an Event, or repeat it. */
static void expect_one_hint(const json_t *object)
{
    if (sim_is_calm())
        assert_int_equal(sim_events(object, HINT), 1);
}

/* --- New operations --- */

static void import_by_worker_until_direct_mode_is_recorded(void)
{
    const json_t *slow = start_import("slow");

    sim_await(is_bound(slow));
    assert_true(world.worker_pods > 0);
    expect_one_hint(slow);
    sim_settle();
    declare(DC_ANNOTATION_SAFE_DIRECT_MODE);
    world.worker_pods = 0;
    const json_t *fast = start_import("fast");

    sim_await(is_bound(fast));
    if (sim_is_calm())
        assert_int_equal(world.worker_pods, 0);
    assert_int_equal(sim_events(fast, HINT), 0);
}

static void copy_without_duplicate(void)
{
    const json_t *claim = start_copy("strategy: copy");

    await_copy(claim);
    expect_one_hint(claim);
}

static void push_without_duplicate(void)
{
    const json_t *export = start_push();

    sim_await(export_is(export, "Succeeded", "Pushed"));
    expect_one_hint(export);
}

static void direct_mode_permits_no_duplicate(void)
{
    set_trait(DC_ANNOTATION_SAFE_DIRECT_MODE, "'true'");
    await_copy(start_copy(EXACT));
    const json_t *export = start_push();

    sim_await(export_is(export, "Succeeded", "Pushed"));
}

/* --- What 0.6.0 has in progress at an upgrade --- */

static void upgrade_during_import(void)
{
    declare(DC_ANNOTATION_SAFE_DIRECT_MODE);
    const json_t *claim = start_import("disk");

    sim_await(sim_running_fills() > 0);
    upgrade();
    sim_await(is_bound(claim));
    if (sim_is_calm())
        assert_int_equal(world.worker_pods, 0);
}

/* The operation has used its one duplicate, and nothing else, and the duplicate is deleted. */
static void expect_recorded_route(void)
{
    sim_await(!find_duplicate());
    if (!sim_is_calm())
        return;
    assert_int_equal(world.duplicates, 1);
    assert_int_equal(world.other_readers, 0);
}

static void upgrade_when_copy_has_duplicate(void)
{
    declare(DC_ANNOTATION_SAFE_DUPLICATES);
    const json_t *claim = start_copy("strategy: copy");

    sim_await(find_duplicate());
    upgrade();
    await_copy(claim);
    expect_recorded_route();
}

static void upgrade_during_exact_copy(void)
{
    declare(DC_ANNOTATION_SAFE_DUPLICATES);
    const json_t *claim = start_copy(EXACT);

    sim_await(sim_running_fills() > 0);
    upgrade();
    await_copy(claim);
    sim_require_if_calm(world.worker_pods == 1);
    expect_recorded_route();
}

static void upgrade_when_push_has_duplicate(void)
{
    declare(DC_ANNOTATION_SAFE_DUPLICATES);
    const json_t *export = start_push();

    sim_await(find_duplicate());
    upgrade();
    sim_await(export_is(export, "Succeeded", "Pushed"));
    expect_recorded_route();
}

static void upgrade_during_download(void)
{
    declare(DC_ANNOTATION_SAFE_DUPLICATES);
    const json_t *export = create_export(NS, "download", PVC, "data", "");

    sim_await(export_is(export, "Ready", "Ready"));
    upgrade();
    sim_run_for(5 * SIM_MINUTE);
    sim_await(export_is(export, "Ready", "Ready"));
    sim_delete(export);
    expect_recorded_route();
}

#define OPERATION(function) \
    {                       \
#function, function \
    }

static const struct {
    const char *name;
    void (*run)(void);
} operations[] = {
    OPERATION(import_by_worker_until_direct_mode_is_recorded),
    OPERATION(copy_without_duplicate),
    OPERATION(push_without_duplicate),
    OPERATION(direct_mode_permits_no_duplicate),
    OPERATION(upgrade_during_import),
    OPERATION(upgrade_when_copy_has_duplicate),
    OPERATION(upgrade_during_exact_copy),
    OPERATION(upgrade_when_push_has_duplicate),
    OPERATION(upgrade_during_download),
};

/* --- Generating the scenarios --- */

static void create_source(void)
{
    sim_create("{kind: ValidatingAdmissionPolicyBinding, metadata: {name: " DC_READ_FENCE_POLICY
               "}, spec: {validationActions: [Deny]}}");
    sim_create("{kind: StorageClass, provisioner: " SIM_DRIVER
               ", metadata: {name: own, annotations: {%s}}, parameters: {%s}}",
               current.storage->annotations, current.storage->parameters);
    world.claim = sim_create("{kind: " PVC ", metadata: {namespace: " NS
                             ", name: data}, spec: {storageClassName: own, accessModes: "
                             "[ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}");
    sim_await(is_bound(world.claim));
    sim_set_content(world.claim, DATA);
}

static void run_scenario(void)
{
    sim_allow_faults(false);
    allow_worker_pods();
    if (current.storage->attaches)
        require_attachments();
    upgrade();
    prepare_backups(NS);
    create_source();
    sim_settle();
    sim_allow_faults(true);
    current.run();
    sim_settle();
    assert_string_equal(sim_content(world.claim), DATA);
}

static void reset_world(void)
{
    world = (typeof(world)){0};
}

static struct dc_claims_settings claims = {.token_s = 3600};
static const struct dc_controller_entry controllers[] = {
    {&dc_claims_controller, &claims}, {&dc_exports_controller, &claims.agents}, {0}};
static const struct sim_neighbour resetter = {.name = "resetter", .begin = reset_world};
static const struct sim_neighbour *const neighbours[] = {
    &resetter, SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS, &sim_agent, &sim_bucket, &attacher, NULL};

static bool generate_scenario(size_t number, char name[SIM_NAME_SIZE])
{
    const size_t column = number % DC_LEN(operations);

    current.storage = &storages[number / DC_LEN(operations)];
    current.run = operations[column].run;
    (void)snprintf(name, SIM_NAME_SIZE, "%s.%s", current.storage->name,
                   operations[column].name);
    return true;
}

int main(int argc, char **argv)
{
    static const char *const args[] = {"--upload-url=https://gateway.example.org", NULL};
    const struct sim_scenario template = {.run = run_scenario,
                                          .args = args,
                                          .controllers = controllers,
                                          .neighbours = neighbours,
                                          .check = check,
                                          .max_runs = 3,
                                          .certificates = true};

    return sim_main_generated(template, generate_scenario,
                              DC_LEN(storages) * DC_LEN(operations), argc, argv);
}
