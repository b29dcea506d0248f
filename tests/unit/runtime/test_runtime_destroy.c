// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/destroy.c: nothing is destroyed unless the evidence fits the object. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/num.h"
#include "runtime/storage/destroy.h"

#define OURS "decant-volumes"

static json_t *make_claim(const char *ns, const char *uid, const char *volume)
{
    return json_pack("{s{ss ss ss} s{ss*}}", "metadata", "namespace", ns, "name", "disk", "uid",
                     uid, "spec", "volumeName", volume);
}

static json_t *make_volume(const json_t *claim, const char *policy)
{
    return json_pack("{s{ss} s{ss sO}}", "metadata", "name", "pv", "spec",
                     "persistentVolumeReclaimPolicy", policy, "claimRef",
                     json_object_get(claim, "metadata"));
}

static bool sets_policy(const json_t *volume, const char *policy, struct dc_evidence evidence)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_set_reclaim_policy(&patch, volume, policy, evidence);
    return json_array_size(patch.ops) > 0;
}

static void evidence_must_fit_the_volume(void **state)
{
    dc_autojson json_t *temporary = make_claim(OURS, "1", "pv");
    dc_autojson json_t *successor = make_claim(OURS, "2", NULL);
    dc_autojson json_t *bound = make_claim("shop", "3", "pv");
    dc_autojson json_t *pending = make_claim("shop", "4", NULL);
    dc_autojson json_t *foreign = make_claim("bank", "5", NULL);
    const struct {
        const json_t *holder;
        struct dc_evidence evidence;
        bool fits;
    } cases[] = {
        {temporary, {DC_NO_EVIDENCE, temporary, OURS}, false},
        {temporary, {DC_UNUSED_VOLUME, temporary, OURS}, true},
        {temporary, {DC_UNUSED_VOLUME, successor, OURS}, false},
        {temporary, {DC_UNUSED_VOLUME, NULL, OURS}, false},
        {bound, {DC_UNUSED_VOLUME, temporary, OURS}, false},
        {bound, {DC_UNUSED_VOLUME, bound, OURS}, false},
        {pending, {DC_NEVER_BOUND, pending, NULL}, true},
        {bound, {DC_NEVER_BOUND, bound, NULL}, false},
        {bound, {DC_NEVER_BOUND, pending, NULL}, false},
        {temporary, {DC_WORKING_COPY, NULL, OURS}, true},
        {bound, {DC_WORKING_COPY, NULL, OURS}, false},
        {bound, {DC_OWNED_COPY, bound, NULL}, false},
        {bound, {DC_USER_ORDER, pending, NULL}, true},
        {bound, {DC_USER_ORDER, foreign, NULL}, false},
        {bound, {DC_USER_ORDER, NULL, NULL}, false},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        const struct dc_evidence evidence = cases[i].evidence;
        dc_autojson json_t *volume = make_volume(cases[i].holder, "Delete");
        DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};
        struct dc_err err = {0};

        dc_destroy(&out, DC_KUBE_PV, volume, evidence);
        dc_destroy_unchanged(&out, DC_KUBE_PV, volume, evidence);
        dc_destroy_claim(&out, cases[i].holder, volume, evidence);
        if (out.n_requests != (cases[i].fits ? 3 : 0))
            fail_msg("case %zu: %zu deletions", i, out.n_requests);
        assert_int_equal(out.failure.kind, cases[i].fits ? DC_OK : DC_PRECONDITION);
        assert_int_equal(sets_policy(volume, "Delete", evidence), cases[i].fits);
        assert_true(sets_policy(volume, "Retain", evidence));
        assert_int_equal(dc_check_unused(volume, evidence, &err) == 0,
                         cases[i].fits && evidence.ground == DC_UNUSED_VOLUME);
    }
}

static void kept_volume_survives_its_pvc(void **state)
{
    dc_autojson json_t *claim = make_claim(OURS, "1", "pv");
    dc_autojson json_t *volume = make_volume(claim, "Retain");
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};

    (void)state;
    assert_true(dc_json_put(json_object_get(volume, "metadata"), "annotations",
                            json_pack("{ss}", DC_NOTE_KEPT, "MaybeUsed")));
    assert_false(
        sets_policy(volume, "Delete", (struct dc_evidence){DC_UNUSED_VOLUME, claim, OURS}));
    dc_destroy_claim(&out, claim, volume, dc_evidence(DC_NO_EVIDENCE, NULL));
    assert_int_equal(out.n_requests, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(evidence_must_fit_the_volume),
        cmocka_unit_test(kept_volume_survives_its_pvc),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
