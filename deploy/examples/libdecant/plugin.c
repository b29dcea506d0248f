// SPDX-License-Identifier: Apache-2.0
/*
 * libdecant/plugin.c - a vendor's node plugin that runs Decant's agent beside its own work, in one
 * process, on a unix socket.
 *
 *     cc plugin.c $(pkg-config --cflags --libs libdecant) -pthread -o plugin
 *     ./plugin NODE-NAME /run/vendor/decant.sock /var/lib/vendor/decant /usr/sbin/decant-node
 */
#include <decant/agent.h>
#include <decant/decant.h>
#include <decant/logging.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

/* A placeholder for the vendor's CSI node service. It runs until a signal arrives. */
static void *serve_csi(void *arg)
{
    const sigset_t *signals = arg;

    (void)sigwaitinfo(signals, NULL);
    return NULL;
}

/* Forwards a log line of the agent, which ends with a newline, to the vendor's log. */
static void log_line(void *arg, enum dc_log_level level, const char *text, size_t len)
{
    (void)arg, (void)level, (void)len;
    (void)fprintf(stderr, "vendor-plugin: %s", text);
}

static const struct dc_log_writer log_writer = {.line = log_line};

static int run(const struct dc_agent_config *config, sigset_t *signals, struct dc_err *err)
{
    struct dc_agent *agent;
    pthread_t csi;

    /*
     * After a crash, the agent detaches leftover volumes through the plugin's CSI socket, so
     * serve that socket soon. With `tls_dir`, retry this call until the certificate exists.
     */
    if (dc_agent_start(config, &agent, err) != 0)
        return -1;
    if (pthread_create(&csi, NULL, serve_csi, signals) != 0)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "no thread for the CSI service");
    else
        (void)pthread_join(csi, NULL);

    /* Stop the agent before closing the CSI socket, which it needs to detach volumes. */
    if (!dc_agent_stop(agent)) {
        (void)fprintf(stderr, "vendor-plugin: volumes are left attached; the next start "
                              "detaches them\n");
        _exit(1); /* An agent thread is still running, so skip all cleanup. */
    }
    return err->kind == DC_OK ? 0 : -1;
}

int main(int argc, char **argv)
{
    struct dc_err err = {0};
    char endpoint[128];
    sigset_t signals;

    if (argc < 5 || argc > 6) {
        (void)fprintf(stderr,
                      "usage: plugin NODE-NAME SOCKET STATE-DIR DECANT-NODE [KUBELET-DIR]\n");
        return 2;
    }
    (void)snprintf(endpoint, sizeof endpoint, "unix://%s", argv[2]);
    const struct dc_agent_config config = {
        .node_name = argv[1],
        .endpoint = endpoint,
        .state_dir = argv[3],
        .confined_program = argv[4], /* It parses each image in a sandbox. */
        .kubelet_dir = argv[5],      /* NULL: /var/lib/kubelet */
        .writers = 2,
        .stop_ms = 20000,
    };

    /* Block the signals before any thread starts, so that only serve_csi() receives them. */
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGINT);
    (void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
    (void)signal(SIGPIPE, SIG_IGN);

    dc_log_to(&log_writer);
    if (dc_init(&err) != 0) {
        (void)fprintf(stderr, "vendor-plugin: %s\n", err.msg);
        return 1;
    }
    int rc = run(&config, &signals, &err);
    if (rc != 0)
        (void)fprintf(stderr, "vendor-plugin: %s\n", err.msg);
    dc_exit();
    return rc == 0 ? 0 : 1;
}
