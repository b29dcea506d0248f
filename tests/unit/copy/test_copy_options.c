// SPDX-License-Identifier: Apache-2.0
/* decant copy: exit codes, results, help, manual, completion and option rules. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "copy/arguments.h"
#include "copy/exit_codes.h"
#include "copy/options.h"
#include "copy/report.h"
#include "lib/test.h"

TEST(byte_counts_of_a_file_exclude_padding)
{
    struct dc_fill_progress p = {.image = 5000, .written = 8192, .durable = 8192, .zero = 1000};
    struct copy_bytes b = copy_count_bytes(&p, DC_TARGET_FILE);

    assert_int_equal(b.durable, 5000);
    assert_int_equal(b.data, 4000);
    assert_int_equal(copy_count_bytes(&p, DC_TARGET_DEVICE).durable, 8192);
}

TEST(output_lines_have_no_control_characters)
{
    static const struct {
        const char *name, *shown;
    } rows[] = {
        {"disk.img", "<disk.img>\n"},
        {"a\x1b[2Jb\nc\x7f", "<a\\x1b[2Jb\\nc\\x7f>\n"},
        {"Gr\xc3\xb6\xc3\x9f"
         "e\xc2\x9b"
         "1m",
         "<Gr\xc3\xb6\xc3\x9f"
         "e\\u009b"
         "1m>\n"},
        {"cut\xc2", "<cut\\xc2>\n"},
        {"zero\xe2\x80\x8bwidth", "<zero\\u200bwidth>\n"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char *text = NULL;
        size_t len = 0;
        FILE *out = open_memstream(&text, &len);

        copy_print_line(out, "<%s>", rows[i].name);
        assert_int_equal(fclose(out), 0);
        assert_string_equal(text, rows[i].shown);
        free(text);
    }
}

TEST(full_output_device_is_reported)
{
    const struct dc_source_info info = {.format = "raw"};
    const struct dc_err none = {0};
    int out = dup(STDOUT_FILENO), err = dup(STDERR_FILENO);
    FILE *full = fopen("/dev/full", "w"), *said = tmpfile();
    char text[256] = "";

    assert_true(full && said && fflush(stdout) == 0);
    dup2(fileno(full), STDOUT_FILENO);
    dup2(fileno(said), STDERR_FILENO);
    bool ok = copy_report_inspect("x", &info, &none, COPY_EXIT_OK, COPY_OUTPUT_TEXT);
    dup2(out, STDOUT_FILENO);
    dup2(err, STDERR_FILENO);
    clearerr(stdout);
    rewind(said);
    assert_false(ok);
    assert_non_null(fgets(text, sizeof text, said));
    assert_non_null(strstr(text, "standard output cannot be written: No space left"));
    fclose(full);
    fclose(said);
    close(out);
    close(err);
}

TEST(each_failure_has_its_code)
{
    static const struct {
        enum dc_err_kind kind;
        const char *format;
        enum copy_exit code;
    } cases[] = {
        {DC_OK, "raw", COPY_EXIT_OK},
        {DC_BAD_INPUT, "", COPY_EXIT_SOURCE},
        {DC_BAD_INPUT, "html", COPY_EXIT_IMAGE},
        {DC_NOT_FOUND, "", COPY_EXIT_SOURCE},
        {DC_CHANGED, "raw", COPY_EXIT_SOURCE},
        {DC_TIMEOUT, "raw", COPY_EXIT_SOURCE},
        {DC_UNSUPPORTED, "qcow2", COPY_EXIT_IMAGE},
        {DC_UNSUPPORTED, "", COPY_EXIT_SOURCE}, /* a server that speaks no HTTP/1.1 */
        {DC_CORRUPT, "raw", COPY_EXIT_IMAGE},
        {DC_DEVICE, "raw", COPY_EXIT_TARGET},
        {DC_NO_SPACE, "raw", COPY_EXIT_TARGET},
        {DC_BUSY, "raw", COPY_EXIT_TARGET},
        {DC_CANCELLED, "raw", COPY_EXIT_INTERRUPTED},
        {DC_PRECONDITION, "raw", COPY_EXIT_USAGE}, /* the journal of another copy */
        {DC_EXHAUSTED, "qcow2", COPY_EXIT_IMAGE},  /* the spill file exceeds its limit */
        {DC_EXHAUSTED, "", COPY_EXIT_INTERNAL},
        {DC_NO_MEMORY, "raw", COPY_EXIT_INTERNAL},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_err err = {.kind = cases[i].kind};

        assert_int_equal(copy_exit_code_for_error(&err, cases[i].format), cases[i].code);
    }
    assert_string_equal(copy_exit_name(COPY_EXIT_TARGET), "target");
}

static char *text_of(void (*tell)(const struct dc_tool *t, FILE *out), const struct dc_tool *t,
                     const struct dc_program *p)
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);

    assert_non_null(out);
    if (p)
        dc_program_help(t, p, out);
    else
        tell(t, out);
    assert_int_equal(fclose(out), 0);
    return text;
}

static void complete_options(const struct dc_tool *t, FILE *out)
{
    char *commands[] = {"copy", "inspect", "push"};

    for (size_t i = 0; i < COPY_COMMANDS; i++)
        assert_null(dc_tool_complete(t, 2, (char *[]){"decant", commands[i]}, "-", out));
    assert_null(dc_tool_complete(t, 2, (char *[]){"decant", "copy"}, "--progress=", out));
}

TEST(help_and_manual_come_from_the_option_table)
{
    struct copy_settings s;
    struct copy_tables t;

    copy_tables_init(&t, &s);
    char *manual = text_of(dc_tool_manual, &t.tool, NULL);
    char *completion = text_of(complete_options, &t.tool, NULL);
    for (const struct dc_program *p = t.commands; p->name; p++) {
        char *help = text_of(NULL, &t.tool, p);

        for (const struct dc_opt *o = p->opts; o->name; o++) {
            char line[128], item[128];

            (void)snprintf(line, sizeof line, "\n  --%s%s%s%s", o->name, o->arg ? " " : "",
                           o->arg ? o->arg : "", o->letter ? "  (-" : "\n");
            assert_non_null(strstr(help, line));
            (void)snprintf(item, sizeof item, "\\fB\\-\\-%.*s", (int)strcspn(o->name, "-"),
                           o->name);
            assert_non_null(strstr(manual, item));
            (void)snprintf(item, sizeof item, "--%s\n", o->name);
            assert_non_null(strstr(completion, item));
        }
        free(help);
    }
    assert_non_null(strstr(completion, "\nauto\nbar\njson\nnone\n"));
    free(completion);
    free(manual);
}

/* A parsed command line and the strings that it points to. */
struct line {
    char text[256];
    struct copy_settings s;
    struct copy_tables t;
};

static void line_parse(struct line *l, const char *words)
{
    char *argv[16] = {"decant"}, *rest = NULL;
    const struct dc_program *program = NULL;
    int argc = 1;

    (void)snprintf(l->text, sizeof l->text, "%s", words);
    for (char *w = strtok_r(l->text, " ", &rest); w; w = strtok_r(NULL, " ", &rest))
        argv[argc++] = w;
    copy_tables_init(&l->t, &l->s);
    assert_int_equal(dc_tool_parse(&l->t.tool, argc, argv, &program), DC_OPTS_RUN);
    size_t command = (size_t)(program - l->t.commands);
    copy_select_command(&l->t, &l->s, command);
    assert_int_equal(command,
                     strncmp(words, "copy", 4) == 0 ? COPY_COMMAND_COPY : COPY_COMMAND_INSPECT);
}

TEST(arguments_and_options_are_parsed)
{
    struct line l;

    line_parse(&l, "copy a --progress json --tail=keep --connections 3 --insecure -- --b");
    assert_string_equal(l.s.source, "a");
    assert_string_equal(l.s.target, "--b");
    assert_int_equal(l.s.progress, COPY_PROGRESS_JSON);
    assert_int_equal(l.s.tail, COPY_TAIL_KEEP);
    assert_int_equal(l.s.connections, 3);
    assert_true(l.s.insecure && copy_option_was_given(&l.s, "insecure"));
    assert_true(copy_option_was_given(&l.s, "tail"));
    assert_false(copy_option_was_given(&l.s, "verify"));
    line_parse(&l, "inspect --deny-address ::1 -");
    assert_true(copy_option_was_given(&l.s, "deny-address"));
    assert_false(copy_option_was_given(&l.s, "journal")); /* not of this command */
}

TEST(source_kind_follows_from_the_argument)
{
    static const struct {
        const char *word;
        enum dc_source_kind kind;
        const char *url; /* NULL: refused */
    } cases[] = {
        {"disk.img", DC_SOURCE_FILE, "disk.img"},
        {"./-", DC_SOURCE_FILE, "./-"},
        {"file:a b", DC_SOURCE_FILE, "a b"},
        {"file:///x", DC_SOURCE_FILE, "/x"},
        {"file://localhost/x", DC_SOURCE_FILE, "/x"},
        {"FILE:/x", DC_SOURCE_FILE, "/x"},
        {"HTTP://h/x", DC_SOURCE_HTTP, "HTTP://h/x"},
        {"blank:10Mi", DC_SOURCE_BLANK, "blank:10Mi"},
        {"./blank:1", DC_SOURCE_FILE, "./blank:1"},
        {"file://host/x", DC_SOURCE_FILE, NULL},
        {"file:", DC_SOURCE_FILE, NULL},
        {"blank:", DC_SOURCE_FILE, NULL},
        {"blank:0", DC_SOURCE_FILE, NULL},
        {"blank:much", DC_SOURCE_FILE, NULL},
        {"ftp://h/x", DC_SOURCE_FILE, NULL},
        {"http://", DC_SOURCE_FILE, NULL},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct copy_settings s = {.source = cases[i].word};
        struct copy_source source;
        struct dc_err err = {0};
        int rc = copy_source_parse(&s, &source, &err);

        assert_int_equal(rc, cases[i].url ? 0 : -1);
        if (rc != 0) {
            assert_int_equal(err.kind, DC_BAD_INPUT);
            continue;
        }
        assert_int_equal(source.spec.kind, cases[i].kind);
        assert_string_equal(source.spec.url, cases[i].url);
        copy_source_done(&source);
    }
}

TEST(request_options_reach_the_spec)
{
    struct copy_source source;
    struct dc_err err;
    struct line l;

    line_parse(&l, "copy --single-request --stall-timeout 90 http://example.org/a t");
    assert_int_equal(copy_source_parse(&l.s, &source, &err), 0);
    assert_true(source.spec.single_request);
    assert_int_equal(source.spec.stall_timeout_s, 90);
    copy_source_done(&source);
}

TEST(conflicting_options_are_refused_by_name)
{
    static const struct {
        const char *words;
        enum dc_source_kind source;
        enum dc_target_kind target;
        const char *says, *and; /* NULL if the options are compatible */
    } cases[] = {
        {"copy --tail keep s t", DC_SOURCE_FILE, DC_TARGET_FILE, "--tail", "TARGET t"},
        {"copy --tail keep s t", DC_SOURCE_FILE, DC_TARGET_DEVICE, NULL, NULL},
        {"copy --size 1Mi s t", DC_SOURCE_FILE, DC_TARGET_DEVICE, "--size", "TARGET t"},
        {"copy --preallocate s t", DC_SOURCE_FILE, DC_TARGET_DEVICE, "--preallocate",
         "TARGET t is a block device"},
        {"copy --preallocate --size 1 s t", DC_SOURCE_FILE, DC_TARGET_FILE, NULL, NULL},
        {"copy --preallocate s t", DC_SOURCE_FILE, DC_TARGET_DIRECTORY, "--preallocate",
         "--content archive"},
        {"copy --journal j s t", DC_SOURCE_STREAM, DC_TARGET_DEVICE, "--journal",
         "SOURCE name is a stream"},
        {"copy --journal j s t", DC_SOURCE_HTTP, DC_TARGET_DIRECTORY, "--journal",
         "--content archive"},
        {"copy --journal j s t", DC_SOURCE_HTTP, DC_TARGET_DEVICE, NULL, NULL},
        {"copy --checksum md5 s t", DC_SOURCE_BLANK, DC_TARGET_FILE, "--checksum",
         "SOURCE name"},
        {"copy --format raw s t", DC_SOURCE_BLANK, DC_TARGET_FILE, "--format", "SOURCE name"},
        {"copy --verify s t", DC_SOURCE_HTTP, DC_TARGET_DIRECTORY, NULL, NULL},
        {"copy s t", DC_SOURCE_BLANK, DC_TARGET_DIRECTORY, "--content archive", "SOURCE name"},
        {"copy --connections 2 s t", DC_SOURCE_FILE, DC_TARGET_FILE, "--connections",
         "SOURCE name is a file"},
        {"copy --limit-rate 1Mi s t", DC_SOURCE_STREAM, DC_TARGET_FILE, "--limit-rate",
         "a stream"},
        {"copy --single-request --stall-timeout 90 s t", DC_SOURCE_HTTP, DC_TARGET_FILE, NULL,
         NULL},
        {"copy --single-request s t", DC_SOURCE_REGISTRY, DC_TARGET_FILE, "--single-request",
         "a registry"},
        {"copy --single-request --connections 2 s t", DC_SOURCE_HTTP, DC_TARGET_FILE,
         "--single-request", "--connections"},
        {"copy --stall-timeout 90 s t", DC_SOURCE_FILE, DC_TARGET_FILE, "--stall-timeout",
         "a file"},
        {"copy --user a:b s t", DC_SOURCE_FILE, DC_TARGET_FILE, "--user", "a file"},
        {"copy --insecure --ca-file f s t", DC_SOURCE_HTTP, DC_TARGET_FILE, "--insecure",
         "--ca-file"},
        {"copy --allow-address ::1 s t", DC_SOURCE_HTTP, DC_TARGET_FILE, "--allow-address",
         "--deny-address"},
        {"copy --allow-address ::1 --deny-address ::/0 s t", DC_SOURCE_HTTP, DC_TARGET_FILE,
         NULL, NULL},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct copy_source source = {.spec.kind = cases[i].source, .name = "name"};
        struct copy_target target = {.kind = cases[i].target};
        struct dc_err err = {0};
        struct line l;

        line_parse(&l, cases[i].words);
        int rc = copy_check_options(&l.s, &source, &target, &err);
        assert_int_equal(rc, cases[i].says ? -1 : 0);
        if (!cases[i].says)
            continue;
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_non_null(strstr(err.msg, cases[i].says));
        assert_non_null(strstr(err.msg, cases[i].and));
    }
}

/* A rule with a misspelt option would never apply. */
TEST(rules_are_about_options)
{
    struct copy_settings s;
    struct copy_tables t;
    const char *name;

    copy_tables_init(&t, &s);
    s.opts = t.opts[COPY_COMMAND_COPY];
    s.seen = UINT64_MAX;
    for (size_t i = 0; (name = copy_rules_option(i)) != NULL; i++)
        assert_true(copy_option_was_given(&s, name));
}

TEST(interruptions_say_how_to_resume)
{
    char text[512];

    copy_format_interrupt_message("/dev/vdb", DC_TARGET_DEVICE, true, text, sizeof text);
    assert_non_null(strstr(text, "/dev/vdb"));
    assert_non_null(strstr(text, "same command"));
    copy_format_interrupt_message("/dev/vdb", DC_TARGET_DEVICE, false, text, sizeof text);
    assert_non_null(strstr(text, "incomplete"));
    assert_null(strstr(text, "same command"));
    copy_format_interrupt_message("vm.img", DC_TARGET_FILE, false, text, sizeof text);
    assert_non_null(strstr(text, "vm.img was not changed"));
}

TEST(result_is_reported_as_json)
{
    struct line l;
    struct copy_result r = {.s = &l.s,
                            .source = "name",
                            .kind = DC_TARGET_DEVICE,
                            .progress = {.durable = 4096, .zero = 1024, .touched = true},
                            .connections = 3,
                            .code = COPY_EXIT_OK};

    line_parse(&l, "copy --verify --engine threads s t");
    dc_autojson json_t *ok = copy_result_json(&r);
    assert_string_equal(dc_json_str(ok, "result"), "ok");
    assert_true(dc_json_bool(ok, "verified"));
    assert_string_equal(dc_json_str(ok, "engine"), "threads");
    assert_int_equal(dc_json_int(ok, "connections"), 3);
    assert_int_equal(dc_json_int(ok, "data"), 3072);
    assert_true(json_is_null(json_object_get(ok, "digest")));
    assert_false(dc_json_bool(ok, "incomplete"));

    (void)dc_fail(&r.err, DC_CANCELLED, 0, "stopped");
    r.code = COPY_EXIT_INTERRUPTED;
    r.progress.resumable = true;
    dc_autojson json_t *cut = copy_result_json(&r);
    assert_true(dc_json_bool(cut, "incomplete") && dc_json_bool(cut, "resumable"));
    assert_false(dc_json_bool(cut, "verified"));
    assert_string_equal(dc_json_str(cut, "error.kind"), "CANCELLED");
    assert_string_equal(dc_json_str(cut, "error.reason"), "Cancelled");
    assert_int_equal(dc_json_int(cut, "error.exit"), 6);
}

TEST(inspect_reports_the_image_header)
{
    struct dc_source_info info = {.format = "qcow2",
                                  .virtual_bytes = 1 << 30,
                                  .image = {.version = 3,
                                            .cluster_bytes = 65536,
                                            .compression = "zstd",
                                            .backing_file = "base.img"}};
    struct dc_err err = {0};

    (void)dc_fail(&err, DC_UNSUPPORTED, 0, "it has a backing file");
    dc_autojson json_t *j = copy_inspect_json("name", &info, &err, COPY_EXIT_IMAGE);
    assert_string_equal(dc_json_str(j, "image.backing_file"), "base.img");
    assert_string_equal(dc_json_str(j, "image.compression"), "zstd");
    assert_int_equal(dc_json_int(j, "image.cluster_bytes"), 65536);
    assert_string_equal(dc_json_str(j, "refused"), "it has a backing file");
    assert_true(json_is_null(json_object_get(j, "inner")));

    info = (struct dc_source_info){.format = "gzip", .inner = "raw"};
    dc_autojson json_t *packed =
        copy_inspect_json("name", &info, &(struct dc_err){0}, COPY_EXIT_OK);
    assert_string_equal(dc_json_str(packed, "inner"), "raw");
    assert_true(json_is_null(json_object_get(packed, "image")));
}
