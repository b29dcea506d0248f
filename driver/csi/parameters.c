// SPDX-License-Identifier: Apache-2.0
/*
 * csi/parameters.c - parses StorageClass parameters, and applies those that restrict sizes and
 * sources.
 */
#include "csi/parameters.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "rpc/msg.h"

/* csi-provisioner uses this prefix for PVC names and its own settings. */
#define SIDECAR_PREFIX "csi.storage.k8s.io/"
#define STEP_MAX       (1024 * DC_GIB)
#define DELAY_MAX_MS   600000

const char *const dc_delay_names[DC_DELAYS] = {"attachMs", "detachMs", "deviceMs", "snapshotMs",
                                               "restoreMs"};

static const char *const changed_blocks_names[] = {
    [DC_CHANGES_EXACT] = "exact",
    [DC_CHANGES_DISABLED] = "disabled",
    [DC_CHANGES_OMITS_FIRST] = "omits-first",
    [DC_CHANGES_OMITS_DISCARDS] = "omits-discards",
    [DC_CHANGES_ENDS_EARLY] = "ends-early",
    [DC_CHANGES_FAILS] = "fails",
};

const char *dc_changed_blocks_name(enum dc_changed_blocks value)
{
    return changed_blocks_names[value];
}

bool dc_changed_blocks_parse(const char *name, enum dc_changed_blocks *ret)
{
    for (size_t i = 0; i < DC_LEN(changed_blocks_names); i++)
        if (strcmp(name, changed_blocks_names[i]) == 0) {
            *ret = (enum dc_changed_blocks)i;
            return true;
        }
    return false;
}

static int refuse_value(const struct dc_msg_entry *e, const char *expected, struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0, "parameter %s is '%.100s', expected %s", e->key,
                   e->value, expected);
}

static int parse_choice(const struct dc_msg_entry *e, const char *usual, const char *strict,
                        bool *ret, struct dc_err *err)
{
    char expected[64];

    if (strcmp(e->value, usual) == 0 || strcmp(e->value, strict) == 0) {
        *ret = strcmp(e->value, strict) == 0;
        return 0;
    }
    (void)snprintf(expected, sizeof expected, "%s or %s", usual, strict);
    return refuse_value(e, expected, err);
}

static int parse_restores(const struct dc_msg_entry *e, enum dc_restores *ret,
                          struct dc_err *err)
{
    static const char *const names[] = {[DC_RESTORES_EXACT] = "exact",
                                        [DC_RESTORES_LOSSY] = "lossy",
                                        [DC_RESTORES_ARCHIVE] = "archive",
                                        [DC_RESTORES_REFUSED] = "refused"};

    for (size_t i = 0; i < DC_LEN(names); i++)
        if (strcmp(e->value, names[i]) == 0) {
            *ret = (enum dc_restores)i;
            return 0;
        }
    return refuse_value(e, "exact, lossy, archive or refused", err);
}

static int parse_behaviour(const struct dc_msg_entry *e, struct dc_parameters *p,
                           struct dc_err *err)
{
    for (size_t i = 0; i < DC_DELAYS; i++) {
        if (strcmp(e->key, dc_delay_names[i]) != 0)
            continue;
        if (dc_parse_u64(e->value, &p->delay_ms[i]) && p->delay_ms[i] <= DELAY_MAX_MS)
            return 0;
        return refuse_value(e, "milliseconds from 0 to 600000", err);
    }
    if (strcmp(e->key, "accessModes") == 0)
        return parse_choice(e, "any", "single-node", &p->single_node, err);
    if (strcmp(e->key, "snapshotLifetime") == 0)
        return parse_choice(e, "own", "volume", &p->owns_snapshots, err);
    if (strcmp(e->key, "oldData") == 0)
        return parse_choice(e, "false", "true", &p->old_data, err);
    if (strcmp(e->key, "restores") == 0)
        return parse_restores(e, &p->restores, err);
    if (strcmp(e->key, "readOnlyRestores") == 0)
        return parse_choice(e, "copy", "view", &p->creates_views, err);
    if (strcmp(e->key, "snapshotSize") == 0)
        return parse_choice(e, "capacity", "used", &p->reports_used_size, err);
    if (strcmp(e->key, "restoreSize") == 0)
        return parse_choice(e, "any", "exact", &p->exact_restore, err);
    if (strcmp(e->key, "snapshots") == 0)
        return parse_choice(e, "true", "false", &p->no_snapshots, err);
    if (strcmp(e->key, "readOnlyMount") == 0)
        return parse_choice(e, "first-try", "second-try", &p->fails_read_only, err);
    if (strncmp(e->key, SIDECAR_PREFIX, strlen(SIDECAR_PREFIX)) == 0)
        return 0;
    return dc_fail(
        err, DC_BAD_INPUT, 0,
        "parameter '%.100s' is not known: expected sizeStep, pool, restoreSize, "
        "restores, readOnlyRestores, snapshots, snapshotSize, snapshotLimit, "
        "snapshotLifetime, oldData, directory, changedBlocks, "
        "readOnlyMount, accessModes, attachMs, detachMs, deviceMs, snapshotMs or restoreMs",
        e->key);
}

static int parse_entry(const struct dc_msg_entry *e, struct dc_parameters *p,
                       struct dc_err *err)
{
    if (strcmp(e->key, "sizeStep") == 0) {
        if (dc_parse_quantity(e->value, &p->size_step) && p->size_step > 0 &&
            p->size_step % DC_MIB == 0 && p->size_step <= STEP_MAX)
            return 0;
        return refuse_value(e, "whole MiB up to 1Ti, such as 1Gi", err);
    }
    if (strcmp(e->key, "pool") == 0) {
        if ((size_t)snprintf(p->pool, sizeof p->pool, "%s", e->value) < sizeof p->pool)
            return 0;
        return refuse_value(e, "a name of at most 63 bytes", err);
    }
    if (strcmp(e->key, "directory") == 0) {
        if (!strchr(e->value, '/') && (size_t)snprintf(p->directory, sizeof p->directory, "%s",
                                                       e->value) < sizeof p->directory)
            return 0;
        return refuse_value(e, "a name of at most 63 bytes, without a slash", err);
    }
    if (strcmp(e->key, "snapshotLimit") == 0) {
        if (dc_parse_u64(e->value, &p->snapshot_limit) && p->snapshot_limit > 0 &&
            p->snapshot_limit <= 1000)
            return 0;
        return refuse_value(e, "a number from 1 to 1000", err);
    }
    if (strcmp(e->key, "changedBlocks") == 0) {
        if (dc_changed_blocks_parse(e->value, &p->changed_blocks))
            return 0;
        return refuse_value(
            e, "exact, disabled, omits-first, omits-discards, ends-early or fails", err);
    }
    return parse_behaviour(e, p, err);
}

int dc_parameters_parse(size_t n, const void *entries, struct dc_parameters *ret,
                        struct dc_err *err)
{
    const struct dc_msg_entry *const *e = entries;
    struct dc_parameters p = {0};

    for (size_t i = 0; i < n; i++)
        if (parse_entry(e[i], &p, err) != 0)
            return -1;
    *ret = p;
    return 0;
}

struct dc_parameter_list dc_parameters_list_harmful(const struct dc_parameters *p)
{
    const struct {
        const char *name;
        bool is_set;
    } harmful[] = {
        {"restores", p->restores != DC_RESTORES_EXACT},
        {"readOnlyRestores", p->creates_views},
        {"oldData", p->old_data},
        {"directory", p->directory[0] != '\0'},
        {"snapshotLifetime", p->owns_snapshots},
        {"restoreMs", p->delay_ms[DC_DELAY_RESTORE] > 0},
        {"changedBlocks", p->changed_blocks == DC_CHANGES_OMITS_FIRST ||
                              p->changed_blocks == DC_CHANGES_OMITS_DISCARDS ||
                              p->changed_blocks == DC_CHANGES_ENDS_EARLY},
    };
    struct dc_parameter_list list = {0};

    for (size_t i = 0; i < DC_LEN(harmful); i++) {
        const size_t used = strlen(list.names);

        if (harmful[i].is_set)
            (void)snprintf(list.names + used, sizeof list.names - used, "%s%s",
                           used > 0 ? "," : "", harmful[i].name);
    }
    return list;
}

Csi__V1__CapacityRange dc_parameters_round(const struct dc_parameters *p,
                                           const Csi__V1__CapacityRange *range)
{
    Csi__V1__CapacityRange rounded = *range;
    int64_t step = (int64_t)p->size_step, bytes = range->required_bytes;

    if (step > 0 && bytes > 0 && bytes <= INT64_MAX - step)
        rounded.required_bytes = (bytes + step - 1) / step * step;
    return rounded;
}

int dc_parameters_check_source(const struct dc_parameters *p, uint64_t bytes,
                               const char *source_pool, uint64_t source_bytes,
                               struct dc_err *err)
{
    if (strcmp(p->pool, source_pool) != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "volume_content_source is in pool '%s', and cannot be copied to a "
                       "volume in pool '%s'",
                       source_pool, p->pool);
    if (p->exact_restore && bytes != source_bytes)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%llu bytes were requested, but volume_content_source has %llu; with "
                       "restoreSize exact, request that size and then expand the volume",
                       (unsigned long long)bytes, (unsigned long long)source_bytes);
    return 0;
}
