// SPDX-License-Identifier: Apache-2.0
/*
 * velero/main.c - decant-velero, a Velero plugin that can also install itself.
 *
 * Velero runs each program in its plugin directory, passing its own options, and reads the
 * plugin's address from standard output. It starts the program on demand and stops it with an
 * RPC. This is the protocol of hashicorp/go-plugin (docs/guide-plugin-write-non-go.md).
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include "base/program/opts.h"
#include "base/program/startup.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "decant/log.h"
#include "velero/service.h"

#define WORKERS 16 /* Velero backs up several objects at once. */
#define QUEUE   256
/* A request has two copies of an object of up to 1.5 MiB, plus the Restore. */
#define MAX_REQUEST (8u << 20)
#define GRACE_MS    1000 /* Velero kills the process after two seconds. */

/* --- Log --- */

/* go-plugin recognises log levels only in hclog's JSON format. */
static void write_hclog_line(void *arg, enum dc_log_level level, const char *text, size_t len)
{
    static const char *const levels[] = {"debug", "info", "warn", "error"};
    const char *message = strstr(text, " room="); /* Velero adds the time and level itself. */

    (void)arg;
    message = message ? message + 1 : text;
    len -= (size_t)(message - text);
    dc_autojson json_t *line = json_pack("{ss ss%}", "@level", levels[level], "@message",
                                         message, len > 0 ? len - 1 : 0);
    dc_autofree char *json = dc_json_text(line);
    if (!json) /* The line is not valid UTF-8. */
        return;
    dc_autofree char *whole = dc_xasprintf("%s\n", json);
    ssize_t ignored = write(STDERR_FILENO, whole, strlen(whole));
    (void)ignored;
}

/*
 * Applies Velero's "--log-level debug" or "--log-level=debug", and ignores its other options.
 */
static void take_log_level(char **argv)
{
    static const char option[] = "--log-level";
    size_t n = strlen(option);

    for (; *argv; argv++) {
        const char *value = strncmp(*argv, option, n) != 0 ? NULL
                            : (*argv)[n] == '='            ? *argv + n + 1
                            : (*argv)[n] == '\0'           ? argv[1]
                                                           : NULL;
        int level = value ? dc_log_level_parse(value) : -1;

        if (level >= 0)
            dc_log_set_threshold((enum dc_log_level)level);
    }
}

/* --- Plugin --- */

static void stop_process(void)
{
    (void)kill(getpid(), SIGTERM);
}

/*
 * Ignores SIGINT, which a terminal sends to all of Velero's processes. Velero decides when the
 * plugin stops.
 */
static void wait_for_end(const sigset_t *stop)
{
    int sig = 0;

    while (sig != SIGTERM)
        (void)sigwait(stop, &sig);
}

static int serve_on(const char *endpoint, struct dc_velero_plugin *plugin, const sigset_t *stop,
                    struct dc_err *err)
{
    struct dc_rpc_service services[DC_VELERO_SERVICES];
    const struct dc_rpc_server_config config = {.endpoint = endpoint,
                                                .services = services,
                                                .n_services = DC_VELERO_SERVICES,
                                                .workers = WORKERS,
                                                .max_request = MAX_REQUEST,
                                                .queue = QUEUE};
    struct dc_rpc_server *server;

    dc_velero_services(plugin, services);
    if (dc_rpc_server_start(&config, &server, err) != 0)
        return -1;
    /*
     * The handshake: go-plugin version, Velero plugin version, network, address, protocol, and
     * no certificate.
     */
    (void)printf("1|2|unix|%s|grpc|\n", endpoint + strlen("unix://"));
    /*
     * Close stdout early. Closing it at exit can race with go-plugin's reader, which logs an
     * error in the backup.
     */
    if (!freopen("/dev/null", "w", stdout))
        dc_debug("velero", "standard output is closed");
    wait_for_end(stop);
    dc_rpc_server_stop(server, GRACE_MS);
    return 0;
}

static int run_plugin(char **argv)
{
    static const struct dc_log_writer writer = {.line = write_hclog_line};
    dc_autojson json_t *failed_claims = json_object();
    struct dc_velero_plugin plugin = {.command = argv[0],
                                      .account = dc_velero_account_of_pod(),
                                      .stop = stop_process,
                                      .failed_claims = failed_claims,
                                      .lock = PTHREAD_MUTEX_INITIALIZER};
    const char *parent = getenv("PLUGIN_UNIX_SOCKET_DIR");
    struct dc_err err = {0};
    sigset_t stop;

    dc_log_to(&writer);
    take_log_level(argv);
    if (!parent)
        parent = getenv("TMPDIR");
    dc_autofree char *dir = dc_xasprintf("%s/decant-velero-XXXXXX", parent ? parent : "/tmp");
    if (!mkdtemp(dir)) {
        (void)fprintf(stderr,
                      "decant-velero: cannot create a directory for the socket in %s: %s\n",
                      parent ? parent : "/tmp", strerror(errno));
        return 1;
    }
    dc_autofree char *endpoint = dc_xasprintf("unix://%s/s", dir);
    dc_autofree char *lock = dc_xasprintf("%s/s.lock", dir);

    dc_block_stop_signals(&stop);
    dc_rpc_init();
    int rc = serve_on(endpoint, &plugin, &stop, &err);
    dc_rpc_exit();
    if (rc != 0)
        dc_log_err(DC_LOG_ERROR, "velero", "cannot run", &err, NULL);
    (void)unlink(lock);
    (void)rmdir(dir);
    return rc == 0 ? 0 : 1;
}

/* --- Installer --- */

static int report_fatal_error(const char *what)
{
    (void)fprintf(stderr, "decant-velero: %s: %s\n", what, strerror(errno));
    return 1;
}

static int install_into(const char *dir)
{
    dc_autofree char *path = dc_xasprintf("%s/decant-velero", dir);
    dc_autoclose int from = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
    ssize_t n;

    if (from < 0)
        return report_fatal_error("/proc/self/exe");
    dc_autoclose int to = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0755);
    if (to < 0)
        return report_fatal_error(path);
    while ((n = sendfile(to, from, NULL, 1 << 20)) > 0)
        ;
    return n == 0 && fchmod(to, 0755) == 0 ? 0 : report_fatal_error(path);
}

int main(int argc, char **argv)
{
    const char *cookie = getenv("VELERO_PLUGIN"), *dir = NULL;
    const struct dc_opt opts[] = {
        {.name = "install",
         .kind = DC_OPT_STRING,
         .value = &dir,
         .arg = "DIR",
         .help = "Copy this program into DIR, the plugin directory of Velero. Its image does "
                 "this as an init container."},
        {.name = NULL},
    };
    const struct dc_program program = {
        .name = "decant-velero",
        .summary = "Plugin for Velero, which starts it to back up and restore populated PVCs",
        .opts = opts};

    (void)dc_disable_core_dumps();
    dc_require_memory(1);
    /*
     * When Velero starts us, the arguments are its own and vary by version, so do not parse
     * them.
     */
    if (cookie && strcmp(cookie, "hello") == 0)
        return run_plugin(argv);
    enum dc_opts_result answer = dc_opts_parse(&program, argc, argv);
    if (answer != DC_OPTS_RUN)
        return answer == DC_OPTS_EXIT_OK ? 0 : 2;
    if (dir)
        return install_into(dir);
    (void)fprintf(stderr, "decant-velero is a plugin: Velero starts it. To install it, run: "
                          "velero plugin add IMAGE\n");
    return 1;
}
