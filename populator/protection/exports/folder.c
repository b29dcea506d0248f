// SPDX-License-Identifier: Apache-2.0
/* exports/folder.c - see folder.h. */
#include "exports/folder.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/num.h"
#include "exports/destination.h"
#include "exports/objects.h"
#include "exports/retry.h"
#include "exports/stored_snapshots.h"

typedef Decant__V1alpha1__ReserveFolderRequest Request;
typedef Decant__V1alpha1__ReserveFolderResponse Response;

static char *borrow_text(const char *text)
{
    return (char *)(uintptr_t)text; /* messages do not know const; these are only read */
}

static const json_t *export_of(const struct dc_ex_entry *e)
{
    return dc_kube_cache_by_uid(e->control->context.exports, e->uid);
}

static void fail_for_memory(struct dc_ex_entry *e)
{
    dc_ex_fail_step(e, "OutOfMemory", "VolumeExport");
}

/* req has its objects, and whom it replaces. mark: the name of the object below the url of the export. */
static void send_request(struct dc_ex_entry *e, const json_t *owner, const char *mark,
                         Request *req, const struct dc_ex_object_call *how)
{
    dc_autojson json_t *to = dc_ex_object_destination(dc_ex_destination(export_of(e)), mark);
    struct dc_source_message source;
    char name[DC_EX_TEXT_SIZE];

    if (!to) {
        fail_for_memory(e);
        return;
    }
    dc_source_message(to, &e->login, NULL, &source);
    (void)snprintf(name, sizeof name, "VolumeExport %s/%s", e->ns,
                   dc_json_text_or_empty(owner, "metadata.name"));
    req->mark = &source.source;
    req->owner = borrow_text(dc_json_text_or_empty(owner, "metadata.uid"));
    req->owner_name = name;
    dc_ex_call_any_agent(e, how, &req->base);
}

/* --- The folder of a backup --- */

static const json_t *find_owner(const struct dc_ex_entry *e)
{
    const struct dc_kube_cache *exports = e->control->context.exports;
    const json_t *export = export_of(e);

    for (void *it = dc_kube_cache_first(exports); it; it = dc_kube_cache_next(exports, it))
        if (dc_ex_is_child(dc_kube_cache_object(it), export))
            return dc_kube_cache_object(it);
    return export;
}

static void grant_folder(struct dc_ex_entry *e)
{
    for (unsigned i = 0; i < e->volumes.n; i++) {
        struct dc_ex_memory *m = &e->volumes.all[i].memory;

        m->has_folder = true;
        if (strcmp(m->failure, DC_EX_FOLDER_TAKEN) == 0)
            m->failure[0] = '\0';
    }
    /* Failures in a row go on counting: the push may be what fails. */
    dc_ex_memory_of(e)->failure[0] = '\0';
}

static void refuse_folder(struct dc_ex_entry *e, const char *owner_name, const char *obstacle)
{
    char why[DC_EX_TEXT_SIZE / 2], text[DC_EX_TEXT_SIZE];

    if (strcmp(obstacle, DC_EX_MANIFESTS) == 0)
        (void)snprintf(why, sizeof why, "has a complete backup, which is never written again");
    else if (obstacle[0])
        (void)snprintf(why, sizeof why, "has the object %.200s of another writer", obstacle);
    else
        (void)snprintf(why, sizeof why, "belongs to another %.200s", owner_name);
    (void)snprintf(
        text, sizeof text,
        "the folder in the bucket %s. Create a VolumeExport with another url; or, if "
        "nobody needs or writes that folder, delete all its objects",
        why);
    dc_ex_note_failure(dc_ex_memory_of(e), DC_EX_FOLDER_TAKEN, text);
}

static void on_folder(struct dc_ex_entry *e, const ProtobufCMessage *msg)
{
    const Response *is = (const Response *)msg;

    if (!is->obstacle[0] && dc_json_text_is(find_owner(e), "metadata.uid", is->owner))
        grant_folder(e);
    else
        refuse_folder(e, is->owner_name, is->obstacle);
}

/* --- The same during an upgrade, while no agent knows marks --- */

/* The folder stays without a mark, but is at least nobody's that can be seen. */
static const char *const probed[] = {DC_EX_MANIFESTS, DC_BACKUP_OWNER};

static void on_probed(struct dc_ex_entry *e, const ProtobufCMessage *msg)
{
    const Decant__V1alpha1__FillError *refusal =
        ((const Decant__V1alpha1__ProbeSourceResponse *)msg)->refusal;
    const enum dc_err_kind kind = refusal ? dc_err_kind_of(refusal->reason) : DC_OK;
    const unsigned step = e->objects.probed;

    e->objects.probed = 0;
    /* A text is refused as no disk image. */
    if (kind == DC_OK || kind == DC_BAD_INPUT || kind == DC_UNSUPPORTED || kind == DC_CORRUPT)
        refuse_folder(e, "", probed[step]);
    else if (kind != DC_NOT_FOUND && kind != DC_DENIED)
        dc_ex_note_failure(dc_ex_memory_of(e), dc_ex_push_reason(refusal->reason),
                           refusal->message);
    else if (step + 1 < DC_LEN(probed))
        e->objects.probed = step + 1;
    else
        grant_folder(e);
}

static void probe_folder(struct dc_ex_entry *e)
{
    static const struct dc_ex_object_call how = {.method = "ProbeSource", .reply = on_probed};
    Decant__V1alpha1__ProbeSourceRequest req = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    dc_autojson json_t *to =
        dc_ex_object_destination(dc_ex_destination(export_of(e)), probed[e->objects.probed]);
    struct dc_source_message source;

    if (!to) {
        fail_for_memory(e);
        return;
    }
    dc_source_message(to, &e->login, NULL, &source);
    req.source = &source.source;
    dc_ex_call_any_agent(e, &how, &req.base);
}

/* From malloc; the texts are borrowed. */
static char **list_texts(const json_t *array)
{
    char **all = array ? calloc(json_array_size(array) + 1, sizeof *all) : NULL;

    for (size_t i = 0; all && i < json_array_size(array); i++)
        all[i] = borrow_text(json_string_value(json_array_get(array, i)));
    return all;
}

void dc_ex_reserve_folder(struct dc_ex_entry *e, const json_t *export)
{
    static const struct dc_ex_object_call how = {"ReserveFolder", on_folder, probe_folder};
    Request req = DECANT__V1ALPHA1__RESERVE_FOLDER_REQUEST__INIT;
    dc_autojson json_t *all = dc_ex_object_names(export, DC_EX_ALL_OBJECTS);
    dc_autojson json_t *unwritten = dc_ex_object_names(export, DC_EX_UNWRITTEN_OBJECTS);
    dc_autofree char **objects = list_texts(all), **absent = list_texts(unwritten);

    if (!objects || !absent) {
        fail_for_memory(e);
        return;
    }
    req.objects = objects;
    req.n_objects = json_array_size(all);
    req.absent = absent;
    req.n_absent = json_array_size(unwritten);
    send_request(e, find_owner(e), DC_BACKUP_OWNER, &req, &how);
}

/* --- The url of a schedule --- */

static const char *name_url_mark(const json_t *export, char ret[DC_EX_TEXT_SIZE])
{
    (void)snprintf(ret, DC_EX_TEXT_SIZE, DC_BACKUP_OWNER "-%.200s",
                   dc_json_text_or_empty(export, "spec.source.name"));
    return ret;
}

static void grant_url(struct dc_ex_entry *e)
{
    e->schedule.url = DC_EX_URL_FRESH;
    dc_ex_forget_failure(dc_ex_memory_of(e));
}

static void refuse_url(struct dc_ex_entry *e, const Response *is)
{
    char mark[DC_EX_TEXT_SIZE], text[DC_EX_TEXT_SIZE];

    (void)snprintf(
        text, sizeof text,
        "another %.150s stores snapshots with the same names at this url. Create a "
        "VolumeExport with another url; or stop the other one, and delete the object "
        "%.220s there",
        is->owner_name[0] ? is->owner_name : "writer", name_url_mark(export_of(e), mark));
    e->schedule.url = DC_EX_URL_UNKNOWN;
    dc_ex_note_failure(dc_ex_memory_of(e), DC_EX_FOLDER_TAKEN, text);
}

static void on_url(struct dc_ex_entry *e, const ProtobufCMessage *msg)
{
    const Response *is = (const Response *)msg;
    const json_t *rival = dc_kube_cache_by_uid(e->control->context.exports, is->owner);
    struct dc_ex_schedule_memory *s = &e->schedule;
    const bool was_replacing = s->rival[0] != '\0';

    if (was_replacing && strcmp(is->owner, e->uid) == 0)
        memcpy(s->replaced, s->rival, sizeof s->replaced);
    s->rival[0] = '\0';
    if (strcmp(is->owner, e->uid) == 0)
        grant_url(e);
    else if (!is->owner[0] || was_replacing || (rival && !dc_json_is_deleting(rival)) ||
             dc_json_text_is(export_of(e), "status.replacedOwner", is->owner))
        refuse_url(e, is);
    else
        (void)snprintf(s->rival, sizeof s->rival, "%s", is->owner);
}

static void go_on_without_mark(struct dc_ex_entry *e)
{
    grant_url(e);
    dc_queue_progress(&e->control->work.queue, &e->item);
}

void dc_ex_reserve_url(struct dc_ex_entry *e, const json_t *export)
{
    static const struct dc_ex_object_call how = {"ReserveFolder", on_url, go_on_without_mark};
    Request req = DECANT__V1ALPHA1__RESERVE_FOLDER_REQUEST__INIT;
    char mark[DC_EX_TEXT_SIZE];

    req.replaces = e->schedule.rival;
    send_request(e, export, name_url_mark(export, mark), &req, &how);
}

/* --- Delete --- */

/* The status lists it until then, so that another controller deletes the rest of it. */
static void on_removed(struct dc_ex_entry *e, const ProtobufCMessage *msg)
{
    const char *kept = ((const Decant__V1alpha1__RemoveBackupResponse *)msg)->kept;
    const json_t *export = export_of(e);
    struct dc_ex_schedule_memory *s = &e->schedule;
    struct dc_err ignored = {0};
    char text[DC_EX_TEXT_SIZE];

    dc_ex_forget_failure(dc_ex_memory_of(e));
    memcpy(s->removed, s->removing, sizeof s->removed);
    if (!kept[0] || !dc_json_find(dc_json_at(export, "status.snapshots"), "name", s->removed))
        return;
    (void)snprintf(text, sizeof text,
                   "the folder %s is outdated, but stays in the bucket, as %.200s; delete it "
                   "yourself if nobody needs it",
                   s->removed, kept);
    (void)dc_kube_event(e->control->runtime->events, export, DC_KUBE_WARNING, "NotDeleted",
                        text, &ignored);
}

void dc_ex_remove_backup(struct dc_ex_entry *e, const json_t *export, const char *snapshot)
{
    static const struct dc_ex_object_call how = {.method = "RemoveBackup", .reply = on_removed};
    Decant__V1alpha1__RemoveBackupRequest req = DECANT__V1ALPHA1__REMOVE_BACKUP_REQUEST__INIT;
    const json_t *listed =
        dc_json_find(dc_json_at(export, "status.snapshots"), "name", snapshot);
    dc_autofree char *mark = dc_asprintf("%s/" DC_BACKUP_OWNER, snapshot);
    dc_autojson json_t *to =
        mark ? dc_ex_object_destination(dc_ex_destination(export), mark) : NULL;
    struct dc_source_message source;

    if (!to) {
        fail_for_memory(e);
        return;
    }
    (void)snprintf(e->schedule.removing, sizeof e->schedule.removing, "%s", snapshot);
    dc_source_message(to, &e->login, NULL, &source);
    req.mark = &source.source;
    req.owner = e->uid;
    req.unmarked = listed != NULL;
    req.unmarked_bytes = (uint64_t)dc_json_int(listed, "storedBytes");
    dc_ex_call_any_agent(e, &how, &req.base);
}
