// SPDX-License-Identifier: Apache-2.0
/* source/http_report.c - what a download waits for, and until when, once that takes seconds. */
#include <stdio.h>

#include "base/clock.h"
#include "base/num.h"
#include "source/http_source.h"

enum { QUIET_MS = 2000 };

const char *source_http_time(uint64_t in_ms, char ret[DC_RFC3339_SIZE])
{
    dc_clock_rfc3339(dc_clock_wall_ms() + (int64_t)in_ms, false, ret);
    return ret;
}

/* A receiver that is full makes a server silent too. */
void source_http_quiet(struct dc_loop_timer *t)
{
    struct source_http *s = dc_container_of(t, struct source_http, quiet);
    char until[DC_RFC3339_SIZE];

    if (!s->req)
        return;
    if (s->taken == s->quiet_at && source_intake_has_room(&s->intake) && !s->src.waits[0])
        (void)snprintf(s->src.waits, sizeof s->src.waits,
                       "%s has sent nothing for %d s; the connection is given up at %s",
                       s->name, QUIET_MS / 1000,
                       source_http_time(s->ways.stall_timeout_s * 1000ull - QUIET_MS, until));
    s->quiet_at = s->taken;
    dc_loop_timer_arm(s->loop, t, QUIET_MS);
}
