// SPDX-License-Identifier: Apache-2.0
/* runtime/process/leader.c - runs leader election for the controller process. */
#include "runtime/process/leader.h"

#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"

#define RESIGN_MS 5000
/* Shorter than any Lease, so that a search notices a reinstalled holder before that expires. */
#define SEARCH_MS 2000
/* Kubernetes deletes an Event after an hour. */
#define REPORT_NS (600 * DC_NS_PER_S)

/*
 * Lock the instance name, which must be unique because a restarted controller reclaims its
 * Lease without waiting. An abstract socket (unix(7)) is released however the process exits.
 */
static int lock_instance_name(const struct dc_leader_spec *spec, int *ret, struct dc_err *err)
{
    dc_autofree char *name = dc_xasprintf("%s %s %s", spec->server, spec->ns, spec->instance);
    dc_autoclose int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    char hex[DC_SHA256_HEX];

    if (dc_sha256_hex(name, strlen(name), hex, err) != 0)
        return -1;
    int n = snprintf(at.sun_path + 1, sizeof at.sun_path - 1, "%s/%s", DC_CONTROLLER, hex);
    if (fd < 0)
        return dc_fail(err, DC_INTERNAL, errno, "socket");
    socklen_t len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + 1 + (size_t)n);
    if (bind(fd, (const struct sockaddr *)&at, len) != 0)
        return dc_fail(err, errno == EADDRINUSE ? DC_BUSY : DC_INTERNAL, errno,
                       "a controller named %s is already running on this machine; give this "
                       "one another name with --instance",
                       spec->instance);
    *ret = dc_steal_fd(&fd);
    return 0;
}

static void on_lost(void *arg, const struct dc_err *err)
{
    struct dc_leader *l = arg;

    l->spec.ended(l->spec.arg, err);
}

static void on_lease_error(void *arg, const struct dc_err *err)
{
    (void)arg;
    dc_log_err(DC_LOG_WARN, "control",
               "cannot access the Lease, so no controller can become the leader; retrying", err,
               NULL);
}

/* --- The cluster-wide Lease --- */

static void stop_searching(struct dc_leader *l)
{
    dc_cancel_installation_search(&l->search);
    dc_loop_timer_disarm(l->spec.loop, &l->search_timer);
}

static void on_cluster_acquired(void *arg, int64_t transitions)
{
    struct dc_leader *l = arg;
    char n[24];

    (void)transitions;
    stop_searching(l);
    (void)snprintf(n, sizeof n, "%" PRId64,
                   dc_json_int(dc_kube_lease_object(l->lease), "spec.leaseTransitions"));
    dc_log(DC_LOG_INFO, "control", "this controller is the leader",
           {"instance", l->spec.instance}, {"transitions", n});
    l->spec.leads(l->spec.arg);
}

static void join_cluster_election(struct dc_leader *l)
{
    const struct dc_kube_lease_spec lease = {
        .ns = DC_CLUSTER_LEASE_NS,
        .name = DC_CLUSTER_LEASE_NAME,
        .holder = l->spec.ns,
        .duration_ms = l->spec.duration_ms,
        .creates_by_update = true,
        .acquired = on_cluster_acquired,
        .lost = on_lost,
        .on_error = on_lease_error,
        .arg = l,
    };

    if (!l->cluster_lease)
        l->cluster_lease = dc_kube_lease_new(l->search.kube, &lease);
}

/* Whether to report this outcome of a search, which is a namespace or the name of an error. */
static bool is_report_due(struct dc_leader *l, const char *outcome)
{
    const uint64_t now = dc_clock_ns();

    if (strcmp(l->reported, outcome) == 0 && now - l->reported_ns < REPORT_NS)
        return false;
    (void)snprintf(l->reported, sizeof l->reported, "%s", outcome);
    l->reported_ns = now;
    return true;
}

static void report_other_installation(const struct dc_leader *l, const char *other)
{
    dc_autofree char *message = dc_xasprintf(
        "Decant in namespace %s serves this cluster, so this installation waits for the "
        "Lease " DC_CLUSTER_LEASE_NS "/" DC_CLUSTER_LEASE_NAME ". Uninstall one of the two. A "
        "CSI driver's chart should include decant-agent instead of decant",
        other);
    struct dc_err ignored = {0};

    dc_log(DC_LOG_WARN, "control", message, {"holder", other});
    (void)dc_kube_record_event(l->spec.events, dc_kube_lease_object(l->lease), DC_KUBE_WARNING,
                               "AnotherInstallation", message, &ignored);
}

static void on_searched(struct dc_installation_search *search, const char *other,
                        const struct dc_err *err)
{
    struct dc_leader *l = dc_container_of(search, struct dc_leader, search);

    dc_loop_timer_arm(l->spec.loop, &l->search_timer, SEARCH_MS);
    if (!other && !err) {
        join_cluster_election(l);
        return;
    }
    dc_kube_lease_free(dc_steal(l->cluster_lease));
    if (!is_report_due(l, other ? other : dc_err_name(err->kind)))
        return;
    if (other)
        report_other_installation(l, other);
    else
        on_lease_error(l, err);
}

static void on_search_timer(struct dc_loop_timer *t)
{
    struct dc_leader *l = dc_container_of(t, struct dc_leader, search_timer);

    dc_find_other_installation(&l->search);
}

/* Stop renewing the cluster-wide Lease. It stays with this installation. */
static void leave_cluster_election(struct dc_leader *l)
{
    stop_searching(l);
    dc_kube_lease_free(dc_steal(l->cluster_lease));
}

/* --- The installation's own Lease --- */

static void on_elected(void *arg, int64_t transitions)
{
    struct dc_leader *l = arg;

    (void)transitions;
    dc_find_other_installation(&l->search);
}

static void on_other_leader(void *arg, const char *holder)
{
    const struct dc_leader *l = arg;

    dc_log(DC_LOG_INFO, "control", "another controller is the leader; waiting",
           {"instance", l->spec.instance}, {"leader", holder[0] ? holder : "(nobody)"});
}

int dc_leader_start(struct dc_leader *l, struct dc_kube *kube,
                    const struct dc_leader_spec *spec, struct dc_err *err)
{
    const struct dc_kube_lease_spec lease = {
        .ns = spec->ns,
        .name = DC_CONTROLLER,
        .holder = spec->instance,
        .duration_ms = spec->duration_ms,
        .takes_over = spec->takes_over,
        .acquired = on_elected,
        .lost = on_lost,
        .on_other_leader = on_other_leader,
        .on_error = on_lease_error,
        .arg = l,
    };

    *l = (struct dc_leader){.spec = *spec,
                            .search = {.kube = kube, .ns = spec->ns, .done = on_searched},
                            .search_timer.fire = on_search_timer,
                            .lock_fd = -1};
    if (lock_instance_name(spec, &l->lock_fd, err) != 0)
        return -1;
    l->lease = dc_kube_lease_new(kube, &lease);
    return 0;
}

void dc_leader_resign(struct dc_leader *l, void (*done)(void *arg), void *arg)
{
    leave_cluster_election(l);
    dc_kube_lease_release(l->lease, RESIGN_MS, done, arg);
}

void dc_leader_end(struct dc_leader *l)
{
    if (!l->spec.ns)
        return;
    leave_cluster_election(l);
    dc_kube_lease_free(dc_steal(l->lease));
    dc_close_at(&l->lock_fd);
}
