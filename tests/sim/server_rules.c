// SPDX-License-Identifier: Apache-2.0
/*
 * sim/server_rules.c - tests of the API server's responses, which run against both the
 * simulated and the real one.
 */
#include <string.h>

#include "kube/cache.h"
#include "kube/watch.h"
#include "sim/rules.h"

#define VERSION   "metadata.resourceVersion"
#define OTHER_UID "00000000-0000-4000-a000-000000000000"
#define CLAIM_SPEC                                                                           \
    "storageClassName: none, accessModes: [ReadWriteOnce], resources: {requests: {storage: " \
    "1024Mi}}"

static struct sim_reply send_about(enum dc_kube_verb verb, const json_t *object,
                                   const char *subresource, const char *body)
{
    return sim_send(
        &(struct sim_request){.verb = verb,
                              .kind = sim_kind(object),
                              .ns = sim_namespace(object),
                              .name = verb == DC_KUBE_CREATE ? NULL : sim_name(object),
                              .subresource = subresource,
                              .body = body ? sim_yaml("%s", body) : NULL});
}

#define MERGE(object, body) send_about(DC_KUBE_MERGE_PATCH, object, NULL, body).status
#define MERGE_STATUS(object, body) \
    send_about(DC_KUBE_MERGE_PATCH, object, "status", body).status
#define JSON_PATCH(object, body) send_about(DC_KUBE_JSON_PATCH, object, NULL, body).status
#define DELETE(object, options)  send_about(DC_KUBE_DELETE, object, NULL, options).status

static int replace_object(const json_t *object)
{
    return send_about(DC_KUBE_REPLACE, object, NULL, sim_dump(object)).status;
}

static struct sim_reply try_create(const char *text)
{
    return send_about(DC_KUBE_CREATE, sim_yaml("%s", text), NULL, text);
}

static const char *write_map(const struct rule_place *at, const char *metadata)
{
    return sim_text(
        "{apiVersion: v1, kind: ConfigMap, metadata: {namespace: %s, %s}, data: {a: b}}",
        at->ns, metadata);
}

static const json_t *create_map(const struct rule_place *at, const char *metadata)
{
    return sim_create("%s", write_map(at, metadata));
}

/* A Population is a custom resource whose status nothing else writes here. */
static const json_t *create_population(const struct rule_place *at)
{
    return sim_create(
        "{kind: Population, metadata: {namespace: %s, name: p}, status: {lastError: dropped}}",
        at->ns);
}

static json_t *change_field(const json_t *object, const char *path, const char *text)
{
    json_t *copy = sim_keep(json_deep_copy(object));

    sim_put(copy, path, json_string(text));
    return copy;
}

static void creating_validates_and_completes_an_object(const struct rule_place *at)
{
    const json_t *map = create_map(at, "name: a, labels: {}, finalizers: [], uid: " OTHER_UID);
    struct sim_reply again = try_create(write_map(at, "name: a"));

    assert_string_not_equal(sim_uid(map), OTHER_UID);
    assert_null(dc_json_at(map, "metadata.labels"));
    assert_null(dc_json_at(map, "metadata.finalizers"));
    assert_null(dc_json_at(map, "metadata.generation"));
    assert_int_equal(again.status, 409);
    assert_text(again.body, "reason", "AlreadyExists");
    assert_int_equal(try_create(write_map(at, "name: b, resourceVersion: '1'")).status, 500);
    assert_int_equal(
        try_create(write_map(&(struct rule_place){.ns = "absent"}, "name: b")).status, 404);

    map = create_map(at, sim_text("generateName: a%070d", 0));
    assert_int_equal(strlen(sim_name(map)), 63);
    struct sim_reply dry =
        sim_send(&(struct sim_request){.verb = DC_KUBE_CREATE,
                                       .kind = DC_KUBE_CONFIGMAP,
                                       .ns = at->ns,
                                       .body = sim_yaml("%s", write_map(at, "name: dry")),
                                       .dry_run = true});
    assert_int_equal(dry.status, 201);
    assert_null(sim_get(DC_KUBE_CONFIGMAP, at->ns, "dry"));
}

static void invalid_metadata_is_rejected(const struct rule_place *at)
{
    const char *const wrong[] = {
        "name: Capital",
        "name: a-",
        "name: a..b",
        "name: a_b",
        sim_text("name: a%0253d", 0),
        sim_text("name: a, labels: {k: a%063d}", 0),
        sim_text("name: a, labels: {a%063d: v}", 0),
        "name: a, labels: {k: a-}",
        "name: a, labels: {k: 'a b'}",
        "name: a, annotations: {a/b/c: v}",
        sim_text("name: a, annotations: {k: a%0262144d}", 0),
        "name: a, ownerReferences: [{apiVersion: v1, kind: Pod, name: p}]",
        ("name: a, ownerReferences: [{apiVersion: v1, kind: Pod, name: p, uid: u, controller: "
         "true}, "
         "{apiVersion: v1, kind: Pod, name: q, uid: v, controller: true}]"),
    };

    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        sim_require(try_create(write_map(at, wrong[i])).status == 422, "not invalid: %.80s",
                    wrong[i]);
    create_map(at, sim_text("name: a%0252d, labels: {example.org/k: a%062d, empty: ''}", 0, 0));
}

static void a_stale_resource_version_causes_a_conflict(const struct rule_place *at)
{
    const json_t *old = create_map(at, "name: a"), *map = sim_patch(old, "{data: {a: c}}");

    assert_false(sim_equal(old, map, VERSION));
    assert_true(sim_equal(map, sim_patch(map, "{data: {a: c}}"), VERSION));
    assert_int_equal(replace_object(old), 409);
    assert_int_equal(
        MERGE(map, sim_text("{metadata: {resourceVersion: '%s'}}", dc_json_str(old, VERSION))),
        409);
    assert_int_equal(replace_object(change_field(map, "metadata.uid", OTHER_UID)), 409);
    assert_int_equal(MERGE(map, "{metadata: {uid: " OTHER_UID "}}"), 422);
    assert_int_equal(MERGE(map, "{metadata: {name: b}}"), 400);
    assert_int_equal(replace_object(change_field(old, VERSION, NULL)), 200);
    assert_int_equal(replace_object(change_field(create_population(at), VERSION, NULL)), 422);
    assert_int_equal(MERGE(change_field(map, "metadata.name", "absent"), "{data: {a: c}}"),
                     404);
}

static void a_json_patch_applies_only_if_its_tests_pass(const struct rule_place *at)
{
    const json_t *map =
        create_map(at, "name: a, annotations: {a/b: c}, finalizers: [a/a, a/b]");
    struct sim_reply failed =
        send_about(DC_KUBE_JSON_PATCH, map, NULL,
                   "[{op: remove, path: /data/a}, {op: test, path: /metadata/name, value: b}]");

    assert_int_equal(failed.status, 422);
    assert_null(dc_json_at(failed.body, "details.causes"));
    assert_text(sim_latest(map), "data.a", "b");
    assert_int_equal(
        JSON_PATCH(map, "[{op: test, path: /metadata/annotations/a~1b, value: c}]"), 200);
    assert_int_equal(JSON_PATCH(map, "[{op: test, path: /data/absent, value: null}]"), 200);
    assert_int_equal(JSON_PATCH(map, "[{op: test, path: /data/absent, value: ''}]"), 422);
    assert_int_equal(
        JSON_PATCH(map, "[{op: test, path: /metadata/labels/absent, value: null}]"), 422);
    assert_int_equal(JSON_PATCH(map, "[{op: add, path: /metadata/labels/k, value: v}]"), 422);
    assert_int_equal(JSON_PATCH(map, "[{op: remove, path: /data/absent}]"), 422);
    assert_int_equal(JSON_PATCH(map, "[{op: replace, path: /data/new, value: v}]"), 200);
    assert_int_equal(JSON_PATCH(map, "[{op: remove, path: /metadata/finalizers/2}]"), 422);
    assert_int_equal(
        JSON_PATCH(map, "[{op: replace, path: /metadata/resourceVersion, value: '1'}]"), 409);
    assert_int_equal(JSON_PATCH(map, "[{op: add, path: /metadata/finalizers/-, value: a/c}, "
                                     "{op: remove, path: /metadata/finalizers/0}]"),
                     200);
    assert_json(sim_latest(map), "metadata.finalizers", "[a/b, a/c]");
    assert_null(
        dc_json_at(sim_patch(map, "{metadata: {finalizers: []}}"), "metadata.finalizers"));
}

static void the_status_is_written_only_through_its_subresource(const struct rule_place *at)
{
    const json_t *p = create_population(at);

    assert_null(dc_json_at(p, "status"));
    assert_null(dc_json_at(sim_patch(p, "{status: {lastError: a}}"), "status"));
    p = sim_patch_status(p, "{status: {lastError: a, unknown: b}, metadata: {labels: {k: v}}}");
    assert_json(p, "status", "{lastError: a}");
    assert_null(dc_json_at(p, "metadata.labels"));
    assert_int_equal(dc_json_int(p, "metadata.generation"), 1);
    assert_int_equal(MERGE_STATUS(p, "{status: {lastError: 1}}"), 422);
    assert_int_equal(MERGE_STATUS(p, "{status: {phase: Unheard}}"), 422);
    assert_int_equal(
        MERGE_STATUS(p, "{status: {lastError: b}, metadata: {resourceVersion: '1'}}"), 409);
    /* A status patch ignores a wrong UID. */
    assert_int_equal(
        MERGE_STATUS(p, "{status: {lastError: b}, metadata: {uid: " OTHER_UID "}}"), 200);
    assert_int_equal(MERGE_STATUS(create_map(at, "name: a"), "{status: {}}"), 404);
}

static void custom_resources_follow_their_schema(const struct rule_place *at)
{
    const json_t *import = sim_create("{kind: Import, metadata: {namespace: %s, name: i}, "
                                      "spec: {unknown: a, blank: {}}}",
                                      at->ns);
    const json_t *snapshot =
        sim_create("{kind: VolumeSnapshot, metadata: {namespace: %s, name: s}, "
                   "spec: {source: {persistentVolumeClaimName: a}}}",
                   at->ns);

    assert_null(dc_json_at(import, "spec.unknown"));
    assert_text(import, "spec.contentType", "kubevirt");
    assert_int_equal(MERGE(snapshot, "{spec: {source: {persistentVolumeClaimName: b}}}"), 422);
    assert_int_equal(MERGE(import, "{spec: null}"), 422);

    const json_t *grant = sim_create(
        "{kind: ReferenceGrant, metadata: {namespace: %s, name: g, finalizers: [a/a]}, spec: {"
        "from: [{group: '', kind: Pod, namespace: a}], to: [{group: '', kind: Secret}]}}",
        at->ns);
    assert_int_equal(MERGE(grant, "{spec: {to: [{group: ''}]}}"), 422);
    assert_int_equal(
        dc_json_int(sim_patch(grant, "{metadata: {labels: {k: v}}}"), "metadata.generation"),
        1);
    assert_int_equal(dc_json_int(sim_patch(grant, "{spec: {to: [{group: '', kind: Pod}]}}"),
                                 "metadata.generation"),
                     2);
    sim_delete(grant);
    assert_int_equal(dc_json_int(sim_latest(grant), "metadata.generation"), 3);
    sim_set_finalizer(grant, "a/a", false);
}

static void cel_rules_validate_an_import(const struct rule_place *at)
{
    static const struct {
        const char *spec;
        int status;
    } imports[] = {
        {"{}", 422},
        {"{blank: {}, http: {url: 'http://a/b'}}", 422},
        {"{http: {url: ' HTTPS://[::1]:8/b '}}", 201},
        {"{http: {url: 'ftp://a/b'}}", 422},
        {"{http: {url: 'http:///b'}}", 422},
        {"{http: {url: 'http://a b/c'}}", 422},
        {"{http: {url: 'a/b'}}", 422},
        {"{http: {url: 'http://u:p@a/b'}}", 422},
        {"{http: {url: 'http://a/b', extraHeaders: ['Accept: a']}}", 201},
        {"{http: {url: 'http://a/b', extraHeaders: ['RANGE: a']}}", 422},
        {"{http: {url: 'http://a/b', extraHeaders: ['a b: c']}}", 422},
        {"{registry: {url: 'docker://a/b'}}", 201},
        {"{registry: {url: 'docker:// a'}}", 422},
        {"{blank: {}, deviceNodes: true}", 422},
    };

    for (size_t i = 0; i < sizeof imports / sizeof *imports; i++) {
        struct sim_reply reply = sim_send(&(struct sim_request){
            .verb = DC_KUBE_CREATE,
            .kind = DC_KUBE_IMPORT,
            .ns = at->ns,
            .dry_run = true,
            .body = sim_yaml("{apiVersion: " DC_KUBE_GROUP
                             "/v1alpha1, kind: Import, metadata: {name: i}, spec: %s}",
                             imports[i].spec)});

        sim_require(reply.status == imports[i].status, "%s: %s", imports[i].spec,
                    sim_dump(reply.body));
    }
}

static void deletion_respects_preconditions_and_finalizers(const struct rule_place *at)
{
    const json_t *map = create_map(at, "name: a, finalizers: [a/a, orphan]");

    assert_int_equal(DELETE(map, "{preconditions: {uid: " OTHER_UID "}}"), 409);
    assert_int_equal(DELETE(map, "{preconditions: {resourceVersion: '1'}}"), 409);
    assert_int_equal(MERGE(map, "{metadata: {deletionTimestamp: '2026-01-01T00:00:00Z'}}"),
                     422);
    struct sim_reply held =
        send_about(DC_KUBE_DELETE, map, NULL, "{propagationPolicy: Background}");
    assert_int_equal(held.status, 200);
    assert_true(dc_json_is_deleting(held.body));
    assert_json(held.body, "metadata.finalizers", "[a/a]");
    assert_int_equal(MERGE(map, "{metadata: {finalizers: [a/a, a/b]}}"), 422);
    assert_true(dc_json_is_deleting(sim_patch(map, "{metadata: {deletionTimestamp: null}}")));
    assert_int_equal(try_create(write_map(at, "name: a")).status, 409);
    assert_true(dc_json_is_deleting(sim_patch(map, "{metadata: {finalizers: null}}")));
    assert_null(sim_latest(map));
    assert_int_equal(DELETE(map, "{}"), 404);

    const json_t *second = create_map(at, "name: a");
    assert_false(dc_json_is_same_object(map, second));
    assert_text(send_about(DC_KUBE_DELETE, second, NULL, "{}").body, "kind", "Status");
}

static const char *list_names(const struct rule_place *at, const char *labels,
                              const char *fields)
{
    const json_t *list = sim_send(&(struct sim_request){.verb = DC_KUBE_LIST,
                                                        .kind = DC_KUBE_SECRET,
                                                        .ns = at->ns,
                                                        .label_selector = labels,
                                                        .field_selector = fields})
                             .body;
    const char *names = dc_json_text_or_empty(list, "reason");
    json_t *item;
    size_t i;

    json_array_foreach (json_object_get(list, "items"), i, item)
        names = sim_text("%s%s", names, sim_name(item));
    return names;
}

static void lists_support_selectors_and_pages(const struct rule_place *at)
{
    const json_t *c = sim_create(
        "{kind: Secret, metadata: {namespace: %s, name: c}, stringData: {k: v}}", at->ns);
    struct sim_request list = {
        .verb = DC_KUBE_LIST, .kind = DC_KUBE_SECRET, .ns = at->ns, .limit = 2};

    assert_json(c, "data", "{k: dg==}");
    sim_create("{kind: Secret, metadata: {namespace: %s, name: b, labels: {k: w}}}", at->ns);
    sim_create("{kind: Secret, metadata: {namespace: %s, name: a, labels: {k: v, l: v}}}",
               at->ns);
    assert_string_equal(list_names(at, "k", NULL), "ab");
    assert_string_equal(list_names(at, "!k", NULL), "c");
    assert_string_equal(list_names(at, "k=v", NULL), "a");
    assert_string_equal(list_names(at, "k!=v", NULL), "bc");
    assert_string_equal(list_names(at, "k in (v, w),!l", NULL), "b");
    assert_string_equal(list_names(at, "k notin (w)", NULL), "ac");
    assert_string_equal(list_names(at, NULL, "type=Opaque,metadata.name!=b"), "ac");
    assert_string_equal(list_names(at, NULL, "data.k=v"), "BadRequest");

    const json_t *first = sim_send(&list).body;
    assert_int_equal(json_array_size(json_object_get(first, "items")), 2);
    assert_null(json_object_get(json_array_get(json_object_get(first, "items"), 0), "kind"));
    sim_delete(c); /* Later pages show the state at the time of the first. */
    list.page = dc_json_str(first, "metadata.continue");
    const json_t *second = sim_send(&list).body;
    assert_text(json_array_get(json_object_get(second, "items"), 0), "metadata.name", "c");
    assert_true(sim_equal(first, second, VERSION));
    assert_text(second, "metadata.continue", "");

    list.page = NULL;
    list.metadata_only = true;
    const json_t *item = json_array_get(json_object_get(sim_send(&list).body, "items"), 0);
    assert_text(item, "kind", "PartialObjectMetadata");
    assert_null(json_object_get(item, "type"));
}

static const json_t *create_claim(const struct rule_place *at, const char *name,
                                  const char *more)
{
    return sim_create(
        "{kind: PersistentVolumeClaim, metadata: {namespace: %s, name: %s}, spec: {" CLAIM_SPEC
        ", %s}}",
        at->ns, name, more);
}

static size_t count_cached(const struct dc_kube_watch *watch)
{
    return dc_kube_cache_count(dc_kube_watch_cache(watch));
}

static void a_watch_follows_its_label_selector(const struct rule_place *at)
{
    const struct dc_kube_watch_spec spec = {
        .kind = DC_KUBE_PVC, .ns = at->ns, .label_selector = "k=v"};
    const json_t *claim = sim_patch(create_claim(at, "a", ""), "{metadata: {labels: {k: v}}}");
    struct dc_kube_watch *watch = NULL;
    struct dc_kube_watch_stats stats;
    struct dc_err err = {0};

    assert_int_equal(
        dc_kube_watch_start(at->kube, &spec, &(struct dc_kube_watch_events){0}, &watch, &err),
        0);
    sim_await(count_cached(watch) == 1);
    sim_patch(claim, "{metadata: {labels: {k: w}}}");
    sim_await(count_cached(watch) == 0);
    sim_patch(claim, "{metadata: {labels: {k: v}}}");
    sim_await(count_cached(watch) == 1);
    sim_delete(claim);
    sim_await(count_cached(watch) == 0);
    dc_kube_watch_stats(watch, &stats);
    assert_int_equal(stats.skipped, 0);
    dc_kube_watch_stop(watch);
}

static void pvcs_get_defaults_and_are_mostly_immutable(const struct rule_place *at)
{
    const json_t *claim =
        create_claim(at, "a", "dataSourceRef: {apiGroup: example.org, kind: Thing, name: t}");

    assert_text(claim, "spec.volumeMode", "Filesystem");
    assert_text(claim, "spec.resources.requests.storage", "1Gi");
    assert_text(claim, "spec.dataSource.name", "t");
    assert_text(claim, "status.phase", "Pending");
    assert_json(claim, "metadata.finalizers", "[kubernetes.io/pvc-protection]");
    assert_int_equal(MERGE(claim, "{spec: {volumeMode: Block}}"), 422);
    assert_int_equal(MERGE(claim, "{spec: {storageClassName: other}}"), 422);
    assert_int_equal(MERGE(claim, "{spec: {accessModes: [ReadWriteMany]}}"), 422);
    assert_int_equal(MERGE(claim, "{spec: {dataSource: null, dataSourceRef: null}}"), 422);
    assert_in_range(MERGE(claim, "{spec: {resources: {requests: {storage: 2Gi}}}}"), 403, 422);
    assert_int_equal(MERGE(claim, "{spec: {volumeName: absent}}"), 200);
    assert_int_equal(MERGE(claim, "{spec: {volumeName: other}}"), 422);
    assert_int_equal(MERGE_STATUS(claim, "{metadata: {uid: " OTHER_UID "}}"), 422);

    claim = create_claim(at, "b", "dataSource: {apiGroup: example.org, kind: Thing, name: t}");
    assert_null(dc_json_at(claim, "spec.dataSource"));
    claim = create_claim(at, "c", "dataSource: {kind: PersistentVolumeClaim, name: a}");
    assert_text(claim, "spec.dataSourceRef.name", "a");
    claim = create_claim(at, "d",
                         "dataSourceRef: {kind: PersistentVolumeClaim, name: a, namespace: b}");
    assert_null(dc_json_at(claim, "spec.dataSourceRef"));
}

static void pvs_get_defaults_and_keep_their_source(const struct rule_place *at)
{
    const json_t *volume = sim_create(
        "{kind: PersistentVolume, metadata: {name: %s}, spec: {storageClassName: %s, "
        "accessModes: [ReadWriteOnce], "
        "capacity: {storage: 2000000}, csi: {driver: example.org, volumeHandle: h}}}",
        at->ns, at->ns);

    assert_text(volume, "spec.capacity.storage", "2M");
    assert_text(volume, "spec.persistentVolumeReclaimPolicy", "Retain");
    assert_int_equal(MERGE(volume, "{spec: {csi: {volumeHandle: other}}}"), 422);
    assert_int_equal(MERGE(volume, "{spec: {volumeMode: Block}}"), 422);
    assert_int_equal(
        MERGE(volume, "{spec: {storageClassName: other, accessModes: [ReadWriteMany]}}"), 200);
    sim_delete(volume);
    sim_await(!sim_latest(volume));
}

static void the_scale_subresource_changes_the_replicas(const struct rule_place *at)
{
    const json_t *set =
        sim_create("{kind: StatefulSet, metadata: {namespace: %s, name: s}, "
                   "spec: {replicas: 0, selector: {matchLabels: {k: v}}, "
                   "template: {metadata: {labels: {k: v}}, spec: {nodeSelector: {k: none}, "
                   "containers: [{name: c, image: none}]}}}}",
                   at->ns);

    assert_text(set, "spec.persistentVolumeClaimRetentionPolicy.whenScaled", "Retain");
    assert_int_equal(MERGE(set, "{spec: {selector: {matchLabels: {k: w}}, template: {metadata: "
                                "{labels: {k: w}}}}}"),
                     422);
    assert_int_equal(send_about(DC_KUBE_MERGE_PATCH, set, "scale",
                                "{metadata: {uid: " OTHER_UID "}, spec: {replicas: 1}}")
                         .status,
                     409);
    assert_int_equal(send_about(DC_KUBE_MERGE_PATCH, set, "scale",
                                "{metadata: {resourceVersion: '1'}, spec: {replicas: 1}}")
                         .status,
                     409);
    assert_text(send_about(DC_KUBE_MERGE_PATCH, set, "scale", "{spec: {replicas: 1}}").body,
                "kind", "Scale");
    assert_int_equal(dc_json_int(sim_latest(set), "spec.replicas"), 1);
    assert_int_equal(dc_json_int(sim_latest(set), "metadata.generation"), 2);
}

static bool is_allowed(const char *ns, const char *attributes)
{
    return dc_json_bool(sim_create("{kind: SubjectAccessReview, spec: {user: ann, "
                                   "resourceAttributes: {namespace: '%s', %s}}}",
                                   ns, attributes),
                        "status.allowed");
}

static void a_role_grants_only_what_it_lists(const struct rule_place *at)
{
    sim_create("{kind: Role, metadata: {namespace: %s, name: r}, rules: ["
               "{apiGroups: [''], resources: [secrets], resourceNames: [a], verbs: [get]}, "
               "{apiGroups: [apps], resources: [statefulsets/scale], verbs: ['*']}]}\n---\n"
               "{kind: RoleBinding, metadata: {namespace: %s, name: r}, roleRef: {kind: Role, "
               "name: r}, "
               "subjects: [{kind: User, name: ann}]}",
               at->ns, at->ns);
    sim_await(is_allowed(at->ns, "verb: get, resource: secrets, name: a"));
    assert_false(is_allowed(at->ns, "verb: get, resource: secrets, name: b"));
    assert_false(is_allowed(at->ns, "verb: get, resource: secrets"));
    assert_false(is_allowed(at->ns, "verb: delete, resource: secrets, name: a"));
    assert_false(is_allowed("default", "verb: get, resource: secrets, name: a"));
    assert_false(is_allowed("", "verb: get, resource: secrets, name: a"));
    assert_true(is_allowed(
        at->ns, "verb: patch, group: apps, resource: statefulsets, subresource: scale"));
    assert_false(is_allowed(at->ns, "verb: patch, group: apps, resource: statefulsets"));
}

static int create_as(const char *user, const char *text)
{
    const json_t *object = sim_yaml("%s", text);

    return sim_send(&(struct sim_request){.user = user,
                                          .verb = DC_KUBE_CREATE,
                                          .kind = sim_kind(object),
                                          .ns = sim_namespace(object),
                                          .body = object,
                                          .dry_run = true})
        .status;
}

static void admission_policies_restrict_the_controller_and_users(const struct rule_place *at)
{
    const char *export = sim_text(
        "{apiVersion: " DC_PROTECTION_GROUP "/v1alpha1, kind: VolumeExport, metadata: "
        "{namespace: %s, name: e}, spec: {source: {kind: PersistentVolumeClaim, name: a}}}",
        at->ns);
    const char *secret =
        sim_text("apiVersion: v1, kind: Secret, metadata: {namespace: %s, ownerReferences: "
                 "[{apiVersion: " DC_KUBE_GROUP "/v1alpha1, kind: Upload, name: a, uid: a}]",
                 at->ns);

    assert_int_equal(create_as(SIM_CONTROLLER, sim_text("{%s, name: upload-a}}", secret)), 201);
    assert_int_equal(create_as(SIM_CONTROLLER, sim_text("{%s, name: other}}", secret)), 403);
    assert_int_equal(
        create_as(SIM_CONTROLLER, sim_text("{%s, name: upload-a}, type: other}", secret)), 403);

    const json_t *role =
        sim_create("{kind: RoleBinding, metadata: {namespace: %s, name: r}, roleRef: {kind: "
                   "Role, name: r}, subjects: [{kind: User, name: ann}]}\n---\n"
                   "{kind: Role, metadata: {namespace: %s, name: r}, rules: [{apiGroups: "
                   "['*'], resources: [volumeexports], verbs: [create]}]}",
                   at->ns, at->ns);
    sim_await(is_allowed(at->ns, "verb: create, group: " DC_PROTECTION_GROUP
                                 ", resource: volumeexports"));
    assert_int_equal(create_as("ann", export), 403);
    sim_patch(
        role,
        "{rules: [{apiGroups: ['*'], resources: [volumeexports, pods], verbs: [create]}]}");
    sim_await(create_as("ann", export) == 201);
}

static void an_update_without_a_version_creates_a_lease_once(const struct rule_place *at)
{
    const json_t *lease =
        sim_yaml("{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: "
                 "{namespace: %s, name: l}, spec: {holderIdentity: a}}",
                 at->ns);

    assert_int_equal(replace_object(lease), 201);
    assert_int_equal(replace_object(lease), 422);
}

const struct rule server_rules[] = {
    RULE(creating_validates_and_completes_an_object),
    RULE(invalid_metadata_is_rejected),
    RULE(a_stale_resource_version_causes_a_conflict),
    RULE(an_update_without_a_version_creates_a_lease_once),
    RULE(a_json_patch_applies_only_if_its_tests_pass),
    RULE(the_status_is_written_only_through_its_subresource),
    RULE(custom_resources_follow_their_schema),
    RULE(deletion_respects_preconditions_and_finalizers),
    RULE(lists_support_selectors_and_pages),
    RULE(a_watch_follows_its_label_selector),
    RULE(pvcs_get_defaults_and_are_mostly_immutable),
    RULE(pvs_get_defaults_and_keep_their_source),
    RULE(the_scale_subresource_changes_the_replicas),
    RULE(a_role_grants_only_what_it_lists),
    RULE(cel_rules_validate_an_import),
    RULE(admission_policies_restrict_the_controller_and_users),
    {0},
};
