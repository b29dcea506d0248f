// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_catalogue.c - listing the backups in a bucket. The first byte selects the current
 * or the oldest versions. The rest are the store's responses, each ended by a form feed:
 * listings, markers, manifests, indexes, version records and test results.
 */
#include "base/num.h"
#include "base/text/text.h"
#include "catalogue/catalogue.h"
#include "chain/backup_names.h"
#include "chain/names.h"
#include "fuzz/fuzz.h"
#include "fuzz/store.h"

#define URL "s3://bucket/db/" DC_BACKUP_OWNER

enum { LIST, MARK, MANIFESTS, INDEX, RECORD, VERDICT, ANSWERS };
static char *answers[ANSWERS];

static const char *choose_answer(const struct dc_store_call *call)
{
    const char *path = call->name;

    if (call->op != DC_STORE_READ)
        return answers[LIST];
    if (dc_ends_with(path, DC_BACKUP_OWNER))
        return answers[MARK];
    if (dc_ends_with(path, DC_BACKUP_DRILL_FILE))
        return answers[VERDICT];
    if (dc_ends_with(path, DC_CHAIN_ENDING))
        return answers[INDEX];
    return answers[dc_ends_with(path, DC_BACKUP_ETAGS) ? RECORD : MANIFESTS];
}

/* Names become parts of urls, and the state decides what is deleted. */
static void check_backup(const struct dc_backup *b)
{
    const json_t *lists[] = {b->volumes, b->missing, b->needs}, *name;
    size_t k;

    assert(dc_chain_is_name(b->name) && b->state != DC_BACKUP_UNREAD);
    assert(b->state != DC_BACKUP_COMPLETE ||
           (b->has_manifests && !b->problem[0] && json_array_size(b->volumes) > 0));
    for (size_t i = 0; i < DC_LEN(lists); i++)
        json_array_foreach (lists[i], k, name)
            assert(dc_chain_is_name(json_string_value(name)));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dc_catalogue catalogue = {0};
    struct dc_err err = {0};
    struct fuzz_store store;

    fuzz_store_open(&store, URL, choose_answer);
    struct dc_store_prefix top = dc_store_get_prefix(store.objects);
    top.reads_oldest_version = fuzz_choice(&data, &size) & 1;
    for (size_t i = 0; i < ANSWERS; i++)
        answers[i] = fuzz_text(&data, &size, '\f');
    if (dc_catalogue_list(&top, NULL, &catalogue, &err) == 0 &&
        dc_catalogue_read_all(&catalogue, &err) == 0)
        for (size_t i = 0; i < catalogue.n; i++)
            check_backup(&catalogue.backups[i]);
    dc_catalogue_done(&catalogue);
    fuzz_store_close(&store);
    for (size_t i = 0; i < ANSWERS; i++)
        free(answers[i]);
    return 0;
}
