// SPDX-License-Identifier: Apache-2.0
/* export/tree_stream.c - a thread that writes a tar archive into a socket pair. */
#include "export/tree_stream.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include "archive/safe_paths.h"
#include "base/system/thread.h"
#include "decant/cleanup.h"
#include "decant/log.h"

struct dc_tree_stream {
    int out, in; /* The thread writes to `out`, and the consumer reads from `in`. */
    const struct dc_tree_opener *opener;
    struct dc_threads thread;
    atomic_bool unwanted;
    struct dc_err err; /* Owned by the thread until it is joined. */
    char directory[];
};

static bool send_bytes(void *arg, const void *data, size_t len)
{
    struct dc_tree_stream *s = arg;

    for (size_t done = 0; done < len;) {
        const ssize_t n = send(s->out, (const char *)data + done, len - done, MSG_NOSIGNAL);

        if (n < 0 && errno != EINTR)
            return false;
        done += n > 0 ? (size_t)n : 0;
    }
    return true;
}

static bool is_unwanted(void *arg, struct dc_err *err)
{
    (void)err;
    return ((struct dc_tree_stream *)arg)->unwanted;
}

static void run_stream(void *arg, unsigned index)
{
    struct dc_tree_stream *s = arg;
    DC_AUTO(dc_tree_reader_close_at) struct dc_tree_reader *reader = NULL;
    const struct dc_export_cancel_hook watch = {.stopped = is_unwanted, .arg = s};
    const struct dc_pack_out out = {send_bytes, s};
    char left_out[DC_LEFT_OUT_SIZE];

    (void)index;
    if (dc_tree_reader_open(s->opener, s->directory, &reader, &s->err) == 0 &&
        reader->ops->pack(reader, &watch, &out, left_out, &s->err) == 0 && left_out[0])
        dc_log(DC_LOG_WARN, "archive", "part of the volume is not copied", {"what", left_out});
    dc_close_at(&s->out);
}

static void free_stream_at(struct dc_tree_stream **s)
{
    if (!*s)
        return;
    dc_close_at(&(*s)->in);
    dc_close_at(&(*s)->out);
    free(*s);
}

int dc_tree_stream_start(const char *directory, const struct dc_tree_opener *opener,
                         struct dc_tree_stream **ret, struct dc_err *err)
{
    const size_t size = strlen(directory) + 1;
    DC_AUTO(free_stream_at) struct dc_tree_stream *s = calloc(1, sizeof *s + size);
    struct stat st;
    int ends[2];

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "pack %s", directory);
    s->in = s->out = -1;
    if (stat(directory, &st) != 0)
        return dc_fail(err, errno == ENOENT ? DC_NOT_FOUND : tree_source_error_kind(errno),
                       errno, "open %s", directory);
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return dc_fail(err, DC_DEVICE, errno, "create a socket pair");
    s->in = ends[0];
    s->out = ends[1];
    s->opener = opener;
    s->thread = (struct dc_threads){.run = run_stream, .arg = s};
    memcpy(s->directory, directory, size);
    const int rc = dc_threads_start(&s->thread, 1);
    if (rc != 0)
        return dc_fail(err, DC_NO_MEMORY, rc, "start the packing thread");
    *ret = dc_steal(s);
    return 0;
}

int dc_tree_stream_fd(const struct dc_tree_stream *s)
{
    return s->in;
}

int dc_tree_stream_end(struct dc_tree_stream *s, struct dc_err *err)
{
    if (!s)
        return 0;
    s->unwanted = true;
    dc_close_at(&s->in); /* This makes a blocked send() fail. */
    dc_threads_join(&s->thread);
    const struct dc_err how = s->err;
    free_stream_at(&s);
    if (how.kind == DC_OK || how.kind == DC_CANCELLED)
        return 0;
    *err = how;
    return -1;
}
