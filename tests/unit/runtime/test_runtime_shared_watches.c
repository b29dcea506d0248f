// SPDX-License-Identifier: Apache-2.0
/* test_runtime_shared_watches.c - who shares a watch, and what each of them is told. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "runtime/shared_watches.h"
#include "unit/kube/kube_fixture.h"

#define PATIENCE_MS 60000

#define ITEM(name, version)                                                     \
    "{\"metadata\":{\"namespace\":\"n\",\"name\":\"" name "\",\"uid\":\"u" name \
    "\",\"resourceVersion\":\"" version "\"}}"

static const struct t_reply script[] = {
    {BODY("{\"metadata\":{\"resourceVersion\":\"2\"},\"items\":[" ITEM("a", "1") "," ITEM(
        "b", "2") "]}")},
    {BODY("{\"type\":\"DELETED\",\"object\":" ITEM("a", "3") "}\n")},
    {BODY(" "), .stall = true},
};

static const struct dc_kube_watch_spec claims = {.kind = DC_KUBE_PVC, .packed = DC_WATCH_WARM};

struct reader {
    struct dc_kube_watch *watch;
    unsigned n;
    char told[32]; /* "+a -a . ", the dot for synced */
};

static void note(struct reader *r, char what, const char *name)
{
    size_t len = strlen(r->told);

    (void)snprintf(r->told + len, sizeof r->told - len, "%c%s ", what, name);
    r->n++;
}

static void on_changed(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    note(arg, "+~-"[change], dc_json_str(now ? now : old, "metadata.name"));
}

static void on_synced(void *arg)
{
    note(arg, '.', "");
}

static void join(struct dc_shared_watches *all, const struct dc_kube_watch_spec *spec,
                 struct reader *r)
{
    const struct dc_kube_watch_events events = {
        .changed = on_changed, .synced = on_synced, .arg = r};
    struct dc_err err = {0};

    *r = (struct reader){0};
    assert_int_equal(dc_shared_watch_start(all, spec, &events, &r->watch, &err), 0);
    assert_int_equal(r->n, 0);
}

static void early_and_late_readers_know_the_same(void **state)
{
    struct reader first, second, late;
    struct kube_fixture fx;

    (void)state;
    kube_begin(&fx, script, DC_LEN(script));
    struct dc_shared_watches all = {fx.kube, fx.loop, NULL};
    join(&all, &claims, &first);
    join(&all, &claims, &second);
    assert_true(kube_reaches(&fx, &first.n, 4, PATIENCE_MS));
    assert_string_equal(first.told, "+a +b . -a ");
    assert_string_equal(second.told, first.told);

    dc_shared_watch_stop(&all, first.watch, &first);
    join(&all, &claims, &late);
    assert_ptr_equal(late.watch, second.watch);
    assert_true(kube_reaches(&fx, &late.n, 2, PATIENCE_MS));
    assert_string_equal(late.told, "+b . ");
    assert_int_equal(second.n, 4);

    dc_shared_watch_stop(&all, second.watch, &second);
    dc_shared_watch_stop(&all, late.watch, &late);
    assert_null(all.first);
    kube_end(&fx);
}

static void other_objects_have_another_watch(void **state)
{
    const struct dc_kube_watch_spec specs[] = {
        {.kind = DC_KUBE_PVC},
        {.kind = DC_KUBE_PV},
        {.kind = DC_KUBE_PVC, .ns = "n"},
        {.kind = DC_KUBE_PVC, .label_selector = "n"},
        {.kind = DC_KUBE_PVC, .field_selector = "n"},
        {.kind = DC_KUBE_PVC, .trim = dc_claim_trim},
        {.kind = DC_KUBE_PVC, .metadata_only = true},
    };
    struct reader readers[DC_LEN(specs)];
    struct kube_fixture fx;

    (void)state;
    kube_begin(&fx, script, DC_LEN(script));
    struct dc_shared_watches all = {fx.kube, fx.loop, NULL};
    for (size_t i = 0; i < DC_LEN(specs); i++) {
        join(&all, &specs[i], &readers[i]);
        for (size_t k = 0; k < i; k++)
            assert_ptr_not_equal(readers[k].watch, readers[i].watch);
    }
    for (size_t i = 0; i < DC_LEN(specs); i++)
        dc_shared_watch_stop(&all, readers[i].watch, &readers[i]);
    kube_end(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(early_and_late_readers_know_the_same),
        cmocka_unit_test(other_objects_have_another_watch),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
