// SPDX-License-Identifier: Apache-2.0
/* csi/fake_plugin.c - starts the fake CSI node plugin, and reads what it has recorded. */
#include "fake_plugin.h"

#include <assert.h>
#include <fcntl.h>
#include <ftw.h>
#include <setjmp.h>
#include <signal.h>
#include <spawn.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "attach/paths.h"

static void path_of(const char *dir, const char *name, char ret[160])
{
    (void)snprintf(ret, 160, "%s/%s", dir, name);
}

static void sleep_briefly(void)
{
    const struct timespec t = {.tv_nsec = 5 * 1000 * 1000};

    (void)nanosleep(&t, NULL);
}

static void wait_for(const char *path)
{
    for (int i = 0; i < 60000 && access(path, F_OK) != 0; i++)
        sleep_briefly();
    assert_int_equal(access(path, F_OK), 0);
}

void fake_run(struct fake *f)
{
    char *program = getenv("FAKE_PLUGIN"), log[160], up[160];
    posix_spawn_file_actions_t files;

    assert(program); /* ctest sets it */
    path_of(f->dir, "log", log);
    path_of(f->state, "up", up);
    (void)unlink(up);
    char *argv[] = {program, f->kubelet, f->state, (char[]){FAKE_NAME}, NULL};
    assert_int_equal(posix_spawn_file_actions_init(&files), 0);
    assert_int_equal(
        posix_spawn_file_actions_addopen(&files, 2, log, O_WRONLY | O_CREAT | O_APPEND, 0600),
        0);
    assert_int_equal(posix_spawn_file_actions_adddup2(&files, 2, 1), 0);
    assert_int_equal(posix_spawn(&f->pid, program, &files, NULL, argv, environ), 0);
    (void)posix_spawn_file_actions_destroy(&files);
    wait_for(up);
}

void fake_open(struct fake *f, const char *script)
{
    char path[160];
    struct dc_err err = {0};

    *f = (struct fake){0};
    (void)snprintf(f->dir, sizeof f->dir, "%s/fake.XXXXXX", getenv("DECANT_CSI_TMP") ?: "/tmp");
    assert_non_null(mkdtemp(f->dir));
    (void)snprintf(f->kubelet, sizeof f->kubelet, "%s/elsewhere", f->dir);
    (void)snprintf(f->state, sizeof f->state, "%s/state", f->dir);
    path_of(f->kubelet, "plugins/" FAKE_NAME, path);
    assert_int_equal(dc_paths_make(path, &err), 0);
    path_of(f->state, "volume", path);
    assert_int_equal(dc_paths_make(path, &err), 0);
    path_of(f->state, "script", path);
    FILE *file = fopen(path, "we");
    assert_non_null(file);
    assert_true(fputs(script, file) >= 0);
    assert_int_equal(fclose(file), 0);
    fake_run(f);
}

static void stop_with_signal(struct fake *f, int signal)
{
    int status;

    assert_int_equal(kill(f->pid, signal), 0);
    assert_int_equal(waitpid(f->pid, &status, 0), f->pid);
    f->pid = 0;
}

void fake_kill(struct fake *f)
{
    stop_with_signal(f, SIGKILL); /* Its child process dies with it. */
}

const char *fake_calls(struct fake *f)
{
    char path[160];

    path_of(f->state, "calls", path);
    FILE *file = fopen(path, "re");
    size_t n = file ? fread(f->calls, 1, sizeof f->calls - 1, file) : 0;
    if (file)
        (void)fclose(file);
    f->calls[n] = '\0';
    return f->calls;
}

static int is_agent_path(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return strstr(path, "/" DC_CSI_PREFIX) != NULL;
}

void fake_assert_clean(const struct fake *f)
{
    char path[160], line[4096];
    FILE *mounts = fopen("/proc/self/mountinfo", "re");

    assert_non_null(mounts);
    while (fgets(line, sizeof line, mounts))
        assert_null(strstr(line, f->dir));
    (void)fclose(mounts);
    path_of(f->state, "staged", path);
    assert_int_not_equal(access(path, F_OK), 0);
    path_of(f->state, "published", path);
    assert_int_not_equal(access(path, F_OK), 0);
    path_of(f->kubelet, "plugins", path);
    assert_int_equal(nftw(path, is_agent_path, 16, FTW_PHYS), 0);
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove(path);
}

void fake_close(struct fake *f)
{
    stop_with_signal(f, SIGTERM);
    fake_assert_clean(f);
    assert_int_equal(nftw(f->dir, remove_entry, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT), 0);
}
