// SPDX-License-Identifier: Apache-2.0
/* plan/fencing.c: when a writer is lost, and when its volume can be used again. */
#include "lib/test.h"
#include "plan/fencing.h"
#include "plan_fixture.h"

#define EXPECT(station, condition, ...)                             \
    do {                                                            \
        struct dc_fencing_facts f = {true, true, true, true, true}; \
        struct dc_observed o;                                       \
        at_##station(&o);                                           \
        (void)f;                                                    \
        __VA_ARGS__;                                                \
        assert_true(condition);                                     \
    } while (0)
#define LOST   dc_is_writer_lost(&o, &f)
#define GONE   f.node_is_in_service = false
#define DOWN   f.node_is_up = false
#define NO_POD o.worker.node = "", o.worker.state = DC_WORKER_NONE

TEST(a_writer_is_lost_if_nobody_can_confirm_its_end)
{
    EXPECT(fill, LOST, GONE);
    EXPECT(fill, !LOST, DOWN);
    EXPECT(fill, !LOST, GONE, o.writer.node = "");
    EXPECT(pending, !LOST, GONE);
    EXPECT(worker, LOST, GONE);
    EXPECT(worker, !LOST, DOWN);
    EXPECT(worker, !LOST, NO_POD);
    EXPECT(worker, LOST, NO_POD, DOWN);
    EXPECT(worker, LOST, GONE, o.worker.node = "node-2");
    EXPECT(worker, LOST, NO_POD, GONE, f.pod_has_run = false);
    EXPECT(worker, !LOST, NO_POD, DOWN, f.pod_has_run = false);
    EXPECT(worker, !LOST, GONE, o.worker.node = "node-2", f.pod_has_run = false);
}

TEST(only_an_exclusive_attachment_fences)
{
    EXPECT(attached, dc_can_fence_writer(&o, &f), GONE);
    EXPECT(attached, !dc_can_fence_writer(&o, &f), o.attachment.needed = false);
    EXPECT(attached, !dc_can_fence_writer(&o, &f), f.detach_stops_writes = false);
    EXPECT(attached, !dc_can_fence_writer(&o, &f), f.attaches_to_one_node = false);
}

TEST(a_volume_is_empty_only_if_every_try_reported_so)
{
    EXPECT(failed, dc_is_nothing_stored(&o.fill, true), (void)0);
    EXPECT(failed, !dc_is_nothing_stored(&o.fill, false), (void)0);
    EXPECT(fill, !dc_is_nothing_stored(&o.fill, true), (void)0);
    EXPECT(failed, !dc_is_nothing_stored(&o.fill, true), o.fill.restarted = true);
    EXPECT(failed, !dc_is_nothing_stored(&o.fill, true), o.fill.durable_bytes = 1);
    EXPECT(failed, !dc_is_nothing_stored(&o.fill, true), o.fill.use = DC_USE_IDLE);
}
