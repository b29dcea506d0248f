// SPDX-License-Identifier: Apache-2.0
/* unit/cli/test_cli_class_cleanup.c - which leftovers the StorageClass test reports. */
#include "lib/scene.h"
#include "lib/test.h"

#include "cli/doctor/class_test/class_test.h"

static const struct scene *cluster;

/* Every request succeeds, but no object disappears, as if each had a finalizer. */
__typeof__(cli_send_request) __wrap_cli_send_request;
enum dc_kube_answer __wrap_cli_send_request(struct cli_session *s,
                                            const struct dc_kube_request *request, json_t **ret,
                                            struct dc_err *err)
{
    (void)s, (void)request, (void)err;
    *ret = json_pack("{s{ss}}", "metadata", "uid", "created");
    return DC_KUBE_DONE;
}

__typeof__(cli_list) __wrap_cli_list;
enum dc_kube_answer __wrap_cli_list(struct cli_session *s, const struct dc_kube_request *list,
                                    json_t **ret, struct dc_err *err)
{
    (void)s;
    if (list->ref.kind == DC_KUBE_SNAPSHOT && dc_json_at(cluster->objects, "error")) {
        (void)dc_fail(err, DC_REMOTE, 0, "no list");
        return dc_json_int(cluster->objects, "error") == 404 ? DC_KUBE_NOT_FOUND
                                                             : DC_KUBE_DENIED;
    }
    *ret = scene_list(cluster, list->ref.kind);
    for (size_t i = json_array_size(*ret); list->ref.ns && i-- > 0;)
        if (!dc_json_text_is(json_array_get(*ret, i), "metadata.namespace", list->ref.ns))
            (void)json_array_remove(*ret, i);
    return DC_KUBE_DONE;
}

static void clean_up(struct scene *s)
{
    dc_autojson json_t *created = json_array(), *retained = json_array();
    struct class_test p = {.settings = &(struct cli_settings){0},
                           .id = "test",
                           .ns = "n",
                           .volumes_ns = "volumes",
                           .created = created,
                           .retained = retained};
    struct dc_err err = {0};

    cluster = s;
    assert_int_equal(class_test_create_object(&p, DC_KUBE_PVC, "disk", json_object(), &err), 0);
    scene_add(s, class_test_clean_up(&p, &err) != 0, "%s", err.msg);
}

#define SOURCE       "s.spec.source.persistentVolumeClaimName="
#define FOR_CLONE_OF "s.metadata.namespace=volumes s@" DC_ANNOTATION_ORIGIN "="

static const struct scene_case a_terminating_snapshot_is_a_leftover[] = {
    {"a snapshot of the test's PVC", SOURCE "test-disk",
     "after 0 s: VolumeSnapshot n/s is still there"},
    {"a snapshot of another PVC", SOURCE "other", ""},
    {"a temporary snapshot for the test's clone", FOR_CLONE_OF "created",
     "after 0 s: VolumeSnapshot volumes/s is still there"},
    {"a temporary snapshot for another clone", FOR_CLONE_OF "other", ""},
    {"the cluster has no snapshots", "error=404", ""},
    {"the list is denied", "error=403", "after 0 s: no list"},
};

SCENE_TEST(a_terminating_snapshot_is_a_leftover, "s.kind=VolumeSnapshot s" DELETING, clean_up);
