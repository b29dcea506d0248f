// SPDX-License-Identifier: Apache-2.0
/* test_velero_plan.c - what goes into a backup together, and what becomes of restored objects. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "velero/api_client.h"
#include "velero/related_objects.h"
#include "velero/restore.h"

#define CLAIM(meta, spec, status)                                                            \
    "{'apiVersion':'v1','kind':'PersistentVolumeClaim','metadata':{'name':'c','namespace':'" \
    "n'" meta "},'spec':{" spec "},'status':{'phase':'" status "'}}"
#define REF(kind, name)                                                          \
    "'dataSourceRef':{'apiGroup':'populator.cdi.kubevirt.io','kind':'" kind "'," \
    "'name':'" name "'}"
#define IMPORT  REF("Import", "i")
#define PASSING REF("Import", "datavolume-01234567-89ab-cdef-0123-456789abcdef")
#define OF_DV   ",'ownerReferences':[{'kind':'DataVolume','name':'c'}]"
#define OBJECT(group, kind, name, spec)                                               \
    "{'apiVersion':'" group "/v1','kind':'" kind "','metadata':{'name':'" name "','n" \
    "amespace':'n'},'spec':{" spec "}}"
#define OURS   "populator.cdi.kubevirt.io"
#define SAFETY "protection.decant.dev"

/* JSON with ' for ". */
static json_t *parse(const char *text)
{
    dc_autofree char *copy = strdup(text);
    struct dc_err err = {0};
    json_t *ret = NULL;

    assert_non_null(copy);
    for (char *at = strchr(copy, '\''); at; at = strchr(at, '\''))
        *at = '"';
    if (dc_json_parse(copy, strlen(copy), &ret, &err) != 0)
        fail_msg("%s: %s", err.msg, text);
    return ret;
}

/* "secrets n/a, imports.populator.cdi.kubevirt.io n/i" */
static void assert_related(const char *object, const char *want)
{
    dc_autojson json_t *o = parse(object), *list = dc_velero_list_related(o);
    const json_t *item;
    char got[512] = "";
    size_t i;

    json_array_foreach (list, i, item) {
        const char *group = dc_json_str(item, "group");
        size_t len = strlen(got);

        (void)snprintf(got + len, sizeof got - len, "%s%s%s%s %s/%s", len ? ", " : "",
                       dc_json_str(item, "resource"), group[0] ? "." : "", group,
                       dc_json_str(item, "namespace"), dc_json_str(item, "name"));
    }
    assert_string_equal(got, want);
}

static void related_objects(void **state)
{
    static const struct {
        const char *object, *want;
    } cases[] = {
        {CLAIM("", IMPORT, "Bound"), "imports." OURS " n/i"},
        {CLAIM("", REF("Clone", "k"), "Pending"), "clones." OURS " n/k"},
        {CLAIM("", REF("Upload", "up"), "Bound"), "uploads." OURS " n/up"},
        /* Its source exists only while it is being filled. */
        {CLAIM(OF_DV, PASSING, "Bound"), "datavolumes.cdi.kubevirt.io n/c"},
        {CLAIM(OF_DV, IMPORT, "Bound"),
         "datavolumes.cdi.kubevirt.io n/c, imports." OURS " n/i"},
        /* Not Decant's. */
        {CLAIM("", "", "Bound"), ""},
        {CLAIM("", "'dataSourceRef':{'apiGroup':'x','kind':'Import','name':'i'}", "Bound"), ""},
        {OBJECT("apps", "Import", "i", "'http':{'secretRef':'s'}"), ""},
        {OBJECT("cdi.kubevirt.io", "DataVolume", "c", ""), "persistentvolumeclaims n/c"},
        {OBJECT(OURS, "Import", "i",
                "'contentType':'archive','http':{'url':'u','secretRef':'s','certConfigMap':'m',"
                "'secretExtraHeaders':['h1','h2']}"),
         "secrets n/s, configmaps n/m, secrets n/h1, secrets n/h2"},
        {OBJECT(OURS, "Import", "i", "'folders':[{'name':'a','s3':{'secretRef':'s'}}]"),
         "secrets n/s"},
        {OBJECT(OURS, "Import", "i", "'folders':[{'gcs':{'serviceAccountName':'a'}}]"),
         "serviceaccounts n/a"},
        {OBJECT(OURS, "Import", "i", "'blank':{}"), ""},
        {OBJECT(OURS, "Clone", "k", "'source':{'kind':'PersistentVolumeClaim','name':'g'}"),
         "persistentvolumeclaims n/g"},
        {OBJECT(OURS, "Clone", "k",
                "'source':{'kind':'VolumeSnapshot','name':'g','namespace':'other'}"),
         "volumesnapshots.snapshot.storage.k8s.io other/g"},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++)
        assert_related(cases[i].object, cases[i].want);
}

/* Velero removes the source of a Bound claim before a plugin sees it. */
static void source_of_bound_claims(void **state)
{
#define MANAGED_BY(field)                                                                    \
    ",'managedFields':[{'fieldsV1':{'f:spec':{'f:size':{}}}},{'fieldsV1':{'f:spec':{'" field \
    "':{}}}}]"
    static const struct {
        const char *claim;
        bool lacks;
    } cases[] = {
        {CLAIM(MANAGED_BY("f:dataSourceRef"), "", "Bound"), true},
        {CLAIM(MANAGED_BY("f:dataSourceRef"), IMPORT, "Pending"), false},
        {CLAIM(MANAGED_BY("f:selector"), "", "Bound"), false},
        {CLAIM("", "", "Bound"), false},
        {OBJECT(OURS, "Clone", "k", ""), false},
    };
    dc_autojson json_t *live = parse(CLAIM("", IMPORT, "Bound"));

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autojson json_t *claim = parse(cases[i].claim);

        assert_int_equal(dc_velero_lacks_source(claim), cases[i].lacks);
    }

    dc_autojson json_t *stored = parse(cases[0].claim);
    assert_true(dc_velero_save_source(stored, live));
    assert_false(dc_velero_is_ours(stored));
    dc_autojson json_t *claim = json_deep_copy(stored);
    dc_velero_restore_source(claim, stored);
    assert_true(dc_velero_is_ours(stored));
    assert_int_equal(json_object_size(dc_json_at(claim, "metadata.annotations")), 0);
    assert_null(dc_json_at(claim, "spec.dataSourceRef"));
}

/* Where its data come from, as far as the restored claim says it. */
static void data_of_claims(void **state)
{
    static const struct {
        const char *claim, *from_backup;
        enum dc_velero_data want;
    } cases[] = {
        {CLAIM("", IMPORT, ""), CLAIM("", IMPORT, "Pending"), DC_VELERO_NO_DATA},
        {CLAIM("", IMPORT ",'volumeName':'v'", ""), CLAIM("", IMPORT, "Bound"),
         DC_VELERO_UNKNOWN},
        {CLAIM("", "'dataSource':{'kind':'VolumeSnapshot','name':'s'}", ""),
         CLAIM("", IMPORT, "Bound"), DC_VELERO_SNAPSHOT},
        {CLAIM("", IMPORT ",'selector':{'matchLabels':{'velero.io/dynamic-pv-restore':'x'}}",
               ""),
         CLAIM("", IMPORT, "Bound"), DC_VELERO_MOVED},
        {CLAIM("", IMPORT ",'selector':{'matchLabels':{'a':'x'}}", ""),
         CLAIM("", IMPORT, "Bound"), DC_VELERO_UNKNOWN},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autojson json_t *claim = parse(cases[i].claim), *from = parse(cases[i].from_backup);

        assert_int_equal(dc_velero_data_of(claim, from), cases[i].want);
    }
}

static void verdicts(void **state)
{
    static const struct {
        enum dc_velero_data data;
        enum dc_velero_verdict plain, of_datavolume;
    } cases[] = {
        {DC_VELERO_NO_DATA, DC_VELERO_FILL, DC_VELERO_SKIP},
        {DC_VELERO_SNAPSHOT, DC_VELERO_LEAVE, DC_VELERO_LEAVE},
        {DC_VELERO_MOVED, DC_VELERO_WITHOUT_SOURCE, DC_VELERO_WITHOUT_SOURCE},
        {DC_VELERO_FILES, DC_VELERO_WITHOUT_SOURCE, DC_VELERO_WITHOUT_SOURCE},
        {DC_VELERO_VOLUME, DC_VELERO_KEEP, DC_VELERO_KEEP},
        {DC_VELERO_UNKNOWN, DC_VELERO_KEEP, DC_VELERO_KEEP},
    };
    dc_autojson json_t *plain = parse(CLAIM("", IMPORT, "Bound"));
    dc_autojson json_t *of_datavolume = parse(CLAIM(OF_DV, PASSING, "Bound"));

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        assert_int_equal(dc_velero_plan_claim(plain, cases[i].data).verdict, cases[i].plain);
        assert_int_equal(dc_velero_plan_claim(of_datavolume, cases[i].data).verdict,
                         cases[i].of_datavolume);
    }
}

static void changes_of_claims(void **state)
{
    /* As the API server stores it: dataSource is a copy. */
#define FILLED "'dataSource':{'kind':'Import'}," IMPORT ",'volumeName':'v','size':1"
#define MANAGED                                                                          \
    ",'managedFields':[{'manager':'kubectl','fieldsV1':{'f:spec':{'f:dataSourceRef':{}," \
    "'f:size':{}}}}]"
#define FINALIZERS(more) ",'finalizers':['kubernetes.io/pvc-protection'" more "]"
#define HELD             FINALIZERS(",'" OURS "/populate-target-protection'")
    static const struct {
        enum dc_velero_verdict verdict;
        const char *claim, *from_backup, *want;
    } cases[] = {
        {DC_VELERO_LEAVE, CLAIM(HELD, "'a':1", ""), CLAIM("", IMPORT, "Bound"),
         CLAIM(FINALIZERS(""), "'a':1", "")},
        {DC_VELERO_WITHOUT_SOURCE, CLAIM(MANAGED, FILLED, ""), CLAIM("", FILLED, "Bound"),
         CLAIM(",'managedFields':[{'manager':'kubectl','fieldsV1':{'f:spec':{'f:size':{}}}}]",
               "'volumeName':'v','size':1", "")},
        {DC_VELERO_FILL, CLAIM("", "'volumeName':'v'", ""), CLAIM("", FILLED, "Bound"),
         CLAIM("", IMPORT, "")},
        {DC_VELERO_KEEP, CLAIM("", FILLED, ""), CLAIM("", FILLED, "Bound"),
         CLAIM("", IMPORT ",'volumeName':'v','size':1", "")},
        {DC_VELERO_LEAVE, CLAIM("", "", ""), CLAIM(OF_DV, PASSING, "Bound"),
         CLAIM(",'annotations':{'cdi.kubevirt.io/storage.populatedFor':'c'}", "", "")},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autojson json_t *claim = parse(cases[i].claim), *from = parse(cases[i].from_backup);
        dc_autojson json_t *want = parse(cases[i].want);

        assert_true(dc_velero_change_claim(claim, from, cases[i].verdict));
        if (!json_equal(claim, want)) {
            dc_autofree char *got = dc_json_text(claim);
            fail_msg("case %zu: %s", i, got);
        }
    }
}

static void other_objects(void **state)
{
    static const struct {
        const char *object;
        enum dc_velero_verdict want;
    } cases[] = {
        {OBJECT(OURS, "Import", "i", ""), DC_VELERO_LEAVE},
        {OBJECT(OURS, "Import", "datavolume-01234567-89ab-cdef-0123-456789abcdef", ""),
         DC_VELERO_SKIP},
        {OBJECT(OURS, "Population", "c", ""), DC_VELERO_SKIP},
        {OBJECT(SAFETY, "VolumeExport", "e", ""), DC_VELERO_SKIP},
        {OBJECT(SAFETY, "WorkloadRestore", "r", ""), DC_VELERO_SKIP},
        {OBJECT(SAFETY, "WorkloadSnapshot", "s", ""), DC_VELERO_SKIP},
        {OBJECT(SAFETY, "WorkloadSnapshot", "s", "'schedule':'@daily'"), DC_VELERO_LEAVE},
        {OBJECT("other.dev", "WorkloadRestore", "r", ""), DC_VELERO_LEAVE},
        {CLAIM("", "", "Bound"), DC_VELERO_LEAVE},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autojson json_t *object = parse(cases[i].object);

        assert_false(dc_velero_is_ours(object));
        assert_int_equal(dc_velero_plan_object(object).verdict, cases[i].want);
    }
}

static void datavolumes(void **state)
{
#define DATAVOLUME(kind, manager)                                          \
    "{'kind':'" kind "','metadata':{'managedFields':[{'manager':'" manager \
    "'}],'annotations':{'cdi.kubevirt.io/storage.prePopulated':'c'}}}"
    static const struct {
        const char *object;
        bool changed;
    } cases[] = {
        {DATAVOLUME("DataVolume", "decant-controller"), true},
        {DATAVOLUME("DataVolume", "virt-cdi-controller"), false},
        {DATAVOLUME("Import", "decant-controller"), false},
        {"{'kind':'DataVolume','metadata':{'managedFields':[{'manager':'decant-controller'}]}}",
         false},
        {"{'kind':'DataVolume','metadata':{'finalizers':['" OURS "/claim-protection']}}", true},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autojson json_t *object = parse(cases[i].object);

        assert_int_equal(dc_velero_change_datavolume(object), cases[i].changed);
        assert_int_equal(dc_velero_change_datavolume(object), false);
    }
}

/* It keeps what it has, and is not passed off as the disk of its DataVolume. */
static void claim_that_was_not_filled(void **state)
{
    dc_autojson json_t *stored = parse(CLAIM(OF_DV, PASSING, "Bound"));

    (void)state;
    assert_true(dc_velero_annotate_unpopulated(stored));
    dc_autojson json_t *claim = json_deep_copy(stored);
    dc_velero_restore_source(claim, stored);
    assert_true(dc_velero_change_claim(claim, stored, DC_VELERO_WITHOUT_SOURCE));
    assert_int_equal(json_object_size(dc_json_at(claim, "metadata.annotations")), 0);
}

static void names_that_people_chose(void **state)
{
    dc_autojson json_t *import = parse(OBJECT(OURS, "Import", "datavolume-fedora", ""));
    dc_autojson json_t *claim = parse(
        CLAIM(",'ownerReferences':[{'kind':'DataVolume','name':'d'}]", IMPORT, "Pending"));

    (void)state;
    assert_int_equal(dc_velero_plan_object(import).verdict, DC_VELERO_LEAVE);
    assert_int_equal(dc_velero_plan_claim(claim, DC_VELERO_NO_DATA).verdict, DC_VELERO_FILL);
}

static void lists_of_the_cluster(void **state)
{
#define VOLUME(policy, phase)                                                   \
    "{'items':[{'metadata':{},'spec':{'persistentVolumeReclaimPolicy':'" policy \
    "'},'status':{'phase':'" phase "'}}]}"
    static const struct {
        const char *list;
        bool want;
    } volumes[] = {
        {"{'items':[]}", false},
        {VOLUME("Retain", "Released"), true},
        {VOLUME("Delete", "Available"), true},
        {VOLUME("Delete", "Released"), false},
        {"{'items':[{'metadata':{'deletionTimestamp':'t'}}]}", false},
    };
    dc_autojson json_t *files =
        parse("{'items':[{'spec':{'tags':{'backup':'a'}}},{'spec':{'tags':{'backup':'b'}}}]}");

    (void)state;
    assert_true(dc_velero_has_files(files, "b"));
    assert_false(dc_velero_has_files(files, "c"));
    for (size_t i = 0; i < DC_LEN(volumes); i++) {
        dc_autojson json_t *list = parse(volumes[i].list);

        assert_int_equal(dc_velero_has_volume(list), volumes[i].want);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(related_objects),         cmocka_unit_test(source_of_bound_claims),
        cmocka_unit_test(data_of_claims),          cmocka_unit_test(verdicts),
        cmocka_unit_test(changes_of_claims),       cmocka_unit_test(other_objects),
        cmocka_unit_test(lists_of_the_cluster),    cmocka_unit_test(datavolumes),
        cmocka_unit_test(names_that_people_chose), cmocka_unit_test(claim_that_was_not_filled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
