// SPDX-License-Identifier: Apache-2.0
/* test_cli_kept_volumes.c - what decant doctor reports about the PVs that Decant has kept. */
#include <string.h>

#include "base/num.h"
#include "cli/doctor/check.h"
#include "lib/test.h"

static bool has_finding(const struct cli_findings *f, enum cli_level level, const char *topic,
                        const char *says)
{
    for (size_t i = 0; i < f->n; i++)
        if (f->item[i].level == level && strcmp(f->item[i].topic, topic) == 0 &&
            (strstr(f->item[i].text, says) ||
             (f->item[i].advice && strstr(f->item[i].advice, says))))
            return true;
    return false;
}

static json_t *make_released_volume(const char *name, const char *ns)
{
    return json_pack("{s{ss s{ss}} s{ss s{ss}} s{ss}}", "metadata", "name", name, "annotations",
                     "pv.kubernetes.io/provisioned-by", "nfs", "spec",
                     "persistentVolumeReclaimPolicy", "Retain", "claimRef", "namespace", ns,
                     "status", "phase", "Released");
}

TEST(kept_volumes_are_listed_with_a_command)
{
    static struct cli_findings f;
    dc_autojson json_t *volumes = json_pack("[o]", make_released_volume("theirs", "shop"));
    const struct cli_observation s = {
        .volumes_ns = "work", .list[CLI_VOLUMES] = {.answer = DC_KUBE_DONE, .body = volumes}};

    cli_check_kept_volumes(&s, &f);
    assert_int_equal(cli_findings_count(&f, CLI_OK), 1);
    for (int i = 0; i < 30; i++)
        assert_int_equal(json_array_append_new(volumes, make_released_volume("ours", "work")),
                         0);
    cli_check_kept_volumes(&s, &f);
    assert_true(has_finding(&f, CLI_NOTE, "volumes", "kubectl patch pv ours -p"));
    assert_true(has_finding(&f, CLI_NOTE, "volumes", "30 PVs are kept"));
    assert_int_equal(cli_findings_count(&f, CLI_NOTE), 11);
    cli_findings_done(&f);
}

/* A move by release 0.5.0 left the new PV like this. */
TEST(a_retain_policy_that_decant_has_set_is_reported)
{
    static struct cli_findings f;
    static const char *const changes[][3] = {
        {"metadata.annotations", DC_PREFIX "reclaim-policy", "Retain"},
        {"metadata.annotations", DC_PREFIX "kept-because", "HasViews"},
        {"metadata.annotations", DC_PREFIX "kept-for", "shop/other"},
        {"metadata.annotations", DC_PREFIX "replaced-claim-uid", "u"},
        {"spec", "persistentVolumeReclaimPolicy", "Delete"},
        {"status", "phase", "Available"},
    };
    dc_autojson json_t *volumes = json_pack(
        "[{s{ss s{ss ss ss ss}} s{ss s{ss ss ss}} s{ss}}]", "metadata", "name", "live",
        "annotations", DC_PREFIX "reclaim-policy", "Delete", DC_PREFIX "kept-because",
        "MaybeUsed", DC_PREFIX "kept-for", "shop/data", "pv.kubernetes.io/provisioned-by", "d",
        "spec", "persistentVolumeReclaimPolicy", "Retain", "claimRef", "namespace", "shop",
        "name", "data", "uid", "u", "status", "phase", "Bound");
    const struct cli_observation s = {
        .volumes_ns = "work", .list[CLI_VOLUMES] = {.answer = DC_KUBE_DONE, .body = volumes}};

    for (size_t i = 0; i < DC_LEN(changes); i++) {
        json_t *changed = json_deep_copy(json_array_get(volumes, 0));

        assert_true(dc_json_put(dc_json_at(changed, changes[i][0]), changes[i][1],
                                json_string(changes[i][2])));
        assert_int_equal(json_array_append_new(volumes, changed), 0);
    }
    cli_check_kept_volumes(&s, &f);
    assert_true(has_finding(&f, CLI_NOTE, "volumes", "PV live of PVC shop/data is in use"));
    assert_true(has_finding(&f, CLI_NOTE, "volumes", "kubectl patch pv live -p"));
    assert_int_equal(cli_findings_count(&f, CLI_NOTE), 1);
    cli_findings_done(&f);
}
