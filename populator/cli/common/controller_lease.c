// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/controller_lease.c - uses the leader election Lease to see if a controller runs.
 */
#include "cli/common/controller_lease.h"

#include "base/time/clock.h"

/* Tolerated clock skew between this computer and the cluster. */
#define SKEW_MS 5000

int64_t cli_lease_stale_ms(const json_t *lease, int64_t now_ms)
{
    int64_t renewed_ms, duration_ms = dc_json_int(lease, "spec.leaseDurationSeconds") * 1000;

    if (!dc_json_text_or_empty(lease, "spec.holderIdentity")[0] ||
        !dc_clock_parse(dc_json_text_or_empty(lease, "spec.renewTime"), &renewed_ms))
        return now_ms;
    return now_ms - renewed_ms - duration_ms - SKEW_MS;
}

void cli_find_controller_lease(struct cli_session *s, struct cli_api_call *ret)
{
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_LEASE,
                                         .field_selector = "metadata.name=decant-controller"};
    const int64_t now_ms = dc_clock_wall_ms();
    dc_autojson json_t *leases = NULL;
    json_t *lease, *newest = NULL;
    size_t i;

    *ret = (struct cli_api_call){0};
    ret->answer = cli_list(s, &list, &leases, &ret->err);
    json_array_foreach (leases, i, lease)
        if (!newest || cli_lease_stale_ms(lease, now_ms) < cli_lease_stale_ms(newest, now_ms))
            newest = lease;
    ret->body = json_incref(newest);
    if (ret->answer == DC_KUBE_DONE && !newest)
        ret->answer = DC_KUBE_NOT_FOUND;
}

bool cli_is_controller_stopped(const struct cli_api_call *lease, int64_t now_ms)
{
    return lease->answer == DC_KUBE_NOT_FOUND ||
           (lease->body && cli_lease_stale_ms(lease->body, now_ms) >= 0);
}
