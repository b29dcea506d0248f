// SPDX-License-Identifier: Apache-2.0
/*
 * files/lister.c - reads the pages that a lister asks for, and opens the files that it has
 * listed.
 */
#include "files/lister.h"

#include <string.h>

#include "base/num.h"
#include "net/http.h"

/*
 * A page typically lists 1,000 names. Parsing its JSON takes up to twenty times its size in
 * memory.
 */
#define PAGE_MAX (2 * DC_MIB)
/* Guards against an endless listing. */
#define PAGES_MAX 1000000u

struct lister *lister_new(size_t size, const struct lister_ops *ops,
                          const struct lister_access *access, struct file_list *list)
{
    struct lister *l = calloc(1, size);

    if (l)
        *l = (struct lister){.ops = ops,
                             .access = *access,
                             .list = list,
                             .headers = access->spec->headers,
                             .wait_reason = "",
                             .text = DC_BUF(PAGE_MAX)};
    return l;
}

static void close_page(struct lister *l)
{
    if (l->page)
        dc_stage_close(&dc_steal(l->page)->st);
}

void lister_close(struct lister *l)
{
    if (!l)
        return;
    close_page(l);
    if (l->open_source)
        dc_stage_close(&l->open_source->st);
    l->ops->close(l);
    dc_buf_free(&l->text);
    free(l->url);
    free(l->link);
    free(l);
}

void lister_close_at(struct lister **l)
{
    lister_close(*l);
}

bool lister_is_hex(const char *text, size_t digits)
{
    return strspn(text, "0123456789abcdef") == digits && !text[digits];
}

int lister_request_page(struct lister *l, char *url, struct dc_err *err)
{
    dc_autofree char *before = l->url;

    l->url = url;
    if (!url)
        return dc_fail(err, DC_NO_MEMORY, 0, "url of the list of files");
    if ((before && strcmp(before, url) == 0) || l->pages > PAGES_MAX)
        return dc_fail(
            err, DC_REMOTE, 0,
            "the server's file listing is incomplete, but has no link to a next page");
    return 0;
}

static void on_page_head(void *arg, const struct dc_http_head *head)
{
    struct lister *l = arg;

    free(l->link);
    l->link = head->link ? strdup(head->link) : NULL;
    if (head->link && !l->link)
        l->text.failed = true;
}

static struct dc_source_spec make_http_spec(const struct lister *l)
{
    struct dc_source_spec spec = *l->access.spec;

    spec.kind = DC_SOURCE_HTTP;
    spec.headers = l->headers;
    spec.include = spec.exclude = NULL;
    return spec;
}

static int open_page(struct lister *l, struct dc_err *err)
{
    struct dc_source_spec spec = make_http_spec(l);
    struct dc_source_options options = l->access.options;

    dc_buf_reset(&l->text);
    (void)dc_buf_add(&l->text, "", 0);
    if (l->part.bytes > 0) {
        options.window_at = l->part.at;
        options.window_bytes = l->part.bytes;
        return lister_open_file(l, &l->part.of, &options, &l->page, err);
    }
    spec.url = l->url;
    options.on_head = on_page_head;
    options.arg = l;
    if (l->pages++ == 0)
        options.max_tries = l->access.first_tries;
    return dc_source_http_open(l->access.loop, &spec, &options, l->access.waker, &l->page, err);
}

static enum dc_pull read_page(struct lister *l, struct dc_err *err)
{
    char piece[16 * 1024];
    struct dc_span span = {.buf = piece, .cap = sizeof piece};
    enum dc_pull got = DC_PULL_SPAN;

    if (!l->page && open_page(l, err) != 0)
        return DC_PULL_FAIL;
    while (got == DC_PULL_SPAN) {
        got = dc_stage_pull(&l->page->st, &span, err);
        if (got == DC_PULL_SPAN && !dc_buf_add(&l->text, piece, (size_t)span.len)) {
            (void)dc_fail(err, DC_UNSUPPORTED, 0,
                          "a page of the server's list of files is longer than %llu MiB",
                          l->text.max / DC_MIB);
            got = DC_PULL_FAIL;
        }
    }
    l->failed_at_range = l->page->failed_at_range;
    if (got != DC_PULL_WAIT)
        close_page(l);
    return got;
}

enum dc_pull lister_step(struct lister *l, struct dc_err *err)
{
    char nothing[] = "";

    if (l->ops->step)
        l->ops->step(l);
    while ((l->url || l->part.bytes > 0) && !l->ended) {
        const enum dc_pull got = read_page(l, err);

        if (got == DC_PULL_WAIT)
            return got;
        l->has_page = got != DC_PULL_FAIL;
        if (!l->has_page ||
            l->ops->handle_page(l, l->text.data ? l->text.data : nothing, err) != 0)
            l->ops->handle_page_error(l, err);
        if (err->kind != DC_OK)
            return DC_PULL_FAIL;
    }
    *err = l->err;
    if (l->ended)
        dc_buf_free(&l->text);
    return err->kind != DC_OK ? DC_PULL_FAIL : l->ended ? DC_PULL_END : DC_PULL_WAIT;
}

const struct file_frame *lister_find_frame(struct lister *l, const struct file_entry *e)
{
    return l->ops->find_frame ? l->ops->find_frame(l, e) : NULL;
}

int lister_open_file(struct lister *l, const struct file_entry *e,
                     struct dc_source_options *options, struct dc_source **ret,
                     struct dc_err *err)
{
    const struct file_frame *frame = lister_find_frame(l, e);
    struct file_address a = {.spec = make_http_spec(l)};

    l->ops->locate(l, e, &a);
    dc_autofree char *url = a.url;
    if (!url)
        return dc_fail(err, DC_NO_MEMORY, 0, "url of a file");
    a.spec.url = url;
    options->registry = a.registry;
    options->validator = a.validator;
    options->is_immutable = l->version[0] != '\0';
    if (!l->lacks_size)
        options->total_bytes = e->size + (frame ? frame->head_len + frame->tail_len : 0);
    options->window_at += frame ? frame->head_len : 0;
    if (dc_source_http_open(l->access.loop, &a.spec, options, l->access.waker, ret, err) != 0)
        return -1;
    /*
     * Redirect targets may have different ETags, which is safe if the file's checksum is
     * verified.
     */
    (*ret)->on_etag_change =
        options->is_immutable && e->digest[0] ? DC_ETAG_CHANGE_CONTINUE : DC_ETAG_CHANGE_FAIL;
    return 0;
}

struct dc_source_options lister_get_download_options(const struct lister *l)
{
    struct dc_source_options options = l->access.options;

    options.ranges = l->access.ranges;
    options.parallel_ranges = l->access.parallel_ranges;
    options.max_kept_buffers = 1;
    return options;
}
