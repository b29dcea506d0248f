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
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "runtime/names.h"

#define RESIGN_MS 5000

/*
 * Lock the instance name, which must be unique because a restarted controller reclaims its
 * Lease without waiting. An abstract socket (unix(7)) is released however the process exits.
 */
static int lock_instance_name(const struct dc_leader_spec *spec, int *ret, struct dc_err *err)
{
    dc_autofree char *name = dc_asprintf("%s %s %s", spec->server, spec->ns, spec->instance);
    dc_autoclose int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    char hex[DC_SHA256_HEX];

    if (!name)
        return dc_fail(err, DC_NO_MEMORY, 0, "name of the controller");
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

static void on_acquired(void *arg, int64_t transitions)
{
    struct dc_leader *l = arg;
    char n[24];

    (void)snprintf(n, sizeof n, "%" PRId64, transitions);
    dc_log(DC_LOG_INFO, "control", "this controller is the leader",
           {"instance", l->spec.instance}, {"transitions", n});
    l->spec.leads(l->spec.arg);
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
        .acquired = on_acquired,
        .lost = on_lost,
        .on_other_leader = on_other_leader,
        .on_error = on_lease_error,
        .arg = l,
    };

    *l = (struct dc_leader){.spec = *spec, .lock_fd = -1};
    if (lock_instance_name(spec, &l->lock_fd, err) != 0)
        return -1;
    return dc_kube_lease_new(kube, &lease, &l->lease, err);
}

void dc_leader_resign(struct dc_leader *l, void (*done)(void *arg), void *arg)
{
    dc_kube_lease_release(l->lease, RESIGN_MS, done, arg);
}

void dc_leader_end(struct dc_leader *l)
{
    dc_kube_lease_free(l->lease);
    l->lease = NULL;
    if (l->spec.ns)
        dc_close_at(&l->lock_fd);
}
