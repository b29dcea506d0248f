// SPDX-License-Identifier: Apache-2.0
/* cli/transfer/download_renewal.c - raises the ttlDuration of the command's own export. */
#include "cli/transfer/download_renewal.h"

#include <inttypes.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "cli/common/wait.h"
#include "kube/object.h"

/* How long the export outlives a renewal. This is also the default of spec.ttlDuration. */
#define LIFETIME_S         7200
#define INTERVAL_S         600
#define REQUEST_TIMEOUT_MS 15000u
/* 20 Mbit/s. */
#define SLOW_LINK_BYTES_PER_S 2500000u

static int64_t get_now(void)
{
    return dc_clock_wall_ms() / 1000;
}

/* The UID protects another export that has taken the name. */
static json_t *make_patch(const json_t *export, int64_t expires_s)
{
    const int64_t ttl_s = expires_s - dc_time_s(export, "metadata.creationTimestamp");

    return json_pack("{s{ss} s{so}}", "metadata", "uid", dc_uid(export), "spec", "ttlDuration",
                     json_sprintf("%" PRId64 "m", (DC_MAX(ttl_s, LIFETIME_S) + 59) / 60));
}

static struct dc_kube_request make_request(const json_t *export, const json_t *patch)
{
    return (struct dc_kube_request){
        .verb = DC_KUBE_MERGE_PATCH,
        .ref = {DC_KUBE_VOLUMEEXPORT, dc_namespace(export), dc_name(export), NULL},
        .body = patch,
        .timeout_ms = REQUEST_TIMEOUT_MS};
}

static void warn_of_expiry(const struct cli_renewal *r, const json_t *export, const char *why)
{
    char time[DC_RFC3339_SIZE];

    dc_clock_rfc3339(r->expires_s * 1000, false, time);
    cli_notify(r->session, "warning: VolumeExport %s expires at %s, and cannot be extended: %s",
               dc_name(export), time, why);
}

/* --- Renewing --- */

/* After failures, the attempts get more frequent as the expiry approaches. */
static void schedule_renewal(struct cli_renewal *r)
{
    const int64_t delay_s = DC_MIN((r->expires_s - get_now()) / 2, INTERVAL_S);

    dc_loop_timer_arm(r->session->loop, &r->timer, (uint64_t)DC_MAX(delay_s, 1) * 1000);
}

static void on_response(void *arg, const struct dc_kube_reply *reply)
{
    struct cli_renewal *r = arg;

    r->call = NULL;
    if (reply->answer == DC_KUBE_DONE) {
        r->expires_s = r->requested_s;
    } else if (reply->answer != DC_KUBE_UNKNOWN) {
        warn_of_expiry(r, r->export, reply->err.msg);
        cli_renewal_stop(r);
        return;
    }
    schedule_renewal(r);
}

static void renew(struct dc_loop_timer *timer)
{
    struct cli_renewal *r = dc_container_of(timer, struct cli_renewal, timer);
    struct dc_err ignored = {0}; /* The next attempt may succeed. */

    r->requested_s = get_now() + LIFETIME_S;
    dc_autojson json_t *patch = make_patch(r->export, r->requested_s);
    const struct dc_kube_request request = make_request(r->export, patch);

    if (r->requested_s < r->expires_s + INTERVAL_S / 2 || !patch ||
        dc_kube_start(r->session->kube, &request, on_response, r, &r->call, &ignored) != 0)
        schedule_renewal(r);
}

void cli_renewal_start(struct cli_renewal *r, struct cli_session *s, json_t *export)
{
    if (!dc_json_annotation(export, CLI_ANNOTATION_RENEWABLE))
        return;
    *r = (struct cli_renewal){
        .session = s,
        .export = json_incref(export),
        .expires_s = DC_MAX(dc_time_s(export, "status.ttlExpirationTime"),
                            dc_time_s(export, "metadata.creationTimestamp") + LIFETIME_S),
        .timer.fire = renew};
    renew(&r->timer);
}

void cli_renewal_stop(struct cli_renewal *r)
{
    if (r->timer.armed)
        dc_loop_timer_disarm(r->session->loop, &r->timer);
    dc_kube_cancel(dc_steal(r->call));
    json_decref(dc_steal(r->export));
}

bool cli_renewal_outdates_status(const struct cli_renewal *r, const json_t *export)
{
    return r->export &&
           DC_MAX(r->expires_s, r->requested_s) > dc_time_s(export, "status.ttlExpirationTime");
}

/* --- Handing the export over --- */

/* The marker is removed, so that no later download extends a link that others have. */
int64_t cli_renewal_hand_over(struct cli_renewal *r, uint64_t bytes)
{
    const int64_t expires_s = get_now() + LIFETIME_S + (int64_t)(bytes / SLOW_LINK_BYTES_PER_S);
    dc_autojson json_t *export = json_incref(r->export), *after = NULL;
    struct dc_err err = {0};

    if (!export)
        return 0;
    cli_renewal_stop(r);
    dc_autojson json_t *patch = make_patch(export, expires_s);
    const struct dc_kube_request request = make_request(export, patch);

    (void)dc_json_put(json_object_get(patch, "metadata"), "annotations",
                      json_pack("{sn}", CLI_ANNOTATION_RENEWABLE));
    if (cli_send_request(r->session, &request, &after, &err) == DC_KUBE_DONE)
        return expires_s;
    warn_of_expiry(r, export, err.msg);
    return 0;
}
