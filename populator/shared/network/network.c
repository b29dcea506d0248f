// SPDX-License-Identifier: Apache-2.0
/* shared/network/network.c - applies the schedules' exceptions, and counts verdicts. */
#include "shared/network/network.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "bucket/object_url.h"
#include "net/url.h"
#include "runtime/frame/view.h"
#include "shared/volumes/upgrade_exception.h"

struct dc_network {
    struct dc_runtime *rt;
    unsigned users;
    struct dc_network_cache *cache;
    json_t *denied_peers; /* By the UID of a VolumeExport. */
    struct dc_family *checks;
};

static const struct dc_metric checks = {
    .name = "decant_controller_connection_checks_total",
    .help = "Connections of Imports and exports that were checked against NetworkPolicies.",
    .kind = DC_METRIC_COUNTER,
    .labels = {"result"}};

static const char *const verdict_names[] = {[DC_CONNECTION_DENIED] = "denied",
                                            [DC_CONNECTION_UNDECIDED] = "undecided",
                                            [DC_CONNECTION_ALLOWED] = "allowed",
                                            [DC_CONNECTION_EXTERNAL] = "external"};

int dc_network_acquire(struct dc_runtime *rt, struct dc_err *err)
{
    if (rt->network) {
        rt->network->users++;
        return 0;
    }
    dc_autofree struct dc_network *n = dc_xcalloc(1, sizeof *n);

    if (dc_allowed_peers_check(&rt->config->allowed_peers, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &checks, &n->checks, err) != 0 ||
        dc_network_cache_new(rt, &n->cache, err) != 0)
        return -1;
    for (size_t i = 0; i < DC_LEN(verdict_names); i++)
        dc_series_add(dc_series_of(n->checks, verdict_names[i]), 0);
    n->rt = rt;
    n->users = 1;
    n->denied_peers = json_object();
    rt->network = dc_steal(n);
    return 0;
}

void dc_network_release(struct dc_runtime *rt)
{
    if (--rt->network->users > 0)
        return;
    dc_network_cache_free(rt->network->cache);
    json_decref(rt->network->denied_peers);
    free(dc_steal(rt->network));
}

enum dc_network_state dc_network_prepare(struct dc_network *n, struct dc_err *err)
{
    return dc_network_cache_prepare(n->cache, err);
}

const struct dc_cluster_network *dc_network_get(const struct dc_network *n)
{
    return dc_network_cache_get(n->cache);
}

/* --- The exceptions of schedules --- */

static bool has_port(const char *source_url, uint16_t port)
{
    DC_AUTO(dc_url_done) struct dc_url url = {0};
    struct dc_err ignored = {0};
    uint64_t own;

    return dc_starts_with(source_url, "s3+") &&
           dc_url_parse(source_url + strlen("s3+"), &url, &ignored) == 0 &&
           dc_parse_u64(strrchr(url.origin, ':') + 1, &own) && own == port;
}

/* Returns the rest of the job's URL if that is below the export's, or else NULL. */
static const char *find_object_name(const json_t *export, const char *url)
{
    dc_autofree char *stored =
        dc_object_url_resolve(dc_json_text_or_empty(export, "spec.destination.s3.url"));
    char prefix[DC_OBJECT_URL_SIZE];
    struct dc_err ignored = {0};

    if (!stored || dc_prefix_url_normalize(DC_STORE_S3, stored, prefix, &ignored) != 0)
        return NULL;
    size_t len = strcspn(prefix, "?#");

    len -= prefix[len - 1] == '/';
    return strncmp(url, prefix, len) == 0 && url[len] == '/' ? url + len + 1 : NULL;
}

/*
 * Lists the peers that the namespace's schedules may keep reaching at the job's URL, and the
 * schedules that the job tests. A missing item only causes another attempt.
 */
static void find_exceptions(const struct dc_network *n, const struct dc_connection_question *q,
                            json_t *kept_peers, json_t *tested)
{
    DC_AUTO(dc_view_close) struct dc_view view = dc_view_open(n->rt->caches, n->rt->config);
    const json_t *exports = dc_view_in_namespace(&view, DC_KUBE_VOLUMEEXPORT, q->ns), *export;
    const bool is_test = dc_ends_with(q->url, "/" DC_NETWORK_TEST_OBJECT);
    size_t i;

    json_array_foreach (exports, i, export) {
        const char *name = dc_json_str(export, "status.upgradeExceptions.destination")
                               ? find_object_name(export, q->url)
                               : NULL;

        if (name && strcmp(name, DC_NETWORK_TEST_OBJECT) == 0)
            (void)json_array_append_new(tested, json_string(dc_uid(export)));
        else if (name && !is_test && dc_export_get_kept_peer(export))
            (void)json_array_append_new(kept_peers,
                                        json_string(dc_export_get_kept_peer(export)));
    }
}

static void judge_with_exceptions(struct dc_network *n, const struct dc_connection_question *q,
                                  struct dc_connection *connection,
                                  struct dc_connection_judgement *ret)
{
    dc_autojson json_t *kept_peers = json_array(), *tested = json_array();
    const json_t *uid;
    size_t i;

    /* A redirect to another port gets no exception. */
    if (has_port(q->url, q->port))
        find_exceptions(n, q, kept_peers, tested);
    connection->kept_peers = kept_peers;
    dc_judge_connection(dc_network_cache_get(n->cache), connection, ret);
    json_array_foreach (tested, i, uid)
        if (ret->verdict == DC_CONNECTION_DENIED)
            (void)dc_json_put(n->denied_peers, json_string_value(uid), json_string(ret->peer));
}

const char *dc_network_get_denied_peer(const struct dc_runtime *rt, const json_t *export)
{
    return json_string_value(json_object_get(rt->network->denied_peers, dc_uid(export)));
}

/* --- Verdicts --- */

void dc_network_judge(struct dc_network *n, const struct dc_connection_question *question,
                      struct dc_connection_judgement *ret)
{
    struct dc_connection connection = {.ns = question->ns, .port = question->port};
    struct dc_err err = {0};
    const enum dc_network_state state = dc_network_prepare(n, &err);

    *ret = (struct dc_connection_judgement){.verdict = DC_CONNECTION_UNDECIDED};
    if (state == DC_NETWORK_OPEN)
        ret->verdict = DC_CONNECTION_ALLOWED;
    else if (state != DC_NETWORK_RESTRICTED)
        (void)snprintf(ret->message, sizeof ret->message, "%.399s", err.msg);
    else if (dc_cidr_parse(question->address, &connection.address))
        judge_with_exceptions(n, question, &connection, ret);
    dc_series_add(dc_series_of(n->checks, verdict_names[ret->verdict]), 1);
}
