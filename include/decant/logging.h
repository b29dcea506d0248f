// SPDX-License-Identifier: Apache-2.0
/*
 * decant/logging.h - the log level and the log destination.
 *
 * Both settings apply to the whole process. All functions can be called from any thread.
 */
#pragma once
#include <stddef.h>

#include "decant/api.h"

DC_API_BEGIN

/* The severity of a log message, in ascending order. */
enum dc_log_level { DC_LOG_DEBUG, DC_LOG_INFO, DC_LOG_WARN, DC_LOG_ERROR };

/* Discards all further messages below `level`. The initial level is DC_LOG_INFO. */
DC_API void dc_log_set_threshold(enum dc_log_level level);

/* Returns the lowest level that is logged. */
DC_API enum dc_log_level dc_log_threshold(void);

/* Returns the level named "debug", "info", "warn" or "error", or -1 for any other name. */
DC_API int dc_log_level_parse(const char *name);

/* A destination for log messages. See dc_log_to(). */
struct dc_log_writer {
    /*
     * Required. Receives one line of at most 4 KiB in the form "time=... level=... room=...
     * msg=...", where `room` is the component that logs. `len` includes the final newline, but
     * not the NUL after it. `text` is valid only during the call. Several threads may call this
     * function at the same time.
     */
    void (*line)(void *arg, enum dc_log_level level, const char *text, size_t len);

    /* Passed to line() as its first argument. */
    void *arg;
};

/*
 * Sends all further messages to `writer`, or to standard error if `writer` is NULL. The struct
 * is not copied, and must stay valid until the process exits.
 */
DC_API void dc_log_to(const struct dc_log_writer *writer);

DC_API_END
