// SPDX-License-Identifier: Apache-2.0
/* importcrons/observe.c - turns a DataImportCron's related objects into its plan's input. */
#include "importcrons/observe.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/time/clock.h"
#include "registry/reference.h"

#define KEEP 3 /* The default for spec.importsToKeep. */

/* --- The DataImportCron --- */

/*
 * Derives the poll jitter from the source's key, so that DataImportCrons with the same source
 * are due together and share a poll.
 */
static unsigned get_poll_jitter(const char *key)
{
    size_t len = strlen(key);

    return (unsigned)(strtoul(len > 6 ? key + len - 6 : key, NULL, 16) % 1000);
}

static void observe_schedule(const json_t *cron, const struct dc_ic_memory *memory,
                             struct dc_ic_observation *s)
{
    dc_autojson json_t *poll = dc_ic_build_poll(cron);
    /* Pass only the schedule. The CRD would preserve an unsupported timeZone field. */
    dc_autojson json_t *timed =
        json_pack("{s{sO*}}", "spec", "schedule", dc_json_at(cron, "spec.schedule"));
    struct dc_ic_observed *o = &s->observed;

    (void)dc_schedule_read(timed, o->now_s, &o->schedule, &s->schedule_problem);
    o->schedule_problem = s->schedule_problem.msg;
    dc_ic_poll_key(poll, s->source);
    o->spread = get_poll_jitter(s->source);
    o->last_poll_s = dc_time_s(cron, "status.lastExecutionTimestamp");
    /*
     * A time in the future comes from a wrong API server clock, and would suspend polling until
     * then.
     */
    if (o->last_poll_s > o->now_s + DC_SCHEDULE_SKEW_S)
        o->last_poll_s = memory->polled_s <= o->now_s ? memory->polled_s : 0;
    o->created_s = dc_ic_created_s(cron);
    int64_t asked_ms = 0;
    (void)dc_clock_parse(dc_json_annotation_or_empty(cron, DC_IC_ANNOTATION_NEXT_POLL),
                         &asked_ms);
    o->asked_s = asked_ms / 1000;
}

/* deploy/cdi/admission.yaml has authorised any reference to another namespace. */
static const json_t *find_source_claim(struct dc_view *v, const json_t *cron)
{
    const json_t *source = dc_json_at(cron, "spec.template.spec.source.pvc");
    const char *ns = dc_json_text_or_empty(source, "namespace");

    return dc_view_get(v, DC_KUBE_PVC, ns[0] ? ns : dc_namespace(cron),
                       dc_json_text_or_empty(source, "name"));
}

static void observe_digest(struct dc_view *v, const json_t *cron, struct dc_ic_observation *s)
{
    const char *wanted = dc_json_annotation(cron, DC_IC_ANNOTATION_DIGEST);
    const char *polled = dc_json_annotation(cron, DC_IC_ANNOTATION_POLLED);
    struct dc_ic_observed *o = &s->observed;

    o->follows_claim = dc_json_at(cron, "spec.template.spec.source.pvc") != NULL;
    o->image_stream =
        dc_json_at(cron, "spec.template.spec.source.registry.imageStream") != NULL;
    if (o->image_stream)
        s->digest[0] = '\0';
    else if (o->follows_claim)
        dc_ic_digest_of_claim(find_source_claim(v, cron), s->digest);
    else if (wanted && dc_oci_digest_valid(wanted))
        (void)snprintf(s->digest, sizeof s->digest, "%s", wanted);
    o->digest = s->digest;
    o->digest_was_polled = polled && strcmp(polled, s->digest) == 0;
}

/* --- The poll --- */

static enum dc_ic_poll observe_polled_digest(struct dc_ic_observation *s,
                                             struct dc_ic_memory *memory)
{
    dc_ic_digest_of(s->poll, s->found);
    if (s->found[0]) {
        memory->poll_problem[0] = '\0';
        return DC_IC_POLL_FOUND;
    }
    (void)snprintf(memory->poll_problem, sizeof memory->poll_problem, "%s",
                   dc_json_str(s->poll, "spec.checksumFile")
                       ? "the checksum file has no SHA-256 or SHA-512 checksum of the image; "
                         "specify another file"
                       : "the server sends neither an ETag nor a date for the file, so new "
                         "versions cannot be recognised; specify a checksum file in the "
                         "annotation " DC_ANNOTATION_CHECKSUM_FILE);
    return DC_IC_POLL_RUNNING;
}

/* Users can edit an Import, so check that its condition refers to the current generation. */
static bool is_condition_current(const json_t *poll, const json_t *probed)
{
    const json_t *seen = json_object_get(probed, "observedGeneration");

    return !seen || json_equal(seen, dc_json_at(poll, "metadata.generation"));
}

static void add_source_key(const json_t *import, struct dc_keys *ret)
{
    char key[DC_DIGEST_TEXT];

    if (!dc_json_label(import, DC_DS_LABEL_CRON) || dc_json_is_deleting(import))
        return;
    dc_ic_poll_key(import, key);
    dc_keys_add(ret, NULL, key);
}

/*
 * Returns another DataImportCron's poll of the same source that started after ours became due,
 * or NULL.
 */
static const json_t *find_shared_poll(struct dc_view *v, const struct dc_ic_observation *s)
{
    static const struct dc_index polls_by_source = {DC_KUBE_IMPORT, add_source_key};
    int64_t due_s = dc_ic_poll_due(&s->observed);
    const json_t *poll;
    size_t i;

    if (due_s > s->observed.now_s || !s->source[0])
        return NULL;
    const json_t *polls = dc_view_find(v, &polls_by_source, NULL, s->source);
    json_array_foreach (polls, i, poll)
        if (dc_ic_created_s(poll) >= due_s)
            return poll;
    return NULL;
}

static enum dc_ic_poll observe_poll(struct dc_view *v, const json_t *cron,
                                    struct dc_ic_observation *s, struct dc_ic_memory *memory)
{
    struct dc_ic_observed *o = &s->observed;
    char name[DC_IC_POLL_NAME_SIZE];
    const json_t *probed;

    s->poll = dc_view_get(v, DC_KUBE_IMPORT, dc_namespace(cron), dc_ic_poll_name(cron, name));
    if (!s->poll) {
        s->poll = find_shared_poll(v, s);
        o->poll.shared = s->poll != NULL;
    }
    if (!s->poll)
        return DC_IC_POLL_NONE;
    o->poll.begun_s = dc_ic_created_s(s->poll);
    if (dc_json_is_deleting(s->poll))
        return DC_IC_POLL_ENDING;
    probed = dc_json_condition(s->poll, "Probed");
    if (!is_condition_current(s->poll, probed))
        return DC_IC_POLL_RUNNING;
    if (dc_json_text_is(probed, "status", "True"))
        return observe_polled_digest(s, memory);
    if (probed)
        (void)snprintf(memory->poll_problem, sizeof memory->poll_problem, "%s",
                       dc_json_text_or_empty(probed, "message"));
    return DC_IC_POLL_RUNNING;
}

/* --- Images --- */

/* Returns a stored image of the desired version in another format or StorageClass, or NULL. */
static const json_t *find_origin(struct dc_view *v, const struct dc_ic_observation *s)
{
    const struct dc_ic_observed *o = &s->observed;
    const char *ns = dc_namespace(s->cron);
    char prefix[DC_IC_IMAGE_NAME_SIZE];

    if (o->lacks_claim)
        return dc_view_get(v, DC_KUBE_SNAPSHOT, ns, s->image);
    /*
     * Prefer importing the latest version from a registry by digest, which works even if the
     * old storage has failed.
     */
    if (o->has_image || !o->digest[0] ||
        (o->digest_was_polled && dc_json_at(s->cron, "spec.template.spec.source.registry")))
        return NULL;
    const size_t length = strlen(dc_ic_image_name(s->cron, s->digest, "", prefix));
    for (const struct dc_ic_image *image = o->images; image < o->images + o->n_images; image++)
        if (image->step == DC_IC_COMPLETE && !image->deleting &&
            strncmp(image->name, prefix, length) == 0 &&
            (!image->name[length] || strlen(image->name) == length + 1 + DC_IC_CLASS_DIGITS))
            return dc_view_get(v, image->snapshot ? DC_KUBE_SNAPSHOT : DC_KUBE_PVC, ns,
                               image->name);
    return NULL;
}

static void observe_images(struct dc_view *v, const json_t *cron, struct dc_ic_observation *s)
{
    struct dc_ic_observed *o = &s->observed;

    dc_ic_choose_image_name(v, cron, s->digest, dc_name(s->storage.class), s->image);
    o->has_image = o->digest[0] && dc_ic_observe_image(v, cron, s->image, &o->image);
    o->wants_claims =
        dc_json_text_is(s->storage.profile, "status.dataImportCronSourceFormat", "pvc");
    if (o->wants_claims && o->has_image && o->image.snapshot && o->image.step == DC_IC_COMPLETE)
        o->lacks_claim =
            !dc_ic_prefer_claim(v, dc_namespace(cron), &o->image) && !o->image.deleting;
    o->n_images = dc_ic_list_images(v, cron, o->keep, &o->images);
    s->origin = find_origin(v, s);
}

/* Returns true, and records the error, if an unrelated object has the image's name. */
static bool has_name_conflict(struct dc_view *v, enum dc_kube_kind kind,
                              struct dc_ic_observation *s)
{
    const json_t *object = dc_view_get(v, kind, dc_namespace(s->cron), s->image);

    if (!object || dc_json_label(object, DC_DS_LABEL_CRON))
        return false;
    (void)snprintf(s->taken, sizeof s->taken,
                   "%s %s exists and has no label " DC_DS_LABEL_CRON
                   "; delete it, or add the label with the name of this DataImportCron",
                   kind == DC_KUBE_PVC ? "PVC" : dc_kube_resource(kind)->kind, s->image);
    s->observed.refusal = s->taken;
    return true;
}

/*
 * Checks the name of the next object to create. A DataVolume would adopt an unrelated PVC,
 * which would then be cloned and eventually deleted as an image.
 */
static bool is_name_taken(struct dc_view *v, struct dc_ic_observation *s)
{
    const struct dc_ic_observed *o = &s->observed;

    if (o->has_image && !o->lacks_claim)
        return o->wants_snapshots && has_name_conflict(v, DC_KUBE_SNAPSHOT, s);
    return o->digest[0] && (has_name_conflict(v, DC_KUBE_PVC, s) ||
                            has_name_conflict(v, DC_KUBE_DATAVOLUME, s));
}

/* --- The DataSource --- */

static void observe_datasource(struct dc_view *v, const json_t *cron,
                               struct dc_ic_observation *s)
{
    struct dc_ic_observed *o = &s->observed;
    const char *managed = dc_json_text_or_empty(cron, "spec.managedDataSource");
    const json_t *other;

    s->datasource = dc_view_get(v, DC_KUBE_DATASOURCE, dc_namespace(cron), managed);
    o->datasource.name = managed;
    o->datasource.cron = s->datasource ? dc_json_label(s->datasource, DC_DS_LABEL_CRON) : "";
    o->datasource.snapshot = dc_json_at(s->datasource, "spec.source.snapshot") != NULL;
    o->datasource.image = dc_json_text_or_empty(s->datasource, o->datasource.snapshot
                                                                   ? "spec.source.snapshot.name"
                                                                   : "spec.source.pvc.name");
    if (!s->datasource) {
        o->datasource.state = DC_IC_NO_DATASOURCE;
        return;
    }
    if (!o->datasource.cron || !o->datasource.cron[0]) {
        o->datasource.cron = "";
        o->datasource.state = DC_IC_UNMANAGED;
        return;
    }
    other = strcmp(o->datasource.cron, dc_name(cron)) == 0
                ? NULL
                : dc_view_get(v, DC_KUBE_IMPORTCRON, dc_namespace(cron), o->datasource.cron);
    o->datasource.state = dc_json_text_is(other, "spec.managedDataSource", managed)
                              ? DC_IC_OTHER_CRON
                              : DC_IC_OWN;
}

/* --- Entry point --- */

void dc_ic_observe(struct dc_view *v, const json_t *cron, struct dc_ic_memory *memory,
                   struct dc_ic_observation *ret)
{
    struct dc_ic_observed *o = &ret->observed;
    const json_t *keep = dc_json_at(cron, "spec.importsToKeep");

    memset(ret, 0, sizeof *ret);
    ret->cron = cron;
    o->now_s = v->wall_ms / 1000;
    o->keep = json_is_integer(keep) ? (unsigned)json_integer_value(keep) : KEEP;
    o->keeps_all = dc_json_text_is(cron, "spec.garbageCollect", "Never");
    observe_schedule(cron, memory, ret);
    observe_digest(v, cron, ret);
    o->poll.state = observe_poll(v, cron, ret, memory);
    o->poll.digest = ret->found;
    if (o->poll.state == DC_IC_POLL_NONE || o->poll.state == DC_IC_POLL_ENDING)
        memory->poll_refusal[0] = '\0';
    o->poll.problem = memory->poll_problem[0] ? memory->poll_problem : memory->poll_refusal;
    o->poll.gives_way = memory->poll_gives_way;
    o->removal_refusal = memory->removal_refusal[0] ? memory->removal_refusal : NULL;
    ret->storage = dc_dv_choose_storage(v, dc_json_at(cron, "spec.template"));
    observe_datasource(v, cron, ret);
    o->datasource.refusal = memory->datasource_refusal[0] ? memory->datasource_refusal : NULL;
    observe_images(v, cron, ret);
    o->wants_snapshots =
        dc_json_text_is(ret->storage.profile, "status.dataImportCronSourceFormat", "snapshot");
    o->lacks_class = o->wants_snapshots && !dc_ic_snapshot_class(ret->storage.profile)[0];
    if (o->has_image && !o->lacks_claim &&
        (o->image.step != DC_IC_COMPLETE || o->image.snapshot || o->image.has_snapshot ||
         !o->wants_snapshots))
        memory->refusal[0] = '\0';
    o->refusal = memory->refusal;
    o->name_taken = is_name_taken(v, ret);
}
