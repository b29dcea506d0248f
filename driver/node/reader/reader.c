// SPDX-License-Identifier: Apache-2.0
/*
 * node/reader/reader.c - authorises ReadVolume calls, and opens the volume for each generation.
 */
#include "node/reader/reader.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>

#include "attach/fs_journal.h"
#include "base/num.h"
#include "base/program/built_features.h"
#include "decant/cleanup.h"
#include "node/agent.h"
#include "node/clone/copy_stream.h"
#include "node/clone/zero_units.h"
#include "node/features.h"
#include "node/reader/content.h"
#include "node/reader/lost_found.h"
#include "node/volume.h"

/* Each running call takes about 1 MiB. Waiting calls have only their small request. */
#define WORKERS     8
#define QUEUE       256
#define REQUEST_MAX (16u * 1024)

typedef Decant__V1alpha1__ReadVolumeRequest request;
typedef Decant__V1alpha1__ReadVolumeResponse response;

/* The volume as one generation reads it. Exactly one of `copy` and `content` is set. */
struct session {
    int64_t generation; /* 0 if the volume is not open. */
    int device;         /* -1 for a directory. */
    uint64_t sectors_written;
    struct dc_copy_stream *copy;
    struct dc_reader_content *content;
};

struct reader {
    struct dc_reader_config config;
    bool is_block;
    uint64_t process_id[2]; /* Random. */
    struct dc_rpc_service service;
    pthread_mutex_t copy_lock; /* Held while session.copy is in use. */

    /* Protects the fields below. The session is constant while it has calls. */
    struct dc_monitor monitor;
    int64_t newest_generation;
    unsigned calls;
    struct session session;
};

/* --- Sessions --- */

static void close_session(struct session *s)
{
    dc_copy_stream_close_at(&s->copy);
    if (s->content)
        dc_agent_features.reader_content->close(s->content);
    dc_close_at(&s->device);
    *s = (struct session){.device = -1};
}

static int open_volume(const struct reader *r, const request *req, struct session *s,
                       struct dc_err *err)
{
    const char *path = r->config.volume;
    const struct dc_csi_volume volume = {.pv_name = path,
                                         .block = r->is_block,
                                         .access_mode =
                                             req->is_never_written ? "ReadOnlyMany" : NULL};

    if (dc_csi_check_journal(&volume, path, err) != 0)
        return -1;
    s->device = r->is_block ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (r->is_block && s->device < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", path);
    s->sectors_written = dc_read_sectors_written(s->device);
    /* A copy into a Block volume takes only disk.img, whoever reads it. */
    if (!r->is_block &&
        (req->content || req->target_mode == DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM) &&
        dc_check_lost_found(path, err) != 0)
        return -1;
    if (req->content) {
        if (dc_require_feature(DC_FEATURE_PROTECTION, "exporting a volume", err) != 0)
            return -1;
        return dc_agent_features.reader_content->open(path, req->content, &s->content, err);
    }
    return dc_copy_stream_open(path, r->is_block, req->target_mode, NULL, &s->copy, err);
}

/* Makes the session that of the request's generation. The caller holds the monitor. */
static int select_session(struct reader *r, const request *req, struct dc_err *err)
{
    struct session *s = &r->session;

    r->newest_generation = DC_MAX(r->newest_generation, req->generation);
    while (req->generation == r->newest_generation && s->generation != req->generation &&
           r->calls > 0)
        dc_monitor_wait(&r->monitor);
    if (req->generation < r->newest_generation)
        return dc_fail(err, DC_FENCED, 0, "generation %" PRId64 " has replaced this attempt",
                       r->newest_generation);
    if (s->generation == req->generation)
        return 0;
    close_session(s);
    if (open_volume(r, req, s, err) != 0)
        return -1;
    s->generation = req->generation;
    return 0;
}

static int enter_session(struct reader *r, const request *req, struct dc_err *err)
{
    dc_monitor_lock(&r->monitor);
    const int rc = select_session(r, req, err);
    r->calls += rc == 0;
    dc_monitor_wake_all(&r->monitor);
    dc_monitor_unlock(&r->monitor);
    return rc;
}

static void leave_session(struct reader *r)
{
    dc_monitor_lock(&r->monitor);
    r->calls--;
    dc_monitor_wake_all(&r->monitor);
    dc_monitor_unlock(&r->monitor);
}

/* --- Calls --- */

static int serve_copy(struct reader *r, const request *req, response *reply, struct dc_err *err)
{
    pthread_mutex_lock(&r->copy_lock);
    const int rc = dc_copy_stream_serve(r->session.copy, req, reply, err);
    pthread_mutex_unlock(&r->copy_lock);
    return rc;
}

static int serve_call(struct reader *r, const request *req, response *reply, struct dc_err *err)
{
    const struct session *s = &r->session;

    if (!req->content != !s->content)
        return dc_fail(err, DC_BAD_INPUT, 0, "a transfer is either a copy or an export");
    if ((s->content ? dc_agent_features.reader_content->serve(s->content, req, reply, err)
                    : serve_copy(r, req, reply, err)) != 0)
        return -1;
    if (s->sectors_written != UINT64_MAX &&
        s->sectors_written != dc_read_sectors_written(s->device))
        return dc_fail(err, DC_CHANGED, 0,
                       "the volume was modified while it was read; stop the workload that uses "
                       "it");
    reply->instance = dc_asprintf("%016" PRIx64 "%016" PRIx64 "-%" PRIx64, r->process_id[0],
                                  r->process_id[1], s->sectors_written);
    return reply->instance ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "an answer");
}

/* The client takes DC_DENIED for a refusal of its certificate, so files get another kind. */
static int fail_reading(struct dc_err *err)
{
    if (err->kind == DC_DENIED || err->sys == EACCES || err->sys == EPERM)
        err->kind = DC_TARGET_DENIED;
    return -1;
}

static int on_read(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                   ProtobufCMessage *out, struct dc_err *err)
{
    const request *req = (const request *)msg;
    response *reply = (response *)out;
    struct reader *r = service;

    if (dc_check_volume_caller(call, req, err) != 0)
        return -1;
    if (strcmp(req->fill_id, r->config.fill_id) != 0)
        return dc_fail(err, DC_DENIED, 0, "this reader pod serves another transfer");
    if (enter_session(r, req, err) != 0)
        return fail_reading(err);
    const int rc = serve_call(r, req, reply, err);
    leave_session(r);
    if (rc != 0)
        return fail_reading(err);
    dc_zero_units_remove(reply);
    if (reply->data.len > 0)
        dc_rpc_reply_bytes(call, DC_READ_VOLUME_DATA, &reply->data);
    return 0;
}

/* --- Starting --- */

int dc_reader_start(const struct dc_reader_config *config, int *ret_port, struct dc_err *err)
{
    static const struct dc_rpc_method methods[] = {{.name = "ReadVolume", .unary = on_read},
                                                   {0}};
    static const struct dc_rpc_guest guest = {DC_READER_PREFIX, true,
                                              &decant__v1alpha1__volumes__descriptor};
    dc_autofree struct reader *r = calloc(1, sizeof *r);
    struct dc_rpc_server *server;

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "reader");
    if (config->volume && dc_volume_inspect(config->volume, &r->is_block, err) != 0)
        return -1;
    if (getrandom(r->process_id, sizeof r->process_id, 0) != sizeof r->process_id)
        return dc_fail(err, DC_INTERNAL, errno, "get random bytes");
    r->config = *config;
    r->session.device = -1;
    r->service = (struct dc_rpc_service){guest.service, methods, r};
    pthread_mutex_init(&r->copy_lock, NULL);
    dc_monitor_init(&r->monitor);
    const struct dc_rpc_server_config rpc = {
        .endpoint = config->endpoint,
        .tls = {.dir = config->tls_dir, .peer_name = DC_CONTROLLER_NAME},
        .guests = &guest,
        .n_guests = 1,
        .services = &r->service,
        .n_services = config->volume ? 1 : 0,
        .workers = WORKERS,
        .queue = QUEUE,
        .max_request = REQUEST_MAX,
        .health = true,
    };
    if (dc_rpc_server_start(&rpc, &server, err) != 0)
        return -1;
    (void)dc_steal(r); /* The server keeps it. */
    *ret_port = dc_rpc_server_port(server);
    return 0;
}
