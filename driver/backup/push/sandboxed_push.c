// SPDX-License-Identifier: Apache-2.0
/*
 * push/sandboxed_push.c - both ends of a sandboxed push. The child forwards the spec's
 * callbacks to the parent as messages.
 */
#include "push/sandboxed_push.h"

#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/system/sandbox_broker.h"
#include "base/text/buf.h"
#include "chain/names.h"
#include "decant/cleanup.h"
#include "export/call_socket.h"
#include "export/exported_file.h"
#include "location/source_kinds.h"
#include "push/ownership/standalone.h"
#include "registry/reference.h"
#include "store/object.h"

/* The fields of struct dc_push_spec that struct dc_task_call does not already carry. */
struct push_parameters {
    enum dc_export_format format;
    enum dc_push_content content;
    enum dc_backup_kind disk_kind;
    struct dc_object_lock lock;
    unsigned connections, max_tries;
    enum dc_read_back_mode read_back;
    struct dc_capture capture;
    struct dc_changed_units changes; /* Its bitmap follows this struct. */
    uint32_t user;
    bool continues, is_standalone, is_remote, reads_everything, refuses_ambiguous_disk;
    char disk_name[32], source_id[DC_SOURCE_ID_SIZE];
    /* One spare byte, so that a truncated name is still rejected as too long. */
    char changes_since[DC_CHAIN_NAME + 2];
};

enum { REPORT_PROGRESS, IS_ABANDONED, IS_UNCHANGED };

struct child_request {
    uint32_t what;
    struct dc_push_progress progress;
    char waits[256];
};

/* --- The child's end --- */

struct child_end {
    const struct dc_task_call *call;
    struct child_request told;
    uint64_t *bytes_per_s; /* In the spec. */
};

static bool ask_parent(const struct child_end *c, const struct child_request *q)
{
    return c->call->ask(c->call->arg, q, sizeof *q);
}

static bool is_child_stopped(void *arg)
{
    const struct child_end *c = arg;

    *c->bytes_per_s = c->call->get_rate_limit(c->call->arg);
    return c->call->stopped(c->call->arg);
}

static bool is_abandoned(void *arg)
{
    return ask_parent(arg, &(struct child_request){.what = IS_ABANDONED});
}

static int check_disk(void *arg, struct dc_err *err)
{
    return ask_parent(arg, &(struct child_request){.what = IS_UNCHANGED})
               ? 0
               : dc_fail(err, DC_CHANGED, 0, "the disk has changed");
}

static void send_progress(void *arg, const struct dc_push_progress *p)
{
    struct child_end *c = arg;
    const struct dc_push_progress *told = &c->told.progress;

    if (p->sent == told->sent && p->disk == told->disk && p->disk_size == told->disk_size &&
        p->checked == told->checked && p->base_checked == told->base_checked &&
        p->listed_files == told->listed_files && strcmp(p->wait_reason, c->told.waits) == 0)
        return;
    c->told.progress = *p;
    (void)snprintf(c->told.waits, sizeof c->told.waits, "%s", p->wait_reason);
    (void)ask_parent(c, &c->told);
}

static int push_volume(const struct dc_task_call *call, struct dc_volume_channel *remote,
                       struct dc_buf *output, struct dc_err *err)
{
    const struct push_parameters *o = call->input;
    struct child_end c = {.call = call, .told.what = REPORT_PROGRESS};
    struct dc_push_spec spec = {.loop = call->loop,
                                .path = remote ? "the volume" : call->volume,
                                .remote = remote,
                                .spill_dir = call->spill_dir,
                                .format = o->format,
                                .content = o->content,
                                .disk_kind = o->disk_kind,
                                .refuses_ambiguous_disk = o->refuses_ambiguous_disk,
                                .disk_name = o->disk_name,
                                .to = call->server,
                                .changes_since = o->continues ? o->changes_since : NULL,
                                .capture = o->capture,
                                .changes = o->changes,
                                .user = o->user,
                                .reads_everything = o->reads_everything,
                                .is_standalone = o->is_standalone,
                                .source_id = o->source_id,
                                .lock = o->lock,
                                .memory_bytes = call->memory_bytes,
                                .read_back = o->read_back,
                                .connections = o->connections,
                                .max_tries = o->max_tries,
                                .stopped = is_child_stopped,
                                .abandoned = is_abandoned,
                                .check = check_disk,
                                .progress = send_progress,
                                .arg = &c};
    struct dc_push_result result;

    c.bytes_per_s = &spec.to.bytes_per_s;
    spec.changes.bitmap = (const uint8_t *)(o + 1);
    const int rc = dc_source_has_trait(&spec.to, DC_TRAIT_LAYERS)
                       ? dc_push_to_registry(&spec, &result, err)
                       : dc_push_to_bucket(&spec, &result, err);

    (void)dc_buf_add(output, &result, sizeof result);
    return rc;
}

static int run_push(const struct dc_task_call *call, struct dc_buf *output, struct dc_err *err)
{
    const struct push_parameters *o = call->input;
    struct dc_relay_client client;

    if (!o->is_remote)
        return push_volume(call, NULL, output, err);
    dc_autoclose int from_parent = call->channel ? -1 : dc_broker_open_source("", 0);
    if (!call->channel && from_parent < 0)
        return dc_fail(err, DC_INTERNAL, errno, "open the connection to the volume");
    dc_relay_client_init(&client, call->channel ? *call->channel : from_parent);
    const int rc = push_volume(call, &client.channel, output, err);
    dc_relay_client_done(&client);
    return rc;
}

const struct dc_task dc_push_task = {"push", run_push};

/* --- The parent's end --- */

struct parent_end {
    const struct dc_push_spec *spec;
    struct dc_err changed; /* The error from the spec's check() callback. */
};

static bool is_stopped(void *arg)
{
    const struct dc_push_spec *s = ((const struct parent_end *)arg)->spec;

    return s->stopped(s->arg);
}

static uint64_t get_rate_limit(void *arg)
{
    const struct dc_push_spec *s = ((const struct parent_end *)arg)->spec;

    return s->get_rate_limit ? s->get_rate_limit(s->arg) : s->to.bytes_per_s;
}

static bool answer_child(void *arg, const void *question, size_t len)
{
    struct parent_end *p = arg;
    const struct dc_push_spec *s = p->spec;
    struct child_request q;

    if (len != sizeof q)
        return false;
    memcpy(&q, question, sizeof q);
    if (q.what == IS_ABANDONED)
        return s->abandoned && s->abandoned(s->arg);
    if (q.what == IS_UNCHANGED)
        return p->changed.kind == DC_OK && (!s->check || s->check(s->arg, &p->changed) == 0);
    q.progress.wait_reason = q.waits;
    if (s->progress && dc_task_check_text(q.waits, sizeof q.waits))
        s->progress(s->arg, &q.progress);
    return true;
}

/*
 * Validates the untrusted child's result, since the digest and version end up in manifests and
 * URLs.
 */
static bool validate_result(const struct dc_buf *output, struct dc_push_result *ret)
{
    struct dc_push_result r;

    if (output->len != sizeof r)
        return false;
    memcpy(&r, output->data, sizeof r);
    if (!dc_task_check_flag(&r.tree) || !dc_task_check_flag(&r.content.known) ||
        !dc_task_check_flag(&r.content.has_disk_file) ||
        !dc_task_check_flag(&r.record.is_gzip) ||
        !dc_task_check_flag(&r.record.has_disk_file) ||
        !dc_task_check_text(r.content.left_out, sizeof r.content.left_out) ||
        !dc_task_check_text(r.full_backup_reason, sizeof r.full_backup_reason) ||
        !dc_task_check_flag(&r.read.found_hidden_change) ||
        !dc_task_check_text(r.read.full_read_reason, sizeof r.read.full_read_reason) ||
        !dc_task_check_text(r.digest, sizeof r.digest) ||
        !dc_task_check_text(r.version, sizeof r.version) ||
        (r.digest[0] && !dc_oci_digest_valid(r.digest)) ||
        (r.version[0] && !dc_chain_is_version(r.version)))
        return false;
    r.progress.wait_reason = "";
    *ret = r;
    return true;
}

int dc_push(const struct dc_sandbox_options *options, const struct dc_push_spec *spec,
            struct dc_push_result *ret, struct dc_err *err)
{
    struct parent_end p = {.spec = spec};
    struct push_parameters order = {.format = spec->format,
                                    .content = spec->content,
                                    .disk_kind = spec->disk_kind,
                                    .refuses_ambiguous_disk = spec->refuses_ambiguous_disk,
                                    .capture = spec->capture,
                                    .changes = spec->changes,
                                    .user = spec->user,
                                    .reads_everything = spec->reads_everything,
                                    .is_standalone = spec->is_standalone,
                                    .is_remote = spec->remote_socket != NULL,
                                    .lock = spec->lock,
                                    .connections = spec->connections,
                                    .max_tries = spec->max_tries,
                                    .read_back = spec->read_back,
                                    .continues = spec->changes_since != NULL};
    struct dc_task_call call = {.loop = spec->loop,
                                .server = spec->to,
                                .volume = spec->path,
                                .channel = spec->remote_socket,
                                .spill_dir = options->spill_dir,
                                .memory_bytes = spec->memory_bytes,
                                .stopped = is_stopped,
                                .ask = answer_child,
                                .get_rate_limit = get_rate_limit,
                                .arg = &p};
    dc_autobuf struct dc_buf input = DC_BUF(sizeof order + spec->changes.len), output = {0};

    call.server.bytes_per_s = get_rate_limit(&p);
    (void)snprintf(order.disk_name, sizeof order.disk_name, "%s", spec->disk_name);
    if (order.is_standalone)
        (void)snprintf(order.source_id, sizeof order.source_id, "%s", spec->source_id);
    if (order.continues)
        (void)snprintf(order.changes_since, sizeof order.changes_since, "%s",
                       spec->changes_since);
    *ret = (struct dc_push_result){.progress.wait_reason = ""};
    order.changes.bitmap = NULL; /* The child must not learn the parent's addresses. */
    if (!dc_buf_add(&input, &order, sizeof order) ||
        (spec->changes.len > 0 && !dc_buf_add(&input, spec->changes.bitmap, spec->changes.len)))
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    call.input = input.data;
    call.input_len = input.len;
    const int rc = dc_task_run(options, &dc_push_task, &call, &output, err);
    if (!validate_result(&output, ret) && rc == 0)
        return dc_task_refuse_output(err);
    if (p.changed.kind != DC_OK)
        *err = p.changed;
    return err->kind == DC_OK ? 0 : -1;
}
