// SPDX-License-Identifier: Apache-2.0
/* test_runtime_controllers.c - which controllers run: by name, and by whose their kinds are. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "runtime/process/controllers.h"
#include "unit/kube/kube_fixture.h"

#define OURS                                                                      \
    {                                                                             \
        .status = 200,                                                            \
        BODY("{\"metadata\":{\"labels\":{\"app.kubernetes.io/"                    \
             "part-of\":\"decant\",\"app.kubernetes.io/managed-by\":\"Helm\"}}}") \
    }
#define LABELLED(labels)                                                \
    {                                                                   \
        .status = 200, BODY("{\"metadata\":{\"labels\":{" labels "}}}") \
    }
#define PART_OF(project) "\"app.kubernetes.io/part-of\":\"" project "\""
#define SERVED_BY        "\"populator.cdi.kubevirt.io/served-by\":\"decant\""
#define CDI_HAS(done)    "\"operator.cdi.kubevirt.io/" done "Version\":\"v1.66.0\""
#define MISSING                   \
    {                             \
        .status = 404, BODY("{}") \
    }
#define LISTED                                \
    {                                         \
        .status = 200, BODY("{\"items\":[]}") \
    }
#define DENIED                                      \
    {                                               \
        .status = 403, BODY("{\"message\":\"no\"}") \
    }

/*
 * A check for missing CRDs waits for seconds, so its timer is held until the test has seen the
 * reason.
 */
static struct dc_loop_timer *held;

void __wrap_dc_loop_timer_arm(struct dc_loop *loop, struct dc_loop_timer *t, uint64_t delay_ms);
void __real_dc_loop_timer_arm(struct dc_loop *loop, struct dc_loop_timer *t, uint64_t delay_ms);

void __wrap_dc_loop_timer_arm(struct dc_loop *loop, struct dc_loop_timer *t, uint64_t delay_ms)
{
    if (delay_ms == DC_CONTROLLERS_POLL_MS)
        held = t;
    else
        __real_dc_loop_timer_arm(loop, t, delay_ms);
}

/* A controller that counts how often it was started and stopped. */
struct counts {
    unsigned started, stopped;
};

static int open_context(void *context, struct dc_work *work, const void *settings,
                        struct dc_err *err)
{
    struct counts *c = *(struct counts *const *)settings;

    (void)work, (void)err;
    c->started++;
    *(struct counts **)context = c;
    return 0;
}

static void close_context(void *context)
{
    (*(struct counts **)context)->stopped++;
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_IMPORT, DC_KUBE_DATAVOLUME};

static const struct dc_controller first = {.name = "first",
                                           .kinds = kinds,
                                           .n_kinds = DC_LEN(kinds),
                                           .releases = true,
                                           .context_size = sizeof(struct counts *),
                                           .open = open_context,
                                           .close = close_context};
static const struct dc_controller second = {.name = "second",
                                            .context_size = sizeof(struct counts *),
                                            .open = open_context,
                                            .close = close_context};

struct running {
    struct kube_fixture fx;
    struct dc_runtime_config config;
    struct dc_runtime runtime;
    struct counts counts[2], *at[2];
    struct dc_controller_entry entries[3];
    struct dc_controllers *controllers;
};

static void prepare(struct running *r, const struct dc_controller *one,
                    const struct t_reply *script, size_t n, bool release)
{
    *r = (struct running){.config = {.ns = "decant-system", .release = release}};
    kube_begin(&r->fx, script, n);
    r->runtime = (struct dc_runtime){.config = &r->config,
                                     .loop = r->fx.loop,
                                     .kube = r->fx.kube,
                                     .caches = dc_caches_new(NULL)};
    for (size_t i = 0; i < 2; i++)
        r->at[i] = &r->counts[i];
    r->entries[0] = (struct dc_controller_entry){one, &r->at[0]};
    r->entries[1] = (struct dc_controller_entry){&second, &r->at[1]};
}

static void start(struct running *r, const struct dc_opt_list *disabled)
{
    struct dc_err err = {0};

    assert_int_equal(
        dc_controllers_start(&r->runtime, r->entries, disabled, &r->controllers, &err), 0);
}

static void begin_with(struct running *r, const struct dc_controller *one,
                       const struct t_reply *script, size_t n, bool release,
                       const struct dc_opt_list *disabled)
{
    prepare(r, one, script, n, release);
    start(r, disabled);
}

static void begin(struct running *r, const struct t_reply *script, size_t n, bool release,
                  const struct dc_opt_list *disabled)
{
    begin_with(r, &first, script, n, release, disabled);
}

static void end(struct running *r)
{
    dc_controllers_stop(r->controllers);
    dc_caches_free(r->runtime.caches);
    for (size_t i = 0; i < 2; i++)
        assert_int_equal(r->counts[i].started, r->counts[i].stopped);
    kube_end(&r->fx);
}

static void expect_unready(struct running *r, const char *text)
{
    dc_autobuf struct dc_buf page = DC_BUF(4096);

    dc_controllers_report_unready(r->controllers, &page);
    assert_string_equal(page.data ? page.data : "", text);
}

static const struct dc_opt_list none, no_second = {.item = {"second"}, .n = 1},
                                      nobody = {.item = {"second", "first"}, .n = 2};

TEST(a_controller_runs_only_if_its_crds_belong_to_decant)
{
    static const struct t_reply rows[][2] = {
        {OURS, OURS},
        {LABELLED(""), OURS},
        {LABELLED(PART_OF("acme")), LABELLED(PART_OF("acme") "," SERVED_BY)},
        {DENIED, DENIED}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct running r;

        begin(&r, rows[i], 2, false, &no_second);
        expect_unready(&r, "first: starting\n");
        assert_true(kube_reaches(&r.fx, &r.counts[0].started, 1, 20000));
        assert_int_equal(t_server_requests(r.fx.server), 2);
        assert_non_null(strstr(t_server_request(r.fx.server, 1),
                               "/customresourcedefinitions/datavolumes.cdi.kubevirt.io"));
        assert_int_equal(r.counts[1].started, 0);
        expect_unready(&r, "");
        end(&r);
    }
}

/* The other controller runs meanwhile. */
TEST(a_controller_starts_when_its_crds_are_installed_later)
{
    static const char foreign[] =
        "first: datavolumes.cdi.kubevirt.io belongs to another project\n";
    static const struct {
        struct t_reply script[5];
        const char *why;
    } rows[] = {
        {{OURS, MISSING, OURS, OURS}, "first: datavolumes.cdi.kubevirt.io is not installed\n"},
        {{OURS, LABELLED(""), OURS, OURS}, foreign},
        {{OURS, LABELLED(PART_OF("acme")), OURS, OURS}, foreign},
        {{OURS, LABELLED(CDI_HAS("create")), OURS, OURS}, foreign},
        {{OURS, LABELLED(CDI_HAS("create") "," SERVED_BY), OURS, OURS}, foreign},
        {{OURS, LABELLED(CDI_HAS("update") "," PART_OF("decant")), OURS, OURS}, foreign},
        {{OURS, LABELLED("\"kubevirt.io\":\"\"," SERVED_BY), OURS, OURS}, foreign},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        struct running r;

        held = NULL;
        begin(&r, rows[i].script, 4, false, &no_second);
        for (unsigned turns = 0; !held && turns < 4000; turns++)
            assert_int_equal(dc_loop_step(r.fx.loop, 5, &err), 0);
        expect_unready(&r, rows[i].why);
        assert_int_equal(r.counts[0].started, 0);
        __real_dc_loop_timer_arm(r.fx.loop, held, 0);
        assert_true(kube_reaches(&r.fx, &r.counts[0].started, 1, 20000));
        end(&r);
    }
}

/* Its roles are installed with its CRDs. Without them, it stays off. */
TEST(a_missing_optional_controller_does_not_affect_readiness)
{
    static const struct t_reply script[] = {DENIED, OURS, OURS, LISTED};
    struct dc_controller optional = first;
    struct dc_err err = {0};
    struct running r;

    held = NULL;
    optional.optional = true;
    optional.role_kind = DC_KUBE_IMPORTSOURCE;
    begin_with(&r, &optional, script, DC_LEN(script), false, &no_second);
    for (unsigned turns = 0; !held && turns < 4000; turns++)
        assert_int_equal(dc_loop_step(r.fx.loop, 5, &err), 0);
    expect_unready(&r, "first: imports.populator.cdi.kubevirt.io is not installed\n");
    __real_dc_loop_timer_arm(r.fx.loop, held, 0);
    assert_true(kube_reaches(&r.fx, &r.counts[0].started, 1, 20000));
    end(&r);
}

/* An earlier installation has left the CRDs. */
TEST(a_controller_stays_off_if_its_crds_have_no_roles)
{
    static const struct t_reply script[] = {OURS, OURS, DENIED, OURS, OURS, LISTED};
    struct dc_controller optional = first;
    struct dc_err err = {0};
    struct running r;

    held = NULL;
    optional.optional = true;
    optional.role_kind = DC_KUBE_IMPORTSOURCE;
    begin_with(&r, &optional, script, DC_LEN(script), false, &no_second);
    for (unsigned turns = 0; !held && turns < 4000; turns++)
        assert_int_equal(dc_loop_step(r.fx.loop, 5, &err), 0);
    expect_unready(&r,
                   "first: imports.populator.cdi.kubevirt.io is installed without its roles\n");
    assert_int_equal(r.counts[0].started, 0);
    __real_dc_loop_timer_arm(r.fx.loop, held, 0);
    assert_true(kube_reaches(&r.fx, &r.counts[0].started, 1, 20000));
    end(&r);
}

/* Every installation may list DataSources, and even a populator-only one may find CDI's CRD. */
TEST(datasources_are_written_only_with_our_crd_and_permission_to_patch)
{
    static const enum dc_kube_kind datasource[] = {DC_KUBE_DATASOURCE};
    static const struct {
        struct t_reply script[4];
        size_t n;
        const char *why;
    } rows[] = {
        {{DENIED, OURS, MISSING}, 3, "is not installed"},
        {{LABELLED(CDI_HAS("create")), OURS, MISSING}, 3, "belongs to another project"},
        {{OURS, DENIED, OURS, MISSING}, 4, "is installed without its roles"},
    };
    struct dc_controller writer = first;

    writer.kinds = datasource;
    writer.n_kinds = 1;
    writer.optional = true;
    writer.role_kind = DC_KUBE_DATASOURCE;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        struct running r;
        char why[128];

        held = NULL;
        prepare(&r, &writer, rows[i].script, rows[i].n, false);
        dc_caches_disable_kind(r.runtime.caches, DC_KUBE_DATAVOLUME);
        start(&r, &no_second);
        assert_int_equal(r.counts[0].started, 0);
        for (unsigned turns = 0; !held && turns < 4000; turns++)
            assert_int_equal(dc_loop_step(r.fx.loop, 5, &err), 0);
        (void)snprintf(why, sizeof why, "first: datasources.cdi.kubevirt.io %s\n", rows[i].why);
        expect_unready(&r, why);
        __real_dc_loop_timer_arm(r.fx.loop, held, 0);
        assert_true(kube_reaches(&r.fx, &r.counts[0].started, 1, 20000));

        const char *check = t_server_request(r.fx.server, rows[i].n - 1);
        assert_memory_equal(check, "PATCH ", 6);
        assert_non_null(strstr(check, "dryRun=All"));
        end(&r);
    }
}

TEST(one_running_controller_makes_the_process_ready)
{
    static const struct t_reply script[] = {MISSING};
    struct running r;

    begin(&r, script, 1, false, &none);
    assert_int_equal(r.counts[1].started, 1); /* it needs no kinds */
    expect_unready(&r, "");
    end(&r);
}

TEST(a_controller_can_be_disabled_by_name)
{
    static const struct t_reply script[] = {OURS};
    struct running r;

    begin(&r, script, 1, false, &nobody);
    expect_unready(&r, "");
    end(&r);
    assert_int_equal(r.counts[0].started + r.counts[1].started, 0);
}

/* The CRDs may be deleted already. */
TEST(release_mode_starts_only_controllers_with_something_to_release)
{
    static const struct t_reply script[] = {MISSING};
    struct running r;

    begin(&r, script, 1, true, &none);
    assert_int_equal(r.counts[0].started, 1);
    assert_int_equal(r.counts[1].started, 0);
    end(&r);
}
