// SPDX-License-Identifier: Apache-2.0
/* source/http_checksum.c - see http_checksum.h. */
#include "source/http_checksum.h"

#include "base/digest.h"

bool source_checksum_is_due(const struct source_object *o)
{
    return o->url.store == DC_STORE_S3 && !o->looked;
}

static bool on_head(void *arg, const struct dc_http_head *head)
{
    struct source_object *o = arg;

    if (head->status == 200 && head->sha256)
        (void)dc_sha256_from_base64(head->sha256, o->digest);
    (void)source_object_refused(o, head);
    return true;
}

/* Errors are ignored: the request for the object itself fails with the same reason. */
static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct source_object *o = arg;

    (void)status;
    o->look = NULL;
    o->looked = err->kind != DC_OK || !source_object_moved(o);
    o->look_done(o->look_arg);
}

int source_checksum_ask(struct source_object *o, const struct dc_http_spec *ask,
                        void (*done)(void *arg), void *arg, struct dc_err *err)
{
    static const char *const headers[] = {"x-amz-checksum-mode: ENABLED", NULL};
    const struct dc_http_events ev = {.head = on_head, .done = on_done, .arg = o};
    struct dc_http_spec look = *ask;

    look.method = "HEAD";
    look.plain_headers = headers;
    look.keep_mirror = false;
    o->look_done = done;
    o->look_arg = arg;
    return dc_http_start(o->http, &look, &ev, &o->look, err);
}
