// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/schedules/change_schedule.h - changes, suspends, resumes or removes an existing
 * schedule.
 */
#pragma once
#include "cli/commands.h"

/* Returns whether the arguments of decant schedule refer to an existing schedule. */
bool cli_is_schedule_change(const struct cli_settings *o);
enum copy_exit cli_change_schedule(const struct cli_settings *o);
/*
 * Applies the options in `changes` to the existing schedule `name`, as decant schedule NAME
 * does. After a failure, *ret_code is for cli_finish().
 */
int cli_update_schedule(struct cli_session *s, const char *name,
                        const struct cli_settings *changes, enum copy_exit *ret_code,
                        struct dc_err *err);
/* Sets *ret to a new array of the VolumeExports that store a schedule's backups. */
int cli_find_schedule_exports(struct cli_session *s, const char *schedule, json_t **ret,
                              struct dc_err *err);
