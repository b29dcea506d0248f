// SPDX-License-Identifier: Apache-2.0
/* files/layer_unpack.c - feeds a downloaded or local layer to the archive sink. */
#include "files/layer_unpack.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/epoll.h>

#include "archive/entry_path.h"
#include "base/num.h"
#include "files/layer_source.h"
#include "net/loop.h"
#include "source/registry_layer.h"

#define DECODER_BYTES (24 * DC_MIB)
/* Allows zstd --long, with the same limit as for disks in fill/pipeline.h. */
#define HISTORY_BYTES (136 * DC_MIB)

struct layer_unpack {
    struct layer_request request;
    struct registry_layer layer;
    int copy; /* Descriptor of the local copy, or -1. */
    struct dc_sink *sink;
    struct dc_loop_fd watch; /* Watches the sink for completions. */
    bool has_ended;          /* The whole layer has been read. */
    struct dc_err err;       /* Error from the sink. */
};

static void on_sink_ready(struct dc_loop_fd *watch, uint32_t events)
{
    struct layer_unpack *u = dc_container_of(watch, struct layer_unpack, watch);
    const struct dc_waker waker = u->request.lister->access.waker;
    struct dc_err err = {0};

    (void)events;
    if (dc_sink_reap(u->sink, &err) != 0)
        u->err = err;
    waker.wake(waker.arg);
}

/* Feeds the sink until it runs out of buffers, which lets other work on the event loop run. */
static int feed_sink(struct layer_unpack *u, struct dc_err *err)
{
    struct dc_span span = {0};
    enum dc_pull got = DC_PULL_SPAN;

    while (got == DC_PULL_SPAN && dc_sink_borrow(u->sink, &span)) {
        got = registry_layer_pull(&u->layer, &span, err);
        if (got != DC_PULL_SPAN)
            dc_sink_give_back(u->sink, &span);
        else if (dc_sink_put(u->sink, &span, err) != 0)
            return -1;
    }
    if (got == DC_PULL_FAIL) {
        u->request.lister->ops->explain_file(err);
        return -1;
    }
    u->has_ended = got == DC_PULL_END;
    if (u->has_ended)
        dc_sink_end(u->sink);
    return 0;
}

enum dc_pull layer_unpack_step(struct layer_unpack *u, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    *err = u->err;
    if (err->kind == DC_OK && !u->has_ended)
        (void)feed_sink(u, err);
    if (err->kind == DC_OK && u->has_ended && u->sink->in_flight == 0 &&
        dc_sink_sync(u->sink, err) == DC_SYNC_DONE)
        return DC_PULL_END;
    if (err->kind == DC_OK)
        return DC_PULL_WAIT;
    (void)dc_wrap(err, "layer %s", entry_path_show(u->request.blob->name, show));
    return DC_PULL_FAIL;
}

struct download_counts layer_unpack_get_counts(const struct layer_unpack *u)
{
    const struct dc_source *source = u->layer.source;
    struct dc_archive_counts made;

    dc_sink_archive_counts(u->sink, &made);
    return (struct download_counts){
        .pulled = u->copy < 0 ? source->pulled : 0,
        .written = made.bytes,
        .files = u->request.entries->files,
        .retries = source->retries,
        .connections = u->copy < 0 ? layer_source_count_connections(source) : 0,
        .is_writing = u->sink->in_flight > 0 || u->has_ended,
        .wait_reason = source->wait_reason};
}

void layer_unpack_close(struct layer_unpack *u)
{
    if (!u)
        return;
    if (u->watch.added)
        dc_loop_fd_remove(u->request.lister->access.loop, &u->watch);
    registry_layer_close(&u->layer);
    dc_close_at(&u->copy);
    dc_sink_close(u->sink);
    free(u);
}

static void close_unpack_at(struct layer_unpack **u)
{
    layer_unpack_close(*u);
}

static int open_sink(struct layer_unpack *u, struct dc_err *err)
{
    struct dc_archive_options options;

    dc_archive_options_default(&options);
    options.owners = u->request.entries->meta->uid != (uid_t)-1;
    options.xattrs = false;
    options.max_bytes = u->request.max_bytes;
    options.room_bytes = u->request.room_bytes;
    options.choose = u->request.choose;
    options.arg = u->request.entries;
    if ((u->request.dir < 0 ? dc_sink_archive_open_dry(&options, &u->sink, err)
                            : dc_sink_archive_open_below(u->request.dir, STAGING_LAYER,
                                                         &options, &u->sink, err)) != 0)
        return -1;
    u->watch =
        (struct dc_loop_fd){.ready = on_sink_ready, .fd = u->sink->fd, .events = EPOLLIN};
    return dc_loop_fd_add(u->request.lister->access.loop, &u->watch, err);
}

static int open_source(struct layer_unpack *u, const struct dc_source_options *options,
                       struct dc_source **ret, struct dc_err *err)
{
    const struct layer_request *r = &u->request;

    if (!r->has_copy)
        return layer_source_open(r->lister, r->prefetch, r->blob, r->blob->bytes, ret, err);
    u->copy = openat(r->dir, STAGING_COPY, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (u->copy < 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "open the copy of a layer");
    const struct dc_source_spec spec = {
        .kind = DC_SOURCE_STREAM, .url = "the copy of a layer", .fd = u->copy};
    return dc_source_stream_open(r->lister->access.loop, &spec, options,
                                 r->lister->access.waker, ret, err);
}

int layer_unpack_open(const struct layer_request *request, struct layer_unpack **ret,
                      struct dc_err *err)
{
    DC_AUTO(close_unpack_at) struct layer_unpack *u = calloc(1, sizeof *u);
    const struct lister_access *access = &request->lister->access;
    struct dc_source_options options = access->options;
    struct dc_source *source = NULL;

    if (!u)
        return dc_fail(err, DC_NO_MEMORY, 0, "layer");
    u->request = *request;
    u->copy = -1;
    options.unpack_bytes =
        request->memory_bytes > 0 ? request->memory_bytes / 2 : DECODER_BYTES;
    options.history_bytes = request->memory_bytes > 0 ? 0 : HISTORY_BYTES;
    if (open_sink(u, err) != 0 || open_source(u, &options, &source, err) != 0 ||
        registry_layer_open(&u->layer, access->loop, source, &options, access->waker,
                            request->blob, false, err) != 0)
        return -1;
    *ret = dc_steal(u);
    return 0;
}
