// SPDX-License-Identifier: Apache-2.0
/* node/tasks/tasks.c - the tasks that the agent's sandboxed child can run. */
#include "node/tasks/tasks.h"

#include "push/sandboxed_push.h"

const struct dc_task *const dc_agent_tasks[] = {&dc_push_task, &dc_objects_task,
                                                &dc_checksum_file_task, NULL};
