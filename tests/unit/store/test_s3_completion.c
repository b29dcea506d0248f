// SPDX-License-Identifier: Apache-2.0
/*
 * unit/store/test_s3_completion.c - a store that takes minutes to complete a multipart upload.
 * The test moves the clock.
 */
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "decant/loop.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "store/store.h"

#define PART_ETAG "\"0cc175b9c0f1b6a831c399e269772661\""
/* The MD5 of that part's MD5. */
#define OBJECT_ETAG "\"b6ff9a06b7e20bcb2858c5b8ff744aea-1\""
#define RESULT                                                                 \
    "<?xml version=\"1.0\"?><CompleteMultipartUploadResult><ETag>" OBJECT_ETAG \
    "</ETag></CompleteMultipartUploadResult>"

#define TEXT(text) .body = (text), .len = sizeof(text) - 1
#define ERROR(number, code, message)                                               \
    {                                                                              \
        .status = (number),                                                        \
        TEXT("<Error><Code>" code "</Code><Message>" message "</Message></Error>") \
    }
#define BUSY      ERROR(500, "InternalError", "This multipart completion is already in progress")
#define NO_UPLOAD ERROR(404, "NoSuchUpload", "")
#define STATUS(number)               \
    {                                \
        .status = (number), TEXT("") \
    }
#define OBJECT(tag)             \
    {                           \
        .etag = (tag), TEXT("") \
    }

static uint64_t skipped_s;

uint64_t __real_dc_clock_ns(void);
uint64_t __wrap_dc_clock_ns(void);
uint64_t __wrap_dc_clock_ms(void);
uint64_t __wrap_dc_backoff_random_ms(const struct dc_backoff *b, unsigned failures);

uint64_t __wrap_dc_clock_ns(void)
{
    return __real_dc_clock_ns() + skipped_s * 1000 * DC_NS_PER_MS;
}

uint64_t __wrap_dc_clock_ms(void)
{
    return __wrap_dc_clock_ns() / DC_NS_PER_MS;
}

/* Removes the pauses between requests. */
uint64_t __wrap_dc_backoff_random_ms(const struct dc_backoff *b, unsigned failures)
{
    (void)b, (void)failures;
    return 0;
}

static struct t_server *server;
static struct dc_store_access access_settings;
static struct dc_store_call call;
static struct dc_multipart upload;
static struct dc_source_spec spec;
static char *url;

static void start_completion(const struct t_reply *script, size_t n)
{
    struct dc_err err = {0};

    skipped_s = 0;
    server = t_server_start(script, n);
    url = dc_asprintf("s3+%s", t_server_url(server, "/bucket/object"));
    spec = (struct dc_source_spec){.kind = DC_SOURCE_HTTP, .url = url};
    access_settings = (struct dc_store_access){.spec = &spec};
    upload = (struct dc_multipart){.id = strdup("1")};
    call = (struct dc_store_call){
        .op = DC_STORE_COMPLETE, .name = "object", .upload = &upload, .part = 1};
    assert_int_equal(dc_multipart_set_part(&upload, 1, 1, PART_ETAG, "", &err), 0);
    assert_int_equal(dc_loop_new(&access_settings.loop, &err), 0);
    assert_int_equal(dc_store_open(&access_settings, &call.store, &err), 0);
    dc_store_start(&call);
}

static void step_loop(void)
{
    assert_int_equal(dc_loop_step(access_settings.loop, 1, &(struct dc_err){0}), 0);
}

static void run_until_finished(void)
{
    while (!call.finished)
        step_loop();
}

static void end_completion(void)
{
    dc_store_end(&call);
    dc_store_close(&call.store);
    dc_loop_free(access_settings.loop);
    dc_multipart_done(&upload);
    t_server_stop(server);
    free(url);
}

static void wait_silently(uint64_t seconds)
{
    while (t_server_requests(server) == 0)
        step_loop();
    for (const uint64_t end_s = skipped_s + seconds; skipped_s < end_s; skipped_s += 30)
        step_loop();
}

TEST(silence_is_awaited)
{
    static const struct t_reply late = {TEXT("  \n" RESULT), .hold_after = 1};

    start_completion(&late, 1);
    wait_silently(3000);
    t_server_go(server);
    run_until_finished();
    assert_int_equal(call.err.kind, DC_OK);
    assert_int_equal(t_server_requests(server), 1);
    end_completion();
}

TEST(endless_silence_times_out)
{
    static const struct t_reply script[] = {{TEXT(RESULT), .stall = true}, STATUS(404)};

    start_completion(script, DC_LEN(script));
    while (t_server_requests(server) < 2 && !call.finished)
        wait_silently(30);
    assert_true(skipped_s >= 3600);
    run_until_finished();
    assert_int_equal(call.err.kind, DC_TIMEOUT);
    end_completion();
}

/* Five minutes pass for each byte, so the response takes many hours. */
TEST(any_byte_is_progress)
{
    static const struct t_reply slow = {TEXT(RESULT), .fragment = 1, .pace_ms = 1};

    start_completion(&slow, 1);
    for (uint64_t sent = 0; !call.finished; step_loop()) {
        const uint64_t now = t_server_sent(server);

        skipped_s += now > sent && now > 100 ? 300 : 0;
        sent = now;
    }
    assert_int_equal(call.err.kind, DC_OK);
    assert_int_equal(t_server_requests(server), 1);
    end_completion();
}

TEST(lost_response_is_followed_up)
{
    static const struct {
        const char *name;
        struct t_reply script[7]; /* Responses to POST and HEAD alternate. */
        size_t requests;
        enum dc_err_kind kind;
        const char *says;
    } rows[] = {
        {"a proxy gives up",
         {STATUS(504), STATUS(404), BUSY, OBJECT(OBJECT_ETAG)},
         4,
         DC_OK,
         ""},
        {"the connection is cut",
         {{TEXT(RESULT), .cut = true, .cut_after = 9}, OBJECT(OBJECT_ETAG)},
         2,
         DC_OK,
         ""},
        {"an earlier push is completing it",
         {BUSY, OBJECT("\"old\""), NO_UPLOAD, OBJECT(OBJECT_ETAG)},
         4,
         DC_OK,
         ""},
        {"the object appears late",
         {STATUS(524), STATUS(404), NO_UPLOAD, STATUS(404), NO_UPLOAD, OBJECT(OBJECT_ETAG)},
         6,
         DC_OK,
         ""},
        {"the credentials cannot read", {BUSY, STATUS(403), {TEXT(RESULT)}}, 3, DC_OK, ""},
        {"another object is there",
         {STATUS(502), STATUS(404), NO_UPLOAD, OBJECT("\"other\"")},
         4,
         DC_CHANGED,
         "another client"},
        {"the store is down", {STATUS(502), STATUS(502)}, 2, DC_REMOTE, "502"},
        {"the store fails", {ERROR(500, "InternalError", "")}, 1, DC_REMOTE, "InternalError"},
        {"a part is wrong",
         {STATUS(504), STATUS(404), ERROR(400, "InvalidPart", "")},
         3,
         DC_BAD_INPUT,
         "InvalidPart"},
        {"the upload was aborted", {NO_UPLOAD}, 1, DC_NOT_FOUND, "NoSuchUpload"},
        {"the list is too long", {ERROR(416, "InvalidRange", "")}, 1, DC_BAD_INPUT, "too long"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        start_completion(rows[i].script, rows[i].requests);
        run_until_finished();
        if (call.err.kind != rows[i].kind || !strstr(call.err.msg, rows[i].says) ||
            t_server_requests(server) != rows[i].requests)
            fail_msg("%s: %zu requests: %s", rows[i].name, t_server_requests(server),
                     call.err.msg);
        assert_true(rows[i].kind != DC_OK || dc_etag_is_same(call.object.etag, OBJECT_ETAG));
        end_completion();
    }
}
