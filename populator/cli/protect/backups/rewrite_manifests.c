// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/rewrite_manifests.c - rewrites a backup's manifests for another cluster.
 * The fields are defined in deploy/crds.
 */
#include "cli/protect/backups/rewrite_manifests.h"

#include <string.h>

#include "bucket/object_url.h"
#include "chain/lineage.h"
#include "cli/protect/backups/store.h"
#include "copy/report.h"
#include "kube/object.h"
#include "kube/resource.h"
#include "kube/vm_state.h"
#include "runtime/names.h"
#include "runtime/storage/claim_selector.h"
#include "workloads/vm_spec.h"

bool backups_is_claim(const json_t *document)
{
    return dc_json_text_is(document, "kind", "PersistentVolumeClaim");
}

/* --- Rewriting manifests --- */

static bool set_annotation(json_t *document, const char *key, json_t *value)
{
    return dc_json_put(dc_json_object_at(json_object_get(document, "metadata"), "annotations"),
                       key, value);
}

/*
 * Give the PVC its original dataSourceRef if that is one of Decant's kinds, and reference the
 * recovery's Import in an annotation. That Import is renamed, because the original source may
 * have the same name.
 */
static bool restore_data_source_ref(const struct backups_recovery *r, json_t *claim,
                                    json_t *import)
{
    dc_autojson json_t *original = dc_recovery_original(claim);
    json_t *source = json_object_get(original, "dataSourceRef");

    /* KubeVirt creates the PVC for a VM's state, so the user has no manifest for it. */
    if (source && !dc_json_label(claim, DC_LABEL_VM_STATE) &&
        !dc_json_text_is(source, "apiGroup", DC_KUBE_GROUP))
        copy_print_line(
            stderr,
            "decant backups recover: PVC %s cannot keep its source, %s %s; remove that "
            "from its manifest",
            dc_name(claim), dc_json_text_or_empty(source, "kind"),
            dc_json_text_or_empty(source, "name"));
    if (!dc_json_text_is(source, "apiGroup", DC_KUBE_GROUP))
        return true;
    char label[DC_LABEL_SIZE];
    json_t *name =
        json_sprintf("recovered-%.8s-%s", r->digest, dc_label_value(dc_name(claim), label));
    (void)json_object_del(source, "namespace");
    return dc_json_put(json_object_get(import, "metadata"), "name", name) &&
           set_annotation(claim, DC_ANNOTATION_RECOVER_FROM, json_incref(name)) &&
           json_object_set(json_object_get(claim, "spec"), "dataSourceRef", source) == 0;
}

static bool annotate_lineage(const struct backups_recovery *r, json_t *claim)
{
    const char *latest = r->place.backup;

    dc_catalogue_foreach (&r->store->catalogue, b)
        if (b->has_manifests && dc_backup_shares_schedule(b->name, r->place.backup))
            latest = b->name;
    return set_annotation(claim, DC_ANNOTATION_LINEAGE,
                          dc_recovery_lineage(claim, r->place.backup, latest));
}

static bool rewrite_volume(const struct backups_recovery *r, const json_t *volume)
{
    json_t *import = json_object_get(volume, "import");
    struct dc_recovery_place place = r->place;

    place.version = backups_get_version_query(r->store, volume);
    return dc_json_put(import, "spec", dc_recovery_import(volume, &place)) &&
           dc_exclude_existing_volumes(json_object_get(volume, "claim")) &&
           annotate_lineage(r, json_object_get(volume, "claim")) &&
           restore_data_source_ref(r, json_object_get(volume, "claim"), import);
}

static bool parse_directory(const char *text, struct dc_object_url *ret)
{
    char url[DC_OBJECT_URL_SIZE];
    struct dc_err err = {0};

    return dc_prefix_url_normalize(DC_STORE_S3, text, url, &err) == 0 &&
           dc_prefix_url_parse(url, ret, &err) == 0;
}

static bool is_same_directory(const char *one, const char *other)
{
    DC_AUTO(dc_object_url_done) struct dc_object_url a = {0}, b = {0};

    return parse_directory(one, &a) && parse_directory(other, &b) &&
           strcmp(a.origin ? a.origin : a.bucket, b.origin ? b.origin : b.bucket) == 0 &&
           strcmp(a.path, b.path) == 0 &&
           (!a.region[0] || !b.region[0] || strcmp(a.region, b.region) == 0);
}

/*
 * Point a recovered VolumeExport at the bucket that was read. Remove spec.adoptFrom, so that
 * the new cluster takes over old backups only if a user asks for that again.
 */
static bool rewrite_export(const struct backups_recovery *r, json_t *export)
{
    json_t *destination = dc_json_at(export, "spec.destination");
    json_t *encryption = json_object_get(destination, "encryption");
    dc_autojson json_t *before = json_incref(json_object_get(destination, "s3"));
    json_t *lock = json_object_get(before, "objectLock");
    const char *url = dc_json_text_or_empty(r->place.bucket, "url");
    const char *written = dc_json_text_or_empty(before, "url");

    (void)json_object_del(json_object_get(export, "spec"), "adoptFrom");
    if (!before)
        return true;
    /*
     * The URL is immutable, so keep its exact spelling or the user's manifest could not be
     * applied again.
     */
    if (is_same_directory(written, url))
        url = written;
    else
        copy_print_line(stderr,
                        "decant backups recover: once it is resumed, VolumeExport %s stores "
                        "its backups at %s instead of %s",
                        dc_name(export), url, written);
    (void)dc_json_put(destination, "s3", json_deep_copy(r->place.bucket));
    (void)dc_json_put(json_object_get(destination, "s3"), "url", json_string(url));
    if (lock)
        (void)json_object_set(json_object_get(destination, "s3"), "objectLock", lock);
    return !encryption || !r->place.key_secret ||
           dc_json_put(encryption, "secretRef", json_string(r->place.key_secret));
}

bool backups_rewrite(const struct backups_recovery *r, const struct backups_manifests *m)
{
    json_t *item;
    size_t i;

    json_array_foreach (m->volumes, i, item)
        if (!rewrite_volume(r, item))
            return false;
    json_array_foreach (m->documents, i, item) {
        (void)json_object_del(json_object_get(item, "metadata"), "namespace");
        if (!set_annotation(item, DC_ANNOTATION_RECOVERED_FROM,
                            json_sprintf("%s/%.16s", r->place.backup, r->digest)) ||
            (dc_json_text_is(item, "kind", "VolumeExport") && !rewrite_export(r, item)) ||
            (dc_json_text_is(item, "kind", "VirtualMachine") && !dc_vm_copy_uuid(item, item)))
            return false;
    }
    return true;
}

/* --- Comparing manifests with existing objects --- */

/*
 * Whether `is` contains everything in `wanted`. Extra fields are allowed, because the API
 * server adds defaults. The YAML parser has limited the recursion depth.
 */
static bool contains_all_fields(const json_t *is, json_t *wanted)
{
    const char *key;
    json_t *value;
    size_t i;

    json_object_foreach (wanted, key, value)
        if (!contains_all_fields(json_object_get(is, key), value))
            return false;
    json_array_foreach (wanted, i, value)
        if (!contains_all_fields(json_array_get(is, i), value))
            return false;
    if (json_is_array(wanted))
        return json_array_size(is) == json_array_size(wanted);
    return json_is_object(wanted) || json_is_null(wanted) || json_equal(is, wanted);
}

static bool has_same_contents(const json_t *wanted, const json_t *existing)
{
    dc_autojson json_t *contents = json_deep_copy(wanted);

    (void)json_object_del(contents, "metadata");
    return contains_all_fields(existing, contents);
}

enum backups_existing backups_compare(const json_t *wanted, const json_t *existing)
{
    const char *mark = dc_json_annotation(existing, DC_ANNOTATION_RECOVERED_FROM);
    const char *wanted_mark = dc_json_annotation(wanted, DC_ANNOTATION_RECOVERED_FROM);
    const bool is_recovered = mark && wanted_mark && strcmp(mark, wanted_mark) == 0;
    const char *class = dc_json_str(wanted, "spec.storageClassName");

    if (dc_json_is_deleting(existing))
        return BACKUPS_DELETING;
    if (backups_is_claim(wanted))
        return is_recovered &&
                       (!class || dc_json_text_is(existing, "spec.storageClassName", class))
                   ? BACKUPS_SAME
                   : BACKUPS_OTHER_DATA;
    if (backups_is_import(wanted))
        return has_same_contents(wanted, existing) ? BACKUPS_SAME : BACKUPS_OTHER_DATA;
    return is_recovered || has_same_contents(wanted, existing) ? BACKUPS_SAME : BACKUPS_DIFFERS;
}
