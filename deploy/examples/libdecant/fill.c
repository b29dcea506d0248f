// SPDX-License-Identifier: Apache-2.0
/*
 * libdecant/fill.c - writes a disk image from a URL or a path to a file, and shows the progress.
 *
 *     cc fill.c $(pkg-config --cflags --libs libdecant) -o fill
 *     ./fill https://example.org/disk.qcow2 vm.img
 */
#include <decant/decant.h>
#include <decant/fill.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

static volatile sig_atomic_t asked_to_stop;

static void on_signal(int number)
{
    (void)number;
    asked_to_stop = 1;
}

/* Keeps the latest report in `arg`. Returning false cancels the fill. */
static bool show_progress(void *arg, const struct dc_fill_progress *p)
{
    *(struct dc_fill_progress *)arg = *p;
    (void)fprintf(stderr, "%" PRIu64 " of %" PRIu64 " bytes read\n", p->pulled, p->total);
    return !asked_to_stop;
}

int main(int argc, char **argv)
{
    struct dc_fill_progress last = {0};
    struct dc_err err = {0};

    if (argc != 3) {
        (void)fprintf(stderr, "usage: fill URL|PATH FILE\n");
        return 2;
    }
    const struct dc_fill_spec spec = {
        .source = {.kind = strstr(argv[1], "://") ? DC_SOURCE_HTTP : DC_SOURCE_FILE,
                   .url = argv[1]},
        .target = DC_TARGET_FILE,
        .target_path = argv[2],
        .checksum = "sha256", /* Only compute it. "sha256:HEX" would also compare it. */
    };

    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGINT, on_signal);
    (void)signal(SIGTERM, on_signal);
    if (dc_init(&err) != 0) {
        (void)fprintf(stderr, "fill: %s\n", err.msg);
        return 1;
    }
    const int rc = dc_fill_run(&spec, show_progress, &last, &err);
    if (rc == 0)
        printf("%s image, %" PRIu64 " bytes, %s\n", last.format, last.image, last.digest);
    else
        (void)fprintf(stderr, "fill: %s: %s\n", dc_err_reason(err.kind), err.msg);
    dc_exit();
    return rc == 0 ? 0 : 1;
}
