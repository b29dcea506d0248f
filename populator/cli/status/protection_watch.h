// SPDX-License-Identifier: Apache-2.0
/*
 * cli/status/protection_watch.h - follows snapshots, schedules, backups and restores for status
 * -w.
 */
#pragma once
#include "cli/common/pvc_status.h"
#include "kube/watch.h"

struct cli_protection_watch {
    struct dc_kube_watch *watch[CLI_PROTECTION_KINDS];
};

/* Start the watches, skipping kinds that are not installed or that the user may not list. */
int cli_protection_watch_start(struct cli_session *s, const char *ns,
                               struct dc_kube_watch_events events,
                               struct cli_protection_watch *ret, struct dc_err *err);
/* Stop the watches. `w` may be zeroed. */
void cli_protection_watch_stop(struct cli_protection_watch *w);
/* Return a new array with the health of each watched object. */
json_t *cli_protection_watch_items(const struct cli_protection_watch *w);
/*
 * Set *out to a table that takes at most half of the terminal. Healthy objects are omitted
 * first.
 */
void cli_protection_watch_draw(const struct cli_protection_watch *w, const struct cli_text *how,
                               struct dc_buf *out);
