// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/locate_agent.c - decides which agent receives an upload. The JSON fields are defined
 * in deploy/crds/uploads.yaml.
 */
#include "gateway/locate_agent.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "base/time/clock.h"

/*
 * While a client waits for its agent, the agent is asked and the Upload is read at intervals
 * that grow with the wait, so that polling adds only this fraction to it.
 */
#define POLL_DIVISOR           16u
#define RETRY_MIN_MS           10u
#define RETRY_MAX_MS           200u
#define STATUS_INTERVAL_MIN_MS 50u
#define STATUS_INTERVAL_MAX_MS 1000u

static uint64_t choose_interval_ms(const struct dc_gw_locator *l, uint64_t least, uint64_t most)
{
    return DC_MIN(DC_MAX(l->paused_ms / POLL_DIVISOR, least), most);
}

void dc_gw_locator_init(struct dc_gw_locator *l, const struct dc_gw_upload_ref *wanted)
{
    bool named = wanted->location.node[0];

    *l = (struct dc_gw_locator){.wanted = *wanted,
                                .where = named ? DC_GW_QUERY_ONE_AGENT : DC_GW_QUERY_ALL_AGENTS,
                                .location = wanted->location,
                                .outdated = !named};
}

static int fail_moved(struct dc_gw_locator *l, const json_t *upload, struct dc_err *err)
{
    const char *secret = dc_json_text_or_empty(upload, "status.tokenSecret");

    l->moved = true;
    return dc_fail(err, DC_DENIED, 0,
                   "Upload %s has moved to node %s, but this token is for node %s: read the "
                   "new token from key token of Secret %s (status.tokenSecret of the Upload), "
                   "then send from the byte that HEAD reports",
                   l->wanted.upload, dc_json_text_or_empty(upload, "status.node"),
                   l->wanted.location.node, secret);
}

/*
 * Updates the location from the Upload's status. A token that specifies a node is valid only
 * there.
 */
static int update_location(struct dc_gw_locator *l, const json_t *upload, struct dc_err *err)
{
    const char *node = dc_json_text_or_empty(upload, "status.node");
    int64_t capacity = dc_json_int(upload, "status.capacity");
    bool bound = l->wanted.location.node[0];

    if (bound && strcmp(node, l->wanted.location.node) != 0)
        return node[0] && dc_json_has_condition(upload, "Ready") ? fail_moved(l, upload, err)
                                                                 : 0;
    l->where = node[0] ? DC_GW_QUERY_ONE_AGENT : DC_GW_QUERY_NO_AGENT;
    l->location.capacity = capacity > 0 ? (uint64_t)capacity : 0;
    (void)snprintf(l->location.node, sizeof l->location.node, "%s", node);
    (void)snprintf(l->location.agent, sizeof l->location.agent, "%s",
                   dc_json_text_or_empty(upload, "status.agent"));
    (void)snprintf(l->location.agent_name, sizeof l->location.agent_name, "%s",
                   dc_json_text_or_empty(upload, "status.agentName"));
    return 0;
}

/* Reads the Upload again. Keeps the old location if the API server does not respond. */
static int read_upload(struct dc_gw_locator *l, struct dc_err *err)
{
    dc_autojson json_t *upload = NULL;
    const struct dc_gw_objects *objects = l->wanted.objects;
    struct dc_err why = {0};

    l->status_read_ns = dc_clock_ns();
    l->outdated = false;
    if (objects->get(objects->arg, DC_GW_KIND_UPLOAD, l->wanted.upload, &upload, &why) == 0)
        return update_location(l, upload, err);
    if (why.kind == DC_NOT_FOUND && !l->wanted.fill_id[0])
        l->where = DC_GW_QUERY_NO_AGENT;
    return 0;
}

int dc_gw_locate(struct dc_gw_locator *l, struct dc_gw_agent **ret,
                 Decant__V1alpha1__UploadState **ret_state, struct dc_err *err)
{
    const struct dc_gw_upload_ref *w = &l->wanted;
    const uint64_t interval_ns =
        choose_interval_ms(l, STATUS_INTERVAL_MIN_MS, STATUS_INTERVAL_MAX_MS) * DC_NS_PER_MS;
    const bool due = l->status_read_ns == 0 || dc_clock_ns() - l->status_read_ns >= interval_ns;

    if (l->outdated && due && w->objects && read_upload(l, err) != 0)
        return -1;
    int rc = l->where == DC_GW_QUERY_NO_AGENT
                 ? dc_fail(err, DC_NOT_FOUND, 0,
                           "no PVC is waiting for Upload %s; check the status of the Upload",
                           w->upload)
                 : dc_gw_agents_find(w->agents,
                                     l->where == DC_GW_QUERY_ONE_AGENT ? &l->location : NULL,
                                     w->upload, w->fill_id, ret, ret_state, err);
    l->outdated = rc != 0;
    return rc;
}

void dc_gw_locator_pause(struct dc_gw_locator *l)
{
    const uint64_t ms = choose_interval_ms(l, RETRY_MIN_MS, RETRY_MAX_MS);

    l->paused_ms += ms;
    (void)poll(NULL, 0, (int)ms);
}
