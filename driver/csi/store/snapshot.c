// SPDX-License-Identifier: Apache-2.0
/* csi/store/snapshot.c - stores snapshots and group snapshots. */
#include <string.h>

#include "csi/store/store.h"
#include "decant/cleanup.h"
#include "decant/log.h"

static int load_snapshot(const struct dc_csi_store *store, const char *id,
                         struct dc_snapshot *ret, struct dc_err *err)
{
    dc_autofree char *text = NULL;

    if (dc_object_dir_read_meta(dc_store_snapshots(store), id, &text, err) != 0)
        return -1;
    if (dc_snapshot_decode(text, ret, err) != 0)
        return dc_wrap(err, "snapshot %s", id);
    return 0;
}

/* Sets `*ret` to false if the snapshot belongs to a group that does not exist. */
static int check_group_exists(const struct dc_csi_store *store, const struct dc_snapshot *s,
                              bool *ret, struct dc_err *err)
{
    struct dc_err absent = {0};
    dc_autoclose int dir = -1;

    bool found = s->group[0] == '\0' ||
                 dc_object_dir_find(dc_store_groups(store), s->group, &dir, &absent) == 0;
    if (!found && absent.kind != DC_NOT_FOUND) {
        *err = absent;
        return -1;
    }
    *ret = found;
    return 0;
}

int dc_snapshot_load(const struct dc_csi_store *store, const char *id, struct dc_snapshot *ret,
                     struct dc_err *err)
{
    struct dc_snapshot s;
    bool whole;

    if (load_snapshot(store, id, &s, err) != 0 ||
        check_group_exists(store, &s, &whole, err) != 0)
        return -1;
    if (!whole)
        return dc_fail(err, DC_NOT_FOUND, 0, "the group snapshot of snapshot %s is missing",
                       id);
    *ret = s;
    return 0;
}

int dc_snapshot_commit(const struct dc_csi_store *store, const struct dc_snapshot *s,
                       struct dc_err *err)
{
    dc_autofree char *meta = dc_snapshot_encode(s);

    if (!meta)
        return dc_record_fail_encoding("snapshot", s->id, err);
    return dc_object_dir_commit(dc_store_snapshots(store), s->id, meta, err);
}

int dc_snapshot_remove(const struct dc_csi_store *store, const char *id, struct dc_err *err)
{
    struct dc_err why = {0};
    struct dc_snapshot s;

    if (dc_snapshot_load(store, id, &s, &why) == 0 && s.group[0] != '\0')
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "snapshot_id %s is a member of group snapshot %s; delete the group instead", id,
            s.group);
    /* A damaged record must not prevent deletion. */
    if (why.kind != DC_OK && why.kind != DC_NOT_FOUND && why.kind != DC_CORRUPT) {
        *err = why;
        return -1;
    }
    return dc_object_dir_remove(dc_store_snapshots(store), id, err);
}

int dc_snapshot_list(const struct dc_csi_store *store, struct dc_ids *ret, struct dc_err *err)
{
    return dc_object_dir_list(dc_store_snapshots(store), ret, err);
}

/* --- Groups --- */

int dc_group_load(const struct dc_csi_store *store, const char *id, struct dc_group *ret,
                  struct dc_err *err)
{
    dc_autofree char *text = NULL;

    if (dc_object_dir_read_meta(dc_store_groups(store), id, &text, err) != 0)
        return -1;
    if (dc_group_decode(text, ret, err) != 0)
        return dc_wrap(err, "group snapshot %s", id);
    return 0;
}

/* Scans all snapshots for members, because the group's record may not exist. */
static int remove_members(const struct dc_csi_store *store, const char *group,
                          struct dc_err *err)
{
    dc_autoids struct dc_ids ids = {0};

    if (dc_snapshot_list(store, &ids, err) != 0)
        return -1;
    for (size_t i = 0; i < ids.n; i++) {
        struct dc_err own = {0};
        struct dc_snapshot s;

        if (load_snapshot(store, ids.id[i], &s, &own) != 0) {
            if (own.kind != DC_NOT_FOUND)
                dc_log_err(DC_LOG_WARN, "csi", "ignoring: cannot read a snapshot's record",
                           &own, NULL);
            continue;
        }
        if (strcmp(s.group, group) == 0 &&
            dc_object_dir_remove(dc_store_snapshots(store), s.id, err) != 0)
            return -1;
    }
    return 0;
}

static int commit_all(const struct dc_csi_store *store, const struct dc_group *g,
                      const struct dc_snapshot *members, struct dc_err *err)
{
    dc_autofree char *meta = dc_group_encode(g);
    dc_autoclose int dir = -1;

    if (!meta)
        return dc_record_fail_encoding("group snapshot", g->id, err);
    /* Remove the members of an interrupted attempt, which have the same IDs. */
    if (remove_members(store, g->id, err) != 0)
        return -1;
    for (size_t i = 0; i < g->n; i++)
        if (dc_snapshot_commit(store, &members[i], err) != 0)
            return -1;
    if (dc_object_dir_begin(dc_store_groups(store), g->id, &dir, err) != 0)
        return -1;
    return dc_object_dir_commit(dc_store_groups(store), g->id, meta, err);
}

int dc_group_commit(const struct dc_csi_store *store, const struct dc_group *g,
                    const struct dc_snapshot *members, struct dc_err *err)
{
    struct dc_err ignored = {0}; /* Cleanup must not replace the original error. */

    if (commit_all(store, g, members, err) == 0)
        return 0;
    for (size_t i = 0; i < g->n; i++) {
        (void)dc_object_dir_abandon(dc_store_snapshots(store), members[i].id, &ignored);
        dc_err_clear(&ignored);
    }
    (void)dc_object_dir_abandon(dc_store_groups(store), g->id, &ignored);
    dc_err_clear(&ignored);
    (void)dc_group_remove(store, g->id, &ignored);
    return -1;
}

int dc_group_remove(const struct dc_csi_store *store, const char *id, struct dc_err *err)
{
    if (!dc_id_ok(DC_GROUP_PREFIX, id))
        return 0;
    if (dc_object_dir_remove(dc_store_groups(store), id, err) != 0)
        return -1;
    return remove_members(store, id, err);
}
