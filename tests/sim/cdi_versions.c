// SPDX-License-Identifier: Apache-2.0
/* cdi_versions.c - scenarios in which the source does not offer a golden image's version. */
#include "sim/cdi.h"

#define DIGEST  CDI "storage.import.sourceDesiredDigest"
#define DEFAULT "storageclass.kubernetes.io/is-default-class"

static const char *get_digest(const json_t *cron)
{
    return sim_text("%s", dc_json_annotation(sim_latest(cron), DIGEST));
}

static void roll_back(const json_t *cron, const char *digest)
{
    sim_settle();
    sim_patch(cron, "{metadata: {annotations: {" DIGEST ": '%s'}}}", digest);
}

static void set_format(const char *format)
{
    sim_patch(sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast"),
              "{spec: {dataImportCronSourceFormat: %s}}", format);
}

static const json_t *convert_to_snapshot(void)
{
    sim_allow_faults(false);
    set_format("snapshot");
    sim_await(sim_count(DC_KUBE_PVC, NS) == 0);
    sim_settle();
    sim_allow_faults(true);
    return get_image();
}

static void rollback_restores_the_snapshot(void)
{
    const json_t *cron = prepare_cron(ONCE ", garbageCollect: Never");
    const json_t *good = guard_object(convert_to_snapshot());
    const char *digest = get_digest(cron);

    publish_version(cron, "bad");
    set_format("pvc");
    roll_back(cron, digest);
    sim_await(sim_kind(get_image()) == DC_KUBE_PVC &&
              has_text(get_image(), "metadata.name", sim_name(good)));
    sim_settle();
    assert_true(holds_content(get_image(), "v1"));
    assert_string_equal(dc_json_annotation(good, DIGEST), digest);
    assert_string_equal(sim_uid(convert_to_snapshot()), sim_uid(good));
}

static void rollback_to_a_deleted_image_is_refused(void)
{
    const json_t *cron = prepare_cron(ONCE ", importsToKeep: 1"), *first = get_image();
    const char *digest = get_digest(cron);
    const json_t *second = publish_version(cron, "v2");

    sim_await(!sim_latest(first));
    roll_back(cron, digest);
    sim_run_for(5 * SIM_MINUTE);
    assert_string_equal(sim_uid(get_image()), sim_uid(second));
    assert_true(has_condition(cron, "UpToDate", "False/VersionUnavailable", digest));
    await_event(cron, "VersionUnavailable");
    sim_source(IMAGE)->content = "v1";
    sim_await(holds_content(get_image(), "v1"));
}

static void source_changes_during_the_import(void)
{
    const json_t *cron = prepare_cron(ONCE);

    sim_source(IMAGE)->content = "v2";
    ask_for_poll(cron);
    sim_await(sim_running_fills() > 0);
    const char *digest = get_digest(cron);
    sim_source(IMAGE)->content = "v3";
    sim_await(holds_content(get_image(), "v3"));
    assert_string_not_equal(dc_json_annotation(get_image(), DIGEST), digest);
    sim_await(sim_count(DC_KUBE_DATAVOLUME, NS) == 2);
}

static void image_is_cloned_to_a_new_default_class(void)
{
    prepare_cron(ONCE ", importsToKeep: 1");
    sim_source(IMAGE)->content = "v2";
    sim_create("{kind: StorageClass, metadata: {name: next, annotations: {" DEFAULT
               ": 'true'}}, provisioner: " SIM_DRIVER "}");
    sim_await(has_text(get_image(), "spec.storageClassName", "next"));
    assert_true(holds_content(get_image(), "v1"));
    sim_await(sim_count(DC_KUBE_PVC, NS) == 1);
}

static void restored_image_is_imported_after_its_loss(void)
{
    prepare_cron(ONCE);
    const json_t *snapshot = convert_to_snapshot();

    set_format("pvc");
    sim_await(!sim_latest(snapshot));
    sim_settle();
    const json_t *claim = get_image();
    sim_delete(claim);
    sim_await(!sim_latest(claim) && holds_content(get_image(), "v1"));
}

/* Earlier releases created such a DataVolume, with whatever the URL served. */
static void namesake_does_not_replace_the_snapshot(void)
{
    const json_t *cron = prepare_cron(ONCE), *snapshot = guard_object(convert_to_snapshot());

    sim_source(IMAGE)->content = "bad";
    const json_t *dv = sim_create("{kind: DataVolume, metadata: {namespace: " NS
                                  ", name: %s, labels: {" CDI "dataImportCron: cron}}, "
                                  "spec: {source: " HTTP ", storage: {" SIZED "}}}",
                                  sim_name(snapshot));
    sim_await(has_phase(dv, "Succeeded"));
    set_format("pvc");
    sim_settle();
    assert_true(holds_content(get_image(), "v1"));
    assert_true(has_condition(cron, "UpToDate", "True/UpToDate", "it is kept as a snapshot"));
}

const struct sim_scenario version_scenarios[] = {
    {SCENARIO(rollback_restores_the_snapshot), .check = check_images, .max_runs = 4},
    {SCENARIO(rollback_to_a_deleted_image_is_refused), .check = check_images, .max_runs = 3},
    {SCENARIO(source_changes_during_the_import), .check = check_images, .max_runs = 3},
    {SCENARIO(image_is_cloned_to_a_new_default_class), .check = check_images, .max_runs = 3},
    {SCENARIO(restored_image_is_imported_after_its_loss), .max_runs = 1},
    {SCENARIO(namesake_does_not_replace_the_snapshot), .max_runs = 1},
    {0},
};
