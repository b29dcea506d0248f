// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/guests.c - serves exec, freeze and unfreeze requests, and applies them to
 * volumes.
 */
#include "sim/neighbours/guests.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "sim/neighbours/neighbours.h"

#define THAW_MS 100

static struct sim_guest guests[8];
static size_t n_guests;

struct sim_guest *sim_add_guest(const char *name, const json_t *claim)
{
    sim_require(n_guests < DC_LEN(guests), "too many guests");
    guests[n_guests] = (struct sim_guest){.name = name, .claim = claim, .freeze_ms = 200};
    sim_set_content(claim, SIM_WRITING);
    return &guests[n_guests++];
}

struct sim_guest *sim_guest_at(size_t i)
{
    return i < n_guests ? &guests[i] : NULL;
}

static void set_frozen(struct sim_guest *g, bool frozen)
{
    if (g->frozen == frozen)
        return;
    sim_note("%s is %s", g->name, frozen ? "frozen" : "thawed");
    g->frozen = frozen;
    g->freezes += frozen;
    if (frozen)
        g->frozen_at_ms = sim_now();
    else
        g->longest_ms = DC_MAX(g->longest_ms, sim_now() - g->frozen_at_ms);
    if (sim_latest(g->claim))
        sim_set_content(sim_latest(g->claim), frozen ? SIM_SETTLED : SIM_WRITING);
}

static void end_freeze(void *arg)
{
    struct sim_guest *g = arg;

    g->freezing--;
    set_frozen(g, true);
}

static struct sim_reply run_command(struct sim_guest *g, const json_t *command)
{
    const bool is_freeze = strcmp(json_string_value(json_array_get(command, 0)), "freeze") == 0;
    const bool works = is_freeze
                           ? !g->frozen && !g->cannot_freeze
                           : (g->frozen || g->thaws_blindly) && sim_now() >= g->jammed_until_ms;

    if (works && is_freeze) {
        g->freezing++;
        (void)sim_after(g->freeze_ms, end_freeze, g);
    } else if (works) {
        set_frozen(g, false);
    }
    return (struct sim_reply){.status = 200,
                              .body = works ? sim_yaml("{exitCode: 0, output: ''}")
                                            : sim_yaml("{exitCode: 1, output: it failed}"),
                              .delay_ms = works && is_freeze ? g->freeze_ms + 1 : THAW_MS};
}

static void thaw_by_timer(void *arg)
{
    set_frozen(arg, false);
}

/*
 * virt-launcher stops its timer on any request to thaw, even a failed one. Both calls are
 * idempotent.
 */
static struct sim_reply call_guest_agent(struct sim_guest *g, bool is_freeze,
                                         const json_t *body)
{
    if (is_freeze ? g->cannot_freeze : sim_now() < g->jammed_until_ms) {
        if (!is_freeze)
            sim_cancel(g->timer);
        return sim_refusal(500, "InternalError", "the guest agent reports an error");
    }
    sim_cancel(g->timer);
    if (is_freeze)
        g->timer = sim_after(
            strtoull(dc_json_text_or_empty(body, "unfreezeTimeout"), NULL, 10) * SIM_SECOND,
            thaw_by_timer, g);
    set_frozen(g, is_freeze);
    return (struct sim_reply){.status = 200, .delay_ms = THAW_MS};
}

static bool serve_guest(const struct sim_request *r, struct sim_reply *ret)
{
    for (struct sim_guest *g = guests; r->subresource && g < guests + n_guests; g++) {
        if (strcmp(g->name, r->name) != 0)
            continue;
        if (r->kind == DC_KUBE_RUNNINGMACHINE)
            *ret = call_guest_agent(g, strcmp(r->subresource, "freeze") == 0, r->body);
        else if (strcmp(r->subresource, "exec") == 0)
            *ret = run_command(g, json_object_get(r->body, "command"));
        else
            continue;
        return true;
    }
    return false;
}

static void forget_guests(void)
{
    n_guests = 0;
}

const struct sim_neighbour sim_guests = {
    .name = "guests", .serve = serve_guest, .begin = forget_guests};
