// SPDX-License-Identifier: Apache-2.0
/*
 * cdi_sources.c - scenarios of PVCs that reference a VolumeImportSource, VolumeUploadSource or
 * VolumeCloneSource.
 */
#include "runtime/names.h"
#include "sim/cdi.h"

static const json_t *create_source(const char *kind, const char *spec)
{
    return sim_create("{kind: %s, metadata: {namespace: " NS ", name: source}, spec: {%s}}",
                      kind, spec);
}

static const json_t *create_claim(const char *name, const char *kind, const char *more)
{
    return sim_create(
        "{kind: PersistentVolumeClaim, metadata: {namespace: " NS ", name: %s}, spec: {" SIZED
        ", dataSourceRef: {apiGroup: cdi.kubevirt.io, kind: %s, name: source}%s}}",
        name, kind, more);
}

static void await_content(const json_t *claim, const char *content)
{
    sim_await(has_phase(claim, "Bound"));
    assert_true(holds_content(claim, content));
}

/* Each PVC is created before its source. */
static void populates_from_cdi_volume_sources(void)
{
    const json_t *const claims[] = {create_claim("disk", "VolumeImportSource", ""),
                                    create_claim("copy", "VolumeCloneSource", ""),
                                    create_claim("sent", "VolumeUploadSource", "")};

    await_event(claims[0], "SourceObjectNotFound");
    create_source("VolumeCloneSource", "source: {kind: PersistentVolumeClaim, name: disk}");
    create_source("VolumeImportSource", "source: " HTTP);
    create_source("VolumeUploadSource", "");
    const char *upload = sim_text("claim-%s", sim_uid(claims[2]));
    sim_await(dc_json_has_condition(sim_get(DC_KUBE_UPLOAD, NS, upload), "Ready"));
    sim_send_upload(NS, upload, "uploaded");
    await_content(claims[0], IMAGE);
    await_content(claims[1], IMAGE);
    await_content(claims[2], "uploaded");
    sim_settle();
    sim_delete(claims[0]);
    sim_await(sim_count(DC_KUBE_IMPORT, NS) == 0);
}

static void source_of_cdi_is_corrected(void)
{
    sim_source(IMAGE ".typo")->http_status = 404;
    const json_t *source =
        create_source("VolumeImportSource", "source: {http: {url: 'ftp://a/b'}}");
    const json_t *claim = create_claim("disk", "VolumeImportSource", "");

    await_event(claim, "InvalidSource");
    sim_delete(source);
    source = create_source("VolumeImportSource", "source: {http: {url: '" IMAGE ".typo'}}");
    sim_await(has_phase(sim_get(DC_KUBE_POPULATION, NS, "disk"), "Failed"));
    sim_delete(source);
    create_source("VolumeImportSource", "source: " HTTP);
    await_content(claim, IMAGE);
}

static void claims_of_cdi_are_left_alone(void)
{
    create_source("VolumeImportSource", "source: " HTTP);
    create_static_volume("fast");
    const json_t *filled = create_claim("filled", "VolumeImportSource", ", volumeName: static");

    sim_await(has_phase(filled, "Bound"));
    sim_settle();
    sim_stop_controller();
    sim_patch(sim_get(DC_KUBE_CRD, NULL, "volumeimportsources.cdi.kubevirt.io"),
              "{metadata: {labels: {operator.cdi.kubevirt.io/createVersion: v1.66.0}}}");
    sim_start_controller(NULL);
    const json_t *copy = sim_patch(
        create_claim("copy", "VolumeImportSource", ""),
        "{metadata: {annotations: {" DC_ANNOTATION_TRANSLATED ": claim-%s}}}", sim_uid(filled));
    sim_settle();
    assert_int_equal(sim_count(DC_KUBE_IMPORT, NS) + sim_count(DC_KUBE_POPULATION, NS), 0);
    assert_false(sim_has_finalizer(sim_latest(copy), DC_CLAIM_FINALIZER));
}

static void datavolume_takes_the_front_class(void)
{
    sim_create("{kind: StorageClass, metadata: {name: own}, provisioner: example.org/path}");
    sim_settle();
    const json_t *dv = sim_create(
        "{kind: DataVolume, metadata: {namespace: " NS ", name: disk}, spec: {pvc: {" SIZED
        ", storageClassName: own, dataSourceRef: {apiGroup: cdi.kubevirt.io, "
        "kind: VolumeImportSource, name: source}}}}");

    sim_await(claim_of(dv));
    assert_string_equal(text_at(claim_of(dv), "spec.storageClassName"), "own-decant");
}

const struct sim_scenario source_scenarios[] = {
    {SCENARIO(populates_from_cdi_volume_sources), .max_runs = 4, .certificates = true},
    {SCENARIO(source_of_cdi_is_corrected), .allows = SIM_INVALID, .max_runs = 3},
    {SCENARIO(claims_of_cdi_are_left_alone), .max_runs = 1},
    {SCENARIO(datavolume_takes_the_front_class), .max_runs = 1},
    {0},
};
