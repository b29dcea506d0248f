// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/child_tree.c - runs the parent's tree reader calls in the sandbox and returns their
 * results.
 */
#include "sandbox/child_tree.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "export/tree_reader.h"
#include "sandbox/child_broker.h"

struct tree_server {
    struct dc_tree_reader *reader;
    struct sandbox_shared_buffer *window;
    size_t held; /* Bytes of pending output in the shared buffer. */
};

/* Hands the buffered output to the parent, which kills the child if it wants no more. */
static void flush_output(struct tree_server *s)
{
    const struct sandbox_message m = {.type = SANDBOX_OUTPUT, .number = (uint32_t)s->held};
    struct sandbox_response answer;

    s->held = 0;
    (void)sandbox_ask_parent(&m, &answer);
}

static bool put_output(void *arg, const void *data, size_t len)
{
    struct tree_server *s = arg;

    for (size_t done = 0, n; done < len; done += n) {
        n = DC_MIN(len - done, sizeof s->window->pulled - s->held);
        memcpy(s->window->pulled + s->held, (const char *)data + done, n);
        s->held += n;
        if (s->held == sizeof s->window->pulled)
            flush_output(s);
    }
    return true;
}

/* Always false: the parent cancels by killing the child. */
static bool is_stopped(void *arg, struct dc_err *err)
{
    (void)arg, (void)err;
    return false;
}

static void send_listed_files(void *arg, uint64_t files)
{
    (void)arg;
    sandbox_notify_parent(
        &(struct sandbox_message){.type = SANDBOX_ALIVE, .listed_files = files});
}

static int send_block_offsets(struct tree_server *s, size_t max_blocks,
                              struct sandbox_result *ret, struct dc_err *err)
{
    struct dc_tree_cuts cuts;

    if (s->reader->ops->cut(s->reader, max_blocks, &cuts, err) != 0)
        return -1;
    if (cuts.blocks > 0)
        (void)put_output(s, cuts.starts, (cuts.blocks + 1) * sizeof *cuts.starts);
    ret->number = cuts.block_pieces;
    dc_tree_cuts_done(&cuts);
    return 0;
}

/* Runs one call and stores any error in `err`. */
static void run_call(struct tree_server *s, const struct sandbox_call *call,
                     struct sandbox_result *ret, struct dc_err *err)
{
    const struct dc_export_cancel_hook watch = {.stopped = is_stopped,
                                                .on_listed = send_listed_files};
    struct dc_tree_reader *r = s->reader;
    bool is_all = false;

    switch (call->type) {
    case SANDBOX_FIND_REST:
        (void)r->ops->find_omitted_content(r, ret->left_out, &is_all, err);
        ret->number = is_all;
        break;
    case SANDBOX_LIST:
        (void)r->ops->list(r, &watch, &ret->number, ret->left_out, err);
        break;
    case SANDBOX_READ:
        (void)r->ops->read(r, call->off, s->window->pulled, call->len, err);
        break;
    case SANDBOX_CUT:
        (void)send_block_offsets(s, call->len, ret, err);
        break;
    case SANDBOX_READ_FILE:
        (void)r->ops->read_file(r, call->path, call->off, s->window->pulled, call->len,
                                &ret->file, err);
        break;
    case SANDBOX_PACK:
        (void)r->ops->pack(r, &watch, &(struct dc_pack_out){put_output, s}, ret->left_out, err);
        break;
    }
    if (s->held > 0)
        flush_output(s);
}

void sandbox_serve_tree(const struct dc_err *failed)
{
    struct dc_err lasting = *failed;
    struct tree_server s = {0};
    struct sandbox_call call;
    int fd;

    if (lasting.kind == DC_OK)
        (void)dc_tree_reader_open(NULL, ".", &s.reader, &lasting);
    while (sandbox_receive(SANDBOX_FD_COMMANDS, &call, sizeof call, &fd) == sizeof call) {
        struct sandbox_message m = {.type = SANDBOX_RESULT};
        struct dc_err err = lasting;

        s.window = sandbox_get_shared_buffer();
        if (!s.window)
            (void)dc_fail(&err, DC_NO_MEMORY, 0, "memory for the files that are read");
        else if (s.reader)
            run_call(&s, &call, &m.result, &err);
        sandbox_error_pack(&err, &m.result.error);
        sandbox_notify_parent(&m);
    }
    _exit(EXIT_SUCCESS);
}
