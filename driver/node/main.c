// SPDX-License-Identifier: Apache-2.0
/*
 * node/main.c - decant-node: options, signals, startup and shutdown.
 *
 * Exit codes:
 *   0  an agent or reader was stopped, or a worker's work has succeeded or was released
 *   1  could not start
 *   2  invalid options
 *   3  a worker was stopped before its work had succeeded; the journal is kept
 */
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "base/program/built_features.h"
#include "base/program/opts.h"
#include "base/program/startup.h"
#include "decant/agent.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "net/proxy.h"
#include "node/address_policy.h"
#include "node/agent.h"
#include "node/fill/fill.h"
#include "node/jobs/table.h"
#include "node/reader/reader.h"
#include "node/tasks/tasks.h"
#include "rpc/rpc.h"

/* Well within the 60 s that deploy/node leaves between SIGTERM and SIGKILL. */
#define STOP_MS 20000

/* Poll interval while waiting for certificates or, in a worker pod, for the ReleaseFill RPC. */
#define POLL_NS 100000000L

/* Delay between startup attempts with --sidecar. */
#define RETRY_S 5

enum { EXIT_FAILED = 1, EXIT_USAGE = 2, EXIT_INTERRUPTED = 3 };

struct settings {
    struct dc_agent_config agent;
    uint64_t writers, fills;
    struct dc_opt_list allow, deny, node;
    const char *denied[2 * DC_OPT_LIST_MAX + 3]; /* `deny` plus the node's addresses. */
    unsigned sandboxing;                         /* An enum dc_sandboxing. */
    bool worker, reader, sidecar;
    const char *volumes;
    const char *log_level;
};

#define OPTION(...) DC_OPTION(struct settings, __VA_ARGS__)

static const struct dc_opt options[] = {
    OPTION(agent.node_name, STRING, "node-name", "NAME",
           "Name of this node in Kubernetes. The controller sends the agent only the work "
           "for this node. Default: none, which only --reader accepts."),
    OPTION(agent.endpoint, STRING, "listen", "ADDR:PORT",
           "Address on which decant-controller reaches this agent.", .required = true),
    OPTION(agent.tls_dir, STRING, "tls-dir", "DIR",
           "Directory with ca.crt, tls.crt and tls.key. The agent waits for these files and "
           "reads them again when they change.",
           .required = true),
    OPTION(agent.kubelet_dir, STRING, "kubelet-dir", "DIR",
           "Root directory of kubelet. The agent looks for CSI sockets in it and stages "
           "volumes below it. Default: /var/lib/kubelet."),
    OPTION(agent.state_dir, STRING, "state-dir", "DIR",
           "Directory on this node in which the agent records its attached volumes and the "
           "progress of its transfers. It must survive a restart. Default: /var/lib/decant."),
    OPTION(agent.http_endpoint, STRING, "http", "ADDR:PORT",
           "Address for /metrics, /healthz and /readyz, such as 0.0.0.0:9808 or [::]:9808. "
           "Plain HTTP without authentication. Default: not served."),
    OPTION(sidecar, FLAG, "sidecar", NULL,
           "Run in the pod of a CSI driver: if the agent cannot start, log why and keep "
           "trying. An exit would make the driver's pod unready. Default: off."),
    OPTION(writers, U64, "writers", "N",
           "Threads that write to volumes. Each serves many fills. Default: 2.", .min = 1,
           .max = DC_LOOP_THREADS_MAX),
    OPTION(fills, U64, "fills", "N",
           "Maximum number of volumes to populate at the same time; the others are queued. "
           "One namespace leaves an eighth of them to others. Default: 64.",
           .min = 1, .max = DC_TABLE_RUNNING_MAX),
    OPTION(agent.fill_memory, SIZE, "fill-memory", "SIZE",
           "Memory limit for the buffers of one transfer, at least 1Mi. Up to half of it "
           "holds the parts of a download. Default: 64Mi, and up to 136Mi more for xz, for "
           "zstd --long, and for the parts of a transfer that starts while no other is "
           "running.",
           .min = DC_MIB),
    OPTION(agent.bytes_per_s, SIZE, "limit-rate", "BYTES",
           "Bandwidth limit for all downloads and pushes of this agent together, in bytes "
           "per second, such as 100Mi. It is divided evenly among namespaces, and then among "
           "their transfers. Default: no limit."),
    OPTION(agent.connections, U64, "connections", "N",
           "Maximum number of connections of all downloads and pushes of this agent "
           "together. Each has at least 1 and at most 32. Default: 256.",
           .min = 1, .max = 4096),
    OPTION(allow, LIST, "allow-address", "CIDR",
           "Exception to the denied networks, such as 192.168.7.0/24. The agent denies this "
           "node's addresses, loopback, link-local, multicast and cloud metadata addresses, "
           "and those in --deny-address. May be repeated. Default: none."),
    OPTION(deny, LIST, "deny-address", "CIDR",
           "Additional network from which sources must not be read, such as 10.0.0.0/8. May "
           "be repeated. Default: none."),
    OPTION(node, LIST, "node-address", "ADDRESS",
           "IP address of the node, needed if the agent runs in a pod with its own network. "
           "Sources at this address or at the pod's gateways are denied. May be repeated. "
           "Default: none."),
    OPTION(worker, FLAG, "worker", NULL,
           "Run as a worker pod: populate the volume in --volume, then exit. The exit code "
           "is 0 if its work has succeeded or was released, and 3 if it was stopped before "
           "that. With --fill and no volume, export from a reader pod. Default: off."),
    OPTION(reader, FLAG, "reader", NULL,
           "Run as a reader pod: serve --volume, read-only, to the transfer in --fill. "
           "Without --volume, answer only health checks. Of the other options, only "
           "--listen, --tls-dir and --log-level apply. Default: off."),
    OPTION(agent.local_volume, STRING, "volume", "PATH",
           "With --worker or --reader: the volume to populate or serve, a block device or a "
           "directory. Default: none."),
    OPTION(volumes, STRING, "volumes", "DIR",
           "With --worker, in place of --volume: a directory with a volume for each fill, "
           "named by the fill's ID. The process runs until it is stopped. Default: none."),
    OPTION(agent.local_source, STRING, "source-volume", "PATH",
           "With --worker: the volume to copy from, a block device or a directory. Default: "
           "none; the source is not a mounted volume."),
    OPTION(agent.local_image, STRING, "source-image", "PATH",
           "With --worker: the directory in which the container runtime has unpacked the "
           "image to import, or a socket that provides that directory. Default: none; images "
           "are downloaded."),
    OPTION(agent.local_lends, FLAG, "lend", NULL,
           "With --worker: serve --volume to a worker on another node, which copies it, "
           "instead of populating it. Default: off."),
    OPTION(agent.local_fill, STRING, "fill", "ID",
           "With --worker or --reader: ID of the only transfer to accept. Default: for a "
           "worker, the first one that is requested."),
    OPTION(sandboxing, CHOICE, "confinement", DC_SANDBOXING_WORDS,
           "Read and parse each image, archive and tree of files in a child process that can "
           "reach only its source and its volume. auto uses what the kernel allows, but an "
           "agent leaves the job to a worker pod unless it has a child process with seccomp; "
           "required refuses to start, or fails the transfer, if a sandbox feature is "
           "unavailable. Default: auto."),
    OPTION(log_level, STRING, "log-level", "LEVEL",
           "debug, info, warn or error. Default: info."),
    {0},
};

static const struct dc_manual_row environment[] = {
    {"HTTP_PROXY, HTTPS_PROXY",
     "Proxy for http and https sources, such as http://proxy.example.com:3128. Lower-case "
     "names work too. The proxy itself may be at a denied address. Sources whose names resolve "
     "to a denied address on this node are refused; other names are resolved by the proxy, "
     "which must enforce its own restrictions."},
    {"NO_PROXY",
     "Hosts and networks to reach without a proxy, such as .svc,.corp.example,10.0.0.0/8."},
    {NULL, NULL},
};

static const struct dc_manual_section sections[] = {{"ENVIRONMENT", environment}, {NULL, NULL}};

static enum dc_opts_result parse_options(struct settings *s, int argc, char **argv)
{
    struct dc_opt opts[DC_LEN(options)] = {0};
    const struct dc_program program = {.name = "decant-node",
                                       .summary = "populates volumes on a node",
                                       .opts = opts,
                                       .sections = sections};

    dc_opts_append(opts, DC_LEN(opts), options, s);
    return dc_opts_parse(&program, argc, argv);
}

static bool check_reader_options(const struct settings *s)
{
    const char *mistake = s->worker || s->sidecar || s->volumes || s->agent.local_source ||
                                  s->agent.local_image || s->agent.local_lends
                              ? "cannot be combined with the options of a worker or sidecar"
                          : !s->agent.local_fill || !dc_fill_id_valid(s->agent.local_fill)
                              ? "needs --fill ID, the transfer to serve"
                              : NULL;

    if (mistake)
        (void)fprintf(stderr, "decant-node: --reader %s\n", mistake);
    return !mistake;
}

static bool check_options(struct settings *s)
{
    if (dc_log_level_parse(s->log_level) < 0) {
        (void)fprintf(stderr,
                      "decant-node: --log-level %s: expected debug, info, warn or error\n",
                      s->log_level);
        return false;
    }
    if (s->reader)
        return check_reader_options(s);
    if (!s->agent.node_name) {
        (void)fprintf(stderr, "decant-node: --node-name NAME is required\n");
        return false;
    }
    if (s->agent.local_volume && s->volumes) {
        (void)fprintf(stderr, "decant-node: --volume and --volumes cannot be combined\n");
        return false;
    }
    if (s->volumes) {
        s->agent.local_volume = s->volumes;
        s->agent.local_many = true;
    }
    if (s->agent.local_volume ? !s->worker : s->worker && !s->agent.local_fill) {
        (void)fprintf(
            stderr, "decant-node: %s\n",
            s->worker
                ? "--worker needs --volume PATH, the volume to populate, or --fill ID to "
                  "export from a reader pod"
                : "--volume is for a --worker; an agent gets its volumes from the controller");
        return false;
    }
    const char *local = s->agent.local_fill     ? "fill"
                        : s->agent.local_source ? "source-volume"
                        : s->agent.local_image  ? "source-image"
                        : s->agent.local_lends  ? "lend"
                                                : NULL;
    if (local && !s->worker) {
        (void)fprintf(stderr, "decant-node: --%s is for a --worker\n", local);
        return false;
    }
    if (s->agent.local_lends && s->agent.local_source) {
        (void)fprintf(stderr, "decant-node: --lend and --source-volume cannot be combined: "
                              "--lend serves the --volume\n");
        return false;
    }
    return true;
}

static bool has_certificates(const char *dir)
{
    static const char *const names[] = {"ca.crt", "tls.crt", "tls.key"};
    char path[PATH_MAX];

    for (size_t i = 0; i < DC_LEN(names); i++) {
        int n = snprintf(path, sizeof path, "%s/%s", dir, names[i]);

        /* Do not wait for a path that is too long. Startup reports that error. */
        if (n > 0 && (size_t)n < sizeof path && access(path, F_OK) != 0)
            return false;
    }
    return true;
}

/*
 * Waits for the TLS files, which the controller creates and may not have created yet. Returns
 * 0, or the signal that interrupted the wait.
 */
static int await_certificates(const char *dir, const sigset_t *signals)
{
    const struct timespec look = {.tv_nsec = POLL_NS};
    bool told = false;
    int got = -1;

    while (!has_certificates(dir) && got < 0) {
        if (!told)
            dc_log(DC_LOG_INFO, "node",
                   "waiting for ca.crt, tls.crt and tls.key, which decant-controller creates "
                   "unless you supply them",
                   {"dir", dir});
        told = true;
        got = sigtimedwait(signals, NULL, &look);
    }
    return got < 0 ? 0 : got;
}

/* Waits for a stop signal, or until a worker's fill has been released. */
static void wait_for_shutdown(const struct dc_agent *agent, const sigset_t *signals,
                              bool worker)
{
    const struct timespec look = {.tv_nsec = POLL_NS};
    int got;

    do
        got = worker ? sigtimedwait(signals, NULL, &look) : sigwaitinfo(signals, NULL);
    while (got < 0 && !(worker && dc_agent_over(agent)));
    if (got < 0)
        dc_log(DC_LOG_INFO, "node", "stopping: the fill has been released");
    else
        dc_log(DC_LOG_INFO, "node", "stopping: cancelling fills and detaching their volumes",
               {"signal", got == SIGTERM ? "TERM" : "INT"});
}

/* Validates the proxy variables at startup, rather than failing the first fill. */
static int check_proxies(struct dc_err *err)
{
    DC_AUTO(dc_proxies_done) struct dc_proxies p = {0};

    if (dc_proxies_read(&p, err) != 0)
        return -1;
    if (p.http.url || p.https.url)
        dc_log(DC_LOG_INFO, "node", "sources are read through a proxy", {"http", p.http.url},
               {"https", p.https.url}, {"no_proxy", p.no_proxy});
    return 0;
}

/*
 * Returns a path to ../lib/decant/decant-confined, or NULL if decant-node must act as its own
 * sandboxed child. The path refers to an open descriptor, so replacing the file in an upgrade
 * does not affect a running agent.
 */
static const char *find_child_program(void)
{
    static char held[48];
    dc_autofree char *own = realpath("/proc/self/exe", NULL);
    const struct dc_sandbox_options sandbox = {.mode = DC_SANDBOXING_AUTO, .program = held};
    struct dc_err err = {0};
    char path[PATH_MAX];
    unsigned missing;

    if (!own)
        return NULL;
    (void)snprintf(path, sizeof path, "%s/../lib/decant/decant-confined", dirname(own));
    dc_autoclose int fd = open(path, O_PATH | O_CLOEXEC);
    if (fd < 0)
        return NULL;
    (void)snprintf(held, sizeof held, DC_OWN_DESCRIPTORS "%d", fd);
    if (dc_sandbox_check(&sandbox, &missing, &err) != 0 || missing & 1u << DC_SANDBOX_PROCESS) {
        dc_log(
            DC_LOG_WARN, "node",
            "this program cannot be run, so decant-node runs itself as the sandboxed process",
            {"path", path});
        return NULL;
    }
    (void)dc_steal_fd(&fd);
    return held;
}

/* Leaves `*ret` NULL if a signal arrives while waiting for the certificates. */
static int start_agent(const struct settings *s, const sigset_t *signals, struct dc_agent **ret,
                       struct dc_err *err)
{
    if (check_proxies(err) != 0)
        return -1;
    if (await_certificates(s->agent.tls_dir, signals) != 0)
        return 0;
    return dc_agent_start_sandboxed(&s->agent, (enum dc_sandboxing)s->sandboxing, ret, err);
}

static int run_agent(const struct settings *s, const sigset_t *signals)
{
    const struct timespec pause = {.tv_sec = RETRY_S};
    struct dc_agent *agent = NULL;
    struct dc_err err = {0};
    char port[16];

    while (start_agent(s, signals, &agent, &err) != 0) {
        dc_log_err(DC_LOG_ERROR, "node", "cannot start", &err, NULL);
        dc_err_clear(&err);
        if (!s->sidecar)
            return EXIT_FAILED;
        if (sigtimedwait(signals, NULL, &pause) > 0)
            break;
    }
    if (!agent)
        return s->worker ? EXIT_INTERRUPTED : 0;
    dc_rpc_release_startup_memory();
    (void)snprintf(port, sizeof port, "%d", dc_agent_port(agent));
    dc_log(DC_LOG_INFO, "node", "serving", {"node", s->agent.node_name}, {"port", port},
           {"http", s->agent.http_endpoint}, {"version", DECANT_VERSION},
           {"built_without", dc_list_missing_features()});

    wait_for_shutdown(agent, signals, s->worker);
    int code = s->worker && dc_table_has_unfinished_work(agent->table) ? EXIT_INTERRUPTED : 0;
    if (!dc_agent_stop(agent)) {
        dc_log(DC_LOG_WARN, "node",
               "a CSI driver is not responding: volumes that are still attached are detached "
               "at the next start");
        /* Skip cleanup, which would free state that the blocked threads still use. */
        _exit(code);
    }
    dc_log(DC_LOG_INFO, "node", "stopped");
    return code;
}

/* Has nothing to save, so it exits without waiting for calls, which storage may block. */
static int run_reader(const struct settings *s, const sigset_t *signals)
{
    const struct dc_reader_config config = {.endpoint = s->agent.endpoint,
                                            .tls_dir = s->agent.tls_dir,
                                            .fill_id = s->agent.local_fill,
                                            .volume = s->agent.local_volume};
    struct dc_err err = {0};
    char port[16];
    int number;

    if (await_certificates(config.tls_dir, signals) != 0)
        return 0;
    if (dc_reader_start(&config, &number, &err) != 0) {
        dc_log_err(DC_LOG_ERROR, "node", "cannot start", &err, NULL);
        return EXIT_FAILED;
    }
    dc_rpc_release_startup_memory();
    (void)snprintf(port, sizeof port, "%d", number);
    dc_log(DC_LOG_INFO, "node", "serving", {"fill", config.fill_id}, {"port", port},
           {"volume", config.volume}, {"version", DECANT_VERSION});
    while (sigwaitinfo(signals, NULL) < 0)
        continue;
    dc_log(DC_LOG_INFO, "node", "stopped");
    _exit(0);
}

int main(int argc, char **argv)
{
    struct settings s = {
        .agent = {.kubelet_dir = "/var/lib/kubelet",
                  .state_dir = "/var/lib/decant",
                  .stop_ms = STOP_MS},
        .writers = 2,
        .sandboxing = DC_SANDBOXING_AUTO,
        .log_level = "info",
    };
    sigset_t signals;

    (void)dc_disable_core_dumps();
    dc_sandboxed_main(argc, argv, dc_agent_tasks);
    switch (parse_options(&s, argc, argv)) {
    case DC_OPTS_EXIT_OK:
        return 0;
    case DC_OPTS_EXIT_USAGE:
        return EXIT_USAGE;
    case DC_OPTS_RUN:
        break;
    }
    if (!check_options(&s))
        return EXIT_USAGE;
    dc_log_set_threshold((enum dc_log_level)dc_log_level_parse(s.log_level));
    s.agent.writers = (unsigned)s.writers;
    s.agent.fills_max = (unsigned)s.fills;
    s.agent.allow = s.allow.item;
    dc_address_policy_deny_node(s.node.item, s.deny.item, s.denied);
    s.agent.deny = s.denied;

    dc_block_stop_signals(&signals);
    if (s.sandboxing == DC_SANDBOXING_AUTO && !s.worker && !s.reader)
        s.sandboxing = DC_SANDBOXING_ESSENTIAL;
    /* Long lists of files go there, and a reader pod can write nowhere else. */
    if (s.reader)
        (void)setenv("TMPDIR", "/tmp", 0);
    else if (s.sandboxing != DC_SANDBOXING_OFF)
        s.agent.confined_program = find_child_program();

    dc_rpc_keep_memory();
    dc_rpc_init();
    int rc = s.reader ? run_reader(&s, &signals) : run_agent(&s, &signals);
    dc_rpc_exit();
    return rc;
}
