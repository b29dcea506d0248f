// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/tree_reader_proxy.c - the parent's side of a sandboxed reader of a volume's files.
 *
 *   start -> READY -> for each call: command -> requests... -> RESULT
 *
 * The calling thread waits for the child and serves its requests, one call at a time. The
 * parent reads no files or directories. It only fetches extended attributes, some of which are
 * hidden without CAP_SYS_ADMIN, and creates spill files for a long list of files.
 */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "archive/xattrs.h"
#include "base/num.h"
#include "base/system/files.h"
#include "base/system/thread.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "sandbox/process.h"
#include "sandbox/supervisor.h"

#define TICK_MS 1000
/*
 * Request limit per read call. One MiB of archive holds up to 2,048 entries, or about 10,000
 * attributes.
 */
#define REQUESTS_MAX 100000
#define INPUT        "the volume"

struct sandboxed_tree {
    struct dc_tree_reader base;
    atomic_bool has_ended;
    struct dc_err why; /* Written once, before `has_ended` is set. */

    struct dc_monitor monitor; /* Protects the fields below. Held for a whole call. */
    struct sandbox_process process;
    struct sandbox_shared_buffer *window; /* NULL until the child requests it. */
    struct tree directory;
    const char *spill_dir;
    unsigned spills;            /* Number of spill files requested. */
    uint64_t size;              /* Size of the tar archive. */
    struct sandbox_message got; /* The last message received, already validated. */
};

/* What the child may ask for during a call. */
struct call_context {
    const struct dc_export_cancel_hook *watch; /* May be NULL. */
    const struct dc_pack_out *out;             /* NULL if the call streams no output. */
    bool may_spill;
};

static struct sandboxed_tree *tree_of(struct dc_tree_reader *r)
{
    return dc_container_of(r, struct sandboxed_tree, base);
}

/* --- Termination --- */

/*
 * Kills and reaps the child, and returns -1. If `*err` is unset, derives it from the exit
 * status.
 */
static int end_child(struct sandboxed_tree *t, struct dc_err *err)
{
    (void)sandbox_process_reap(&t->process, true);
    while (sandbox_process_log(&t->process, NULL) > 0)
        continue;
    if (err->kind == DC_OK)
        sandbox_process_explain_exit(&t->process, INPUT, err);
    t->why = *err;
    t->has_ended = true;
    return -1;
}

static int kill_for_protocol_error(struct sandboxed_tree *t, struct dc_err *err)
{
    (void)dc_fail(err, DC_INTERNAL, 0,
                  "the process that parses " INPUT
                  " sent an invalid message, and was killed; " INPUT " may be malicious");
    return end_child(t, err);
}

static int check_reader(struct dc_tree_reader *r, struct dc_err *err)
{
    if (!tree_of(r)->has_ended)
        return 0;
    *err = tree_of(r)->why;
    return -1;
}

static void close_reader(struct dc_tree_reader *r)
{
    struct sandboxed_tree *t = tree_of(r);

    sandbox_process_done(&t->process);
    if (t->window)
        (void)munmap(t->window, sizeof *t->window);
    tree_close(&t->directory);
    dc_monitor_done(&t->monitor);
    free(t);
}

/* --- Messages from the child --- */

/*
 * Receives a message into `t->got`. The timeout counts ticks, so that suspending the parent
 * does not trigger it.
 */
static int await_message(struct sandboxed_tree *t, const struct dc_export_cancel_hook *watch,
                         struct dc_err *err)
{
    struct pollfd fds[] = {{t->process.requests, POLLIN, 0}, {t->process.output, POLLIN, 0}};

    for (unsigned ticks = 0; !fds[0].revents;) {
        if (watch && dc_export_check_cancelled(watch, err) != 0)
            return end_child(t, err);
        if (ticks > SANDBOX_SILENT_S) {
            (void)dc_fail(err, DC_INTERNAL, 0,
                          "the process that parses " INPUT
                          " did not respond for %d s, and was killed; " INPUT
                          " may be damaged or malicious",
                          SANDBOX_SILENT_S);
            return end_child(t, err);
        }
        if (poll(fds, DC_LEN(fds), TICK_MS) == 0)
            ticks += !sandbox_process_is_blocked(&t->process);
        else if (fds[1].revents && sandbox_process_log(&t->process, NULL) == 0)
            fds[1].fd = -1;
        /* Stop reading, so that endless output cannot defeat the timeout. */
        if (t->process.logged >= SANDBOX_LOGGED_MAX)
            fds[1].fd = -1;
    }
    const ssize_t got = recv(fds[0].fd, &t->got, sizeof t->got, MSG_DONTWAIT | MSG_TRUNC);
    if (got <= 0)
        return end_child(t, err);
    return got == (ssize_t)sizeof t->got && sandbox_message_check(&t->got)
               ? 0
               : kill_for_protocol_error(t, err);
}

static int serve_request(struct sandboxed_tree *t, struct call_context context,
                         struct dc_err *err)
{
    const struct dc_pack_out *out = context.out;
    const bool asks_for_attributes =
        t->got.type == SANDBOX_GET_ATTRIBUTE || t->got.type == SANDBOX_FIND_PLAIN_FILES;
    struct sandbox_response answer;
    dc_autoclose int fd = -1;

    memset(&answer, 0, sizeof answer); /* Do not leak stack contents to the child. */
    if (t->got.type == SANDBOX_OPEN_SHARED_BUFFER && !t->window) {
        fd = sandbox_shared_buffer_open(&t->window);
    } else if (asks_for_attributes && t->window) {
        answer.sys = sandbox_serve_attributes(&t->directory, &t->got, t->window, &answer);
    } else if (t->got.type == SANDBOX_OPEN_SPILL && context.may_spill &&
               t->spills++ < SANDBOX_SPILLS_MAX) {
        fd = dc_file_create_spill(t->spill_dir, t);
        answer.sys = fd < 0 ? errno : 0;
    } else if (t->got.type != SANDBOX_OUTPUT || !t->window || !out) {
        return kill_for_protocol_error(t, err);
    } else if (!out->put(out->arg, t->window->pulled, t->got.number)) {
        (void)dc_fail(err, DC_CANCELLED, 0, "the rest of " INPUT " is no longer needed");
        return end_child(t, err);
    }
    return sandbox_send(t->process.requests, &answer, sizeof answer, fd) ? 0
                                                                         : end_child(t, err);
}

/*
 * Runs one call in the child and leaves its result in `t->got`. The caller holds the monitor.
 */
static int run_call(struct sandboxed_tree *t, const struct sandbox_call *call,
                    struct call_context context, struct dc_err *err)
{
    if (check_reader(&t->base, err) != 0)
        return -1;
    if (!sandbox_send(t->process.commands, call, sizeof *call, -1))
        return end_child(t, err);
    for (uint64_t requests = 0; await_message(t, context.watch, err) == 0; requests++) {
        if (t->got.type == SANDBOX_RESULT)
            break;
        /* A call without a watch cannot be cancelled, so limit its requests. */
        if (!context.watch && requests == REQUESTS_MAX)
            return kill_for_protocol_error(t, err);
        if (serve_request(t, context, err) != 0)
            return -1;
    }
    if (t->has_ended)
        return -1;
    const struct sandbox_error *error = &t->got.result.error;
    if (error->kind == DC_CANCELLED || (error->kind == DC_OK && !t->window))
        return kill_for_protocol_error(t, err);
    sandbox_error_unpack(error, err);
    return err->kind == DC_OK ? 0 : -1;
}

/* --- Tree reader operations --- */

/* Runs a call whose result leaves no data in the shared buffer. */
static int call_for_result(struct dc_tree_reader *r, const struct sandbox_call *call,
                           struct call_context context, struct sandbox_result *ret,
                           struct dc_err *err)
{
    struct sandboxed_tree *t = tree_of(r);

    dc_monitor_lock(&t->monitor);
    const int rc = run_call(t, call, context, err);
    *ret = t->got.result;
    dc_monitor_unlock(&t->monitor);
    return rc;
}

static int request_omitted_content(struct dc_tree_reader *r,
                                   char ret_left_out[DC_LEFT_OUT_SIZE], bool *ret_is_all,
                                   struct dc_err *err)
{
    const struct sandbox_call call = {.type = SANDBOX_FIND_REST};
    struct sandbox_result result;

    if (call_for_result(r, &call, (struct call_context){0}, &result, err) != 0)
        return -1;
    memcpy(ret_left_out, result.left_out, sizeof result.left_out);
    *ret_is_all = result.number != 0;
    return 0;
}

static int list_files(struct dc_tree_reader *r, const struct dc_export_cancel_hook *watch,
                      uint64_t *ret_size, char ret_left_out[DC_LEFT_OUT_SIZE],
                      struct dc_err *err)
{
    const struct sandbox_call call = {.type = SANDBOX_LIST};
    struct sandbox_result result;

    if (call_for_result(r, &call, (struct call_context){.watch = watch, .may_spill = true},
                        &result, err) != 0)
        return -1;
    /* No lock is needed, because other threads do not use the reader yet. */
    if (result.number == 0)
        return kill_for_protocol_error(tree_of(r), err);
    memcpy(ret_left_out, result.left_out, sizeof result.left_out);
    *ret_size = tree_of(r)->size = result.number;
    return 0;
}

static int pack_files(struct dc_tree_reader *r, const struct dc_export_cancel_hook *watch,
                      const struct dc_pack_out *out, char ret_left_out[DC_LEFT_OUT_SIZE],
                      struct dc_err *err)
{
    const struct sandbox_call call = {.type = SANDBOX_PACK};
    struct sandbox_result result;

    if (call_for_result(r, &call, (struct call_context){watch, out, true}, &result, err) != 0)
        return -1;
    memcpy(ret_left_out, result.left_out, sizeof result.left_out);
    return 0;
}

static int read_tar(struct dc_tree_reader *r, uint64_t off, void *to, size_t len,
                    struct dc_err *err)
{
    struct sandboxed_tree *t = tree_of(r);
    struct sandbox_call call = {.type = SANDBOX_READ};
    int rc = 0;

    dc_monitor_lock(&t->monitor);
    for (size_t done = 0; rc == 0 && done < len; done += call.len) {
        call.off = off + done;
        call.len = DC_MIN(len - done, sizeof t->window->pulled);
        rc = run_call(t, &call, (struct call_context){0}, err);
        if (rc == 0)
            memcpy((char *)to + done, t->window->pulled, call.len);
    }
    dc_monitor_unlock(&t->monitor);
    return rc;
}

static int read_file(struct dc_tree_reader *r, const char *path, uint64_t off, void *to,
                     size_t cap, struct dc_tree_file *ret, struct dc_err *err)
{
    struct sandboxed_tree *t = tree_of(r);
    const struct dc_tree_file *f = &t->got.result.file;
    struct sandbox_call call = {
        .type = SANDBOX_READ_FILE, .off = off, .len = DC_MIN(cap, sizeof t->window->pulled)};

    if ((size_t)snprintf(call.path, sizeof call.path, "%s", path) >= sizeof call.path)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the path is too long for a file in the volume");
    dc_monitor_lock(&t->monitor);
    int rc = run_call(t, &call, (struct call_context){0}, err);
    if (rc == 0 && f->len != DC_MIN(call.len, f->size - DC_MIN(off, f->size)))
        rc = kill_for_protocol_error(t, err);
    if (rc == 0)
        *ret = *f;
    if (rc == 0 && f->len > 0)
        memcpy(to, t->window->pulled, f->len);
    dc_monitor_unlock(&t->monitor);
    return rc;
}

static bool put_into_buffer(void *arg, const void *data, size_t len)
{
    return dc_buf_add(arg, data, len);
}

static int split_tar(struct dc_tree_reader *r, size_t max_blocks, struct dc_tree_cuts *ret,
                     struct dc_err *err)
{
    struct sandboxed_tree *t = tree_of(r);
    const struct sandbox_call call = {.type = SANDBOX_CUT, .len = max_blocks};
    dc_autobuf struct dc_buf starts = DC_BUF((max_blocks + 1) * sizeof *ret->starts);
    const struct dc_pack_out out = {put_into_buffer, &starts};
    struct dc_tree_cuts cuts = {0};

    dc_monitor_lock(&t->monitor);
    int rc = run_call(t, &call, (struct call_context){.out = &out}, err);
    if (rc == 0 && starts.len >= sizeof *cuts.starts) {
        cuts.blocks = starts.len / sizeof *cuts.starts - 1;
        cuts.starts = (void *)starts.data;
        cuts.block_pieces = t->got.result.number;
        rc = dc_tree_cuts_are_valid(&cuts, t->size) ? 0 : kill_for_protocol_error(t, err);
    }
    dc_monitor_unlock(&t->monitor);
    if (starts.failed) {
        dc_err_clear(err);
        return dc_fail(err, DC_NO_MEMORY, 0, "blocks of the files");
    }
    if (rc == 0 && cuts.starts)
        cuts.starts = (void *)dc_buf_steal(&starts);
    if (rc == 0)
        *ret = cuts;
    return rc;
}

/* --- Startup --- */

/*
 * The READY message can be trusted, because the child does not read the volume before the first
 * call.
 */
static int start_child(struct sandboxed_tree *t, const struct sandbox_job *job,
                       const char *program, struct dc_err *err)
{
    DC_AUTO(sandbox_job_done) struct sandbox_job packed = {0};
    char *bytes;
    size_t len;

    if (sandbox_job_pack(job, &bytes, &len, err) != 0 ||
        sandbox_job_unpack(bytes, len, &packed, err) != 0 ||
        sandbox_process_start(&t->process, program, &packed, -1, err) != 0 ||
        await_message(t, NULL, err) != 0)
        return -1;
    if (t->got.type != SANDBOX_READY)
        return kill_for_protocol_error(t, err);
    return sandbox_check_missing_features(job, t->got.number & SANDBOX_ALL_PARTS, err);
}

static int open_reader(const void *arg, const char *directory, struct dc_tree_reader **ret,
                       struct dc_err *err)
{
    static const struct dc_tree_reader_ops ops = {.find_omitted_content =
                                                      request_omitted_content,
                                                  .list = list_files,
                                                  .read = read_tar,
                                                  .cut = split_tar,
                                                  .read_file = read_file,
                                                  .pack = pack_files,
                                                  .check = check_reader,
                                                  .close = close_reader};
    const struct dc_sandbox_options *options = arg;
    const struct dc_tree_opener in_process = {.spill_dir = options->spill_dir};
    const struct sandbox_job job = {
        .kind = SANDBOX_READ_TREE,
        .spec = {.source.kind = DC_SOURCE_FILE, .target_path = directory},
        .required = sandbox_get_required_parts(options->mode),
        .debug = dc_log_threshold() == DC_LOG_DEBUG,
        .parent = getpid()};

    if (options->mode == DC_SANDBOXING_OFF)
        return dc_tree_reader_open(&in_process, directory, ret, err);
    struct sandboxed_tree *t = malloc(sizeof *t);
    if (!t)
        return dc_fail(err, DC_NO_MEMORY, 0, "read %s", directory);
    *t = (struct sandboxed_tree){.base.ops = &ops,
                                 .process = SANDBOX_NO_PROCESS,
                                 .spill_dir = options->spill_dir,
                                 .directory = {.root = -1, .cached_dir = -1}};
    dc_monitor_init(&t->monitor);
    if (tree_open(directory, &t->directory, err) == 0 &&
        start_child(t, &job, options->program, err) == 0) {
        t->directory.crosses_mounts = true;
        *ret = &t->base;
        return 0;
    }
    (void)tree_convert_to_source_error(err);
    close_reader(&t->base);
    return sandbox_check_in_process_fallback(&job, err) == 0
               ? dc_tree_reader_open(&in_process, directory, ret, err)
               : -1;
}

struct dc_tree_opener dc_sandbox_get_tree_opener(const struct dc_sandbox_options *options)
{
    return (struct dc_tree_opener){.open = open_reader, .arg = options};
}
