// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/test_sandbox_features.c - jobs that must not run without a sandbox. This program also
 * runs as the child.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/err.h"
#include "lib/test.h"
#include "location/source_kinds.h"
#include "unit/sandbox/faults.h"
#include "unit/sandbox/run.h"

static char dir[] = "/var/tmp/decant-features.XXXXXX", target[64];
static const struct dc_fill_spec of_file = {
    .source = {.kind = DC_SOURCE_FILE, .url = "/bin/sh"},
    .target = DC_TARGET_FILE,
    .target_path = target};

static struct dc_err expect_refusal(enum dc_sandboxing mode, const struct dc_fill_spec *spec,
                                    enum dc_err_kind kind, const char *text)
{
    const struct run r = run_fill(mode, spec);

    assert_int_equal(r.err.kind, kind);
    assert_non_null(strstr(r.err.msg, text));
    assert_int_equal(access(target, F_OK), -1);
    return r.err;
}

TEST(agent_parses_nothing_without_seccomp)
{
    const struct dc_sandbox_options agent = {.mode = DC_SANDBOXING_ESSENTIAL},
                                    worker = {.mode = DC_SANDBOXING_AUTO};

    assert_int_equal(setenv(FAULT_NO_SECCOMP, "1", 1), 0);
    const struct dc_err err =
        expect_refusal(agent.mode, &of_file, DC_INTERNAL, "missing: seccomp");
    assert_int_equal(dc_err_problem(&err), DC_PROBLEM_NEEDS_WORKER);
    assert_int_equal(dc_sandbox_find_refusal(&agent), 1u << DC_SANDBOX_SECCOMP);
    assert_int_equal(dc_sandbox_find_refusal(&worker), 0);
    assert_int_equal(unsetenv(FAULT_NO_SECCOMP), 0);
    assert_int_equal(dc_sandbox_find_refusal(&agent), 0);
}

TEST(no_kind_or_field_of_a_source_avoids_the_sandbox)
{
    struct dc_fill_spec spec = of_file;

    spawn_fails = EAGAIN;
    spec.source.service_namespace = "team";
    for (spec.source.kind = 0; dc_source_has_trait(&spec.source, ~0u); spec.source.kind++)
        if (!dc_source_has_trait(&spec.source, DC_TRAIT_ZEROS | DC_TRAIT_VOLUME))
            expect_refusal(DC_SANDBOXING_AUTO, &spec, DC_INTERNAL, "as a sandboxed process");
    assert_true(spec.source.kind > DC_SOURCE_FILES);
    expect_refusal(DC_SANDBOXING_AUTO, &spec, DC_UNSUPPORTED, "unknown source kind");
    spawn_fails = 0;
}

int main(int argc, char **argv)
{
    dc_sandboxed_main(argc, argv, NULL);
    if (!mkdtemp(dir))
        return 1;
    (void)snprintf(target, sizeof target, "%s/target", dir);
    const int failed = t_run_tests(NULL, NULL);
    (void)unlink(target);
    (void)rmdir(dir);
    return failed;
}
