// SPDX-License-Identifier: Apache-2.0
/*
 * kube/pod_exec.h - runs a command in a pod's container, as `kubectl exec` does.
 *
 * Uses WebSocket (RFC 6455) with the subprotocols v5.channel.k8s.io and v4.channel.k8s.io
 * (k8s.io/apimachinery, pkg/util/remotecommand), in which each message starts with a channel
 * number. The command gets no input, so only receiving is implemented.
 */
#pragma once
#include <stdint.h>

#include "decant/err.h"
#include "kube/client.h"

struct dc_kube_exec;

/* The command to run. Strings need only be valid during dc_kube_exec_start(). */
struct dc_kube_exec_spec {
    const char *ns, *pod, *container;
    const char *const *command; /* NULL-terminated argv. No shell is involved. */
    uint32_t timeout_ms;        /* 0 for 30 s. */
};

/*
 * These special exit codes accompany an error. An error with exit code 0 means that the request
 * was refused.
 */
#define DC_KUBE_EXEC_MAY_RUN    (-1) /* The command may be running. */
#define DC_KUBE_EXEC_CANNOT_RUN 126  /* The node could not start it; as in a shell. */

/*
 * Called exactly once on the event loop's thread, unless cancelled. If `err` is DC_OK, the
 * command exited with `exit_code`. `output` is the start of its combined stdout and stderr.
 */
typedef void dc_kube_exec_done_fn(void *arg, int exit_code, const char *output,
                                  const struct dc_err *err);

int dc_kube_exec_start(struct dc_kube *kube, const struct dc_kube_exec_spec *spec,
                       dc_kube_exec_done_fn *done, void *arg, struct dc_kube_exec **ret,
                       struct dc_err *err);
/* Close the connection. The command may keep running. `x` may be NULL. */
void dc_kube_exec_cancel(struct dc_kube_exec *x);
