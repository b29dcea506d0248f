// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/other_installation.c - reads the cluster-wide Lease, and checks whether its
 * holder is still installed.
 *
 * The Lease is missing if only versions up to 0.6.0 have run, or if somebody has deleted it.
 * The installation with the oldest leader election Lease then serves the cluster.
 */
#include "runtime/process/other_installation.h"

#include <string.h>

#include "base/system/required_memory.h"
#include "kube/object.h"
#include "runtime/names.h"

#define TIMEOUT_MS 5000

static void finish(struct dc_installation_search *s, const char *other,
                   const struct dc_err *err)
{
    json_t *candidates = dc_steal(s->candidates); /* Contains `other`. */

    s->done(s, other, err);
    json_decref(candidates);
}

static void send_request(struct dc_installation_search *s, struct dc_kube_request r,
                         dc_kube_done_fn *done)
{
    struct dc_err err = {0};

    r.timeout_ms = TIMEOUT_MS;
    if (dc_kube_start(s->kube, &r, done, s, &s->call, &err) != 0)
        finish(s, NULL, &err);
}

static void add_candidate(struct dc_installation_search *s, const char *ns)
{
    if (dc_kube_is_name(ns) && strcmp(ns, s->ns) != 0)
        (void)json_array_append_new(s->candidates, json_string(ns));
}

static const char *get_candidate(const struct dc_installation_search *s)
{
    return json_string_value(json_array_get(s->candidates, 0));
}

static void check_next_candidate(struct dc_installation_search *s);

static void on_account(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_installation_search *s = arg;

    s->call = NULL;
    if (reply->answer == DC_KUBE_DONE) {
        finish(s, get_candidate(s), NULL);
    } else if (reply->answer == DC_KUBE_NOT_FOUND) {
        (void)json_array_remove(s->candidates, 0);
        check_next_candidate(s);
    } else {
        finish(s, NULL, &reply->err);
    }
}

static void check_next_candidate(struct dc_installation_search *s)
{
    const struct dc_kube_ref account = {DC_KUBE_SERVICEACCOUNT, get_candidate(s), DC_CONTROLLER,
                                        NULL};

    if (account.ns)
        send_request(s, (struct dc_kube_request){.verb = DC_KUBE_GET, .ref = account},
                     on_account);
    else
        finish(s, NULL, NULL);
}

static void on_election_leases(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_installation_search *s = arg;
    const json_t *leases = json_object_get(reply->body, "items"), *lease;
    const json_t *ours = dc_json_find(leases, "metadata.namespace", s->ns);
    size_t i;

    s->call = NULL;
    if (reply->answer != DC_KUBE_DONE) {
        finish(s, NULL, &reply->err);
        return;
    }
    json_array_foreach (leases, i, lease)
        if (!ours || dc_json_compare_creation(lease, ours) < 0)
            add_candidate(s, dc_namespace(lease));
    check_next_candidate(s);
}

static void on_cluster_lease(void *arg, const struct dc_kube_reply *reply)
{
    const struct dc_kube_request list = {.verb = DC_KUBE_LIST,
                                         .ref.kind = DC_KUBE_LEASE,
                                         .field_selector = "metadata.name=" DC_CONTROLLER};
    struct dc_installation_search *s = arg;

    s->call = NULL;
    if (reply->answer == DC_KUBE_DONE) {
        add_candidate(s, dc_json_text_or_empty(reply->body, "spec.holderIdentity"));
        check_next_candidate(s);
    } else if (reply->answer == DC_KUBE_NOT_FOUND) {
        send_request(s, list, on_election_leases);
    } else {
        finish(s, NULL, &reply->err);
    }
}

void dc_find_other_installation(struct dc_installation_search *s)
{
    const struct dc_kube_request get = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_LEASE, DC_CLUSTER_LEASE_NS, DC_CLUSTER_LEASE_NAME, NULL}};

    if (s->candidates)
        return;
    s->candidates = dc_xcheck(json_array());
    send_request(s, get, on_cluster_lease);
}

void dc_cancel_installation_search(struct dc_installation_search *s)
{
    dc_kube_cancel(dc_steal(s->call));
    json_decref(dc_steal(s->candidates));
}
