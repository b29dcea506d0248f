// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/watches.h - what one controller watches, and whether it has seen all of it once.
 *
 * A watch that fails is tried again. After etcd was restored from a backup the process ends: what was learned
 * since the backup is wrong, and the next one begins without it.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "decant/err.h"
#include "kube/watch.h"
#include "runtime/runtime.h"

struct dc_watched {
    struct dc_kube_watch_spec spec;
    /* Optional. See struct dc_kube_watch_events. */
    void (*changed)(void *arg, enum dc_kube_change change, json_t *old, json_t *now);
    const struct dc_kube_cache **cache; /* optional: set to what it fills */
};

struct dc_watches {
    const char *controller;    /* its name, for people                 */
    void (*synced)(void *arg); /* optional: all have their first list  */
    void *arg;                 /* of synced and of changed             */
    /* Their own. */
    struct dc_runtime *runtime;
    struct dc_one_watch *one;
    size_t n;
    _Atomic unsigned n_synced; /* for any thread */
};

/* Before the loop runs, or from inside it. What is started when this fails is stopped by dc_watches_stop(). */
int dc_watches_start(struct dc_watches *w, struct dc_runtime *runtime,
                     const struct dc_watched *watched, size_t n, struct dc_err *err);
/* Also after a start that failed, or none. Not from inside `changed`. */
void dc_watches_stop(struct dc_watches *w);

/* On any thread: all have their first list. */
bool dc_watches_synced(const struct dc_watches *w);
/* On any thread: append a line if not all have. */
void dc_watches_report_unready(const struct dc_watches *w, struct dc_buf *ret);
