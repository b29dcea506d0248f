// SPDX-License-Identifier: Apache-2.0
/* push/earlier_index.c - see earlier_index.h. */
#include "push/earlier_index.h"

#include <string.h>

#include "base/num.h"
#include "chain/backup_names.h"
#include "decant/cleanup.h"
#include "push/folder.h"

struct index_reading {
    struct dc_call_range range;
    struct dc_chain_parser parser;
};

static int parse_index(struct dc_call_range *range, const void *data, size_t len,
                       struct dc_err *err)
{
    return dc_chain_parse(&dc_container_of(range, struct index_reading, range)->parser, data,
                          len, err);
}

static int read_index(struct dc_bucket *b, const char *url, struct dc_chain_index *ret,
                      struct dc_err *err)
{
    struct index_reading r = {.range = {.end = UINT64_MAX, .take = parse_index},
                              .parser.index = ret};

    if (dc_bucket_turn_to(b, url, err) != 0 || dc_bucket_read(b, &r.range, err) != 0 ||
        dc_chain_parse_end(&r.parser, err) != 0)
        return -1;
    if (ret->n_objects == DC_CHAIN_OBJECTS_MAX)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the chain has %u objects, which is the limit",
                       DC_CHAIN_OBJECTS_MAX);
    return 0;
}

/* As an index in another folder names it. */
static int refer_from_outside(char **reference, const char *folder, struct dc_err *err)
{
    if (!dc_chain_is_name(*reference))
        return 0;
    char *longer = dc_asprintf("../%s/%s", folder, *reference);
    if (!longer)
        return dc_fail(err, DC_NO_MEMORY, 0, "index of a chain");
    free(*reference);
    *reference = longer;
    return 0;
}

/* This push would replace it. */
static int refuse_own(const char *url, const char *reference, struct dc_err *err)
{
    dc_autofree char *there = dc_chain_locate(url, reference, err);
    dc_autofree char *own =
        there ? dc_chain_locate(url, strrchr(reference, '/') + 1, err) : NULL;

    if (!own)
        return -1;
    if (strcmp(there, own) != 0)
        return 0;
    return dc_fail(err, DC_CHANGED, 0, "%.200s is in the folder that is being written",
                   reference);
}

/* Beside the index that b is about. *ret stays NULL if the store shows none. */
static int read_versions(struct dc_bucket *b, const char *url, char **ret, struct dc_err *err)
{
    dc_autofree char *name = dc_chain_name_beside(url, DC_BACKUP_ETAGS, err);

    if (!name || (dc_folder_read(b, name, ret, err) != 0 && err->kind != DC_NOT_FOUND &&
                  err->kind != DC_DENIED))
        return -1;
    dc_err_clear(err);
    return 0;
}

/* A lifecycle rule may have deleted an object, or another push replaced it. */
static int read_and_check(struct dc_bucket *b, const char *url, const char *since,
                          struct dc_chain_index *ret, struct dc_base_versions *ret_versions,
                          struct dc_err *err)
{
    dc_autofree char *index = dc_chain_name_beside(url, DC_CHAIN_ENDING, err), *recorded = NULL;

    if (!index || refer_from_outside(&index, since, err) != 0)
        return -1;
    dc_autofree char *there = dc_chain_locate(url, index, err);
    if (!there || read_index(b, there, ret, err) != 0 ||
        read_versions(b, url, &recorded, err) != 0)
        return -1;
    for (unsigned i = 0; i < ret->n_objects; i++) {
        dc_autofree char *as = strdup(ret->objects[i].reference);
        const struct dc_base_object object = {ret, i, url, recorded ? recorded : "", as};

        if (!as)
            return dc_fail(err, DC_NO_MEMORY, 0, "index of a chain");
        if (refer_from_outside(&ret->objects[i].reference, since, err) != 0 ||
            refuse_own(url, ret->objects[i].reference, err) != 0 ||
            dc_base_check(b, &object, ret_versions, err) != 0)
            return -1;
    }
    return 0;
}

int dc_earlier_index_read(struct dc_bucket *b, const char *url, const char *since,
                          struct dc_chain_index *ret, struct dc_base_versions *ret_versions,
                          struct dc_err *why_not, struct dc_err *err)
{
    if (!dc_chain_is_name(since))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "changes since \"%.100s\": expected the name of a folder beside that of "
                       "the chain, with letters, digits, '.', '-' and '_'",
                       since);
    if (read_and_check(b, url, since, ret, ret_versions, err) == 0)
        return 0;
    dc_chain_index_done(ret);
    if (err->kind != DC_NOT_FOUND && err->kind != DC_CORRUPT && err->kind != DC_CHANGED &&
        err->kind != DC_UNSUPPORTED)
        return -1;
    *why_not = *err;
    dc_err_clear(err);
    return 0;
}
