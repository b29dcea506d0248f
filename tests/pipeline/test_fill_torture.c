// SPDX-License-Identifier: Apache-2.0
/*
 * Fails each allocation of a fill in turn. The fill must report that or succeed, and leak
 * nothing.
 */
#include "pipeline/fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/fault.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "lib/tool.h"

#define BYTES (256 * 1024 + 512)

struct scene {
    struct t_place *place;
    char raw[128], file[128], journal[128], unpacked[128];
};

static int scene_open(void **state)
{
    struct scene *s = calloc(1, sizeof *s);
    void *place = NULL;

    assert_int_equal(t_place_open(&place), 0);
    s->place = place;
    snprintf(s->raw, sizeof s->raw, "%s/raw", s->place->dir);
    snprintf(s->file, sizeof s->file, "%s/source", s->place->dir);
    snprintf(s->journal, sizeof s->journal, "%s/journal", s->place->dir);
    snprintf(s->unpacked, sizeof s->unpacked, "%s/unpacked", s->place->dir);
    t_write_file(s->raw, s->place->image, BYTES);
    assert_int_equal(mkdir(s->unpacked, 0700), 0);
    *state = s;
    return 0;
}

static int scene_close(void **state)
{
    struct scene *s = *state;
    void *place = s->place;
    char path[160];

    snprintf(path, sizeof path, "%s/raw", s->unpacked);
    unlink(path);
    rmdir(s->unpacked);
    unlink(s->raw);
    unlink(s->file);
    unlink(s->journal);
    t_place_close(&place);
    free(s);
    return 0;
}

/* Serves s->file. The caller verifies the target in `spec`. */
static void torture(const struct scene *s, bool ranges, const struct dc_fill_spec *like)
{
    size_t len = 0;
    char *body = t_read_file(s->file, &len);
    const struct t_reply reply = {.body = body,
                                  .len = len,
                                  .etag = "\"one\"",
                                  .headers = ranges ? "Accept-Ranges: bytes\r\n" : NULL,
                                  .ignore_range = !ranges};
    struct t_server *web = t_server_start(&reply, 1);
    bool fired = true;

    for (long nth = 0; fired; nth++) {
        struct dc_fill_spec spec = *like;
        struct t_fill t = {0};
        struct dc_err err = {0};

        assert_true(nth < 2000);
        unlink(s->journal);
        spec.source =
            (struct dc_source_spec){.kind = DC_SOURCE_HTTP, .url = t_server_url(web, "/x")};
        t_fault_arm(nth);
        int rc = t_fill_try(&t, &spec, &err);
        fired = t_fault_disarm();
        if (rc == 0)
            err = t.err;
        if (fired && err.kind == DC_OK)
            continue; /* the fill has recovered from the failed allocation */
        if (err.kind != (fired ? DC_NO_MEMORY : DC_OK))
            print_message("allocation %ld: %s: %s\n", nth, dc_err_name(err.kind), err.msg);
        assert_int_equal(err.kind, fired ? DC_NO_MEMORY : DC_OK);
    }
    t_server_stop(web);
    free(body);
}

TEST_WITH(packed_qcow2_with_all_that_can_be_asked, scene_open, scene_close)
{
    const struct scene *s = *state;
    const struct dc_fill_spec spec = {.target = DC_TARGET_FILE,
                                      .target_path = s->place->path,
                                      .journal_path = s->journal,
                                      .checksum = "sha256",
                                      .verify = true,
                                      .preallocate = true};
    char command[512];

    snprintf(command, sizeof command, "qemu-img convert -c -f raw -O qcow2 %s %s", s->raw,
             s->file);
    if (t_run(command) != 0)
        skip_without("qemu-img");
    torture(s, true, &spec);
    assert_true(t_same(s->place->path, s->place->image, BYTES, BYTES));
}

TEST_WITH(qcow2_by_range_and_as_a_stream, scene_open, scene_close)
{
    const struct scene *s = *state;
    const struct dc_fill_spec spec = {
        .target = DC_TARGET_FILE, .target_path = s->place->path, .engine = DC_ENGINE_THREADS};
    char command[512];

    snprintf(command, sizeof command, "qemu-img convert -f raw -O qcow2 %s %s", s->raw,
             s->file);
    if (t_run(command) != 0)
        skip_without("qemu-img");
    for (int ranges = 0; ranges < 2; ranges++) {
        torture(s, ranges, &spec);
        assert_true(t_same(s->place->path, s->place->image, BYTES, BYTES));
    }
}

TEST_WITH(archive_is_unpacked_despite_faults, scene_open, scene_close)
{
    const struct scene *s = *state;
    const struct dc_fill_spec spec = {.target = DC_TARGET_DIRECTORY,
                                      .target_path = s->unpacked};
    char command[512];

    snprintf(command, sizeof command, "tar -czf %s -C %s raw", s->file, s->place->dir);
    assert_int_equal(t_run(command), 0);
    torture(s, false, &spec);
    snprintf(command, sizeof command, "%s/raw", s->unpacked);
    assert_true(t_same(command, s->place->image, BYTES, BYTES));
}
