// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_catalogue.c - the backups in a bucket, from what its store answers. The input is a choice between the current and the
 * oldest versions, and then texts that end with a form feed: every list, mark, manifests, index, and record of versions.
 */
#include "base/num.h"
#include "base/text/text.h"
#include "chain/backup_names.h"
#include "chain/names.h"
#include "fuzz/fuzz.h"
#include "push/catalogue.h"

#define URL "s3://bucket/db/" DC_BACKUP_OWNER

enum { LIST, MARK, MANIFESTS, INDEX, RECORD, ANSWERS };
static char *answers[ANSWERS];

static const char *choose_answer(const struct dc_call *call)
{
    const char *path = dc_container_of(call->server, struct dc_bucket, server)->url.path;

    if (dc_container_of(call, struct dc_bucket_call, call)->about_bucket)
        return answers[LIST];
    if (dc_ends_with(path, DC_BACKUP_OWNER))
        return answers[MARK];
    if (dc_ends_with(path, DC_CHAIN_ENDING))
        return answers[INDEX];
    return answers[dc_ends_with(path, DC_BACKUP_ETAGS) ? RECORD : MANIFESTS];
}

int __wrap_dc_call_run(struct dc_call *call, struct dc_err *err);
int __wrap_dc_call_run(struct dc_call *call, struct dc_err *err)
{
    const char *text = choose_answer(call);

    call->status = 200;
    if (call->read)
        return call->read->take(call->read, text, DC_MIN(strlen(text), call->read->end), err);
    call->text.max = DC_MIB;
    return dc_buf_adds(&call->text, text) ? 0 : dc_fail(err, DC_UNSUPPORTED, 0, "too long");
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
    const struct dc_source_spec login = {.url = URL};
    struct dc_call_server server = {0};
    struct dc_catalogue catalogue = {0};
    struct dc_bucket bucket = {0};
    struct dc_err err = {0};

    if (dc_loop_new(&server.loop, &err) != 0 ||
        dc_bucket_open(&login, &server, &bucket, &err) != 0)
        abort();
    bucket.sees_oldest = fuzz_choice(&data, &size) & 1;
    for (size_t i = 0; i < ANSWERS; i++)
        answers[i] = fuzz_text(&data, &size, '\f');
    if (dc_catalogue_list(&bucket, URL, &catalogue, &err) == 0 &&
        dc_catalogue_read_all(&catalogue, &err) == 0)
        for (size_t i = 0; i < catalogue.n; i++)
            check_backup(&catalogue.backups[i]);
    dc_catalogue_done(&catalogue);
    dc_bucket_close(&bucket);
    dc_loop_free(server.loop);
    for (size_t i = 0; i < ANSWERS; i++)
        free(answers[i]);
    return 0;
}
