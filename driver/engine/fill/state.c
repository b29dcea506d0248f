// SPDX-License-Identifier: Apache-2.0
/* fill/state.c - run a fill again: what its sources, its target and other fills call. */
#include "fill/state.h"

void fill_wake(struct dc_fill *f)
{
    if (!f->wake.armed)
        dc_loop_timer_arm(f->loop, &f->wake, 0);
}

static void wake_fill(void *arg)
{
    fill_wake(arg);
}

struct dc_waker fill_waker(struct dc_fill *f)
{
    return (struct dc_waker){wake_fill, f};
}
