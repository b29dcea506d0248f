// SPDX-License-Identifier: Apache-2.0
/* claims/claim_entry.c - see claim_entry.h. */
#include "claims/claim_entry.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agents/new_volume.h"
#include "base/json.h"
#include "base/num.h"

static struct dc_entry *entry_of(struct dc_key_item *item)
{
    return item ? dc_container_of(item, struct dc_entry, in_list) : NULL;
}

struct dc_entry *dc_entry_first(const struct dc_key_list *all)
{
    return entry_of(all->first);
}

struct dc_entry *dc_entry_next(const struct dc_entry *e)
{
    return entry_of(e->in_list.next);
}

struct dc_entry *dc_entry_find(const struct dc_key_list *all, const char *uid)
{
    return entry_of(dc_key_list_find(all, uid));
}

struct dc_entry *dc_entry_get(struct dc_key_list *all, const char *uid)
{
    struct dc_entry *e = dc_entry_find(all, uid);
    size_t len = strlen(uid);

    if (e || len == 0 || len >= sizeof e->uid)
        return e;
    e = calloc(1, sizeof *e);
    if (!e)
        return NULL;
    memcpy(e->uid, uid, len + 1);
    if (dc_key_list_add(all, &e->in_list, e->uid))
        return e;
    free(e);
    return NULL;
}

void dc_entry_free(struct dc_key_list *all, struct dc_entry *e)
{
    assert(e->item.state == DC_QUEUE_IDLE && !e->run && !e->fill.stream && !e->status);
    dc_key_list_remove(all, &e->in_list);

    dc_secrets_forget(&e->secrets);
    dc_probe_forget(&e->probe);
    dc_fill_forget(&e->fill);
    for (size_t i = 0; i < DC_OWNS; i++)
        json_decref(e->own[i]);
    free(e->ns);
    free(e->name);
    free(e->source_name);
    free(e->origin_ns);
    free(e->origin_name);
    free(e->basis);
    json_decref(e->rejected);
    free(e->problem);
    free(e);
}

static bool set_text(char **s, const char *value)
{
    if (*s && strcmp(*s, value) == 0)
        return true;
    char *copy = strdup(value);
    if (!copy)
        return false;
    free(*s);
    *s = copy;
    return true;
}

bool dc_entry_learn(struct dc_entry *e, const char *ns, const char *name, const char *source)
{
    return set_text(&e->ns, ns) && set_text(&e->name, name) &&
           set_text(&e->source_name, source);
}

bool dc_entry_rebase(struct dc_entry *e, const char *basis)
{
    if (e->basis && strcmp(e->basis, basis) == 0)
        return true;
    if (!set_text(&e->basis, basis))
        return false;
    dc_secrets_forget(&e->secrets);
    dc_probe_forget(&e->probe);
    e->restarts = e->rejections = 0;
    return true;
}

const struct dc_field *dc_entry_fields(const struct dc_entry *e,
                                       struct dc_field ret[DC_ENTRY_FIELDS])
{
    const char *fill = e->fill_id[0] ? e->fill_id : NULL;
    const struct dc_field fields[DC_ENTRY_FIELDS] = {
        {"claim", e->name}, {"ns", e->ns}, {"uid", e->uid}, {"fill", fill}, {NULL, NULL}};

    memcpy(ret, fields, sizeof fields);
    return ret;
}

void dc_entry_reject(struct dc_entry *e, const char *node, uint64_t now_ms)
{
    json_int_t before = json_integer_value(json_object_get(e->rejected, node));

    if (!e->rejected)
        e->rejected = json_object();
    (void)json_object_set_new(e->rejected, node, json_integer(before + 1));
    e->rejections++;
    e->rejected_ms = now_ms;
}

void dc_entry_problem(struct dc_entry *e, const char *uid, const char *text)
{
    if (set_text(&e->problem, text))
        (void)snprintf(e->problem_of, sizeof e->problem_of, "%s", uid);
}

uint64_t dc_object_version(const json_t *object)
{
    const char *text = dc_json_str(object, "metadata.resourceVersion");
    uint64_t version = 0;

    return text && dc_parse_u64(text, &version) ? version : 0;
}

/* The watch may be faster than the answer to a write: nothing would come any more that lets go of it. */
static bool is_detached(const struct dc_entry *e, const json_t *attachment)
{
    return e->detached[0] && dc_json_text_is(attachment, "metadata.uid", e->detached);
}

void dc_entry_keep(struct dc_entry *e, enum dc_own which, json_t *object)
{
    if (!object || !json_object_get(object, "metadata") ||
        (which == DC_OWN_ATTACHMENT && is_detached(e, object)))
        return;
    json_decref(e->own[which]);
    e->own[which] = json_incref(object);
}

void dc_entry_drop_older(struct dc_entry *e, enum dc_own which, const json_t *object, bool gone)
{
    json_t *own = e->own[which];

    /* So that an answer which is still to come does not bring it back. */
    if (gone && which == DC_OWN_HIDDEN)
        (void)snprintf(e->gone, sizeof e->gone, "%s",
                       dc_json_text_or_empty(object, "metadata.uid"));
    if (!own)
        return;
    bool later = dc_object_version(object) >= dc_object_version(own);
    /* There is one P at a time: a later one says that ours is gone. */
    bool over =
        dc_json_is_same_object(own, object) ? gone || later : later && which == DC_OWN_HIDDEN;
    if (!over)
        return;
    json_decref(own);
    e->own[which] = NULL;
}

void dc_entry_attached(struct dc_entry *e, const json_t *attachment, bool gone)
{
    const char *name = dc_json_text_or_empty(attachment, "metadata.name");

    dc_entry_drop_older(e, DC_OWN_ATTACHMENT, attachment, gone);
    if (gone)
        (void)snprintf(e->detached, sizeof e->detached, "%s",
                       dc_json_text_or_empty(attachment, "metadata.uid"));
    if (!gone && !is_detached(e, attachment))
        (void)snprintf(e->attachment, sizeof e->attachment, "%s", name);
    else if (strcmp(e->attachment, name) == 0)
        e->attachment[0] = '\0';
}

json_t *dc_entry_newest(const struct dc_entry *e, enum dc_own which, json_t *cached)
{
    json_t *own = e->own[which];

    if (!own)
        return cached;
    if (!cached) /* what others make is gone when the cache says so */
        return which == DC_OWN_HIDDEN || which == DC_OWN_ATTACHMENT ? own : NULL;
    return dc_object_version(own) >= dc_object_version(cached) ? own : cached;
}

struct dc_entry *dc_returned_note(struct dc_key_list *entries, const char *volumes_ns,
                                  const json_t *volume)
{
    const char *uid;
    struct dc_entry *e;

    if (!dc_volume_is_returned(volume, volumes_ns, &uid))
        return NULL;
    e = dc_entry_get(entries, uid);
    if (e)
        e->returned = true;
    return e;
}
