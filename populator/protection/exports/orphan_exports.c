// SPDX-License-Identifier: Apache-2.0
/* exports/orphan_exports.c - see orphan_exports.h. */
#include "exports/orphan_exports.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "decant/log.h"
#include "exports/serve.h"

#define LIST_MS 10000u

struct dc_ex_orphan_search {
    struct dc_ex_control *control;
    struct dc_agent_call *call;
    char node[256];
    struct dc_ex_orphan_search *next;
};

/* id: how agents know it, from the UID on. Behind a dot is which of several volumes it is. */
static bool is_wanted(const struct dc_ex_orphan_search *s, const char *id)
{
    size_t len = strcspn(id, ".");
    char uid[DC_UID_SIZE];

    (void)snprintf(uid, sizeof uid, "%.*s", (int)len, id);
    const json_t *export = dc_kube_cache_by_uid(s->control->context.exports, uid);
    const json_t *server = json_array_get(dc_json_at(export, "status.servers"),
                                          id[len] ? strtoul(id + len + 1, NULL, 10) : 0);

    return export && !dc_json_is_deleting(export) && dc_json_text_is(server, "node", s->node) &&
           !dc_json_str(server, "worker");
}

static void on_list(void *arg, const ProtobufCMessage *msg)
{
    const Decant__V1alpha1__ListFillsResponse *list =
        (const Decant__V1alpha1__ListFillsResponse *)msg;
    const struct dc_ex_orphan_search *s = arg;
    const size_t prefix = strlen(DC_EXPORT_ID_PREFIX);

    for (size_t i = 0; i < list->n_fills; i++) {
        const char *id = list->fills[i]->fill_id;

        if (strncmp(id, DC_EXPORT_ID_PREFIX, prefix) != 0 || is_wanted(s, id + prefix))
            continue;
        dc_log(DC_LOG_INFO, "exports", "ending an export that nobody wants any more",
               {"export", id + prefix}, {"node", s->node});
        dc_ex_drop(s->control, s->node, id, list->fills[i]->generation);
    }
}

static void on_done(void *arg, const struct dc_err *err)
{
    struct dc_ex_orphan_search *s = arg, **at = &s->control->searches;

    if (err->kind != DC_OK)
        dc_log_err(DC_LOG_WARN, "exports", "an agent did not list its exports", err,
                   (const struct dc_field[]){{"node", s->node}, {NULL, NULL}});
    while (*at != s)
        at = &(*at)->next;
    *at = s->next;
    free(s);
}

void dc_ex_orphans_find(struct dc_ex_control *c, const struct dc_agent_pod *agent)
{
    Decant__V1alpha1__ListFillsRequest req = DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    struct dc_ex_orphan_search *s = calloc(1, sizeof *s);
    const struct dc_agent_events events = {.message = on_list, .done = on_done, .arg = s};
    struct dc_err err = {0};

    if (!s)
        return;
    s->control = c;
    (void)snprintf(s->node, sizeof s->node, "%s", agent->node);
    s->next = c->searches;
    c->searches = s;
    if (dc_agents_call(c->agents, agent, "ListFills", &req.base, LIST_MS, &events, &s->call,
                       &err) != 0)
        on_done(s, &err);
}

void dc_ex_orphans_abandon(struct dc_ex_control *c)
{
    while (c->searches) {
        struct dc_ex_orphan_search *s = c->searches;

        c->searches = s->next;
        (void)dc_agent_cancel(s->call);
        free(s);
    }
}
