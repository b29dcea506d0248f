// SPDX-License-Identifier: Apache-2.0
/* claims/test_claims_zeroing.c - which attempts are exempt from zeroing, and the estimate. */
#include <string.h>

#include "base/num.h"
#include "claims/apply/zeroing.h"
#include "lib/test.h"
#include "lib/view_fixture.h"
#include "runtime/storage/traits.h"

static json_t *make_class(const char *zeroes)
{
    return json_pack("{ss s{ss s{ss*}}}", "provisioner", "disks", "metadata", "name", "gp3",
                     "annotations", DC_ANNOTATION_ZERO_BEYOND_IMAGE, zeroes);
}

TEST(zeroing_is_skipped_only_if_no_old_data_can_remain)
{
    static const struct {
        const char *name;
        const char *zeroes, *source, *existing;
        bool first, retry;
        const char *of_driver;
    } rows[] = {
        {"the StorageClass is not exempt", NULL, "{\"validator\":\"1\"}", NULL, false, false,
         ""},
        {"an exempt StorageClass and a pinned source", "false", "{\"validator\":\"1\"}", NULL,
         true, true, ""},
        {"the PV existed before", "false", "{\"validator\":\"1\"}", "yes", false, false, ""},
        {"the source has no validator", "false", "{}", NULL, true, false, ""},
        {"a blank source", "false", "{\"spec\":{\"blank\":{}}}", NULL, true, true, ""},
        {"preallocation", "false", "{\"spec\":{\"preallocation\":true}}", NULL, false, false,
         ""},
        {"an exempt CSIDriver", NULL, "{\"validator\":\"1\"}", NULL, true, true, "false"},
        {"the StorageClass overrides it", "true", "{\"validator\":\"1\"}", NULL, false, false,
         "false"},
    };
    struct dc_view *view = view_begin();

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *class = make_class(rows[i].zeroes);
        dc_autojson json_t *used = json_loads(rows[i].source, 0, NULL);
        dc_autojson json_t *hidden = json_pack("{s{ss}}", "metadata", "uid", "u");
        dc_autojson json_t *volume =
            json_pack("{s{s{ss*}}}", "metadata", "annotations",
                      DC_ANNOTATION_BOUND_BY_CONTROLLER, rows[i].existing);
        const struct dc_observation s = {.class = class,
                                         .recorded_source = used,
                                         .temporary_pvc = hidden,
                                         .volume = volume,
                                         .observed.claim.block = true};
        struct dc_entry e = {.unwritten = "u"};
        const struct dc_action_run run = {.view = view, .entry = &e, .s = &s};

        view_put_text(view, DC_KUBE_CSIDRIVER,
                      "{'metadata':{'name':'disks','annotations':{'%s':'%s'}}}",
                      DC_ANNOTATION_ZERO_BEYOND_IMAGE, rows[i].of_driver);
        print_message("%s\n", rows[i].name);
        assert_int_equal(dc_choose_zeroing(&run).tail_is_exempt, rows[i].first);
        e.unwritten[0] = '\0';
        assert_int_equal(dc_choose_zeroing(&run).tail_is_exempt, rows[i].retry);
    }
    view_end(view);
}

/* An image of 100 MiB arrives at 1 MiB/s, and the rest is zeroed at 125 MiB/s. */
static json_t *collect_events(uint64_t capacity)
{
    dc_autojson json_t *class = make_class(NULL);
    const struct dc_observation s = {.class = class,
                                     .observed = {.claim.block = true,
                                                  .fill.state = DC_FILL_RUNNING,
                                                  .volume.capacity_bytes = capacity}};
    struct dc_entry e = {.fill.total_bytes = 100 * DC_MIB};
    struct dc_view *view = view_begin();
    struct dc_outcome out = {0};

    while (e.fill.durable_bytes < capacity) {
        view->now_ms += 1000;
        dc_report_slow_zeroing(
            &(struct dc_action_run){.view = view, .entry = &e, .s = &s, .out = &out});
        e.fill.durable_bytes +=
            e.fill.durable_bytes < e.fill.total_bytes ? DC_MIB : 125 * DC_MIB;
    }
    view_end(view);
    return out.events;
}

TEST(zeroing_is_reported_once_if_it_takes_over_a_minute)
{
    dc_autojson json_t *events = collect_events(100 * DC_GIB);
    const char *message = dc_json_text_or_empty(json_array_get(events, 0), "message");

    assert_int_equal(json_array_size(events), 1);
    assert_non_null(strstr(message, "about 14 minutes"));
    assert_non_null(
        strstr(message, "storageclass gp3 " DC_ANNOTATION_ZERO_BEYOND_IMAGE "=false"));
    assert_null(collect_events(7 * DC_GIB));
}
