// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_attached.c - the agent's records of what is attached, read from a directory. */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/system/files.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "fuzz/fuzz.h"
#include "node/state/journal.h"

#define NAME "f.json" /* only a record of the fill "f" is good */

struct read {
    unsigned n;
    struct dc_journal_record record;
};

static void found(void *arg, const struct dc_journal_record *record)
{
    struct read *r = arg;

    r->n++;
    r->record = *record;
}

static void load(const char *dir, struct read *ret)
{
    struct dc_err err = {0};

    *ret = (struct read){0};
    assert(dc_journal_load(dir, found, ret, &err) == 0);
}

static char *bytes_of(int dir)
{
    struct dc_err err = {0};
    char *text = NULL;

    assert(dc_file_read(dir, NAME, 1 << 20, &text, &err) == 0 && text);
    return text;
}

/* Checks that the record survives being saved and loaded again. */
static void again(const char *dir, int fd, const struct dc_journal_record *record)
{
    struct dc_err err = {0};
    struct read r;

    assert(strcmp(record->fill_id, "f") == 0);
    assert(dc_journal_save(dir, record, &err) == 0);
    dc_autofree char *text = bytes_of(fd);
    load(dir, &r);
    assert(r.n == 1 && dc_journal_save(dir, &r.record, &err) == 0);
    dc_autofree char *more = bytes_of(fd);
    assert(strcmp(text, more) == 0);
    assert(dc_journal_remove(dir, "f", &err) == 0);
}

static void say_nothing(void *arg, enum dc_log_level level, const char *text, size_t len)
{
    (void)arg;
    (void)level;
    (void)text;
    (void)len;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct dc_log_writer nowhere = {.line = say_nothing};
    const char *tmp = getenv("TMPDIR");
    struct dc_err err = {0};
    char dir[PATH_MAX];
    struct read r;

    dc_log_to(&nowhere);
    (void)snprintf(dir, sizeof dir, "%s/fuzz-attached.XXXXXX", tmp ? tmp : "/tmp");
    assert(mkdtemp(dir));
    {
        dc_autoclose int fd = open(dir, O_DIRECTORY | O_CLOEXEC);
        dc_autofree char *text = fuzz_text(&data, &size, '\0');

        assert(fd >= 0 && dc_file_write(fd, NAME, text, &err) == 0);
        load(dir, &r);
        assert(r.n == (faccessat(fd, NAME, F_OK, 0) == 0)); /* a bad one is set aside */
        if (r.n == 1)
            again(dir, fd, &r.record);
        else
            assert(unlinkat(fd, NAME ".bad", 0) == 0);
    }
    assert(rmdir(dir) == 0); /* nothing else is left */
    return 0;
}
