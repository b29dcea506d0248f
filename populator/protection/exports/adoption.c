// SPDX-License-Identifier: Apache-2.0
/* exports/adoption.c - a schedule takes over the backups of other VolumeExports. Field names: deploy/crds/volumeexports.yaml. */
#include "exports/adoption.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/text/buf.h"
#include "exports/layout.h"

void dc_ex_adoption_done(struct dc_ex_adoption *a)
{
    json_decref(a->from);
    json_decref(a->backups);
    json_decref(a->unfinished);
    *a = (struct dc_ex_adoption){0};
}

static bool has_answer(const json_t *export, const struct dc_ex_adoption *a)
{
    return a->backups && json_equal(a->from, dc_json_at(export, "spec.adoptFrom"));
}

static bool is_recorded(const json_t *export)
{
    return json_equal(dc_json_at(export, "spec.adoptFrom"),
                      dc_json_at(export, "status.adoptedFrom"));
}

bool dc_ex_wants_adoption(const json_t *export, const struct dc_ex_adoption *a)
{
    return json_array_size(dc_json_at(export, "spec.adoptFrom")) > 0 && !is_recorded(export) &&
           !has_answer(export, a);
}

/* --- The call --- */

/* From malloc; the texts are borrowed. member: of each item; NULL: the items are texts. */
static char **list_texts(const json_t *array, const char *member)
{
    char **all = calloc(json_array_size(array) + 1, sizeof *all);
    const json_t *item;
    size_t i;

    json_array_foreach (all ? array : NULL, i, item) {
        const char *text = json_string_value(member ? json_object_get(item, member) : item);

        all[i] = dc_ex_borrow(text ? text : "");
    }
    return all;
}

/* NULL: all are gone, as far as this cluster knows. */
static const char *find_living(struct dc_view *v, const json_t *export, char *const *owners)
{
    for (; *owners; owners++) {
        const json_t *other = dc_view_by_uid(v, DC_KUBE_VOLUMEEXPORT, *owners);

        if (other && !dc_json_is_deleting(other) && !dc_json_is_same_object(other, export))
            return *owners;
    }
    return NULL;
}

void dc_ex_adopt(struct dc_view *v, const json_t *export, struct dc_ex_adoption *a,
                 struct dc_ex_bucket *bucket, const char *mark, struct dc_ex_failure *failure,
                 struct dc_outcome *out)
{
    Decant__V1alpha1__AdoptBackupsRequest request =
        DECANT__V1ALPHA1__ADOPT_BACKUPS_REQUEST__INIT;
    const struct dc_ex_object_call call = {DC_EX_STEP_ADOPT, "AdoptBackups", &request.base,
                                           &request.mark, mark};
    const json_t *from = dc_json_at(export, "spec.adoptFrom"),
                 *listed = dc_json_at(export, "status.snapshots");
    dc_autofree char **owners = list_texts(from, NULL), **names = list_texts(listed, "name");
    dc_autofree char *name =
        dc_asprintf("VolumeExport %s/%s", dc_namespace(export), dc_name(export));
    char text[256];

    dc_ex_adoption_done(a);
    a->from = json_deep_copy(from);
    if (!owners || !names || !name || !a->from) {
        (void)dc_fail(&out->failure, DC_NO_MEMORY, 0, "VolumeExport %s", v->key);
        return;
    }
    const char *living = find_living(v, export, owners);
    if (living) {
        (void)snprintf(text, sizeof text,
                       "spec.adoptFrom names the VolumeExport %.64s, which exists in this "
                       "cluster; delete that one, or take it out of the list",
                       living);
        dc_ex_fail_step(failure, v, "OwnerExists", text, out);
        return;
    }
    request.owner = dc_ex_borrow(dc_uid(export));
    request.owner_name = name;
    request.schedule = dc_ex_borrow(dc_ex_source_name(export));
    request.from = owners;
    request.n_from = json_array_size(from);
    request.listed = names;
    request.n_listed = json_array_size(listed);
    dc_ex_call_any_agent(v, export, bucket, &call, failure, out);
}

/* --- The answer --- */

/* Without any, the entry has no such member. */
static bool set_names(json_t *entry, const char *member, char *const *names, size_t n)
{
    (void)json_object_del(entry, member); /* may be absent */
    for (size_t i = 0; i < n; i++)
        if (!dc_json_append(entry, member, json_string(names[i])))
            return false;
    return true;
}

static json_t *describe_adopted(const json_t *export, const Decant__V1alpha1__AdoptedBackup *b)
{
    dc_autofree char *object = dc_asprintf("%s/%s", b->name, b->manifests);
    dc_autojson json_t *to =
        object ? dc_ex_object_destination(dc_ex_destination(export), object) : NULL;
    dc_autojson json_t *entry = json_pack(
        "{ss sO sI so*}", "name", b->name, "manifests", dc_json_at(to, "s3.url"), "storedBytes",
        (json_int_t)b->stored_bytes, "completionTime", dc_ex_time_make(b->completion_time));

    return entry && set_names(entry, "missingVolumes", b->missing_volumes, b->n_missing_volumes)
               ? dc_steal(entry)
               : NULL;
}

/* The bucket knows what each needs; a listed one that it does not have as ours is dropped. */
static bool add_backup(const json_t *export, struct dc_ex_adoption *a,
                       const Decant__V1alpha1__AdoptedBackup *b)
{
    const json_t *listed =
        dc_json_find(dc_json_at(export, "status.snapshots"), "name", b->name);
    json_t *before =
        json_object_get(json_array_get(a->backups, json_array_size(a->backups) - 1), "name");

    if (!b->manifests[0])
        return json_array_append_new(a->unfinished, json_string(b->name)) == 0;
    dc_autojson json_t *entry = listed ? json_deep_copy(listed) : describe_adopted(export, b);
    (void)json_object_del(entry, "changesSince"); /* may be absent */
    return entry && set_names(entry, "lastCopyOf", b->last_copy_of, b->n_last_copy_of) &&
           (!b->continues || !before || json_object_set(entry, "changesSince", before) == 0) &&
           json_array_append(a->backups, entry) == 0;
}

void dc_ex_note_adoption(struct dc_view *v, const json_t *export, struct dc_ex_adoption *a,
                         struct dc_ex_bucket *bucket, struct dc_ex_failure *failure,
                         struct dc_outcome *out)
{
    const Decant__V1alpha1__AdoptBackupsResponse *reply =
        (const void *)dc_ex_note_call(v, bucket, NULL, failure);
    size_t gained = 0;

    if (!reply)
        return;
    dc_ex_forget_failure(failure);
    a->backups = json_array();
    a->unfinished = json_array();
    for (size_t i = 0; i < reply->n_backups; i++) {
        const Decant__V1alpha1__AdoptedBackup *b = reply->backups[i];

        if (!add_backup(export, a, b)) {
            dc_ex_adoption_done(a);
            return; /* it is asked for again */
        }
        gained += b->manifests[0] &&
                  !dc_json_find(dc_json_at(export, "status.snapshots"), "name", b->name);
    }
    if (gained > 0)
        dc_add_event(out, DC_KUBE_NORMAL, "Adopted",
                     "%zu earlier backups are adopted, and are kept or deleted like its own",
                     gained);
    else
        dc_add_event(out, DC_KUBE_WARNING, "NothingAdopted",
                     "spec.adoptFrom matches no further backup of the schedule %.253s at this "
                     "url, or backups of other owners need "
                     "them; decant backups list shows the owners",
                     dc_ex_source_name(export));
}

json_t *dc_ex_with_adopted(const json_t *export, struct dc_ex_adoption *a)
{
    if (a->backups && (is_recorded(export) || !has_answer(export, a)))
        dc_ex_adoption_done(a);
    if (!a->backups)
        return json_incref((json_t *)(uintptr_t) export);
    /* Not deep: requests borrow the texts of the export. */
    dc_autojson json_t *made = json_copy((json_t *)(uintptr_t) export),
                       *status = json_copy(json_object_get(export, "status"));
    return json_object_set(made, "status", status) == 0 &&
                   json_object_set(status, "snapshots", a->backups) == 0 &&
                   json_object_set(status, "unfinished", a->unfinished) == 0 &&
                   json_object_set(status, "adoptedFrom", a->from) == 0
               ? dc_steal(made)
               : NULL;
}
