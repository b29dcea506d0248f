// SPDX-License-Identifier: Apache-2.0
/* base/program/opts.c: every kind of option, and every mistake a person can make with one. */
#include "base/program/opts.h"
#include "lib/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"

struct settings {
    bool fast, quiet;
    const char *dir;
    uint64_t writers, memory;
    struct dc_opt_list drivers;
};

/* Parses the arguments into *s, and copies standard error into `said`. */
static enum dc_opts_result parse(struct settings *s, char *said, size_t cap, int argc,
                                 char **argv)
{
    const struct dc_opt opts[] = {
        {.name = "fast",
         .letter = 'f',
         .kind = DC_OPT_FLAG,
         .value = &s->fast,
         .help = "be fast"},
        {.name = "quiet",
         .letter = 'q',
         .kind = DC_OPT_FLAG,
         .value = &s->quiet,
         .help = "hush"},
        {.name = "dir",
         .letter = 'd',
         .kind = DC_OPT_STRING,
         .value = &s->dir,
         .arg = "DIR",
         .required = true,
         .help = "a folder"},
        {.name = "writers",
         .letter = 'w',
         .kind = DC_OPT_U64,
         .value = &s->writers,
         .arg = "N",
         .min = 1,
         .max = 8,
         .help = "threads"},
        {.name = "memory",
         .kind = DC_OPT_SIZE,
         .value = &s->memory,
         .arg = "SIZE",
         .help = "bytes"},
        {.name = "driver",
         .kind = DC_OPT_LIST,
         .value = &s->drivers,
         .arg = "NAME",
         .help = "drivers"},
        {.name = NULL},
    };
    const struct dc_program program = {.name = "prog", .summary = "does things", .opts = opts};
    int pipe_fds[2], saved = dup(STDERR_FILENO);

    *s = (struct settings){.writers = 2};
    assert_int_equal(pipe2(pipe_fds, O_CLOEXEC), 0);
    assert_true(dup2(pipe_fds[1], STDERR_FILENO) >= 0);
    enum dc_opts_result answer = dc_opts_parse(&program, argc, argv);
    assert_true(dup2(saved, STDERR_FILENO) >= 0);
    (void)close(pipe_fds[1]);
    ssize_t n = read(pipe_fds[0], said, cap - 1);
    said[n > 0 ? n : 0] = '\0';
    (void)close(pipe_fds[0]);
    (void)close(saved);
    return answer;
}

TEST(every_option_kind_is_parsed)
{
    char *argv[] = {"prog",     "--fast", "--dir",    "/d", "--writers=8",
                    "--memory", "64Mi",   "--driver", "a",  "--driver=b"};
    struct settings s;
    char said[512];

    assert_int_equal(parse(&s, said, sizeof said, 10, argv), DC_OPTS_RUN);
    assert_string_equal(said, "");
    assert_true(s.fast);
    assert_string_equal(s.dir, "/d");
    assert_int_equal(s.writers, 8);
    assert_true(s.memory == 64 * DC_MIB);
    assert_int_equal(s.drivers.n, 2);
    assert_string_equal(s.drivers.item[1], "b");
    assert_null(s.drivers.item[2]);
}

TEST(short_options_can_be_combined)
{
    static char *lines[][5] = {{"prog", "-fq", "-d", "/d", "-w8"},
                               {"prog", "-q", "-fd/d", "--writers", "8"},
                               {"prog", "-qfw", "8", "-d", "/d"}};
    struct settings s;
    char said[512];

    for (size_t i = 0; i < DC_LEN(lines); i++) {
        assert_int_equal(parse(&s, said, sizeof said, 5, lines[i]), DC_OPTS_RUN);
        assert_true(s.fast && s.quiet);
        assert_string_equal(s.dir, "/d");
        assert_int_equal(s.writers, 8);
    }
}

TEST(optional_argument_is_accepted_and_documented)
{
    const char *first = NULL, *second = NULL;
    const struct dc_opt none[] = {{.name = NULL}};
    const struct dc_positional_arg words[] = {
        {.name = "FIRST", .value = &first, .help = "one"},
        {.name = "SECOND", .value = &second, .help = "two", .optional = true},
        {.name = NULL}};
    const struct dc_program p[] = {
        {.name = "tool do", .summary = "does things", .opts = none, .positional_args = words},
        {0}};
    const struct dc_manual_section sections[] = {{0}};
    const struct dc_tool tool = {"tool", "does things", p, sections, NULL};
    char *text = NULL;
    size_t len = 0;

    assert_int_equal(dc_opts_parse(p, 2, (char *[]){"do", "a"}), DC_OPTS_RUN);
    assert_string_equal(first, "a");
    assert_null(second);
    assert_int_equal(dc_opts_parse(p, 3, (char *[]){"do", "a", "b"}), DC_OPTS_RUN);
    assert_string_equal(second, "b");
    FILE *out = open_memstream(&text, &len);
    dc_tool_help(&tool, out);
    dc_tool_manual(&tool, out);
    assert_int_equal(fclose(out), 0);
    assert_non_null(strstr(text, "tool do [option ...] FIRST [SECOND]\n"));
    assert_non_null(strstr(text, "\\fIFIRST\\fR [\\fISECOND\\fR]\n"));
    free(text);
}

TEST(help_shows_short_options)
{
    bool all;
    const char *ns;
    const struct dc_opt opts[] = {
        {.name = "all", .letter = 'A', .kind = DC_OPT_FLAG, .value = &all, .help = "all"},
        {.name = "ns",
         .letter = 'n',
         .kind = DC_OPT_STRING,
         .value = &ns,
         .arg = "NAME",
         .help = "where"},
        {.name = NULL}};
    const struct dc_program p[] = {{.name = "tool do", .summary = "does things", .opts = opts},
                                   {0}};
    const struct dc_manual_section sections[] = {{0}};
    const struct dc_tool tool = {"tool", "does things", p, sections, NULL};
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);

    dc_program_help(NULL, p, out);
    dc_tool_manual(&tool, out);
    assert_string_equal(dc_tool_complete(&tool, 3, (char *[]){"tool", "do", "-n"}, "", out),
                        "NAME");
    assert_int_equal(fclose(out), 0);
    assert_non_null(strstr(text, "\n  --all  (-A)\n"));
    assert_non_null(strstr(text, "\n  --ns NAME  (-n)\n"));
    assert_non_null(strstr(text, "\\fINAME\\fR, \\fB\\-n\\fR\n"));
    free(text);
}

TEST(usage_errors_are_explained)
{
    static const struct {
        char *argv[4];
        int argc;
        const char *complaint;
    } cases[] = {
        {{"prog"}, 1, "--dir DIR is required"},
        {{"prog", "--dir"}, 2, "--dir needs a value"},
        {{"prog", "--nope"}, 2, "unknown option --nope"},
        {{"prog", "word"}, 2, "unexpected argument \"word\""},
        {{"prog", "-x"}, 2, "unknown option \"-x\""},
        {{"prog", "-fx"}, 2, "unknown option \"-fx\""},
        {{"prog", "-d"}, 2, "--dir needs a value"},
        {{"prog", "--fast=1"}, 2, "takes no value"},
        {{"prog", "--writers", "9"}, 3, "1 to 8 is allowed"},
        {{"prog", "--writers", "0"}, 3, "1 to 8 is allowed"},
        {{"prog", "--writers", "two"}, 3, "not a whole number"},
        {{"prog", "--memory", "64gigs"}, 3, "not a size"},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct settings s;
        char said[512];

        assert_int_equal(parse(&s, said, sizeof said, cases[i].argc, (char **)cases[i].argv),
                         DC_OPTS_EXIT_USAGE);
        if (!strstr(said, cases[i].complaint))
            fail_msg("expected \"%s\" in \"%s\"", cases[i].complaint, said);
    }
}

TEST(static_tables_store_into_their_own_settings)
{
    static const struct dc_opt first[] = {
        DC_OPTION(struct settings, writers, U64, "writers", "N", "threads", .max = 8),
        DC_OPTION(struct settings, fast, FLAG, "fast", NULL, "be fast", .letter = 'f'),
        {0},
    };
    static const struct dc_opt second[] = {
        DC_OPTION(struct settings, dir, STRING, "dir", "DIR", "a directory"),
        {0},
    };
    char *argv[] = {"prog", "--dir", "d", "-f", "--writers=3"};
    struct settings a = {0}, b = {0};
    struct dc_opt opts[4] = {0};
    const struct dc_program program = {.name = "prog", .opts = opts};

    dc_opts_append(opts, DC_LEN(opts), first, &a);
    dc_opts_append(opts, DC_LEN(opts), second, &b);
    assert_int_equal(dc_opts_parse(&program, DC_LEN(argv), argv), DC_OPTS_RUN);
    assert_true(a.writers == 3 && a.fast && !a.dir);
    assert_true(b.writers == 0 && !b.fast);
    assert_string_equal(b.dir, "d");
}

TEST(durations_are_stored_as_seconds)
{
    static const struct {
        char *text;
        uint64_t seconds;
    } rows[] = {{"90", 90}, {"1h30m", 5400}, {"30d", 2592000}};
    uint64_t seconds = 0;
    const struct dc_opt opts[] = {
        {.name = "wait",
         .kind = DC_OPT_DURATION,
         .value = &seconds,
         .arg = "TIME",
         .help = "wait"},
        {0},
    };
    const struct dc_program program = {.name = "prog", .opts = opts};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char *argv[] = {"prog", "--wait", rows[i].text};

        assert_int_equal(dc_opts_parse(&program, DC_LEN(argv), argv), DC_OPTS_RUN);
        assert_int_equal(seconds, rows[i].seconds);
    }
}
