// SPDX-License-Identifier: Apache-2.0
/* test_agent_log.c - each line that the agent writes about a fill has the fill's id. */
#include "agent_fixture.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "decant/log.h"
#include "lib/http_server.h"
#include "lib/image.h"
#include "lib/test.h"

#define IMAGE_BYTES (3u << 20)
#define LOG_BYTES   (1u << 20)

static char *image;
static char text[LOG_BYTES];

/* Redirects standard error to a file. */
static int log_begin(FILE **ret)
{
    int kept = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 3);

    *ret = tmpfile();
    assert_non_null(*ret);
    assert_true(kept >= 0 && dup2(fileno(*ret), STDERR_FILENO) >= 0);
    dc_log_set_threshold(DC_LOG_DEBUG);
    return kept;
}

/* Restores standard error, and reads the file into `text`. */
static void log_end(int kept, FILE *f)
{
    dc_log_set_threshold(DC_LOG_INFO);
    assert_true(dup2(kept, STDERR_FILENO) >= 0);
    close(kept);
    rewind(f);
    size_t n = fread(text, 1, sizeof text - 1, f);
    text[n] = '\0';
    (void)fclose(f);
}

/*
 * Excludes the lines of the gRPC layer, and the engine's name, which is logged once per
 * process.
 */
static bool is_about_a_fill(const char *line)
{
    return !strstr(line, " room=proto ") && !strstr(line, " room=grpc ") &&
           !strstr(line, " room=sink ");
}

static unsigned check_lines(const char *fill)
{
    unsigned n = 0;
    char *rest = text;

    for (char *line; (line = strsep(&rest, "\n")) && *line;) {
        if (!is_about_a_fill(line))
            continue;
        if (!strstr(line, fill))
            fail_msg("no %s in: %s", fill, line);
        if (strstr(line, "fill begins") || strstr(line, "fill ends"))
            assert_non_null(strstr(line, " claim=ns/claim"));
        n++;
    }
    return n;
}

TEST(every_log_line_of_a_fill_identifies_it)
{
    static const struct {
        const char *name;
        struct t_reply reply;
        int fail_stage, fail_unstage;
        const char *reason;
        unsigned least; /* lines */
    } cases[] = {
        {.name = "success", .least = 8},
        {.name = "unstaging fails once", .fail_unstage = 1, .least = 9},
        {.name = "staging fails", .fail_stage = 1, .reason = "Unsupported", .least = 2},
        {.name = "the source is missing",
         .reply = {.status = 404},
         .reason = "SourceNotFound",
         .least = 3},
        {.name = "the download is interrupted",
         .reply = {.cut = true, .cut_after = 1 << 20},
         .least = 8},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct t_reply replies[] = {cases[i].reply, {.body = image, .len = IMAGE_BYTES}};
        struct agent_fixture f;
        struct fill_request r;
        FILE *log;

        print_message("%s\n", cases[i].name);
        replies[0].body = image;
        replies[0].len = IMAGE_BYTES;
        replies[0].etag = replies[1].etag = "\"1\"";
        struct t_server *web = t_server_start(replies, cases[i].reply.status == 404 ? 1 : 2);
        agent_setup(&f);
        agent_start(&f);
        f.plugin.fail_stage = cases[i].fail_stage;
        f.plugin.fail_unstage = cases[i].fail_unstage;
        fill_request(&r, "fill-1", 1, false, t_server_url(web, "/disk.raw"));
        int kept = log_begin(&log);
        begin_fill(&f, &r);
        expect_end(&f, "fill-1", cases[i].reason);
        log_end(kept, log);
        assert_in_range(check_lines("fill-1"), cases[i].least, 1000);
        agent_teardown(&f);
        t_server_stop(web);
    }
}

static int setup(void **state)
{
    (void)state;
    image = t_image_new(IMAGE_BYTES, true);
    dc_rpc_init();
    return image ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    dc_rpc_exit();
    free(image);
    return 0;
}

int main(void)
{
    return t_run_tests(setup, teardown);
}
