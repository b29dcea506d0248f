// SPDX-License-Identifier: Apache-2.0
/* push/earlier_index.c - see earlier_index.h. */
#include "push/earlier_index.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "chain/backup_names.h"
#include "decant/cleanup.h"
#include "push/folder.h"

#define STATUS_BEHIND_THE_END 416

/* An index, from some byte to its end. */
struct reading {
    struct dc_bucket_call call;
    struct dc_chain_parser *parser;
    uint64_t at;
    char range[48];
    struct dc_err err;
};

static void set_range(struct reading *r)
{
    (void)snprintf(r->range, sizeof r->range, "Range: bytes=%" PRIu64 "-", r->at);
}

static bool take(struct dc_call *call, const void *data, size_t len)
{
    struct reading *r = dc_container_of(dc_container_of(call, struct dc_bucket_call, call),
                                        struct reading, call);

    r->at += len;
    set_range(r); /* for another try */
    return dc_chain_parse(r->parser, data, len, &r->err) == 0;
}

/* An object that ends before the first byte leaves r->at as it is. */
static int read_object(struct dc_bucket *b, const char *url, struct reading *r,
                       struct dc_err *err)
{
    if (dc_bucket_turn_to(b, url, err) != 0)
        return -1;
    set_range(r);
    r->call =
        (struct dc_bucket_call){.call = {.server = &b->server, .method = "GET", .take = take},
                                .query = strdup(""),
                                .header = r->range};
    if (dc_bucket_call_run(&r->call, err) != 0 && r->call.call.status == STATUS_BEHIND_THE_END)
        dc_err_clear(err);
    dc_bucket_call_end(&r->call);
    if (r->err.kind != DC_OK)
        *err = r->err;
    return err->kind == DC_OK ? 0 : -1;
}

static int read_index(struct dc_bucket *b, const char *url, struct dc_chain_index *ret,
                      struct dc_err *err)
{
    struct dc_chain_parser parser = {.index = ret};
    struct reading r = {.parser = &parser};

    if (read_object(b, url, &r, err) != 0 || dc_chain_parse_end(&parser, err) != 0)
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
