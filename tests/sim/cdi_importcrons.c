// SPDX-License-Identifier: Apache-2.0
/* cdi_importcrons.c - scenarios of DataImportCrons. All manage the DataSource "os", unless they say otherwise. */
#include <string.h>

#include "base/num.h"
#include "sim/cdi.h"

#define LABEL CDI "dataImportCron"

static const json_t *create_cron_in(const char *ns, const char *name, const char *source,
                                    const char *spec)
{
    return sim_create("{kind: DataImportCron, metadata: {namespace: %s, name: %s}, spec: {%s, "
                      "template: {spec: {source: %s, storage: {" SIZED "}}}}}",
                      ns, name, spec, source);
}

static const json_t *create_cron(const char *spec)
{
    return create_cron_in(NS, "cron", HTTP, spec);
}

static const json_t *get_datasource(void)
{
    return sim_get(DC_KUBE_DATASOURCE, NS, "os");
}

/* Returns the PVC or snapshot that the DataSource references, or NULL. */
const json_t *get_image(void)
{
    const char *claim = dc_json_str(get_datasource(), "spec.source.pvc.name");
    const char *snapshot = dc_json_str(get_datasource(), "spec.source.snapshot.name");

    return claim      ? sim_get(DC_KUBE_PVC, NS, claim)
           : snapshot ? sim_get(DC_KUBE_SNAPSHOT, NS, snapshot)
                      : NULL;
}

static bool is_up_to_date(const json_t *cron)
{
    return has_condition(cron, "UpToDate", "True/UpToDate", "");
}

/* Waits a second first, so that the request differs from the previous poll's. */
void ask_for_poll(const json_t *cron)
{
    sim_await(!sim_get(DC_KUBE_IMPORT, NS, sim_text("dataimportcron-%s", sim_uid(cron))) ||
              !is_up_to_date(cron));
    sim_run_for(SIM_SECOND);
    sim_patch(cron, "{metadata: {annotations: {" CDI "storage.import.nextCronTime: '%s'}}}",
              sim_timestamp());
}

const json_t *await_version(const json_t *cron, const char *version)
{
    sim_within(SIM_MINUTE, holds_content(get_image(), version) && is_up_to_date(cron));
    return get_image();
}

const json_t *publish_version(const json_t *cron, const char *version)
{
    sim_settle();
    sim_source(IMAGE)->content = version;
    ask_for_poll(cron);
    return await_version(cron, version);
}

/* Creates a DataImportCron whose first image contains "v1", without faults. */
const json_t *prepare_cron(const char *spec)
{
    sim_allow_faults(false);
    sim_source(IMAGE)->content = "v1";
    const json_t *cron = create_cron(spec);
    await_version(cron, "v1");
    sim_settle();
    sim_allow_faults(true);
    return cron;
}

static bool is_outdated_in_metrics(const json_t *cron)
{
    return strstr(sim_metrics(), sim_text("kubevirt_cdi_dataimportcron_outdated{ns=\"" NS
                                          "\",cron_name=\"%s\",pending=\"false\"} 1",
                                          sim_name(cron)));
}

/* The image that the DataSource references must always exist. */
void check_images(const struct sim_change *change)
{
    check_invariants(change);
    if (change->after && dc_json_at(change->before, "status.currentImports"))
        sim_require(dc_json_at(change->after, "status.currentImports"),
                    "status.currentImports has disappeared");
    if (dc_json_str(get_datasource(), "spec.source.pvc.name") ||
        dc_json_str(get_datasource(), "spec.source.snapshot.name"))
        sim_require(get_image() && !dc_json_is_deleting(get_image()),
                    "I15: the image that the DataSource names was deleted");
}

static bool is_write_of_cron(const struct sim_request *r)
{
    if (r->kind == DC_KUBE_DATAVOLUME || r->kind == DC_KUBE_IMPORT)
        return r->verb == DC_KUBE_CREATE || r->verb == DC_KUBE_DELETE;
    return r->kind == DC_KUBE_IMPORTCRON || r->kind == DC_KUBE_DATASOURCE;
}

/* --- Versions --- */

static void replaces_an_image(void)
{
    const json_t *cron = prepare_cron(ONCE ", importsToKeep: 1"), *first = get_image();
    const json_t *second = guard_object(publish_version(cron, "v2"));

    sim_await(!sim_latest(first) && sim_count(DC_KUBE_IMPORT, NS) == 0);
    assert_true(has_text(cron, "status.lastImportedPVC.name", sim_name(second)));
    sim_settle();
    if (sim_is_calm()) {
        assert_int_equal(sim_events(cron, "ImportStarted"), 2);
        assert_int_equal(sim_events(cron, "DataSourceUpdated"), 2);
        assert_int_equal(sim_events(cron, "ImageRemoved"), 1);
    }
    /* The DataSource and the image stay. */
    guard_object(get_datasource());
    sim_delete(cron);
    sim_settle();
}

static void collects_images_of_another_datasource(void)
{
    const json_t *cron = create_cron("schedule: '', managedDataSource: before");

    sim_await(is_up_to_date(cron));
    const json_t *old = sim_next(DC_KUBE_PVC, NS, NULL);
    sim_delete(cron);
    sim_settle();
    sim_delete(sim_get(DC_KUBE_DATASOURCE, NS, "before"));
    guard_object(await_version(create_cron(ONCE ", importsToKeep: 1"), IMAGE));
    sim_await(!sim_latest(old));
}

/* The least recently used image is deleted, which here is not the oldest. */
static void an_earlier_version_is_reused_when_it_returns(void)
{
    const json_t *cron = prepare_cron(ONCE ", importsToKeep: 2"),
                 *first = guard_object(get_image());
    const json_t *second = publish_version(cron, "v2");

    assert_string_equal(sim_uid(publish_version(cron, "v1")), sim_uid(first));
    publish_version(cron, "v3");
    sim_await(!sim_latest(second));
}

/* A new version appears every fourth day, and the server is down for two days. */
static void follows_a_schedule_for_weeks(void)
{
    const json_t *cron =
        prepare_cron("schedule: '0 2 * * *', managedDataSource: os, importsToKeep: 2");
    struct sim_source *source = sim_source(IMAGE);
    const char *current = "v1";

    for (unsigned day = 0; day < 21; day++) {
        const bool is_away = day == 9 || day == 10;
        const unsigned probes = source->probes;

        source->http_status = is_away ? 404 : 0;
        if (day % 4 == 1)
            source->content = sim_text("day-%u", day);
        sim_run_for(day * SIM_DAY + 2 * SIM_HOUR - SIM_SECOND - sim_now());
        if (day < 9 || day > 11)
            assert_int_equal(source->probes, probes);
        sim_run_for(2 * SIM_HOUR);
        current = is_away ? current : source->content;
        assert_true(holds_content(get_image(), current));
        assert_true(has_condition(cron, "UpToDate",
                                  is_away ? "False/PollFailed" : "True/UpToDate", ""));
        assert_int_equal(is_outdated_in_metrics(cron), is_away);
        assert_in_range(sim_count(DC_KUBE_PVC, NS), 1, 2);
        assert_true(source->probes > probes);
    }
    if (sim_is_calm())
        assert_int_equal(source->fills, 6);
}

/* The last poll is dated a year ahead. */
static void polls_although_the_last_poll_is_in_the_future(void)
{
    const json_t *cron = prepare_cron("schedule: '@hourly', managedDataSource: os");

    sim_source(IMAGE)->content = "v2";
    sim_patch_status(cron, "{lastExecutionTimestamp: '2027-01-05T00:00:00Z'}");
    sim_within(2 * SIM_HOUR, holds_content(get_image(), "v2"));
}

/* The file appears after the DataImportCron. Deleting the DataImportCron deletes its images. */
static void waits_for_a_source_that_appears_later(void)
{
    sim_source(IMAGE)->http_status = 404;
    const json_t *cron = create_cron(ONCE ", retentionPolicy: None");

    sim_within(PROMPTLY, has_condition(cron, "UpToDate", "False/NoDigest", " 404 "));
    if (sim_is_calm())
        sim_within(PROMPTLY, sim_events(cron, "PollFailed") == 1);
    sim_source(IMAGE)->http_status = 0;
    ask_for_poll(cron);
    await_version(cron, IMAGE);
    sim_delete(cron);
    sim_await(!get_datasource() && sim_count(DC_KUBE_PVC, NS) == 0);
}

/* The change takes effect at once, although no poll is due. */
static void profile_asks_for_snapshots(void)
{
    const json_t *cron = prepare_cron(ONCE ", importsToKeep: 1"), *claim = get_image();

    sim_patch(sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast"),
              "{spec: {dataImportCronSourceFormat: snapshot}}");
    sim_within(SIM_MINUTE, !sim_latest(claim));
    const json_t *first = await_version(cron, "v1");
    assert_int_equal(sim_kind(first), DC_KUBE_SNAPSHOT);
    assert_true(has_text(cron, "status.sourceFormat", "snapshot"));
    publish_version(cron, "v2");
    sim_await(!sim_latest(first) && sim_count(DC_KUBE_PVC, NS) == 0);

    const json_t *dv = sim_create(
        "{kind: DataVolume, metadata: {namespace: " NS
        ", name: boot}, spec: {sourceRef: {kind: DataSource, name: os}, storage: {}}}");
    sim_await(has_phase(dv, "Succeeded"));
    assert_true(holds_content(claim_of(dv), "v2"));
    guard_object(get_image());
    sim_delete(cron);
    sim_settle();
}

static void snapshot_may_need_its_volume(void)
{
    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"),
              "{metadata: {annotations: {" SIM_SNAPSHOTS_OUTLIVE ": null}}}");
    const json_t *cron = prepare_cron(ONCE ", importsToKeep: 1"), *claim = get_image();

    sim_patch(sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast"),
              "{spec: {dataImportCronSourceFormat: snapshot}}");
    sim_await(sim_kind(get_image()) == DC_KUBE_SNAPSHOT);
    sim_settle();
    assert_non_null(sim_latest(claim));

    const json_t *snapshot = get_image();
    publish_version(cron, "v2");
    sim_await(!sim_latest(claim));
    assert_null(sim_latest(snapshot));
}

static void class_gets_another_driver(void)
{
    const json_t *class = sim_get(DC_KUBE_STORAGECLASS, NULL, "fast");

    sim_patch(class, "{metadata: {annotations: {" SIM_SNAPSHOTS_OUTLIVE ": null}}}");
    prepare_cron(ONCE);
    guard_object(get_image());
    sim_patch(sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast"),
              "{spec: {dataImportCronSourceFormat: snapshot}}");
    sim_await(sim_kind(get_image()) == DC_KUBE_SNAPSHOT);
    sim_stop_controller();
    sim_delete(class);
    sim_create("{kind: StorageClass, provisioner: ebs.csi.aws.com, "
               "metadata: {name: fast, annotations: {" SIM_SNAPSHOTS_OUTLIVE ": 'true'}}}");
    sim_start_controller(NULL);
    sim_settle();
    assert_int_equal(sim_count(DC_KUBE_DATAVOLUME, NS), 1);
}

static void profile_switches_back_from_snapshots_to_pvcs(void)
{
    const json_t *cron = prepare_cron(ONCE), *claim = get_image();
    const json_t *profile = sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast");

    sim_allow_faults(false);
    sim_patch(profile, "{spec: {dataImportCronSourceFormat: snapshot}}");
    sim_await(!sim_latest(claim));
    sim_settle();
    sim_allow_faults(true);
    const json_t *snapshot = get_image();
    const json_t *pin = sim_create("{kind: DataSource, metadata: {namespace: " NS
                                   ", name: pin}, spec: {source: {snapshot: {name: %s}}}}",
                                   sim_name(snapshot));

    sim_source(IMAGE)->http_status = 404;
    sim_patch(profile, "{spec: {dataImportCronSourceFormat: pvc}}");
    sim_await(sim_kind(get_image()) == DC_KUBE_PVC);
    assert_string_equal(sim_name(guard_object(await_version(cron, "v1"))), sim_name(snapshot));
    sim_settle();
    assert_false(!sim_latest(snapshot) || dc_json_is_deleting(sim_latest(snapshot)));
    sim_delete(pin);
    sim_await(!sim_latest(snapshot));
    assert_true(has_text(cron, "status.sourceFormat", "pvc"));
}

static void snapshots_are_deleted_with_their_cron(void)
{
    sim_create_filled_claim(NS, "disk", "v1");
    sim_await(sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast"));
    sim_patch(sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast"),
              "{spec: {dataImportCronSourceFormat: snapshot}}");
    const json_t *cron =
        create_cron_in(NS, "cron", "{pvc: {name: disk}}", ONCE ", retentionPolicy: None");

    sim_await(dc_json_at(get_datasource(), "spec.source.snapshot") &&
              sim_count(DC_KUBE_PVC, NS) == 1);
    await_version(cron, "v1");
    sim_delete(cron);
    sim_await(sim_count(DC_KUBE_SNAPSHOT, NS) == 0);
}

/* --- What must not be deleted --- */

static const json_t *create_labelled_claim(const char *name, const json_t *annotations)
{
    return sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
                      ", name: %s, labels: {" LABEL ": cron}, annotations: %s}, spec: {" SIZED
                      "}}",
                      name, sim_dump(annotations));
}

/*
 * Earlier releases of CDI kept only an image's PVC. A restore copies its label and annotations.
 */
static void copies_of_an_image_are_not_collected(void)
{
    const json_t *cron = prepare_cron(ONCE ", importsToKeep: 1");
    const char *digest =
        dc_json_annotation(get_image(), CDI "storage.import.sourceDesiredDigest");

    guard_object(create_labelled_claim(
        "restored", sim_yaml("{" CDI "storage.import.sourceDesiredDigest: '%s'}", digest)));
    const json_t *alone = create_labelled_claim("alone", sim_yaml("{}"));
    sim_await(!sim_latest(alone));

    /* A PVC that a VM has taken over is not collected either. */
    const json_t *owner =
        sim_create("{kind: ConfigMap, metadata: {namespace: " NS ", name: machine}}");
    sim_patch(guard_object(sim_get(DC_KUBE_DATAVOLUME, NS, sim_name(get_image()))),
              "{metadata: {ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: machine, "
              "uid: %s}]}}",
              sim_uid(owner));
    publish_version(cron, "v2");
    sim_settle();
}

/* The outdated image stays while `holder` exists, and is deleted right after it. */
static void expect_image_held_by(const json_t *cron, const json_t *holder, const char *next)
{
    const json_t *image = get_image();

    publish_version(cron, next);
    sim_settle();
    assert_true(has_phase(image, "Bound") && !dc_json_is_deleting(sim_latest(image)));
    sim_delete(holder);
    sim_within(10 * SIM_SECOND, !sim_latest(image));
}

static void needed_images_stay(void)
{
    const json_t *cron = prepare_cron(ONCE ", importsToKeep: 1");

    expect_image_held_by(cron,
                         sim_create("{kind: DataSource, metadata: {namespace: other, name: "
                                    "os}, spec: {source: {pvc: {namespace: " NS
                                    ", name: %s}}}}",
                                    sim_name(get_image())),
                         "v2");
    /* It has no Clone while it waits for its StorageClass. */
    expect_image_held_by(cron,
                         create_datavolume("waits",
                                           sim_text("{pvc: {name: %s}}", sim_name(get_image())),
                                           "storageClassName: none"),
                         "v3");
    expect_image_held_by(cron,
                         sim_create("{kind: DataVolume, metadata: {namespace: " NS
                                    ", name: boot}, spec: {sourceRef: {kind: DataSource, name: "
                                    "os}, storage: {storageClassName: late}}}"),
                         "v4");
}

/*
 * The DataSource is empty, the new version cannot be imported, and no old version is to be
 * kept.
 */
static void last_good_image_stays(void)
{
    const json_t *cron = prepare_cron(ONCE ", importsToKeep: 0");

    guard_object(get_image());
    sim_source(IMAGE)->content = "v2";
    sim_source(IMAGE)->wrong_checksum = true;
    ask_for_poll(cron);
    sim_await(has_condition(cron, "Progressing", "False/ImportFailed", "checksum"));
    sim_delete(get_datasource());
    sim_settle();
    assert_null(get_image());
}

/* As after a restore, the DataVolume has no status, and its PVC does not exist yet. */
static void restored_image_stays(void)
{
    prepare_cron(ONCE);
    guard_object(sim_create("{kind: DataVolume, metadata: {namespace: " NS
                            ", name: os-0123456789ab, labels: {" LABEL ": cron}, "
                            "annotations: {" CDI
                            "storage.prePopulated: os-0123456789ab}}, spec: {source: " HTTP
                            ", storage: {" SIZED "}}}"));
    sim_settle();
}

static void restored_snapshot_stays(void)
{
    prepare_cron(ONCE);
    sim_pause(&sim_snapshotter, true);
    const json_t *snapshot = sim_create("{kind: VolumeSnapshot, metadata: {namespace: " NS
                                        ", name: os-0123456789ab, labels: {" LABEL ": cron}}, "
                                        "spec: {source: {volumeSnapshotContentName: late}}}");

    sim_patch_status(snapshot,
                     "{status: {error: {message: 'VolumeSnapshotContent is missing'}}}");
    sim_settle();
    assert_true(dc_json_at(sim_latest(snapshot), "status.error") &&
                !dc_json_is_deleting(sim_latest(snapshot)));
}

/* The controller's cache still shows a label that was just removed. */
static void label_is_removed_just_before_the_update(void)
{
    const json_t *cron = prepare_cron(ONCE ", importsToKeep: 1");
    const json_t *pin = sim_create("{kind: DataSource, metadata: {namespace: " NS
                                   ", name: pin}, spec: {source: {pvc: {name: %s}}}}",
                                   sim_name(get_image()));
    const json_t *first = guard_object(sim_get(DC_KUBE_DATAVOLUME, NS, sim_name(get_image())));

    publish_version(cron, "v2");
    sim_settle();
    sim_hold_watches(DC_KUBE_DATAVOLUME, true);
    sim_patch(first, "{metadata: {labels: {" LABEL ": null}}}");
    sim_delete(pin);
    sim_run_for(10 * SIM_SECOND);
    sim_hold_watches(DC_KUBE_DATAVOLUME, false);
    sim_settle();
}

/* Requests the version whose image is named "os-000000000000". */
static void ask_for_zeros(const json_t *cron)
{
    sim_patch(cron,
              "{metadata: {annotations: {" CDI
              "storage.import.sourceDesiredDigest: 'sha256:%064d'}}}",
              0);
}

static void image_was_never_populated(void)
{
    const json_t *cron = prepare_cron(ONCE);

    create_static_volume("fast");
    const json_t *claim =
        sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: " NS
                   ", name: os-000000000000, labels: {" LABEL ": cron}}, "
                   "spec: {" SIZED ", volumeName: static, dataSourceRef: "
                   "{apiGroup: " DC_KUBE_GROUP ", kind: Import, name: gone}}}");
    sim_await(has_phase(claim, "Bound"));
    ask_for_zeros(cron);
    sim_within(PROMPTLY,
               has_condition(cron, "Progressing", "False/ImportFailed", "was not populated"));
    assert_true(holds_content(get_image(), "v1"));
}

/* The snapshot with this name belongs to an earlier DataVolume, and has other data. */
static void datavolume_is_newer_than_the_snapshot(void)
{
    const json_t *cron = prepare_cron(ONCE), *claim = get_image();

    sim_patch(sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast"),
              "{spec: {dataImportCronSourceFormat: snapshot}}");
    sim_await(!sim_latest(claim));
    sim_settle();
    guard_object(sim_create("{kind: DataVolume, metadata: {namespace: " NS
                            ", name: %s, labels: {" LABEL
                            ": %s}}, spec: {source: {blank: {}}, storage: {" SIZED "}}}",
                            sim_name(claim), sim_name(cron)));
    sim_settle();
}

static void claim_has_the_name_of_an_image(void)
{
    const json_t *cron = prepare_cron(ONCE);
    const json_t *claim =
        guard_object(sim_create_filled_claim(NS, "os-000000000000", "theirs"));

    ask_for_zeros(cron);
    /* With a stale cache, the conflict is detected only by the DataVolume. */
    sim_within(PROMPTLY,
               has_condition(cron, "UpToDate", "False/Outdated",
                             "PVC os-000000000000 exists and has no label") ||
                   (!sim_is_calm() && sim_get(DC_KUBE_DATAVOLUME, NS, sim_name(claim))));
    sim_settle();
    sim_require_if_calm(!sim_get(DC_KUBE_DATAVOLUME, NS, sim_name(claim)));
    assert_null(dc_json_at(sim_latest(claim), "metadata.ownerReferences"));
    assert_true(holds_content(get_image(), "v1"));
}

/* --- Competing DataImportCrons --- */

static void two_crons_compete_for_one_datasource(void)
{
    const json_t *const both[] = {
        create_cron_in(NS, "a", HTTP, ONCE),
        create_cron_in(NS, "b", "{http: {url: '" IMAGE ".b'}}", ONCE)};

    sim_await(get_image());
    const size_t winner = strcmp(dc_json_label(get_datasource(), LABEL), "b") == 0;
    await_version(both[winner], winner ? IMAGE ".b" : IMAGE);
    sim_await(
        has_condition(both[!winner], "UpToDate", "False/ErrDataSourceAlreadyManaged", ""));
    sim_delete(both[winner]);
    await_version(both[!winner], winner ? IMAGE : IMAGE ".b");
}

static void crons_share_a_poll(void)
{
    const json_t *crons[4];

    sim_source(IMAGE)->http_status = 404;
    for (unsigned i = 0; i < 4; i++)
        crons[i] = create_cron_in(i < 2 ? NS : "other", sim_text("c%u", i), HTTP,
                                  sim_text("schedule: '', managedDataSource: os%u", i));
    for (unsigned i = 0; i < 4; i++)
        sim_within(PROMPTLY, has_condition(crons[i], "UpToDate", "False/NoDigest", " 404 "));
    if (sim_is_calm())
        assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_IMPORT), 1);
    sim_source(IMAGE)->http_status = 0;
    for (unsigned i = 0; i < 4; i++)
        sim_within(15 * SIM_MINUTE, is_up_to_date(crons[i]));
}

/* --- Failures are always reported --- */

static void an_unanswered_poll_is_reported(void)
{
    static const char *const args[] = {"--disable-controller", "claims", NULL};
    const json_t *cron = prepare_cron("schedule: '@yearly', managedDataSource: os");

    sim_allow_faults(false);
    sim_stop_controller();
    sim_start_controller(args);
    ask_for_poll(cron);
    sim_run_for(59 * SIM_MINUTE);
    assert_true(is_up_to_date(cron));
    sim_within(12 * SIM_MINUTE,
               has_condition(cron, "UpToDate", "False/PollFailed", "is overdue by an hour"));
    sim_stop_controller();
    sim_start_controller(NULL);
    sim_await(is_up_to_date(cron));
}

static int refused_kind;

static bool refuse_kind(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->kind != refused_kind || request->subresource ||
        (request->verb != DC_KUBE_CREATE && request->verb != DC_KUBE_MERGE_PATCH))
        return false;
    *ret = sim_refusal(403, "Forbidden", "denied by a policy");
    return true;
}

static void reports_rejected_writes(void)
{
    refused_kind = SIM_KINDS;
    const json_t *cron = prepare_cron(ONCE);

    refused_kind = DC_KUBE_DATAVOLUME;
    sim_source(IMAGE)->content = "v2";
    ask_for_poll(cron);
    sim_await(has_condition(cron, "UpToDate", "False/Outdated", "denied by a policy"));
    if (sim_is_calm())
        sim_within(PROMPTLY, sim_events(cron, "ImportRefused") == 1);
    refused_kind = DC_KUBE_DATASOURCE;
    sim_await(has_condition(cron, "UpToDate", "False/Outdated",
                            "DataSource os cannot be updated to reference"));
    refused_kind = SIM_KINDS;
    await_version(cron, "v2");
}

static void reports_a_digest_that_cannot_be_recorded(void)
{
    refused_kind = SIM_KINDS;
    const json_t *cron = prepare_cron(ONCE);

    refused_kind = DC_KUBE_IMPORTCRON;
    sim_source(IMAGE)->content = "v2";
    ask_for_poll(cron);
    sim_await(has_condition(cron, "UpToDate", "False/Outdated", "denied by a policy"));
    refused_kind = SIM_KINDS;
    await_version(cron, "v2");
}

static bool refuse_delete(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->kind != refused_kind || request->verb != DC_KUBE_DELETE)
        return false;
    *ret = sim_refusal(403, "Forbidden", "denied by a policy");
    return true;
}

/* An Import or old image that cannot be deleted does not block the new version. */
static void rejected_deletions_do_not_block_a_new_version(void)
{
    refused_kind = SIM_KINDS;
    const json_t *cron = prepare_cron(ONCE ", importsToKeep: 1"), *first = get_image();

    refused_kind = DC_KUBE_IMPORT;
    sim_source(IMAGE)->content = "v2";
    ask_for_poll(cron);
    sim_await(sim_count(DC_KUBE_DATAVOLUME, NS) == 2);
    refused_kind = DC_KUBE_DATAVOLUME;
    await_version(cron, "v2");
    sim_await(has_condition(cron, "UpToDate", "True/UpToDate", "cannot be deleted"));
    refused_kind = SIM_KINDS;
    sim_await(!sim_latest(first) &&
              !has_condition(cron, "UpToDate", "True/UpToDate", "cannot be deleted"));
}

static void reports_invalid_specs(void)
{
    const json_t *never = create_cron("schedule: '0 0 30 2 *', managedDataSource: os");
    const json_t *stream = create_cron_in(NS, "stream", "{registry: {imageStream: 'a:1'}}",
                                          "schedule: '', managedDataSource: stream");

    sim_within(PROMPTLY, has_condition(stream, "UpToDate", "False/UnsupportedSource", ""));
    sim_await(get_image());
    assert_true(has_condition(never, "UpToDate", "False/InvalidSchedule",
                              "a date that does not exist"));
    assert_true(is_outdated_in_metrics(never));
    sim_delete(never);
    sim_settle();
    assert_false(is_outdated_in_metrics(never));
}

static void reports_settings_without_effect(void)
{
    const json_t *cron =
        create_cron_in(NS, "cron", "{registry: {imageStream: a, secret: login}}",
                       ONCE ", serviceAccountName: a, keep: 2");
    static const char *const named[] = {"spec.serviceAccountName has", "spec.keep has",
                                        "spec.template.spec.source.registry.secret has"};

    for (size_t i = 0; i < DC_LEN(named); i++)
        sim_within(PROMPTLY,
                   has_condition(cron, "SettingsIgnored", "True/SettingsIgnored", named[i]));
}

static void images_follow_the_settings_of_the_profile(void)
{
    sim_create("{kind: VolumeSnapshotClass, metadata: {name: images}, driver: " SIM_DRIVER
               ", deletionPolicy: Delete}");
    sim_await(sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast"));
    const json_t *profile = sim_patch(
        sim_get(DC_KUBE_STORAGEPROFILE, NULL, "fast"),
        "{metadata: {annotations: {" CDI "snapshotClassForDataImportCron: images, " CDI
        "useReadWriteOnceForDataImportCron: 'true'}}, spec: {claimPropertySets: [{volumeMode: "
        "Block, accessModes: [ReadWriteMany]}]}}");
    sim_settle();
    const json_t *cron =
        sim_create("{kind: DataImportCron, metadata: {namespace: " NS
                   ", name: cron}, spec: {" ONCE ", template: {spec: {source: " HTTP
                   ", storage: {resources: {requests: {storage: 1Gi}}}}}}}");
    const json_t *modes = dc_json_at(await_version(cron, IMAGE), "spec.accessModes");

    assert_string_equal(json_string_value(json_array_get(modes, 0)), "ReadWriteOnce");
    assert_false(has_condition(cron, "SettingsIgnored", "True/SettingsIgnored", ""));
    sim_patch(profile, "{spec: {dataImportCronSourceFormat: snapshot}}");
    sim_await(has_text(get_image(), "spec.volumeSnapshotClassName", "images"));
    assert_false(has_text(profile, "status.snapshotClass", "images"));
}

/*
 * This holds even if no admission policy checked the DataImportCron. A quota must not cause a
 * hot loop of checks.
 */
static void source_in_another_namespace_needs_permission(void)
{
    refused_kind = DC_KUBE_DATAVOLUME;
    sim_create_filled_claim("golden", "disk", "v1");
    const json_t *cron =
        create_cron_in(NS, "cron", "{pvc: {namespace: golden, name: disk}}", ONCE);

    sim_within(PROMPTLY, has_condition(cron, "UpToDate", "False/Outdated",
                                       "insufficient permissions in clone source namespace "
                                       "golden: ServiceAccount default needs"));
    sim_run_for(5 * SIM_MINUTE);
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_DATAVOLUME), 0);
    sim_create("{kind: Role, metadata: {namespace: golden, name: clone}, rules: [{apiGroups: "
               "[cdi.kubevirt.io], resources: [datavolumes/source], verbs: [create]}]}\n---\n"
               "{kind: RoleBinding, metadata: {namespace: golden, name: clone}, roleRef: "
               "{apiGroup: rbac.authorization.k8s.io, kind: Role, name: clone}, "
               "subjects: [{kind: ServiceAccount, namespace: " NS ", name: default}]}");
    sim_within(SIM_MINUTE,
               has_condition(cron, "UpToDate", "False/Outdated", "denied by a policy"));
    sim_run_for(5 * SIM_MINUTE);
    assert_in_range(sim_requests(DC_KUBE_CREATE, DC_KUBE_DATAVOLUME), 2, 50);
    refused_kind = SIM_KINDS;
    sim_within(SIM_MINUTE, sim_count(DC_KUBE_DATAVOLUME, NS) == 1);
}

const struct sim_scenario cron_scenarios[] = {
    {SCENARIO(replaces_an_image), .check = check_images, .explores = is_write_of_cron},
    {SCENARIO(collects_images_of_another_datasource), .max_runs = 1},
    {SCENARIO(an_earlier_version_is_reused_when_it_returns), .check = check_images,
     .max_runs = 4},
    {SCENARIO(follows_a_schedule_for_weeks), .check = check_images, .max_runs = 2},
    {SCENARIO(polls_although_the_last_poll_is_in_the_future), .max_runs = 1},
    {SCENARIO(waits_for_a_source_that_appears_later), .max_runs = 4},
    {SCENARIO(profile_asks_for_snapshots), .check = check_images, .max_runs = 8},
    {SCENARIO(profile_switches_back_from_snapshots_to_pvcs), .check = check_images,
     .max_runs = 4},
    {SCENARIO(snapshot_may_need_its_volume), .check = check_images, .max_runs = 1},
    {SCENARIO(snapshots_are_deleted_with_their_cron), .max_runs = 2},
    {SCENARIO(copies_of_an_image_are_not_collected), .check = check_images, .max_runs = 2},
    {SCENARIO(needed_images_stay), .check = check_images, .max_runs = 4},
    {SCENARIO(last_good_image_stays), .max_runs = 2},
    {SCENARIO(restored_image_stays), .max_runs = 1},
    {SCENARIO(restored_snapshot_stays), .max_runs = 1},
    {SCENARIO(class_gets_another_driver), .max_runs = 1},
    {SCENARIO(label_is_removed_just_before_the_update), .max_runs = 1},
    {SCENARIO(image_was_never_populated), .max_runs = 1},
    {SCENARIO(datavolume_is_newer_than_the_snapshot), .max_runs = 1},
    {SCENARIO(claim_has_the_name_of_an_image), .max_runs = 1},
    {SCENARIO(two_crons_compete_for_one_datasource), .check = check_images, .max_runs = 8},
    {SCENARIO(crons_share_a_poll), .max_runs = 4},
    {SCENARIO(an_unanswered_poll_is_reported), .max_runs = 1},
    {SCENARIO(reports_rejected_writes), .serve = refuse_kind, .max_runs = 2},
    {SCENARIO(reports_a_digest_that_cannot_be_recorded), .serve = refuse_kind, .max_runs = 2},
    {SCENARIO(rejected_deletions_do_not_block_a_new_version), .serve = refuse_delete,
     .max_runs = 2},
    {SCENARIO(reports_invalid_specs), .max_runs = 1},
    {SCENARIO(reports_settings_without_effect), .max_runs = 1},
    {SCENARIO(images_follow_the_settings_of_the_profile), .max_runs = 1},
    {SCENARIO(source_in_another_namespace_needs_permission), .serve = refuse_kind,
     .max_runs = 2},
    {0},
};
