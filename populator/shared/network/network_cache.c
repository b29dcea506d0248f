// SPDX-License-Identifier: Apache-2.0
/* shared/network/network_cache.c - one watch and one index for each kind of record. */
#include "shared/network/network_cache.h"

#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "decant/log.h"
#include "kube/object.h"
#include "kube/watch.h"
#include "runtime/containers/map.h"
#include "shared/network/network_records.h"

#define WARM 16 /* Parsed records of each kind. The others are stored as text. */

/* The first one decides whether the others are needed. */
static const enum dc_kube_kind watched[] = {
    DC_KUBE_NETWORKPOLICY, DC_KUBE_POD,       DC_KUBE_SERVICE,    DC_KUBE_ENDPOINTSLICE,
    DC_KUBE_NODE,          DC_KUBE_NAMESPACE, DC_KUBE_SERVICECIDR};

/* Maps the hash of one key to one record. */
struct row {
    struct dc_map_link link; /* Must be the first member. */
    char uid[];
};

struct table {
    struct dc_kube_watch *watch;
    struct dc_map rows;
    bool has_new_blocks;
    bool is_denied; /* RBAC has denied the latest attempt to load it. */
};

struct dc_network_cache {
    const struct dc_runtime *rt;
    struct table tables[DC_KUBE_KINDS];
    struct dc_cluster_network cluster;
};

/* --- Indexes --- */

static void add_row(struct table *t, const char *key, const char *uid)
{
    struct row *row = dc_xmalloc(sizeof *row + strlen(uid) + 1);

    memcpy(row->uid, uid, strlen(uid) + 1);
    dc_map_add(&t->rows, &row->link, dc_hash_text(key));
}

static void remove_row(struct table *t, const char *key, const char *uid)
{
    const uint64_t hash = dc_hash_text(key);
    struct dc_map_link *at = dc_map_find(&t->rows, NULL, hash);

    while (at && strcmp(((struct row *)at)->uid, uid) != 0)
        at = dc_map_find(&t->rows, at, hash);
    if (at)
        dc_map_remove(&t->rows, at);
    free(at);
}

static void on_changed(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct table *t = arg;
    const json_t *old_keys = json_object_get(old, "keys"), *keys = json_object_get(now, "keys");
    const json_t *old_blocks = json_object_get(old, "cidrs"),
                 *blocks = json_object_get(now, "cidrs"), *key;
    size_t i;

    (void)change;
    t->has_new_blocks |= old_blocks != blocks && !json_equal(old_blocks, blocks);
    if (json_equal(old_keys, keys))
        return;
    json_array_foreach (old_keys, i, key)
        remove_row(t, json_string_value(key), dc_uid(old));
    json_array_foreach (keys, i, key)
        add_row(t, json_string_value(key), dc_uid(now));
}

static json_t *find_records(void *arg, enum dc_kube_kind kind, const char *key)
{
    const struct table *t = &((struct dc_network_cache *)arg)->tables[kind];
    const uint64_t hash = dc_hash_text(key);
    dc_autojson json_t *records = json_array();

    for (struct dc_map_link *at = NULL; (at = dc_map_find(&t->rows, at, hash));) {
        json_t *record =
            dc_kube_cache_by_uid(dc_kube_watch_cache(t->watch), ((struct row *)at)->uid);

        if (!record)
            return NULL;
        if (dc_json_strings_contain(json_object_get(record, "keys"), key))
            json_array_append(records, record);
    }
    return dc_steal(records);
}

static void add_blocks(const json_t *record, struct dc_cidr_list *list)
{
    const json_t *cidrs = json_object_get(record, "cidrs"), *text;
    size_t i;

    list->items =
        dc_xreallocarray(list->items, list->n + json_array_size(cidrs), sizeof *list->items);
    json_array_foreach (cidrs, i, text)
        list->n += dc_cidr_parse(json_string_value(text), &list->items[list->n]);
}

static void update_blocks(struct table *t, struct dc_cidr_list *list)
{
    const struct dc_kube_cache *records = dc_kube_watch_cache(t->watch);

    if (!t->has_new_blocks)
        return;
    list->n = 0;
    for (void *it = dc_kube_cache_first(records); it; it = dc_kube_cache_next(records, it))
        add_blocks(dc_kube_cache_object(it), list);
    t->has_new_blocks = false;
}

/* --- Watches --- */

static void on_error(void *arg, const struct dc_err *err)
{
    struct table *t = arg;

    t->is_denied = err->kind == DC_DENIED;
    dc_log_err(DC_LOG_WARN, "control", "a watch failed; retrying", err, NULL);
}

/* A kind that is built in appears only with an upgrade, so it needs no frequent polling. */
static bool is_announced(void *arg)
{
    (void)arg;
    return true;
}

static int start_watch(struct dc_network_cache *c, enum dc_kube_kind kind, struct dc_err *err)
{
    struct table *t = &c->tables[kind];
    const struct dc_kube_watch_spec spec = {.kind = kind,
                                            /* Served as of Kubernetes 1.33. */
                                            .optional = kind == DC_KUBE_SERVICECIDR,
                                            .packed = WARM,
                                            .reader =
                                                dc_get_record_reader(kind, c->rt->config)};
    const struct dc_kube_watch_events events = {
        .changed = on_changed, .on_error = on_error, .is_announced = is_announced, .arg = t};

    return t->watch ? 0 : dc_kube_watch_start(c->rt->kube, &spec, &events, &t->watch, err);
}

static enum dc_network_state report_unsynced(const struct dc_network_cache *c,
                                             enum dc_kube_kind kind, struct dc_err *err)
{
    const char *plural = dc_kube_resource(kind)->plural;

    if (!c->tables[kind].is_denied) {
        (void)dc_fail(err, DC_UNAVAILABLE, 0,
                      "the controller is still loading the cluster's %s, which it needs to "
                      "apply NetworkPolicies",
                      plural);
        return DC_NETWORK_LOADING;
    }
    (void)dc_fail(
        err, DC_UNAVAILABLE, 0,
        "the controller may not list %s, which it needs to apply NetworkPolicies; ask "
        "an administrator to apply Decant's manifests again",
        plural);
    return DC_NETWORK_UNREADABLE;
}

enum dc_network_state dc_network_cache_prepare(struct dc_network_cache *c, struct dc_err *err)
{
    const struct table *policies = &c->tables[DC_KUBE_NETWORKPOLICY];

    if (!dc_kube_watch_synced(policies->watch))
        return report_unsynced(c, DC_KUBE_NETWORKPOLICY, err);
    if (!dc_map_find(&policies->rows, NULL, dc_hash_text(DC_KEY_RESTRICTS)))
        return DC_NETWORK_OPEN;
    for (size_t i = 0; i < DC_LEN(watched); i++)
        if (start_watch(c, watched[i], err) != 0)
            return DC_NETWORK_LOADING;
    for (size_t i = 0; i < DC_LEN(watched); i++)
        if (!dc_kube_watch_synced(c->tables[watched[i]].watch))
            return report_unsynced(c, watched[i], err);
    update_blocks(&c->tables[DC_KUBE_NODE], &c->cluster.pod_blocks);
    update_blocks(&c->tables[DC_KUBE_SERVICECIDR], &c->cluster.service_blocks);
    return DC_NETWORK_RESTRICTED;
}

const struct dc_cluster_network *dc_network_cache_get(const struct dc_network_cache *c)
{
    return &c->cluster;
}

int dc_network_cache_new(const struct dc_runtime *rt, struct dc_network_cache **ret,
                         struct dc_err *err)
{
    dc_autofree struct dc_network_cache *c = dc_xcalloc(1, sizeof *c);

    c->rt = rt;
    c->cluster = (struct dc_cluster_network){
        .find = find_records, .arg = c, .allowed_peers = &rt->config->allowed_peers};
    if (start_watch(c, DC_KUBE_NETWORKPOLICY, err) != 0)
        return -1;
    *ret = dc_steal(c);
    return 0;
}

void dc_network_cache_free(struct dc_network_cache *c)
{
    if (!c)
        return;
    for (struct table *t = c->tables; t < c->tables + DC_LEN(c->tables); t++) {
        dc_kube_watch_stop(t->watch);
        for (struct dc_map_link *at = dc_map_next(&t->rows, NULL), *next; at; at = next) {
            next = dc_map_next(&t->rows, at);
            free(at);
        }
        dc_map_done(&t->rows);
    }
    free(c->cluster.pod_blocks.items);
    free(c->cluster.service_blocks.items);
    free(c);
}
