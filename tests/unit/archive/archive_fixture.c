// SPDX-License-Identifier: Apache-2.0
/* unit/archive/archive_fixture.c - unpack an archive from memory as a fill does it. */
#include "archive_fixture.h"

#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "base/num.h"
#include "decant/cleanup.h"

enum { PATIENCE_MS = 60000 };

static void wait_for(struct dc_sink *k)
{
    struct pollfd p = {.fd = k->fd, .events = POLLIN};

    assert_int_equal(poll(&p, 1, PATIENCE_MS), 1);
}

int archive_feed(struct dc_sink *k, const char *data, size_t len, size_t fragment,
                 struct dc_err *err)
{
    while (len > 0) {
        struct dc_span span = {.kind = DC_SPAN_DATA, .off = k->submitted};

        if (dc_sink_reap(k, err) != 0)
            return -1;
        if (!dc_sink_borrow(k, &span)) {
            wait_for(k);
            continue;
        }
        span.len = DC_MIN(len, span.cap);
        if (fragment > 0)
            span.len = DC_MIN(span.len, fragment);
        memcpy(span.buf, data, span.len);
        data += span.len;
        len -= span.len;
        if (dc_sink_put(k, &span, err) != 0 || dc_sink_submit(k, err) != 0)
            return -1;
    }
    return 0;
}

int archive_settle(struct dc_sink *k, struct dc_err *err)
{
    enum dc_sync got;

    while (k->in_flight > 0) {
        wait_for(k);
        if (dc_sink_reap(k, err) != 0)
            return -1;
    }
    while ((got = dc_sink_sync(k, err)) == DC_SYNC_WAIT)
        wait_for(k);
    return got == DC_SYNC_DONE ? 0 : -1;
}

void archive_run_init(struct archive_run *r)
{
    *r = (struct archive_run){0};
    dc_archive_options_default(&r->options);
    r->options.slots = 3;
    r->options.slot_bytes = 4096;
    fixture_dir(r->dir);
}

void archive_run(struct archive_run *r, const void *data, size_t len)
{
    struct dc_sink *k = NULL;

    r->err = (struct dc_err){0};
    if (dc_sink_archive_open(r->dir, &r->options, &k, &r->err) != 0)
        return;
    if (archive_feed(k, data, len, r->fragment, &r->err) == 0) {
        dc_sink_end(k);
        if (archive_settle(k, &r->err) == 0)
            assert_int_equal(k->durable, len);
    }
    r->written = k->written;
    dc_sink_archive_counts(k, &r->counts);
    dc_sink_close(k);
}

void archive_run_done(struct archive_run *r)
{
    fixture_remove(r->dir);
}

char *archive_text(const char *dir, const char *name)
{
    char path[512], *text = NULL;
    struct stat st;

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    dc_autoclose int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return NULL;
    assert_int_equal(fstat(fd, &st), 0);
    text = calloc(1, (size_t)st.st_size + 1);
    assert_non_null(text);
    assert_int_equal(read(fd, text, (size_t)st.st_size), st.st_size);
    return text;
}

bool archive_there(const char *dir, const char *name)
{
    char path[512];
    struct stat st;

    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return lstat(path, &st) == 0;
}

void archive_holds(const char *dir, const char *name, const char *want)
{
    dc_autofree char *text = archive_text(dir, name);

    if (!text)
        print_message("%s is not there\n", name);
    assert_non_null(text);
    assert_string_equal(text, want);
}

void archive_went_well(const struct archive_run *r)
{
    if (r->err.kind != DC_OK)
        print_message("%s\n", r->err.msg);
    assert_int_equal(r->err.kind, DC_OK);
}

void archive_sample(struct t_tar *t)
{
    t_tar_add(t, &(struct t_tar_entry){.name = "./", .type = '5', .mode = 0755});
    t_tar_add(t, &(struct t_tar_entry){.name = "./d/", .type = '5', .mode = 0750});
    t_tar_add(t, &(struct t_tar_entry){.name = "./d/one", .text = "first"});
    t_tar_add(t, &(struct t_tar_entry){.name = "d/deep/er/two", .text = "second"});
    t_tar_add(t, &(struct t_tar_entry){.name = "d/three", .type = '1', .link = "./d/one"});
    t_tar_add(t, &(struct t_tar_entry){.name = "d/four", .type = '2', .link = "../d/one"});
    t_tar_add(t, &(struct t_tar_entry){.name = "old", .text = "of v7", .v7 = true});
    t_tar_add(t, &(struct t_tar_entry){.name = "empty"});
    t_tar_add(t, &(struct t_tar_entry){.name = "large", .size = 3000});
    t_tar_end(t);
}
