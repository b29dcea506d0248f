// SPDX-License-Identifier: Apache-2.0
/*
 * observe/proxy_pvc.h - the PVC for which a volume is provisioned in place of a temporary
 * PVC.
 *
 * Some StorageClasses derive a directory or a key from the PVC's namespace or name. The
 * temporary PVC (the requester) is then not provisioned itself. A proxy PVC is, in the user's
 * namespace or under a name that no other attempt has, and claims/upkeep/proxy_pvcs.c moves its
 * volume to the requester.
 *
 * The proxy has the annotations of shared/volumes/new_pv_binding.h, so Kubernetes never binds
 * it and no pod can use it.
 */
#pragma once
#include "observe/observation.h"
#include "plan/supply_proxy.h"
#include "runtime/frame/reconciler.h"

struct dc_proxy_request {
    const char *ns;
    /* The PVC or snapshot in ns from which the volume is provisioned, or NULL. */
    const json_t *origin;
    bool has_unique_name;
};

/*
 * Annotates a new temporary PVC so that its PV is provisioned through a proxy. Returns false if
 * the request has no namespace, or has an origin while the PVC has no dataSource.
 */
bool dc_request_proxy(json_t *requester, const struct dc_proxy_request *request);

/*
 * Whether a PVC has the name, and the label or finalizer, of a proxy PVC. Users can forge
 * these.
 */
bool dc_is_proxy_pvc(const json_t *claim);

struct dc_obs_proxy dc_find_proxy(struct dc_view *view, const struct dc_observer *observer,
                                  const json_t *requester);
void dc_create_proxy_for(struct dc_view *view, const json_t *requester, const char *owner_uid,
                         struct dc_outcome *out);

/* Observes the proxy PVC, if the volume is provisioned through one, in s->observed.proxy. */
void dc_observe_proxy(struct dc_view *view, struct dc_observation *s);
void dc_create_proxy(struct dc_view *view, const struct dc_observation *s,
                     struct dc_outcome *out);

struct dc_proxy_observation {
    struct dc_proxy_facts facts;
    const json_t *requester, *volume;
};

struct dc_proxy_observation dc_inspect_proxy(struct dc_view *view,
                                             const struct dc_observer *observer,
                                             const json_t *proxy);
