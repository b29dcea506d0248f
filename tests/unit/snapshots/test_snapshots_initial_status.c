// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_initial_status.c - what a new snapshot takes and records, and what is refused. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "runtime/names.h"
#include "snapshots/initial_status.h"

#define NOW "2026-01-31T12:00:00Z"
#define CLAIM(name, phase)                                                                     \
    "{\"metadata\":{\"name\":\"" name "\",\"uid\":\"c\",\"labels\":{\"l\":\"1\",\"protection." \
    "decant.dev/group-x\":\"true\"},\"annotations\""                                           \
    ":{\"pv.kubernetes.io/bind-completed\":\"yes\",\"mine\":\"2\"}},\"spec\":{\"volumeName\":" \
    "\"pv\",\"dataSourceRef\":{\"kind\":\"Import\"},\"storageClassName\":\"fast\"},"           \
    "\"status\":"                                                                              \
    "{\"phase\":\"" phase "\"}}"
#define CLASS(name, driver, more) \
    "{\"metadata\":{\"name\":\"" name "\"" more "},\"driver\":\"" driver "\"}"
#define DEFAULT \
    ",\"annotations\":{\"snapshot.storage.kubernetes.io/is-default-class\":\"true\"}"
#define POD(name)                                                                   \
    "{\"metadata\":{\"name\":\"" name "\"},\"spec\":{\"volumes\":[{\"name\":\"v\"," \
    "\"persistentVolumeClaim\":{\"claimName\":\"a\"}}]},\"status\":{\"phase\":\"Running\"}}"

static json_t *parse(const char *text)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    assert_int_equal(dc_json_parse(text, strlen(text), &j, &err), 0);
    return j;
}

/*
 * Snapshots the PVCs in `named`. Their volumes use the driver d, except that b has no driver.
 */
static json_t *begin(const char *named, const char *claims, const char *classes,
                     const char *pods, struct dc_ws_refusal *refusal)
{
    dc_autojson json_t *snapshot =
        parse("{\"metadata\":{\"name\":\"s\",\"uid\":\"u\"},\"spec\":"
              "{\"source\":{\"kind\":\"Deployment\",\"name\":\"web\"}}}");
    dc_autojson json_t *workload = parse(
        "{\"apiVersion\":\"apps/v1\",\"kind\":\"Deployment\",\"metadata\":{\"name\":\"web\","
        "\"uid\":\"w\",\"annotations\":{\"kubectl.kubernetes.io/last-applied-configuration\":"
        "\"{}\"}},\"spec\":{\"replicas\":2},\"status\":{}}");
    dc_autojson json_t *all = parse(claims), *of_driver = parse(classes), *users = parse(pods);
    dc_autojson json_t *volumes = parse("{\"a\":{\"spec\":{\"csi\":{\"driver\":\"d\","
                                        "\"fsType\":\"ext4\"}}},\"b\":{\"spec\":{}}}");
    const struct dc_ws_findings findings = {workload,  all,  users, volumes,
                                            of_driver, NULL, NULL,  .revisions = NULL};
    struct dc_workload_volumes found = {parse(named), json_array()};
    json_t *status = dc_ws_build_initial_status(snapshot, &found, &findings, NOW, refusal);

    dc_workload_volumes_done(&found);
    return status;
}

TEST(refusals_say_what_to_do)
{
    static const struct {
        const char *named, *claims, *classes, *reason, *text;
    } rows[] = {
        {"[]", "[]", "[]", "NoVolumes", "Deployment web has no PVCs"},
        {"[\"a\"]", "[]", "[]", "ClaimNotFound", "a: it has not been created"},
        {"[\"a\"]", "[" CLAIM("a", "Pending") "]", "[]", "ClaimNotReady", "a: it is not bound"},
        {"[\"a\"]", "[" CLAIM("a", "Bound") "]", "[" CLASS("x", "other", "") "]", "NoVolumes",
         "no VolumeSnapshotClass for the driver d"},
        {"[\"b\"]", "[" CLAIM("b", "Bound") "]", "[" CLASS("x", "d", "") "]", "NoVolumes",
         "no CSI driver"},
        {"[\"a\"]", "[" CLAIM("a", "Bound") "]",
         "[" CLASS("x", "d", "") "," CLASS("y", "d", "") "]", "SeveralSnapshotClasses",
         "has 2 VolumeSnapshotClasses"},
        {"[\"a\"]", "[" CLAIM("a", "Bound") "]",
         "[" CLASS("x", "d", DEFAULT) "," CLASS("y", "d", DEFAULT) "]",
         "SeveralSnapshotClasses", "has 2 VolumeSnapshotClasses"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_ws_refusal refusal;

        assert_null(begin(rows[i].named, rows[i].claims, rows[i].classes, "[]", &refusal));
        assert_string_equal(refusal.reason, rows[i].reason);
        assert_non_null(strstr(refusal.message, rows[i].text));
    }
}

TEST(a_source_with_too_many_volumes_is_refused)
{
    dc_autojson json_t *names = json_array();
    struct dc_ws_refusal refusal;

    for (int i = 0; i <= DC_WORKLOAD_VOLUMES; i++)
        assert_int_equal(json_array_append_new(names, json_sprintf("c%d", i)), 0);
    dc_autofree char *text = dc_json_text(names);
    assert_null(begin(text, "[]", "[]", "[]", &refusal));
    assert_string_equal(refusal.reason, "TooManyVolumes");
}

TEST(ephemeral_volumes_do_not_count_towards_the_limit)
{
    dc_autojson json_t *source = parse("{\"selector\":{}}"), *claims = json_array();
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes found = {0};

    for (int i = 0; i < 2000; i++)
        assert_int_equal(
            json_array_append_new(claims,
                                  json_pack("{s{so s[{ss ss sb}]}}", "metadata", "name",
                                            json_sprintf("job-%d", i), "ownerReferences",
                                            "kind", "Pod", "name", "job", "controller", true)),
            0);
    assert_int_equal(json_array_append_new(claims, parse(CLAIM("a", "Bound"))), 0);
    dc_workload_find_volumes(source, NULL, claims, &found);
    assert_int_equal(json_array_size(found.claims), 1);
    assert_int_equal(json_array_size(found.excluded), 200);
}

/*
 * Covers the default class among several, a volume that cannot be snapshotted, and a running
 * pod.
 */
TEST(the_initial_status_records_volumes_exclusions_and_indications)
{
    struct dc_ws_refusal refusal;
    dc_autojson json_t *status =
        begin("[\"a\",\"b\"]", "[" CLAIM("a", "Bound") "," CLAIM("b", "Bound") "]",
              "[" CLASS("x", "d", "") "," CLASS("y", "d", DEFAULT) "]", "[" POD("web-1") "]",
              &refusal);
    dc_autojson json_t *expected = parse(
        "{\"phase\":\"InProgress\",\"readyToUse\":false,\"startTime\":\"" NOW "\","
        "\"volumeGroupSnapshot\":{\"used\":false,\"reason\":\"OneVolume\",\"message\":"
        "\"there is only one volume\"},"
        "\"volumes\":[{\"claimName\":\"a\",\"volumeSnapshotName\":\"workloadsnapshot-u-a\","
        "\"volumeSnapshotClassName\":\"y\",\"readyToUse\":false,\"claim\":{\"metadata\":"
        "{\"labels\":{\"l\":\"1\"},\"annotations\":{\"mine\":\"2\"}},\"spec\":"
        "{\"dataSourceRef\":{\"kind\":\"Import\"},"
        "\"storageClassName\":\"fast\"}}}],\"sourceUID\":\"w\",\"workload\":{\"apiVersion\":"
        "\"apps/v1\",\"kind\":\"Deployment\",\"metadata\":{\"name\":\"web\"},\"spec\":"
        "{\"replicas\":2}}}");
    dc_autojson json_t *indications = NULL, *excluded = NULL;

    assert_non_null(status);
    indications = json_incref(json_object_get(status, "sourceIndications"));
    excluded = json_incref(json_object_get(status, "excludedVolumes"));
    (void)json_object_del(status, "sourceIndications");
    (void)json_object_del(status, "excludedVolumes");
    assert_true(json_equal(status, expected));
    assert_int_equal(json_array_size(excluded), 1);
    assert_non_null(dc_json_find(excluded, "reason", "NoCSIDriver"));
    assert_int_equal(json_array_size(indications), 2);
    assert_non_null(strstr(
        dc_json_text_or_empty(dc_json_find(indications, "indication", "Online"), "message"),
        "web-1 uses the volumes"));
    assert_non_null(dc_json_find(indications, "indication", "PartialSnapshot"));
}

TEST(a_vm_is_frozen_only_with_a_guest_agent)
{
#define INSTANCE(conditions) "{\"status\":{\"conditions\":[" conditions "]}}"
#define IS(type)             "{\"type\":\"" type "\",\"status\":\"True\"}"
    static const struct {
        const char *instance, *indication;
        size_t hooks;
    } rows[] = {
        {NULL, "Stopped", 0},
        {INSTANCE(""), "NoGuestAgent", 0},
        {INSTANCE(IS("AgentConnected") "," IS("Paused")), "Paused", 0},
        {INSTANCE(IS("AgentConnected")), "GuestAgent", 1},
    };
    dc_autojson json_t *snapshot =
        parse("{\"metadata\":{\"uid\":\"u\"},\"spec\":{\"freezeTimeoutSeconds\":60,\"source\":{"
              "\"kind\":\"VirtualMachine\",\"name\":\"vm1\"}}}");
    dc_autojson json_t *machine =
        parse("{\"apiVersion\":\"kubevirt.io/"
              "v1\",\"kind\":\"VirtualMachine\",\"metadata\":{\"name\":\"vm1\"},\"spec\":{}}");
    dc_autojson json_t *claims = parse(
        "[{\"metadata\":{\"name\":\"a\",\"annotations\":{\"cdi.kubevirt.io/x\":\"1\","
        "\"cdi.kubevirt.io/storage.contentType\":\"kubevirt\"},\"ownerReferences\":[{\"kind\":"
        "\"DataVolume\",\"name\":\"a\"}]},\"spec\":{\"volumeName\":\"pv\"},\"status\":{"
        "\"phase\":\"Bound\"}}]");
    dc_autojson json_t *notes = parse("{\"cdi.kubevirt.io/storage.contentType\":\"kubevirt\","
                                      "\"cdi.kubevirt.io/storage.populatedFor\":\"a\"}");
    /* The VM's pod has equivalent hooks, for backup tools that do not know VMs. */
    dc_autojson json_t *pods = parse(
        "[{\"metadata\":{\"name\":\"virt-launcher\",\"annotations\":{\"kubevirt.io/domain\":"
        "\"vm1\",\"pre.hook.backup.velero.io/"
        "command\":\"virt-freezer\"}},\"spec\":{\"volumes\":[{"
        "\"name\":\"v\",\"persistentVolumeClaim\":{\"claimName\":\"a\"}}]},\"status\":{"
        "\"phase\":"
        "\"Running\"}}]");
    dc_autojson json_t *classes = parse("[" CLASS("x", "d", "") "]");
    dc_autojson json_t *volumes =
        parse("{\"a\":{\"spec\":{\"csi\":{\"driver\":\"d\",\"fsType\":\"ext4\"}}}}");

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *instance = rows[i].instance ? parse(rows[i].instance) : NULL;
        const struct dc_ws_findings f = {machine, claims,   pods, volumes,
                                         classes, instance, NULL, .revisions = NULL};
        struct dc_workload_volumes found = {json_pack("[s]", "a"), json_array()};
        struct dc_ws_refusal refusal;
        dc_autojson json_t *status =
            dc_ws_build_initial_status(snapshot, &found, &f, NOW, &refusal);
        const json_t *said = json_object_get(status, "sourceIndications");
        const json_t *volume = json_array_get(json_object_get(status, "volumes"), 0);

        dc_workload_volumes_done(&found);
        assert_int_equal(json_array_size(said), 1);
        assert_non_null(dc_json_find(said, "indication", rows[i].indication));
        assert_int_equal(json_array_size(json_object_get(status, "preHooks")), rows[i].hooks);
        assert_int_equal(json_array_size(json_object_get(status, "postHooks")), rows[i].hooks);
        assert_true(json_equal(dc_json_at(volume, "claim.metadata.annotations"), notes));
    }
}

TEST(a_refusal_mentions_a_pvc_rather_than_other_volumes)
{
    dc_autojson json_t *claims = parse("[" CLAIM("a", "Bound") "]"), *snapshot = json_object();
    const struct dc_ws_findings f = {.claims = claims};
    DC_AUTO(dc_workload_volumes_done)
    struct dc_workload_volumes found = {
        json_array(), parse("[{\"name\":\"logs\",\"reason\":\"NotAClaim\"}]")};
    struct dc_ws_refusal refusal;

    assert_null(dc_ws_build_initial_status(snapshot, &found, &f, NOW, &refusal));
    assert_non_null(strstr(refusal.message, "; logs: "));
    assert_int_equal(json_array_append_new(found.claims, json_string("a")), 0);
    assert_null(dc_ws_build_initial_status(snapshot, &found, &f, NOW, &refusal));
    assert_non_null(strstr(refusal.message, "; a: "));
    assert_non_null(strstr(refusal.message, "--stop"));
}

TEST(limitations_of_the_storage_become_indications)
{
    static const struct {
        const char *driver, *path, *pods, *present, *absent;
    } rows[] = {
        {"ebs.csi.aws.com", NULL, "[" POD("db") "]", "crash-consistent", "preserve"},
        {"nfs.csi.k8s.io", NULL, "[" POD("db") "]", "LiveFiles", "crash-consistent"},
        {"csi.proxmox.sinextra.dev", NULL, "[" POD("db") "]", "LiveFiles", "preserve"},
        {"nfs.csi.k8s.io", NULL, "[]", "does not preserve owners", "LiveFiles"},
        {"unlisted", NULL, "[" POD("db") "]", "UntestedStorage", "crash-consistent"},
        {"cephfs.csi.ceph.com", "/volumes/csi/a/b", "[]", "volumeSnapshotName", "preserve"},
        {"cephfs.csi.ceph.com", "/volumes/csi/a/", "[]", "read-only view",
         "volumeSnapshotName"},
    };
    dc_autojson json_t *claims = parse("[" CLAIM("a", "Bound") "]"), *snapshot = json_object();

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *pods = parse(rows[i].pods);
        dc_autojson json_t *classes =
            json_pack("[{s{ss} ss}]", "metadata", "name", "x", "driver", rows[i].driver);
        dc_autojson json_t *volumes = json_pack(
            "{s{s{s{ss}} s{s[s] s{ss s{ss*}}}}}", "a", "metadata", "annotations",
            DC_ANNOTATION_POPULATED, "none asked", "spec", "accessModes", "ReadOnlyMany", "csi",
            "driver", rows[i].driver, "volumeAttributes", "subvolumePath", rows[i].path);
        const struct dc_ws_findings f = {
            .claims = claims, .pods = pods, .volumes = volumes, .classes = classes};
        struct dc_workload_volumes found = {json_pack("[s]", "a"), json_array()};
        struct dc_ws_refusal refusal;
        dc_autojson json_t *status =
            dc_ws_build_initial_status(snapshot, &found, &f, NOW, &refusal);
        dc_autofree char *text = status ? dc_json_text(status) : strdup(refusal.message);

        dc_workload_volumes_done(&found);
        if (!text || !strstr(text, rows[i].present) || strstr(text, rows[i].absent))
            fail_msg("row %zu", i);
    }
}
