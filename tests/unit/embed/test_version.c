// SPDX-License-Identifier: Apache-2.0
/* unit/embed/test_version.c - which versions of the library can stand in for which. */
#include "embed/version.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "decant/agent.h"
#include "decant/decant.h"
#include "decant/fill.h"
#include "lib/test.h"

TEST(version_compatibility_follows_the_rules)
{
    static const struct {
        const char *name;
        unsigned built_for, at_hand;
        bool fits;
    } rows[] = {
        {"the same version", DC_VERSION_OF(0, 1, 0), DC_VERSION_OF(0, 1, 0), true},
        {"a later patch release", DC_VERSION_OF(0, 1, 0), DC_VERSION_OF(0, 1, 7), true},
        {"an earlier patch release", DC_VERSION_OF(0, 1, 7), DC_VERSION_OF(0, 1, 0), true},
        {"a later minor release", DC_VERSION_OF(0, 1, 999), DC_VERSION_OF(0, 2, 0), false},
        {"an earlier minor release", DC_VERSION_OF(0, 2, 0), DC_VERSION_OF(0, 1, 999), false},
        {"a later major release", DC_VERSION_OF(0, 7, 0), DC_VERSION_OF(1, 7, 0), false},
        {"an earlier major release", DC_VERSION_OF(2, 0, 0), DC_VERSION_OF(1, 0, 0), false},
        {"the program gives no version", 0, DC_VERSION_OF(0, 1, 0), false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        if (dc_version_is_compatible(rows[i].built_for, rows[i].at_hand) != rows[i].fits)
            fail_msg("%s", rows[i].name);
    }
}

TEST(version_text_matches_the_version_number)
{
    char text[32];

    snprintf(text, sizeof text, "%u.%u.%u", dc_version_number() / 1000000,
             dc_version_number() / 1000 % 1000, dc_version_number() % 1000);
    assert_string_equal(dc_version(), text);
    assert_string_equal(dc_version(), DECANT_VERSION);
}

TEST(another_version_is_refused)
{
    struct dc_err err = {0};

    assert_int_equal(dc_init_for(DC_VERSION_OF(12, 34, 56), &err), -1);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    assert_non_null(strstr(err.msg, "built for libdecant 12.34.56, but " DECANT_VERSION));
}

static void assert_refused(int rc, const struct dc_err *err, const char *name)
{
    assert_int_equal(rc, -1);
    assert_int_equal(err->kind, DC_UNSUPPORTED);
    assert_non_null(strstr(err->msg, name));
}

TEST(a_struct_of_another_size_is_refused)
{
    const struct dc_agent_config config = {0};
    const struct dc_fill_spec spec = {0};
    const struct dc_fill_events events = {0};
    const struct dc_probe_events probe_events = {0};
    struct dc_agent *agent = NULL;
    struct dc_fill *fill = NULL;
    struct dc_probe *probe = NULL;
    struct dc_err err = {0};

    for (int difference = -8; difference <= 8; difference += 16) {
        const size_t d = (size_t)difference, source = sizeof spec.source;

        assert_refused(dc_agent_start_sized(&config, sizeof config + d, &agent, &err), &err,
                       "dc_agent_config");
        assert_refused(dc_fill_start_sized(NULL, &spec, sizeof spec + d, source, &events,
                                           sizeof events, &fill, &err),
                       &err, "dc_fill_spec");
        assert_refused(dc_fill_start_sized(NULL, &spec, sizeof spec, source + d, &events,
                                           sizeof events, &fill, &err),
                       &err, "dc_source_spec");
        assert_refused(dc_fill_start_sized(NULL, &spec, sizeof spec, source, &events,
                                           sizeof events + d, &fill, &err),
                       &err, "dc_fill_events");
        assert_refused(dc_probe_start_sized(NULL, &spec.source, source + d, &probe_events,
                                            sizeof probe_events, &probe, &err),
                       &err, "dc_source_spec");
        assert_refused(dc_probe_start_sized(NULL, &spec.source, source, &probe_events,
                                            sizeof probe_events + d, &probe, &err),
                       &err, "dc_probe_events");
    }
    assert_true(!agent && !fill && !probe);
}

TEST(begin_and_end_go_in_pairs)
{
    struct dc_err err = {0};

    assert_int_equal(dc_init(&err), 0);
    assert_int_equal(dc_init(&err), 0);
    dc_exit();
    dc_exit();
    assert_int_equal(dc_init(&err), 0);
    dc_exit();
}
