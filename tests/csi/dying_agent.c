// SPDX-License-Identifier: Apache-2.0
/*
 * csi/dying_agent.c - an agent that kills itself or its CSI driver at one step of an attach.
 *
 *   dying-agent ENDPOINT KUBELET-DIR STATE-DIR [POINT [PID]]
 *
 * POINT is "save:STEP" (just after that step was saved in the journal), "call:METHOD" (the
 * driver has responded, but the journal does not record that yet) or "remove" (when the journal
 * is removed). There, the agent sends SIGKILL once to PID, or to itself. Apart from the wrapped
 * functions below, it is the same agent as in decant-node.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "attach/node_plugin.h"
#include "decant/agent.h"
#include "node/state/journal.h"
#include "rpc/rpc.h"

static struct {
    const char *point;
    pid_t victim;
} plan;

static void kill_at_point(const char *what, const char *which)
{
    char point[64];

    (void)snprintf(point, sizeof point, "%s%s", what, which);
    if (!plan.point || strcmp(plan.point, point) != 0)
        return;
    plan.point = NULL;
    (void)kill(plan.victim, SIGKILL);
}

int __real_dc_journal_save(const char *dir, const struct dc_journal_record *r,
                           struct dc_err *err);
int __wrap_dc_journal_save(const char *dir, const struct dc_journal_record *r,
                           struct dc_err *err);
int __wrap_dc_journal_save(const char *dir, const struct dc_journal_record *r,
                           struct dc_err *err)
{
    int rc = __real_dc_journal_save(dir, r, err);

    kill_at_point("save:", dc_csi_step_name(r->attach_progress.step));
    return rc;
}

int __real_dc_journal_step(const char *dir, const struct dc_journal_record *record,
                           enum dc_csi_step step, struct dc_err *err);
int __wrap_dc_journal_step(const char *dir, const struct dc_journal_record *record,
                           enum dc_csi_step step, struct dc_err *err);
int __wrap_dc_journal_step(const char *dir, const struct dc_journal_record *record,
                           enum dc_csi_step step, struct dc_err *err)
{
    int rc = __real_dc_journal_step(dir, record, step, err);

    kill_at_point("save:", dc_csi_step_name(step));
    return rc;
}

int __real_dc_journal_remove(const char *dir, const char *fill_id, struct dc_err *err);
int __wrap_dc_journal_remove(const char *dir, const char *fill_id, struct dc_err *err);
int __wrap_dc_journal_remove(const char *dir, const char *fill_id, struct dc_err *err)
{
    int rc = __real_dc_journal_remove(dir, fill_id, err);

    kill_at_point("remove", "");
    return rc;
}

int __real_dc_csi_call(struct dc_csi_node *node, const char *method,
                       const ProtobufCMessage *req, uint32_t patience_ms,
                       enum dc_csi_outcome *ret_outcome, struct dc_err *err);
int __wrap_dc_csi_call(struct dc_csi_node *node, const char *method,
                       const ProtobufCMessage *req, uint32_t patience_ms,
                       enum dc_csi_outcome *ret_outcome, struct dc_err *err);
int __wrap_dc_csi_call(struct dc_csi_node *node, const char *method,
                       const ProtobufCMessage *req, uint32_t patience_ms,
                       enum dc_csi_outcome *ret_outcome, struct dc_err *err)
{
    int rc = __real_dc_csi_call(node, method, req, patience_ms, ret_outcome, err);

    kill_at_point("call:", method);
    return rc;
}

int main(int argc, char **argv)
{
    static const char *const loopback[] = {"127.0.0.0/8", NULL};
    struct dc_agent_config config = {.node_name = "node-a",
                                     .allow = loopback,
                                     .writers = 1,
                                     .stop_ms = 10000,
                                     .confinement_off = true};
    struct dc_agent *agent;
    struct dc_err err = {0};
    sigset_t signals;
    int got;

    if (argc < 4)
        return 2;
    config.endpoint = argv[1];
    config.kubelet_dir = argv[2];
    config.state_dir = argv[3];
    plan.point = argc > 4 ? argv[4] : NULL;
    plan.victim = argc > 5 ? (pid_t)strtol(argv[5], NULL, 10) : getpid();

    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* Exit with the test, even if that fails. */
    dc_rpc_init();
    if (dc_agent_start(&config, &agent, &err) != 0) {
        (void)fprintf(stderr, "dying-agent: %s\n", err.msg);
        return 1;
    }
    (void)sigwait(&signals, &got);
    if (!dc_agent_stop(agent))
        _exit(3);
    dc_rpc_exit();
    return 0;
}
