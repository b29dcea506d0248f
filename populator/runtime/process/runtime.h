// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/runtime.h - what all controllers of a process share: the connection to the
 * API server, the Lease, watches, certificates, events and metrics.
 *
 * Everything is on one thread, but for what http.c reads.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/program/opts.h"
#include "decant/err.h"
#include "kube/client.h"
#include "kube/event.h"
#include "net/loop.h"
#include "rpc/rpc_client.h"
#include "runtime/certs/certs.h"
#include "runtime/frame/caches.h"
#include "runtime/process/leader.h"
#include "runtime/process/metrics.h"

struct dc_runtime_config {
    const char *server;            /* the API server's URL                                 */
    const char *ns;                /* where the agents are                                 */
    const char *volumes_ns;        /* the hidden namespace                                 */
    const char *tls_dir;           /* certificates that somebody brings; NULL: see certs.h */
    struct dc_lifetimes lifetimes; /* of those that are made here                          */
    const char *instance;          /* this process, as no other is called                  */
    const char *upload_url;        /* of decant-gateway; NULL: nobody has said             */
    uint64_t lease_s;              /* how long the Lease lasts                             */
    bool release;                  /* --release-claims: see controller.h */
    struct dc_opt_list copy_labels, copy_annotations; /* keys: see new_claim.h */
};

struct dc_runtime {
    const struct dc_runtime_config *config;
    struct dc_loop *loop;
    struct dc_kube *kube;
    struct dc_caches *caches;
    struct dc_kube_events *events;
    struct dc_runtime_metrics *metrics;
    struct dc_leader leader;
    struct dc_certs *certs; /* NULL: tls_dir has them */
    struct dc_rpc_identity *identity;
    char *edge_names;          /* of decant-gateway, in its certificate */
    struct dc_loop_timer trim; /* of the heap */
    bool settled;              /* the pages that only the start needed are given back */
    bool unreleased;           /* --release-claims: DataVolumes still have our finalizer */
    json_t *unused_spares; /* by UID: those that the cache may delete; the populator owns it */
    _Atomic bool ending;   /* asked to */
    struct dc_err end;     /* why the loop was stopped; DC_OK: it was asked to */
};

/* config and kube are borrowed. Work begins when the loop runs. */
int dc_runtime_new(const struct dc_runtime_config *config, struct dc_loop *loop,
                   struct dc_kube *kube, struct dc_runtime **ret, struct dc_err *err);
/* Give the lease back and stop the loop, which stops soon in any case. */
void dc_runtime_resign(struct dc_runtime *rt);
/* 0: asked to end; else *err says what ended it. After the loop has stopped. */
int dc_runtime_why(const struct dc_runtime *rt, struct dc_err *err);
/* After its controllers, when the loop does not run any more. NULL is allowed. */
void dc_runtime_free(struct dc_runtime *rt);

/* --- For controllers --- */

/* Only who leads may change anything. */
bool dc_runtime_leads(const struct dc_runtime *rt);
/* Nobody can go on: end the process with this error, so that the next one begins without what it knew. */
void dc_runtime_fail(struct dc_runtime *rt, const struct dc_err *err);
/* For calls to agents. */
struct dc_rpc_tls dc_runtime_tls(const struct dc_runtime *rt);
