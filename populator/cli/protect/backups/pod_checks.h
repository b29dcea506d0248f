// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/pod_checks.h - decides whether the pods of a recovered workload can
 * start.
 *
 * They can if the objects that they reference exist, the API server admits them, the scheduler
 * places them, and no kubelet reports a failure. Readiness depends on the application, and is
 * not awaited. A check that the user has no permission for passes.
 */
#pragma once
#include "cli/common/wait.h"

/* Set the first two fields, and zero the others. */
struct backups_pod_checks {
    struct cli_session *session;
    const json_t *workload; /* As it exists in the cluster, or NULL if the backup has none. */
    json_t *pods;           /* The workload's pods at the last check, or NULL if unknown. */
    json_t *problems;       /* After CLI_FAILED, one sentence for each thing that is wrong. */
    /* Since when there has been a problem that may pass, or no problem and no news. Or 0. */
    uint64_t troubled_ns, quiet_ns;
};
void backups_pod_checks_done(struct backups_pod_checks *c);

/* A cli_check_fn. With CLI_FAILED, it sets either `problems` or *err. */
enum cli_progress backups_check_pods(struct backups_pod_checks *c, struct dc_buf *state,
                                     struct dc_err *err);
/* Whether a pod used the PVC at the last check, or pods were still to come. */
bool backups_expects_consumer(const struct backups_pod_checks *c, const char *claim);
