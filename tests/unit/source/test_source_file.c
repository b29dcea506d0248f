// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_source_file.c - a file is read completely only if it stays unchanged. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "lib/test.h"
#include "source/source.h"

enum { BYTES = 1000 };

static int file_make(void **state)
{
    char *path = strdup("/var/tmp/decant-source-XXXXXX");
    int fd = mkstemp(path);

    assert_true(fd >= 0);
    for (int i = 0; i < BYTES; i++)
        assert_int_equal(write(fd, &(char){(char)i}, 1), 1);
    close(fd);
    *state = path;
    return 0;
}

static int file_drop(void **state)
{
    unlink(*state);
    free(*state);
    return 0;
}

static int source_open(const char *path, uint64_t head, const char *validator,
                       struct dc_source **ret, struct dc_err *err)
{
    const struct dc_source_spec spec = {.kind = DC_SOURCE_FILE, .url = path};
    struct dc_source_options options;

    dc_source_options_default(&options);
    options.head_bytes = head;
    options.validator = validator;
    return dc_source_open(NULL, &spec, &options, (struct dc_waker){0}, ret, err);
}

/* Pull to the end or to a failure; how many bytes. */
static uint64_t pull_all(struct dc_source *s, struct dc_err *err)
{
    char borrowed[77];
    uint64_t at = 0;
    struct dc_span span = {.buf = borrowed, .cap = sizeof borrowed};

    while (dc_stage_pull(&s->st, &span, err) == DC_PULL_SPAN) {
        assert_int_equal(span.off, at);
        for (uint64_t i = 0; i < span.len; i++, at++)
            assert_int_equal(borrowed[i], (char)at);
    }
    return at;
}

TEST_WITH(whole_file_or_its_head_is_read, file_make, file_drop)
{
    static const uint64_t head[] = {0, 1, 512, BYTES, BYTES + 1};

    for (size_t i = 0; i < DC_LEN(head); i++) {
        struct dc_source *s = NULL;
        struct dc_err err = {0};

        assert_int_equal(source_open(*state, head[i], NULL, &s, &err), 0);
        assert_true(s->has_info);
        assert_int_equal(s->info.served_bytes, BYTES);
        assert_int_equal(pull_all(s, &err), head[i] ? DC_MIN(head[i], (uint64_t)BYTES) : BYTES);
        assert_int_equal(err.kind, DC_OK);
        dc_stage_close(&s->st);
    }
}

enum change { SHORTER, LONGER, TOUCHED };

TEST_WITH(modified_file_is_detected, file_make, file_drop)
{
    static const enum change changes[] = {TOUCHED, LONGER, SHORTER};

    for (size_t i = 0; i < DC_LEN(changes); i++) {
        struct dc_source *s = NULL;
        struct dc_err err = {0};
        char first;
        struct dc_span span = {.buf = &first, .cap = 1};
        const struct timespec then[2] = {{.tv_sec = 1}, {.tv_sec = 1}};

        assert_int_equal(source_open(*state, 0, NULL, &s, &err), 0);
        assert_int_equal(dc_stage_pull(&s->st, &span, &err), DC_PULL_SPAN);
        if (changes[i] == TOUCHED)
            assert_int_equal(utimensat(AT_FDCWD, *state, then, 0), 0);
        else
            assert_int_equal(truncate(*state, changes[i] == LONGER ? BYTES + 1 : 500), 0);
        assert_int_equal(dc_stage_seek(&s->st, 0, UINT64_MAX, &err), 0);
        (void)pull_all(s, &err);
        assert_int_equal(err.kind, DC_CHANGED);
        dc_stage_close(&s->st);
        assert_int_equal(truncate(*state, BYTES), 0);
    }
}

TEST_WITH(a_change_is_noticed_without_the_end, file_make, file_drop)
{
    const struct timespec then[2] = {{.tv_sec = 2}, {.tv_sec = 2}};
    struct dc_source *s = NULL;
    struct dc_err err = {0};
    char cluster[10];
    struct dc_span span = {.buf = cluster, .cap = sizeof cluster};

    assert_int_equal(source_open(*state, 0, NULL, &s, &err), 0);
    assert_int_equal(utimensat(AT_FDCWD, *state, then, 0), 0);
    assert_int_equal(dc_stage_seek(&s->st, 100, sizeof cluster, &err), 0);
    assert_int_equal(dc_stage_pull(&s->st, &span, &err), DC_PULL_FAIL);
    assert_int_equal(err.kind, DC_CHANGED);
    dc_stage_close(&s->st);
}

TEST_WITH(another_file_is_refused, file_make, file_drop)
{
    struct dc_source *s = NULL;
    struct dc_err err = {0};
    char was[sizeof s->info.validator];

    assert_int_equal(source_open(*state, 0, NULL, &s, &err), 0);
    memcpy(was, s->info.validator, sizeof was);
    dc_stage_close(&s->st);
    assert_int_equal(source_open(*state, 0, was, &s, &err), 0);
    dc_stage_close(&s->st);
    assert_int_equal(truncate(*state, 1), 0);
    assert_int_equal(source_open(*state, 0, was, &s, &err), -1);
    assert_int_equal(err.kind, DC_CHANGED);
}

TEST_WITH(seek_works_only_inside_the_file, file_make, file_drop)
{
    struct dc_source *s = NULL;
    struct dc_err err = {0};
    char got;
    struct dc_span span = {.buf = &got, .cap = 1};

    assert_int_equal(source_open(*state, 0, NULL, &s, &err), 0);
    assert_int_equal(dc_stage_seek(&s->st, 700, UINT64_MAX, &err), 0);
    assert_int_equal(dc_stage_pull(&s->st, &span, &err), DC_PULL_SPAN);
    assert_int_equal(span.off, 700);
    assert_int_equal(got, (char)700);
    assert_int_equal(dc_stage_seek(&s->st, BYTES, UINT64_MAX, &err), 0);
    assert_int_equal(dc_stage_pull(&s->st, &span, &err), DC_PULL_END);
    assert_int_equal(dc_stage_seek(&s->st, BYTES + 1, UINT64_MAX, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_stage_close(&s->st);
}

TEST_WITH(missing_paths_and_directories_are_refused, file_make, file_drop)
{
    static const struct {
        const char *path;
        enum dc_err_kind want;
    } rows[] = {
        {"/nonexistent/file", DC_NOT_FOUND},
        {"/dev/null/file", DC_NOT_FOUND},
        {"/tmp", DC_BAD_INPUT},
        {"/dev/null", DC_BAD_INPUT},
        {"", DC_BAD_INPUT},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_source *s = NULL;
        struct dc_err err = {0};

        assert_int_equal(source_open(rows[i].path, 0, NULL, &s, &err), -1);
        assert_int_equal(err.kind, rows[i].want);
    }
}

/* Pulls to the end with 1 MiB buffers, and counts the data and the zeros. */
static void sparse_look(const char *path, uint64_t off, uint64_t *ret_data, uint64_t *ret_zero)
{
    static char borrowed[DC_MIB];
    struct dc_span span = {.buf = borrowed, .cap = sizeof borrowed};
    struct dc_source *s = NULL;
    struct dc_err err = {0};

    *ret_data = *ret_zero = 0;
    assert_int_equal(source_open(path, 0, NULL, &s, &err), 0);
    if (off > 0)
        assert_int_equal(dc_stage_seek(&s->st, off, UINT64_MAX, &err), 0);
    while (dc_stage_pull(&s->st, &span, &err) == DC_PULL_SPAN) {
        assert_int_equal(span.off, off);
        assert_true(span.len <= span.cap);
        *(span.kind == DC_SPAN_ZERO ? ret_zero : ret_data) += span.len;
        if (span.kind == DC_SPAN_DATA && off <= 5 * DC_MIB && off + span.len > 5 * DC_MIB)
            assert_memory_equal(borrowed + (5 * DC_MIB - off), "data", 4);
        off += span.len;
    }
    assert_int_equal(err.kind, DC_OK);
    assert_int_equal(off, s->info.served_bytes);
    assert_int_equal(s->st.zeros, *ret_zero);
    dc_stage_close(&s->st);
}

TEST_WITH(large_holes_are_not_read, file_make, file_drop)
{
    const uint64_t size = 64 * DC_GIB;
    int fd = open(*state, O_WRONLY | O_CLOEXEC);
    uint64_t data, zero;

    assert_int_equal(ftruncate(fd, 0), 0);
    assert_int_equal(ftruncate(fd, (off_t)size), 0);
    sparse_look(*state, size - 200 * DC_MIB, &data, &zero);
    assert_int_equal(data, 0);
    assert_int_equal(zero, 200 * DC_MIB);
    assert_int_equal(ftruncate(fd, 8 * DC_MIB + 1), 0);
    assert_int_equal(pwrite(fd, "data", 4, 5 * DC_MIB), 4);
    assert_int_equal(pwrite(fd, "data", 4, 5 * DC_MIB + 32768), 4);
    sparse_look(*state, 0, &data, &zero);
    assert_int_equal(data + zero, 8 * DC_MIB + 1);
    if (zero > 0) /* not every file system has holes */
        assert_true(data >= 32768 + 4 && data < DC_MIB);
    sparse_look(*state, 5 * DC_MIB - 3, &data, &zero);
    assert_int_equal(data + zero, 3 * DC_MIB + 4);
    assert_int_equal(pwrite(fd, "x", 1, 8 * DC_MIB), 1); /* what ends in data */
    sparse_look(*state, 0, &data, &zero);
    assert_int_equal(data + zero, 8 * DC_MIB + 1);
    close(fd);
}

static unsigned looks; /* number of lseek calls for data or holes */

off_t __real_lseek(int fd, off_t off, int whence);
off_t __wrap_lseek(int fd, off_t off, int whence);

off_t __wrap_lseek(int fd, off_t off, int whence)
{
    looks++;
    return __real_lseek(fd, off, whence);
}

/* Seeking to each of thousands of small holes would cost as much as reading them. */
TEST_WITH(small_holes_are_not_looked_for, file_make, file_drop)
{
    enum { HOLES = 8192, STRIDE = 8192 };
    int fd = open(*state, O_WRONLY | O_CLOEXEC);
    uint64_t data, zero;

    assert_int_equal(ftruncate(fd, 0), 0);
    assert_int_equal(ftruncate(fd, (off_t)HOLES * STRIDE + 256 * DC_MIB), 0);
    for (int i = 0; i < HOLES; i++)
        assert_int_equal(pwrite(fd, "data", 4, (off_t)i * STRIDE), 4);
    looks = 0;
    sparse_look(*state, 0, &data, &zero);
    assert_true(looks < HOLES / 4);
    if (zero > 0) /* the large one behind them is found soon */
        assert_true(zero >= 192 * DC_MIB);
    close(fd);
}
