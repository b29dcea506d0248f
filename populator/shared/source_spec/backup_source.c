// SPDX-License-Identifier: Apache-2.0
/*
 * shared/source_spec/backup_source.c - builds the FindBackup request for a PVC, and converts
 * the response into an Import spec.
 */
#include "shared/source_spec/backup_source.h"

#include <string.h>

#include "backup_manifests/contents.h"
#include "backup_manifests/volumes.h"
#include "base/num.h"
#include "base/text/text_list.h"
#include "chain/manifests_header.h"
#include "chain/names.h"
#include "kube/object.h"
#include "runtime/frame/caches.h"
#include "runtime/frame/view.h"
#include "runtime/names.h"
#include "runtime/process/runtime.h"
#include "shared/volumes/quota.h"

static char *to_protobuf_string(const char *text)
{
    return (char *)(uintptr_t)(text ? text : "");
}

static void add_schedule_key(const json_t *import, struct dc_keys *ret)
{
    dc_keys_add(ret, dc_namespace(import), dc_json_str(import, "spec.backup.schedule"));
}

static void add_import_key(const json_t *claim, struct dc_keys *ret)
{
    if (dc_is_our_claim(claim) && strcmp(dc_claim_source_kind(claim), "Import") == 0 &&
        !dc_json_is_deleting(claim))
        dc_keys_add(ret, dc_namespace(claim), dc_claim_source_name(claim));
}

static const struct dc_index by_schedule = {DC_KUBE_IMPORT, add_schedule_key};

const json_t *dc_backup_list_imports(struct dc_view *v, const char *ns, const char *schedule)
{
    return dc_view_find(v, &by_schedule, ns, schedule);
}

const json_t *dc_backup_list_claims(struct dc_view *v, const char *ns, const char *schedule)
{
    static const struct dc_index by_import = {DC_KUBE_PVC, add_import_key};
    const json_t *imports = dc_view_find(v, &by_schedule, ns, schedule), *import;
    json_t *all = json_array();
    size_t i;

    json_array_foreach (imports, i, import)
        (void)json_array_extend(
            all, (json_t *)(uintptr_t)dc_view_find(v, &by_import, ns, dc_name(import)));
    return dc_view_hold(v, all);
}

/* --- Lineage: the backup that a PVC was restored from --- */

/*
 * Parses the temporary PVC's source annotation into a new object. Returns NULL if it is missing
 * or invalid.
 */
static json_t *parse_source(const json_t *temporary_pvc)
{
    const char *text = dc_json_annotation(temporary_pvc, DC_ANNOTATION_SOURCE);
    json_t *source = NULL;

    return text && dc_json_parse(text, strlen(text), &source, &(struct dc_err){0}) == 0 ? source
                                                                                        : NULL;
}

json_t *dc_backup_make_lineage(const json_t *claim, const json_t *temporary_pvc)
{
    dc_autojson json_t *source = parse_source(temporary_pvc);
    const char *origin = dc_json_str(source, "spec.lineage");

    return origin ? json_sprintf("%s line=%s", origin, dc_uid(claim)) : NULL;
}

static const json_t *find_temporary_pvc(struct dc_view *v, const json_t *claim)
{
    char name[DC_TEMPORARY_PVC_NAME_SIZE];

    return dc_view_get(v, DC_KUBE_PVC, v->config->volumes_ns,
                       dc_temporary_pvc_name(dc_uid(claim), name));
}

/*
 * Returns a PVC's lineage annotation, or NULL. The copy on the PV is preferred, because users
 * can edit the one on their PVC.
 */
static const char *find_lineage(struct dc_view *v, const json_t *claim)
{
    const char *volume = dc_json_str(claim, "spec.volumeName");
    const json_t *temporary_pvc = find_temporary_pvc(v, claim);

    if (!temporary_pvc && volume)
        return dc_json_annotation(dc_view_get(v, DC_KUBE_PV, NULL, volume),
                                  DC_ANNOTATION_LINEAGE);
    /*
     * After the temporary PVC is deleted and until the PVC is bound, only the PVC's own
     * annotation is available.
     */
    if (!temporary_pvc)
        return dc_json_annotation(claim, DC_ANNOTATION_LINEAGE);
    json_t *made = dc_backup_make_lineage(claim, temporary_pvc);
    return made ? json_string_value(dc_view_hold(v, made)) : NULL;
}

struct dc_lineage dc_backup_get_lineage(struct dc_view *v, const json_t *claim)
{
    return dc_lineage_parse(find_lineage(v, claim));
}

/* --- Building the FindBackup request --- */

static const char *get_volume(const json_t *claim, const json_t *spec)
{
    const char *volume = dc_json_str(spec, "backup.volume");

    return volume ? volume : dc_name(claim);
}

bool dc_backup_is_copy(struct dc_view *v, const json_t *claim)
{
    const json_t *import =
        dc_view_get(v, DC_KUBE_IMPORT, dc_namespace(claim), dc_claim_source_name(claim));

    return strcmp(get_volume(claim, json_object_get(import, "spec")), dc_name(claim)) != 0;
}

static void add_stored_key(const json_t *export, struct dc_keys *ret)
{
    if (dc_json_str(export, "status.lastBackupTime"))
        dc_keys_add(ret, dc_namespace(export), dc_json_str(export, "spec.source.name"));
}

const json_t *dc_backup_list_exports(struct dc_view *v, const char *ns, const char *schedule)
{
    static const struct dc_index by_stored = {DC_KUBE_VOLUMEEXPORT, add_stored_key};

    return dc_view_find(v, &by_stored, ns, schedule);
}

/* Whether the namespace had stored a later backup than `backup` when the PVC was created. */
static bool was_superseded(const json_t *exports, const char *backup, const json_t *claim)
{
    const int64_t created_s = dc_time_s(claim, "metadata.creationTimestamp");
    const json_t *export, *entry;
    size_t i, k;

    json_array_foreach (exports, i, export)
        json_array_foreach (dc_json_at(export, "status.snapshots"), k, entry)
            if (strcmp(dc_json_text_or_empty(entry, "name"), backup) > 0 &&
                dc_time_s(entry, "completionTime") < created_s)
                return true;
    return false;
}

/*
 * Returns the newest backup that existed when another PVC of the schedule made its choice, or
 * NULL. This keeps the PVCs consistent while backups are being stored.
 *
 * Copies follow only copies, and other PVCs only those that are still being restored. A copy
 * does not follow a choice that was outdated before its own creation, or a steady stream of
 * jobs would hand one backup down forever. Only the namespace's VolumeExports show that, so
 * without them a copy also follows only those that are still being restored.
 */
static const char *find_newest_allowed_backup(struct dc_view *v, const json_t *claim,
                                              const Decant__V1alpha1__FindBackupRequest *r)
{
    const json_t *exports = dc_backup_list_exports(v, dc_namespace(claim), r->schedule);
    const json_t *claims = dc_backup_list_claims(v, dc_namespace(claim), r->schedule), *other;
    const bool is_copy = strcmp(r->volume, dc_name(claim)) != 0;
    const bool follows_bound = is_copy && json_array_size(exports) > 0;
    size_t i;

    json_array_foreach (claims, i, other) {
        if (dc_backup_is_copy(v, other) != is_copy ||
            (!follows_bound && dc_json_str(other, "spec.volumeName")))
            continue;
        json_t *source = parse_source(find_temporary_pvc(v, other));
        const struct dc_lineage lineage = dc_backup_get_lineage(v, other);
        const char *latest =
            source ? dc_json_text_or_empty(dc_view_hold(v, source), "spec.latestBackup")
                   : lineage.latest;

        if (latest[0] &&
            (follows_bound ? !was_superseded(exports, latest, claim) : source != NULL))
            return json_string_value(dc_view_hold(v, json_string(latest)));
    }
    return NULL;
}

/* Returns the name of the export's latest backup of the volume, or "". */
static const char *find_latest_copy(const json_t *export, const char *volume)
{
    const json_t *list = dc_json_at(export, "status.snapshots");

    for (size_t i = json_array_size(list); i-- > 0;)
        if (dc_json_strings_contain(json_object_get(json_array_get(list, i), "lastCopyOf"),
                                    volume))
            return dc_json_text_or_empty(json_array_get(list, i), "name");
    return "";
}

/* Whether the PVC has data, and the namespace's VolumeExports have a backup of it. */
static bool is_backed_up(const json_t *exports, const json_t *claim)
{
    const json_t *export;
    size_t i;

    json_array_foreach (exports, i, export)
        if (find_latest_copy(export, dc_name(claim))[0])
            return dc_json_str(claim, "spec.volumeName") != NULL;
    return false;
}

/*
 * Adds the lineages of the schedule's other PVCs, so that the agent can choose a backup of the
 * same age. A PVC that restores a volume under a different name is a copy, and is compared only
 * with other copies.
 */
static void add_siblings(struct dc_view *v, const json_t *claim, const json_t *exports,
                         Decant__V1alpha1__FindBackupRequest *to)
{
    const json_t *imports = dc_view_find(v, &by_schedule, dc_namespace(claim), to->schedule);
    const json_t *claims = dc_view_in_namespace(v, DC_KUBE_PVC, dc_namespace(claim)), *other;
    const bool is_copy = strcmp(to->volume, dc_name(claim)) != 0;
    size_t i;

    json_array_foreach (claims, i, other) {
        const json_t *import =
            dc_is_our_claim(other)
                ? dc_json_find(imports, "metadata.name", dc_claim_source_name(other))
                : NULL;
        const char *volume = get_volume(other, json_object_get(import, "spec"));

        if (dc_json_is_deleting(other) || strcmp(volume, to->volume) == 0 ||
            is_copy != (strcmp(volume, dc_name(other)) != 0) ||
            to->n_siblings == DC_BACKUP_SIBLINGS)
            continue;
        const bool has_backup = is_backed_up(exports, other);
        const char *lineage = import || has_backup ? find_lineage(v, other) : NULL;

        if (lineage || has_backup)
            to->siblings[to->n_siblings++] = to_protobuf_string(json_string_value(
                dc_view_hold(v, json_sprintf("%s %s", volume, lineage ? lineage : ""))));
    }
}

/* Adds what the namespace's VolumeExports have stored, which the choice must agree with. */
static void add_own_exports(const json_t *exports, Decant__V1alpha1__FindBackupRequest *to)
{
    to->n_own_exports = DC_MIN(json_array_size(exports), (size_t)DC_BACKUP_EXPORTS);
    to->has_stored = to->n_own_exports > 0;
    for (size_t i = 0; i < to->n_own_exports; i++) {
        const char *latest = find_latest_copy(json_array_get(exports, i), to->volume);

        to->own_exports[i] = to_protobuf_string(dc_uid(json_array_get(exports, i)));
        if (strcmp(latest, to->own_latest) > 0)
            to->own_latest = to_protobuf_string(latest);
    }
}

bool dc_import_reads_backup(const json_t *spec)
{
    static const char *const urls[] = {"http.url", "s3.url", "gcs.url"};

    for (size_t i = 0; i < DC_LEN(urls); i++)
        if (dc_chain_is_index(dc_json_text_or_empty(spec, urls[i])))
            return true;
    return json_object_get(spec, "backup") || json_is_object(json_object_get(spec, "exact"));
}

bool dc_backup_is_listing(const json_t *import)
{
    return dc_json_at(import, "spec.backup.name") &&
           !dc_json_at(import, "spec.backup.volume") &&
           dc_find_owner(import, "WorkloadRestore");
}

void dc_backup_make_request(struct dc_view *v, const json_t *claim, const json_t *spec,
                            struct dc_backup_request *request)
{
    Decant__V1alpha1__FindBackupRequest *ret = &request->message;
    const char *ns = dc_namespace(claim);

    decant__v1alpha1__find_backup_request__init(ret);
    if (!claim) {
        ret->name = to_protobuf_string(dc_json_str(spec, "backup.name"));
        return;
    }
    ret->schedule = to_protobuf_string(dc_json_str(spec, "backup.schedule"));
    ret->volume = to_protobuf_string(get_volume(claim, spec));
    ret->chosen = to_protobuf_string(dc_json_str(spec, "backup.name"));
    /* Older agents ignore `chosen` and understand only `up_to`. */
    ret->up_to = ret->chosen[0] ? ret->chosen
                                : to_protobuf_string(find_newest_allowed_backup(v, claim, ret));
    ret->as_of = dc_time_s(spec, "backup.asOf");
    ret->allows_none = dc_json_text_is(spec, "backup.ifNone", "Empty");
    ret->own_exports = request->own_exports;
    const json_t *exports = dc_backup_list_exports(v, ns, ret->schedule);

    add_own_exports(exports, ret);
    ret->siblings = request->siblings;
    ret->allows_mixed = dc_json_bool(spec, "backup.allowMixed");
    if (!ret->allows_mixed)
        add_siblings(v, claim, exports, ret);
}

/* --- Reading the chosen backup --- */

int dc_backup_parse_choice(const Decant__V1alpha1__FindBackupResponse *found, json_t **ret,
                           struct dc_err *err)
{
    dc_autojson json_t *volumes = NULL;

    if (found->name[0] && dc_recovery_read_volumes(found->manifests, strlen(found->manifests),
                                                   &volumes, err) != 0)
        return dc_wrap(err, "backup %s", found->name);
    json_t *volume = dc_json_find(volumes, "name", found->volume);
    if (found->name[0] && !volume)
        return dc_fail(err, DC_CORRUPT, 0, "the manifests of backup %s lack volume %s",
                       found->name, found->volume);
    *ret =
        json_pack("{ss ss ss ss sO*}", "name", found->name, "latest", found->latest, "losses",
                  found->losses, "compression", found->compression, "volume", volume);
    return *ret ? 0
                : dc_fail(err, DC_INTERNAL, 0,
                          "the agent's description of the backup is not valid UTF-8");
}

int dc_backup_parse_listing(const Decant__V1alpha1__FindBackupResponse *found, json_t **ret,
                            struct dc_err *err)
{
    return dc_recovery_list_contents(found->manifests, ret, err);
}

const char *dc_backup_name(const json_t *choice)
{
    return dc_json_text_or_empty(choice, "name");
}

bool dc_backup_is_block(const json_t *choice)
{
    return dc_json_text_is(dc_json_at(choice, "volume.claim"), "spec.volumeMode", "Block");
}

/*
 * Prefer the PVC's original request. The manifests contain the size as rounded up by the CSI
 * driver, which would round it up again.
 */
uint64_t dc_backup_claim_bytes(const json_t *choice)
{
    const json_t *claim = dc_json_at(choice, "volume.claim");
    dc_autojson json_t *original = dc_recovery_original(claim);
    const uint64_t asked = dc_json_quantity(original, "storage");

    return asked > 0 ? asked : dc_json_quantity(claim, "spec.resources.requests.storage");
}

uint64_t dc_backup_volume_bytes(struct dc_view *v, const json_t *claim, const json_t *choice)
{
    const uint64_t sizes[] = {
        dc_json_quantity(choice, "volume.claim.spec.resources.requests.storage"),
        dc_backup_claim_bytes(choice)};

    for (size_t i = 0; choice && claim && i < DC_LEN(sizes); i++)
        if (sizes[i] > dc_json_quantity(claim, "spec.resources.requests.storage") &&
            dc_quota_allows_size(v, claim, sizes[i]))
            return sizes[i];
    return 0;
}

/* Describes what the backup's snapshot may have lost, or returns NULL if it was exact. */
static const char *describe_loss(const json_t *original)
{
    const char *indications = dc_json_text_or_empty(original, "indications");

    if (!strstr(indications, DC_INDICATION_LOSSY) &&
        !strstr(indications, DC_INDICATION_UNTESTED))
        return NULL;
    return "the backup includes storage whose snapshots may lose the owners, modes, hard links "
           "and attributes of files";
}

json_t *dc_backup_resolve(const json_t *spec, const json_t *choice)
{
    const struct dc_recovery_place from = {.bucket = json_object_get(spec, "backup"),
                                           .key_secret =
                                               dc_json_str(spec, "decryption.secretRef"),
                                           .backup = dc_backup_name(choice),
                                           .version = "",
                                           .compression = dc_json_str(choice, "compression")};
    dc_autojson json_t *original = dc_recovery_original(dc_json_at(choice, "volume.claim"));
    dc_autojson json_t *made =
        from.backup[0] ? dc_recovery_import(json_object_get(choice, "volume"), &from)
                       : json_pack("{s{}}", "blank");
    json_t *lineage = from.backup[0]
                          ? dc_recovery_lineage(dc_json_at(choice, "volume.claim"), from.backup,
                                                dc_json_text_or_empty(choice, "latest"))
                          : json_string(DC_LINEAGE_EMPTY);

    if (json_object_update_new(
            made, json_pack("{ss ss* sO* so sO sO*}", DC_FROM_BACKUP, from.backup,
                            "notPreserved", describe_loss(original), "exactBackup",
                            json_object_get(original, "exact"), "lineage", lineage,
                            "latestBackup", json_object_get(choice, "latest"), "preallocation",
                            json_object_get(spec, "preallocation"))) != 0)
        return NULL;
    return dc_steal(made);
}
