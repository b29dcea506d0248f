// SPDX-License-Identifier: Apache-2.0
/* runtime/shared_watches.c - see shared_watches.h. */
#include "runtime/shared_watches.h"

#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/num.h"
#include "runtime/names.h"

/* Objects in a page of a list: their trees and the text are there at once, of each kind. */
#define PAGE 100

struct reader {
    struct dc_kube_watch_events events;
    struct dc_shared_watch *shared;
    struct dc_loop_timer catch_up; /* armed: it has come late, and is told nothing until then */
    struct reader *next;
};

struct dc_shared_watch {
    char *key; /* with trim: what it was asked for */
    void (*trim)(json_t *object);
    enum dc_kube_kind kind;
    struct dc_kube_watch *watch;
    struct reader *readers;
    struct dc_shared_watch *next;
};

void dc_claim_trim(json_t *claim)
{
    json_t *notes = dc_json_at(claim, "metadata.annotations");

    if (dc_dropped_source(claim) == DC_DROPPED_NOTHING) {
        (void)json_object_del(notes, DC_NOTE_MANIFEST);
        (void)json_object_del(dc_json_at(claim, "metadata"), "managedFields");
    }
    (void)json_object_del(json_object_get(claim, "status"), "conditions");
}

/* --- What readers are told --- */

static void on_changed(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const struct dc_shared_watch *s = arg;

    for (const struct reader *r = s->readers; r; r = r->next)
        if (r->events.changed && !r->catch_up.armed)
            r->events.changed(r->events.arg, change, old, now);
}

static void on_synced(void *arg)
{
    const struct dc_shared_watch *s = arg;

    for (const struct reader *r = s->readers; r; r = r->next)
        if (r->events.synced)
            r->events.synced(r->events.arg);
}

/* This one and the next concern the process, not a controller: once is enough. */
static void on_trouble(void *arg, const struct dc_err *err)
{
    const struct dc_kube_watch_events *first =
        &((struct dc_shared_watch *)arg)->readers->events;

    if (first->trouble)
        first->trouble(first->arg, err);
}

static void on_gone_back(void *arg, const struct dc_err *err)
{
    const struct dc_kube_watch_events *first =
        &((struct dc_shared_watch *)arg)->readers->events;

    if (first->gone_back)
        first->gone_back(first->arg, err);
}

static void tell_all(struct dc_loop_timer *t)
{
    const struct reader *r = dc_container_of(t, struct reader, catch_up);
    const struct dc_kube_cache *cache = dc_kube_watch_cache(r->shared->watch);

    for (void *it = dc_kube_cache_first(cache); it && r->events.changed;
         it = dc_kube_cache_next(cache, it)) {
        dc_autojson json_t *object = json_incref(dc_kube_cache_object(it));

        r->events.changed(r->events.arg, DC_KUBE_ADDED, NULL, object);
    }
    if (r->events.synced)
        r->events.synced(r->events.arg);
}

/* --- Started and stopped --- */

/* From malloc; NULL: out of memory. Neither names nor selectors have line breaks. */
static char *make_key(const struct dc_kube_watch_spec *spec)
{
    return dc_asprintf("%d %d %d %u\n%s\n%s\n%s", (int)spec->kind, spec->optional,
                       spec->metadata_only, spec->packed, spec->ns ? spec->ns : "",
                       spec->label_selector ? spec->label_selector : "",
                       spec->field_selector ? spec->field_selector : "");
}

/* A watch that has missed its kind is not shared: that may have been installed since. NULL: *err says why. */
static struct dc_shared_watch *find_or_start(struct dc_shared_watches *all,
                                             struct dc_kube_watch_spec spec, struct dc_err *err)
{
    dc_autofree char *key = make_key(&spec);

    for (struct dc_shared_watch *s = all->first; s && key; s = s->next)
        if (s->trim == spec.trim && strcmp(s->key, key) == 0 && dc_kube_watch_known(s->watch))
            return s;
    dc_autofree struct dc_shared_watch *made = key ? calloc(1, sizeof *made) : NULL;
    const struct dc_kube_watch_events events = {on_changed, on_synced, on_trouble, on_gone_back,
                                                NULL,       NULL,      made};
    if (!made) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "watch");
        return NULL;
    }
    spec.page = PAGE;
    if (dc_kube_watch_start(all->kube, &spec, &events, &made->watch, err) != 0)
        return NULL;
    made->key = dc_steal(key);
    made->trim = spec.trim;
    made->kind = spec.kind;
    made->next = all->first;
    all->first = made;
    return dc_steal(made);
}

int dc_shared_watch_start(struct dc_shared_watches *all, const struct dc_kube_watch_spec *spec,
                          const struct dc_kube_watch_events *events, struct dc_kube_watch **ret,
                          struct dc_err *err)
{
    dc_autofree struct reader *r = calloc(1, sizeof *r);

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "watch");
    struct dc_shared_watch *s = find_or_start(all, *spec, err);
    if (!s)
        return -1;
    *r = (struct reader){
        .events = *events, .shared = s, .catch_up.fire = tell_all, .next = s->readers};
    if (dc_kube_watch_synced(s->watch))
        dc_loop_timer_arm(all->loop, &r->catch_up, 0);
    s->readers = dc_steal(r);
    *ret = s->watch;
    return 0;
}

static void remove_reader(struct dc_loop *loop, struct dc_shared_watch *s, const void *arg)
{
    struct reader **at = &s->readers;

    while ((*at)->events.arg != arg)
        at = &(*at)->next;
    struct reader *r = *at;
    *at = r->next;
    dc_loop_timer_disarm(loop, &r->catch_up);
    free(r);
}

void dc_shared_watch_stop(struct dc_shared_watches *all, const struct dc_kube_watch *watch,
                          const void *arg)
{
    struct dc_shared_watch **at = &all->first;

    if (!watch)
        return;
    while ((*at)->watch != watch)
        at = &(*at)->next;
    struct dc_shared_watch *s = *at;
    remove_reader(all->loop, s, arg);
    if (s->readers)
        return;
    *at = s->next;
    dc_kube_watch_stop(s->watch);
    free(s->key);
    free(s);
}

void dc_shared_watches_measure(const struct dc_shared_watches *all,
                               struct dc_runtime_metrics *metrics)
{
    struct dc_kube_watch_stats stats;

    for (const struct dc_shared_watch *s = all->first; s; s = s->next) {
        dc_kube_watch_stats(s->watch, &stats);
        dc_runtime_metrics_watch(metrics, s->kind, &stats);
    }
}
