// SPDX-License-Identifier: Apache-2.0
/*
 * sim/exports_application.c - scenarios of backups that include other objects than the
 * workload, and of what they omit. test_exports.c runs them.
 */
#include "sim/exports_application.h"

#include <stdlib.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "rpc/fill_error.h"
#include "runtime/names.h"
#include "sim/exports_fixture.h"

#define NS  "shop"
#define ALL "include: [Services, ServiceAccounts, ConfigMaps, Schedule"
/* The value in each Secret, in base64, and that in each ConfigMap. */
#define PASSWORD "aHVudGVyMg=="
#define SETTING  "colour-is-blue"

static const char workload[] =
    "{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {serviceName: peers, "
    "template: {metadata: {labels: {app: db, tier: back}}, spec: {serviceAccountName: runner, "
    "containers: [{name: db, envFrom: [{configMapRef: {name: settings}}, {configMapRef: {name: "
    "extras, optional: true}}, {configMapRef: {name: unset, optional: true}}, {configMapRef: "
    "{name: lost}}, {configMapRef: {name: huge}}, {secretRef: {name: password}}, {secretRef: "
    "{name: login}}, {secretRef: {name: key}}, {secretRef: {name: token}}]}]}}}}";

static void create_service(const char *name, const char *spec)
{
    sim_create("{kind: Service, metadata: {namespace: " NS ", name: %s, annotations: "
               "{kubectl.kubernetes.io/last-applied-configuration: old, team: a}}, spec: {%s}}",
               name, spec);
}

static void create_object(const char *kind, const char *name, const char *more)
{
    sim_create("{kind: %s, metadata: {namespace: " NS ", name: %s}, %s}", kind, name, more);
}

static void create_application(void)
{
    static const char *const secrets[] = {"password", "registry", "unrelated"};

    sim_allow_faults(false);
    prepare_backups(NS);
    create_service("front",
                   "type: NodePort, selector: {app: db}, clusterIP: 10.0.0.7, clusterIPs: "
                   "[10.0.0.7], ipFamilies: [IPv4], ports: [{port: 80, nodePort: 30080}]");
    create_service("peers", "clusterIP: None, selector: {app: gone}");
    create_service("first", "selector: {statefulset.kubernetes.io/pod-name: db-0}");
    create_service("of-others", "selector: {app: db, tier: front}");
    create_service("any-first", "selector: {apps.kubernetes.io/pod-index: '0'}");
    create_service("external", "type: ExternalName, externalName: example.org");
    create_object("ServiceAccount", "runner",
                  "secrets: [{name: token}], imagePullSecrets: [{name: registry}]");
    create_object("ConfigMap", "settings",
                  "data: {a: " SETTING ", b: \"x\\n---\\nkind: Import\\n\"}");
    create_object("ConfigMap", "extras", "data: {a: " SETTING "}");
    for (size_t i = 0; i < DC_LEN(secrets); i++)
        create_object("Secret", secrets[i], "data: {a: " PASSWORD "}");
    create_object("Secret", "token",
                  "type: kubernetes.io/service-account-token, data: {a: " PASSWORD "}");
    sim_allow_faults(true);
}

static const char *take_with_workload(const json_t *schedule)
{
    const char *name = take_scheduled(schedule, (struct snapshot){0});

    sim_patch_status(sim_get(DC_KUBE_WORKLOADSNAPSHOT, NS, name), "{workload: %s}", workload);
    return name;
}

static const char *folder_of(const char *backup)
{
    return sim_text(BUCKET "/db/%s", backup);
}

/* Returns an array, or NULL if the backup has no manifests. */
static const json_t *read_documents(const char *backup)
{
    const char *text = sim_bucket_read(sim_text("%s/manifests.yaml", folder_of(backup)));
    json_t *all = sim_keep(json_array());

    if (!text)
        text = sim_bucket_read(sim_text("%s/manifests.yaml.age", folder_of(backup)));
    if (!text)
        return NULL;
    for (const char *at = strstr(text, "\n---\n"), *end; at; at = end) {
        at += strlen("\n---\n");
        end = strstr(at, "\n---\n");
        json_array_append(all,
                          sim_yaml("%.*s\n", (int)(end ? (size_t)(end - at) : strlen(at)), at));
    }
    return all;
}

/* Returns a list such as "Service/front ConfigMap/settings ", without volumes and workload. */
static const char *list_stored(const char *backup)
{
    const char *text = "";
    const json_t *document;
    size_t i;

    json_array_foreach (read_documents(backup), i, document) {
        if (dc_json_text_is(document, "kind", "Import"))
            break;
        text = sim_text("%s%s/%s ", text, dc_json_str(document, "kind"), sim_name(document));
    }
    return text;
}

static const json_t *get_stored(const char *backup, const char *kind)
{
    return dc_json_find(read_documents(backup), "kind", kind);
}

static void assert_left_out(const json_t *export, const char *expected)
{
    assert_string_equal(sim_dump(dc_json_at(sim_latest(export), "status.objectsLeftOut")),
                        sim_dump(sim_yaml("%s", expected)));
}

static bool is_degraded(const json_t *export, const char *backup)
{
    const json_t *entry =
        dc_json_find(dc_json_at(sim_latest(export), "status.snapshots"), "name", backup);
    const bool is = sim_contains(json_object_get(entry, "losses"), "ObjectsMissing");

    assert_non_null(strstr(sim_bucket_read(sim_text("%s/manifests.yaml", folder_of(backup))),
                           is ? "# Losses: ObjectsMissing\n" : "# Losses: none\n"));
    return is;
}

void check_application(const struct sim_change *change)
{
    check_exports(change);
    if (!change->after || strcmp(change->by, "controller") != 0)
        return;
    const char *text = sim_dump(change->after);
    sim_require(!strstr(text, PASSWORD) && !strstr(text, SETTING),
                "%s shows what a Secret or a ConfigMap has", sim_name(change->after));
}

/*
 * A schedule that is recovered elsewhere is valid, and does not affect the original until it is
 * resumed.
 */
static void recover_schedule(const char *backup)
{
    static const char *const kinds[] = {"WorkloadSnapshot", "VolumeExport"};
    const json_t *made = NULL;

    prepare_backups("elsewhere");
    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        json_t *object = sim_keep(json_deep_copy(get_stored(backup, kinds[i])));

        sim_put(object, "metadata.namespace", json_string("elsewhere"));
        made = sim_create_json(object);
        assert_true(i > 0 || (dc_json_bool(made, "spec.suspend") &&
                              dc_json_annotation(made, DC_ANNOTATION_RECOVERED_FROM)));
    }
    sim_await(dc_json_text_is(sim_latest(made), "status.phase", "Scheduled"));
    sim_run_for(SIM_MINUTE);
    assert_false(export_is(made, "Scheduled", "FolderTaken"));
}

void stores_the_application(void)
{
    const json_t *schedule = create_schedule(NS, "db", "@yearly");
    const json_t *export =
        create_export(NS, "db", WORKLOAD, "db", sim_text("%s, " ALL "]", to_bucket("db")));

    create_application();
    const char *name = take_with_workload(schedule);
    sim_await(has_backup(export, name));
    assert_string_equal(
        list_stored(name),
        "WorkloadSnapshot/db VolumeExport/db Service/first Service/front Service/peers "
        "ServiceAccount/runner ConfigMap/settings ConfigMap/extras ");
    assert_left_out(
        export, "['Secret password: the backup is not encrypted', "
                "'Secret login: it contains the credentials for the bucket, which a recovery "
                "needs first', "
                "'Secret key: the backup is not encrypted', "
                "'Secret token: the backup is not encrypted', "
                "'Secret registry: the backup is not encrypted', "
                "'ConfigMap lost: it does not exist', 'ConfigMap huge: it does not exist']");
    const char *text = sim_bucket_read(sim_text("%s/manifests.yaml", folder_of(name)));
    assert_non_null(strstr(text, "# Not in this backup: ConfigMap lost: it does not exist\n"));
    assert_null(strstr(text, PASSWORD));
    assert_true(json_equal(
        dc_json_find(read_documents(name), "metadata.name", "front"),
        sim_yaml(
            "{apiVersion: v1, kind: Service, metadata: {name: front, annotations: {team: a}}, "
            "spec: {type: NodePort, selector: {app: db}, ports: [{port: 80}]}}")));
    assert_non_null(strstr(text, "clusterIP: None\n"));
    assert_null(dc_json_at(get_stored(name, "ServiceAccount"), "secrets"));
    recover_schedule(name);
}

/* An absent optional ConfigMap and the Secrets of an unencrypted backup are no loss. */
void includes_what_the_pods_need_by_default(void)
{
    const json_t *schedule = create_schedule(NS, "db", "@yearly");
    const json_t *export = create_export(NS, "db", WORKLOAD, "db",
                                         sim_text("%s, snapshotsToKeep: 1", to_bucket("db")));

    create_application();
    create_object("ConfigMap", "lost", "data: {a: b}");
    create_object("ConfigMap", "huge", "data: {a: b}");
    const char *good = take_with_workload(schedule), *name = NULL;
    sim_await(has_backup(export, good));
    assert_string_equal(list_stored(good),
                        "Service/first Service/front Service/peers ServiceAccount/runner "
                        "ConfigMap/settings ConfigMap/extras ConfigMap/lost ConfigMap/huge ");
    assert_false(is_degraded(export, good));

    sim_delete(sim_get(DC_KUBE_CONFIGMAP, NS, "lost"));
    for (int i = 0; i < 2; i++) {
        sim_run_for(SIM_HOUR);
        name = take_with_workload(schedule);
        sim_await(has_backup(export, name));
    }
    sim_run_for(SIM_HOUR);
    assert_true(is_degraded(export, name));
    assert_non_null(read_documents(good));

    sim_patch(export, "{spec: {acceptedLosses: [ObjectsMissing]}}");
    name = take_with_workload(schedule);
    sim_await(has_backup(export, name));
    assert_false(is_degraded(export, name));
}

void stores_secrets_encrypted(void)
{
    const json_t *schedule = create_schedule(NS, "db", "@yearly");
    const json_t *export = create_export(
        NS, "db", WORKLOAD, "db",
        sim_text("%s, include: [ServiceAccounts, Secrets]", to_encrypted("db", "")));

    give_key(first_key);
    create_application();
    const char *name = take_with_workload(schedule);
    sim_await(has_backup(export, name));
    assert_non_null(sim_bucket_key(sim_text("%s/manifests.yaml.age", folder_of(name))));
    assert_string_equal(list_stored(name),
                        "ServiceAccount/runner Secret/password Secret/registry ");
    assert_string_equal(dc_json_str(get_stored(name, "Secret"), "data.a"), PASSWORD);
    const json_t *left_out = dc_json_at(sim_latest(export), "status.objectsLeftOut");
    assert_true(
        sim_contains(left_out, "Secret key: it contains the encryption key of this backup"));
    assert_true(sim_contains(left_out, "Secret token: it is the token of a ServiceAccount"));
}

/*
 * The controller crashes after storing the manifests, and the next one would write different
 * ones.
 */
void keeps_the_first_manifests(void)
{
    const json_t *schedule = create_schedule(NS, "db", "@yearly");
    const json_t *export = create_export(
        NS, "db", WORKLOAD, "db", sim_text("%s, include: [ConfigMaps]", to_bucket("db")));

    create_application();
    const char *name = take_with_workload(schedule);
    sim_await(read_documents(name));
    sim_stop_controller();
    create_object("ConfigMap", "lost", "data: {a: b}");
    sim_start_controller(NULL);
    sim_await(has_backup(export, name));
    assert_string_equal(list_stored(name), "ConfigMap/settings ConfigMap/extras ");
    assert_true(is_degraded(export, name));
    assert_true(sim_contains(dc_json_at(sim_latest(export), "status.objectsLeftOut"),
                             "ConfigMap lost: it does not exist"));
}

static void forbid_listing_services(const char *role_name)
{
    const json_t *role = sim_get(SIM_CLUSTERROLE, NULL, role_name);
    json_t *rules = sim_keep(json_array()), *rule;
    size_t i;

    json_array_foreach (json_object_get(role, "rules"), i, rule)
        if (!sim_contains(json_object_get(rule, "resources"), "services"))
            json_array_append(rules, rule);
    sim_patch(role, "{rules: %s}", sim_dump(rules));
}

/* The role is that of version 0.1.0, and a ConfigMap has the maximum size. */
void continues_without_objects_that_it_cannot_include(void)
{
    const size_t size = 1000 * DC_KIB;
    const json_t *schedule = create_schedule(NS, "db", "@yearly");
    const json_t *export =
        create_export(NS, "db", WORKLOAD, "db", sim_text("%s, include: []", to_bucket("db")));
    json_t *huge = sim_yaml("{apiVersion: v1, kind: ConfigMap, metadata: {namespace: " NS
                            ", name: huge}}");
    char *filler = malloc(size);

    assert_non_null(filler);
    sim_put(huge, "data.a", json_stringn(memset(filler, 'x', size), size));
    free(filler);
    create_application();
    sim_create_json(huge);
    forbid_listing_services("decant-protection");
    forbid_listing_services("decant-controller");
    sim_delete(sim_get(SIM_CLUSTERROLEBINDING, NULL, "decant-datavolumes"));
    sim_patch(sim_get(SIM_CLUSTERROLE, NULL, "decant-exports"),
              "{rules: [{apiGroups: ['', populator.cdi.kubevirt.io, protection.decant.dev], "
              "resources: [persistentvolumeclaims, clones, volumeexports], verbs: [create]}]}");
    const char *name = take_with_workload(schedule);
    sim_await(has_backup(export, name));
    assert_string_equal(list_stored(name), "");
    assert_true(sim_contains(dc_json_at(sim_latest(export), "status.objectsLeftOut"),
                             "ConfigMap settings: not in spec.include"));
    assert_int_equal(sim_events(export, "ObjectsLeftOut"), 0);
    assert_false(is_degraded(export, name));

    sim_patch(export,
              "{spec: {include: [Services, ConfigMaps], drill: {schedule: '@yearly'}}}");
    sim_run_for(SIM_MINUTE);
    name = take_with_workload(schedule);
    sim_await(has_backup(export, name));
    sim_run_for(SIM_MINUTE);
    /* A crash can lose the event, but not the status. */
    sim_require_if_calm(sim_events(export, "ObjectsLeftOut") == 1);
    assert_string_equal(list_stored(name), "ConfigMap/settings ConfigMap/extras ");
    const char *status = sim_dump(dc_json_at(sim_latest(export), "status"));
    assert_non_null(strstr(status, "Services: Decant is not allowed to list them"));
    assert_non_null(
        strstr(status, "ConfigMap huge: including it would make the manifests exceed"));
    sim_await(strstr(sim_dump(dc_json_at(sim_latest(export), "status")),
                     "Decant is not allowed to create and delete Imports"));
}

static void create_large_map(const char *name, const char *line, size_t bytes)
{
    json_t *map = sim_yaml(
        "{apiVersion: v1, kind: ConfigMap, metadata: {namespace: " NS ", name: %s}}", name);
    dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);

    while (text.len < bytes)
        (void)dc_buf_adds(&text, line);
    sim_put(map, "data.a", json_string(text.data));
    sim_create_json(map);
}

/* Manifests and certificates are each within their limit. */
void reports_a_call_that_is_too_large(void)
{
    const json_t *schedule = create_schedule(NS, "db", "@yearly");
    const json_t *export =
        create_export(NS, "db", WORKLOAD, "db",
                      "include: [ConfigMaps], destination: {s3: {url: '" BUCKET
                      "/db', secretRef: login, certConfigMap: ca}}");

    create_application();
    create_large_map("huge", "x", 700 * DC_KIB);
    create_large_map("ca", "-----BEGIN CERTIFICATE-----\nAA==\n-----END CERTIFICATE-----\n",
                     400 * DC_KIB);
    const char *name = take_with_workload(schedule);
    sim_await(export_says(sim_get(DC_KUBE_VOLUMEEXPORT, NS, name), "are sent"));
    assert_false(has_backup(export, name));
}

static int send_as_user(enum dc_kube_verb verb, const char *more)
{
    const bool creates = verb == DC_KUBE_CREATE;

    return sim_send(
               &(struct sim_request){
                   .user = "ann",
                   .verb = verb,
                   .kind = DC_KUBE_VOLUMEEXPORT,
                   .ns = NS,
                   .name = creates ? NULL : "db",
                   .dry_run = true,
                   .body =
                       creates
                           ? sim_yaml("{apiVersion: protection.decant.dev/v1alpha1, kind: "
                                      "VolumeExport, "
                                      "metadata: {name: new}, spec: {source: {kind: " WORKLOAD
                                      ", name: db}, %s, %s}}",
                                      to_encrypted("db", ""), more)
                           : sim_yaml("{spec: {%s}}", more)})
        .status;
}

/* Each option is refused until the user has exactly the permission that it needs. */
void checks_the_users_permission_for_each_included_kind(void)
{
    static const struct {
        const char *spec, *group, *resource, *verb;
    } rows[] = {
        {"include: [Services]", "", "services", "list"},
        {"include: [ServiceAccounts]", "", "serviceaccounts", "get"},
        {"include: [ConfigMaps]", "", "configmaps", "get"},
        {"include: [Secrets]", "", "secrets", "get"},
        {"include: [Schedule]", "protection.decant.dev", "volumeexports", "get"},
        {"include: [], drill: {schedule: '@daily'}", "", "persistentvolumeclaims", "create"},
    };
    const char *rules =
        "{apiGroups: ['', protection.decant.dev], resources: [pods, volumeexports], verbs: "
        "[create, patch]}, "
        "{apiGroups: [protection.decant.dev], resources: [workloadsnapshots], verbs: [get]}";
    const json_t *role = sim_create(
        "{kind: Role, metadata: {namespace: " NS ", name: ann}, rules: [%s]}", rules);
    const json_t *export = create_export(NS, "db", WORKLOAD, "db",
                                         sim_text("%s, include: []", to_encrypted("db", "")));

    sim_create("{kind: RoleBinding, metadata: {namespace: " NS
               ", name: ann}, roleRef: {apiGroup: "
               "rbac.authorization.k8s.io, kind: Role, name: ann}, subjects: [{kind: User, "
               "name: ann}]}");
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        assert_int_equal(send_as_user(DC_KUBE_CREATE, rows[i].spec), 403);
        assert_int_equal(send_as_user(DC_KUBE_MERGE_PATCH, rows[i].spec), 403);
        sim_patch(role, "{rules: [%s, {apiGroups: ['%s'], resources: [%s], verbs: [%s]}]}",
                  rules, rows[i].group, rows[i].resource, rows[i].verb);
        assert_int_equal(send_as_user(DC_KUBE_CREATE, "fullEvery: 7"),
                         403); /* The default list. */
        assert_int_equal(send_as_user(DC_KUBE_CREATE, rows[i].spec), 201);
        assert_int_equal(send_as_user(DC_KUBE_MERGE_PATCH, rows[i].spec), 200);
    }
    /* Without the field, an export that has no phase yet would get the default list. */
    sim_stop_controller();
    sim_patch_status(export, "{phase: null}");
    assert_int_equal(send_as_user(DC_KUBE_MERGE_PATCH, "include: null"), 403);
    sim_patch_status(export, "{phase: Pending}");
    assert_int_equal(send_as_user(DC_KUBE_MERGE_PATCH, "include: null"), 200);
    sim_patch_status(export, "{phase: null}");
    sim_start_controller(NULL);
    sim_patch(export, "{spec: {" ALL ", Secrets]}}");
    assert_int_equal(
        send_as_user(DC_KUBE_MERGE_PATCH, "snapshotsToKeep: 3, include: [Secrets]"), 200);
}

/*
 * The stored VM references its copy of the instance type, so that another cluster accepts it.
 */
void stores_an_instance_type(void)
{
    const json_t *snapshot = take_snapshot((struct snapshot){.ns = NS, .name = "vm"});

    sim_patch_status(snapshot,
                     "{revisions: [{of: instancetype, name: old, data: {kind: "
                     "VirtualMachineClusterInstancetype, spec: {cpu: {guest: 3}}}}], workload: "
                     "{apiVersion: kubevirt.io/v1, kind: VirtualMachine, metadata: {name: vm}, "
                     "spec: {instancetype: {name: small}, template: {spec: {}}}}}");
    prepare_backups(NS);
    const json_t *export = create_export(NS, "vm", WORKLOAD, "vm", to_bucket("db/vm"));
    sim_await(export_is(export, "Succeeded", "Pushed"));

    json_t *stored = sim_keep(json_deep_copy(get_stored("vm", "ControllerRevision")));
    prepare_backups("elsewhere");
    sim_put(stored, "metadata.namespace", json_string("elsewhere"));
    const json_t *revision = sim_create_json(stored);
    assert_int_equal(dc_json_int(revision, "data.spec.cpu.guest"), 3);
    assert_string_equal(
        dc_json_str(get_stored("vm", "VirtualMachine"), "spec.instancetype.revisionName"),
        sim_name(revision));
}

/* Every attempt fails, also one that starts over after a restart of the controller. */
static void refuse_to_omit_files(Decant__V1alpha1__ExportStatus *status)
{
    struct dc_err err = {0};

    (void)dc_fail(&err, DC_NOT_EMPTY, 0, "files beside disk.img (1): other.key");
    status->error = dc_fill_error_new(&err);
    status->phase = DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_FAILED;
}

/* Agents up to 0.6.0 omit the files, and report that with their success. */
static void report_omitted_files(Decant__V1alpha1__ExportStatus *status)
{
    static Decant__V1alpha1__VolumeContent content = DECANT__V1ALPHA1__VOLUME_CONTENT__INIT;
    static char left_out[] = "files beside disk.img (1): luks.key";

    content.left_out = left_out;
    status->content = &content;
    status->phase = DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_SUCCEEDED;
}

void pushes_with_a_loss_only_if_it_is_accepted(void)
{
    sim_create_filled_claim(NS, "disk", "monday");
    give_login(NS);
    sim_bucket_is.push_ms = SIM_DAY;
    const json_t *export =
        create_export(NS, "out", "PersistentVolumeClaim", "disk", to_bucket("disk.img"));

    sim_await(export_is(export, "Running", "Pushing"));
    sim_bucket_is.describing_push = refuse_to_omit_files;
    sim_await(export_is(export, "Pending", "FilesOmitted"));
    assert_true(export_says(export, "kubectl patch volumeexport out -n shop"));

    sim_bucket_is.describing_push = report_omitted_files;
    sim_await(export_is(export, "Pending", "FilesOmitted") && export_says(export, "luks.key"));

    sim_bucket_is.describing_push = NULL;
    sim_bucket_is.push_ms = SIM_SECOND;
    sim_bucket_is.has_ambiguous_disks = true;
    sim_patch(export, "{spec: {acceptedLosses: [FilesOmitted]}}");
    sim_await(export_is(export, "Pending", "AmbiguousDisk") &&
              export_says(export, "[\"FilesOmitted\",\"AmbiguousDisk\"]"));
    assert_null(sim_bucket_read(BUCKET "/disk.img"));

    sim_patch(export, "{spec: {acceptedLosses: [FilesOmitted, AmbiguousDisk]}}");
    sim_await(export_is(export, "Succeeded", "Pushed"));
}
