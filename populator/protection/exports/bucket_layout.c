// SPDX-License-Identifier: Apache-2.0
/*
 * exports/bucket_layout.c - reads a VolumeExport's spec and status, and names its objects in a
 * bucket. Field names are defined in deploy/crds/volumeexports.yaml.
 */
#include "exports/bucket_layout.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "age/age.h"
#include "backup_manifests/volumes.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "base/time/duration.h"
#include "chain/names.h"
#include "kube/object.h"

const char *dc_ex_source_name(const json_t *export)
{
    return dc_json_text_or_empty(export, "spec.source.name");
}

bool dc_ex_has_workload_source(const json_t *export)
{
    return dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot");
}

/* The CRD has validated the format, such as "1h30m". */
int64_t dc_ex_ttl(const json_t *export)
{
    const char *text = dc_json_str(export, "spec.ttlDuration");
    uint64_t ttl_s;

    return dc_duration_parse(text ? text : "2h", &ttl_s) ? (int64_t)ttl_s : 0;
}

const json_t *dc_ex_destination(const json_t *export)
{
    return dc_json_at(export, "spec.destination");
}

bool dc_ex_stores_workload(const json_t *export)
{
    return dc_ex_destination(export) && dc_ex_has_workload_source(export);
}

bool dc_ex_is_encrypted(const json_t *export)
{
    return dc_json_at(export, "spec.destination.encryption") != NULL;
}

const char *dc_ex_manifests_name(const json_t *export)
{
    return dc_ex_is_encrypted(export) ? DC_BACKUP_MANIFESTS_AGE : DC_BACKUP_MANIFESTS;
}

bool dc_ex_has_pvc_source(const json_t *export)
{
    return dc_json_text_is(export, "spec.source.kind", "PersistentVolumeClaim");
}

/* --- Names --- */

const char *dc_ex_id(const json_t *export, char ret[DC_EX_ID_SIZE])
{
    (void)snprintf(ret, DC_EX_ID_SIZE, DC_EXPORT_ID_PREFIX "%.*s", DC_UID_SIZE - 1,
                   dc_uid(export));
    return ret;
}

const char *dc_ex_volume_id(const json_t *export, unsigned index, char ret[DC_EX_ID_SIZE])
{
    size_t len = strlen(dc_ex_id(export, ret));

    if (dc_ex_has_workload_source(export))
        (void)snprintf(ret + len, DC_EX_ID_SIZE - len, ".%u", index);
    return ret;
}

const char *dc_ex_claim_name(const json_t *export, unsigned index, char ret[DC_EX_ID_SIZE])
{
    const char *copy = dc_json_str(dc_ex_get_server_status(export, index), "copyName");

    if (copy)
        return copy;
    return dc_ex_has_pvc_source(export) ? dc_ex_source_name(export)
                                        : dc_ex_volume_id(export, index, ret);
}

/* --- Object locations --- */

json_t *dc_ex_object_destination(const json_t *destination, const char *name)
{
    dc_autojson json_t *made = json_deep_copy(destination);
    json_t *s3 = json_object_get(made, "s3");

    return dc_json_put(s3, "url", dc_recovery_join_url(dc_json_text_or_empty(s3, "url"), name))
               ? dc_steal(made)
               : NULL;
}

static json_t *build_volume_destination(const json_t *export, const char *volume,
                                        const char *ending)
{
    dc_autofree char *name = dc_xasprintf("%s%s", volume, ending);

    return dc_ex_object_destination(dc_ex_destination(export), name);
}

json_t *dc_ex_index_destination(const json_t *export, const char *volume)
{
    return build_volume_destination(export, volume, DC_CHAIN_ENDING);
}

static const char *get_full_backup_suffix(const json_t *export)
{
    if (dc_json_text_is(export, "spec.destination.format", "gzip"))
        return dc_ex_is_encrypted(export) ? ".gz" DC_AGE_ENDING : ".gz";
    return dc_ex_is_encrypted(export) ? ".zst" DC_AGE_ENDING : ".zst";
}

static json_t *version_destination(const json_t *export, const json_t *stored)
{
    dc_autojson json_t *ending =
        json_sprintf(DC_CHAIN_ENDING "?versionId=%s", dc_json_text_or_empty(stored, "version"));
    json_t *made = ending
                       ? build_volume_destination(export, dc_json_text_or_empty(stored, "name"),
                                                  json_string_value(ending))
                       : NULL;

    (void)json_object_del(json_object_get(made, "s3"), "objectLock");
    return made;
}

json_t *dc_ex_volume_destination(const json_t *export, const json_t *stored)
{
    const json_t *destination = dc_ex_destination(export);
    const char *volume = dc_json_text_or_empty(stored, "name");

    if (dc_json_at(destination, "s3.objectLock"))
        return version_destination(export, stored);
    if (dc_json_str(destination, "changesSince") || dc_ex_is_encrypted(export))
        return dc_ex_index_destination(export, volume);
    return build_volume_destination(export, volume, get_full_backup_suffix(export));
}

json_t *dc_ex_object_names(const json_t *export, enum dc_ex_objects which)
{
    const char *const endings[] = {DC_CHAIN_ENDING, get_full_backup_suffix(export),
                                   dc_ex_is_encrypted(export) ? DC_CHAIN_CHANGES DC_AGE_ENDING
                                                              : DC_CHAIN_CHANGES,
                                   DC_BACKUP_ETAGS, DC_CHAIN_TABLE};
    const bool all = which == DC_EX_ALL_OBJECTS;
    json_t *names = all || !dc_ex_is_all_stored(export)
                        ? json_pack("[s]", dc_ex_manifests_name(export))
                        : json_array();
    const json_t *server;
    size_t i;

    /* An existing unencrypted backup without an owner marker is also a conflict. */
    if (!all && dc_ex_is_encrypted(export))
        (void)json_array_append_new(names, json_string(DC_BACKUP_MANIFESTS));
    json_array_foreach (dc_json_at(export, "status.servers"), i, server) {
        const char *volume = dc_json_text_or_empty(server, "volume");

        if (!all && dc_json_int(server, "generation") > 0)
            continue;
        for (size_t k = 0; k < DC_LEN(endings); k++)
            (void)json_array_append_new(names, json_sprintf("%s%s", volume, endings[k]));
    }
    return names;
}

/* --- Progress --- */

const json_t *dc_ex_get_server_status(const json_t *export, unsigned index)
{
    return json_array_get(dc_json_at(export, "status.servers"), index);
}

const json_t *dc_ex_transfer(const json_t *export, unsigned index)
{
    const json_t *push = dc_json_at(export, "status.push");

    return dc_ex_stores_workload(export)
               ? json_array_get(json_object_get(push, "volumes"), index)
               : push;
}

bool dc_ex_is_skipped(const json_t *transfer)
{
    return json_object_get(transfer, "error") != NULL;
}

const char *dc_ex_get_volume_error(const json_t *export)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(export, "status.push.volumes"), i, volume)
        if (dc_ex_is_skipped(volume))
            return dc_json_str(volume, "error");
    return NULL;
}

json_t *dc_ex_list_included_volumes(const json_t *export)
{
    json_t *included = json_array(), *volume;
    size_t i;

    json_array_foreach (dc_json_at(export, "status.push.volumes"), i, volume)
        if (!dc_ex_is_skipped(volume))
            (void)json_array_append(included, volume);
    return included;
}

bool dc_ex_is_all_stored(const json_t *export)
{
    dc_autojson json_t *volumes = dc_ex_list_included_volumes(export);
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (!dc_json_str(volume, "completionTime"))
            return false;
    return json_array_size(volumes) > 0;
}

int64_t dc_ex_clamp_time(int64_t time_s)
{
    return DC_MAX(DC_MIN(time_s, DC_LAST_DATE_S), 0);
}
