// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/destroy.c: nothing is destroyed without evidence or a permit for it. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "runtime/cache_names.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/destroy.h"
#include "runtime/storage/private_storage.h"

#define POLICY "persistentVolumeReclaimPolicy"
#define IN(ns, more) \
    "{'metadata':{'uid':'x','resourceVersion':'7','namespace':'" ns "'" more "}}"
#define LABEL(key, value) ",'labels':{'" key "':'" value "'}"
#define OWNER(uid)        ",'ownerReferences':[{'uid':'" uid "'}]"
#define BOUND_TO(ref, ns) \
    "{'metadata':{'uid':'x','resourceVersion':'7'},'spec':{'" ref "':{'namespace':'" ns "'}}}"
#define PV(metadata)                                        \
    "{'metadata':{'uid':'pv'" metadata "},'spec':{'" POLICY \
    "':'Recycle','claimRef':{'uid':'x'}}}"
#define ANNOTATED(key, value) ",'annotations':{'" key "':'" value "'}"
#define PROVISIONED           ANNOTATED(DC_ANNOTATION_PROVISIONED_BY, "driver")

static json_t *parse(const char *text)
{
    dc_autofree char *copy = strdup(text);

    for (char *quote = copy; (quote = strchr(quote, '\''));)
        *quote = '"';
    json_t *object = json_loads(copy, 0, NULL);

    assert_non_null(object);
    return object;
}

/* Compares a patch with "OP:FIELD=VALUE ...", where FIELD is the last word of the path. */
static void expect_patch(const json_t *ops, const char *expected)
{
    char text[512] = "";
    const json_t *op;
    size_t i;

    json_array_foreach (ops, i, op) {
        const char *field = strrchr(dc_json_str(op, "path"), '/') + 1,
                   *escape = strstr(field, "~1");

        if (!dc_json_text_is(op, "path", "/metadata/uid"))
            (void)snprintf(text + strlen(text), sizeof text - strlen(text), "%s%s:%s=%s",
                           text[0] ? " " : "", dc_json_str(op, "op"),
                           escape ? escape + 2 : field, dc_json_text_or_empty(op, "value"));
    }
    assert_string_equal(text, expected);
}

TEST(evidence_must_identify_the_object)
{
    static const struct dc_runtime_config config = {.volumes_ns = "ours"};
    const struct dc_view view = {.config = &config};
    dc_autojson json_t *order = parse("{'metadata':{'namespace':'shop','uid':'o'}}");
    const struct {
        const char *name;
        const char *object;
        struct dc_evidence evidence;
        bool fits;
    } rows[] = {
        {"no evidence", IN("ours", ""), {0}, false},
        {"evidence of no kind", IN("ours", OWNER("x")), {.ns = "ours", .uid = "x"}, false},
        {"a working copy of the PVC", IN("ours", LABEL(DC_LABEL_CLAIM_UID, "o")),
         dc_working_copy(&view, "o"), true},
        {"a working copy of the export", IN("ours", LABEL(DC_LABEL_EXPORT_UID, "o")),
         dc_working_copy(&view, "o"), true},
        {"a working copy with an owner reference", IN("ours", OWNER("o")),
         dc_working_copy(&view, "o"), true},
        {"a working copy of another PVC", IN("ours", LABEL(DC_LABEL_CLAIM_UID, "p")),
         dc_working_copy(&view, "o"), false},
        {"a working copy in a user's namespace", IN("shop", LABEL(DC_LABEL_CLAIM_UID, "o")),
         dc_working_copy(&view, "o"), false},
        {"a working copy without a UID", IN("ours", OWNER("o")), dc_working_copy(&view, NULL),
         false},
        {"managed by the controller", IN("ours", LABEL(DC_LABEL_MANAGED_BY, DC_CONTROLLER)),
         dc_managed_copy(&view), true},
        {"managed, but in a user's namespace",
         IN("shop", LABEL(DC_LABEL_MANAGED_BY, DC_CONTROLLER)), dc_managed_copy(&view), false},
        {"not labelled as managed", IN("ours", ""), dc_managed_copy(&view), false},
        {"owned by the requester", IN("shop", OWNER("o")), dc_owned_copy(order), true},
        {"a label does not replace ownership",
         IN("shop", OWNER("p") LABEL(DC_LABEL_CLAIM_UID, "o")), dc_owned_copy(order), false},
        {"owned, but in another namespace", IN("bank", OWNER("o")), dc_owned_copy(order),
         false},
        {"the user specified its UID", IN("shop", ""), dc_user_order(order, "x"), true},
        {"the user specified another UID", IN("shop", ""), dc_user_order(order, "y"), false},
        {"the user specified no UID", IN("shop", ""), dc_user_order(order, NULL), false},
        {"specified, but in another namespace", IN("bank", ""), dc_user_order(order, "x"),
         false},
        {"there is no request", IN("", ""), dc_user_order(NULL, "x"), false},
        {"a PV of the user's namespace", BOUND_TO("claimRef", "shop"),
         dc_user_order(order, "x"), true},
        {"a PV of another namespace", BOUND_TO("claimRef", "bank"), dc_user_order(order, "x"),
         false},
        {"a snapshot content of the user's namespace", BOUND_TO("volumeSnapshotRef", "shop"),
         dc_user_order(order, "x"), true},
        {"the label matches", IN("shop", LABEL("of", "daily")),
         dc_labelled_by(order, "of", "daily"), true},
        {"another label value", IN("shop", LABEL("of", "weekly")),
         dc_labelled_by(order, "of", "daily"), false},
        {"labelled, but in another namespace", IN("bank", LABEL("of", "daily")),
         dc_labelled_by(order, "of", "daily"), false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *object = parse(rows[i].object);
        DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};

        print_message("%s\n", rows[i].name);
        dc_destroy(&out, DC_KUBE_PVC, object, rows[i].evidence);
        dc_destroy_unchanged(&out, DC_KUBE_PVC, object, rows[i].evidence);
        if (out.n_requests != (rows[i].fits ? 2 : 0))
            fail_msg("%s: %zu deletions", rows[i].name, out.n_requests);
        assert_int_equal(out.failure.kind, rows[i].fits ? DC_OK : DC_PRECONDITION);
        if (rows[i].fits) {
            assert_string_equal(out.requests[0].uid, "x");
            assert_string_equal(out.requests[1].resource_version, "7");
        } else {
            assert_string_equal(out.failure.msg,
                                " was not deleted, because it may contain a user's data");
        }
    }
}

TEST(a_permit_grants_only_its_rights_on_its_volume)
{
    dc_autojson json_t *claim = parse(IN("ours", ""));
    dc_autojson json_t *volume = parse(PV(PROVISIONED));

    for (unsigned bits = 0; bits < 32; bits++) {
        const bool fits = bits & 16;
        const struct dc_permit p = {
            fits ? "pv" : "other", bits & 1, bits & 2, bits & 4, bits & 8, DC_KEPT_STATIC};
        DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();
        DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};

        assert_int_equal(dc_check_may_write(volume, p, &(struct dc_err){0}) == 0,
                         fits && p.may_write);
        assert_int_equal(dc_check_may_bind(volume, p, &(struct dc_err){0}) == 0,
                         fits && p.may_bind);
        assert_int_equal(dc_allow_deletion(&patch, volume, p), fits && p.may_delete);
        expect_patch(patch.ops, fits && p.may_delete ? "replace:" POLICY "=Delete" : "");
        dc_destroy_claim(&out, claim, volume, p);
        assert_int_equal(out.n_requests, 1);
        assert_int_equal(out.requests[0].verb == DC_KUBE_DELETE, fits && p.may_release);
    }
}

TEST(a_refused_release_is_recorded_on_the_volume)
{
    /* Without a patch, the PVC is deleted. */
    static const struct {
        const char *name;
        const char *claim, *volume;
        enum dc_kept_reason reason;
        const char *patch;
    } rows[] = {
        {"a provisioned PV is retained", IN("ours", ANNOTATED(DC_ANNOTATION_CLAIM, "shop/db")),
         PV(PROVISIONED), DC_KEPT_MAYBE_USED,
         "test:uid=x add:kept-because=MaybeUsed add:kept-for=shop/db "
         "add:reclaim-policy=Recycle replace:" POLICY "=Retain"},
        {"a PV with shared storage", IN("ours", ""), PV(""), DC_KEPT_SHARED,
         "test:uid=x add:annotations= add:kept-because=SharedStorage "
         "add:private-storage=false"},
        {"a PV that is not empty", IN("ours", ANNOTATED(DC_ANNOTATION_CLAIM, "/")),
         PV(ANNOTATED("a", "b")), DC_KEPT_NOT_EMPTY,
         "test:uid=x add:kept-because=NotEmpty add:kept-for=/ add:private-storage=false"},
        {"the reason is already recorded", IN("ours", ""),
         PV(ANNOTATED(DC_ANNOTATION_KEPT, "MaybeUsed")), DC_KEPT_MAYBE_USED, NULL},
        {"the PV is bound to another PVC", "{'metadata':{'uid':'y','resourceVersion':'7'}}",
         PV(""), DC_KEPT_MAYBE_USED, NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *claim = parse(rows[i].claim);
        dc_autojson json_t *volume = parse(rows[i].volume);
        DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};

        print_message("%s\n", rows[i].name);
        dc_destroy_claim(&out, claim, volume,
                         (struct dc_permit){.uid = "pv", .keep_reason = rows[i].reason});
        assert_int_equal(out.n_requests, 1);
        assert_int_equal(out.requests[0].verb == DC_KUBE_DELETE, !rows[i].patch);
        if (rows[i].patch)
            expect_patch(out.requests[0].body, rows[i].patch);
        else
            assert_string_equal(out.requests[0].resource_version, "7");
    }
}

#define EXPECT_PATCH(metadata, call, expected)                                    \
    do {                                                                          \
        DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch(); \
        dc_autojson json_t *pv = parse(PV(metadata));                             \
        (void)call;                                                               \
        expect_patch(patch.ops, expected);                                        \
        assert_non_null(pv);                                                      \
    } while (0)

TEST(the_original_reclaim_policy_can_be_restored)
{
    const struct dc_permit permit = {.uid = "pv", .may_delete = true};

    EXPECT_PATCH(ANNOTATED(DC_ANNOTATION_KEPT, "MaybeUsed"),
                 dc_allow_deletion(&patch, pv, permit), "");
    EXPECT_PATCH(ANNOTATED(DC_ANNOTATION_RECLAIM_POLICY, "Delete"),
                 dc_retain_volume(&patch, pv), "replace:" POLICY "=Retain");
    EXPECT_PATCH(ANNOTATED(DC_ANNOTATION_RECLAIM_POLICY, "Retain"),
                 dc_restore_reclaim_policy(&patch, pv),
                 "replace:" POLICY "=Retain remove:reclaim-policy=");
    EXPECT_PATCH(ANNOTATED(DC_ANNOTATION_KEPT, "MaybeUsed"),
                 dc_restore_reclaim_policy(&patch, pv), "remove:kept-because=");
    EXPECT_PATCH("", dc_set_original_policy(&patch, "Delete"), "replace:" POLICY "=Delete");
}
