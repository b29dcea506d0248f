// SPDX-License-Identifier: Apache-2.0
/*
 * perf/share/bench.c - fill devices from one URL at the same time, on one loop:
 *
 *   share_bench URL together|apart GAP_MS DEVICE...
 *
 * prints how long it took until the last one was durable, in milliseconds, and how many bytes
 * were downloaded. "together" lets them share, "apart" does not.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/fill.h"
#include "net/loop.h"

enum { FILLS = 64 };

struct bench {
    struct dc_loop *loop;
    struct dc_fill_group *group;
    unsigned running, failed;
    uint64_t pulled;
};

static void on_done(void *arg, const struct dc_fill_progress *progress,
                    const struct dc_err *err)
{
    struct bench *b = arg;

    b->running--;
    b->pulled += progress->pulled;
    if (err->kind != DC_OK) {
        b->failed++;
        (void)fprintf(stderr, "%s\n", err->msg);
    }
}

static int turn_until(struct bench *b, uint64_t at_ns, struct dc_err *err)
{
    for (uint64_t now = dc_clock_ns(); now < at_ns && b->running > 0; now = dc_clock_ns()) {
        int ms = (int)DC_MIN((at_ns - now) / DC_NS_PER_MS + 1, 1000);

        if (dc_loop_step(b->loop, ms, err) != 0)
            return -1;
    }
    return 0;
}

static int run(struct bench *b, char **argv, struct dc_err *err)
{
    const struct dc_fill_events ev = {.done = on_done, .arg = b};
    uint64_t gap_ns = strtoull(argv[3], NULL, 10) * DC_NS_PER_MS;
    bool together = strcmp(argv[2], "together") == 0;

    for (char **device = argv + 4; *device; device++) {
        const struct dc_fill_spec spec = {.id = *device,
                                          .source = {.kind = DC_SOURCE_HTTP, .url = argv[1]},
                                          .target = DC_TARGET_DEVICE,
                                          .target_path = *device,
                                          .group = together ? b->group : NULL};
        struct dc_fill *fill = NULL;

        if (dc_fill_start(b->loop, &spec, &ev, &fill, err) != 0)
            return -1;
        b->running++;
        if (turn_until(b, dc_clock_ns() + gap_ns, err) != 0)
            return -1;
    }
    return turn_until(b, UINT64_MAX, err);
}

int main(int argc, char **argv)
{
    struct bench b = {0};
    struct dc_err err = {0};

    if (argc < 5 || argc - 4 > FILLS) {
        (void)fprintf(stderr, "usage: share_bench URL together|apart GAP_MS DEVICE...\n");
        return 2;
    }
    uint64_t since = dc_clock_ns();
    if (dc_loop_new(&b.loop, &err) != 0 || dc_fill_group_new(&b.group, &err) != 0 ||
        run(&b, argv, &err) != 0) {
        (void)fprintf(stderr, "%s\n", err.msg);
        return 1;
    }
    uint64_t ms = (dc_clock_ns() - since) / DC_NS_PER_MS;
    printf("%" PRIu64 " %" PRIu64 "\n", ms, b.pulled);
    dc_fill_group_free(b.group);
    dc_loop_free(b.loop);
    return b.failed > 0;
}
