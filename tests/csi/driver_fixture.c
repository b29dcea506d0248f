// SPDX-License-Identifier: Apache-2.0
/* csi/driver_fixture.c - starts, kills and stops a test's decant-csi process. */
#include "driver_fixture.h"

#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>
#include <glob.h>
#include <setjmp.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "attach/paths.h"
#include "base/time/clock.h"
#include "lib/skip.h"

void driver_require(void)
{
    if (t_may_mount() && access("/dev/loop-control", W_OK) == 0 && getenv("DECANT_CSI"))
        return;
    puts(getenv("DECANT_CSI") ? "skipped: needs mounts and loop devices"
                              : "skipped: needs $DECANT_CSI, the program to test");
    exit(77);
}

static void sleep_briefly(void)
{
    const struct timespec t = {.tv_nsec = 20 * 1000 * 1000};

    (void)nanosleep(&t, NULL);
}

/*
 * Uses a new client, because one that has failed to connect waits a second before it retries.
 */
static int probe(struct driver *d)
{
    Csi__V1__ProbeRequest req = CSI__V1__PROBE_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};
    char target[160];
    int status = -1;

    dc_rpc_client_free(d->client);
    d->client = NULL;
    (void)snprintf(target, sizeof target, "unix://%s", d->socket);
    assert_int_equal(dc_rpc_client_new(target, NULL, &d->client, &err), 0);
    if (dc_rpc_call(d->client, &csi__v1__identity__descriptor, "Probe", &req.base, 1000, &reply,
                    &status, &err) == 0)
        protobuf_c_message_free_unpacked(reply, NULL);
    return status;
}

void driver_start(struct driver *d)
{
    char *program = d->program ? (char *)(uintptr_t)d->program : getenv("DECANT_CSI");
    char registry[160], log[160], endpoint[160], *argv[DRIVER_OPTIONS + 10];
    posix_spawn_file_actions_t files;
    int status = -1, n = 0;

    (void)snprintf(endpoint, sizeof endpoint, "unix://%s", d->socket);
    (void)snprintf(registry, sizeof registry, "%s/plugins_registry", d->kubelet);
    (void)snprintf(log, sizeof log, "%s/log", d->dir);
    const char *const fixed[] = {program,    "--endpoint", endpoint, "--node-id",
                                 d->node_id, "--data-dir", d->data,  "--kubelet-registration",
                                 registry};
    for (size_t i = 0; i < sizeof fixed / sizeof fixed[0]; i++)
        argv[n++] = (char *)(uintptr_t)fixed[i];
    for (int i = 0; i < DRIVER_OPTIONS && d->options[i]; i++)
        argv[n++] = (char *)(uintptr_t)d->options[i];
    argv[n] = NULL;
    assert_int_equal(posix_spawn_file_actions_init(&files), 0);
    assert_int_equal(
        posix_spawn_file_actions_addopen(&files, 2, log, O_WRONLY | O_CREAT | O_APPEND, 0600),
        0);
    /* A driver left by a failed test must not keep the test's output open. */
    assert_int_equal(posix_spawn_file_actions_adddup2(&files, 2, 1), 0);
    assert_int_equal(posix_spawn(&d->pid, program, &files, NULL, argv, environ), 0);
    (void)posix_spawn_file_actions_destroy(&files);

    for (int i = 0; i < 6000 && status != 0; i++) {
        sleep_briefly();
        status = probe(d);
    }
    assert_int_equal(status, 0);
}

void driver_open(struct driver *d, const char *node_id)
{
    *d = (struct driver){0};
    driver_open_as(d, node_id);
}

void driver_open_as(struct driver *d, const char *node_id)
{
    char target[160];
    struct dc_err err = {0};

    d->node_id = node_id;
    (void)snprintf(d->dir, sizeof d->dir, "%s/csi.XXXXXX", getenv("DECANT_CSI_TMP") ?: "/tmp");
    assert_non_null(mkdtemp(d->dir));
    (void)snprintf(d->kubelet, sizeof d->kubelet, "%s/kubelet", d->dir);
    (void)snprintf(d->data, sizeof d->data, "%s/data", d->dir);
    /* An unusual path, so that clients have to find it through the plugin registry. */
    (void)snprintf(d->socket, sizeof d->socket, "%s/elsewhere.sock", d->dir);
    (void)snprintf(target, sizeof target, "%s/plugins_registry", d->kubelet);
    assert_int_equal(dc_paths_make(target, &err), 0);
    driver_start(d);
}

static int wait_for_exit(struct driver *d)
{
    int status;

    assert_int_equal(waitpid(d->pid, &status, 0), d->pid);
    return status;
}

void driver_crash(struct driver *d)
{
    assert_int_equal(kill(d->pid, SIGKILL), 0);
    driver_wait_killed(d);
    driver_start(d);
}

void driver_wait_killed(struct driver *d)
{
    int status = wait_for_exit(d);

    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove(path);
}

static int count_entries(const char *path)
{
    DIR *dir = opendir(path);
    int n = 0;

    assert_non_null(dir);
    for (const struct dirent *e = readdir(dir); e; e = readdir(dir))
        n += e->d_name[0] != '.';
    (void)closedir(dir);
    return n;
}

static bool mounts_below(const char *dir)
{
    char line[4096];
    bool found = false;
    FILE *f = fopen("/proc/self/mountinfo", "re");

    assert_non_null(f);
    while (fgets(line, sizeof line, f))
        found = found || strstr(line, dir);
    (void)fclose(f);
    return found;
}

void driver_close(struct driver *d)
{
    char volumes[128];

    uint64_t since = dc_clock_ns();
    assert_int_equal(kill(d->pid, SIGTERM), 0);
    assert_int_equal(wait_for_exit(d), 0);
    /* An idle client must not delay the shutdown. */
    assert_true(dc_clock_ns() - since < 9 * DC_NS_PER_S);
    dc_rpc_client_free(d->client);
    (void)snprintf(volumes, sizeof volumes, "%s/volumes", d->data);
    assert_int_equal(count_entries(volumes), 0);
    assert_false(mounts_below(d->dir));
    assert_int_equal(driver_count_loops(d), 0);
    assert_int_equal(nftw(d->dir, remove_entry, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT), 0);
}

int driver_count_loops(const struct driver *d)
{
    glob_t g;
    int n = 0;

    if (glob("/sys/block/loop*/loop/backing_file", 0, NULL, &g) != 0)
        return 0;
    for (size_t i = 0; i < g.gl_pathc; i++) {
        char line[4096] = "";
        FILE *f = fopen(g.gl_pathv[i], "re");
        if (!f)
            continue;
        n += fgets(line, sizeof line, f) && strncmp(line, d->dir, strlen(d->dir)) == 0;
        (void)fclose(f);
    }
    globfree(&g);
    return n;
}

uint64_t driver_allocated(const struct driver *d, const char *id)
{
    char path[256];
    struct stat st;

    (void)snprintf(path, sizeof path, "%s/volumes/%s/image", d->data, id);
    assert_int_equal(stat(path, &st), 0);
    return (uint64_t)st.st_blocks * 512;
}

const char *driver_path(const struct driver *d, const char *name)
{
    static char paths[8][160];
    static unsigned next;
    char *path = paths[next++ % 8];

    (void)snprintf(path, sizeof paths[0], "%s/%s", d->dir, name);
    return path;
}
