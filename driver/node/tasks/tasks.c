// SPDX-License-Identifier: Apache-2.0
/* node/tasks/tasks.c - the tasks that the agent's sandboxed child can run. */
#include "node/tasks/tasks.h"

#if DC_WITH_PROTECTION
#include "push/sandboxed_push.h"
#endif

const struct dc_task *const dc_agent_tasks[] = {
#if DC_WITH_PROTECTION
    &dc_push_task,
    &dc_objects_task,
#endif
    &dc_checksum_file_task,
    NULL,
};
