// SPDX-License-Identifier: Apache-2.0
/* test_vmexports_plan.c - what is done for a VirtualMachineExport in each state. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "vmexports/plan.h"

static json_t *make_vmexport(void)
{
    return json_pack("{s{ss ss ss} s{s{ss ss} ss ss}}", "metadata", "namespace", "shop", "name",
                     "out", "uid", "u1", "spec", "source", "kind", "PersistentVolumeClaim",
                     "name", "disk", "tokenSecretRef", "secret-out", "ttlDuration", "1h0m0s");
}

static json_t *make_export(const char *phase)
{
    dc_autojson json_t *vmexport = make_vmexport();

    return json_pack("{sO s{ss ss ss s{s{ss}} s[]}}", "spec", json_object_get(vmexport, "spec"),
                     "status", "phase", phase, "tokenSecretRef", "secret-out",
                     "ttlExpirationTime", "later", "links", "external", "cert", "pem",
                     "servers");
}

/* A status that is to be written is written. */
static enum dc_vx_action step(json_t *vmexport, const json_t *export, const char *refusal)
{
    struct dc_vx_plan plan =
        dc_vx_plan_next(&(struct dc_vx_observed){vmexport, export, refusal}, "now");

    if (plan.action == DC_VX_REPORT)
        assert_int_equal(json_object_set(vmexport, "status", plan.body), 0);
    json_decref(plan.body);
    return plan.action;
}

static void a_new_one_gets_a_volume_export(void **state)
{
    dc_autojson json_t *vmexport = make_vmexport();
    struct dc_vx_plan plan =
        dc_vx_plan_next(&(struct dc_vx_observed){vmexport, NULL, ""}, "now");
    dc_autojson json_t *made = plan.body;

    (void)state;
    assert_int_equal(plan.action, DC_VX_CREATE);
    assert_string_equal(dc_json_str(made, "metadata.name"), "vmexport-u1");
    assert_string_equal(dc_json_str(made, "metadata.namespace"), "shop");
    assert_string_equal(dc_json_label(made, DC_VX_LABEL_UID), "u1");
    assert_non_null(dc_json_find(dc_json_at(made, "metadata.ownerReferences"), "uid", "u1"));
    assert_true(json_equal(json_object_get(made, "spec"), json_object_get(vmexport, "spec")));
}

static void the_status_is_repeated_once(void **state)
{
    dc_autojson json_t *vmexport = make_vmexport(), *export = make_export("Ready");

    (void)state;
    assert_int_equal(step(vmexport, export, ""), DC_VX_REPORT);
    assert_string_equal(dc_json_str(vmexport, "status.phase"), "Ready");
    assert_string_equal(dc_json_str(vmexport, "status.links.external.cert"), "pem");
    assert_string_equal(dc_json_str(vmexport, "status.tokenSecretRef"), "secret-out");
    assert_null(dc_json_at(vmexport, "status.servers"));
    assert_int_equal(step(vmexport, export, ""), DC_VX_REST);

    json_object_set_new(export, "status", json_pack("{ss}", "phase", "Pending"));
    assert_int_equal(step(vmexport, export, ""), DC_VX_REPORT);
    assert_string_equal(dc_json_str(vmexport, "status.phase"), "Pending");
    assert_null(dc_json_at(vmexport, "status.links"));
}

static void a_refusal_is_told_and_it_is_tried_again(void **state)
{
    dc_autojson json_t *vmexport = make_vmexport();

    (void)state;
    assert_int_equal(step(vmexport, NULL, "exceeded quota"), DC_VX_REPORT);
    assert_non_null(
        dc_json_find(dc_json_at(vmexport, "status.conditions"), "message", "exceeded quota"));
    assert_int_equal(step(vmexport, NULL, "exceeded quota"), DC_VX_CREATE);
}

static void another_ones_volume_export_is_not_followed(void **state)
{
    dc_autojson json_t *vmexport = make_vmexport(), *other = make_export("Terminated");

    (void)state;
    assert_true(dc_json_put(dc_json_at(other, "spec.source"), "name", json_string("other")));
    assert_int_equal(step(vmexport, other, ""), DC_VX_REPORT);
    assert_null(dc_json_at(vmexport, "status.links"));
    assert_non_null(
        dc_json_find(dc_json_at(vmexport, "status.conditions"), "reason", "Refused"));
    assert_int_equal(step(vmexport, other, ""), DC_VX_REST);
}

static void it_ends_with_its_volume_export(void **state)
{
    dc_autojson json_t *vmexport = make_vmexport(), *ready = make_export("Ready");
    dc_autojson json_t *expired = make_export("Terminated");

    (void)state;
    assert_int_equal(step(vmexport, expired, ""), DC_VX_DELETE);
    assert_int_equal(step(vmexport, ready, ""), DC_VX_REPORT);
    assert_int_equal(step(vmexport, NULL, ""), DC_VX_DELETE);
}

static void nothing_is_made_for_one_that_is_being_deleted(void **state)
{
    dc_autojson json_t *vmexport = make_vmexport();

    (void)state;
    json_object_set_new(json_object_get(vmexport, "metadata"), "deletionTimestamp",
                        json_string("now"));
    assert_int_equal(step(vmexport, NULL, ""), DC_VX_REST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_one_gets_a_volume_export),
        cmocka_unit_test(the_status_is_repeated_once),
        cmocka_unit_test(a_refusal_is_told_and_it_is_tried_again),
        cmocka_unit_test(another_ones_volume_export_is_not_followed),
        cmocka_unit_test(it_ends_with_its_volume_export),
        cmocka_unit_test(nothing_is_made_for_one_that_is_being_deleted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
