// SPDX-License-Identifier: Apache-2.0
/*
 * node/driver_cache.c - reuses connections to CSI drivers across fills.
 *
 * Discovering a driver takes two connections and four calls, which costs more than the four
 * calls that attach and detach a small volume. A driver that has restarted is discovered again.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "node/agent.h"
#include "node/metrics.h"

void dc_driver_cache_init(struct dc_driver_cache *d)
{
    pthread_mutex_init(&d->lock, NULL);
}

void dc_driver_cache_done(struct dc_driver_cache *d)
{
    for (size_t i = 0; i < DC_LEN(d->idle); i++)
        dc_csi_node_free(d->idle[i].node);
    pthread_mutex_destroy(&d->lock);
}

/* Removes and returns an idle connection to `driver`, or returns NULL. */
static struct dc_csi_node *take_idle(struct dc_driver_cache *d, const char *driver)
{
    struct dc_csi_node *node = NULL;

    pthread_mutex_lock(&d->lock);
    for (size_t i = 0; i < DC_LEN(d->idle) && !node; i++)
        if (d->idle[i].node && strcmp(d->idle[i].driver, driver) == 0)
            node = dc_steal(d->idle[i].node);
    pthread_mutex_unlock(&d->lock);
    return node;
}

int dc_driver_cache_take(struct dc_agent *agent, const char *fill_id, const char *driver,
                         struct dc_csi_node **ret, bool *ret_new, struct dc_err *err)
{
    const struct dc_csi_watch watch = {
        .fill = fill_id, .called = dc_node_metrics_csi, .arg = agent->metrics};
    struct dc_csi_node *node;

    while ((node = take_idle(&agent->drivers, driver)) != NULL &&
           !dc_csi_node_is_unchanged(node))
        dc_csi_node_free(node);
    *ret_new = !node;
    if (!node && dc_csi_node_open(agent->kubelet_dir, driver, &node, err) != 0)
        return -1;
    dc_csi_node_watch(node, &watch);
    *ret = node;
    return 0;
}

void dc_driver_cache_put(struct dc_agent *agent, const char *driver, struct dc_csi_node *node)
{
    struct dc_driver_cache *d = &agent->drivers;

    if (!node)
        return;
    dc_csi_node_watch(node, &(struct dc_csi_watch){0});
    pthread_mutex_lock(&d->lock);
    for (size_t i = 0; i < DC_LEN(d->idle) && node; i++) {
        if (d->idle[i].node)
            continue;
        (void)snprintf(d->idle[i].driver, sizeof d->idle[i].driver, "%s", driver);
        d->idle[i].node = dc_steal(node);
    }
    pthread_mutex_unlock(&d->lock);
    dc_csi_node_free(node); /* Still set only if the cache is full. */
}
