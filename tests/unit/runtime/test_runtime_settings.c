// SPDX-License-Identifier: Apache-2.0
/* test_runtime_settings.c - the options of a program of controllers, theirs among them. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "runtime/process/settings.h"

struct own_settings {
    const char *word;
};

static const struct dc_opt options[] = {
    DC_OPTION(struct own_settings, word, STRING, "own", "WORD",
              "Its own option. Default: none."),
    {0},
};

static int check_options(const void *settings, struct dc_err *err)
{
    const char *own = ((const struct own_settings *)settings)->word;

    return own && strcmp(own, "bad") == 0 ? dc_fail(err, DC_BAD_INPUT, 0, "--own bad") : 0;
}

static const struct dc_controller one = {
    .name = "one", .options = options, .check_options = check_options};

TEST(common_and_controller_options_are_parsed)
{
    static const struct {
        const char *argv[3];
        enum dc_opts_result answer;
        size_t disabled;
        const char *own;
    } rows[] = {
        {{NULL}, DC_OPTS_RUN, 0, NULL},
        {{"--own=word"}, DC_OPTS_RUN, 0, "word"},
        {{"--own=bad"}, DC_OPTS_EXIT_USAGE, 0, "bad"},
        {{"--disable-controller=one"}, DC_OPTS_RUN, 1, NULL},
        {{"--disable-controller=one", "--disable-controller=two"}, DC_OPTS_EXIT_USAGE, 2, NULL},
        {{"--disable-feature=protection", "--disable-feature=cdi"}, DC_OPTS_RUN, 0, NULL},
        {{"--disable-feature=cdi"}, DC_OPTS_EXIT_USAGE, 0, NULL},
        {{"--disable-feature=backups"}, DC_OPTS_EXIT_USAGE, 0, NULL},
        {{"--log-level=loud"}, DC_OPTS_EXIT_USAGE, 0, NULL},
        {{"--certificate-life=never"}, DC_OPTS_EXIT_USAGE, 0, NULL},
        {{"--help"}, DC_OPTS_EXIT_OK, 0, NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char *argv[4] = {(char[]){"program"}};
        struct dc_settings s;
        struct own_settings own = {0};
        int argc = 1;
        const struct dc_controller_entry entries[] = {{&one, &own}, {0}};

        for (; argc < 4 && rows[i].argv[argc - 1]; argc++)
            argv[argc] = strdup(rows[i].argv[argc - 1]);
        enum dc_opts_result answer = dc_settings_read(&s, "does", entries, argc, argv);
        if (answer != rows[i].answer || s.disabled.n != rows[i].disabled)
            fail_msg("row %zu: answer %d, %zu disabled", i, (int)answer, s.disabled.n);
        if (rows[i].own)
            assert_string_equal(own.word, rows[i].own);
        else
            assert_null(own.word);
        if (answer == DC_OPTS_RUN)
            assert_string_equal(s.config.ns, "decant-system");
        while (--argc > 0)
            free(argv[argc]);
    }
}
