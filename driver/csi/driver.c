// SPDX-License-Identifier: Apache-2.0
/* csi/driver.c - settings of the reference CSI driver, and helpers for its services. */
#include "csi/driver.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "rpc/msg.h"

/* Maximum length of a key prefix or value. See "Topology" in the CSI spec. */
#define TOPOLOGY_TEXT_MAX 63

/* Checks for a valid label value, because topology values become Node labels. */
static bool label_ok(const char *s)
{
    size_t len = strlen(s);

    if (len == 0 || len > TOPOLOGY_TEXT_MAX || !isalnum((unsigned char)s[0]) ||
        !isalnum((unsigned char)s[len - 1]))
        return false;
    for (size_t i = 0; i < len; i++)
        if (!isalnum((unsigned char)s[i]) && !strchr("-_.", s[i]))
            return false;
    return true;
}

int dc_csi_driver_init(struct dc_csi_driver *d, const char *name, const char *node_id,
                       struct dc_err *err)
{
    if (!dc_csi_name_ok(name) || strlen(name) + strlen("topology.") > TOPOLOGY_TEXT_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "driver name '%.100s': expected a domain name of at most %zu letters, "
                       "digits, '-' and '.'",
                       name, TOPOLOGY_TEXT_MAX - strlen("topology."));
    if (!label_ok(node_id))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "node id '%.100s': it becomes a label, expected at most %d letters, digits, "
            "'-', '_' and '.'",
            node_id, TOPOLOGY_TEXT_MAX);
    *d = (struct dc_csi_driver){.name = name, .node_id = node_id, .default_fs = "ext4"};
    (void)snprintf(d->topology_key, sizeof d->topology_key, "topology.%s/node", name);
    d->nodes[d->n_nodes++].driver = d;
    (void)snprintf(d->nodes[0].id, sizeof d->nodes[0].id, "%s", node_id);
    (void)pthread_mutex_init(&d->attach_slots, NULL);
    dc_volume_locks_init(&d->locks);
    dc_copy_jobs_init(&d->copies);
    return 0;
}

void dc_csi_driver_done(struct dc_csi_driver *d)
{
    dc_copy_jobs_done(&d->copies);
    dc_volume_locks_done(&d->locks);
    (void)pthread_mutex_destroy(&d->attach_slots);
    free(d->staging_dir);
}

int dc_csi_driver_init_staging_dir(struct dc_csi_driver *d, struct dc_err *err)
{
    const char *volumes = dc_store_volumes(d->store)->path;
    size_t len = (size_t)(strrchr(volumes, '/') - volumes);

    d->staging_dir = dc_xasprintf("%.*s/mounts", (int)len, volumes);
    if (d->no_stage && mkdir(d->staging_dir, 0700) != 0 && errno != EEXIST)
        return dc_fail(err, dc_file_error_kind(errno), errno, "make %s", d->staging_dir);
    return 0;
}

static int check_kind(const struct dc_csi_driver *d, bool block, struct dc_err *err)
{
    if (!block || !d->no_block)
        return 0;
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "volume_capability.access_type is block, and the driver was started with "
                   "--no-block");
}

int dc_csi_parse_capability(const struct dc_csi_driver *d, const Csi__V1__VolumeCapability *cap,
                            struct dc_cap *ret, struct dc_err *err)
{
    struct dc_cap c;

    if (dc_cap_parse("volume_capability", cap, &c, err) != 0 ||
        check_kind(d, c.block, err) != 0)
        return -1;
    *ret = c;
    return 0;
}

int dc_csi_check_capabilities(const struct dc_csi_driver *d, size_t n,
                              Csi__V1__VolumeCapability *const *caps, bool *ret_wants_xfs,
                              struct dc_err *err)
{
    bool xfs;

    if (dc_caps_check(n, caps, &xfs, err) != 0)
        return -1;
    for (size_t i = 0; i < n; i++) {
        bool block = caps[i]->access_type_case == CSI__V1__VOLUME_CAPABILITY__ACCESS_TYPE_BLOCK;

        if (check_kind(d, block, err) != 0)
            return -1;
        if (!block && caps[i]->mount->fs_type[0] == '\0' && strcmp(d->default_fs, "xfs") == 0)
            xfs = true;
    }
    *ret_wants_xfs = xfs;
    return 0;
}

Csi__V1__Topology *dc_csi_topology(const struct dc_csi_driver *d, const char *zone)
{
    Csi__V1__Topology *t = dc_xcheck(dc_msg_new(&csi__v1__topology__descriptor));
    Csi__V1__Topology__SegmentsEntry *here =
        dc_xcheck(dc_msg_new(&csi__v1__topology__segments_entry__descriptor));

    here->key = dc_xstrdup(d->topology_key);
    here->value = dc_xstrdup(zone[0] ? zone : d->node_id);
    t->segments = dc_xcalloc(1, sizeof(void *));
    t->segments[t->n_segments++] = here;
    return t;
}

static bool matches_topology(const struct dc_csi_served_node *node, const Csi__V1__Topology *t)
{
    for (size_t i = 0; i < t->n_segments; i++)
        if (strcmp(t->segments[i]->key, node->driver->topology_key) != 0 ||
            strcmp(t->segments[i]->value, node->zone[0] ? node->zone : node->id) != 0)
            return false;
    return true;
}

const struct dc_csi_served_node *dc_csi_match_node(const struct dc_csi_driver *d,
                                                   const Csi__V1__Topology *t)
{
    for (size_t i = 0; i < d->n_nodes; i++)
        if (matches_topology(&d->nodes[i], t))
            return &d->nodes[i];
    return NULL;
}

const struct dc_csi_served_node *dc_csi_find_node(const struct dc_csi_driver *d, const char *id)
{
    for (size_t i = 0; i < d->n_nodes; i++)
        if (strcmp(d->nodes[i].id, id) == 0)
            return &d->nodes[i];
    return NULL;
}

static int add_peer(struct dc_csi_driver *d, const char *text, struct dc_err *err)
{
    struct dc_csi_served_node node = {.driver = d};
    int socket_at = 0;

    if (sscanf(text, "%63[^,],%63[^,],%n", node.id, node.zone, &socket_at) != 2 ||
        !label_ok(node.id) || !label_ok(node.zone) || text[socket_at] != '/')
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--zone-node '%.200s': expected NAME,ZONE,/PATH.sock", text);
    if (dc_csi_find_node(d, node.id))
        return dc_fail(err, DC_BAD_INPUT, 0, "--zone-node: node %s is given twice", node.id);
    node.socket = text + socket_at;
    d->nodes[d->n_nodes++] = node;
    return 0;
}

int dc_csi_set_zones(struct dc_csi_driver *d, const char *zone, const struct dc_opt_list *peers,
                     struct dc_err *err)
{
    if (!zone)
        return peers->n == 0 ? 0 : dc_fail(err, DC_BAD_INPUT, 0, "--zone-node requires --zone");
    if (!label_ok(zone))
        return dc_fail(err, DC_BAD_INPUT, 0, "--zone '%.100s': expected a label value", zone);
    (void)snprintf(d->nodes[0].zone, sizeof d->nodes[0].zone, "%s", zone);
    (void)snprintf(d->topology_key, sizeof d->topology_key, "topology.%s/zone", d->name);
    for (size_t i = 0; i < peers->n; i++)
        if (add_peer(d, peers->item[i], err) != 0)
            return -1;
    return 0;
}
