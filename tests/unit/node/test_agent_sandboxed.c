// SPDX-License-Identifier: Apache-2.0
/*
 * test_agent_sandboxed.c - an agent that parses images in child processes. This program also
 * runs as the child.
 */
#include "agent_fixture.h"

#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "base/err.h"
#include "base/num.h"
#include "base/system/files.h"
#include "decant/agent.h"
#include "decant/cleanup.h"
#include "lib/tar.h"
#include "lib/test.h"
#include "node/agent.h"
#include "node/fill/work_directory.h"
#include "node/metrics.h"
#include "node/tasks/tasks.h"
#include "rpc/rpc.h"
#include "sandbox/sandbox.h"

#define IMAGE_BYTES (3u << 20)

static char image[IMAGE_BYTES];

/* Counts the children of this process, and stores the last one in *ret. */
static unsigned count_children(pid_t *ret)
{
    unsigned n = 0;
    glob_t found;

    assert_int_equal(glob("/proc/[0-9]*/stat", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        dc_autoclose int fd = open(found.gl_pathv[i], O_RDONLY | O_CLOEXEC);
        static const char name[] = "(decant-confined) ";
        char text[128] = "";

        (void)dc_file_read_at(fd, text, sizeof text - 1, 0);
        const char *at = strstr(text, name);
        if (at && strtol(at + strlen(name) + 1, NULL, 10) == getpid()) {
            *ret = (pid_t)strtol(text, NULL, 10);
            n++;
        }
    }
    globfree(&found);
    return n;
}

static void start_confined(struct resume_fixture *w, enum dc_sandboxing mode)
{
    resume_serve(w);
    w->f.confinement = &mode;
    agent_start(&w->f);
    w->f.confinement = NULL;
}

/* On a busy machine a child with sanitizers takes seconds to start. */
static void await_checkpoint(const struct resume_fixture *w)
{
    for (int tries = 0; !soon_there(w->progress); tries++)
        assert_true(tries < 12);
}

static void end_test(struct resume_fixture *w)
{
    pid_t child;

    assert_int_equal(count_children(&child), 0);
    resume_teardown(w);
}

static void expect_metric(struct agent_fixture *f, const char *line)
{
    dc_autobuf struct dc_buf page = DC_BUF(DC_MIB);
    struct dc_err err = {0};

    assert_int_equal(dc_node_metrics_write(f->agent->metrics, f->agent->table, &page, &err), 0);
    assert_non_null(strstr(page.data, line));
}

TEST(killed_child_ends_its_fill_which_resumes)
{
    static char got[IMAGE_BYTES];
    struct resume_fixture w;
    pid_t child = 0;

    resume_setup(&w, image, IMAGE_BYTES);
    w.reply[0].stall = true;
    w.reply[0].stall_after = 2 << 20;
    start_confined(&w, DC_SANDBOXING_AUTO);
    expect_metric(&w.f, "decant_node_confinement{part=\"seccomp\"} 1\n");
    resume_begin(&w, 1, false);
    await_checkpoint(&w);
    assert_int_equal(count_children(&child), 1);
    assert_int_equal(kill(child, SIGKILL), 0);
    expect_end(&w.f, "fill-1", "InternalError");

    const size_t asked = t_server_requests(w.web);
    resume_begin(&w, 2, false);
    expect_end(&w.f, "fill-1", NULL);
    assert_true(resume_asked(&w, asked) > 0);
    dc_autoclose int fd = open(w.f.plugin.kept, O_RDONLY | O_CLOEXEC);
    assert_int_equal(dc_file_read_at(fd, got, sizeof got, 0), sizeof got);
    assert_int_equal(memcmp(got, image, sizeof got), 0);
    end_test(&w);
}

TEST(stop_leaves_no_child)
{
    struct resume_fixture w;

    resume_setup(&w, image, IMAGE_BYTES);
    w.reply[0].stall = true;
    w.reply[0].stall_after = 2 << 20;
    start_confined(&w, DC_SANDBOXING_AUTO);
    resume_begin(&w, 1, false);
    await_checkpoint(&w);
    agent_stop(&w.f);
    assert_true(there(w.progress));
    w.f.in_process = true;
    agent_start(&w.f); /* an agent without a sandbox resumes from the same journal */
    expect_metric(&w.f, "decant_node_confinement{part=\"process\"} 0\n");
    resume_begin(&w, 2, false);
    expect_end(&w.f, "fill-1", NULL);
    end_test(&w);
}

TEST(sandboxed_fill_obeys_the_address_policy)
{
    struct resume_fixture w;

    resume_setup(&w, image, IMAGE_BYTES);
    w.f.no_loopback = true;
    start_confined(&w, DC_SANDBOXING_AUTO);
    resume_begin(&w, 1, false);
    expect_end(&w.f, "fill-1", "AccessDenied");
    assert_int_equal(t_server_connections(w.web), 0);
    end_test(&w);
}

static bool shows_connections(const struct agent_fixture *f, unsigned n)
{
    dc_autobuf struct dc_buf page = DC_BUF(1 << 20);
    struct dc_err err = {0};
    char line[64];

    snprintf(line, sizeof line, "\ndecant_node_connections %u\n", n);
    return dc_node_metrics_write(f->agent->metrics, f->agent->table, &page, &err) == 0 &&
           strstr(page.data, line);
}

/* Left to itself, the child would try four connections to a server that is so slow. */
TEST(keeps_the_budget_of_connections)
{
    enum { BYTES = 200 << 20, BUDGET = 3 };
    static const enum dc_sandboxing confined = DC_SANDBOXING_AUTO;
    dc_autofree char *zeros = calloc(1, BYTES);
    const struct t_reply slow = {
        .body = zeros, .len = BYTES, .etag = "\"one\"", .fragment = 16384, .pace_ms = 8};
    struct t_server *web = t_server_start(&slow, 1);
    struct agent_fixture f;
    struct fill_request r;
    struct dc_err err = {0};
    bool is_shown = false;

    agent_setup(&f);
    f.confinement = &confined;
    f.connections = BUDGET;
    agent_start(&f);
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/disk.raw"));
    r.volume.capacity_bytes = 2 * BYTES;
    begin_fill(&f, &r);
    for (int i = 0; i < 6000 && !is_shown; i++) {
        (void)poll(NULL, 0, 10);
        is_shown = shows_connections(&f, BUDGET);
        assert_false(shows_connections(&f, BUDGET + 1));
    }
    assert_true(is_shown);
    free_status(call_cancel(&f, "fill-1", 1, &err));
    assert_true(shows_connections(&f, 0));
    agent_teardown(&f);
    t_server_stop(web);
}

TEST(sandboxed_probe_describes_the_source)
{
    Decant__V1alpha1__ProbeSourceRequest req = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    struct resume_fixture w;
    ProtobufCMessage *msg = NULL;
    struct dc_err err = {0};

    resume_setup(&w, image, IMAGE_BYTES);
    start_confined(&w, DC_SANDBOXING_AUTO);
    fill_request(&w.r, "fill-1", 1, false, w.url);
    req.source = &w.r.source;
    req.asks_version = true;
    assert_int_equal(dc_rpc_call(w.f.client, &decant__v1alpha1__fills__descriptor,
                                 "ProbeSource", &req.base, 60000, &msg, NULL, &err),
                     0);
    const Decant__V1alpha1__ProbeSourceResponse *p = (const void *)msg;
    assert_null(p->refusal);
    assert_int_equal(p->virtual_bytes, IMAGE_BYTES);
    assert_non_null(strstr(p->version, RESUME_ETAG));
    protobuf_c_message_free_unpacked(msg, NULL);
    end_test(&w);
}

TEST(reads_a_checksum_file_in_a_child)
{
    static const char list[] = "0123456789abcdef0123456789abcdef  disk.raw\n";
    static char checksum[] = "file:MD5SUMS";
    struct resume_fixture w;
    pid_t child = 0;

    resume_setup(&w, image, IMAGE_BYTES);
    w.reply[0] = (struct t_reply){.body = list, .len = strlen(list), .hold_after = 1};
    start_confined(&w, DC_SANDBOXING_AUTO);
    fill_request(&w.r, "fill-1", 1, false, w.url);
    w.r.msg.checksum = checksum;
    begin_fill(&w.f, &w.r);
    for (int tries = 0; t_server_requests(w.web) == 0; tries++)
        assert_true(tries < 12000 && poll(NULL, 0, 10) == 0);
    assert_non_null(strstr(t_server_request(w.web, 0), "/MD5SUMS"));
    assert_int_equal(count_children(&child), 1);
    t_server_go(w.web);
    expect_end(&w.f, "fill-1", "SourceCorrupt");
    end_test(&w);
}

/* As in libdecant, where the host program cannot run as the child. */
TEST(runs_the_program_that_is_named)
{
    struct dc_agent *agent = NULL;
    struct dc_err err = {0};
    struct resume_fixture w;
    pid_t child = 0;

    resume_setup(&w, image, IMAGE_BYTES);
    struct dc_agent_config config = {.node_name = "node-1",
                                     .endpoint = w.f.endpoint,
                                     .state_dir = w.f.state,
                                     .confinement_required = true};
    assert_int_equal(dc_agent_start(&config, &agent, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_err_clear(&err);
    config.confined_program = w.record; /* is not there */
    assert_int_equal(dc_agent_start(&config, &agent, &err), -1);
    assert_non_null(strstr(err.msg, "the sandbox is required"));

    w.reply[0].hold_after = 2 << 20;
    w.f.confined_program = DECANT;
    resume_serve(&w);
    agent_start(&w.f);
    resume_begin(&w, 1, false);
    await_checkpoint(&w);
    assert_int_equal(count_children(&child), 1);
    t_server_go(w.web);
    expect_end(&w.f, "fill-1", NULL);
    end_test(&w);
}

static void *call_agent(struct agent_fixture *f, const char *method,
                        const ProtobufCMessage *req, struct dc_err *err)
{
    ProtobufCMessage *msg = NULL;

    (void)dc_rpc_call(f->client, &decant__v1alpha1__fills__descriptor, method, req, 60000, &msg,
                      NULL, err);
    return msg;
}

static void expect_missing_sandbox(struct agent_fixture *f, const char *missing)
{
    const Decant__V1alpha1__ListFillsRequest req = DECANT__V1ALPHA1__LIST_FILLS_REQUEST__INIT;
    Decant__V1alpha1__ListFillsResponse *list =
        call_agent(f, "ListFills", &req.base, &(struct dc_err){0});

    assert_string_equal(list->missing_sandbox, missing);
    protobuf_c_message_free_unpacked(&list->base, NULL);
}

TEST(the_library_parses_nothing_outside_the_sandbox_by_default)
{
    struct dc_agent *agent = NULL;
    struct dc_err err = {0};
    struct resume_fixture w;

    resume_setup(&w, image, IMAGE_BYTES);
    struct dc_agent_config config = {
        .node_name = "node-1", .endpoint = w.f.endpoint, .state_dir = w.f.state};
    assert_int_equal(dc_agent_start(&config, &agent, &err), -1);
    assert_non_null(strstr(err.msg, "set confined_program"));
    config.confined_program = DECANT;
    config.confinement_off = true;
    assert_int_equal(dc_agent_start(&config, &agent, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);

    w.f.confined_program = "/nowhere/decant-node";
    resume_serve(&w);
    agent_start(&w.f);
    expect_missing_sandbox(&w.f, "process,seccomp");
    resume_begin(&w, 1, false);
    expect_end(&w.f, "fill-1", "InternalError");
    resume_teardown(&w);
}

/* The child's program vanishes, then fails before it is ready, and then works again. */
TEST(refuses_to_parse_while_the_sandbox_is_broken)
{
    Decant__V1alpha1__ProbeSourceRequest probe = DECANT__V1ALPHA1__PROBE_SOURCE_REQUEST__INIT;
    Decant__V1alpha1__LoadObjectRequest load = DECANT__V1ALPHA1__LOAD_OBJECT_REQUEST__INIT;
    struct resume_fixture w;
    struct dc_err err = {0};
    char program[96];

    resume_setup(&w, image, IMAGE_BYTES);
    (void)snprintf(program, sizeof program, "%s/child", w.f.dir);
    assert_int_equal(symlink(DECANT, program), 0);
    w.f.confined_program = program;
    start_confined(&w, DC_SANDBOXING_ESSENTIAL);
    expect_missing_sandbox(&w.f, "");
    assert_int_equal(unlink(program), 0);

    resume_begin(&w, 1, false);
    expect_end(&w.f, "fill-1", "InternalError");
    Decant__V1alpha1__FillStatus *status = call_list_one(&w.f, "fill-1");
    assert_string_equal(status->error->problem, "NeedsWorkerPod");
    free_status(status);
    expect_missing_sandbox(&w.f, "process,seccomp");
    probe.source = load.from = &w.r.source;
    Decant__V1alpha1__ProbeSourceResponse *p =
        call_agent(&w.f, "ProbeSource", &probe.base, &err);
    assert_string_equal(p->refusal->problem, "NeedsWorkerPod");
    protobuf_c_message_free_unpacked(&p->base, NULL);

    assert_int_equal(symlink("/bin/false", program), 0);
    w.r.http.url = (char[]){"s3+http://127.0.0.1:1/bucket/key"};
    assert_null(call_agent(&w.f, "LoadObject", &load.base, &err));
    assert_int_equal(dc_err_problem(&err), DC_PROBLEM_NEEDS_WORKER);

    assert_true(unlink(program) == 0 && symlink(DECANT, program) == 0);
    expect_missing_sandbox(&w.f, "");
    resume_begin(&w, 2, false);
    expect_end(&w.f, "fill-1", NULL);
    /* The library leaves the settings of its host alone. */
    assert_int_equal(prctl(PR_GET_DUMPABLE, 0L, 0L, 0L, 0L), 1);
    end_test(&w);
}

TEST(unpacks_an_archive_in_a_child)
{
    struct resume_fixture w;
    struct t_tar tar = {0};
    char volume[96], file[128];
    struct stat st;
    pid_t child = 0;

    t_tar_add(&tar, &(struct t_tar_entry){.name = "a/file", .size = IMAGE_BYTES});
    t_tar_end(&tar);
    resume_setup(&w, tar.data, tar.len);
    w.reply[0].hold_after = 2 << 20;
    (void)snprintf(volume, sizeof volume, "%s/volume", w.f.dir);
    assert_int_equal(mkdir(volume, 0755), 0);
    struct dc_work_directory work = DC_NO_WORK_DIRECTORY;
    assert_int_equal(
        dc_work_directory_open(&work, volume, w.f.state, "fill-1", &(struct dc_err){0}), 0);
    (void)snprintf(file, sizeof file, "%s/a/file", work.path);
    dc_work_directory_close(&work);
    w.f.local = volume;
    start_confined(&w, DC_SANDBOXING_AUTO);
    fill_request(&w.r, "fill-1", 1, false, w.url);
    w.r.msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__ARCHIVE;
    begin_fill(&w.f, &w.r);
    for (int tries = 0; !soon_there(file); tries++)
        assert_true(tries < 12);
    assert_int_equal(count_children(&child), 1);
    t_server_go(w.web);
    expect_end(&w.f, "fill-1", NULL);
    (void)snprintf(file, sizeof file, "%s/a/file", volume);
    assert_true(stat(file, &st) == 0 && st.st_size == IMAGE_BYTES);
    end_test(&w);
    free(tar.data);
}

int main(int argc, char **argv)
{
    dc_sandboxed_main(argc, argv, dc_agent_tasks);
    for (size_t i = 0; i < sizeof image; i++)
        image[i] = (char)(i * 2654435761u >> 13);
    dc_rpc_init();
    int failed = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return failed;
}
