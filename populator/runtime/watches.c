// SPDX-License-Identifier: Apache-2.0
/* runtime/watches.c - see watches.h. */
#include "runtime/watches.h"

#include <stdlib.h>

#include "decant/log.h"

struct dc_one_watch {
    struct dc_watches *all;
    void (*changed)(void *arg, enum dc_kube_change change, json_t *old, json_t *now);
    struct dc_kube_watch *watch;
};

static void on_changed(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const struct dc_one_watch *one = arg;

    one->changed(one->all->arg, change, old, now);
}

static void on_synced(void *arg)
{
    const struct dc_one_watch *one = arg;
    struct dc_watches *w = one->all;

    if (++w->n_synced != w->n)
        return;
    dc_log(DC_LOG_INFO, w->controller, "all watches have their first list; working");
    if (w->synced)
        w->synced(w->arg);
}

static void on_trouble(void *arg, const struct dc_err *err)
{
    const struct dc_one_watch *one = arg;

    dc_log_err(DC_LOG_WARN, one->all->controller, "ignoring: a watch failed and is tried again",
               err, NULL);
}

static void on_gone_back(void *arg, const struct dc_err *err)
{
    const struct dc_one_watch *one = arg;

    dc_runtime_fail(one->all->runtime, err);
}

static int start_one(struct dc_one_watch *one, const struct dc_watched *watched,
                     struct dc_err *err)
{
    const struct dc_kube_watch_events events = {
        .changed = watched->changed ? on_changed : NULL,
        .synced = on_synced,
        .trouble = on_trouble,
        .gone_back = on_gone_back,
        .arg = one,
    };

    one->changed = watched->changed;
    if (dc_shared_watch_start(&one->all->runtime->watches, &watched->spec, &events, &one->watch,
                              err) != 0)
        return -1;
    if (watched->cache)
        *watched->cache = dc_kube_watch_cache(one->watch);
    return 0;
}

int dc_watches_start(struct dc_watches *w, struct dc_runtime *runtime,
                     const struct dc_watched *watched, size_t n, struct dc_err *err)
{
    w->runtime = runtime;
    w->one = calloc(n, sizeof *w->one);
    if (!w->one)
        return dc_fail(err, DC_NO_MEMORY, 0, "watches of a controller");
    w->n = n;
    for (size_t i = 0; i < n; i++) {
        w->one[i].all = w;
        if (start_one(&w->one[i], &watched[i], err) != 0)
            return -1;
    }
    return 0;
}

void dc_watches_stop(struct dc_watches *w)
{
    for (size_t i = 0; i < w->n; i++)
        dc_shared_watch_stop(&w->runtime->watches, w->one[i].watch, &w->one[i]);
    free(w->one);
    w->one = NULL;
    w->n = 0;
}

bool dc_watches_synced(const struct dc_watches *w)
{
    return w->n_synced == w->n;
}

void dc_watches_report_unready(const struct dc_watches *w, struct dc_buf *ret)
{
    const unsigned synced = w->n_synced;

    if (synced < w->n)
        dc_buf_addf(ret, "%s: %u of %zu watches have their first list\n", w->controller, synced,
                    w->n);
}
