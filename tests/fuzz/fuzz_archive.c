// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_archive.c - tar and zip archives, unpacked for real: nothing may appear outside the target. The first byte chooses pieces and options. */
#include <poll.h>

#include "archive/untar_sink.h"
#include "base/num.h"
#include "files/unzip.h"
#include "fuzz/fuzz.h"
#include "fuzz/scratch_dir.h"

static void wait_for(struct dc_sink *k)
{
    struct pollfd p = {.fd = k->fd, .events = POLLIN};

    for (int tries = 0; poll(&p, 1, 1000) != 1; tries++) /* libFuzzer's alarm interrupts it */
        assert(tries < 20);
}

static int feed(struct dc_sink *k, const uint8_t *data, size_t size, size_t piece,
                struct dc_err *err)
{
    while (size > 0) {
        struct dc_span span = {.kind = DC_SPAN_DATA, .off = k->submitted};

        if (dc_sink_reap(k, err) != 0)
            return -1;
        if (!dc_sink_borrow(k, &span)) {
            wait_for(k);
            continue;
        }
        span.len = DC_MIN(size, span.cap);
        span.len = DC_MIN(span.len, piece);
        memcpy(span.buf, data, span.len);
        data += span.len;
        size -= span.len;
        if (dc_sink_put(k, &span, err) != 0)
            return -1;
    }
    dc_sink_end(k);
    return 0;
}

static void settle(struct dc_sink *k, struct dc_err *err)
{
    while (k->in_flight > 0) {
        wait_for(k);
        if (dc_sink_reap(k, err) != 0)
            return;
    }
    while (dc_sink_sync(k, err) == DC_SYNC_WAIT)
        wait_for(k);
}

/* Treats the archive as a layer of a container image. */
static int take_entry(void *arg, struct dc_layer_entry *e, struct dc_err *err)
{
    (void)arg;
    (void)err;
    assert(e->path[0] != '/' && (!e->link || e->link[0] != '/'));
    e->is_selected = strlen(e->path) % 8 != 7;
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const size_t pieces[] = {SIZE_MAX, 61, 511, 512};
    struct scratch_dir dir;
    unsigned choice = fuzz_choice(&data, &size);
    struct dc_archive_options options;
    struct dc_sink *k = NULL;
    struct dc_err err = {0};

    dc_archive_options_default(&options);
    options.slot_bytes = 4096;
    options.max_bytes = DC_MIB;
    options.max_entries = 100;
    options.owners = options.owners && (choice & 4);
    options.choose = choice & 8 ? take_entry : NULL;
    if (size >= 2 && memcmp(data, "PK", 2) == 0)
        options.unpack = dc_unzip_run;
    options.decoder_bytes = 16 << 20;
    scratch_dir_make(&dir);
    assert(dc_sink_archive_open(dir.path, &options, &k, &err) == 0);
    if (feed(k, data, size, pieces[choice % 4], &err) == 0)
        settle(k, &err);
    dc_sink_close(k);
    scratch_dir_remove(&dir);
    return 0;
}
