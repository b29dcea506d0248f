// SPDX-License-Identifier: Apache-2.0
/*
 * decant/agent.h - the node agent, which populates volumes on request.
 *
 * The agent serves the gRPC service Fills of proto/decant.proto. It is the core of decant-node,
 * and a storage vendor can run it inside a CSI node plugin.
 *
 * The agent runs on its own threads and installs no signal handlers. Ignore SIGPIPE and call
 * dc_init() before you start it.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/api.h"
#include "decant/err.h"

DC_API_BEGIN

/* A running agent. Created by dc_agent_start(), freed by dc_agent_stop(). */
struct dc_agent;

/*
 * The settings of an agent. Initialise the struct to zero, which selects the defaults. The
 * strings and lists are not copied, and must stay valid until the agent has stopped.
 *
 * The `local_` members are for worker pods, in which the kubelet has already mounted the
 * volume. A CSI node plugin leaves them unset.
 */
struct dc_agent_config {
    /* Required. The node's name in Kubernetes. The agent gets only the work for this node. */
    const char *node_name;

    /*
     * Required. The address of the gRPC service: "ADDRESS:PORT" or "unix:///PATH.sock". Port 0
     * selects a free port, which dc_agent_port() returns.
     */
    const char *endpoint;

    /*
     * The directory that contains ca.crt, tls.crt and tls.key. May be NULL only if `endpoint`
     * is a Unix socket.
     */
    const char *tls_dir;

    /*
     * Required. The directory for the agent's journals. It must survive a restart, and no other
     * process may use it.
     */
    const char *state_dir;

    /*
     * The kubelet's root directory, which holds the sockets and volumes of CSI drivers. The
     * default is /var/lib/kubelet.
     */
    const char *kubelet_dir;

    /* The "ADDRESS:PORT" on which to serve /metrics, /healthz and /readyz, or NULL. */
    const char *http_endpoint;

    /*
     * The path of a block device or directory that is already attached. If set, the agent calls
     * no CSI driver. It accepts a single fill and writes it to this path, whichever volume the
     * request specifies.
     */
    const char *local_volume;

    /* For a clone, the block device or directory to copy to `local_volume`. Otherwise NULL. */
    const char *local_source;

    /*
     * Do not write to `local_volume`, but serve it as the source of a clone that runs on
     * another node. Cannot be combined with `local_source`.
     */
    bool local_lends;

    /*
     * Accept several fills. `local_volume` is then a directory that contains one volume for
     * each fill, named after the fill's ID. Cannot be combined with `local_source`,
     * `local_lends` or `local_fill`.
     */
    bool local_many;

    /*
     * The ID of the only fill to accept for `local_volume`. NULL accepts the first one. Without
     * `local_volume`, the agent accepts only an export with this ID from a reader pod.
     */
    const char *local_fill;

    /* The number of threads that write to volumes. Each runs many fills. The default is 2. */
    unsigned writers;

    /* How many fills may run at once, from 1 to 64 (the default). Others are queued. */
    unsigned fills_max;

    /* The total download rate, which is divided evenly among the fills. 0 means no limit. */
    uint64_t bytes_per_s;

    /*
     * A NULL-terminated list of networks, in CIDR notation, that are exempt from `deny` and
     * from the built-in address restrictions. May be NULL.
     */
    const char *const *allow;

    /*
     * A NULL-terminated list of networks, in CIDR notation, to which a source's host name must
     * not resolve. May be NULL. The node's own addresses and loopback, link-local, multicast
     * and cloud metadata addresses are denied even if they are not listed.
     */
    const char *const *deny;

    /* How long dc_agent_stop() waits for CSI drivers. The default is 20 seconds. */
    uint32_t stop_ms;

    /*
     * The buffer memory for each fill, in bytes. For the default, see `memory_bytes` in struct
     * dc_fill_spec.
     */
    uint64_t fill_memory;

    /*
     * With `local_volume`, the place where the container runtime has unpacked the container
     * image to import. This is a directory, or a Unix socket that passes the directory's file
     * descriptor. If NULL, the agent downloads the image.
     */
    const char *local_image;

    /*
     * Fail the agent's start, or the fill, if any protection of the sandbox is unavailable. By
     * default, an agent that cannot start the sandboxed process or use seccomp leaves its work
     * to worker pods, and only logs other missing protections. Requires `confined_program`.
     */
    bool confinement_required;

    /*
     * The path of a `decant` or `decant-node` program of the same version as this library. The
     * agent runs it to read and parse each source in a sandboxed process, which can access only
     * that source and its volume. Required unless `confinement_off`, `local_volume` or
     * `local_fill` is set.
     */
    const char *confined_program;

    /*
     * The limit on connections for all downloads and pushed exports together, from 1 to 4096.
     * The default is 256.
     */
    uint64_t connections;

    /*
     * Parse the sources of all users in your own process, with its privileges. Cannot be
     * combined with `confined_program`.
     */
    bool confinement_off;
};

/*
 * The exported form of dc_agent_start(), for language bindings. `config_size` is the size of
 * the struct as the caller knows it (see decant/api.h).
 */
DC_API int dc_agent_start_sized(const struct dc_agent_config *config, size_t config_size,
                                struct dc_agent **ret, struct dc_err *err);

/*
 * Starts an agent. The agent recovers the fills that an earlier run recorded in `state_dir`,
 * and then serves requests on its own threads.
 *
 * Returns 0 and stores the agent in `*ret`; free it with dc_agent_stop(). On failure, returns
 * -1 and sets `*err`. The call can then be repeated, for example until the certificate in
 * `tls_dir` exists. The errors include:
 *
 *    DC_BAD_INPUT    a member of `config` is invalid
 *    DC_BUSY         another agent is using `state_dir`
 *    DC_UNSUPPORTED  the program was built for another minor version of the library
 *
 * Call this function and dc_agent_stop() from the same thread.
 */
static inline int dc_agent_start(const struct dc_agent_config *config, struct dc_agent **ret,
                                 struct dc_err *err)
{
    return dc_agent_start_sized(config, sizeof *config, ret, err);
}

/*
 * Returns the TCP port of the agent's gRPC service. Can be called from any thread, until
 * dc_agent_stop() is called.
 */
DC_API int dc_agent_port(const struct dc_agent *agent);

/*
 * Returns the port of the metrics and health endpoints, or 0 if `http_endpoint` was not set.
 * Can be called from any thread, until dc_agent_stop() is called.
 */
DC_API int dc_agent_http_port(const struct dc_agent *agent);

/*
 * Returns true once the single fill of an agent with a `local_volume` has been released, which
 * means that the process can exit. Can be called from any thread.
 */
DC_API bool dc_agent_over(const struct dc_agent *agent);

/*
 * Stops and frees an agent. The agent stops accepting requests, ends all fills with their
 * journals saved, and detaches their volumes. `agent` may be NULL.
 *
 * Returns true on success. Returns false if a CSI driver did not respond within `stop_ms`. A
 * thread is then still waiting for the driver, and the agent is not freed. Either call this
 * function again or leave with _exit(2); the next agent finds the attached volumes in the
 * journal.
 *
 * Blocks the caller. Call it from the thread that started the agent.
 */
DC_API bool dc_agent_stop(struct dc_agent *agent);

DC_API_END
