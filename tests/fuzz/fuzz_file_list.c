// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_file_list.c - a page of a list of files, of each kind of server; and the journal of a fill of files. */
#include "files/listing.h"
#include "files/name_conflicts.h"
#include "files/resume_point.h"
#include "fuzz/fuzz.h"
#include "fuzz/store.h"
#include "net/loop.h"

static void check_paths(struct file_list *list)
{
    struct file_reader reader = {.list = list};
    const atomic_bool never = false;
    struct dc_err err = {0};
    struct file_entry e;

    for (uint64_t at = 0; at < list->length;) {
        assert(file_reader_next(&reader, &at, &e, &err) == 0);
        assert(e.path[0] && e.path[0] != '/' && strncmp(e.path, "../", 3) != 0 &&
               !strstr(e.path, "/../"));
        assert(e.name_at < strlen(e.path) && !strpbrk(e.version, "\r\n"));
    }
    (void)name_conflicts_check(list, &never, &err);
}

/* No request is sent: the page is handed to the lister. */
static void read_page(const char *url, const char *layout, const char *text)
{
    const struct dc_source_spec spec = {
        .url = url, .layout = layout, .endpoint = "http://127.0.0.1:1"};
    const struct lister_access access = {.spec = &spec};
    dc_autofree char *page = strdup(text);
    struct listing l = {0};
    struct dc_err err = {0};

    assert(page && listing_open(&l, &access, -1, &err) == 0);
    l.lister->link = strdup(text);
    (void)l.lister->ops->handle_page(l.lister, page, &err);
    if (!l.list.only_counts)
        check_paths(&l.list);
    listing_close(&l);
}

static void wake_nobody(void *arg)
{
    (void)arg;
}

/* Each page of the bucket is the text. */
static void list_bucket(const char *url, const char *text)
{
    const struct dc_source_spec spec = {.url = url};
    struct lister_access access = {.spec = &spec, .waker.wake = wake_nobody};
    struct listing l = {0};
    struct dc_err err = {0};

    fuzz_answer = text;
    assert(dc_loop_new(&access.loop, &err) == 0 && listing_open(&l, &access, -1, &err) == 0);
    while (lister_step(l.lister, &err) == DC_PULL_WAIT)
        assert(dc_loop_step(access.loop, 0, &err) == 0);
    if (!l.list.only_counts)
        check_paths(&l.list);
    listing_close(&l);
    dc_loop_free(access.loop);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *text = calloc(1, size + 1);
    struct resume_point point;

    assert(text);
    memcpy(text, data, size);
    list_bucket("s3+http://127.0.0.1:1/b/p/", text);
    list_bucket("gs+http://127.0.0.1:1/b/p/", text);
    read_page("hf://o/n", NULL, text);
    read_page("hf://o/n@1111111111111111111111111111111111111111", "hub-cache", text);
    if (resume_point_parse(text, &point))
        free(resume_point_print(&point));
    return 0;
}
