// SPDX-License-Identifier: Apache-2.0
/* observe/entry.c - updates and frees the in-memory state of a PVC or Import. */
#include "observe/entry.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/cleanup.h"
#include "shared/agent_client/remote_source.h"

void dc_text_set(char **text, const char *value)
{
    size_t length = strnlen(value, DC_TEXT_SIZE - 1);

    /* A status cannot contain part of a UTF-8 character. */
    while (length > 0 && ((unsigned char)value[length] & 0xc0) == 0x80)
        length--;
    if (strlen(dc_text(*text)) == length && memcmp(dc_text(*text), value, length) == 0)
        return;
    free(*text);
    *text = length > 0 ? dc_xstrndup(value, length) : NULL;
}

void dc_probe_forget(struct dc_probe_findings *p)
{
    free(p->validator);
    free(p->message);
    free(p->digest);
    free(p->version);
    free(p->variant);
    free(p->node);
    json_decref(p->labels);
    json_decref(p->backup);
    *p = (struct dc_probe_findings){0};
}

void dc_probe_copy(struct dc_probe_findings *to, const struct dc_probe_findings *from)
{
    struct dc_probe_findings copy = *from;

    copy.validator = copy.message = copy.digest = copy.version = copy.variant = copy.node =
        NULL;
    json_incref(copy.labels);
    json_incref(copy.backup);
    dc_text_set(&copy.validator, dc_text(from->validator));
    dc_text_set(&copy.message, dc_text(from->message));
    dc_text_set(&copy.version, dc_text(from->version));
    dc_text_set(&copy.node, dc_text(from->node));
    dc_text_set(&copy.variant, dc_text(from->variant));
    dc_text_set(&copy.digest, dc_text(from->digest));
    dc_probe_forget(to);
    *to = copy;
}

/*
 * A slow listing stays valid for as long as it took, because repeating it could not give a
 * fresher result.
 */
uint64_t dc_probe_fresh_ms(const struct dc_probe_findings *p, uint64_t now_ms)
{
    const uint64_t until_ms =
        p->at_ms + (p->listing_ms > DC_PROBE_FRESH_MS ? p->listing_ms : DC_PROBE_FRESH_MS);

    return now_ms < until_ms ? until_ms - now_ms : 0;
}

void dc_secrets_forget(struct dc_secrets_findings *s)
{
    dc_credentials_done(&s->values);
    free(s->problem);
    *s = (struct dc_secrets_findings){0};
}

void dc_fill_forget(struct dc_fill_findings *f)
{
    assert(!f->subscription.stream);
    free(f->digest);
    free(f->message);
    free(f->labels);
    free(f->content_sum);
    free(f->refused_by);
    free(f->upload_problem);
    free(f->download_waits);
    free(f->second_agent_error);
    free(f->checkpoint);
    *f = (struct dc_fill_findings){0};
}

unsigned dc_fill_count_fruitless_tries(const struct dc_fill_findings *f,
                                       const char *temporary_pvc_uid, int64_t generation)
{
    bool known = strcmp(f->temporary_pvc_uid, temporary_pvc_uid) == 0;
    int64_t unseen = generation - 1 - (known ? f->generation : 1);
    unsigned idle = known && f->durable_bytes <= f->best_durable_bytes ? f->fruitless_tries : 0;

    return idle + (unsigned)DC_MAX(unseen, (int64_t)0);
}

static uint64_t hash_failure(const struct dc_fill_findings *f)
{
    return dc_hash_text(f->reason) + f->volume_missing;
}

unsigned dc_fill_count_repeats(const struct dc_fill_findings *f)
{
    if (f->state != DC_FILL_FAILED || f->durable_bytes > f->best_durable_bytes)
        return 0;
    return hash_failure(f) == f->repeated_failure ? f->repeats + 1 : 1;
}

void dc_fill_store_checkpoint(struct dc_fill_findings *f, const char *text)
{
    if (!text[0] || (f->checkpoint && strcmp(f->checkpoint, text) == 0))
        return;
    free(f->checkpoint);
    f->checkpoint = dc_xstrdup(text);
    f->unsaved = true;
}

void dc_fill_drop_checkpoint(struct dc_fill_findings *f)
{
    free(f->checkpoint);
    f->checkpoint = NULL;
    f->unsaved = false;
    f->starts_over = true;
}

void dc_fill_reset_for_retry(struct dc_fill_findings *f, const char *temporary_pvc_uid,
                             int64_t generation)
{
    bool same = strcmp(f->temporary_pvc_uid, temporary_pvc_uid) == 0;
    /* A try that was superseded while running does not count as a failure. */
    bool failed = f->state != DC_FILL_RUNNING;
    unsigned idle =
        same ? dc_fill_count_fruitless_tries(f, temporary_pvc_uid, generation) + failed : 0;
    uint64_t reached = same ? DC_MAX(f->best_durable_bytes, f->durable_bytes) : 0;
    char *checkpoint = same ? f->checkpoint : NULL;
    const unsigned repeats = same ? dc_fill_count_repeats(f) : 0;
    const uint64_t failure = hash_failure(f);

    if (same)
        f->checkpoint = NULL;
    dc_fill_forget(f);
    f->checkpoint = checkpoint;
    f->generation = generation;
    f->fruitless_tries = idle;
    f->best_durable_bytes = reached;
    f->repeats = repeats;
    f->repeated_failure = failure;
    (void)snprintf(f->temporary_pvc_uid, sizeof f->temporary_pvc_uid, "%s", temporary_pvc_uid);
}

/* --- The entry --- */

void dc_entry_done(struct dc_entry *e)
{
    char *const texts[] = {e->ns,
                           e->name,
                           e->source_name,
                           e->kept_route,
                           e->provisioning_error,
                           e->last.refusal,
                           e->last.rejected,
                           e->last.refused_by,
                           e->last.second_agent_node,
                           e->last.release_node,
                           e->last.release_bundle};

    dc_secrets_forget(&e->secrets);
    dc_probe_forget(&e->probe);
    dc_fill_forget(&e->fill);
    for (size_t i = 0; i < DC_LEN(texts); i++)
        free(texts[i]);
    json_decref(e->last.pod_sharers);
    dc_copy_certificate_free(e->last.certificate);
    json_decref(e->rejected);
    json_decref(e->replaced);
    free(e->fallback.counted_uid);
}

static void set_text(char **s, const char *value)
{
    if (*s && strcmp(*s, value) == 0)
        return;
    free(*s);
    *s = dc_xstrdup(value);
}

void dc_entry_set_names(struct dc_entry *e, const char *ns, const char *name,
                        const char *source)
{
    set_text(&e->ns, ns);
    set_text(&e->name, name);
    set_text(&e->source_name, source);
}

void dc_entry_reset_if_source_changed(struct dc_entry *e, const json_t *source,
                                      const char *retry)
{
    int64_t generation = dc_json_int(source, "metadata.generation");

    if (strcmp(e->source_uid, dc_uid(source)) == 0 && e->source_generation == generation &&
        e->retry_hash == dc_hash_text(retry))
        return;
    (void)snprintf(e->source_uid, sizeof e->source_uid, "%s", dc_uid(source));
    e->source_generation = generation;
    e->retry_hash = dc_hash_text(retry);
    dc_secrets_forget(&e->secrets);
    dc_probe_forget(&e->probe);
    e->restarts = e->rejections = 0;
    e->growth = (struct dc_growth){0};
    json_decref(dc_steal(e->replaced));
    free(e->fallback.counted_uid);
    e->fallback = (struct dc_fallback_findings){0};
}

void dc_entry_reject_node(struct dc_entry *e, const char *node, uint64_t now_ms)
{
    json_int_t before = json_integer_value(json_object_get(e->rejected, node));

    if (!e->rejected)
        e->rejected = json_object();
    (void)json_object_set_new(e->rejected, node, json_integer(before + 1));
    e->rejections++;
    e->rejected_ms = now_ms;
}

void dc_entry_record_replacement(struct dc_entry *e, const char *temporary_pvc_uid,
                                 const char *node)
{
    if (!e->replaced)
        e->replaced = json_object();
    (void)dc_json_put(e->replaced, temporary_pvc_uid, json_string(node));
}

bool dc_entry_has_failed_on(const struct dc_entry *e, const char *node)
{
    const char *uid;
    json_t *failed;

    json_object_foreach (e->replaced, uid, failed)
        if (strcmp(json_string_value(failed), node) == 0)
            return true;
    return false;
}
