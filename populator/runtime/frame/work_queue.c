// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/work_queue.c - a controller's work queue: creates entries, tracks their
 * dependencies, and runs reconciles.
 */
#include "runtime/frame/work_queue.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/log.h"
#include "runtime/frame/health.h"
#include "runtime/frame/restored_objects.h"
#include "runtime/process/runtime.h"

/*
 * Maximum number and duration of reconciles before the event loop handles I/O again. Placing
 * one volume among 5,000 nodes takes milliseconds.
 */
#define BATCH    256
#define BATCH_MS 25
/* A controller starts no reconciles while it has this many requests in flight. */
#define CALLS_MAX 256

#define FOR_ENTRIES(all, w)                        \
    for (struct dc_entries * (all) = (w)->entries; \
         (all) < (w)->entries + (w)->controller->n_reconcilers; (all)++)

/* --- Entries --- */

static struct dc_entry_head *get_entry_of_link(const struct dc_map_link *by_key)
{
    return by_key ? dc_container_of(by_key, struct dc_entry_head, by_key) : NULL;
}

static struct dc_entry_head *find_entry(const struct dc_entries *all, const char *key)
{
    const uint64_t hash = dc_hash_text(key);

    for (struct dc_map_link *at = NULL; (at = dc_map_find(&all->by_key, at, hash));)
        if (strcmp(dc_entry_key(get_entry_of_link(at)), key) == 0)
            return get_entry_of_link(at);
    return NULL;
}

static struct dc_entry_head *add_entry(struct dc_entries *all, const char *key)
{
    const size_t state_size = all->reconciler->state_size, key_size = strlen(key) + 1;
    struct dc_entry_head *e = dc_xcalloc(1, sizeof *e + state_size + key_size);

    e->entries = all;
    memcpy((char *)e->state + state_size, key, key_size);
    dc_map_add(&all->by_key, &e->by_key, dc_hash_text(key));
    return e;
}

/* Queue a reconcile, creating the entry if needed. */
static struct dc_entry_head *wake_or_add(struct dc_entries *all, const char *key)
{
    struct dc_entry_head *e = find_entry(all, key);

    if (!e)
        e = add_entry(all, key);
    dc_entry_wake(e);
    return e;
}

static void clear_dependencies(struct dc_entry_head *e)
{
    for (size_t i = 0; i < e->n_reads; i++)
        dc_map_remove(&e->entries->work->readers, &e->reads[i].by_mark);
    free(dc_steal(e->reads));
    e->n_reads = 0;
}

static void free_entry(struct dc_entry_head *e)
{
    struct dc_entries *all = e->entries;

    dc_turn_free(e->turn);
    dc_list_slot_release(e);
    e->busy = true; /* Keep the clear() callback from requeueing this entry. */
    dc_due_remove(&all->queue, &e->due);
    dc_map_remove(&all->by_key, &e->by_key);
    clear_dependencies(e);
    if (all->reconciler->clear)
        all->reconciler->clear(all->work->context, e->state);
    json_decref(e->gone);
    free(e->last_error);
    free(e);
}

static int compare_hashes(const void *a, const void *b)
{
    const uint64_t one = *(const uint64_t *)a, other = *(const uint64_t *)b;

    return (one > other) - (one < other);
}

/* Replace the entry's dependencies with the lookups that the view recorded. */
static void store_dependencies(struct dc_entry_head *e, struct dc_view *v)
{
    size_t n = 0;

    clear_dependencies(e);
    if (v->n_reads == 0)
        return;
    qsort(v->reads, v->n_reads, sizeof *v->reads, compare_hashes);
    for (size_t i = 0; i < v->n_reads; i++)
        if (n == 0 || v->reads[n - 1] != v->reads[i])
            v->reads[n++] = v->reads[i];
    e->reads = dc_xcalloc(n, sizeof *e->reads);
    for (; e->n_reads < n; e->n_reads++) {
        e->reads[e->n_reads].entry = e;
        dc_map_add(&e->entries->work->readers, &e->reads[e->n_reads].by_mark,
                   v->reads[e->n_reads]);
    }
}

/* --- Reacting to changes --- */

static void wake_readers(struct dc_work *w, uint64_t mark)
{
    for (struct dc_map_link *at = NULL; (at = dc_map_find(&w->readers, at, mark));)
        dc_entry_wake(dc_container_of(at, struct dc_dependency, by_mark)->entry);
}

static bool is_selected(const struct dc_entries *all, const json_t *object)
{
    const struct dc_reconciler *r = all->reconciler;

    return object && (!r->selects || r->selects(all->work->runtime->config, object));
}

static void queue_changed_object(struct dc_entries *all, const json_t *old, const json_t *now)
{
    const char *uid = dc_uid(now ? now : old);
    struct dc_entry_head *e =
        is_selected(all, now) ? wake_or_add(all, uid) : find_entry(all, uid);

    if (!e)
        return;
    dc_entry_wake(e);
    if (!now && !e->gone)
        e->gone = json_incref((json_t *)(uintptr_t)old);
    if (!now || (dc_json_is_deleting(now) && !dc_json_is_deleting(old)))
        dc_turn_interrupt(e->turn, !now && !all->reconciler->outlives);
}

struct owner_keys {
    struct dc_keys keys;
    struct dc_entries *entries;
    bool adds;
};

static void wake_owner(struct dc_keys *keys, const char *ns, const char *key)
{
    const struct owner_keys *owners = dc_container_of(keys, struct owner_keys, keys);
    struct dc_entry_head *e = find_entry(owners->entries, key);

    (void)ns;
    if (e)
        dc_entry_wake(e);
    else if (owners->adds)
        (void)wake_or_add(owners->entries, key);
}

/*
 * Queue the changed object and its owners. A previous owner is woken only if it still has an
 * entry.
 */
static void queue_affected_entries(struct dc_entries *all, const struct dc_change *c)
{
    const struct dc_runtime_config *config = all->work->runtime->config;
    const struct dc_reconciler *r = all->reconciler;

    if (!r->single && r->kind == c->kind)
        queue_changed_object(all, c->old, c->now);
    for (const struct dc_owned *o = r->owned; o && o < r->owned + r->n_owned; o++) {
        if (o->kind == c->kind && c->old)
            o->owners(config, c->old, &(struct owner_keys){{wake_owner}, all, false}.keys);
        if (o->kind == c->kind && c->now)
            o->owners(config, c->now, &(struct owner_keys){{wake_owner}, all, true}.keys);
    }
}

static void on_change(struct dc_listener *listener, const struct dc_change *c)
{
    struct dc_work *w = dc_container_of(listener, struct dc_work, listener);
    const bool of_object = c->old || c->now;
    bool matters = true;

    if (of_object && !(w->kinds & DC_KIND_BIT(c->kind)))
        return;
    for (size_t i = 0; of_object && i < w->controller->n_watches; i++) {
        const struct dc_watch *watch = &w->controller->watches[i];

        if (watch->kind == c->kind && watch->changed)
            watch->changed(w->context, c->old, c->now);
        if (watch->kind == c->kind && watch->matters && c->old && c->now)
            matters = watch->matters(c->old, c->now);
    }
    if (of_object && w->begun)
        FOR_ENTRIES(all, w)
    queue_affected_entries(all, c);
    for (size_t i = 0; matters && i < c->n_marks; i++)
        wake_readers(w, c->marks[i]);
}

/* --- Running reconciles --- */

static void reconcile_entry(struct dc_entry_head *e, const json_t *object, uint64_t due_ms)
{
    const struct dc_reconciler *r = e->entries->reconciler;
    struct dc_work *w = e->entries->work;
    DC_AUTO(dc_view_close) struct dc_view v = dc_work_view(w);
    struct dc_outcome out = {0};

    v.key = dc_entry_key(e);
    v.gone = object ? NULL : e->gone;
    v.jitter = (uint8_t)arc4random();
    v.last_error = e->last_error;
    v.failures = e->failures;
    v.queued_ms = v.now_ms - DC_MIN(v.now_ms, due_ms);
    v.awaited = e->awaited;
    v.awaited_since_ms = e->awaited_since_ms;
    dc_turn_get_results(e->turn, &v);

    e->busy = true;
    if (dc_may_reconcile(&v, r, object)) {
        r->reconcile(&v, object, e->state, &out);
        if (r->act)
            r->act(w->context, object, e->state);
    }
    if (object && out.status)
        dc_set_status(&out, dc_health_add(r->kind, object, out.status, out.is_failing, v.now));
    dc_turn_free(dc_steal(e->turn));
    e->awaited = out.awaited;
    e->awaited_since_ms = out.awaited_since_ms;
    store_dependencies(e, &v);
    out.incomplete |= v.incomplete;
    out.forget &= r->outlives;
    dc_turn_begin(e, object, &out);
}

static void process_entry(struct dc_entry_head *e)
{
    struct dc_entries *all = e->entries;
    const struct dc_reconciler *r = all->reconciler;
    dc_autojson json_t *object = NULL;

    dc_due_remove(&all->queue, &e->due);
    if (e->busy) {
        dc_turn_expire(e->turn);
        return;
    }
    if (!r->single && !e->forgotten)
        object = json_incref(dc_kube_cache_by_uid(
            dc_caches_get_cache(all->work->runtime->caches, r->kind), dc_entry_key(e)));
    if (e->forgotten || (!r->single && !r->outlives && !is_selected(all, object)))
        free_entry(e);
    else
        reconcile_entry(e, object, e->due.ms);
}

/*
 * Return a due entry of the first reconciler that has one. Otherwise return NULL, and set
 * *ret_ms to the next due time or UINT64_MAX.
 */
static struct dc_entry_head *find_due(struct dc_work *w, uint64_t now_ms, uint64_t *ret_ms)
{
    *ret_ms = UINT64_MAX;
    FOR_ENTRIES(all, w)
    {
        struct dc_due *first = dc_due_first(&all->queue);

        if (first)
            *ret_ms = DC_MIN(*ret_ms, first->ms);
        if (first && first->ms <= now_ms)
            return dc_container_of(first, struct dc_entry_head, due);
    }
    return NULL;
}

/* Return the kinds that create queue entries: the reconciler's primary and owned kinds. */
static uint64_t get_entry_kinds(const struct dc_reconciler *r)
{
    uint64_t kinds = r->single ? 0 : DC_KIND_BIT(r->kind);

    assert(r->outlives || r->n_owned == 0);
    for (size_t i = 0; i < r->n_owned; i++)
        kinds |= DC_KIND_BIT(r->owned[i].kind);
    return kinds;
}

/*
 * Create entries only after becoming the leader, because a standby process would never free
 * them.
 */
static void begin_entries(struct dc_work *w)
{
    FOR_ENTRIES(all, w)
    {
        if (all->reconciler->single)
            (void)wake_or_add(all, "");
        w->unvisited |= get_entry_kinds(all->reconciler);
    }
    w->begun = true;
}

static enum dc_kube_kind get_visited_kind(const struct dc_work *w)
{
    return (enum dc_kube_kind)__builtin_ctzll(w->unvisited);
}

/* Return the iterator with which to continue queueing cached objects, or NULL at the end. */
static void *resume_visit(struct dc_work *w)
{
    struct dc_caches *caches = w->runtime->caches;

    return w->paused ? dc_kube_cache_resume(dc_caches_get_cache(caches, get_visited_kind(w)),
                                            dc_steal(w->paused))
                     : dc_caches_next(caches, get_visited_kind(w), NULL);
}

/* Queue one batch of the already cached objects. Returns false if more remain. */
static bool add_entries(struct dc_work *w)
{
    unsigned n = 0;

    for (; w->unvisited; w->unvisited &= w->unvisited - 1) {
        const enum dc_kube_kind kind = get_visited_kind(w);

        for (void *it = resume_visit(w); it;) {
            const struct dc_change change = {.kind = kind, .now = dc_kube_cache_object(it)};

            FOR_ENTRIES(all, w)
            queue_affected_entries(all, &change);
            it = dc_caches_next(w->runtime->caches, kind, it);
            if (it && ++n >= BATCH) {
                w->paused = dc_kube_cache_pause(it);
                return false;
            }
        }
    }
    return true;
}

static unsigned count_kinds(const struct dc_work *w)
{
    return (unsigned)__builtin_popcountll(w->needed);
}

static void count_synced_caches(struct dc_work *w)
{
    unsigned n = 0;

    if (w->synced == count_kinds(w))
        return;
    for (enum dc_kube_kind kind = 0; kind < DC_KUBE_KINDS; kind++)
        n += (w->needed & DC_KIND_BIT(kind)) && dc_caches_are_synced(w->runtime->caches, kind);
    w->synced = n;
    if (n == count_kinds(w))
        dc_log(DC_LOG_INFO, w->controller->name,
               "all caches are synced; starting to reconcile");
}

bool dc_work_is_active(const struct dc_work *w)
{
    return w->synced == count_kinds(w) && dc_runtime_is_leader(w->runtime);
}

static void before_sleep(struct dc_loop_hook *hook)
{
    struct dc_work *w = dc_container_of(hook, struct dc_work, hook);
    struct dc_entry_head *e;
    uint64_t due_ms;

    count_synced_caches(w);
    if (!dc_work_is_active(w) ||
        (w->controller->is_ready && !w->controller->is_ready(w->context)))
        return;
    if (!w->begun)
        begin_entries(w);
    if (!add_entries(w)) {
        w->timer_ms = 0;
        dc_loop_timer_arm(w->runtime->loop, &w->timer, 0);
        return;
    }

    const uint64_t now_ms = dc_clock_ms();
    for (int i = 0; (e = find_due(w, now_ms, &due_ms)) && i < BATCH && w->calls < CALLS_MAX &&
                    (i == 0 || dc_clock_ms() - now_ms < BATCH_MS);
         i++)
        process_entry(e);

    /* No timer is needed at the request limit, since a response wakes the loop. */
    if (w->calls >= CALLS_MAX || due_ms == UINT64_MAX) {
        dc_loop_timer_disarm(w->runtime->loop, &w->timer);
    } else if (!w->timer.armed || w->timer_ms != due_ms) {
        w->timer_ms = due_ms;
        dc_loop_timer_arm(w->runtime->loop, &w->timer, due_ms - DC_MIN(due_ms, dc_clock_ms()));
    }
    dc_list_slots_assign(w, dc_turns_resume);
}

/* The timer only wakes the event loop. before_sleep() does the work. */
static void on_wake_timer(struct dc_loop_timer *t)
{
    (void)t;
}

/* --- Starting and stopping --- */

static uint64_t get_watched_kinds(const struct dc_controller *c)
{
    uint64_t kinds = 0;

    for (size_t i = 0; i < c->n_watches; i++)
        kinds |= DC_KIND_BIT(c->watches[i].kind);
    for (size_t i = 0; i < c->n_reconcilers; i++)
        kinds |= get_entry_kinds(c->reconcilers[i]);
    return kinds;
}

/* Report the already cached objects to a controller that starts after the shared watch did. */
static void replay_cache(struct dc_work *w, const struct dc_watch *watch)
{
    for (void *it = NULL; (it = dc_caches_next(w->runtime->caches, watch->kind, it));) {
        dc_autojson json_t *object = json_incref(dc_kube_cache_object(it));

        watch->changed(w->context, NULL, object);
    }
}

static int open_work(struct dc_work *w, const void *settings, struct dc_err *err)
{
    const struct dc_controller *c = w->controller;

    for (enum dc_kube_kind kind = 0; kind < DC_KUBE_KINDS; kind++)
        if ((w->kinds & DC_KIND_BIT(kind)) &&
            dc_caches_watch_kind(w->runtime->caches, kind, err) != 0)
            return -1;
    w->context = c->context_size > 0 ? dc_xcalloc(1, c->context_size) : NULL;
    if (c->open && c->open(w->context, w, settings, err) != 0)
        return -1;
    for (size_t i = 0; i < c->n_watches; i++)
        if (c->watches[i].changed)
            replay_cache(w, &c->watches[i]);
    dc_caches_listen(w->runtime->caches, &w->listener);
    dc_loop_timer_arm(w->runtime->loop, &w->timer, 0);
    return 0;
}

int dc_work_start(struct dc_runtime *rt, const struct dc_controller *c, const void *settings,
                  struct dc_work **ret, struct dc_err *err)
{
    dc_autofree struct dc_work *w =
        dc_xcalloc(1, sizeof *w + c->n_reconcilers * sizeof *w->entries);

    w->controller = c;
    w->runtime = rt;
    dc_list_slots_init(w);
    w->needed = w->kinds = get_watched_kinds(c);
    for (size_t i = 0; i < c->n_watches; i++)
        if (c->watches[i].sync_optional)
            w->needed &= ~DC_KIND_BIT(c->watches[i].kind);
    w->listener.changed = on_change;
    w->hook.before_sleep = before_sleep;
    w->timer.fire = on_wake_timer;
    for (size_t i = 0; i < c->n_reconcilers; i++)
        w->entries[i] = (struct dc_entries){.work = w, .reconciler = c->reconcilers[i]};
    if (dc_loop_hook_add(rt->loop, &w->hook, err) != 0)
        return -1;
    if (open_work(w, settings, err) != 0) {
        dc_work_stop(dc_steal(w));
        return -1;
    }
    *ret = dc_steal(w);
    return 0;
}

void dc_work_stop(struct dc_work *w)
{
    if (!w)
        return;
    dc_caches_unlisten(w->runtime->caches, &w->listener);
    if (w->paused)
        (void)resume_visit(w);
    FOR_ENTRIES(all, w)
    for (struct dc_map_link *at = dc_map_next(&all->by_key, NULL), *next; at; at = next) {
        next = dc_map_next(&all->by_key, at);
        free_entry(get_entry_of_link(at));
    }
    if (w->controller->close && w->context)
        w->controller->close(w->context);
    FOR_ENTRIES(all, w)
    {
        dc_map_done(&all->by_key);
        dc_due_done(&all->queue);
    }
    dc_map_done(&w->readers);
    dc_loop_timer_disarm(w->runtime->loop, &w->timer);
    dc_loop_hook_remove(w->runtime->loop, &w->hook);
    free(w->context);
    free(w);
}

void dc_work_report_unready(const struct dc_work *w, struct dc_buf *ret)
{
    const unsigned filled = w->synced;

    if (filled < count_kinds(w))
        dc_buf_addf(ret, "%s: %u of %u caches are synced\n", w->controller->name, filled,
                    count_kinds(w));
}

/* --- For controllers --- */

static struct dc_entries *get_reconciler_entries(const struct dc_work *w,
                                                 const struct dc_reconciler *r)
{
    const struct dc_entries *all = w->entries;

    while (all->reconciler != r) {
        all++;
        assert(all < w->entries + w->controller->n_reconcilers);
    }
    return (struct dc_entries *)(uintptr_t)all;
}

struct dc_runtime *dc_work_runtime(const struct dc_work *w)
{
    return w->runtime;
}

struct dc_view dc_work_view(const struct dc_work *w)
{
    struct dc_view v = dc_view_open(w->runtime->caches, w->runtime->config);

    v.context = w->context;
    v.kinds = w->kinds;
    return v;
}

void dc_wake(struct dc_work *w, const struct dc_reconciler *r, const char *key)
{
    struct dc_entry_head *e = key ? find_entry(get_reconciler_entries(w, r), key) : NULL;

    if (e)
        dc_entry_wake(e);
}

void dc_interrupt_job(struct dc_work *w, const struct dc_reconciler *r, const char *key)
{
    struct dc_entry_head *e = find_entry(get_reconciler_entries(w, r), key);

    if (e)
        dc_turn_interrupt(e->turn, false);
}

void *dc_wake_or_add(struct dc_work *w, const struct dc_reconciler *r, const char *key)
{
    assert(r->outlives);

    return wake_or_add(get_reconciler_entries(w, r), key)->state;
}

void dc_wake_topic(struct dc_work *w, const char *topic)
{
    wake_readers(w, dc_dependency_hash(DC_READ_TOPIC, 0, NULL, topic));
}

void *dc_work_state(const struct dc_work *w, const struct dc_reconciler *r, const char *key)
{
    struct dc_entry_head *e = key ? find_entry(get_reconciler_entries(w, r), key) : NULL;

    return e ? e->state : NULL;
}

static const struct dc_entry_head *get_entry_head(const void *state)
{
    return (const void *)((const char *)state - offsetof(struct dc_entry_head, state));
}

void *dc_work_next(const struct dc_work *w, const struct dc_reconciler *r, const void *state)
{
    struct dc_entry_head *e = get_entry_of_link(dc_map_next(
        &get_reconciler_entries(w, r)->by_key, state ? &get_entry_head(state)->by_key : NULL));

    return e ? e->state : NULL;
}

const char *dc_work_key(const void *state)
{
    return dc_entry_key(get_entry_head(state));
}

struct dc_work_stats dc_work_stats(const struct dc_work *w, const struct dc_reconciler *r)
{
    const struct dc_entries *all = get_reconciler_entries(w, r);
    struct dc_work_stats stats = {.entries = all->by_key.count, .retries = all->retries};
    const uint64_t now_ms = dc_clock_ms();

    for (struct dc_map_link *at = NULL; (at = dc_map_next(&all->by_key, at));) {
        const struct dc_entry_head *e = get_entry_of_link(at);

        if (e->busy) {
            stats.running++;
        } else if (e->due.place && e->due.ms <= now_ms) {
            stats.ready++;
            stats.oldest_ms = DC_MAX(stats.oldest_ms, now_ms - e->due.ms);
        } else if (e->due.place) {
            stats.delayed++;
        }
    }
    return stats;
}
