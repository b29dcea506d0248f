// SPDX-License-Identifier: Apache-2.0
/* pipeline/test_fill_mirrors.c - downloads from several mirrors, each with its own ETags. */
#include "pipeline/fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/time/clock.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "lib/tool.h"
#include "pipeline/share_fixture.h"

#define BYTES (12 * DC_MIB)
#define CUT   (5 * DC_MIB)
#define DATE  "Mon, 01 Jan 2024 00:00:00 GMT"
#define LATER "Mon, 01 Jan 2024 00:01:00 GMT"
enum { MIRRORS = 4 };

static char *image, *other; /* `other` differs from `image` after CUT */

static int images_make(void **state)
{
    (void)state;
    image = t_image_new(BYTES, true);
    other = malloc(BYTES);
    assert_non_null(other);
    memcpy(other, image, BYTES);
    other[CUT + DC_MIB]++;
    other[BYTES - 1]++;
    return 0;
}

static int images_free(void **state)
{
    (void)state;
    free(image);
    free(other);
    return 0;
}

static void digest_of(const void *data, size_t len, char ret[DC_DIGEST_TEXT])
{
    struct dc_digest *d = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_digest_new("sha256", &d, &err), 0);
    assert_int_equal(dc_digest_add(d, data, len, &err), 0);
    assert_int_equal(dc_digest_finish(d, ret, &err), 0);
    dc_digest_free(d);
}

/* The first mirror drops the connection. Each has a different ETag. */
static void mirrors_of(const void *body, size_t len, bool dated, struct t_reply ret[MIRRORS])
{
    static const char *const tags[MIRRORS] = {"\"1\"", "\"2\"", "\"3\"", "\"4\""};

    for (int i = 0; i < MIRRORS; i++)
        ret[i] = (struct t_reply){.body = body,
                                  .len = len,
                                  .etag = tags[i],
                                  .last_modified = dated ? DATE : NULL,
                                  .date = LATER,
                                  .headers = "Accept-Ranges: bytes\r\n"};
    ret[0].cut = true;
    ret[0].cut_after = len / 3;
}

static struct dc_fill_spec spec_of(const struct t_place *p, struct t_server *web)
{
    return (struct dc_fill_spec){
        .id = "test",
        .source = {.kind = DC_SOURCE_HTTP, .url = t_server_url(web, "/disk.img")},
        .target = DC_TARGET_FILE,
        .target_path = p->path,
        .retry_max_ms = 1};
}

static char *make_qcow2(const struct t_place *p, const char *options, size_t *ret_len)
{
    char raw[128], qcow2[128], command[512];

    snprintf(raw, sizeof raw, "%s/raw", p->dir);
    snprintf(qcow2, sizeof qcow2, "%s/qcow2", p->dir);
    t_write_file(raw, image, BYTES);
    snprintf(command, sizeof command, "qemu-img convert -f raw -O qcow2 %s %s %s", options, raw,
             qcow2);
    char *file = t_run(command) == 0 ? t_read_file(qcow2, ret_len) : NULL;
    unlink(raw);
    unlink(qcow2);
    return file;
}

/*
 * With a checksum, the received data is kept. An equal date is not enough, because the new ETag
 * may belong to a new version.
 */
static void all_mirrors_make_one_file(const struct t_place *p, const void *body, size_t len)
{
    char want[DC_DIGEST_TEXT];

    digest_of(body, len, want);
    for (int i = 0; i < 4; i++) {
        bool dated = i % 2, checked = i / 2;
        struct t_reply script[MIRRORS];

        mirrors_of(body, len, dated, script);
        struct t_server *web = t_server_start(script, MIRRORS);
        struct dc_fill_spec spec = spec_of(p, web);
        struct t_fill t;

        spec.checksum = checked ? want : NULL;
        t_fill_run(&t, &spec, DC_OK);
        assert_true(t_same(p->path, image, BYTES, BYTES));
        const char *last = t_server_request(web, t_server_requests(web) - 1);
        assert_true(body != image || (strstr(last, "\nRange: ") != NULL) == checked);
        t_server_stop(web);
    }
}

TEST_WITH(a_download_resumes_from_another_mirror, t_place_open, t_place_close)
{
    static const char *const options[] = {"", "-c"};
    const struct t_place *p = *state;

    all_mirrors_make_one_file(p, image, BYTES);
    for (size_t i = 0; i < DC_LEN(options); i++) {
        size_t len = 0;
        char *file = make_qcow2(p, options[i], &len);

        if (!file)
            skip_without("qemu-img");
        all_mirrors_make_one_file(p, file, len);
        free(file);
    }
}

/*
 * The second mirror has a different file of the same size, so the whole file is requested from
 * the third.
 */
TEST_WITH(a_checksum_detects_data_from_differing_mirrors, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    char want[DC_DIGEST_TEXT];
    struct t_reply script[MIRRORS];
    struct t_fill t;

    digest_of(image, BYTES, want);
    mirrors_of(image, BYTES, false, script);
    script[1].body = script[2].body =
        other; /* the rest is requested twice, the second time with this mirror's ETag */
    struct t_server *web = t_server_start(script, MIRRORS);
    struct dc_fill_spec spec = spec_of(p, web);
    spec.checksum = want;
    t_fill_run(&t, &spec, DC_OK);
    assert_true(t_same(p->path, image, BYTES, BYTES));
    assert_string_equal(t.progress.digest, want);
    t_server_stop(web);
}

/* After a change of mirror, the journal belongs to no version, so the next run ignores it. */
TEST_WITH(after_a_move_a_restart_begins_anew, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    uint64_t end = dc_clock_ns() + 20 * DC_NS_PER_S;
    struct t_reply script[MIRRORS];
    char journal[96];
    struct t_fill t;

    mirrors_of(image, BYTES, false, script);
    script[0].cut_after = CUT;
    script[1].body = script[2].body = other;
    script[2].stall = true;
    script[2].stall_after = BYTES - DC_MIB;
    script[3].etag = script[0].etag;
    struct t_server *web = t_server_start(script, MIRRORS);
    struct dc_fill_spec spec = spec_of(p, web);
    snprintf(journal, sizeof journal, "%s/journal", p->dir);
    spec.journal_path = journal;
    t_fill_start(&t, &spec);
    while (!t.ended && t.progress.durable < CUT + 2 * DC_MIB && dc_clock_ns() < end)
        t_fill_turn(&t, 100);
    assert_true(t.progress.durable >= CUT + 2 * DC_MIB);
    dc_fill_cancel(t.fill);
    t_fill_wait(&t);
    assert_true(t.progress.resumable);
    t_fill_run(&t, &spec, DC_OK);
    assert_int_equal(t.progress.resumed, 0);
    assert_true(t_same(p->path, image, BYTES, BYTES));
    t_server_stop(web);
}

TEST(a_shared_download_resumes_from_another_mirror)
{
    enum { MEMBERS = 3 };
    char want[DC_DIGEST_TEXT];

    digest_of(image, BYTES, want);
    for (int i = 0; i < 2; i++) {
        struct t_reply script[MIRRORS];
        struct t_share s;

        mirrors_of(image, BYTES, false, script);
        t_share_open(&s, script, MIRRORS);
        for (unsigned m = 0; m < MEMBERS; m++) {
            s.member[m].spec.checksum = i ? want : NULL;
            t_share_start(&s, m);
        }
        t_share_wait(&s);
        t_share_check_all(&s, MEMBERS, image, BYTES);
        t_share_close(&s);
    }
}

int main(void)
{
    return t_run_tests(images_make, images_free);
}
