// SPDX-License-Identifier: Apache-2.0
/* profiles/control.c - see control.h. */
#include "profiles/control.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "profiles/apply.h"

/* --- Entries --- */

static struct dc_profiles_entry *entry_of(struct dc_key_item *item)
{
    return item ? dc_container_of(item, struct dc_profiles_entry, in_list) : NULL;
}

static struct dc_profiles_entry *find_entry(const struct dc_profiles_control *c,
                                            const char *class_name)
{
    return entry_of(dc_key_list_find(&c->entries, class_name));
}

/* NULL: out of memory. */
static struct dc_profiles_entry *add_entry(struct dc_profiles_control *c,
                                           const char *class_name)
{
    struct dc_profiles_entry *e = calloc(1, sizeof *e);

    if (!e)
        return NULL;
    e->control = c;
    e->class_name = strdup(class_name);
    if (e->class_name && dc_key_list_add(&c->entries, &e->in_list, e->class_name))
        return e;
    free(e->class_name);
    free(e);
    return NULL;
}

static void remove_entry(struct dc_profiles_control *c, struct dc_profiles_entry *e)
{
    dc_key_list_remove(&c->entries, &e->in_list);
    dc_queue_remove(&c->work.queue, &e->item);
    dc_kube_cancel(e->call);
    free(e->class_name);
    free(e);
}

static void queue_entry(struct dc_profiles_control *c, const char *class_name)
{
    struct dc_profiles_entry *e = find_entry(c, class_name);

    if (e)
        dc_queue_add(&c->work.queue, &e->item);
}

static void reconcile_entry(struct dc_queue_item *item)
{
    struct dc_profiles_entry *e = dc_container_of(item, struct dc_profiles_entry, item);
    struct dc_profiles_control *c = e->control;
    struct dc_profiles_observation o;
    enum dc_profiles_action action;
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    dc_profiles_observe(&c->caches, e->class_name, c->runtime->config->upload_url, now, &o);
    action = dc_profiles_plan_next(&o.observed);
    if (action == DC_PROFILES_REST)
        dc_queue_done(&c->work.queue, &e->item, 0, dc_clock_ms());
    else
        dc_profiles_apply(e, &o, action);
    dc_profiles_observation_done(&o);
}

/* --- Watches --- */

static void on_class(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const char *name = dc_json_text_or_empty(now ? now : old, "metadata.name");
    struct dc_profiles_control *c = arg;
    struct dc_profiles_entry *e = find_entry(c, name);

    queue_entry(c, "");
    if (change != DC_KUBE_DELETED && !e)
        e = add_entry(c, name);
    if (!e)
        return;
    if (change == DC_KUBE_DELETED)
        remove_entry(c, e); /* its profile goes with it */
    else
        dc_queue_add(&c->work.queue, &e->item);
}

static void on_profile(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    (void)change;
    queue_entry(arg, dc_json_text_or_empty(now ? now : old, "metadata.name"));
}

static void on_snapshot_class(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    struct dc_profiles_control *c = arg;

    (void)change, (void)old, (void)now;
    for (struct dc_profiles_entry *e = entry_of(c->entries.first); e;
         e = entry_of(e->in_list.next))
        dc_queue_add(&c->work.queue, &e->item);
}

static void on_cluster(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    (void)change, (void)old, (void)now;
    queue_entry(arg, "");
}

static int start_work(struct dc_profiles_control *c, struct dc_err *err)
{
    const struct dc_watched watched[] = {
        {{.kind = DC_KUBE_STORAGECLASS}, on_class, &c->caches.classes},
        {{.kind = DC_KUBE_SNAPSHOTCLASS, .optional = true},
         on_snapshot_class,
         &c->caches.snapshot_classes},
        {{.kind = DC_KUBE_STORAGEPROFILE}, on_profile, &c->caches.profiles},
        {{.kind = DC_KUBE_CDICONFIG}, on_cluster, &c->caches.configs},
        {{.kind = DC_KUBE_CDI}, on_cluster, &c->caches.cdis},
    };

    return dc_work_loop_start(&c->work, c->runtime, watched, DC_LEN(watched), err);
}

/* --- Started and stopped --- */

int dc_profiles_control_new(struct dc_runtime *runtime, struct dc_profiles_control **ret,
                            struct dc_err *err)
{
    struct dc_profiles_control *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "controller");
    c->runtime = runtime;
    c->work.reconcile = reconcile_entry;
    c->work.watches.controller = "profiles";
    c->work.watches.arg = c;
    if (start_work(c, err) != 0) {
        dc_profiles_control_free(c);
        return -1;
    }
    if (!add_entry(c, "")) {
        dc_profiles_control_free(c);
        return dc_fail(err, DC_NO_MEMORY, 0, "controller");
    }
    queue_entry(c, "");
    *ret = c;
    return 0;
}

void dc_profiles_control_free(struct dc_profiles_control *c)
{
    if (!c)
        return;
    while (c->entries.first)
        remove_entry(c, entry_of(c->entries.first));
    dc_work_loop_stop(&c->work);
    free(c);
}
