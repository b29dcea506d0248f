// SPDX-License-Identifier: Apache-2.0
/* pipeline/test_fill_zeroing.c - a link that expires while the target zeroes a large hole. */
#include "pipeline/fixture.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "lib/image.h"
#include "lib/qcow2_make.h"
#include "lib/skip.h"
#include "lib/test.h"

enum { BITS = 16, CLUSTERS = 1024, DATA_CLUSTERS = 64 };

static struct t_server *server;
static uint64_t expires_after; /* size of a single zeroing request at which the link expires */
static atomic_bool has_expired;

int __real_fallocate(int fd, int mode, off_t off, off_t len);
int __wrap_fallocate(int fd, int mode, off_t off, off_t len);

/* By the end of a long request, the server has closed idle connections and accepts no new ones. */
int __wrap_fallocate(int fd, int mode, off_t off, off_t len)
{
    if (server && (uint64_t)len > expires_after) {
        t_server_leave(server);
        has_expired = true;
    }
    if (server && (uint64_t)len > DC_MIB)
        t_server_go(server);
    return __real_fallocate(fd, mode, off, len);
}

static void copy_to_device(const struct t_reply *reply, const char *checksum, const char *disk,
                           size_t bytes)
{
    struct t_device device;
    struct t_fill t;

    server = NULL;
    if (!t_device_open(&device, bytes, 512))
        skip_without("a loop device");
    has_expired = false;
    server = t_server_start(reply, 1);
    const struct dc_fill_spec spec = {
        .source = {.kind = DC_SOURCE_HTTP, .url = t_server_url(server, "/disk")},
        .target = DC_TARGET_DEVICE,
        .target_path = device.path,
        .checksum = checksum,
        .engine = DC_ENGINE_THREADS,
        .connections = 1,
        .retry_max_ms = 1};
    t_fill_run(&t, &spec, DC_OK);
    t_server_stop(server);
    assert_true(t_same(device.path, disk, bytes, bytes));
    t_device_close(&device);
}

TEST(holes_are_zeroed_after_the_download)
{
    struct t_qcow2 q;

    t_qcow2_new(&q, T_QCOW2_VERSION_3, BITS, false, CLUSTERS << BITS);
    (void)t_qcow2_entry(&q, 0);
    for (unsigned i = 0; i < DATA_CLUSTERS; i++)
        t_qcow2_data(&q, CLUSTERS - 2 * DATA_CLUSTERS + i, t_qcow2_alloc(&q, 1), i);
    const struct t_reply reply = {.body = q.file,
                                  .len = q.len,
                                  .etag = "\"one\"",
                                  .headers = "Accept-Ranges: bytes\r\n",
                                  .fragment = 64 * DC_KIB,
                                  .pace_ms = 10};
    expires_after = 16 * DC_MIB;
    for (int i = 0; i < 2; i++) {
        copy_to_device(&reply, i ? "sha256" : NULL, q.volume, q.size);
        assert_true(has_expired);
    }
    t_qcow2_free(&q);
}

/* Zeroing it all at once would pause the download for long. The server waits for it to begin. */
TEST(raw_hole_is_zeroed_as_it_arrives)
{
    const size_t bytes = 80 * DC_MIB;
    char *disk = calloc(1, bytes);
    const struct t_reply reply = {.body = disk,
                                  .hold_after = 70 * DC_MIB,
                                  .len = bytes,
                                  .etag = "\"one\"",
                                  .headers = "Accept-Ranges: bytes\r\n"};

    memset(disk + bytes - DC_MIB, 1, DC_MIB);
    expires_after = UINT64_MAX;
    copy_to_device(&reply, NULL, disk, bytes);
    free(disk);
}
