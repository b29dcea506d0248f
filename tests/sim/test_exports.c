// SPDX-License-Identifier: Apache-2.0
/*
 * test_exports.c - VolumeExports and VirtualMachineExports: downloads, pushes, and scheduled
 * backups.
 */
#include "claims/controller.h"
#include "exports/controller.h"
#include "restores/restores.h"
#include "runtime/names.h"
#include "sim/exports_application.h"
#include "sim/exports_catalogue.h"
#include "sim/exports_drills.h"
#include "sim/exports_fixture.h"
#include "sim/exports_long_transfers.h"
#include "vmexports/controller.h"

#define CLAIM  "PersistentVolumeClaim"
#define HIDDEN "decant-volumes"
#define ROLE   "--clusterrole=decant-exports"

static const json_t *get_server(const json_t *export)
{
    return json_array_get(dc_json_at(sim_latest(export), "status.servers"), 0);
}

static int64_t get_generation(const json_t *export)
{
    return dc_json_int(get_server(export), "generation");
}

static bool is_text(const char *text, const char *expected)
{
    return text && strcmp(text, expected) == 0;
}

static bool serves(const json_t *export, const char *content)
{
    return export_is(export, "Ready", "Ready") &&
           is_text(sim_served(dc_json_str(get_server(export), "id")), content);
}

static const json_t *run_writer(const char *claim)
{
    return sim_create("{kind: Pod, metadata: {namespace: shop, name: writer}, spec: {nodeName: "
                      "node-2, terminationGracePeriodSeconds: 0, "
                      "containers: [{name: c, image: c}], volumes: [{name: v, "
                      "persistentVolumeClaim: {claimName: %s}}]}}",
                      claim);
}

/* With CDI's API installed, Decant could create PVCs in every namespace. */
static void uninstall_cdi(void)
{
    sim_delete(sim_get(SIM_CLUSTERROLEBINDING, NULL, "decant-datavolumes"));
}

/* --- Downloads --- */

static void serves_a_claim(void)
{
    const json_t *export = create_export("shop", "out", CLAIM, "disk", "ttlDuration: 30m");

    sim_within(2 * SIM_SECOND, export_is(export, "Pending", "SourceNotFound"));
    const json_t *claim = sim_create_filled_claim("shop", "disk", "monday");
    sim_within(5 * SIM_SECOND, serves(export, "monday"));
    const json_t *secret = sim_get(DC_KUBE_SECRET, "shop",
                                   dc_json_str(sim_latest(export), "status.tokenSecretRef"));
    assert_true(sim_is_owned_by(secret, export));
    assert_string_equal(dc_json_label(secret, "velero.io/exclude-from-backup"), "true");
    assert_int_equal(strlen(dc_json_str(secret, "data.token")),
                     56); /* 40 characters, in base64 */

    const json_t *writer = run_writer("disk");
    sim_within(2 * SIM_SECOND, export_is(export, "Pending", "SourceInUse"));
    assert_null(dc_json_at(sim_latest(export), "status.links"));
    sim_await(sim_attached_exports() == 0);
    sim_set_content(claim, "tuesday");
    delete_and_await(writer);
    sim_await(serves(export, "tuesday"));

    sim_await(export_is(export, "Terminated", "Expired") && sim_attached_exports() == 0);
    assert_true(sim_now() >= 30 * SIM_MINUTE);
    sim_within(SIM_HOUR + SIM_SECOND, !sim_latest(export));
    sim_await(!sim_latest(secret));
}

/* The pod exits before a reconcile sees it. */
static void notices_a_pod_that_writes_to_the_volume(void)
{
    const json_t *claim = sim_create_filled_claim("shop", "disk", "monday");
    const json_t *export = create_export("shop", "out", CLAIM, "disk", "");

    sim_await(serves(export, "monday"));
    sim_run_for(SIM_MINUTE);
    sim_hold_watches(DC_KUBE_POD, true);
    const json_t *writer = run_writer("disk");
    sim_set_content(claim, "tuesday");
    delete_and_await(writer);
    sim_hold_watches(DC_KUBE_POD, false);
    sim_await(serves(export, "tuesday"));
}

static void waits_for_its_token(void)
{
    sim_create_filled_claim("shop", "disk", "monday");
    const json_t *export = create_export("shop", "out", CLAIM, "disk", "tokenSecretRef: own");

    sim_within(2 * SIM_SECOND, export_is(export, "Pending", "TokenNotFound"));
    const json_t *secret = sim_create(
        "{kind: Secret, metadata: {namespace: shop, name: own}, data: {token: Cg==}}");
    sim_within(3 * SIM_SECOND, export_is(export, "Pending", "TokenEmpty"));
    sim_patch(secret, "{data: {token: b25l}}");
    sim_await(serves(export, "monday"));

    const int64_t generation = get_generation(export);
    sim_patch(secret, "{data: {token: dHdv}}");
    sim_within(SIM_MINUTE, serves(export, "monday") && get_generation(export) > generation);
    sim_delete(export);
    sim_within(SIM_SECOND, sim_attached_exports() == 0);
}

static void serves_a_snapshot(void)
{
    const json_t *claim = sim_create_filled_claim("shop", "disk", "monday");
    const json_t *export = create_export("shop", "out", "VolumeSnapshot", "before", "");

    uninstall_cdi();
    sim_within(2 * SIM_SECOND, export_is(export, "Pending", "SourceNotFound"));
    sim_create("{kind: VolumeSnapshot, metadata: {namespace: shop, name: before}, spec: "
               "{source: {persistentVolumeClaimName: disk}}}");
    sim_await(export_is(export, "Pending", "CopyFailed") && export_says(export, ROLE));
    sim_set_content(claim, "tuesday");
    run_writer("disk");
    grant_role("shop");
    sim_await(serves(export, "monday"));
    sim_delete(export);
    sim_await(sim_count(DC_KUBE_PVC, "shop") == 1 && sim_count(DC_KUBE_CLONE, "shop") == 0 &&
              sim_attached_exports() == 0);
}

/* The snapshot may go once its volumes are copied. */
static void serves_a_workload(void)
{
    grant_role("shop");
    const json_t *snapshot = take_snapshot((struct snapshot){.ns = "shop", .name = "monday"});
    const json_t *export = create_export("shop", "out", WORKLOAD, "monday", "");

    sim_await(serves(export, "shop-monday-data"));
    delete_and_await(snapshot);
    sim_start_controller(NULL);
    sim_run_for(SIM_MINUTE);
    sim_await(serves(export, "shop-monday-data") && sim_attached_exports() == 2);
    assert_int_equal(json_array_size(dc_json_at(sim_latest(export), "status.definitions")), 2);
    sim_delete(export);
    sim_await(sim_count(DC_KUBE_PVC, "shop") + sim_count(DC_KUBE_CLONE, "shop") +
                  sim_attached_exports() ==
              0);
}

static void stops_orphaned_exports(void)
{
    sim_create_filled_claim("shop", "disk", "monday");
    const json_t *first = create_export("shop", "first", CLAIM, "disk", "");
    const json_t *second = create_export("shop", "second", CLAIM, "disk", "");

    sim_await(serves(first, "monday") && serves(second, "monday"));
    sim_stop_controller();
    sim_delete(first);
    sim_start_controller(NULL);
    sim_within(5 * SIM_SECOND, sim_attached_exports() == 1);
    sim_await(serves(second, "monday"));

    const char *node = dc_json_str(get_server(second), "node");
    sim_set_agent_ready(node, false);
    sim_await(export_is(second, "Pending", "AgentLost"));
    sim_delete(second);
    sim_run_for(SIM_MINUTE);
    sim_set_agent_ready(node, true);
    sim_within(5 * SIM_SECOND, sim_attached_exports() == 0);
}

/* The agent's pod is ready, but no call reaches it. */
static unsigned refused_calls;

static bool refuse_call(struct sim_call *call)
{
    refused_calls++;
    (void)dc_fail(&call->err, DC_UNAVAILABLE, 0, "no route");
    return true;
}

static void reports_a_silent_agent(void)
{
    sim_create_filled_claim("shop", "disk", "monday");
    refused_calls = 0;
    sim_serve_calls(refuse_call);
    const json_t *export = create_export("shop", "out", CLAIM, "disk", "");

    sim_within(2 * SIM_MINUTE, export_is(export, "Pending", "AgentUnreachable"));
    sim_run_for(SIM_SECOND);
    sim_require_if_calm(sim_events(export, "AgentUnreachable") > 0);
    assert_in_range(refused_calls, 1, 50);
}

static const char *get_bundle(const json_t *export)
{
    const json_t *servers = dc_json_at(sim_latest(export), "status.servers");

    return dc_json_text_or_empty(json_array_get(servers, 0), "bundle");
}

static void stays_with_its_bundle(void)
{
    sim_create_filled_claim("shop", "disk", "monday");
    sim_create_bundle("vendor");
    sim_create("{kind: Secret, metadata: {namespace: vendor, name: decant-node-tls-plugin}}");
    const json_t *driver =
        sim_patch(sim_get(DC_KUBE_CSIDRIVER, NULL, SIM_DRIVER),
                  "{metadata: {annotations: {" DC_ANNOTATION_BUNDLE ": vendor/plugin}}}");
    sim_run_for(SIM_MINUTE);
    const json_t *export = create_export("shop", "out", CLAIM, "disk", "");

    sim_await(serves(export, "monday"));
    sim_patch(driver, "{metadata: {annotations: null}}");
    sim_run_for(SIM_MINUTE);
    assert_string_equal(get_bundle(export), "vendor/plugin");
    sim_each (pod, DC_KUBE_POD, "vendor")
        sim_delete(pod);
    sim_await(!get_bundle(export)[0] && serves(export, "monday"));
}

/* --- Drivers with limits, using the real PVC controller --- */

static const json_t *create_strict_class(const char *pool)
{
    return sim_create("{kind: StorageClass, metadata: {name: strict}, provisioner: " SIM_DRIVER
                      ", parameters: {sizeStep: 1Gi, restoreSize: exact, pool: %s}}",
                      pool);
}

/* Takes the VolumeSnapshot "before" of a PVC that requests 1100Mi and has 2Gi. */
static void take_strict_snapshot(void)
{
    create_strict_class("one");
    grant_role("shop");
    const json_t *claim = sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: "
                                     "shop, name: disk}, spec: {storageClassName: strict, "
                                     "volumeMode: Block, accessModes: [ReadWriteOnce], "
                                     "resources: {requests: {storage: 1100Mi}}}}");
    sim_await(sim_content(claim));
    sim_set_content(claim, "monday");
    const json_t *snapshot =
        sim_create("{kind: VolumeSnapshot, metadata: {namespace: shop, name: before}, spec: "
                   "{source: {persistentVolumeClaimName: disk}}}");
    sim_await(dc_json_bool(sim_latest(snapshot), "status.readyToUse"));
    sim_set_content(claim, "tuesday");
}

static void serves_a_rounded_snapshot(void)
{
    take_strict_snapshot();
    const json_t *export = create_export("shop", "out", "VolumeSnapshot", "before", "");

    sim_within(10 * SIM_SECOND, serves(export, "monday"));
}

/* I16. The StorageClass has been switched to another pool. */
static void reports_a_refused_snapshot(void)
{
    take_strict_snapshot();
    delete_and_await(sim_get(DC_KUBE_STORAGECLASS, NULL, "strict"));
    create_strict_class("other");
    const json_t *export = create_export("shop", "out", "VolumeSnapshot", "before", "");

    sim_within(SIM_MINUTE,
               export_is(export, "Pending", "Copying") && export_says(export, "pool"));
    sim_within(15 * SIM_MINUTE,
               export_is(export, "Pending", "CopyFailed") && export_says(export, "pool"));
    sim_delete(export);
    sim_await(sim_count(DC_KUBE_PVC, NULL) == 1);
}

/* --- Worker pods --- */

static bool has_no_worker(void)
{
    sim_each (volume, DC_KUBE_PV, NULL)
        if (dc_json_label(volume, DC_LABEL_EXPORT_UID))
            return false;
    return sim_count(DC_KUBE_POD, HIDDEN) + sim_count(DC_KUBE_PVC, HIDDEN) +
               sim_count(DC_KUBE_SECRET, HIDDEN) ==
           0;
}

static bool overtakes_binding;

/* Repeats the patch that binds the clone, as a controller with a stale cache would. */
static bool repeat_binding(const struct sim_request *request, struct sim_reply *ret)
{
    if (!overtakes_binding || request->kind != DC_KUBE_PVC ||
        request->verb != DC_KUBE_JSON_PATCH)
        return false;
    overtakes_binding = false;
    (void)sim_send(request);
    *ret = sim_send(request);
    return true;
}

/* The driver is not enabled for direct mode, so a worker pod reads a clone of the device. */
static void serves_by_a_worker(void)
{
    const json_t *claim = sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: "
                                     "shop, name: disk}, spec: {storageClassName: fast, "
                                     "volumeMode: Block, accessModes: [ReadWriteOnce], "
                                     "resources: {requests: {storage: 1Gi}}}}");

    sim_allow_faults(false);
    sim_await(sim_content(claim));
    sim_set_content(claim, "monday");
    const json_t *export = create_export("shop", "out", CLAIM, "disk", "");
    sim_await(export_is(export, "Pending", "Unsupported"));
    sim_allow_faults(true);
    overtakes_binding = true;
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_await(serves(export, "monday"));
    assert_int_equal(sim_events(export, "DeviceShared"), 0);
    assert_int_equal(sim_events(export, "WorkerRefused"), 0);
    assert_int_equal(sim_count(DC_KUBE_PVC, HIDDEN), 2);

    const json_t *writer = run_writer("disk");
    sim_await(export_is(export, "Pending", "SourceInUse") && has_no_worker());
    sim_set_content(claim, "tuesday");
    delete_and_await(writer);
    sim_await(serves(export, "tuesday"));

    sim_stop_controller();
    sim_delete(export);
    sim_start_controller(NULL);
    sim_await(has_no_worker());
    assert_string_equal(sim_content(claim), "tuesday");
}

static void reject_worker(const char *message)
{
    sim_patch_status(sim_next(DC_KUBE_POD, HIDDEN, NULL),
                     "{conditions: [{type: PodScheduled, status: 'False', reason: "
                     "Unschedulable, message: %s}]}",
                     message);
    sim_run_for(5 * SIM_SECOND);
}

static void awaits_the_pvc_of_a_worker(void)
{
    sim_create_file("deploy/worker/podtemplate.yaml");
    sim_create_filled_claim("shop", "disk", "monday");
    sim_pause(&sim_scheduler, true);
    const json_t *export = create_export("shop", "out", CLAIM, "disk", "");

    sim_await(sim_count(DC_KUBE_POD, HIDDEN) == 1);
    reject_worker("pod has unbound immediate PersistentVolumeClaims");
    assert_true(export_is(export, "Pending", "Starting"));
    reject_worker("Insufficient memory");
    assert_true(export_is(export, "Pending", "WorkerUnschedulable"));
    sim_pause(&sim_scheduler, false);
    sim_await(serves(export, "monday"));
}

/* --- Pushes --- */

static void pushes_a_claim(void)
{
    sim_create_filled_claim("shop", "disk", "monday");
    const json_t *export = create_export(
        "shop", "out", CLAIM, "disk", sim_text("%s, ttlDuration: 1m", to_bucket("disk.zst")));

    sim_within(2 * SIM_SECOND, export_is(export, "Pending", "SecretNotFound"));
    sim_bucket_is.denies = true;
    give_login("shop");
    sim_await(export_is(export, "Pending", dc_err_reason(DC_DENIED)));
    sim_bucket_is.denies = false;
    sim_await(export_is(export, "Succeeded", "Pushed"));
    assert_string_equal(sim_bucket_read(BUCKET "/disk.zst"), "monday");
    sim_within(61 * SIM_SECOND, !sim_latest(export));
}

/* Ends a push just after a poll, and returns how long its export then takes to react. */
static uint64_t end_push(const char *name, enum dc_err_kind error)
{
    sim_allow_faults(false);
    sim_bucket_is.push_ms = SIM_DAY;
    const json_t *export = create_export("shop", name, CLAIM, "disk", to_bucket(name));

    sim_await(export_is(export, "Running", "Pushing"));
    const json_int_t stored = dc_json_int(sim_latest(export), "status.push.storedBytes");
    sim_advance_pushes(1);
    sim_await(dc_json_int(sim_latest(export), "status.push.storedBytes") > stored);
    const uint64_t ended_ms = sim_now();
    sim_end_push(name, error);
    /* A restarted controller repeats the push, which then ends in the same way. */
    sim_bucket_is.push_ms = SIM_SECOND;
    sim_bucket_is.denies = error == DC_DENIED;
    sim_allow_faults(true);
    sim_await(error == DC_OK ? export_is(export, "Succeeded", "Pushed")
                             : export_is(export, "Pending", dc_err_reason(error)));
    const uint64_t delay_ms = sim_now() - ended_ms;
    delete_and_await(export);
    return delay_ms;
}

static size_t count_export_updates(void)
{
    size_t n = 0;

    for (enum dc_kube_verb verb = DC_KUBE_REPLACE; verb <= DC_KUBE_APPLY; verb++)
        n += sim_requests(verb, DC_KUBE_VOLUMEEXPORT);
    return n;
}

static void learns_of_the_end_of_a_push_at_once(void)
{
    sim_create_filled_claim("shop", "disk", "monday");
    give_login("shop");

    sim_bucket_is.is_silent = true;
    const size_t first = count_export_updates();
    const uint64_t polled_ms = end_push("polled.zst", DC_OK);
    const size_t second = count_export_updates();
    sim_bucket_is.is_silent = false;
    const uint64_t watched_ms = end_push("watched.zst", DC_OK);
    const size_t third = count_export_updates();
    const uint64_t failed_ms = end_push("failed.zst", DC_DENIED);

    sim_require_if_calm(polled_ms > 3 * SIM_SECOND);
    /* Before a push of a user's PVC is confirmed, the watch of pods takes 1 s to catch up. */
    sim_require_if_calm(watched_ms < SIM_SECOND + 100 && failed_ms < 100);
    sim_require_if_calm(second > first && third - second <= second - first);
}

/* This controller or the next one tells the agent to discard the uploaded parts. */
static void abandons_a_deleted_push(void)
{
    sim_create_filled_claim("shop", "disk", "monday");
    give_login("shop");
    sim_bucket_is.push_ms = SIM_DAY;
    for (unsigned i = 0; i < 2; i++) {
        const json_t *export =
            create_export("shop", "out", CLAIM, "disk", to_bucket("disk.zst"));

        sim_await(export_is(export, "Running", "Pushing"));
        if (i == 1)
            sim_stop_controller();
        delete_and_await(export);
        if (i == 1)
            sim_start_controller(NULL);
        sim_await(sim_attached_exports() == 0);
        assert_int_equal(sim_bucket_is.abandoned, i + 1);
    }
}

static void pushes_without_tls_where_allowed(void)
{
    sim_bucket_is.plain_image = "docker://plain.example/disk:1";
    sim_create("{kind: CDIConfig, metadata: {name: config}, spec: {insecureRegistries: "
               "[plain.example]}}");
    sim_create_filled_claim("shop", "disk", "monday");
    const json_t *plain =
        create_export("shop", "plain", CLAIM, "disk",
                      "destination: {registry: {url: 'docker://plain.example/disk:1'}}");
    const json_t *other =
        create_export("shop", "other", CLAIM, "disk",
                      "destination: {registry: {url: 'docker://other.example/disk:1'}}");

    sim_await(export_is(plain, "Succeeded", "Pushed") &&
              export_is(other, "Succeeded", "Pushed"));
}

/* Without the role, nothing is stored in the bucket. */
static void backs_up_a_workload(void)
{
    uninstall_cdi();
    give_login("shop");
    const json_t *export = back_up("shop", "monday", "db");

    sim_await(export_says(export, ROLE));
    assert_int_equal(sim_bucket_count(BUCKET), 0);
    grant_role("shop");
    sim_await(export_is(export, "Succeeded", "Pushed"));
    assert_string_equal(dc_json_str(sim_latest(export), "status.push.manifests"),
                        BUCKET "/db/manifests.yaml");
    assert_string_equal(sim_bucket_recover(BUCKET "/db", "logs"), "shop-monday-logs");
}

static void two_pushes_compete_for_one_prefix(void)
{
    prepare_backups("shop");
    prepare_backups("test");
    const json_t *first = back_up("shop", "monday", "db");
    const json_t *second = back_up("test", "monday", "db");

    sim_await(sim_bucket_recover(BUCKET "/db", "data"));
    const bool first_wins =
        is_text(sim_bucket_recover(BUCKET "/db", "data"), "shop-monday-data");
    const json_t *winner = first_wins ? first : second, *loser = first_wins ? second : first;
    sim_await(export_is(winner, "Succeeded", "Pushed") &&
              export_is(loser, "Pending", "FolderTaken") &&
              export_says(loser, "already contains a complete backup"));
}

static void exports_wait_for_outdated_agents(void)
{
    sim_bucket_is.released = true;
    prepare_backups("shop");
    sim_create_filled_claim("shop", "disk", "monday");
    sim_create_filled_claim("shop", "other", "tuesday");
    const json_t *backup = back_up("shop", "monday", "db");
    const json_t *push = create_export("shop", "push", CLAIM, "disk", to_bucket("disk.zst"));
    const json_t *download = create_export("shop", "out", CLAIM, "other", "");

    sim_run_for(10 * SIM_MINUTE);
    sim_await(export_is(backup, "Pending", "AgentOutdated"));
    sim_await(export_is(push, "Pending", "AgentOutdated"));
    sim_await(export_is(download, "Pending", "AgentOutdated"));
    assert_int_equal(sim_bucket_count(BUCKET), 0);
    sim_bucket_is.released = false;
    sim_within(SIM_HOUR, export_is(backup, "Succeeded", "Pushed") &&
                             export_is(push, "Succeeded", "Pushed") &&
                             serves(download, "tuesday"));
    assert_non_null(sim_bucket_read(BUCKET "/db/.decant-owner"));
}

/* The controller cannot follow this push, so it must not leave it running unprotected. */
static void stops_the_push_of_an_outdated_agent(void)
{
    sim_create_filled_claim("shop", "disk", "monday");
    give_login("shop");
    sim_bucket_is.push_ms = SIM_DAY;
    const json_t *export = create_export("shop", "out", CLAIM, "disk", to_bucket("disk.zst"));

    sim_await(export_is(export, "Running", "Pushing"));
    sim_bucket_is.released = true;
    sim_await(export_is(export, "Pending", "AgentOutdated") && sim_attached_exports() == 0);
    sim_bucket_is.released = false;
    sim_bucket_is.push_ms = SIM_SECOND;
    sim_within(SIM_HOUR, export_is(export, "Succeeded", "Pushed"));
}

/* --- VirtualMachineExports --- */

static bool has_quota;

static bool refuse_exports(const struct sim_request *request, struct sim_reply *ret)
{
    if (!has_quota || request->kind != DC_KUBE_VOLUMEEXPORT || request->verb != DC_KUBE_CREATE)
        return false;
    *ret = sim_refusal(403, "Forbidden", "exceeded quota");
    return true;
}

static bool refuse_secrets(const struct sim_request *request, struct sim_reply *ret)
{
    if (!has_quota || request->kind != DC_KUBE_SECRET || request->verb != DC_KUBE_CREATE)
        return false;
    *ret = sim_refusal(403, "Forbidden", "exceeded quota");
    return true;
}

static void reports_a_refused_token(void)
{
    sim_create_filled_claim("shop", "disk", "monday");
    has_quota = true;
    const json_t *export = create_export("shop", "out", CLAIM, "disk", "");

    sim_within(2 * SIM_SECOND, export_is(export, "Pending", "TokenRefused") &&
                                   export_says(export, "exceeded quota"));
    sim_run_for(5 * SIM_MINUTE);
    assert_in_range(sim_requests(DC_KUBE_CREATE, DC_KUBE_SECRET), 2, 50);
    has_quota = false;
    sim_await(serves(export, "monday"));
}

static const json_t *create_vmexport(const char *name, const char *ttl)
{
    return sim_create(
        "{kind: VirtualMachineExport, metadata: {namespace: shop, name: %s}, spec: "
        "{source: {apiGroup: '', kind: " CLAIM
        ", name: disk}, tokenSecretRef: own, ttlDuration: %s}}",
        name, ttl);
}

static const json_t *get_export_of(const json_t *vmexport)
{
    return sim_get(DC_KUBE_VOLUMEEXPORT, "shop", sim_text("vmexport-%s", sim_uid(vmexport)));
}

/* Like virtctl, this creates the export before its token. */
static void repeats_a_volume_export(void)
{
    const json_t *claim = sim_create_filled_claim("shop", "disk", "monday");

    has_quota = true;
    const json_t *vmexport = create_vmexport("out", "1h0m0s");
    sim_await(export_is(vmexport, "Pending", "Refused") &&
              export_says(vmexport, "exceeded quota"));
    has_quota = false;
    sim_create("{kind: Secret, metadata: {namespace: shop, name: own}, data: {token: b25l}}");
    sim_await(export_is(vmexport, "Ready", "Ready"));
    const json_t *export = get_export_of(vmexport),
                 *status = dc_json_at(sim_latest(vmexport), "status");
    assert_true(sim_is_owned_by(export, vmexport));
    assert_string_equal(dc_json_label(export, "protection.decant.dev/vmexport-uid"),
                        sim_uid(vmexport));
    assert_true(json_equal(dc_json_at(export, "spec"), dc_json_at(vmexport, "spec")));
    assert_string_equal(dc_json_str(status, "tokenSecretRef"), "own");
    assert_non_null(dc_json_at(status, "links.external.volumes"));

    sim_delete(claim);
    sim_await(export_is(vmexport, "Pending", "SourceNotFound"));
    assert_null(dc_json_at(sim_latest(vmexport), "status.links"));
    sim_delete(export); /* It is not recreated. */
    const json_t *brief = create_vmexport("brief", "1s");
    sim_await(!sim_latest(vmexport) && !sim_latest(brief) &&
              sim_count(DC_KUBE_VOLUMEEXPORT, "shop") == 0);
}

static void follows_no_foreign_export(void)
{
    has_quota = false;
    sim_create_filled_claim("shop", "other", "secret");
    sim_stop_controller();
    const json_t *vmexport = create_vmexport("out", "1h0m0s"),
                 *going = create_vmexport("going", "1h0m0s");
    const json_t *other =
        create_export("shop", sim_text("vmexport-%s", sim_uid(vmexport)), CLAIM, "other", "");
    sim_set_finalizer(going, "example.org/stay", true);
    sim_delete(going);
    sim_start_controller(NULL);

    sim_await(serves(other, "secret") && export_is(vmexport, "Pending", "Refused"));
    sim_run_for(SIM_MINUTE);
    assert_null(dc_json_at(sim_latest(vmexport), "status.links"));
    assert_null(get_export_of(going));
    sim_set_finalizer(going, "example.org/stay", false);
    sim_delete(other);
    sim_await(export_is(vmexport, "Pending", "SourceNotFound"));
}

/* --- Scenarios --- */

static struct dc_agent_settings direct = {.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}},
                                no_direct;
static const struct dc_controller_entry with_agents[] = {
    {&dc_exports_controller, &direct}, {&dc_vmexports_controller, NULL}, {0}};
static const struct dc_controller_entry with_workers[] = {{&dc_exports_controller, &no_direct},
                                                          {0}};
static struct dc_claims_settings claims = {.token_s = 3600};
static const struct dc_controller_entry with_claims[] = {
    {&dc_exports_controller, &direct}, {&dc_claims_controller, &claims}, {0}};
static const struct sim_neighbour *const without_copier[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet, &sim_agent, &sim_bucket, NULL};
static const char *const args[] = {"--upload-url=https://gateway.example.org", NULL};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet,
    &sim_agent,  &sim_bucket,   &copier,        NULL};

#define SCENARIO(function, ...)                                                     \
    {                                                                               \
        .name = #function, .run = function, .args = args, .neighbours = neighbours, \
        .check = check_exports, __VA_ARGS__                                         \
    }
#define WITH_AGENTS(function, ...) SCENARIO(function, .controllers = with_agents, __VA_ARGS__)
#define WITH_CLAIMS(function, ...)                                                      \
    {                                                                                   \
        .name = #function, .run = function, .args = args, .neighbours = without_copier, \
        .controllers = with_claims, .check = check_exports, __VA_ARGS__                 \
    }

static struct dc_claims_settings direct_claims = {
    .token_s = 3600, .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}};
static const struct dc_controller_entry for_drills[] = {{&dc_exports_controller, &direct},
                                                        {&dc_claims_controller, &direct_claims},
                                                        {&dc_restores_controller, NULL},
                                                        {0}};
static const struct sim_neighbour *const around_drills[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet, &sim_agent,
    &sim_bucket, &copier,       &drill_watcher, NULL};
#define DRILL(function, ...)                                                                \
    {                                                                                       \
        .name = #function, .run = function, .args = args, .neighbours = around_drills,      \
        .controllers = for_drills, .check = check_drills, .serve = serve_quota, __VA_ARGS__ \
    }

#define APPLICATION(function, ...)                                                  \
    {                                                                               \
        .name = #function, .run = function, .args = args, .neighbours = neighbours, \
        .controllers = with_agents, .check = check_application, __VA_ARGS__         \
    }

/* All runs together take minutes, so they need SIM_SEEDS. */
static const struct sim_scenario scenarios[] = {
    WITH_AGENTS(serves_a_claim, .max_runs = 10),
    WITH_AGENTS(learns_of_the_end_of_a_push_at_once, .max_runs = 4),
    WITH_AGENTS(notices_a_pod_that_writes_to_the_volume, .max_runs = 1),
    WITH_AGENTS(waits_for_its_token, .max_runs = 6),
    WITH_AGENTS(reports_a_refused_token, .serve = refuse_secrets, .max_runs = 1),
    WITH_AGENTS(serves_a_snapshot, .allows = SIM_FORBIDDEN, .max_runs = 6),
    WITH_AGENTS(serves_a_workload, .max_runs = 6),
    WITH_AGENTS(stops_orphaned_exports, .max_runs = 8),
    WITH_AGENTS(reports_a_silent_agent, .max_runs = 1),
    WITH_AGENTS(reports_an_unreachable_agent, .max_runs = 1),
    WITH_AGENTS(stays_stuck_until_progress, .max_runs = 1),
    WITH_AGENTS(warns_of_a_slow_attach, .max_runs = 1),
    WITH_AGENTS(reports_a_long_listing, .max_runs = 1),
    WITH_AGENTS(pushes_from_another_node, .max_runs = 1),
    WITH_CLAIMS(serves_a_rounded_snapshot, .max_runs = 2),
    WITH_CLAIMS(reports_a_refused_snapshot, .max_runs = 1),
    SCENARIO(awaits_the_pvc_of_a_worker, .controllers = with_workers, .certificates = true,
             .max_runs = 1),
    SCENARIO(serves_by_a_worker, .controllers = with_workers, .serve = repeat_binding,
             .certificates = true, .max_runs = 4),
    WITH_AGENTS(pushes_with_a_loss_only_if_it_is_accepted, .max_runs = 1),
    WITH_AGENTS(pushes_a_claim, .max_runs = 12),
    WITH_AGENTS(abandons_a_deleted_push, .max_runs = 1),
    WITH_AGENTS(pushes_without_tls_where_allowed, .max_runs = 1),
    WITH_AGENTS(backs_up_a_workload, .allows = SIM_FORBIDDEN, .max_runs = 24),
    WITH_AGENTS(encrypts_a_workload, .max_runs = 3),
    WITH_AGENTS(released_agents_never_encrypt, .max_runs = 2),
    WITH_AGENTS(leaves_an_available_volume, .max_runs = 1),
    WITH_AGENTS(refuses_an_unpopulated_copy, .max_runs = 1),
    WITH_AGENTS(two_pushes_compete_for_one_prefix, .max_runs = 8),
    WITH_AGENTS(exports_wait_for_outdated_agents, .max_runs = 3),
    WITH_AGENTS(stops_the_push_of_an_outdated_agent, .max_runs = 3),
    WITH_AGENTS(locks_a_backup, .max_runs = 4),
    WITH_AGENTS(released_agents_lock_nothing, .max_runs = 1),
    WITH_AGENTS(retention_waits_for_locks, .max_runs = 1),
    WITH_AGENTS(kept_backups_stay_locked, .max_runs = 3),
    WITH_AGENTS(a_lock_that_fails_stops_no_other, .max_runs = 1),
    WITH_AGENTS(follows_a_schedule, .max_runs = 12),
    WITH_AGENTS(follows_a_schedule_for_weeks, .max_runs = 1),
    WITH_AGENTS(gives_up_a_push, .max_runs = 2),
    WITH_AGENTS(backs_up_for_weeks, .calm_only = true),
    WITH_AGENTS(repeats_a_push_for_days, .calm_only = true),
    WITH_AGENTS(gives_up_a_push_that_keeps_restarting, .calm_only = true),
    WITH_AGENTS(copies_a_snapshot_for_days, .calm_only = true),
    WITH_AGENTS(keeps_finished_volumes, .max_runs = 6),
    DRILL(drills_for_weeks, .calm_only = true),
    DRILL(ends_a_drill_at_the_users_timeout, .calm_only = true),
    DRILL(restores_for_days, .calm_only = true),
    WITH_AGENTS(adopts_earlier_backups, .max_runs = 6),
    WITH_AGENTS(two_schedules_compete, .max_runs = 4),
    WITH_AGENTS(stays_with_its_bundle, .max_runs = 4),
    WITH_AGENTS(reports_a_schedules_backups_in_metrics, .max_runs = 1),
    WITH_AGENTS(ignores_objects_with_forged_names_and_labels, .max_runs = 1),
    WITH_AGENTS(continues_a_schedule_of_an_earlier_release, .max_runs = 3),
    WITH_AGENTS(waits_for_its_crd, .serve = prune_status, .max_runs = 1),
    APPLICATION(stores_the_application, .max_runs = 3),
    APPLICATION(includes_what_the_pods_need_by_default, .max_runs = 3),
    APPLICATION(stores_secrets_encrypted, .max_runs = 1),
    APPLICATION(stores_an_instance_type, .max_runs = 1),
    APPLICATION(keeps_the_first_manifests, .max_runs = 1),
    APPLICATION(reports_a_call_that_is_too_large, .max_runs = 1),
    APPLICATION(continues_without_objects_that_it_cannot_include, .allows = SIM_FORBIDDEN,
                .max_runs = 1),
    APPLICATION(checks_the_users_permission_for_each_included_kind, .max_runs = 1),
    DRILL(drill_verifies_a_backup, .max_runs = 12),
    DRILL(drill_verifies_encrypted_backups, .max_runs = 1),
    DRILL(drill_verifies_adopted_backups_by_local_time, .max_runs = 1),
    DRILL(finds_a_flipped_bit, .max_runs = 2),
    DRILL(reads_older_backups_in_turn, .max_runs = 1),
    DRILL(distinguishes_temporary_errors_from_damage, .max_runs = 1),
    DRILL(a_drill_holds_back_retention, .max_runs = 1),
    DRILL(a_drill_deletes_only_its_own_objects, .max_runs = 3),
    DRILL(a_drill_keeps_an_unrelated_volume, .max_runs = 1),
    DRILL(a_drill_yields_to_backups, .max_runs = 2),
    DRILL(a_drill_yields_its_quota_to_any_backup, .max_runs = 2),
    WITH_AGENTS(counts_only_what_the_bucket_has, .max_runs = 3),
    WITH_AGENTS(notices_an_emptied_bucket, .max_runs = 2),
    DRILL(drill_results_and_holds_outlive_the_cluster, .max_runs = 3),
    WITH_AGENTS(notices_a_deleted_key, .max_runs = 2),
    WITH_AGENTS(notices_a_replaced_key, .max_runs = 2),
    WITH_AGENTS(obeys_legal_holds, .max_runs = 2),
    WITH_AGENTS(keeps_the_base_of_a_single_export, .max_runs = 2),
    WITH_AGENTS(keeps_hidden_backups_locked, .max_runs = 2),
    WITH_AGENTS(locks_correctly_when_the_stores_clock_differs, .max_runs = 2),
    WITH_AGENTS(reads_other_backups_when_one_is_denied, .max_runs = 2),
    DRILL(starts_empty_only_if_no_backup_ever_had_the_volume, .max_runs = 3),
    DRILL(chooses_a_backup_without_agents, .certificates = true, .max_runs = 3),
    DRILL(keeps_the_undo_of_a_lossy_backup, .max_runs = 1),
    DRILL(restores_a_backup_in_place, .max_runs = 6),
    DRILL(recreates_a_lost_pvc_from_its_backup, .max_runs = 6),
    DRILL(restores_a_backup_beside_its_pvc, .max_runs = 6),
    DRILL(restores_the_selected_part_of_a_partial_backup, .max_runs = 6),
    DRILL(gives_up_on_a_backup_that_it_cannot_read, .max_runs = 6),
    DRILL(replaces_nothing_without_the_whole_backup, .max_runs = 1),
    DRILL(populates_pvcs_from_the_same_backup, .max_runs = 6),
    DRILL(copies_pause_no_backup_and_share_one, .max_runs = 3),
    DRILL(a_slow_copy_makes_nothing_else_stale, .max_runs = 3),
    DRILL(a_bound_copy_makes_no_later_copy_stale, .max_runs = 3),
    DRILL(a_recreated_pvc_waits_beside_newer_data, .max_runs = 6),
    DRILL(waits_for_the_user_if_a_backup_is_damaged, .max_runs = 2),
    DRILL(finds_the_last_copy_of_a_volume, .max_runs = 2),
    DRILL(refuses_a_backup_that_the_key_does_not_authenticate, .max_runs = 2),
    DRILL(a_damaged_backup_blocks_no_new_replica, .max_runs = 1),
    DRILL(uses_the_same_backup_as_a_bound_sibling_pvc, .max_runs = 3),
    DRILL(an_empty_start_hides_no_backup, .max_runs = 3),
    DRILL(moved_backups_restore_nothing_stale, .max_runs = 3),
    DRILL(a_rehearsal_stays_out_of_production, .max_runs = 3),
    DRILL(a_returning_cluster_rolls_nothing_back, .max_runs = 3),
    DRILL(starts_over_when_its_backup_is_deleted, .max_runs = 3),
    WITH_AGENTS(recognises_its_backup_after_an_outage, .max_runs = 3),
    WITH_AGENTS(reports_mistakes_before_the_first_backup, .max_runs = 3,
                .allows = SIM_FORBIDDEN),
    WITH_AGENTS(reads_only_what_has_changed, .max_runs = 1),
    WITH_AGENTS(stricter_retention_waits_a_day, .max_runs = 3),
    WITH_AGENTS(degraded_backups_replace_no_good_one, .max_runs = 3),
    WITH_AGENTS(keeps_a_backup_in_a_newer_format, .max_runs = 3),
    DRILL(verifies_a_backup_before_the_last_verified_one_goes, .max_runs = 3),
    WITH_AGENTS(an_old_cluster_does_not_take_the_url_back, .max_runs = 3),
    WITH_AGENTS(records_separate_snapshots, .max_runs = 1),
    DRILL(survives_random_days, .max_runs = 3),
    DRILL(survives_random_days_with_versions, .max_runs = 3),
    DRILL(survives_random_days_with_keys, .max_runs = 3),
    WITH_AGENTS(repeats_a_volume_export, .serve = refuse_exports, .max_runs = 6),
    WITH_AGENTS(follows_no_foreign_export, .max_runs = 2),
};

SIM_MAIN(scenarios)
