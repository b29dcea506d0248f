// SPDX-License-Identifier: Apache-2.0
/*
 * kube/exec.h - run a command in a container of a pod, as `kubectl exec` does.
 *
 * WebSocket (RFC 6455) with the subprotocols v5.channel.k8s.io and v4.channel.k8s.io (k8s.io/apimachinery,
 * pkg/util/remotecommand): each message begins with the number of its channel. Nothing is sent to the command, so only
 * what the server sends is read.
 */
#pragma once
#include <stdint.h>

#include "decant/err.h"
#include "kube/client.h"

struct dc_kube_exec;

/* Strings are borrowed for the call. */
struct dc_kube_exec_spec {
    const char *ns, *pod, *container;
    const char *const *command; /* NULL-terminated; no shell is put around it */
    uint32_t timeout_ms;        /* 0: 30 s                                    */
};

/* Instead of an exit code, with an error. 0 with an error: the request was refused. */
#define DC_KUBE_EXEC_MAY_RUN    (-1) /* the command may have been started, and may go on */
#define DC_KUBE_EXEC_CANNOT_RUN 126  /* the node says so; as in a shell                   */

/*
 * Called exactly once, on the loop's thread, unless cancelled. err DC_OK: the command has ended with that exit code. output:
 * the beginning of what it has printed, on either channel.
 */
typedef void dc_kube_exec_done_fn(void *arg, int exit_code, const char *output,
                                  const struct dc_err *err);

int dc_kube_exec_start(struct dc_kube *kube, const struct dc_kube_exec_spec *spec,
                       dc_kube_exec_done_fn *done, void *arg, struct dc_kube_exec **ret,
                       struct dc_err *err);
/* The command may go on. NULL is allowed. */
void dc_kube_exec_cancel(struct dc_kube_exec *x);
