// SPDX-License-Identifier: Apache-2.0
/*
 * push/replacement.c - finds the objects of the backup that a push replaces, and deletes them.
 */
#include "push/replacement.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "chain/index.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "decant/logging.h"
#include "push/incremental/base_backup.h"
#include "push/ownership/owner_marker.h"
#include "push/pending_record.h"
#include "push/resumable_upload.h"

/* --- The old backup --- */

/* Records `reference` if it is a data object of this volume in this directory. */
static void record_data(const struct dc_store_prefix *f, const char *reference,
                        struct dc_replaced_backup *old)
{
    const size_t len = dc_chain_volume_length(reference);

    if (len > 0 && strncmp(reference, f->store->name, len) == 0 &&
        strcmp(f->store->name + len, DC_CHAIN_ENDING) == 0)
        (void)snprintf(old->data, sizeof old->data, "%s", reference);
}

/* A damaged index, or one that is encrypted with another key, reveals nothing. */
static int find_data_in_index(const struct dc_store_prefix *f, struct dc_replaced_backup *old,
                              struct dc_err *err)
{
    dc_autobuf struct dc_buf head = DC_BUF(DC_MIB);
    DC_AUTO(dc_chain_index_done) struct dc_chain_index index = {0};
    DC_AUTO(dc_chain_parser_done) struct dc_chain_parser parser = {.index = &index};
    struct dc_err flaw = {0};

    if (dc_prefix_load(f, f->store->name, NULL, &head, err) != 0)
        return -1;
    parser.key = dc_starts_with(head.data, "decant-chain ") ? NULL : f->key;
    if (dc_chain_parse(&parser, head.data, head.len, &flaw) == 0 && head.len < DC_MIB)
        (void)dc_chain_parse_end(&parser, &flaw);
    if (flaw.kind == DC_NO_MEMORY)
        return dc_fail(err, DC_NO_MEMORY, 0, "index of a chain");
    if (index.n_blocks > 0)
        record_data(f, index.objects[index.n_objects - 1].reference, old);
    return 0;
}

static void find_data_in_etags(const struct dc_store_prefix *f, struct dc_replaced_backup *old)
{
    char reference[sizeof old->data];

    for (const char *at = old->etags; at && (at = strchr(at, '\n'));) {
        at++;
        (void)snprintf(reference, sizeof reference, "%.*s", (int)strcspn(at, " \n"), at);
        record_data(f, reference, old);
    }
}

int dc_replaced_backup_find(const struct dc_store_prefix *f, struct dc_replaced_backup *ret,
                            struct dc_err *err)
{
    *ret = (struct dc_replaced_backup){0};
    if (dc_prefix_find_object(f, f->store->name, &ret->index, &ret->exists, err) != 0)
        return -1;
    if (!ret->exists)
        return 0;
    if (find_data_in_index(f, ret, err) != 0 || dc_read_etag_list(f, &ret->etags, err) != 0)
        return -1;
    if (!ret->data[0])
        find_data_in_etags(f, ret);
    return 0;
}

void dc_replaced_backup_done(struct dc_replaced_backup *old)
{
    free(old->etags);
    *old = (struct dc_replaced_backup){0};
}

/* --- The new backup --- */

/* If the old backup's data object is unknown, any existing object could be it. */
static int check_unused(const struct dc_store_prefix *f, const char *name, struct dc_err *err)
{
    bool exists;

    if (dc_prefix_has_object(f, name, &exists, err) != 0)
        return -1;
    if (!exists)
        return 0;
    return dc_fail(
        err, DC_EXISTS, 0,
        "%s cannot be replaced, because it cannot be read, and may need %s. Push to a "
        "new directory",
        dc_prefix_object_path(f, f->store->name), name);
}

char *dc_replacement_name_data(const struct dc_store_prefix *f,
                               const struct dc_replaced_backup *old, const char *ending,
                               struct dc_err *err)
{
    const bool is_second = old->exists && !dc_chain_has_second_stem(old->data);
    char whole_ending[32];

    (void)snprintf(whole_ending, sizeof whole_ending, "%s%s", is_second ? DC_CHAIN_SECOND : "",
                   ending);
    dc_autofree char *name = dc_chain_replace_extension(f->store->name, whole_ending, err);
    if (!name || (old->exists && !old->data[0] && check_unused(f, name, err) != 0))
        return NULL;
    return dc_steal(name);
}

int dc_replacement_check_index(const struct dc_store_prefix *f,
                               const struct dc_replaced_backup *old, bool exists,
                               struct dc_err *err)
{
    struct dc_object now = {0};

    if (exists && dc_prefix_find_object(f, f->store->name, &now, &exists, err) != 0)
        return -1;
    if (exists == old->exists && now.size == old->index.size &&
        strcmp(now.etag, old->index.etag) == 0)
        return 0;
    return dc_fail(err, DC_EXISTS, 0,
                   "%s: another command has %s it during the push. Push it again",
                   dc_prefix_object_path(f, f->store->name), exists ? "written" : "deleted");
}

/* --- Deleting --- */

static int remove_object(const struct dc_store_prefix *f, const char *name,
                         const char *index_id, struct dc_err *err)
{
    char id[DC_SHA256_HEX];
    bool exists;

    if (dc_prefix_has_object(f, name, &exists, err) != 0 ||
        (exists && dc_pending_read_id(f, f->store->name, id, err) != 0))
        return -1;
    if (exists && strcmp(id, index_id) != 0)
        return 0;
    if (exists && dc_prefix_remove_object(f, name, err) != 0) {
        if (err->kind != DC_DENIED)
            return -1;
        /* Credentials for backups often may not delete. The next push overwrites the object. */
        dc_log(DC_LOG_WARN, "push", "an object of the replaced backup remains",
               {"error", err->msg});
        dc_err_clear(err);
    }
    return dc_resumable_upload_abort_all(f, name, err);
}

int dc_replacement_remove_unused(const struct dc_store_prefix *f, const char *marker,
                                 const char *data, const char *index_id, struct dc_err *err)
{
    dc_autofree char *table = dc_chain_table_reference(data, err);
    char name[DC_OWNER_TEXT];

    if (!table)
        return -1;
    for (const char *at = marker; (at = strstr(at, DC_MARKER_OBJECT)); at++) {
        dc_marker_get_value(at, DC_MARKER_OBJECT, name, sizeof name);
        if ((dc_chain_stem_length(name) > 0 || dc_ends_with(name, DC_CHAIN_TABLE)) &&
            strcmp(name, data) != 0 && strcmp(name, table) != 0 &&
            remove_object(f, name, index_id, err) != 0)
            return -1;
    }
    return 0;
}
