// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/hooks.h - commands that pods want to have run before and after their volumes are taken. Pure.
 *
 * They are in the annotations that Velero reads (velero.io/docs, Backup Hooks): PRE.hook.backup.velero.io/command,
 * container, on-error and timeout, where PRE is pre or post.
 */
#pragma once
#include "base/json.h"

/*
 * Of running pods that use any of these volumes (status.volumes), for when: "pre" or "post". An array of {"podName",
 * "containerName", "command", "onError", "timeoutSeconds"}, as in the status. NULL: out of memory.
 */
json_t *dc_ws_find_hooks(const json_t *pods, const json_t *volumes, const char *when);

/* Whether two statuses have a hook for the same pod or virtual machine: the later one of one would end the earlier. */
bool dc_ws_share_hooks(const json_t *status, const json_t *other);

/* "30s", "1m30s", "500ms", as Go writes times; in seconds, rounded up. 0: none of these. */
int64_t dc_ws_hook_seconds(const char *text);
