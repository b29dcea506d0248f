// SPDX-License-Identifier: Apache-2.0
/* runtime/planned_condition.h - a condition as a plan decides it, before it becomes JSON. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#define DC_CONDITION_MESSAGE_SIZE 1280

struct dc_planned_condition {
    bool is;
    const char *reason; /* Static, or borrowed from the observation. */
    char message[DC_CONDITION_MESSAGE_SIZE];
};

__attribute__((format(printf, 4, 5))) void dc_plan_condition(struct dc_planned_condition *c,
                                                             bool is, const char *reason,
                                                             const char *fmt, ...);

/*
 * dc_set_reason(p, reason, fmt, ...) sets p->reason and formats the array p->message, for a
 * plan or a refusal whose outcome is not a boolean. It evaluates p more than once.
 */
#define dc_set_reason(p, ...) \
    dc_format_reason(&(p)->reason, (p)->message, sizeof((p)->message), __VA_ARGS__)
__attribute__((format(printf, 5, 6))) void dc_format_reason(const char **ret_reason,
                                                            char *ret_message, size_t size,
                                                            const char *reason, const char *fmt,
                                                            ...);
