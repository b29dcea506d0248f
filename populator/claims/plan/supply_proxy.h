// SPDX-License-Identifier: Apache-2.0
/*
 * plan/supply_proxy.h - decides when a proxy PVC passes its PV to the temporary PVC, and when
 * it is deleted. See observe/proxy_pvc.h.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/volume/permit.h"

struct dc_proxy_facts {
    /* The temporary PVC that the proxy was created for. */
    enum {
        DC_REQUESTER_UNKNOWN,
        DC_REQUESTER_GONE,
        DC_REQUESTER_WAITS,
        DC_REQUESTER_SERVED
    } requester;
    /*
     * Users can edit and copy a proxy PVC (invariant I11). Its PV is used only if the PVC has
     * the expected namespace, name and spec, and still has the annotation that prevents
     * binding.
     */
    bool in_expected_place, has_expected_spec, is_unbindable;
    /* The PV whose claimRef is the proxy. */
    enum {
        DC_PROXY_VOLUME_UNKNOWN,
        DC_PROXY_VOLUME_NONE,
        DC_PROXY_VOLUME_NEW,
        DC_PROXY_VOLUME_RELEASED,
        DC_PROXY_VOLUME_FOREIGN
    } volume;
    bool volume_is_kept;
    /* Kubernetes would retain the PV, although no other PV can use its storage. */
    bool retains_private_storage;
    /*
     * Another PV may use the same directory, because the StorageClass has one per namespace or
     * names it after the PVC.
     */
    bool may_share_storage;
    bool provisioning_has_failed;
    bool has_finalizer, deleting;
    uint64_t deleted_for_ms;
    /* A PV that arrives after the proxy's deletion would be retained, and never be freed. */
    bool retains_volume;
    uint64_t age_ms;
};

enum dc_proxy_step {
    DC_PROXY_REST,
    DC_PROXY_AWAIT_VOLUME,
    DC_PROXY_MOVE_VOLUME,
    DC_PROXY_KEEP_VOLUME,
    DC_PROXY_DROP_FINALIZER,
    /* Let Kubernetes delete a PV that has arrived after its requester was gone. */
    DC_PROXY_FREE_VOLUME,
    DC_PROXY_DELETE,
};

enum dc_proxy_step dc_plan_proxy(const struct dc_proxy_facts *f);

/* Whether the proxy PVC is unmodified, and its temporary PVC is still waiting for a PV. */
bool dc_proxy_is_valid(const struct dc_proxy_facts *f);

/* Returns whether the proxy's PV, which has this UID, may be written, bound or deleted. */
struct dc_permit dc_judge_proxy_volume(const struct dc_proxy_facts *f, const char *uid);
