// SPDX-License-Identifier: Apache-2.0
/* test_velero_plan.c - what goes into a backup together, and what becomes of restored objects. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "runtime/storage/restored_claim.h"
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
#define OURS "populator.cdi.kubevirt.io"
#define CDI_SOURCE \
    "'dataSourceRef':{'apiGroup':'cdi.kubevirt.io','kind':'VolumeImportSource','name':'i'}"
#define NOTES(annotations) ",'annotations':{" annotations "}"
#define HAD_DATA           "'" DC_ANNOTATION_HAD_DATA "':'true'"
#define FROM(origin)       "'" DC_ANNOTATION_RECOVER_FROM "':'" origin "'"

/* Parses JSON with single quotes. */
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

TEST(the_related_objects_of_each_kind_are_listed)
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
        {CLAIM(OF_DV ",'managedFields':[{'manager':'decant-controller'}]", "", "Bound"),
         "datavolumes.cdi.kubevirt.io n/c"},
        {CLAIM(NOTES("'" DC_ANNOTATION_TRANSLATED "':'x'"), CDI_SOURCE, "Bound"),
         "volumeimportsources.cdi.kubevirt.io n/i"},
        /* Not Decant's. */
        {CLAIM(OF_DV, CDI_SOURCE, "Bound"), ""},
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
        {OBJECT(OURS, "Clone", "k",
                "'source':{'kind':'DataSource','name':'g','namespace':'other'}"),
         "datasources.cdi.kubevirt.io other/g"},
        {OBJECT("cdi.kubevirt.io", "DataSource", "g", "'source':{'pvc':{'name':'v1'}}"),
         "persistentvolumeclaims n/v1"},
        {OBJECT("cdi.kubevirt.io", "DataSource", "g",
                "'source':{'snapshot':{'name':'v1','namespace':'n'}}"),
         "volumesnapshots.snapshot.storage.k8s.io n/v1"},
        {OBJECT("cdi.kubevirt.io", "DataSource", "g",
                "'source':{'dataSource':{'name':'next'}}"),
         "datasources.cdi.kubevirt.io n/next"},
        {OBJECT("cdi.kubevirt.io", "DataSource", "g",
                "'source':{'pvc':{'name':'v1','namespace':'other'}}"),
         ""},
        {OBJECT("cdi.kubevirt.io", "DataSource", "g", "'source':{}"), ""},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++)
        assert_related(cases[i].object, cases[i].want);
}

/* Velero removes the source of a Bound PVC before a plugin sees it. */
TEST(the_source_that_velero_strips_from_a_bound_pvc_is_saved)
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

TEST(each_verdict_changes_the_restored_pvc_accordingly)
{
    /* As the API server stores it: dataSource is a copy. */
#define FILLED "'dataSource':{'kind':'Import'}," IMPORT ",'volumeName':'v','size':1"
#define MANAGED                                                                          \
    ",'managedFields':[{'manager':'kubectl','fieldsV1':{'f:spec':{'f:dataSourceRef':{}," \
    "'f:size':{}}}}]"
#define FINALIZERS(more) ",'finalizers':['kubernetes.io/pvc-protection'" more "]"
#define SELECTOR(more)   "'selector':{'matchLabels':{'" DC_LABEL_TEMPORARY "':'none'" more "}}"
#define MOVER            "'velero.io/dynamic-pv-restore':'x'"
#define HELD             FINALIZERS(",'" OURS "/populate-target-protection'")
    static const struct {
        const char *name;
        enum dc_velero_verdict verdict;
        const char *claim, *from_backup, *want;
    } cases[] = {
        {"Decant's finalizer is removed", DC_VELERO_LEAVE, CLAIM(HELD, "'a':1", ""),
         CLAIM("", IMPORT, "Bound"), CLAIM(FINALIZERS(""), "'a':1", "")},
        {"the source is removed from the spec and its managers", DC_VELERO_WITHOUT_SOURCE,
         CLAIM(MANAGED, FILLED, ""), CLAIM("", FILLED, "Bound"),
         CLAIM(",'managedFields':[{'manager':'kubectl','fieldsV1':{'f:spec':{'f:size':{}}}}]",
               "'volumeName':'v','size':1", "")},
        {"a provisioner would reject Decant's selector", DC_VELERO_WITHOUT_SOURCE,
         CLAIM("", SELECTOR(""), ""), CLAIM("", FILLED, "Bound"), CLAIM("", "", "")},
        {"also when it restores a snapshot", DC_VELERO_LEAVE, CLAIM("", SELECTOR(""), ""),
         CLAIM("", FILLED, "Bound"), CLAIM("", "", "")},
        {"the data mover must not label a PV to match it", DC_VELERO_KEEP,
         CLAIM("", SELECTOR("," MOVER), ""), CLAIM("", FILLED, "Bound"),
         CLAIM("", IMPORT ",'selector':{'matchLabels':{" MOVER "}}", "")},
        {"a PVC that Decant populates keeps the selector", DC_VELERO_FILL,
         CLAIM("", SELECTOR(""), ""), CLAIM("", IMPORT, "Pending"),
         CLAIM("", IMPORT "," SELECTOR(""), "")},
        {"a PVC that had data is populated again", DC_VELERO_FILL,
         CLAIM(NOTES(FROM("EmptyVolume") ",'protection.decant.dev/lineage':'x'"),
               "'volumeName':'v'", ""),
         CLAIM("", FILLED, "Bound"), CLAIM(NOTES(HAD_DATA), IMPORT, "")},
        {"a pending PVC keeps its origin", DC_VELERO_FILL,
         CLAIM(NOTES(FROM("VolumeSnapshot/s")), "", ""), CLAIM("", IMPORT, "Pending"),
         CLAIM(NOTES(FROM("VolumeSnapshot/s")), IMPORT, "")},
        {"the PV is kept and accepted", DC_VELERO_KEEP,
         CLAIM(NOTES(FROM("EmptyVolume")), FILLED, ""), CLAIM("", FILLED, "Bound"),
         CLAIM(NOTES(HAD_DATA ",'" DC_ANNOTATION_ACCEPT_VOLUME "':'v'"),
               IMPORT ",'volumeName':'v','size':1", "")},
        {"a restore from a snapshot is recorded", DC_VELERO_FROM_SNAPSHOT,
         CLAIM("", "'dataSource':{'name':'s'}", ""), CLAIM("", FILLED, "Bound"),
         CLAIM(NOTES(FROM("VolumeSnapshot/s")), IMPORT, "")},
        {"an empty volume is recorded", DC_VELERO_EMPTY, CLAIM("", "", ""),
         CLAIM("", FILLED, "Bound"), CLAIM(NOTES(FROM("EmptyVolume")), IMPORT, "")},
        {"a DataVolume's PVC is marked as populated", DC_VELERO_LEAVE, CLAIM("", "", ""),
         CLAIM(OF_DV, PASSING, "Bound"),
         CLAIM(",'annotations':{'cdi.kubevirt.io/storage.populatedFor':'c'}", "", "")},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autojson json_t *claim = parse(cases[i].claim), *from = parse(cases[i].from_backup);
        dc_autojson json_t *want = parse(cases[i].want);

        print_message("%s\n", cases[i].name);
        assert_true(dc_velero_change_claim(claim, from, cases[i].verdict));
        if (!json_equal(claim, want)) {
            dc_autofree char *got = dc_json_text(claim);
            fail_msg("%s: %s", cases[i].name, got);
        }
    }
}

TEST(a_restored_datavolume_adopts_a_pvc_that_has_its_data)
{
#define DATAVOLUME(manager, more) \
    "{'metadata':{'name':'c','managedFields':[{'manager':'" manager "'}]" more "}}"
#define WAITS NOTES("'cdi.kubevirt.io/storage.prePopulated':'c'")
    static const struct {
        const char *name;
        const char *object, *phase;
        bool has_failed_claim;
        const char *want;
    } cases[] = {
        {"a pending DataVolume", DATAVOLUME(DC_CONTROLLER, WAITS), "Pending", false,
         DATAVOLUME(DC_CONTROLLER, NOTES(""))},
        {"a DataVolume that had succeeded", DATAVOLUME(DC_CONTROLLER, WAITS), "Succeeded",
         false, DATAVOLUME(DC_CONTROLLER, NOTES(HAD_DATA))},
        {"its PVC could not be restored", DATAVOLUME(DC_CONTROLLER, ""), "Succeeded", true,
         DATAVOLUME(DC_CONTROLLER, WAITS)},
        {"a DataVolume of CDI", DATAVOLUME("cdi", WAITS), "Succeeded", false,
         DATAVOLUME("cdi", WAITS)},
        {"Decant's finalizer is removed",
         DATAVOLUME("cdi", ",'finalizers':['" DC_DATAVOLUME_FINALIZER "']"), "", false,
         DATAVOLUME("cdi", ",'finalizers':[]")},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autojson json_t *object = parse(cases[i].object), *want = parse(cases[i].want);
        dc_autojson json_t *saved = json_pack("{s{ss}}", "status", "phase", cases[i].phase);

        print_message("%s\n", cases[i].name);
        assert_true(dc_velero_change_datavolume(object, saved, cases[i].has_failed_claim));
        assert_true(json_equal(object, want));
    }
}

/* It keeps its metadata, and is not presented as the disk of its DataVolume. */
TEST(an_unpopulated_pvc_is_annotated_in_the_backup)
{
    dc_autojson json_t *stored = parse(CLAIM(OF_DV, PASSING, "Bound"));

    assert_true(dc_velero_annotate_unpopulated(stored));
    dc_autojson json_t *claim = json_deep_copy(stored);
    dc_velero_restore_source(claim, stored);
    assert_true(dc_velero_change_claim(claim, stored, DC_VELERO_WITHOUT_SOURCE));
    assert_int_equal(json_object_size(dc_json_at(claim, "metadata.annotations")), 0);
}
