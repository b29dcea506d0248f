// SPDX-License-Identifier: Apache-2.0
/* csi/main.c - decant-csi: the reference CSI driver, sparse files behind loop devices. */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/num.h"
#include "base/program/opts.h"
#include "base/program/startup.h"
#include "base/system/required_memory.h"
#include "csi/copy/snapshot_copy.h"
#include "csi/driver.h"
#include "csi/stage/stage.h"
#include "decant/log.h"

#define WORKERS  128
#define QUEUE    256
#define GRACE_MS 10000
#define SCHEME   "unix://"

static const char *const file_systems[] = {"ext4", "xfs"};

struct settings {
    const char *endpoint, *node_id, *data_dir, *driver_name, *registration, *log_level;
    const char *zone;
    struct dc_opt_list other_nodes, zone_nodes;
    uint64_t max_volumes, delay_ms;
    bool attach_required, no_stage, no_block, no_recovery, no_topology;
    unsigned default_fs; /* Index into `file_systems`. */
};

/* Returns the path in "unix:///a/b.sock" or "/a/b.sock", or NULL for any other form. */
static const char *parse_socket_path(const char *endpoint)
{
    if (strncmp(endpoint, SCHEME, strlen(SCHEME)) == 0)
        endpoint += strlen(SCHEME);
    return endpoint[0] == '/' ? endpoint : NULL;
}

/*
 * Returns the endpoint of the registration socket. If the option is a directory, the socket is
 * DRIVER-reg.sock in it.
 */
static char *make_registration_endpoint(const struct settings *s)
{
    const char *path = parse_socket_path(s->registration);
    struct stat st;

    if (!path)
        return NULL;
    if (stat(path, &st) == 0 && S_ISDIR(st.st_mode))
        return dc_xasprintf(SCHEME "%s/%s-reg.sock", path, s->driver_name);
    return dc_xasprintf(SCHEME "%s", path);
}

static int start_server(const char *endpoint, const struct dc_rpc_service *services, unsigned n,
                        struct dc_rpc_server **ret, struct dc_err *err)
{
    const struct dc_rpc_server_config config = {
        .endpoint = endpoint,
        .services = services,
        .n_services = n,
        .workers = WORKERS,
        .queue = QUEUE,
        .pool_per_service = true, /* Keeps slow copies from delaying kubelet's calls. */
        .log_calls = true,
    };

    if (dc_rpc_server_start(&config, ret, err) != 0)
        return dc_wrap(err, "listen on %s", endpoint);
    return 0;
}

/* The server for an additional node given with --zone-node. */
struct peer_server {
    struct dc_rpc_service services[2];
    char *endpoint;
    struct dc_rpc_server *server;
};

static int start_peer(struct dc_csi_served_node *node, struct peer_server *ret,
                      struct dc_err *err)
{
    *ret = (struct peer_server){
        .services = {{&csi__v1__identity__descriptor, dc_csi_identity_methods, node->driver},
                     {&csi__v1__node__descriptor, dc_csi_node_methods, node}},
        .endpoint = dc_xasprintf(SCHEME "%s", node->socket)};
    return start_server(ret->endpoint, ret->services, DC_LEN(ret->services), &ret->server, err);
}

static int serve_until_signal(const struct settings *s, struct dc_csi_driver *d,
                              const sigset_t *stop, struct dc_err *err)
{
    const struct dc_rpc_service csi[] = {
        {&csi__v1__identity__descriptor, dc_csi_identity_methods, d},
        {&csi__v1__controller__descriptor, dc_csi_controller_methods, d},
        {&csi__v1__group_controller__descriptor, dc_csi_group_methods, d},
        {&csi__v1__snapshot_metadata__descriptor, dc_csi_snapshot_metadata_methods, d},
        {&csi__v1__node__descriptor, dc_csi_node_methods, &d->nodes[0]},
    };
    const struct dc_rpc_service registration[] = {dc_csi_registration_service(d)};
    struct dc_rpc_server *server = NULL, *registrar = NULL;
    struct peer_server peers[DC_LEN(d->nodes)] = {0};
    int sig = 0;

    dc_autofree char *endpoint = dc_xasprintf(SCHEME "%s", d->socket);
    dc_autofree char *told = s->registration ? make_registration_endpoint(s) : NULL;
    if (s->registration && !told)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--kubelet-registration '%s': expected unix:///PATH or a directory",
                       s->registration);

    /* Start the CSI server first, because kubelet calls it right after registration. */
    int rc = start_server(endpoint, csi, DC_LEN(csi), &server, err);
    for (size_t i = 1; rc == 0 && i < d->n_nodes; i++)
        rc = start_peer(&d->nodes[i], &peers[i], err);
    if (rc == 0 && told)
        rc = start_server(told, registration, 1, &registrar, err);
    if (rc == 0) {
        dc_rpc_release_startup_memory();
        dc_log(DC_LOG_INFO, "csi", "ready", {"driver", d->name}, {"node", d->node_id},
               {"endpoint", endpoint}, {"registration", told}, {"version", DECANT_VERSION});
        (void)sigwait(stop, &sig);
        dc_log(DC_LOG_INFO, "csi", "stopping", {"signal", strsignal(sig)});
    }
    dc_rpc_server_stop(registrar, 0);
    for (size_t i = 1; i < d->n_nodes; i++) {
        dc_rpc_server_stop(peers[i].server, GRACE_MS);
        free(peers[i].endpoint);
    }
    dc_rpc_server_stop(server, GRACE_MS);
    return rc;
}

static int run_driver(const struct settings *s, const sigset_t *stop, struct dc_err *err)
{
    struct dc_csi_driver d;

    if (dc_csi_driver_init(&d, s->driver_name, s->node_id, err) != 0 ||
        dc_csi_set_zones(&d, s->zone, &s->zone_nodes, err) != 0)
        return -1;
    d.socket = parse_socket_path(s->endpoint);
    if (!d.socket)
        return dc_fail(err, DC_BAD_INPUT, 0, "--endpoint '%s': expected unix:///PATH.sock",
                       s->endpoint);
    d.attach_required = s->attach_required;
    d.no_topology = s->no_topology;
    d.no_stage = s->no_stage || s->no_recovery;
    d.no_recovery = s->no_recovery;
    d.no_block = s->no_block;
    d.default_fs = file_systems[s->default_fs];
    d.max_volumes = s->max_volumes;
    d.other_nodes = s->other_nodes;
    d.locks.delay_ms = s->delay_ms;
    if (dc_store_open(s->data_dir, &d.store, err) != 0)
        return -1;
    int rc = dc_csi_driver_init_staging_dir(&d, err);
    /* Thaw first, because flushing a frozen file system can block. */
    if (rc == 0)
        rc = dc_freeze_recover(d.store, err);
    if (rc == 0)
        rc = dc_clean_after_crash(d.store, d.staging_dir, err);
    if (rc == 0)
        rc = serve_until_signal(s, &d, stop, err);
    dc_csi_driver_done(&d); /* Stop the copy threads before closing the store. */
    dc_store_close(d.store);
    return rc;
}

/* Returns the exit code. */
static int run_program(const struct settings *s)
{
    struct dc_err err = {0};
    sigset_t stop;

    int level = dc_log_level_parse(s->log_level);
    if (level < 0) {
        (void)fprintf(stderr,
                      "decant-csi: --log-level '%s': expected debug, info, warn or error\n",
                      s->log_level);
        return 2;
    }
    dc_log_set_threshold((enum dc_log_level)level);
    dc_block_stop_signals(&stop);

    dc_rpc_init();
    int rc = run_driver(s, &stop, &err);
    dc_rpc_exit();
    if (rc != 0)
        dc_log_err(DC_LOG_ERROR, "csi", "cannot run", &err, NULL);
    return rc == 0 ? 0 : 1;
}

#define OPTION(...) DC_OPTION(struct settings, __VA_ARGS__)

static const struct dc_opt options[] = {
    OPTION(endpoint, STRING, "endpoint", "unix:///PATH.sock",
           "Socket on which the driver serves CSI. Default: $CSI_ENDPOINT."),
    OPTION(node_id, STRING, "node-id", "NAME",
           "Name of this node. It is the node_id in NodeGetInfo and the value of the "
           "topology key topology.DRIVER/node, which ties volumes to their node.",
           .required = true),
    OPTION(data_dir, STRING, "data-dir", "DIR",
           "Directory for the volumes, used by this driver only, on a file system that "
           "supports sparse files. Its last component is created if it is missing.",
           .required = true),
    OPTION(driver_name, STRING, "driver-name", "NAME",
           "Name of the CSI driver, at most 54 bytes. Default: csi.decant.dev."),
    OPTION(registration, STRING, "kubelet-registration", "PATH",
           "Socket for registering with kubelet, so that no registrar sidecar is needed; or "
           "a directory, usually /var/lib/kubelet/plugins_registry, in which DRIVER-reg.sock "
           "is created. Default: none."),
    OPTION(default_fs, CHOICE, "default-fs", "ext4|xfs",
           "File system for a new volume if the storage class does not name one. ext4 can "
           "only grow while it is mounted if the driver has CAP_SYS_RESOURCE. Default: ext4."),
    OPTION(attach_required, FLAG, "attach-required", NULL,
           "Require ControllerPublishVolume before a volume is staged, as drivers for "
           "network storage do. Set attachRequired in the CSIDriver object to the same "
           "value. Default: off."),
    OPTION(max_volumes, U64, "max-volumes", "N",
           "Maximum number of volumes on a node, reported by NodeGetInfo and enforced with "
           "--attach-required. 0 means no limit. Default: 0.",
           .max = 65536),
    OPTION(log_level, STRING, "log-level", "LEVEL",
           "debug, info, warn or error. Default: info."),
    OPTION(no_topology, FLAG, "no-topology", NULL,
           "For testing. Announce topology and report none, as Ceph RBD does. Default: off."),
    OPTION(other_nodes, LIST, "other-node", "NAME",
           "For testing. With --attach-required: name of a further node to which volumes may "
           "be attached, although their data stays here. May be repeated. Default: none."),
    OPTION(zone, STRING, "zone", "ZONE",
           "For testing. Zone of this node. Volumes then belong to a zone, with the topology "
           "key topology.DRIVER/zone. Default: none."),
    OPTION(zone_nodes, LIST, "zone-node", "NAME,ZONE,SOCKET",
           "For testing. With --zone: also act as the node plugin of this node, on the "
           "socket with this path. May be repeated. Default: none."),
    OPTION(no_recovery, FLAG, "no-recovery", NULL,
           "For testing. As --no-stage; read-only mounts get norecovery. Default: off."),
    OPTION(no_stage, FLAG, "no-stage", NULL,
           "For testing. Do not announce STAGE_UNSTAGE_VOLUME; publishing a volume then "
           "includes staging. Default: off."),
    OPTION(no_block, FLAG, "no-block", NULL,
           "For testing. Refuse block volumes. Default: off."),
    OPTION(delay_ms, U64, "delay", "MS",
           "For testing. Minimum milliseconds of each call that changes a volume; other "
           "calls for that volume meanwhile fail with ABORTED. Default: 0.",
           .max = 60000),
    {0},
};

int main(int argc, char **argv)
{
    struct settings s = {.endpoint = getenv("CSI_ENDPOINT"),
                         .driver_name = "csi.decant.dev",
                         .log_level = "info"};
    struct dc_opt opts[DC_LEN(options)] = {0};
    const struct dc_program program = {
        .name = "decant-csi",
        .summary = "CSI driver whose volumes are sparse files on one node",
        .opts = opts};

    (void)dc_disable_core_dumps();
    dc_require_memory(1);
    dc_opts_append(opts, DC_LEN(opts), options, &s);
    opts[0].required = !s.endpoint; /* --endpoint, unless $CSI_ENDPOINT is set. */
    enum dc_opts_result answer = dc_opts_parse(&program, argc, argv);
    if (answer != DC_OPTS_RUN)
        return answer == DC_OPTS_EXIT_OK ? 0 : 2;
    return run_program(&s);
}
