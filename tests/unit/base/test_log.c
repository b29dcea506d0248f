// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_log.c - lines as they stand on standard error. */
#include "decant/log.h"
#include "lib/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"

/* Redirects standard error into a pipe while a line is logged. */
struct said {
    int in, stderr_was;
    char text[8192];
};

static struct said begin(void)
{
    int ends[2];

    assert_int_equal(pipe2(ends, O_CLOEXEC | O_NONBLOCK), 0);
    struct said s = {.in = ends[0], .stderr_was = dup(STDERR_FILENO)};
    dup2(ends[1], STDERR_FILENO);
    close(ends[1]);
    return s;
}

static size_t end(struct said *s)
{
    dup2(s->stderr_was, STDERR_FILENO);
    close(s->stderr_was);
    ssize_t n = read(s->in, s->text, sizeof s->text - 1);
    close(s->in);
    size_t len = n > 0 ? (size_t)n : 0;
    s->text[len] = '\0';
    return len;
}

TEST(values_are_quoted_when_they_must)
{
    static const struct {
        const char *value, *want;
    } rows[] = {
        {"plain", " k=plain\n"},
        {NULL, " k=-\n"},
        {"", " k=\"\"\n"},
        {"two words", " k=\"two words\"\n"},
        {"a=b", " k=\"a=b\"\n"},
        {"say \"x\"", " k=\"say \\\"x\\\"\"\n"},
        {"a\\b", " k=\"a\\\\b\"\n"},
        {"two\nlines", " k=\"two\\nlines\"\n"},
        {"bell\a", " k=\"bell\\x07\"\n"},
        {"gr\xc3\xbc\xc3\x9f", " k=gr\xc3\xbc\xc3\x9f\n"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct said s = begin();

        dc_log(DC_LOG_WARN, "fill", "it is so", {"k", rows[i].value});
        end(&s);
        assert_true(strncmp(s.text, "time=20", 7) == 0);
        char *rest = strstr(s.text, " level=");
        assert_non_null(rest);
        const char *head = " level=warn room=fill msg=\"it is so\"";
        assert_true(strncmp(rest, head, strlen(head)) == 0);
        assert_string_equal(rest + strlen(head), rows[i].want);
    }
}

TEST(long_lines_are_cut_and_ended)
{
    char big[6000];

    memset(big, 'x', sizeof big - 1);
    big[sizeof big - 1] = '\0';
    struct said s = begin();
    dc_log(DC_LOG_INFO, "fill", big, {"k", "v"});
    assert_int_equal(end(&s), 4096);
    assert_int_equal(s.text[4095], '\n');
    assert_ptr_equal(strchr(s.text, '\n'), s.text + 4095);
}

TEST(failures_are_logged_with_kind_and_location)
{
    struct dc_err err = {0};

    (void)dc_fail(&err, DC_BUSY, 0, "held by another");
    struct said s = begin();
    dc_log_err(DC_LOG_ERROR, "node", "fill failed", &err,
               (struct dc_field[]){{"job", "7"}, {0}});
    end(&s);
    assert_non_null(strstr(s.text, " level=error room=node msg=\"fill failed\" job=7 kind=BUSY "
                                   "at=test_log.c:"));
    assert_non_null(strstr(s.text, " error=\"held by another\"\n"));
}

TEST(nothing_is_logged_below_the_threshold)
{
    struct dc_err err = {.kind = DC_BUSY};

    struct said s = begin();
    dc_log_set_threshold(DC_LOG_ERROR);
    dc_log(DC_LOG_WARN, "fill", "not told");
    dc_log_err(DC_LOG_WARN, "fill", "not told", &err, NULL);
    dc_debug("fill", "not %s", "told");
    dc_log_set_threshold(DC_LOG_DEBUG);
    dc_debug("fill", "%d told", 1);
    dc_log_set_threshold(DC_LOG_INFO);
    end(&s);
    assert_null(strstr(s.text, "not told"));
    assert_non_null(strstr(s.text, " level=debug room=fill msg=\"1 told\"\n"));
}

/* The last line that a writer was given. */
struct taken {
    enum dc_log_level level;
    size_t len;
    char text[8192];
};

static void take(void *arg, enum dc_log_level level, const char *text, size_t len)
{
    struct taken *t = arg;

    t->level = level;
    t->len = len;
    snprintf(t->text, sizeof t->text, "%s", text);
}

TEST(a_writer_gets_the_lines)
{
    struct taken t = {0};
    const struct dc_log_writer writer = {.line = take, .arg = &t};
    struct dc_err err = {.kind = DC_BUSY};
    char big[6000];

    memset(big, 'x', sizeof big - 1);
    big[sizeof big - 1] = '\0';
    struct said s = begin();
    dc_log_to(&writer);
    dc_log(DC_LOG_WARN, "fill", "taken");
    assert_int_equal(t.level, DC_LOG_WARN);
    assert_non_null(strstr(t.text, " level=warn room=fill msg=taken\n"));
    assert_int_equal(t.len, strlen(t.text));
    dc_log_err(DC_LOG_ERROR, "fill", "failed", &err, NULL);
    assert_int_equal(t.level, DC_LOG_ERROR);
    dc_log(DC_LOG_INFO, "fill", big);
    assert_int_equal(t.len, 4096);
    assert_int_equal(strlen(t.text), 4096);
    t.len = 0;
    dc_debug("fill", "below the threshold");
    assert_int_equal(t.len, 0);
    dc_log_to(NULL);
    dc_log(DC_LOG_INFO, "fill", "to standard error again");
    end(&s);
    assert_int_equal(t.len, 0);
    assert_true(strncmp(s.text, "time=20", 7) == 0);
    assert_non_null(strstr(s.text, "to standard error again"));
    assert_null(strstr(s.text, "taken"));
}

TEST(log_levels_are_parsed_by_name)
{
    assert_int_equal(dc_log_level_parse("debug"), DC_LOG_DEBUG);
    assert_int_equal(dc_log_level_parse("error"), DC_LOG_ERROR);
    assert_int_equal(dc_log_level_parse("loud"), -1);
    assert_int_equal(dc_log_level_parse(""), -1);
}
