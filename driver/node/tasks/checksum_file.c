// SPDX-License-Identifier: Apache-2.0
/* node/tasks/checksum_file.c - downloads a checksum file and looks up an image in it. */
#include <stdlib.h>
#include <string.h>

#include "base/crypto/checksum_list.h"
#include "base/err.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "decant/loop.h"
#include "files/file_options.h"
#include "location/checksum_url.h"
#include "location/source_kinds.h"
#include "node/tasks/tasks.h"
#include "source/source.h"

#define LIST_MAX  ((size_t)DC_MIB) /* Enough for 5,000 lines of sha512sum output. */
#define POLL_MS   200
#define MAX_TRIES 2u /* Low, because the caller also retries. */

static void ignore_wakeup(void *arg)
{
    (void)arg; /* pull_all() polls again after every loop iteration. */
}

/* Reads the whole source into `text`, which must hold LIST_MAX + 1 bytes. */
static int pull_all(const struct dc_task_call *call, struct dc_source *src, char *text,
                    size_t *ret, struct dc_err *err)
{
    for (*ret = 0; *ret <= LIST_MAX;) {
        struct dc_span span = {.buf = text + *ret, .cap = LIST_MAX + 1 - *ret};
        enum dc_pull got = dc_stage_pull(&src->st, &span, err);

        if (got == DC_PULL_END || got == DC_PULL_FAIL)
            return got == DC_PULL_END ? 0 : -1;
        if (call->stopped(call->arg))
            return dc_fail(err, DC_CANCELLED, 0, "interrupted");
        if (got == DC_PULL_SPAN)
            *ret += (size_t)span.len;
        else if (dc_loop_step(call->loop, POLL_MS, err) != 0)
            return -1;
    }
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "it is larger than 1 MiB; expected a list of checksums");
}

/* Looks up the image name given as the task's input, and writes its checksum to `output`. */
static int search_list(const struct dc_task_call *call, struct dc_buf *output,
                       struct dc_err *err)
{
    dc_autofree char *text = calloc(1, LIST_MAX + 1);
    struct dc_source_options options;
    struct dc_source *src = NULL;
    char found[DC_DIGEST_TEXT];
    size_t len = 0;

    if (!text)
        return dc_fail(err, DC_NO_MEMORY, 0, "checksum file");
    dc_source_options_default(&options);
    options.max_tries = MAX_TRIES;
    if (dc_source_http_open(call->loop, &call->server, &options,
                            (struct dc_waker){ignore_wakeup, NULL}, &src, err) != 0)
        return -1;
    const int rc = pull_all(call, src, text, &len, err);
    dc_stage_close(&src->st);
    if (rc != 0 || dc_checksum_list_find(text, len, call->input, found, err) != 0)
        return -1;
    (void)dc_buf_adds(output, found);
    return 0;
}

const struct dc_task dc_checksum_file_task = {"checksum-file", search_list};

static int read_checksum(const struct dc_sandbox_options *options,
                         const struct dc_checksum_file *f, const char *url,
                         const char *image_path, char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    struct dc_task_call call = {.server = *f->image,
                                .input = image_path,
                                .input_len = strlen(image_path) + 1,
                                .stopped = f->stopped,
                                .arg = f->arg};
    dc_autobuf struct dc_buf output = {0};

    call.server.kind = DC_SOURCE_HTTP;
    call.server.url = url;
    if (dc_loop_new(&call.loop, err) == 0 &&
        dc_task_run(options, &dc_checksum_file_task, &call, &output, err) == 0 &&
        dc_checksum_parse(output.data ? output.data : "", ret, err) != 0)
        (void)dc_task_refuse_output(err);
    dc_loop_free(call.loop);
    return err->kind == DC_OK ? 0 : -1;
}

int dc_checksum_file_read(const struct dc_sandbox_options *options,
                          const struct dc_checksum_file *f, char ret[DC_DIGEST_TEXT],
                          struct dc_err *err)
{
    const bool is_file = dc_source_has_trait(f->image, DC_TRAIT_SIBLINGS) ||
                         (f->image->url && dc_files_is_single(f->image->url));
    DC_AUTO(dc_checksum_url_done) struct dc_checksum_url list = {0};

    /*
     * Try without the query string of the image's URL first, because it may select a version or
     * a file. After a 4xx response, retry with it in case it holds an access token.
     */
    if (dc_checksum_url_resolve(is_file ? f->image->url : "", f->name, &list, err) == 0 &&
        read_checksum(options, f, list.url, list.image_path, ret, err) != 0 &&
        list.url_with_query && dc_err_http_status(err) / 100 == 4) {
        dc_err_clear(err);
        (void)read_checksum(options, f, list.url_with_query, list.image_path, ret, err);
    }
    return err->kind == DC_OK
               ? 0
               : dc_wrap(err, "checksum file %.*s",
                         (int)DC_MIN(strcspn(f->name, "?"), (size_t)255), f->name);
}
