// SPDX-License-Identifier: Apache-2.0
/* importcrons/observe.c - see observe.h. */
#include "importcrons/observe.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/num.h"
#include "datasources/observe.h"
#include "importcrons/own_images.h"
#include "registry/reference.h"
#include "runtime/claim_data.h"

#define KEEP 3 /* images, where the cron does not say */

static const char *ns_of(const json_t *object)
{
    return dc_json_text_or_empty(object, "metadata.namespace");
}

static const char *name_of(const json_t *object)
{
    return dc_json_text_or_empty(object, "metadata.name");
}

/* 0: none. */
static int64_t parse_time(const char *text)
{
    int64_t ms;

    return text && dc_clock_parse(text, &ms) ? ms / 1000 : 0;
}

/* --- The cron --- */

/* The same for all crons with one source, which then share a poll: the end of the key. */
static unsigned find_spread(const char *key)
{
    size_t len = strlen(key);

    return (unsigned)(strtoul(len > 6 ? key + len - 6 : key, NULL, 16) % 1000);
}

static void observe_schedule(const json_t *cron, const struct dc_ic_memory *memory,
                             struct dc_ic_observation *s)
{
    const char *schedule = dc_json_text_or_empty(cron, "spec.schedule");
    struct dc_ic_observed *o = &s->observed;
    struct dc_err err = {0};

    if (dc_schedule_parse(schedule, &o->schedule, &err) != 0)
        (void)snprintf(s->schedule_problem, sizeof s->schedule_problem, "spec.schedule: %s",
                       err.msg);
    else if (o->schedule.timed && dc_schedule_next(&o->schedule, o->now_s) == DC_SCHEDULE_NEVER)
        (void)snprintf(s->schedule_problem, sizeof s->schedule_problem,
                       "spec.schedule: \"%s\" names a day that never comes", schedule);
    o->schedule_problem = s->schedule_problem;
    o->spread = find_spread(memory->source);
    o->last_poll_s = parse_time(dc_json_str(cron, "status.lastExecutionTimestamp"));
    o->created_s = parse_time(dc_json_str(cron, "metadata.creationTimestamp"));
    o->asked_s = parse_time(dc_json_annotation(cron, DC_IC_NOTE_NEXT));
}

/* Who may name one of another namespace, deploy/cdi/admission.yaml has judged. */
static const json_t *find_source_claim(const struct dc_ic_caches *caches, const json_t *cron)
{
    const json_t *source = dc_json_at(cron, "spec.template.spec.source.pvc");
    const char *ns = dc_json_text_or_empty(source, "namespace");

    return dc_kube_cache_get(caches->claims, ns[0] ? ns : ns_of(cron),
                             dc_json_text_or_empty(source, "name"));
}

static void observe_digest(const struct dc_ic_caches *caches, const json_t *cron,
                           struct dc_ic_observation *s)
{
    const char *wanted = dc_json_annotation(cron, DC_IC_NOTE_DIGEST);
    struct dc_ic_observed *o = &s->observed;

    o->follows_claim = dc_json_at(cron, "spec.template.spec.source.pvc") != NULL;
    o->image_stream =
        dc_json_at(cron, "spec.template.spec.source.registry.imageStream") != NULL;
    if (o->image_stream)
        s->digest[0] = '\0';
    else if (o->follows_claim)
        dc_ic_digest_of_claim(find_source_claim(caches, cron), s->digest);
    else if (wanted && dc_oci_digest_valid(wanted))
        (void)snprintf(s->digest, sizeof s->digest, "%s", wanted);
    o->digest = s->digest;
}

/* --- The poll --- */

static enum dc_ic_poll observe_found(struct dc_ic_observation *s, struct dc_ic_memory *memory)
{
    dc_ic_digest_of(s->poll, s->found);
    if (s->found[0]) {
        memory->poll_problem[0] = '\0';
        return DC_IC_POLL_FOUND;
    }
    (void)snprintf(
        memory->poll_problem, sizeof memory->poll_problem, "%s",
        dc_json_str(s->poll, "spec.checksumFile")
            ? "the checksum file has no SHA-256 or SHA-512 checksum of the image; name another "
              "one"
            : "the server sends neither an ETag nor a date for the file, so new versions "
              "cannot be recognised; name a checksum file in the "
              "annotation " DC_NOTE_CHECKSUM_FILE);
    return DC_IC_POLL_RUNNING;
}

static int64_t begun_s(const json_t *object)
{
    return parse_time(dc_json_str(object, "metadata.creationTimestamp"));
}

/* Users can change an Import: what it says has to be about what it is. */
static bool is_current_answer(const json_t *poll, const json_t *probed)
{
    const json_t *seen = json_object_get(probed, "observedGeneration");

    return !seen || json_equal(seen, dc_json_at(poll, "metadata.generation"));
}

/* Of another cron with the same source: it has begun since this one is due. */
static const json_t *find_shared_poll(const struct dc_ic_caches *caches,
                                      const struct dc_ic_observed *o,
                                      const struct dc_ic_memory *memory)
{
    int64_t due_s = dc_ic_poll_due(o);

    if (due_s > o->now_s || !memory->source[0])
        return NULL;
    for (void *it = dc_kube_cache_first(caches->polls); it;
         it = dc_kube_cache_next(caches->polls, it)) {
        const json_t *poll = dc_kube_cache_object(it);
        char key[DC_DIGEST_TEXT];

        if (begun_s(poll) < due_s || dc_json_is_deleting(poll))
            continue;
        dc_ic_poll_key(poll, key);
        if (strcmp(key, memory->source) == 0)
            return poll;
    }
    return NULL;
}

static enum dc_ic_poll observe_poll(const struct dc_ic_caches *caches, const json_t *cron,
                                    struct dc_ic_observation *s, struct dc_ic_memory *memory)
{
    struct dc_ic_observed *o = &s->observed;
    char name[DC_IC_POLL_NAME_SIZE];
    const json_t *probed;

    s->poll = dc_kube_cache_get(caches->polls, ns_of(cron), dc_ic_poll_name(cron, name));
    if (!s->poll) {
        s->poll = find_shared_poll(caches, o, memory);
        o->poll.shared = s->poll != NULL;
    }
    if (!s->poll)
        return DC_IC_POLL_NONE;
    o->poll.begun_s = begun_s(s->poll);
    if (dc_json_is_deleting(s->poll))
        return DC_IC_POLL_ENDING;
    probed = dc_json_find(dc_json_at(s->poll, "status.conditions"), "type", "Probed");
    if (!is_current_answer(s->poll, probed))
        return DC_IC_POLL_RUNNING;
    if (dc_json_text_is(probed, "status", "True"))
        return observe_found(s, memory);
    if (probed)
        (void)snprintf(memory->poll_problem, sizeof memory->poll_problem, "%s",
                       dc_json_text_or_empty(probed, "message"));
    return DC_IC_POLL_RUNNING;
}

/* --- Images --- */

static void observe_datavolume(const struct dc_ic_caches *caches, const json_t *image,
                               struct dc_ic_image *ret)
{
    const json_t *claim = dc_kube_cache_get(caches->claims, ns_of(image), name_of(image));
    const char *phase = dc_json_text_or_empty(image, "status.phase");
    const json_t *running =
        dc_json_find(dc_json_at(image, "status.conditions"), "type", "Running");
    const char *reason = dc_json_text_or_empty(running, "reason");
    const char *used = dc_json_annotation(image, DC_IC_NOTE_USED);

    *ret = (struct dc_ic_image){.name = name_of(image),
                                .used = used ? used : "",
                                .problem = "",
                                .deleting = dc_json_is_deleting(image)};
    if (strcmp(phase, "Succeeded") == 0 &&
        dc_claim_data_find(caches->volumes, claim) != DC_DATA_MISSING) {
        ret->step = DC_IC_COMPLETE;
        return;
    }
    ret->may_have_data = dc_json_text_is(claim, "status.phase", "Bound") ||
                         dc_json_annotation(image, DC_NOTE_CDI_PRE_POPULATED);
    if (strcmp(phase, "Failed") == 0 || strcmp(reason, "Error") == 0 ||
        strcmp(reason, "ImagePullFailed") == 0) {
        ret->step = DC_IC_FAILED;
        if (strcmp(phase, "Failed") == 0 && dc_json_annotation(image, DC_NOTE_CHECKSUM))
            ret->rejected_s = begun_s(image);
        ret->problem = dc_json_text_or_empty(running, "message");
    } else if (strstr(phase, "InProgress")) {
        ret->step = DC_IC_RUNNING;
    }
}

static void observe_snapshot(const json_t *snapshot, struct dc_ic_image *ret)
{
    const char *used = dc_json_annotation(snapshot, DC_IC_NOTE_USED);
    bool ready = dc_json_bool(snapshot, "status.readyToUse");

    *ret =
        (struct dc_ic_image){.name = name_of(snapshot),
                             .used = used ? used : "",
                             .problem = "",
                             .step = ready ? DC_IC_COMPLETE : DC_IC_RUNNING,
                             .deleting = dc_json_is_deleting(snapshot),
                             .may_have_data = !ready && !dc_json_at(snapshot, "status.error"),
                             .snapshot = true};
}

static void observe_lone_claim(const struct dc_ic_caches *caches, const json_t *claim,
                               struct dc_ic_image *ret)
{
    const char *used = dc_json_annotation(claim, DC_IC_NOTE_USED);
    enum dc_claim_data data = dc_claim_data_find(caches->volumes, claim);

    *ret = (struct dc_ic_image){
        .name = name_of(claim),
        .used = used ? used : "",
        .problem = data == DC_DATA_MISSING
                       ? "the claim is bound to a volume that was not filled from its source"
                       : "",
        .step = data == DC_DATA_THERE     ? DC_IC_COMPLETE
                : data == DC_DATA_MISSING ? DC_IC_FAILED
                                          : DC_IC_WAITING,
        .may_have_data = data != DC_DATA_THERE && dc_json_str(claim, "spec.volumeName"),
        .deleting = dc_json_is_deleting(claim)};
}

/* Kubernetes deletes the others with their DataVolume. */
static const json_t *find_lone_claim(const struct dc_ic_caches *caches, const char *ns,
                                     const char *name)
{
    const json_t *claim = dc_kube_cache_get(caches->labelled, ns, name);

    return dc_json_find(dc_json_at(claim, "metadata.ownerReferences"), "kind", "DataVolume")
               ? NULL
               : claim;
}

const json_t *dc_ic_find_image(const struct dc_ic_caches *caches, const char *ns,
                               const char *name, enum dc_kube_kind *ret_kind)
{
    const json_t *snapshot = dc_kube_cache_get(caches->snapshots, ns, name);
    const json_t *dv = dc_kube_cache_get(caches->images, ns, name);
    bool is_snapshot = snapshot && (!dv || dc_json_bool(snapshot, "status.readyToUse"));

    *ret_kind = is_snapshot ? DC_KUBE_SNAPSHOT : dv ? DC_KUBE_DATAVOLUME : DC_KUBE_PVC;
    return is_snapshot ? snapshot : dv ? dv : find_lone_claim(caches, ns, name);
}

/* Not of an earlier DataVolume of that name. Times are RFC 3339, UTC. */
static bool is_taken_of(const json_t *snapshot, const json_t *dv)
{
    const char *of = dc_json_str(snapshot, "spec.source.persistentVolumeClaimName");

    return (!of || strcmp(of, name_of(dv)) == 0) && begun_s(dv) <= begun_s(snapshot);
}

/* False: there is none. */
static bool observe_image(const struct dc_ic_caches *caches, const char *ns, const char *name,
                          struct dc_ic_image *ret)
{
    const json_t *snapshot = dc_kube_cache_get(caches->snapshots, ns, name);
    const json_t *dv = dc_kube_cache_get(caches->images, ns, name);
    enum dc_kube_kind kind;
    const json_t *image = dc_ic_find_image(caches, ns, name, &kind);

    if (!image)
        return false;
    if (kind == DC_KUBE_SNAPSHOT) {
        observe_snapshot(image, ret);
        /* Only then does the snapshot stand for its data. */
        ret->has_claim = dv && !dc_json_is_deleting(dv) && is_taken_of(snapshot, dv);
        return true;
    }
    if (kind == DC_KUBE_PVC) {
        observe_lone_claim(caches, image, ret);
        return true;
    }
    observe_datavolume(caches, image, ret);
    ret->has_snapshot = snapshot != NULL;
    if (snapshot && ret->step == DC_IC_COMPLETE) /* the driver tries again by itself */
        ret->problem = dc_json_text_or_empty(snapshot, "status.error.message");
    return true;
}

/* Of an image; "": not known. */
static const char *class_of(const struct dc_ic_caches *caches, const char *ns, const char *name)
{
    const json_t *snapshot = dc_kube_cache_get(caches->snapshots, ns, name);
    const char *noted = dc_json_annotation(snapshot, DC_IC_NOTE_CLASS);

    return noted ? noted
                 : dc_json_text_or_empty(dc_kube_cache_get(caches->claims, ns, name),
                                         "spec.storageClassName");
}

/* Those of one kind. Each counts once, as what dc_ic_find_image() finds first. */
static void add_images(const struct dc_ic_caches *caches, const struct dc_kube_cache *cache,
                       const json_t *cron, struct dc_ic_observation *s)
{
    struct dc_ic_observed *o = &s->observed;

    for (void *it = dc_kube_cache_first(cache); it && o->n_images < DC_IC_IMAGES;
         it = dc_kube_cache_next(cache, it)) {
        const json_t *image = dc_kube_cache_object(it);
        const char *ns = ns_of(cron), *name = name_of(image);
        enum dc_kube_kind kind;

        if (strcmp(ns_of(image), ns) != 0)
            continue;
        image = dc_ic_find_image(caches, ns, name, &kind);
        if (dc_ic_is_own_image(cron, image, kind, class_of(caches, ns, name)) &&
            (cache == caches->snapshots || !dc_kube_cache_get(caches->snapshots, ns, name)) &&
            (cache != caches->labelled || !dc_kube_cache_get(caches->images, ns, name)))
            o->n_images += observe_image(caches, ns, name, &s->images[o->n_images]);
    }
}

/* When the default class changes, the image is imported again there. The one of the other class is used until then. */
static void choose_image_name(const struct dc_ic_caches *caches, const json_t *cron,
                              struct dc_ic_observation *s)
{
    const char *wanted = dc_json_text_or_empty(s->storage.class, "metadata.name");
    char other[DC_IC_IMAGE_NAME_SIZE];
    enum dc_kube_kind kind;

    (void)dc_ic_image_name(cron, s->digest, "", s->image);
    if (!wanted[0])
        return;
    (void)dc_ic_image_name(cron, s->digest, wanted, other);
    bool exists = dc_ic_find_image(caches, ns_of(cron), s->image, &kind) != NULL;
    const char *class = class_of(caches, ns_of(cron), s->image);
    if (exists ? class[0] && strcmp(class, wanted) != 0
               : dc_ic_find_image(caches, ns_of(cron), other, &kind) != NULL)
        memcpy(s->image, other, sizeof other);
}

static void mark_cloned(struct dc_ic_observation *s, const char *kind, const char *ns,
                        const char *name)
{
    bool snapshot = strcmp(kind, "VolumeSnapshot") == 0;

    if ((!snapshot && strcmp(kind, "PersistentVolumeClaim") != 0) ||
        strcmp(ns, ns_of(s->cron)) != 0)
        return;
    for (size_t i = 0; i < s->observed.n_images; i++) {
        struct dc_ic_image *image = &s->images[i];
        bool exists = snapshot ? image->snapshot || image->has_snapshot
                               : !image->snapshot || image->has_claim;

        if (exists && strcmp(image->name, name) == 0)
            image->cloned = true;
    }
}

static void mark_source(struct dc_ic_observation *s, const json_t *clone)
{
    const char *ns = dc_json_text_or_empty(clone, "spec.source.namespace");

    mark_cloned(s, dc_json_text_or_empty(clone, "spec.source.kind"), ns[0] ? ns : ns_of(clone),
                dc_json_text_or_empty(clone, "spec.source.name"));
}

/* What a DataVolume or DataSource has in spec.source. */
static void mark_named(struct dc_ic_observation *s, const json_t *object)
{
    const struct dc_ds_ref ref =
        dc_ds_read_source(dc_json_at(object, "spec.source"), ns_of(object));

    if (ref.kind == DC_DS_CLAIM || ref.kind == DC_DS_SNAPSHOT)
        mark_cloned(s, ref.kind == DC_DS_CLAIM ? "PersistentVolumeClaim" : "VolumeSnapshot",
                    ref.ns, ref.name);
}

/* By other DataSources, and by DataVolumes that may not have their Clone yet. */
static void mark_named_images(const struct dc_ic_caches *caches, struct dc_ic_observation *s)
{
    for (void *it = dc_kube_cache_first(caches->datasources); it;
         it = dc_kube_cache_next(caches->datasources, it))
        if (dc_kube_cache_object(it) != s->datasource)
            mark_named(s, dc_kube_cache_object(it));
    for (void *it = dc_kube_cache_first(caches->datavolumes); it;
         it = dc_kube_cache_next(caches->datavolumes, it)) {
        const json_t *dv =
            dc_kube_cache_mentions(it, ns_of(s->cron)) ? dc_kube_cache_object(it) : NULL;

        if (dv && !dc_json_text_is(dv, "status.phase", "Succeeded"))
            mark_named(s, dv);
    }
}

/*
 * By unfinished clones: a DataVolume deletes its Clone when it is done, and a claim is bound then. A claim may also name
 * the image itself, for the CSI driver. Each claim is looked at once, as there may be thousands.
 */
static void mark_cloned_images(const struct dc_ic_caches *caches, struct dc_ic_observation *s)
{
    for (void *it = dc_kube_cache_first(caches->clones); it;
         it = dc_kube_cache_next(caches->clones, it)) {
        const json_t *clone = dc_kube_cache_object(it);

        if (dc_json_find(dc_json_at(clone, "metadata.ownerReferences"), "kind", "DataVolume"))
            mark_source(s, clone);
    }
    for (void *it = dc_kube_cache_first(caches->claims); it;
         it = dc_kube_cache_next(caches->claims, it)) {
        const json_t *claim =
            dc_kube_cache_mentions(it, "\"Pending\"") ? dc_kube_cache_object(it) : NULL;
        const char *kind = dc_json_text_or_empty(claim, "spec.dataSourceRef.kind");
        const char *name = dc_json_text_or_empty(claim, "spec.dataSourceRef.name");

        if (!claim || dc_json_text_is(claim, "status.phase", "Bound"))
            continue;
        if (strcmp(kind, "Clone") == 0)
            mark_source(s, dc_kube_cache_get(caches->clones, ns_of(claim), name));
        else
            mark_cloned(s, kind, ns_of(claim), name);
    }
}

static void observe_images(const struct dc_ic_caches *caches, const json_t *cron,
                           struct dc_ic_observation *s)
{
    struct dc_ic_observed *o = &s->observed;

    choose_image_name(caches, cron, s);
    o->has_image = o->digest[0] && observe_image(caches, ns_of(cron), s->image, &o->image);
    o->images = s->images;
    add_images(caches, caches->snapshots, cron, s);
    add_images(caches, caches->images, cron, s);
    add_images(caches, caches->labelled, cron, s);
    /* Who reads them matters only where one might go. */
    if (o->n_images > 1 || (o->n_images == 1 && (s->images[0].has_claim ||
                                                 strcmp(s->images[0].name, s->image) != 0))) {
        mark_cloned_images(caches, s);
        mark_named_images(caches, s);
    }
}

/* A DataVolume of that name would adopt the claim: it would be cloned as the image, and deleted as one. */
static void observe_namesake(const struct dc_ic_caches *caches, struct dc_ic_observation *s)
{
    struct dc_ic_observed *o = &s->observed;
    const json_t *claim = dc_kube_cache_get(caches->claims, ns_of(s->cron), s->image);

    o->name_taken =
        o->digest[0] && !o->has_image && claim && !dc_json_label(claim, DC_DS_LABEL_CRON);
    if (!o->name_taken)
        return;
    (void)snprintf(s->taken, sizeof s->taken,
                   "claim %s exists and has no label " DC_DS_LABEL_CRON
                   "; delete it, or add the label with the name of this DataImportCron",
                   s->image);
    o->refusal = s->taken;
}

/* --- The DataSource --- */

static void observe_datasource(const struct dc_ic_caches *caches, const json_t *cron,
                               struct dc_ic_observation *s)
{
    struct dc_ic_observed *o = &s->observed;
    const char *managed = dc_json_text_or_empty(cron, "spec.managedDataSource");
    const json_t *other;

    s->datasource = dc_kube_cache_get(caches->datasources, ns_of(cron), managed);
    o->datasource.name = managed;
    o->datasource.cron = s->datasource ? dc_json_label(s->datasource, DC_DS_LABEL_CRON) : "";
    o->datasource.snapshot = dc_json_at(s->datasource, "spec.source.snapshot") != NULL;
    o->datasource.image = dc_json_text_or_empty(s->datasource, o->datasource.snapshot
                                                                   ? "spec.source.snapshot.name"
                                                                   : "spec.source.pvc.name");
    if (!s->datasource)
        return;
    if (!o->datasource.cron || !o->datasource.cron[0]) {
        o->datasource.cron = "";
        o->datasource.state = DC_IC_UNMANAGED;
        return;
    }
    other = strcmp(o->datasource.cron, name_of(cron)) == 0
                ? NULL
                : dc_kube_cache_get(caches->crons, ns_of(cron), o->datasource.cron);
    o->datasource.state = dc_json_text_is(other, "spec.managedDataSource", managed)
                              ? DC_IC_OTHER_CRON
                              : DC_IC_OWN;
}

/* --- All of it --- */

void dc_ic_observe(const struct dc_ic_caches *caches, const json_t *cron, int64_t now_s,
                   struct dc_ic_memory *memory, struct dc_ic_observation *ret)
{
    struct dc_ic_observed *o = &ret->observed;
    const json_t *keep = dc_json_at(cron, "spec.importsToKeep");

    memset(ret, 0, sizeof *ret);
    ret->cron = cron;
    o->now_s = now_s;
    o->keep = json_is_integer(keep) ? (unsigned)json_integer_value(keep) : KEEP;
    o->keeps_all = dc_json_text_is(cron, "spec.garbageCollect", "Never");
    observe_schedule(cron, memory, ret);
    observe_digest(caches, cron, ret);
    o->poll.state = observe_poll(caches, cron, ret, memory);
    o->poll.digest = ret->found;
    o->poll.problem = memory->poll_problem;
    ret->storage = dc_dv_choose_storage(&caches->of_class, dc_json_at(cron, "spec.template"));
    observe_datasource(caches, cron, ret);
    o->datasource.refusal = memory->datasource_refusal[0] ? memory->datasource_refusal : NULL;
    observe_images(caches, cron, ret);
    o->wants_snapshots =
        dc_json_text_is(ret->storage.profile, "status.dataImportCronSourceFormat", "snapshot");
    o->lacks_class =
        o->wants_snapshots && !dc_json_str(ret->storage.profile, "status.snapshotClass");
    if (o->has_image && (o->image.step != DC_IC_COMPLETE || o->image.snapshot ||
                         o->image.has_snapshot || !o->wants_snapshots))
        memory->refusal[0] = '\0';
    o->refusal = memory->refusal;
    observe_namesake(caches, ret);
}
