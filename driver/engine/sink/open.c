// SPDX-License-Identifier: Apache-2.0
/* sink/open.c - which engine: the one that is asked for, or the ring where it may be had. */
#include <stdatomic.h>

#include "base/num.h"
#include "decant/log.h"
#include "sink/sinks.h"

void dc_sink_ways_default(struct dc_sink_ways *ret)
{
    *ret = (struct dc_sink_ways){.slots = 8, .slot_bytes = DC_MIB};
}

/* Once a process: an agent on such a node would say it with each fill. */
static void log_fallback(const struct dc_err *why)
{
    static atomic_flag told = ATOMIC_FLAG_INIT;

    if (!atomic_flag_test_and_set(&told))
        dc_log(DC_LOG_INFO, "sink", "no io_uring here: writing with threads",
               {"reason", why->msg});
}

static int open_auto(const struct dc_target *target, const struct dc_sink_ways *ways,
                     struct dc_sink **ret, struct dc_err *err)
{
    struct dc_err why = {0};

    if (dc_sink_uring_open(target, ways, ret, &why) == 0)
        return 0;
    if (why.kind != DC_UNSUPPORTED && why.kind != DC_NO_MEMORY) {
        *err = why;
        return -1;
    }
    log_fallback(&why);
    return dc_sink_threads_open(target, ways, ret, err);
}

/* Asked for by name: it is the target that cannot be written, not the image that is refused. */
static int open_uring(const struct dc_target *target, const struct dc_sink_ways *ways,
                      struct dc_sink **ret, struct dc_err *err)
{
    int rc = dc_sink_uring_open(target, ways, ret, err);

    if (rc != 0 && err->kind == DC_UNSUPPORTED)
        err->kind = DC_DEVICE;
    return rc;
}

int dc_sink_open(const struct dc_target *target, const struct dc_sink_ways *ways,
                 struct dc_sink **ret, struct dc_err *err)
{
    switch (ways->engine) {
    case DC_ENGINE_URING:
        return open_uring(target, ways, ret, err);
    case DC_ENGINE_THREADS:
        return dc_sink_threads_open(target, ways, ret, err);
    case DC_ENGINE_AUTO:
        break;
    }
    return open_auto(target, ways, ret, err);
}
