// SPDX-License-Identifier: Apache-2.0
/*
 * libdecant/fill.c - fill a file from a URL or a path, with progress: the engine in a program.
 *
 *     cc fill.c $(pkg-config --cflags --libs libdecant) -o fill
 *     ./fill https://example.org/disk.qcow2 vm.img
 */
#include <decant/decant.h>
#include <decant/fill.h>
#include <decant/loop.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

/* The result of the fill. It needs no lock, because callbacks run inside dc_loop_step(). */
struct outcome {
    bool ended;
    struct dc_err err;
};

static volatile sig_atomic_t asked_to_stop;

static void on_signal(int number)
{
    (void)number;
    asked_to_stop = 1;
}

static void show(void *arg, const struct dc_fill_progress *p)
{
    (void)arg;
    (void)fprintf(stderr, "%" PRIu64 " of %" PRIu64 " bytes read, %" PRIu64 " durable\n",
                  p->pulled, p->total, p->durable);
}

/* Records the result. The library frees the fill when this callback returns. */
static void done(void *arg, const struct dc_fill_progress *p, const struct dc_err *err)
{
    struct outcome *outcome = arg;

    outcome->ended = true;
    outcome->err = *err;
    if (err->kind == DC_OK)
        printf("%s image, %" PRIu64 " bytes, %s\n", p->format, p->image, p->digest);
}

static int fill(const char *source, const char *target, struct dc_loop *loop,
                struct dc_err *err)
{
    const struct dc_fill_spec spec = {
        .id = "example",
        .source = {.kind = strstr(source, "://") ? DC_SOURCE_HTTP : DC_SOURCE_FILE,
                   .url = source},
        .target = DC_TARGET_FILE,
        .target_path = target,
        .checksum = "sha256", /* Only compute it. "sha256:HEX" would also compare it. */
    };
    struct outcome outcome = {0};
    const struct dc_fill_events events = {.progress = show, .done = done, .arg = &outcome};
    bool cancelled = false;
    struct dc_fill *job;

    if (dc_fill_start(loop, &spec, &events, &job, err) != 0)
        return -1;
    while (!outcome.ended) {
        if (asked_to_stop && !cancelled) {
            dc_fill_cancel(job); /* Keep running the loop until done() is called. */
            cancelled = true;
        }
        if (dc_loop_step(loop, 200, err) != 0)
            return -1;
    }
    *err = outcome.err;
    return err->kind == DC_OK ? 0 : -1;
}

int main(int argc, char **argv)
{
    struct dc_err err = {0};
    struct dc_loop *loop;

    if (argc != 3) {
        (void)fprintf(stderr, "usage: fill URL|PATH FILE\n");
        return 2;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    if (dc_init(&err) != 0 || dc_loop_new(&loop, &err) != 0) {
        (void)fprintf(stderr, "fill: %s\n", err.msg);
        return 1;
    }
    (void)signal(SIGINT, on_signal);
    (void)signal(SIGTERM, on_signal);

    int rc = fill(argv[1], argv[2], loop, &err);
    if (rc != 0)
        (void)fprintf(stderr, "fill: %s: %s\n", dc_err_reason(err.kind), err.msg);
    dc_loop_free(loop);
    dc_exit();
    return rc == 0 ? 0 : 1;
}
