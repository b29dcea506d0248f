// SPDX-License-Identifier: Apache-2.0
/* unit/cli/test_cli_class_cleanup.c - which leftovers the StorageClass test reports. */
#include "lib/scene.h"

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

static void a_terminating_snapshot_is_a_leftover(void **state)
{
    static const struct scene_row rows[] = {
        {SOURCE "test-disk", "after 0 s: VolumeSnapshot n/s is still there"},
        {SOURCE "other", ""},
        {FOR_CLONE_OF "created", "after 0 s: VolumeSnapshot volumes/s is still there"},
        {FOR_CLONE_OF "other", ""},
        {"error=404", ""},
        {"error=403", "after 0 s: no list"},
    };

    (void)state;
    scene_check("s.kind=VolumeSnapshot s" DELETING, rows, DC_LEN(rows), clean_up);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_terminating_snapshot_is_a_leftover)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
