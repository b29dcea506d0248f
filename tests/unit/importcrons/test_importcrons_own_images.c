// SPDX-License-Identifier: Apache-2.0
/*
 * test_importcrons_own_images.c - whether an object with a DataImportCron's label is its image
 * or a copy of one.
 */
#include "base/num.h"
#include "importcrons/images.h"
#include "lib/test.h"

#define IMAGE     "os-0123456789ab"
#define NOTED     "\"annotations\":{\"" DC_IC_ANNOTATION_DIGEST "\":\"sha256:0123456789abcdef\"}"
#define NAMED(as) "\"annotations\":{\"" DC_ANNOTATION_IMAGE_NAME "\":\"" as "\"}"
#define RESTORED  "\"annotations\":{\"" DC_ANNOTATION_CDI_PRE_POPULATED "\":\"mine\"}"
#define FROM(url) "\"source\":{\"http\":{\"url\":\"" url "\"}}"
#define OWNER(of) "\"ownerReferences\":[{\"kind\":\"" of "\"}]"
#define CLONED    "\"dataSource\":{\"name\":\"" IMAGE "\"}"
#define OF(claim) "\"source\":{\"persistentVolumeClaimName\":\"" claim "\"}"

static json_t *make_cron(void)
{
    return json_pack("{s{ss ss} s{ss s{s{s{s{ss}}}}}}", "metadata", "name", "cron", "namespace",
                     "n", "spec", "managedDataSource", "os", "template", "spec", "source",
                     "http", "url", "a");
}

static bool is_own(enum dc_kube_kind kind, const char *name, const char *metadata,
                   const char *spec)
{
    dc_autojson json_t *cron = make_cron();
    char text[1024];

    (void)snprintf(
        text, sizeof text,
        "{\"metadata\":{\"name\":\"%s\",\"namespace\":\"n\",\"labels\":{\"" DC_DS_LABEL_CRON
        "\":\"cron\"}%s%s},\"spec\":{%s}}",
        name, metadata[0] ? "," : "", metadata, spec);
    dc_autojson json_t *object = json_loads(text, 0, NULL);
    assert_non_null(object);
    return dc_ic_is_own_image(cron, object, kind, "fast");
}

TEST(images_of_the_cron_are_told_apart_from_copies)
{
    static const struct {
        const char *name, *metadata, *spec;
        enum dc_kube_kind kind;
        bool own;
    } rows[] = {
        {IMAGE, NOTED, "", DC_KUBE_DATAVOLUME, true},
        {IMAGE, OWNER("DataImportCron"), "", DC_KUBE_DATAVOLUME, true},
        {"os-01234567-9ab", "", "", DC_KUBE_DATAVOLUME,
         true}, /* CDI's name for an image of a PVC. */
        {IMAGE, OWNER("VirtualMachine"), "", DC_KUBE_DATAVOLUME, false},
        {"mine", "", "", DC_KUBE_DATAVOLUME, false},
        /* Another DataSource's image. */
        {"old-0123456789ab", NOTED, "", DC_KUBE_DATAVOLUME, false},
        {"old-0123456789ab", NAMED("old-0123456789ab"), "", DC_KUBE_DATAVOLUME, true},
        {"keep-" IMAGE, NAMED(IMAGE), "", DC_KUBE_DATAVOLUME, false},
        {"handed-over", "", FROM("a"), DC_KUBE_DATAVOLUME, true},
        {"mine", "", FROM("b"), DC_KUBE_DATAVOLUME, false},
        {"mine", NOTED, FROM("a"), DC_KUBE_DATAVOLUME, false},
        {"mine", RESTORED, FROM("a"), DC_KUBE_DATAVOLUME, false},
        {"os-202601021200", NOTED, "", DC_KUBE_DATAVOLUME, false},
        {IMAGE "-260102", NOTED, "", DC_KUBE_DATAVOLUME, false},
        {IMAGE, NOTED, CLONED, DC_KUBE_PVC, true}, /* restored in place */
        {IMAGE "-copy", NOTED, "", DC_KUBE_PVC, false},
        {"mine", "", CLONED, DC_KUBE_PVC, false},
        {"handed-over", "", "", DC_KUBE_PVC, true},
        {IMAGE, "", OF(IMAGE), DC_KUBE_SNAPSHOT, true},
        {"mine", "", OF(IMAGE), DC_KUBE_SNAPSHOT, false},
        {"restored", "", "", DC_KUBE_SNAPSHOT, false},
        {"handed-over", "", OF("disk"), DC_KUBE_SNAPSHOT, true},
        {"nightly", OWNER("WorkloadSnapshot"), OF("disk"), DC_KUBE_SNAPSHOT, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++)
        if (is_own(rows[i].kind, rows[i].name, rows[i].metadata, rows[i].spec) != rows[i].own)
            fail_msg("row %zu: %s", i, rows[i].name);
}

TEST(an_image_in_another_class_is_recognised_as_ours)
{
    dc_autojson json_t *cron = make_cron();
    char name[DC_IC_IMAGE_NAME_SIZE];

    (void)dc_ic_image_name(cron, "sha256:0123456789abcdef", "fast", name);
    assert_true(is_own(DC_KUBE_DATAVOLUME, name, NOTED, ""));
    assert_true(is_own(DC_KUBE_SNAPSHOT, name, "", OF(IMAGE)));
}
