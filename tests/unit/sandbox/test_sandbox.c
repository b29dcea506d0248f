// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/test_sandbox.c - fills in a sandboxed process, and what the sandbox forbids. This
 * program also runs as the child.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sys/xattr.h>

#include "base/num.h"
#include "base/system/files.h"
#include "decant/cleanup.h"
#include "decant/logging.h"
#include "lib/dir_fixture.h"
#include "lib/http_server.h"
#include "lib/skip.h"
#include "lib/tar.h"
#include "lib/test.h"
#include "location/source_kinds.h"
#include "net/address_policy.h"
#include "net/loop.h"
#include "sandbox/job.h"
#include "sandbox/network.h"
#include "sandbox/sandbox.h"
#include "source/fed_source.h"
#include "unit/sandbox/faults.h"
#include "unit/sandbox/run.h"

#define IMAGE_BYTES (3 * DC_MIB)
#define PATH_BYTES  (FIXTURE_DIR + 32)

static char dir[FIXTURE_DIR], source[PATH_BYTES], target[PATH_BYTES], other[PATH_BYTES];
static char image[IMAGE_BYTES], logged[16384];
static const struct dc_sandbox_options usual = {.mode = DC_SANDBOXING_AUTO};
static unsigned missing; /* sandbox features that this machine lacks */

static void keep_line(void *arg, enum dc_log_level level, const char *text, size_t len)
{
    (void)arg;
    (void)level;
    (void)len;
    (void)snprintf(logged + strlen(logged), sizeof logged - strlen(logged), "%s", text);
}

/* --- The fixture --- */

static const char *path_of(const char *name, char ret[PATH_BYTES])
{
    (void)snprintf(ret, PATH_BYTES, "%s/%s", dir, name);
    return ret;
}

/* The file is open to everybody, so that only the sandbox can stop the child. */
static void put_file(const char *path, const void *data, size_t len)
{
    dc_autoclose int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);

    assert_int_equal(dc_file_write_at(fd, data, len, 0), len);
}

static void assert_holds(const char *path, const void *data, size_t len)
{
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);
    dc_autofree char *got = malloc(len + 1);

    assert_int_equal(dc_file_read_at(fd, got, len + 1, 0), len);
    assert_int_equal(memcmp(got, data, len), 0);
}

static int set_up(void **state)
{
    char folder[PATH_BYTES];

    (void)state;
    fixture_dir(dir);
    assert_int_equal(chmod(dir, 0777), 0);
    assert_int_equal(mkdir(path_of("images", folder), 0777), 0);
    put_file(path_of("images/source", source), image, sizeof image);
    put_file(path_of("other-volume", other), "theirs", 6);
    (void)path_of("target", target);
    logged[0] = '\0';
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    hurries = false;
    spawn_fails = 0;
    ca_bundle = NULL;
    (void)unsetenv(FAULT_NO_SECCOMP);
    fixture_remove(dir);
    return 0;
}

static struct dc_fill_spec spec_of(enum dc_source_kind kind, const char *url)
{
    return (struct dc_fill_spec){.id = "test",
                                 .source = {.kind = kind, .url = url},
                                 .target = DC_TARGET_FILE,
                                 .target_path = target,
                                 .spill_dir = dir};
}

static struct dc_fill_spec fault_of(const char *name, const char *what)
{
    struct dc_fill_spec spec = spec_of(DC_SOURCE_FILE, source);

    spec.source.user = name;
    spec.source.password = what;
    return spec;
}

static void assert_ends(const struct run *r, enum dc_err_kind kind, const char *text)
{
    if (r->err.kind != kind || !strstr(r->err.msg, text))
        fail_msg("%s \"%s\", expected %s \"%s\"\n%s", dc_err_name(r->err.kind), r->err.msg,
                 dc_err_name(kind), text, logged);
}

static void assert_fills(enum dc_sandboxing mode, const struct dc_fill_spec *spec)
{
    const struct run r = run_fill(mode, spec);

    assert_ends(&r, DC_OK, "");
    assert_holds(target, image, sizeof image);
    assert_int_equal(unlink(target), 0);
}

static void assert_stopped(struct dc_fill_spec spec)
{
    const struct run r = run_fill(DC_SANDBOXING_AUTO, &spec);

    assert_ends(&r, DC_DENIED, FAULT_STOPPED);
    assert_holds(other, "theirs", 6);
}

static bool lacks(enum dc_sandbox_part part)
{
    return missing & 1u << part;
}

/* On loopback. It is closed unless it listens. */
static int open_port(bool listens, char ret[8])
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    assert_int_equal(bind(fd, (struct sockaddr *)&at, len), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &len), 0);
    assert_true(!listens || listen(fd, 4) == 0);
    (void)snprintf(ret, 8, "%u", ntohs(at.sin_port));
    return fd;
}

static void assert_nobody_came(int listener)
{
    assert_true(accept(listener, NULL, NULL) < 0 && errno == EAGAIN);
}

/* --- What works --- */

/* A missing feature is logged only once, so the three tests that check for that come first. */
TEST_WITH(strict_filter_ends_the_child, set_up, tear_down)
{
    char number[16];

    snprintf(number, sizeof number, "%d", (int)getpid());
    const struct dc_fill_spec spec = fault_of("process", number);
    assert_int_equal(setenv("DECANT_STRICT_FILTER", "1", 1), 0);
    const struct run r = run_fill(DC_SANDBOXING_AUTO, &spec);
    assert_int_equal(unsetenv("DECANT_STRICT_FILTER"), 0);
    assert_ends(&r, DC_INTERNAL, "no result");
    assert_non_null(strstr(logged, "the seccomp filter denied system call"));
}

TEST_WITH(landlock_applies_without_seccomp, set_up, tear_down)
{
    const struct dc_fill_spec spec = spec_of(DC_SOURCE_FILE, source);
    struct dc_err err = {0};
    unsigned now;

    assert_int_equal(setenv(FAULT_NO_SECCOMP, "1", 1), 0);
    assert_int_equal(dc_sandbox_check(&usual, &now, &err), 0);
    assert_int_equal(now, missing | 1u << DC_SANDBOX_SECCOMP);
    assert_non_null(strstr(logged, "seccomp"));
    assert_fills(DC_SANDBOXING_AUTO, &spec);
    const struct run r = run_fill(DC_SANDBOXING_REQUIRED, &spec);
    assert_ends(&r, DC_INTERNAL, "seccomp");
    assert_int_equal(access(target, F_OK), -1);
    if (!lacks(DC_SANDBOX_LANDLOCK))
        assert_stopped(fault_of("open", other));
}

TEST_WITH(fill_runs_in_process_if_no_child_can_exist, set_up, tear_down)
{
    const struct dc_fill_spec spec = spec_of(DC_SOURCE_FILE, source);

    spawn_fails = ENOENT;
    assert_fills(DC_SANDBOXING_AUTO, &spec);
    assert_non_null(strstr(logged, "missing=process,"));
    struct run r = run_fill(DC_SANDBOXING_REQUIRED, &spec);
    assert_ends(&r, DC_INTERNAL, "process");

    spawn_fails = EAGAIN; /* this is temporary, and no reason to run without a sandbox */
    r = run_fill(DC_SANDBOXING_AUTO, &spec);
    assert_ends(&r, DC_INTERNAL, "as a sandboxed process");
    assert_fills(DC_SANDBOXING_OFF, &spec);
}

TEST_WITH(sandboxed_fill_works_with_each_engine, set_up, tear_down)
{
    struct dc_fill_spec spec = spec_of(DC_SOURCE_FILE, source);

    spec.verify = true;
    spec.checksum = "sha256";
    assert_fills(DC_SANDBOXING_AUTO, &spec);
    assert_int_not_equal(last_child, 0);
    spec.engine = DC_ENGINE_THREADS;
    assert_fills(DC_SANDBOXING_AUTO, &spec);
}

TEST_WITH(probe_runs_in_a_sandbox, set_up, tear_down)
{
    const struct dc_source_spec spec = {.kind = DC_SOURCE_FILE, .url = source};
    struct run r = {0};
    const struct dc_probe_events events = {on_probed, &r};

    assert_int_equal(dc_loop_new(&r.loop, &r.err), 0);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(
            dc_sandboxed_probe_start(r.loop, &usual, &spec, &events, NULL, &r.job, &r.err), 0);
        if (i == 0)
            dc_sandboxed_cancel(r.job);
    }
    await_end(&r);
    assert_ends(&r, DC_OK, "");
    assert_string_equal(r.info.format, "raw");
    assert_int_equal(r.info.virtual_bytes, sizeof image);
}

TEST_WITH(an_inspection_cannot_write, set_up, tear_down)
{
    const struct dc_source_spec spec = fault_of("write", "").source;
    struct run r = {0};
    const struct dc_probe_events events = {on_probed, &r};

    assert_int_equal(dc_loop_new(&r.loop, &r.err), 0);
    assert_int_equal(
        dc_sandboxed_probe_start(r.loop, &usual, &spec, &events, NULL, &r.job, &r.err), 0);
    await_end(&r);
    assert_ends(&r, DC_DENIED, FAULT_STOPPED);
}

TEST_WITH(download_connects_through_the_parent, set_up, tear_down)
{
    static const char *const loopback[] = {"127.0.0.0/8", NULL};
    static const char *const machine[] = {DC_ADDRESSES_MACHINE, NULL};
    const struct t_reply reply = {.body = image, .len = sizeof image, .etag = "\"1\""};
    struct t_server *server = t_server_start(&reply, 1);
    char url[64], proxy[64];
    struct dc_fill_spec spec = spec_of(DC_SOURCE_HTTP, url);

    (void)snprintf(url, sizeof url, "%s", t_server_url(server, "/disk"));
    assert_fills(DC_SANDBOXING_AUTO, &spec);
    spec.source.deny = machine;
    const struct run refused = run_fill(DC_SANDBOXING_AUTO, &spec);
    assert_ends(&refused, DC_DENIED, DC_ADDRESSES_MACHINE);

    /* A proxy is reached at an address that is denied. */
    spec.source.deny = loopback;
    spec.source.allow = (const char *const[]){"127.0.0.2", NULL};
    spec.source.url = "http://127.0.0.2/disk";
    spec.source.http_proxy = proxy;
    static const char *const hosts[] = {"127.0.0.1", "localhost", "proxy.test"};
    for (size_t i = 0; i < DC_LEN(hosts); i++) {
        (void)snprintf(proxy, sizeof proxy, "http://%s%s", hosts[i],
                       strrchr(t_server_url(server, ""), ':'));
        assert_fills(DC_SANDBOXING_AUTO, &spec);
    }
    t_server_stop(server);
}

TEST_WITH(ca_bundle_and_directory_are_combined, set_up, tear_down)
{
    char bundle[PATH_BYTES], path[PATH_BYTES], text[64] = "";

    put_file(path_of("bundle", bundle), "one\ntwo\n", 8);
    put_file(path_of("0123abcd.0", path), "two\n", 4);
    put_file(path_of("0123abcd.1", path), "three\n", 6);
    assert_int_equal(unsetenv("SSL_CERT_FILE"), 0); /* It would replace the bundle. */
    ca_bundle = bundle;
    ca_folder = dir;
    dc_autoclose int fd = sandbox_open_ca_bundle(true);
    (void)dc_file_read_at(fd, text, sizeof text - 1, 0);
    assert_string_equal(text, "one\ntwo\n\nthree\n\n");
}

TEST_WITH(child_reads_an_image_that_the_node_pulled, set_up, tear_down)
{
    struct dc_fill_spec spec = spec_of(DC_SOURCE_MOUNTED_IMAGE, "docker://registry.test/a:1");
    dc_autoclose int root = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    char path[PATH_BYTES];

    spec.source.fd = root;
    assert_int_equal(mkdir(path_of("disk", path), 0700), 0);
    const struct run empty = run_fill(DC_SANDBOXING_AUTO, &spec);
    assert_ends(&empty, run_fill(DC_SANDBOXING_OFF, &spec).err.kind, "registry.test/a:1");
    put_file(path_of("disk/disk.img", path), image, sizeof image);
    last_child = 0;
    assert_fills(DC_SANDBOXING_AUTO, &spec);
    assert_int_not_equal(last_child, 0);
    spec.source.user = "file";
    spec.source.password = other;
    assert_stopped(spec);
}

/* --- Uploads --- */

/* Returns an upload with the image's first bytes, as an agent has them after a restart. */
static struct dc_fed_source *new_inlet(void)
{
    const struct dc_fed_source_start start = {.buffer_bytes = DC_MIB,
                                              .total = sizeof image,
                                              .head = image,
                                              .head_len = DC_FED_SOURCE_HEAD_BYTES,
                                              .validator = "upload"};
    struct dc_fed_source *in;
    struct dc_err err = {0};

    assert_int_equal(dc_fed_source_new(&start, &in, &err), 0);
    return in;
}

/* Returns the offset of the first requested byte. */
static uint64_t send_up_to(struct run *r, struct dc_fed_source *in, uint64_t end)
{
    struct dc_fed_source_state s = {0};
    struct dc_err err = {0};

    for (; !s.ready && !r->ended; dc_fed_source_get_state(in, &s))
        step_loop(r);
    const uint64_t first = s.wanted;
    for (; s.wanted < end && !r->ended; step_loop(r))
        assert_int_equal(
            dc_fed_source_put(in, s.wanted, image + s.wanted, end - s.wanted, 0, &s, &err), 0);
    return first;
}

TEST_WITH(killed_upload_resumes, set_up, tear_down)
{
    struct dc_fill_spec spec = spec_of(DC_SOURCE_INLET, "ns/upload");
    struct dc_fed_source_state s;
    struct dc_err err = {0};
    char journal[PATH_BYTES];
    struct run r;

    spec.journal_path = path_of("journal", journal);
    spec.source.inlet = new_inlet();
    start_fill(&r, DC_SANDBOXING_AUTO, &spec);
    assert_int_equal(send_up_to(&r, spec.source.inlet, 5 * DC_MIB / 2),
                     DC_FED_SOURCE_HEAD_BYTES);
    while (!r.ended && !(r.progress.durable > 0 && r.progress.resumable))
        step_loop(&r);
    assert_false(r.ended);
    assert_true(last_child > 0 && kill(last_child, SIGKILL) == 0);
    await_end(&r);
    assert_ends(&r, DC_INTERNAL, "was killed");
    dc_fed_source_get_state(spec.source.inlet, &s);
    assert_true(s.closed);
    dc_fed_source_free(spec.source.inlet);

    spec.source.inlet = new_inlet();
    start_fill(&r, DC_SANDBOXING_AUTO, &spec);
    assert_true(send_up_to(&r, spec.source.inlet, sizeof image) > DC_FED_SOURCE_HEAD_BYTES);
    assert_int_equal(dc_fed_source_end(spec.source.inlet, &err), 0);
    await_end(&r);
    assert_ends(&r, DC_OK, "");
    assert_true(r.progress.resumed > 0);
    assert_holds(target, image, sizeof image);
    dc_fed_source_free(spec.source.inlet);
}

static struct run run_failed_upload(struct dc_fill_spec spec, enum dc_err_kind kind)
{
    struct dc_err why = {0};

    (void)dc_fail(&why, kind, 0, "the sender's reason");
    spec.source.kind = DC_SOURCE_INLET;
    spec.source.inlet = new_inlet();
    dc_fed_source_fail(spec.source.inlet, &why);
    const struct run r = run_fill(DC_SANDBOXING_AUTO, &spec);
    dc_fed_source_free(spec.source.inlet);
    return r;
}

/* This includes error kinds that the parent would not accept from a child. */
TEST_WITH(senders_error_kind_is_preserved, set_up, tear_down)
{
    static const enum dc_err_kind kinds[] = {DC_CHANGED, DC_FENCED, DC_CANCELLED};

    for (size_t i = 0; i < DC_LEN(kinds); i++) {
        const struct run r = run_failed_upload(spec_of(DC_SOURCE_INLET, "ns/upload"), kinds[i]);

        assert_ends(&r, kinds[i], "the sender's reason");
    }
}

TEST_WITH(invalid_pull_requests_end_the_child, set_up, tear_down)
{
    struct run r = run_failed_upload(fault_of("inlet", "again"), DC_CHANGED);

    assert_ends(&r, DC_INTERNAL, "an invalid message");
    r = run_failed_upload(fault_of("inlet", "nothing"), DC_CHANGED);
    assert_ends(&r, DC_INTERNAL, "an invalid message");
}

/* --- Directories --- */

/* With links that lead out of it. */
static struct dc_fill_spec into_directory(struct dc_fill_spec spec)
{
    char path[PATH_BYTES];

    (void)mkdir(target, 0755);
    (void)!symlink(other, path_of("target/out", path));
    (void)!symlink("..", path_of("target/up", path));
    spec.target = DC_TARGET_DIRECTORY;
    return spec;
}

TEST_WITH(child_restores_the_attributes_of_a_backup, set_up, tear_down)
{
    static const char name[] = "trusted.overlay.opaque";
    struct dc_fill_spec spec = spec_of(DC_SOURCE_FILE, source);
    char path[PATH_BYTES], value[8];
    struct t_tar tar = {0};
    struct stat st;

    if (geteuid() != 0 || setxattr(dir, name, "y", 1, 0) != 0)
        skip_without("CAP_SYS_ADMIN");
    t_tar_pax(&tar, "SCHILY.xattr.trusted.overlay.opaque", "y", 1);
    t_tar_add(&tar,
              &(struct t_tar_entry){.name = "./a/b/", .type = '5', .mode = 0700, .uid = 7});
    t_tar_add(&tar, &(struct t_tar_entry){
                        .name = "a/b/c", .text = "text", .mode = 06750, .uid = 7, .gid = 8});
    t_tar_add(&tar, &(struct t_tar_entry){.name = "d", .type = '1', .link = "a/b/c"});
    t_tar_pax(&tar, "SCHILY.acl.access", "user::rw-,user:9:r--,group::---,mask::r--,other::---",
              52);
    t_tar_add(&tar, &(struct t_tar_entry){.name = "a/fifo", .type = '6', .mode = 0640});
    t_tar_add(&tar, &(struct t_tar_entry){.name = "null", .type = '3', .major = 1, .minor = 3});
    t_tar_end(&tar);
    put_file(source, tar.data, tar.len);
    free(tar.data);
    assert_int_equal(mkdir(target, 0755), 0); /* A backup needs an empty directory. */
    spec.target = DC_TARGET_DIRECTORY;
    spec.source.compression = "none";
    spec.device_nodes = spec.verify = true;
    last_child = 0;
    const struct run r = run_fill(DC_SANDBOXING_AUTO, &spec);
    assert_ends(&r, DC_OK, "");
    assert_int_not_equal(last_child, 0);
    assert_string_equal(r.progress.engine, "archive");
    assert_string_equal(r.progress.note, "");
    assert_holds(path_of("target/d", path), "text", 4);
    assert_true(stat(path, &st) == 0 && st.st_mode == (S_IFREG | 06750) && st.st_uid == 7 &&
                st.st_gid == 8);
    assert_true(stat(path_of("target/a", path), &st) == 0 && st.st_uid == 0);
    assert_true(stat(path_of("target/null", path), &st) == 0 && S_ISCHR(st.st_mode));
    assert_int_equal(getxattr(path_of("target/a/b", path), name, value, sizeof value), 1);
    assert_true(getxattr(path_of("target/a/fifo", path), "system.posix_acl_access", NULL, 0) >
                0);
}

TEST_WITH(missing_directory_is_reported, set_up, tear_down)
{
    struct dc_fill_spec spec = spec_of(DC_SOURCE_FILE, source);

    spec.target = DC_TARGET_DIRECTORY;
    const struct run r = run_fill(DC_SANDBOXING_AUTO, &spec);
    assert_ends(&r, DC_NOT_FOUND, target);
}

TEST_WITH(child_reaches_nothing_outside_its_directory, set_up, tear_down)
{
    struct dc_fill_spec spec;
    struct stat before, after;

    if (geteuid() != 0 || lacks(DC_SANDBOX_DIRECTORY))
        skip_without("root");
    assert_int_equal(stat(other, &before), 0);
    assert_stopped(into_directory(fault_of("leave", other)));
    assert_stopped(into_directory(fault_of("privileged", "."))); /* only backups have them */
    spec = into_directory(fault_of("attributes", other));
    spec.source.compression = "none";
    assert_stopped(spec);
    assert_int_equal(stat(other, &after), 0);
    assert_memory_equal(&before.st_ctim, &after.st_ctim, sizeof after.st_ctim);

    assert_stopped(into_directory(fault_of("device", "")));
    if (!t_may_mount())
        skip_without("the permission to mount");
    spec = into_directory(fault_of("device", "may"));
    spec.device_nodes = true;
    assert_stopped(spec);
}

/* --- What is stopped --- */

TEST_WITH(child_cannot_open_other_files, set_up, tear_down)
{
    char path[PATH_BYTES];

    assert_stopped(fault_of("file", other));
    assert_stopped(fault_of("ask", path_of("images/../other-volume", path)));
    assert_int_equal(symlink(other, path_of("images/link", path)), 0);
    assert_stopped(fault_of("ask", path));
    put_file(path_of("images/.hidden", path), "x", 1);
    assert_stopped(fault_of("ask", path));
}

TEST_WITH(child_cannot_reach_other_sockets, set_up, tear_down)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    char port[8], closed[8], ports[16], proxy[32];
    dc_autoclose int listener = open_port(true, port), nobody = open_port(false, closed);
    dc_autoclose int local = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    struct dc_fill_spec spec = fault_of("port", port);

    (void)nobody;         /* keeps its port */
    assert_stopped(spec); /* a file needs no network */
    spec.source.kind = DC_SOURCE_HTTP;
    spec.source.url = "http://127.0.0.1/";
    spec.source.deny = (const char *const[]){"127.0.0.0/8", NULL};
    assert_stopped(spec);

    (void)snprintf(proxy, sizeof proxy, "http://127.0.0.1:%s", closed);
    (void)snprintf(ports, sizeof ports, "%s %s", closed, port);
    spec.source.http_proxy = proxy;
    spec.source.user = "turn";
    spec.source.password = ports;
    assert_stopped(spec);
    assert_nobody_came(listener);

    spec.source.deny = NULL;
    spec.source.user = "socket";
    spec.source.password = path_of("socket", at.sun_path);
    assert_int_equal(bind(local, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(local, 4), 0);
    assert_stopped(spec);
    assert_nobody_came(local);
}

/* The process runs as the same user as the child. */
TEST_WITH(child_cannot_reach_other_processes, set_up, tear_down)
{
    int ready[2];
    char number[16];

    assert_int_equal(pipe2(ready, O_CLOEXEC), 0);
    const pid_t pid = fork();
    if (pid == 0) {
        (void)!setuid(65534);
        (void)!write(ready[1], "", 1);
        (void)alarm(600);
        _exit(pause());
    }
    assert_int_equal(read(ready[0], number, 1), 1);
    (void)snprintf(number, sizeof number, "%d", (int)pid);
    const struct dc_fill_spec spec = fault_of("process", number);
    const struct run r = run_fill(DC_SANDBOXING_AUTO, &spec);
    const pid_t ended = waitpid(pid, NULL, WNOHANG);
    assert_int_equal(ended, 0);
    assert_true(kill(pid, SIGKILL) == 0 && waitpid(pid, NULL, 0) == pid);
    assert_true(close(ready[0]) == 0 && close(ready[1]) == 0);
    assert_ends(&r, DC_DENIED, FAULT_STOPPED);
}

TEST_WITH(ring_reaches_only_the_target, set_up, tear_down)
{
    assert_stopped(fault_of("ring", other));
}

TEST_WITH(memory_and_descriptors_are_limited, set_up, tear_down)
{
    assert_stopped(fault_of("much", ""));
    /* The address space limit would not count what a child appends to a memfd. */
    dc_autoclose int fd = sandbox_create_memfd("job", 3);
    assert_true(pwrite(fd, "x", 1, 3) < 0 && errno == EPERM);
    assert_true(ftruncate(fd, DC_MIB) < 0 && errno == EPERM);
}

TEST_WITH(child_has_no_privileges_and_inherits_nothing, set_up, tear_down)
{
    dc_autoclose int inherited = fcntl(STDERR_FILENO, F_DUPFD, 100);
    char number[16];

    if (lacks(DC_SANDBOX_USER))
        skip_without("root");
    (void)snprintf(number, sizeof number, "%d", inherited);
    assert_int_equal(setenv(FAULT_NO_SECCOMP, "1", 1), 0);
    assert_int_equal(setenv("AWS_SECRET_ACCESS_KEY", "theirs", 1), 0);
    assert_stopped(fault_of("rights", number));
}

/* --- Missing kernel features --- */

/* --- A child that goes wrong --- */

TEST_WITH(invalid_messages_end_the_child, set_up, tear_down)
{
    static const char *const wrong[] = {"success", "short",     "type",   "ready",
                                        "journal", "endless",   "engine", "kind",
                                        "pull",    "attribute", "disk",   "job"};

    assert_stopped(fault_of("message", "right"));
    for (size_t i = 0; i < DC_LEN(wrong); i++) {
        const struct dc_fill_spec spec = fault_of("message", wrong[i]);
        const struct run r = run_fill(DC_SANDBOXING_AUTO, &spec);

        assert_ends(&r, DC_INTERNAL, "an invalid message");
    }
}

TEST_WITH(job_of_another_version_is_refused, set_up, tear_down)
{
    struct sandbox_job job = {.spec = spec_of(DC_SOURCE_FILE, source)}, taken = {0};
    struct dc_err err = {0};
    char *bytes;
    size_t len;

    assert_int_equal(sandbox_job_pack(&job, &bytes, &len, &err), 0);
    bytes[0]++;
    assert_int_equal(sandbox_job_unpack(bytes, len, &taken, &err), -1);
    assert_non_null(strstr(err.msg, "version"));
    sandbox_job_done(&taken);
}

TEST_WITH(crash_is_reported_and_its_output_escaped, set_up, tear_down)
{
    const struct dc_fill_spec spec = fault_of("crash", "last\x1b words\nlevel=error");
    const struct run r = run_fill(DC_SANDBOXING_AUTO, &spec);

    assert_ends(&r, DC_INTERNAL, "crashed (Aborted)");
    assert_false(r.progress.touched);
    assert_non_null(strstr(logged, "text=\"last\\x1b words\"\n"));
    assert_non_null(strstr(logged, "text=\"level=error\"\n"));
}

TEST_WITH(hanging_child_is_ended, set_up, tear_down)
{
    const struct dc_fill_spec spec = fault_of("hang", "");
    struct run r;

    hurries = true;
    r = run_fill(DC_SANDBOXING_AUTO, &spec);
    assert_ends(&r, DC_INTERNAL, "did not respond");
    start_fill(&r, DC_SANDBOXING_AUTO, &spec);
    dc_sandboxed_cancel(r.job);
    await_end(&r);
    assert_ends(&r, DC_CANCELLED, "");
}

/* The server holds the rest back until the fill has ended, by a kill or by a cancel. */
static void resumes_after(bool kills)
{
    const struct t_reply reply = {
        .body = image, .len = sizeof image, .etag = "\"1\"", .hold_after = 5 * DC_MIB / 2};
    struct t_server *server = t_server_start(&reply, 1);
    struct dc_fill_spec spec = spec_of(DC_SOURCE_HTTP, t_server_url(server, "/disk"));
    char journal[PATH_BYTES];
    struct run r;

    spec.journal_path = path_of("journal", journal);
    spec.connections = 1;
    start_fill(&r, DC_SANDBOXING_AUTO, &spec);
    while (!r.ended && !(r.progress.durable > 0 && r.progress.resumable))
        step_loop(&r);
    assert_false(r.ended);
    if (kills)
        assert_int_equal(kill(last_child, SIGKILL), 0);
    else
        dc_sandboxed_cancel(r.job);
    await_end(&r);
    assert_ends(&r, kills ? DC_INTERNAL : DC_CANCELLED, kills ? "was killed" : "");
    assert_true(r.progress.touched && r.progress.resumable);

    t_server_go(server);
    r = run_fill(DC_SANDBOXING_AUTO, &spec);
    assert_ends(&r, DC_OK, "");
    assert_true(r.progress.resumed > 0);
    assert_holds(target, image, sizeof image);
    assert_int_equal(access(journal, F_OK), -1);
    t_server_stop(server);
}

TEST_WITH(killed_fill_resumes, set_up, tear_down)
{
    resumes_after(true);
}

TEST_WITH(cancelled_fill_resumes, set_up, tear_down)
{
    resumes_after(false);
}

int main(int argc, char **argv)
{
    static const struct dc_log_writer writer = {.line = keep_line};
    struct dc_err err = {0};

    dc_sandboxed_main(argc, argv, NULL);
    (void)umask(0);
    (void)setenv("no_proxy", "127.0.0.1", 1);
    for (size_t i = 0; i < sizeof image; i++)
        image[i] = (char)(i * 2654435761u >> 13);
    if (dc_sandbox_check(&usual, &missing, &err) != 0 || lacks(DC_SANDBOX_SECCOMP)) {
        (void)fprintf(stderr, "no process with a seccomp filter: %s\n", err.msg);
        return 1;
    }
    dc_log_to(&writer);
    return t_run_tests(NULL, NULL);
}
