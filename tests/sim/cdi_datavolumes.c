// SPDX-License-Identifier: Apache-2.0
/* cdi_datavolumes.c - scenarios of DataVolumes. */
#include <string.h>

#include "base/num.h"
#include "runtime/names.h"
#include "sim/cdi.h"

void await_event(const json_t *object, const char *reason)
{
    if (sim_is_calm())
        sim_within(PROMPTLY, sim_events(object, reason) > 0);
}

static bool has_note(const json_t *object, const char *key, const char *value)
{
    const char *has = dc_json_annotation(sim_latest(object), key);

    return has && strcmp(has, value) == 0;
}

static const json_t *create_datasource(const char *name, const char *source)
{
    return sim_create("{kind: DataSource, metadata: {namespace: " NS
                      ", name: %s}, spec: {source: %s}}",
                      name, source);
}

const json_t *prepare_disk(const char *content)
{
    sim_allow_faults(false);
    sim_source(IMAGE)->content = content;
    const json_t *dv = create_datavolume("disk", HTTP, SIZED);
    sim_await(has_phase(dv, "Succeeded") && sim_count(DC_KUBE_IMPORT, NS) == 0);
    sim_allow_faults(true);
    return dv;
}

/* --- Populating --- */

/* If the phase went backwards, clients would assume a new DataVolume. */
static void check_phases(const struct sim_change *change)
{
    static const char order[] = "Pending ImportScheduled CloneScheduled UploadScheduled "
                                "ImportInProgress CloneInProgress UploadReady Succeeded";
    const char *was = dc_json_text_or_empty(change->before, "status.phase");
    const char *is = dc_json_text_or_empty(change->after, "status.phase");

    check_invariants(change);
    if (change->kind == DC_KUBE_DATAVOLUME && change->after)
        sim_require(strstr(order, is) && strstr(order, is) >= strstr(order, was),
                    "DataVolume %s went from %s to %s", sim_name(change->after), was, is);
}

static void imports_an_image(void)
{
    const json_t *dv = sim_create("{kind: DataVolume, metadata: {namespace: " NS
                                  ", name: disk, labels: {a: b}}, spec: {source: " HTTP
                                  ", storage: {" SIZED "}}}");

    if (sim_is_calm()) {
        sim_await(has_condition(dv, "Running", "True/Pod is running", ""));
        assert_true(has_phase(dv, "ImportInProgress"));
        assert_true(has_condition(dv, "Ready", "False/TransferRunning", ""));
    }
    sim_within(10 * SIM_SECOND, has_phase(dv, "Succeeded"));
    const json_t *claim = guard_object(claim_of(dv));
    assert_true(holds_content(claim, IMAGE) && sim_is_owned_by(claim, dv));
    assert_true(has_text(dv, "status.progress", "100.0%"));
    assert_true(has_condition(dv, "Bound", "True/Bound", "PVC disk Bound"));
    assert_true(has_condition(dv, "Running", "False/Completed", "Import Complete"));
    assert_true(has_note(claim, CDI "storage.pod.restarts", "0"));
    assert_string_equal(dc_json_label(claim, "a"), "b");
    sim_await(sim_count(DC_KUBE_IMPORT, NS) == 0 &&
              sim_has_finalizer(sim_latest(dv), DC_DATAVOLUME_FINALIZER));

    /* KubeVirt infers the instance type from the DataVolume. A new controller repeats no event. */
    sim_settle();
    sim_stop_controller();
    sim_start_controller(NULL);
    sim_patch(claim,
              "{metadata: {labels: {instancetype.kubevirt.io/default-preference: cirros}}}");
    sim_await(dc_json_label(sim_latest(dv), "instancetype.kubevirt.io/default-preference"));
    sim_settle();
    assert_in_range(sim_events(dv, "ImportSucceeded"), sim_is_calm(), 1);
}

/* Each object is created before what it references, and the sizes are detected. */
static void populates_from_each_kind_of_source(void)
{
    const json_t *of_datasource = sim_create(
        "{kind: DataVolume, metadata: {namespace: " NS
        ", name: boot}, spec: {sourceRef: {kind: DataSource, name: os}, storage: {}}}");
    const json_t *copy = create_datavolume("copy", OF_DISK, "");

    sim_within(PROMPTLY, has_condition(of_datasource, "Bound", "False/DataSourceNotReady",
                                       "waiting for DataSource " NS "/os"));
    sim_within(PROMPTLY, has_condition(copy, "Bound", "False/CloneWithoutSource",
                                       "The source pvc disk doesn't exist"));
    await_event(copy, "CloneWithoutSource");
    const json_t *os = create_datasource("os", OF_DISK);
    sim_source(IMAGE)->bytes = 48 * DC_MIB;
    const json_t *disk = create_datavolume("disk", HTTP, BLOCK);
    const json_t *sent = create_datavolume("sent", "{upload: {}}", SIZED);
    const json_t *import = guard_object(sim_create("{kind: Import, metadata: {namespace: " NS
                                                   ", name: given}, spec: " HTTP "}"));
    const json_t *given = sim_create(
        "{kind: DataVolume, metadata: {namespace: " NS ", name: given}, spec: {storage: {" SIZED
        ", dataSourceRef: {apiGroup: " DC_KUBE_GROUP ", kind: Import, name: %s}}}}",
        sim_name(import));
    if (sim_is_calm())
        sim_await(has_condition(copy, "Bound", "False/CloneSourceNotBound",
                                "spec.storage has no size"));
    if (sim_is_calm())
        sim_await(has_condition(os, "Ready", "False/ImportInProgress", ""));
    sim_await(has_phase(sent, "UploadReady"));
    sim_send_upload(NS, sim_text("datavolume-%s", sim_uid(sent)), IMAGE);

    const json_t *const all[] = {disk, copy, of_datasource, sent, given};
    for (size_t i = 0; i < DC_LEN(all); i++) {
        sim_await(has_phase(all[i], "Succeeded"));
        assert_true(holds_content(claim_of(all[i]), IMAGE));
    }
    assert_int_equal(dc_json_quantity(claim_of(copy), "spec.resources.requests.storage"),
                     48 * DC_MIB);
    sim_await(sim_count(DC_KUBE_IMPORT, NS) == 1 &&
              sim_count(DC_KUBE_CLONE, NS) + sim_count(DC_KUBE_UPLOAD, NS) == 0);
    if (sim_is_calm()) {
        assert_true(has_note(copy, CDI "cloneType", "snapshot"));
        assert_int_equal(dc_json_int(sim_latest(sent), "status.restartCount"), 0);
    }
}

/* --- Invalid sources --- */

static void retries_a_missing_image(void)
{
    struct sim_source *source = sim_source(IMAGE);

    source->http_status = 404;
    const json_t *const both[] = {create_datavolume("sized", HTTP, SIZED),
                                  create_datavolume("unsized", HTTP, BLOCK)};
    for (size_t i = 0; i < DC_LEN(both); i++) {
        sim_within(PROMPTLY, has_condition(both[i], "Running", "False/Error",
                                           "Unable to connect to http data source: expected "
                                           "status code 200, got 404. Status: 404 Not Found"));
        assert_true(has_phase(both[i], "ImportInProgress"));
        assert_false(has_condition(both[i], "Running", "False/Error", "in Import"));
        await_event(both[i], "Error");
    }
    /* After 10, 30, 70, 150, 310 and 610 seconds. */
    sim_run_for(11 * SIM_MINUTE);
    for (size_t i = 0; sim_is_calm() && i < DC_LEN(both); i++)
        assert_int_equal(dc_json_int(sim_latest(both[i]), "status.restartCount"), 6);
    source->http_status = 0;
    sim_within(6 * SIM_MINUTE,
               has_phase(both[0], "Succeeded") && has_phase(both[1], "Succeeded"));
}

static void retries_with_released_agents(void)
{
    sim_use_released_agents();
    retries_a_missing_image();
}

static void wrong_checksum_is_final(void)
{
    struct sim_source *source = sim_source(IMAGE);

    source->wrong_checksum = true;
    const json_t *dv = create_datavolume("torn", HTTP, SIZED);
    sim_await(has_phase(dv, "Failed"));
    assert_true(has_condition(dv, "Running", "False/ChecksumError", "checksum mismatch"));
    await_event(dv, "ImportFailed");
    sim_settle();
    const unsigned fills = source->fills;
    sim_run_for(SIM_HOUR);
    assert_int_equal(source->fills, fills);
    assert_true(has_phase(dv, "Failed"));
}

static void waits_for_a_secret(void)
{
    const json_t *dv =
        create_datavolume("locked", "{http: {url: '" IMAGE "', secretRef: login}}", SIZED);

    sim_within(PROMPTLY, has_condition(dv, "Running", "False/Error", "Secret"));
    assert_true(has_phase(dv, "ImportScheduled"));
    sim_create("{kind: Secret, metadata: {namespace: " NS
               ", name: login}, data: {accessKeyId: YQ==, secretKey: Yg==}}");
    sim_await(has_phase(dv, "Succeeded"));
}

/* Kubernetes binds PVCs to Available PVs regardless of their data source. */
static void leaves_an_available_volume_alone(void)
{
    create_static_volume("static");
    const json_t *dv = create_datavolume("disk", BLANK, SIZED ", storageClassName: static");

    sim_settle();
    assert_null(dc_json_at(claim_of(dv), "spec.volumeName"));
    assert_true(has_phase(sim_get(DC_KUBE_PV, NULL, "static"), "Available"));
}

/* Up to version 0.6.0, the PVC had no selector. */
static const json_t *create_datavolume_without_selector(void)
{
    const json_t *dv = create_datavolume("disk", BLANK, SIZED ", storageClassName: static");

    sim_settle();
    sim_stop_controller();
    const json_t *claim = claim_of(dv);
    json_t *earlier = sim_keep(json_deep_copy(claim));

    sim_patch(claim, "{metadata: {finalizers: null}}");
    sim_delete(claim);
    sim_await(!claim_of(dv));
    sim_put(earlier, "spec.selector", NULL);
    sim_put(earlier, "metadata.resourceVersion", NULL);
    sim_put(earlier, "metadata.uid", NULL);
    sim_create_json(earlier);
    sim_start_controller(NULL);
    return dv;
}

static void fails_on_an_unpopulated_volume(void)
{
    create_static_volume("static");
    const json_t *dv = create_datavolume_without_selector();
    const json_t *datasource = create_datasource("os", OF_DISK);
    const json_t *copy = create_datavolume("copy", OF_DISK, SIZED);

    sim_await(has_phase(dv, "Failed"));
    await_event(dv, "ClaimBoundElsewhere");
    sim_await(has_condition(datasource, "Ready", "False/Failed", ""));
    sim_await(has_condition(copy, "Running", "False/Error", "was not populated"));
    await_event(copy, "CloneSourceNotBound");
    sim_delete(copy);

    /* The failure survives a restart and the loss of the Population. */
    sim_settle();
    sim_stop_controller();
    sim_each (population, DC_KUBE_POPULATION, NS)
        sim_delete(population);
    sim_start_controller(NULL);
    sim_settle();
    assert_true(has_phase(dv, "Failed"));
    assert_true(has_condition(datasource, "Ready", "False/Failed", ""));
    sim_patch(claim_of(dv),
              "{metadata: {annotations: {" DC_ANNOTATION_ACCEPT_VOLUME ": static}}}");
    sim_within(PROMPTLY, has_phase(dv, "Succeeded") &&
                             has_condition(datasource, "Ready", "True/Ready", ""));
}

static const json_t *create_checking(const char *name, const char *source, const char *storage)
{
    return sim_create("{kind: DataVolume, metadata: {namespace: " NS
                      ", name: %s, annotations: {" CDI
                      "storage.checkStaticVolume: 'true'}}, spec: {source: %s, storage: {%s}}}",
                      name, source, storage);
}

static void reserve_volume(const char *name, const char *size)
{
    sim_create("{kind: PersistentVolume, metadata: {name: %s}, spec: {storageClassName: "
               "replicated, " BLOCK ", capacity: {storage: %s}, claimRef: {namespace: " NS
               ", name: %s}, csi: {driver: " SIM_DRIVER ", volumeHandle: %s}}}",
               name, size, name, name);
    sim_set_content_at(name, "replica");
}

static void takes_a_volume_that_has_the_data(void)
{
    reserve_volume("imported", "1Gi");
    reserve_volume("cloned", "2Gi");
    reserve_volume("small", "1Mi");
    sim_settle();
    const json_t *const taken[] = {create_checking("imported", HTTP, SIZED),
                                   create_checking("cloned", "{pvc: {name: gone}}", "")};

    for (size_t i = 0; i < DC_LEN(taken); i++) {
        sim_await(has_phase(taken[i], "Succeeded"));
        assert_true(holds_content(claim_of(taken[i]), "replica") &&
                    sim_is_owned_by(claim_of(taken[i]), taken[i]));
    }
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_IMPORT) +
                         sim_requests(DC_KUBE_CREATE, DC_KUBE_CLONE),
                     0);

    const json_t *const filled[] = {create_checking("none", HTTP, SIZED),
                                    create_checking("small", HTTP, SIZED)};
    for (size_t i = 0; i < DC_LEN(filled); i++)
        sim_await(has_phase(filled[i], "Succeeded") &&
                  holds_content(claim_of(filled[i]), IMAGE));
}

/* --- Objects created in the wrong order --- */

const json_t *create_machine(const char *name, const char *source, const char *storage,
                             bool runs)
{
    return sim_create(
        "{kind: VirtualMachine, metadata: {namespace: " NS
        ", name: %s}, spec: {runStrategy: %s, "
        "dataVolumeTemplates: [{metadata: {name: %s}, spec: {source: %s, storage: {%s}}}], "
        "template: {spec: {domain: {devices: {}}, volumes: [{name: root, dataVolume: {name: "
        "%s}}]}}}}",
        name, runs ? "Always" : "Halted", name, source, storage, name);
}

const json_t *datavolume_of(const json_t *machine)
{
    return sim_get(DC_KUBE_DATAVOLUME, NS, sim_name(machine));
}

/* KubeVirt starts the first consumer pod only in the phase PendingPopulation. */
static void vm_is_created_before_its_image(void)
{
    const json_t *machine =
        create_machine("early", OF_DISK, SIZED ", storageClassName: late", false);

    sim_await(has_phase(datavolume_of(machine), "CloneScheduled"));
    prepare_disk("golden");
    sim_within(PROMPTLY, has_phase(datavolume_of(machine), "PendingPopulation"));
    sim_patch(machine, "{spec: {runStrategy: Always}}");
    sim_await(has_phase(datavolume_of(machine), "Succeeded"));
    assert_true(holds_content(claim_of(machine), "golden"));
}

/* KubeVirt needs the labels before it can create the VM that is the first consumer. */
static void clones_are_validated_without_a_consumer(void)
{
    static const char label[] = "instancetype.kubevirt.io/default-preference";

    sim_patch(claim_of(prepare_disk("first")), "{metadata: {labels: {%s: cirros}}}", label);
    const json_t *fits = create_datavolume("fits", OF_DISK, SIZED ", storageClassName: late");
    const json_t *small = create_datavolume(
        "small", OF_DISK,
        BLOCK ", storageClassName: late, resources: {requests: {storage: 1Mi}}");

    sim_within(PROMPTLY,
               has_phase(fits, "PendingPopulation") && dc_json_label(sim_latest(fits), label));
    sim_within(PROMPTLY, has_phase(small, "Failed"));
    await_event(small, "CloneValidationFailed");

    /* Their source waits for a consumer too. The second has no size, and so no PVC yet. */
    const char *of_fits = "{pvc: {name: fits}}";
    sim_patch(claim_of(fits), "{metadata: {labels: {%s: cirros}}}", label);
    const json_t *sized = create_datavolume("sized", of_fits, SIZED);
    const json_t *unsized = create_datavolume("unsized", of_fits, "");
    sim_within(PROMPTLY, dc_json_label(sim_latest(sized), label) &&
                             dc_json_label(sim_latest(unsized), label));
}

/* A PVC's modes cannot be changed later. */
static void waits_for_its_class(void)
{
    const json_t *dv = create_datavolume(
        "disk", BLANK, "storageClassName: new, resources: {requests: {storage: 1Gi}}");

    sim_within(PROMPTLY, has_condition(dv, "Bound", "False/ErrClaimNotValid", "StorageClass"));
    await_event(dv, "ErrClaimNotValid");
    sim_create(
        "{kind: StorageProfile, metadata: {name: new}, spec: {claimPropertySets: [{" BLOCK
        "}]}}");
    sim_settle();
    assert_null(claim_of(dv));
    sim_create("{kind: StorageClass, metadata: {name: new}, provisioner: " SIM_DRIVER "}");
    sim_within(PROMPTLY, claim_of(dv));
    assert_true(has_text(claim_of(dv), "spec.volumeMode", "Block"));
    sim_await(has_phase(dv, "Succeeded"));
}

/* GitOps tools apply the StorageClass, profile, driver and DataVolume in any order. */
static void waits_for_its_profile(void)
{
    sim_create("{kind: StorageClass, metadata: {name: new}, provisioner: new.example.org}");
    const json_t *dv = create_datavolume(
        "disk", BLANK, "storageClassName: new, resources: {requests: {storage: 1Gi}}");

    sim_within(PROMPTLY,
               has_condition(dv, "Bound", "False/ErrClaimNotValid", "StorageProfile new"));
    await_event(dv, "ErrClaimNotValid");
    sim_settle();
    assert_null(claim_of(dv));
    sim_patch(sim_get(DC_KUBE_STORAGEPROFILE, NULL, "new"),
              "{spec: {claimPropertySets: [{" BLOCK "}]}}");
    sim_within(PROMPTLY, claim_of(dv));
    assert_true(has_text(claim_of(dv), "spec.volumeMode", "Block"));
}

/* The API server has checked permissions only for the DataSource's namespace. */
static void datasource_in_another_namespace_needs_permission(void)
{
    create_datasource("os", "{pvc: {namespace: other, name: disk}}");
    const json_t *dv = sim_create(
        "{kind: DataVolume, metadata: {namespace: " NS
        ", name: led}, spec: {sourceRef: {kind: DataSource, name: os}, storage: {}}}");

    sim_within(PROMPTLY,
               has_condition(dv, "Bound", "False/DataSourceNotAllowed",
                             "insufficient permissions in clone source namespace other"));
    sim_create_filled_claim("other", "disk", "secret");
    sim_settle();
    assert_int_equal(sim_count(DC_KUBE_CLONE, NS) + sim_count(DC_KUBE_PVC, NS), 0);
}

/* Also through another DataSource, and including the image's labels. */
static void datasource_follows_its_source(void)
{
    const json_t *claim = sim_create_filled_claim(NS, "disk", "v1");
    const json_t *latest = create_datasource("latest", "{dataSource: {name: os}}");
    const json_t *os = create_datasource("os", OF_DISK);

    sim_patch(claim,
              "{metadata: {labels: {instancetype.kubevirt.io/default-preference: cirros}}}");
    sim_within(PROMPTLY, dc_json_label(sim_latest(latest),
                                       "instancetype.kubevirt.io/default-preference") &&
                             has_condition(latest, "Ready", "True/Ready", ""));
    assert_true(has_text(latest, "status.source.pvc.name", "disk"));
    sim_create_filled_claim(NS, "next", "v2");
    sim_settle();
    const char *moved = sim_text("%s", sim_timestamp());
    sim_patch(os, "{spec: {source: {pvc: {name: next}}}}");
    sim_await(has_text(os, "status.source.pvc.name", "next"));
    const json_t *ready = json_array_get(dc_json_at(sim_latest(os), "status.conditions"), 0);
    assert_true(strcmp(dc_json_text_or_empty(ready, "lastTransitionTime"), moved) >= 0);
    sim_patch(os, "{spec: {source: {pvc: null, snapshot: {name: none}}}}");
    sim_within(PROMPTLY, has_condition(latest, "Ready", "False/NotFound", ""));
    assert_true(has_text(latest, "status.source.snapshot.name", "none"));
    assert_null(dc_json_at(sim_latest(latest), "status.source.pvc"));
}

/* --- Settings --- */

static void configure(const char *spec)
{
    sim_await(sim_get(DC_KUBE_CDI, NULL, "cdi"));
    sim_patch(sim_get(DC_KUBE_CDI, NULL, "cdi"), "{spec: {%s}}", spec);
    sim_settle();
}

static void clone_gets_a_mode_of_its_profile(void)
{
    prepare_disk("first");
    const json_t *same = create_datavolume("same", OF_DISK, "");

    sim_await(claim_of(same));
    sim_patch(sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast"),
              "{spec: {claimPropertySets: [{volumeMode: Filesystem, accessModes: "
              "[ReadWriteOnce]}]}}");
    configure("config: {filesystemOverhead: {global: '1'}}");
    const json_t *other = create_datavolume("other", OF_DISK, "");
    sim_await(has_phase(other, "Succeeded"));
    assert_true(has_text(claim_of(same), "spec.volumeMode", "Block"));
    assert_true(has_text(claim_of(other), "spec.volumeMode", "Filesystem"));
    assert_int_equal(dc_json_quantity(claim_of(other), "spec.resources.requests.storage"),
                     2048 * DC_MIB);
}

/* For each PVC, whether its agent was asked to preallocate it. */
static json_t *allocated;

static bool note_allocation(struct sim_call *call)
{
    const Decant__V1alpha1__StartFillRequest *req = (const void *)call->request;

    if (strcmp(call->method, "StartFill") == 0 && req->volume)
        assert_true(dc_json_put(allocated, req->claim, json_boolean(req->preallocate)));
    return false;
}

static void preallocates_by_default(void)
{
    allocated = sim_keep(json_object());
    sim_serve_calls(note_allocation);
    configure("config: {preallocation: true}");
    prepare_disk("first");
    const json_t *copy = create_datavolume("copy", OF_DISK, SIZED);
    const json_t *sent = create_datavolume("sent", "{upload: {}}", SIZED);
    const json_t *thin = create_datavolume("thin", BLANK ", preallocation: false", SIZED);

    sim_await(has_phase(sent, "UploadReady"));
    sim_send_upload(NS, sim_text("datavolume-%s", sim_uid(sent)), IMAGE);
    sim_await(has_phase(copy, "Succeeded") && has_phase(sent, "Succeeded") &&
              has_phase(thin, "Succeeded"));
    assert_true(
        json_equal(allocated, sim_keep(json_pack("{sb sb sb sb}", NS "/disk", 1, NS "/copy", 1,
                                                 NS "/sent", 1, NS "/thin", 0))));
    assert_true(has_note(claim_of(copy), DC_ANNOTATION_CDI_PREALLOCATION, "true"));
    assert_true(has_note(claim_of(copy), CDI "storage.preallocation", "true"));
    assert_false(has_note(claim_of(thin), CDI "storage.preallocation", "true"));
}

static void clone_strategy_override_takes_precedence_over_the_profile(void)
{
    prepare_disk("first");
    const json_t *profile = sim_patch(sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast"),
                                      "{spec: {cloneStrategy: snapshot}}");

    configure("cloneStrategyOverride: copy");
    assert_true(has_condition(profile, "SettingsIgnored", "True/SettingsIgnored",
                              "spec.cloneStrategy has no effect"));
    const json_t *copied = create_datavolume("copied", OF_DISK, SIZED);
    sim_await(has_note(copied, CDI "cloneType", "copy"));

    sim_patch(profile, "{spec: {cloneStrategy: copy}}");
    configure("cloneStrategyOverride: csi-clone");
    const json_t *cloned = create_datavolume("cloned", OF_DISK, SIZED);
    sim_await(has_note(cloned, CDI "cloneType", "csi-clone"));

    configure("cloneStrategyOverride: null");
    assert_false(has_condition(profile, "SettingsIgnored", "True/SettingsIgnored", ""));
    sim_patch(profile, "{spec: {snapshotClass: none}}");
    sim_within(PROMPTLY, has_condition(profile, "SettingsIgnored", "True/SettingsIgnored",
                                       "spec.snapshotClass has no effect"));
}

static const char *class_of_next_snapshot(const char *clone)
{
    sim_settle();
    const json_t *dv = create_datavolume(clone, OF_DISK, SIZED), *snapshot;

    sim_await((snapshot = sim_next(DC_KUBE_SNAPSHOT, NULL, NULL)) != NULL);
    const char *class = sim_text("%s", text_at(snapshot, "spec.volumeSnapshotClassName"));
    sim_await(has_phase(dv, "Succeeded") && sim_count(DC_KUBE_SNAPSHOT, NULL) == 0);
    assert_true(holds_content(claim_of(dv), "first"));
    return class;
}

static void clones_by_the_class_of_the_profile(void)
{
    prepare_disk("first");
    sim_create("{kind: VolumeSnapshotClass, metadata: {name: other-pool}, driver: " SIM_DRIVER
               ", deletionPolicy: Delete, parameters: {a: b}}");
    sim_create("{kind: VolumeSnapshotClass, metadata: {name: foreign}, driver: other}");
    const json_t *profile = sim_patch(sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast"),
                                      "{spec: {snapshotClass: other-pool}}");

    assert_string_equal(class_of_next_snapshot("one"), "other-pool");
    sim_patch(profile, "{spec: {snapshotClass: foreign}}");
    assert_string_equal(class_of_next_snapshot("two"), "snapshots");
}

/* Follows the settings from the user's objects to the worker pod. */
static void settings_reach_the_worker(void)
{
    configure("workload: {tolerations: [{key: reserved, operator: Exists}]}, config: "
              "{imagePullSecrets: [{name: pull}], "
              "podResourceRequirements: {limits: {cpu: '3'}}}");
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_settle();
    create_datavolume("disk",
                      "{registry: {url: 'docker://r.example.org/a', pullMethod: node}}, "
                      "priorityClassName: high",
                      SIZED);
    sim_await(sim_count(DC_KUBE_POD, HIDDEN) == 1);
    sim_each (pod, DC_KUBE_POD, HIDDEN) {
        assert_true(has_text(pod, "spec.priorityClassName", "high"));
        assert_non_null(dc_json_find(dc_json_at(pod, "spec.tolerations"), "key", "reserved"));
        assert_non_null(dc_json_find(dc_json_at(pod, "spec.imagePullSecrets"), "name", "pull"));
        assert_true(dc_json_text_is(json_array_get(dc_json_at(pod, "spec.containers"), 0),
                                    "resources.limits.cpu", "3"));
    }
}

/* In this case, the image's labels come from its container. */
static void imports_an_image_that_only_the_node_can_pull(void)
{
    struct sim_source *source = sim_source("docker://r.example.org/a");

    sim_each (node, DC_KUBE_NODE, NULL) /* Otherwise the nodes could mount the image. */
        sim_patch_status(node, "{nodeInfo: {kubeletVersion: v1.36.0, containerRuntimeVersion: "
                               "'containerd://2.1.0'}}");
    source->http_status = 401;
    source->labels = "instancetype.kubevirt.io/default-preference=cirros\n" DC_PREFIX "a=b\n";
    sim_create_file("deploy/worker/podtemplate.yaml");
    const json_t *dv = create_datavolume(
        "disk", "{registry: {url: 'docker://r.example.org/a', pullMethod: node}}", SIZED);

    sim_await(sim_count(DC_KUBE_POD, HIDDEN) == 1);
    sim_each (pod, DC_KUBE_POD, HIDDEN)
        assert_non_null(
            dc_json_find(dc_json_at(pod, "spec.initContainers"), "name", "decant-image"));
    sim_await(has_phase(dv, "Succeeded"));
    assert_non_null(dc_json_label(claim_of(dv), "instancetype.kubevirt.io/default-preference"));
    assert_null(dc_json_label(claim_of(dv), DC_PREFIX "a"));
    assert_int_equal(sim_events(dv, "AccessDenied") + sim_events(claim_of(dv), "AccessDenied"),
                     0);
}

static void reports_unsupported_settings(void)
{
    sim_create(
        "{kind: StorageClass, metadata: {name: unknown}, provisioner: unknown.example.org}");
    const json_t *plain = prepare_disk("first");
    const json_t *dv =
        create_datavolume("other", BLANK ", priorityClassName: system-node-critical",
                          "storageClassName: unknown, resources: {requests: {storage: 1Gi}}");

    sim_settle();
    sim_create("{kind: CSIDriver, metadata: {name: unknown.example.org}, spec: {}}");
    await_event(dv, "SettingsIgnored");
    await_event(dv, "ModesAssumed");
    assert_int_equal(sim_events(plain, "SettingsIgnored") + sim_events(plain, "ModesAssumed"),
                     0);
}

/* --- Ownership of the PVC --- */

static void two_datavolumes_compete_for_one_pvc(void)
{
    const json_t *claim = guard_object(sim_create_filled_claim(NS, "taken", "theirs"));
    const json_t *dv = create_datavolume("taken", BLANK, SIZED);

    sim_within(PROMPTLY,
               has_condition(dv, "Bound", "False/ErrResourceExists", "allowClaimAdoption"));
    await_event(dv, "ErrResourceExists");
    sim_delete(dv);
    sim_settle();

    dv = create_datavolume("taken", BLANK, SIZED);
    sim_patch(dv, "{metadata: {annotations: {" CDI "allowClaimAdoption: 'true'}}}");
    sim_await(has_phase(dv, "Succeeded"));
    assert_true(sim_is_owned_by(sim_latest(claim), dv) && holds_content(claim, "theirs"));
}

/* An annotation overrides the feature gate. */
static void feature_gate_allows_pvc_adoption(void)
{
    sim_await(sim_get(DC_KUBE_CDI, NULL, "cdi"));
    sim_create_filled_claim(NS, "taken", "theirs");
    sim_create_filled_claim(NS, "refused", "theirs");
    const json_t *dv = create_datavolume("taken", BLANK, SIZED);
    const json_t *refuses =
        sim_patch(create_datavolume("refused", BLANK, SIZED),
                  "{metadata: {annotations: {" CDI "allowClaimAdoption: 'false'}}}");

    sim_await(has_condition(dv, "Bound", "False/ErrResourceExists", ""));
    sim_patch(sim_get(DC_KUBE_CDI, NULL, "cdi"),
              "{spec: {config: {featureGates: [DataVolumeClaimAdoption]}}}");
    sim_within(PROMPTLY, has_phase(dv, "Succeeded"));
    sim_settle();
    assert_true(holds_content(claim_of(dv), "theirs"));
    assert_true(has_condition(refuses, "Bound", "False/ErrResourceExists", ""));
}

static void claim_and_datavolume_are_deleted(void)
{
    const json_t *dv = prepare_disk("first"), *claim = claim_of(dv);

    sim_source(IMAGE)->content = "second";
    sim_delete(claim);
    sim_await(!sim_latest(claim) && holds_content(claim_of(dv), "second") &&
              has_phase(dv, "Succeeded"));
    sim_delete(dv);
    sim_await(!sim_latest(dv) && !claim_of(dv) && sim_count(DC_KUBE_PV, NULL) == 0);
}

#define MARKS                                                                       \
    "labels: {app: db, applyset.kubernetes.io/part-of: a, kapp.k14s.io/app: '1'}, " \
    "annotations: {argocd.argoproj.io/tracking-id: a}"

static bool has_marks(const json_t *object)
{
    const char *text = sim_dump(json_object_get(object, "metadata"));

    return strstr(text, "applyset") || strstr(text, "kapp") || strstr(text, "argocd");
}

static void check_marks(const struct sim_change *change)
{
    check_invariants(change);
    if (!change->before && strcmp(change->by, "controller") == 0)
        sim_require(!has_marks(change->after), "I15: %s would be pruned",
                    sim_name(change->after));
}

static void nothing_inherits_gitops_tracking_metadata(void)
{
    const json_t *dv =
        sim_create("{kind: DataVolume, metadata: {namespace: " NS ", name: disk, " MARKS
                   "}, spec: {source: " HTTP ", storage: {" SIZED "}}}");
    const json_t *cron = sim_create("{kind: DataImportCron, metadata: {namespace: " NS
                                    ", name: os, " MARKS "}, spec: {schedule: '', "
                                    "managedDataSource: os, template: {metadata: {" MARKS
                                    "}, spec: {source: " HTTP ", storage: {" SIZED "}}}}}");

    sim_await(has_phase(dv, "Succeeded") &&
              has_condition(cron, "UpToDate", "True/UpToDate", ""));
    sim_patch(claim_of(dv), "{metadata: {" MARKS "}}"); /* As version 0.2.0 created it. */
    sim_within(PROMPTLY, !has_marks(claim_of(dv)));
    assert_string_equal(dc_json_label(claim_of(dv), "app"), "db");

    /* An adopted PVC keeps its GitOps markers, because it is in the user's manifests. */
    sim_patch(sim_create_filled_claim(NS, "taken", "theirs"), "{metadata: {" MARKS "}}");
    dv = sim_patch(create_datavolume("taken", BLANK, SIZED),
                   "{metadata: {annotations: {" CDI "allowClaimAdoption: 'true'}}}");
    sim_await(has_phase(dv, "Succeeded"));
    sim_settle();
    assert_true(has_marks(claim_of(dv)));
}

static bool has_quota;

static bool refuse_claims(const struct sim_request *request, struct sim_reply *ret)
{
    if (!has_quota || request->verb != DC_KUBE_CREATE || request->kind != DC_KUBE_PVC)
        return false;
    *ret = sim_refusal(403, "Forbidden",
                       "persistentvolumeclaims \"late\" is forbidden: exceeded quota: none");
    return true;
}

static void waits_for_a_quota(void)
{
    has_quota = true;
    const json_t *dv = create_datavolume("late", BLANK, SIZED);

    sim_within(PROMPTLY,
               has_condition(dv, "Bound", "False/ErrExceededQuota", "exceeded quota"));
    assert_true(has_condition(dv, "Ready", "False/ErrExceededQuota", "exceeded quota"));
    await_event(dv, "ErrExceededQuota");
    sim_run_for(5 * SIM_MINUTE);
    assert_in_range(sim_requests(DC_KUBE_CREATE, DC_KUBE_PVC), 2, 50);
    has_quota = false;
    sim_within(SIM_MINUTE, has_phase(dv, "Succeeded"));
}

static bool fail_claims(const struct sim_request *request, struct sim_reply *ret)
{
    if (!refuse_claims(request, ret))
        return false;
    *ret = sim_refusal(500, "InternalError", "failed calling webhook");
    return true;
}

static void waits_for_a_webhook(void)
{
    has_quota = true;
    const json_t *dv = create_datavolume("late", BLANK, SIZED);

    sim_within(PROMPTLY,
               has_condition(dv, "Bound", "False/ErrClaimNotValid", "failed calling webhook"));
    has_quota = false;
    sim_within(SIM_MINUTE, has_phase(dv, "Succeeded"));
}

const struct sim_scenario datavolume_scenarios[] = {
    {SCENARIO(imports_an_image), .check = check_phases},
    {SCENARIO(populates_from_each_kind_of_source), .check = check_phases, .max_runs = 4,
     .certificates = true},
    {SCENARIO(retries_a_missing_image), .check = check_phases, .max_runs = 8},
    {SCENARIO(retries_with_released_agents), .max_runs = 1},
    {SCENARIO(wrong_checksum_is_final), .max_runs = 4},
    {SCENARIO(waits_for_a_secret), .max_runs = 1},
    {SCENARIO(leaves_an_available_volume_alone), .max_runs = 4},
    {SCENARIO(fails_on_an_unpopulated_volume), .max_runs = 8},
    {SCENARIO(takes_a_volume_that_has_the_data), .max_runs = 4},
    {SCENARIO(vm_is_created_before_its_image), .max_runs = 4},
    {SCENARIO(clones_are_validated_without_a_consumer), .max_runs = 1},
    {SCENARIO(clone_gets_a_mode_of_its_profile), .max_runs = 1, .certificates = true},
    {SCENARIO(waits_for_its_class), .max_runs = 2},
    {SCENARIO(waits_for_its_profile), .max_runs = 1},
    {SCENARIO(datasource_in_another_namespace_needs_permission), .max_runs = 1},
    {SCENARIO(datasource_follows_its_source), .max_runs = 8},
    {SCENARIO(preallocates_by_default), .max_runs = 1, .certificates = true},
    {SCENARIO(clone_strategy_override_takes_precedence_over_the_profile), .max_runs = 1,
     .certificates = true},
    {SCENARIO(clones_by_the_class_of_the_profile), .max_runs = 1},
    {SCENARIO(settings_reach_the_worker), .max_runs = 1, .certificates = true},
    {SCENARIO(imports_an_image_that_only_the_node_can_pull), .max_runs = 4,
     .certificates = true},
    {SCENARIO(reports_unsupported_settings), .max_runs = 1},
    {SCENARIO(two_datavolumes_compete_for_one_pvc), .max_runs = 8},
    {SCENARIO(feature_gate_allows_pvc_adoption), .max_runs = 1},
    {SCENARIO(claim_and_datavolume_are_deleted), .max_runs = 8},
    {SCENARIO(nothing_inherits_gitops_tracking_metadata), .check = check_marks, .max_runs = 1},
    {SCENARIO(waits_for_a_webhook), .serve = fail_claims, .max_runs = 1},
    {SCENARIO(waits_for_a_quota), .serve = refuse_claims, .max_runs = 2},
    {0},
};
