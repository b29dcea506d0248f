// SPDX-License-Identifier: Apache-2.0
/* runtime/planned_condition.c - sets the reason and the message of a plan. */
#include "runtime/planned_condition.h"

#include <stdarg.h>
#include <stdio.h>

void dc_plan_condition(struct dc_planned_condition *c, bool is, const char *reason,
                       const char *fmt, ...)
{
    va_list args;

    c->is = is;
    c->reason = reason;
    va_start(args, fmt);
    (void)vsnprintf(c->message, sizeof c->message, fmt, args);
    va_end(args);
}

void dc_format_reason(const char **ret_reason, char *ret_message, size_t size,
                      const char *reason, const char *fmt, ...)
{
    va_list args;

    *ret_reason = reason;
    va_start(args, fmt);
    (void)vsnprintf(ret_message, size, fmt, args);
    va_end(args);
}
