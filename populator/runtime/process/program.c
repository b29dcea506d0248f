// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/program.c - startup, signal handling and the event loop of the controller
 * process.
 */
#include "runtime/process/program.h"
#include "runtime/features.h"
#include "runtime/frame/caches.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "base/program/startup.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "rpc/rpc.h"
#include "runtime/names.h"
#include "runtime/process/controllers.h"
#include "runtime/process/hooks.h"
#include "runtime/process/http.h"
#include "runtime/process/settings.h"

struct signals {
    struct dc_loop_fd watch; /* Must be the first member. */
    struct dc_runtime *runtime;
    bool again;
};

static void on_signal(struct dc_loop_fd *w, uint32_t events)
{
    struct signals *s = (struct signals *)w;
    struct signalfd_siginfo info;

    (void)events;
    if (read(w->fd, &info, sizeof info) == (ssize_t)sizeof info)
        dc_log(DC_LOG_INFO, "control", "ending", {"signal", strsignal((int)info.ssi_signo)});
    if (s->again)
        dc_loop_stop(s->runtime->loop);
    else
        dc_runtime_resign(s->runtime);
    s->again = true;
}

/* Run the event loop until a signal or a fatal error stops it. */
static int run_loop(struct dc_runtime *rt, const sigset_t *stop, struct dc_err *err)
{
    dc_autoclose int fd = signalfd(-1, stop, SFD_CLOEXEC | SFD_NONBLOCK);
    struct signals signals = {{on_signal, .fd = fd, .events = EPOLLIN}, rt, false};

    if (fd < 0)
        return dc_fail(err, DC_INTERNAL, errno, "signalfd");
    if (dc_loop_fd_add(rt->loop, &signals.watch, err) != 0)
        return -1;
    int rc = dc_loop_run(rt->loop, err);
    dc_loop_fd_remove(rt->loop, &signals.watch);
    return rc == 0 ? dc_runtime_get_exit_error(rt, err) : -1;
}

static int run_controllers(const struct dc_settings *s, struct dc_runtime *rt,
                           const struct dc_controller_entry *entries, const sigset_t *stop,
                           struct dc_err *err)
{
    struct dc_controllers *controllers = NULL;
    struct dc_runtime_http *http = NULL;

    for (enum dc_kube_kind kind = 0; kind < DC_KUBE_KINDS; kind++)
        if (dc_is_feature_disabled(s, dc_get_feature(kind)))
            dc_caches_disable_kind(rt->caches, kind);
    int rc = dc_controllers_start(rt, entries, &s->disabled, &controllers, err);

    if (rc == 0 && (s->http || s->config.https))
        rc = dc_runtime_http_start(s->http, rt, controllers, &http, err);
    if (rc == 0) {
        dc_log(DC_LOG_INFO, "control", "started", {"server", rt->config->server},
               {"http", s->http}, {"https", s->config.https}, {"version", DECANT_VERSION},
               {"built_without", dc_list_missing_features()});
        rc = run_loop(rt, stop, err);
    }
    dc_runtime_http_stop(http);
    dc_controllers_stop(controllers);
    return rc;
}

static int run_on_loop(struct dc_settings *s, const struct dc_controller_entry *entries,
                       struct dc_loop *loop, const sigset_t *stop, struct dc_err *err)
{
    DC_AUTO(dc_kube_config_done) struct dc_kube_config kubeconfig = {0};
    struct dc_runtime *rt = NULL;
    struct dc_kube *kube = NULL;
    bool continues = false;

    if (dc_kube_config_load(s->kubeconfig, NULL, &kubeconfig, err) != 0)
        return -1;
    s->config.server = kubeconfig.server;
    int rc = dc_kube_new(loop, &kubeconfig, DC_CONTROLLER, &kube, err);
    if (rc == 0)
        rc = dc_run_hook_steps(s, loop, kube, &continues, err);
    if (rc == 0 && continues)
        rc = dc_runtime_new(&s->config, loop, kube, &rt, err);
    if (rc == 0 && continues)
        rc = run_controllers(s, rt, entries, stop, err);
    dc_runtime_free(rt);
    dc_kube_free(kube);
    return rc;
}

int dc_run_controllers(const char *summary, const struct dc_controller_entry *entries, int argc,
                       char **argv)
{
    struct dc_settings s;
    struct dc_loop *loop = NULL;
    struct dc_err err = {0};
    sigset_t stop;

    switch (dc_settings_read(&s, summary, entries, argc, argv)) {
    case DC_OPTS_EXIT_OK:
        return 0;
    case DC_OPTS_EXIT_USAGE:
        return 2;
    case DC_OPTS_RUN:
        break;
    }
    dc_block_stop_signals(&stop);
    dc_rpc_init();
    int rc = dc_loop_new(&loop, &err);
    if (rc == 0)
        rc = run_on_loop(&s, entries, loop, &stop, &err);
    dc_loop_free(loop);
    dc_rpc_exit();
    if (rc == 0)
        return 0;
    dc_log_err(DC_LOG_ERROR, "control", "stopped", &err, NULL);
    return 1;
}
