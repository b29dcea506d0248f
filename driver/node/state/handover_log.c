// SPDX-License-Identifier: Apache-2.0
/* node/state/handover_log.c - appends to the log of handovers, rotates it, and searches it. */
#include "node/state/handover_log.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/files.h"
#include "base/text/buf.h"

#define CURRENT "handovers.log"
#define OLDER   CURRENT ".1"

/* Held to open, append and rotate, but not to flush or read. */
static pthread_mutex_t rotation_lock = PTHREAD_MUTEX_INITIALIZER;

static int fail_file(const char *doing, struct dc_err *err)
{
    return dc_fail(err, dc_file_error_kind(errno), errno,
                   "cannot %s " CURRENT " in the state directory", doing);
}

static int append_line(int dir, const char *line, int *ret_fd, struct dc_err *err)
{
    struct stat st = {0};

    if (fstatat(dir, CURRENT, &st, 0) == 0 && st.st_size >= DC_HANDOVER_LOG_BYTES) {
        if (renameat(dir, CURRENT, dir, OLDER) != 0)
            return fail_file("rotate", err);
        st.st_size = 0;
    }
    *ret_fd =
        openat(dir, CURRENT, O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (*ret_fd < 0 ||
        dc_file_write_at(*ret_fd, line, strlen(line), (uint64_t)st.st_size) != strlen(line))
        return fail_file("write", err);
    return st.st_size == 0 ? dc_dir_sync(dir, err) : 0;
}

int dc_handover_log_add(const char *state_dir, const json_t *handover, struct dc_err *err)
{
    dc_autofree char *text = dc_json_text(handover);
    /*
     * The line break comes first, so that a line torn by a crash does not spoil the next one.
     */
    dc_autofree char *line = text ? dc_asprintf("\n%s", text) : NULL;
    dc_autoclose int dir = open(state_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC), fd = -1;

    if (!line)
        return dc_fail(err, DC_NO_MEMORY, 0, "handover");
    if (dir < 0)
        return fail_file("open", err);
    pthread_mutex_lock(&rotation_lock);
    const int rc = append_line(dir, line, &fd, err);
    pthread_mutex_unlock(&rotation_lock);
    return rc == 0 && fdatasync(fd) != 0 ? fail_file("flush", err) : rc;
}

static void close_stream_at(FILE **f)
{
    if (*f)
        (void)fclose(*f);
}

/* *ret is NULL if the file does not exist. */
static int open_stream(const char *state_dir, const char *name, FILE **ret, struct dc_err *err)
{
    dc_autofree char *path = dc_asprintf("%s/%s", state_dir, name);

    *ret = path ? fopen(path, "re") : NULL;
    return *ret || errno == ENOENT ? 0 : fail_file("open", err);
}

static int search_stream(FILE *f, json_t *wanted, struct dc_err *err)
{
    dc_autofree char *line = NULL;
    size_t room = 0;

    while (f && getline(&line, &room, f) > 0) {
        dc_autojson json_t *handover = json_loads(line, 0, NULL);
        const char *key = dc_json_str(handover, "key");

        if (key && json_object_get(wanted, key) && json_object_set(wanted, key, handover) != 0)
            return dc_fail(err, DC_NO_MEMORY, 0, "handover");
    }
    return f && !feof(f) ? fail_file("read", err) : 0;
}

int dc_handover_log_find(const char *state_dir, json_t *wanted, struct dc_err *err)
{
    DC_AUTO(close_stream_at) FILE *older = NULL, *current = NULL;

    pthread_mutex_lock(&rotation_lock);
    const bool are_open = open_stream(state_dir, OLDER, &older, err) == 0 &&
                          open_stream(state_dir, CURRENT, &current, err) == 0;
    pthread_mutex_unlock(&rotation_lock);
    if (!are_open || search_stream(older, wanted, err) != 0)
        return -1;
    return search_stream(current, wanted, err);
}
