// SPDX-License-Identifier: Apache-2.0
/* sink/sinks.c - the choice between io_uring and threads. */
#include "sink/sinks.h"

#include <stdatomic.h>

#include "base/num.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"
#include "decant/log.h"

void dc_sink_options_default(struct dc_sink_options *ret)
{
    *ret = (struct dc_sink_options){.slots = 8, .slot_bytes = DC_MIB};
}

static atomic_flag fallback_logged = ATOMIC_FLAG_INIT;

void dc_sink_silence_fallback(void)
{
    (void)atomic_flag_test_and_set(&fallback_logged);
}

void dc_sink_log_fallback(const char *reason)
{
    if (!atomic_flag_test_and_set(&fallback_logged))
        dc_log(DC_LOG_INFO, "sink", "io_uring is not available: writing with threads",
               {"reason", reason});
}

static int open_auto(const struct dc_target *target, const struct dc_sink_options *options,
                     struct dc_sink **ret, struct dc_err *err)
{
    struct dc_err why = {0};

    if (dc_sink_uring_open(target, options, ret, &why) == 0)
        return 0;
    if (!dc_broker()) /* In the sandbox, the parent has already logged this. */
        dc_sink_log_fallback(why.msg);
    return dc_sink_threads_open(target, options, ret, err);
}

/*
 * Opens an explicitly requested io_uring sink. Reports DC_DEVICE instead of DC_UNSUPPORTED,
 * which would blame the image.
 */
static int open_uring(const struct dc_target *target, const struct dc_sink_options *options,
                      struct dc_sink **ret, struct dc_err *err)
{
    int rc = dc_sink_uring_open(target, options, ret, err);

    if (rc != 0 && err->kind == DC_UNSUPPORTED)
        err->kind = DC_DEVICE;
    return rc;
}

int dc_sink_open(const struct dc_target *target, const struct dc_sink_options *options,
                 struct dc_sink **ret, struct dc_err *err)
{
    switch (options->engine) {
    case DC_ENGINE_URING:
        return open_uring(target, options, ret, err);
    case DC_ENGINE_THREADS:
        return dc_sink_threads_open(target, options, ret, err);
    case DC_ENGINE_AUTO:
        break;
    }
    return open_auto(target, options, ret, err);
}
