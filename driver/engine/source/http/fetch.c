// SPDX-License-Identifier: Apache-2.0
/* source/http/fetch.c - the requests, retries and recovery of an HTTP source. See http.c. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/text/pasted_key.h"
#include "base/time/clock.h"
#include "decant/log.h"
#include "net/retrying_call.h"
#include "net/signed_url.h"
#include "source/http/bucket_object.h"
#include "source/http/http_source.h"
#include "source/http/parallel_ranges.h"
#include "source/http/recovery.h"
#include "source/http/response.h"

/* --- Download state --- */

enum {
    /* Cap on the failure count, and thus the backoff, while other connections make progress. */
    BUSY_SERVER_TRIES = 3,
    /* How long to prefer the standby response after a rejected range request. */
    REFUSED_S = 15,
    /* A probe waits longer for the range test, which warms a caching proxy for the fill. */
    PROBE_TEST_S = 20,
    /*
     * Stall timeout for reading image tables while the first response is still available as a
     * fallback.
     */
    TABLE_STALL_S = 5,
    MAX_HEADER_TIMEOUTS = 2,
};
/* Reading through a gap of this size is cheaper than a new request. */
#define READ_THROUGH (128 * DC_KIB)
/* Smaller files skip the range test, since a caching proxy fetches them quickly. */
#define RANGE_TEST_MIN_BYTES (16 * DC_MIB)

bool source_http_can_rewind(const struct source_http *s)
{
    return s->head_cache.len > 0 && http_standby_covers(s, s->head_cache.len, UINT64_MAX);
}

/*
 * Returns true if the image's tables are being read and the whole first response is still
 * available.
 */
static bool can_start_over(const struct source_http *s)
{
    return !source_http_reads_forward(s) && source_http_can_rewind(s);
}

/* Returns true if this source or an earlier attempt has seen the file. */
static bool has_existed(const struct source_http *s)
{
    return s->src.has_info || s->expected[0];
}

/* Returns true if a URL that has worked is rejected after the expiry that it specifies. */
static bool has_signature_expired(const struct source_http *s, const struct dc_err *err)
{
    const int status = dc_err_http_status(err);
    const int64_t at_s = dc_url_get_expiry(s->spec.spec.url).at_s;

    return (status == 400 || status == 401 || status == 403) && has_existed(s) &&
           !s->spec.spec.single_request && at_s > 0 && at_s <= dc_clock_wall_ms() / 1000;
}

static void http_fail(struct source_http *s, const struct dc_err *err)
{
    /* A server that sends Retry-After would reject a plain GET too. */
    if (s->ranged && s->response.retry_after_s == 0) {
        source_http_set_range_outcome(s, DC_RANGES_FAILED);
        s->src.failed_at_range = err->kind != DC_NOT_FOUND && dc_err_http_status(err) != 401;
    }
    source_http_enter(s, HTTP_FAILED);
    s->err = *err;
    if (has_signature_expired(s, err)) {
        /*
         * As a temporary error, this keeps the progress of an import until its URL is edited.
         */
        (void)dc_err_set_remedy(&s->err, DC_REMEDY_RETRY);
        (void)dc_err_set_problem(&s->err, DC_PROBLEM_NONE);
        dc_err_append(&s->err, ". The URL has expired; replace it with a newly signed one");
    } else if (dc_err_http_status(err) == 403 && has_existed(s) && !s->object &&
               !s->options.registry && !s->spec.spec.single_request) {
        (void)dc_err_set_problem(&s->err, DC_PROBLEM_NONE);
        dc_err_append(&s->err, ". The URL worked before, so it may have expired; a one-time "
                               "link needs singleRequest (Import) or --single-request");
    }
    source_http_wake(s);
}

static void fail_for_plain_get(struct source_http *s)
{
    struct dc_err err = {0};

    (void)dc_fail(&err, DC_REMOTE, 0, "%s refuses range requests, or is slow to answer them",
                  s->name);
    source_http_set_range_outcome(s, DC_RANGES_FAILED);
    http_fail(s, &err);
}

/* --- Retries --- */

void source_http_on_retry_timer(struct dc_loop_timer *t)
{
    struct source_http *s = dc_container_of(t, struct source_http, retry);
    struct dc_err err = {0};

    if (s->state == HTTP_TESTING && s->range_test.state == RANGE_TEST_RUNNING) {
        if (!source_http_fall_back(s))
            fail_for_plain_get(s);
    } else if (source_http_fetch(s, &err) != 0) {
        http_fail(s, &err);
    }
    source_http_wake(s);
}

/*
 * Caps the failure count while other connections make progress, so that this one keeps
 * retrying.
 */
static void check_other_connections(struct source_http *s)
{
    uint64_t others = dc_http_received(s->http) - s->taken;

    if (others > s->others_received)
        s->tries = DC_MIN(s->tries, (unsigned)BUSY_SERVER_TRIES);
    s->others_received = others;
}

static void schedule_retry(struct source_http *s, unsigned attempt, const struct dc_err *why)
{
    uint64_t ms = dc_retry_wait_ms(&s->options.backoff, attempt, s->response.retry_after_s);

    dc_retry_describe("the source", ms, why, s->src.wait_reason, sizeof s->src.wait_reason);
    dc_loop_timer_arm(s->loop, &s->retry, ms);
    source_http_enter(s, HTTP_WAITING);
    s->tries++;
    s->src.retries++;
}

static void retry_immediately(struct source_http *s)
{
    struct dc_err err = {0};

    if (source_http_fetch(s, &err) != 0)
        http_fail(s, &err);
}

/*
 * Returns true if the download may continue despite a changed validator, because a checksum or
 * content comparison will detect a different file.
 */
static bool can_switch_mirror(const struct source_http *s)
{
    return s->src.has_info && s->can_resume && !s->src.switched_mirror &&
           (s->src.on_etag_change == DC_ETAG_CHANGE_CONTINUE ||
            (s->src.on_etag_change == DC_ETAG_CHANGE_COMPARE && s->from == 0));
}

/* Returns how much finished work would be downloaded again without range requests. */
static uint64_t count_repeated_bytes(const struct source_http *s)
{
    if (!source_http_reads_forward(s))
        return s->src.resumed_bytes;
    return http_standby_covers(s, s->got, s->got) ? s->got - s->standby.current.at : s->got;
}

static struct http_failure describe_failure(const struct source_http *s,
                                            const struct dc_err *err, bool is_rejected)
{
    struct http_failure f = {
        .kind = err->kind,
        .status = dc_err_http_status(err),
        .retry_after_s = s->response.retry_after_s,
        .tries = s->tries,
        .max_tries = s->options.max_tries,
        .is_persistent = err->sys == DC_HTTP_PERSISTENT_ERROR,
        .has_existed = has_existed(s),
        .is_probe = s->options.head_bytes > 0,
        .is_last_resort =
            (s->options.ranges == DC_RANGES_TO_RESUME || s->options.requests_size) &&
            !s->src.has_info,
        .can_continue = s->can_resume || s->from == 0 || s->got == s->from,
        .can_switch_mirror = can_switch_mirror(s),
        .can_restart = s->ranged && s->can_resume && s->from == 0 &&
                       s->src.on_etag_change == DC_ETAG_CHANGE_COMPARE,
        .has_standby =
            can_start_over(s) || http_standby_covers(s, s->got, source_http_range_end(s)),
        .repeated_bytes = count_repeated_bytes(s)};

    if (!is_rejected)
        return f;
    f.validator_differs = s->response.validator_differs;
    f.has_challenge = s->auth.challenge != NULL;
    f.link_is_stale = s->response.link_is_stale;
    f.may_be_busy = err->kind == DC_DENIED && (s->others_received > 0 || s->src.has_info) &&
                    !s->object && !s->options.denial_is_final;
    /* Servers behind a load balancer may report different dates. */
    f.may_have_mirrors =
        s->response.redirected ||
        (err->kind == DC_CHANGED && !s->src.has_info && !s->object && s->options.outcome);
    return f;
}

/* Adds the reason why a temporary error is not retried. */
static void explain_failure(const struct source_http *s, const struct http_failure *f,
                            struct dc_err *err)
{
    char at[DC_RFC3339_SIZE];

    if (f->kind != DC_REMOTE && f->kind != DC_TIMEOUT && !f->may_be_busy)
        return;
    if (f->retry_after_s > DC_RETRY_AFTER_MAX_S)
        (void)dc_wrap(err, "the server asks not to be retried before %s",
                      source_http_format_time(f->retry_after_s * 1000ull, at));
    else if (f->tries > 0)
        (void)dc_wrap(err, "gave up after %u tries", f->tries + 1);
    else if (!f->can_continue)
        (void)dc_wrap(err,
                      "the download was interrupted at byte %" PRIu64
                      " and cannot be resumed, because the server provides neither a strong "
                      "ETag nor a reliable Last-Modified header",
                      s->got);
}

/* Handles any error of the main request. `is_rejected` is set if its response caused `err`. */
static void recover_download(struct source_http *s, struct dc_err *err, bool is_rejected)
{
    /* Progress resets the count, because some proxies cut off every response after a while. */
    if (s->got > s->response.from)
        s->tries = 0;
    struct http_failure failure = describe_failure(s, err, is_rejected);

    if (http_choose_recovery(&failure) == HTTP_RECOVERY_RENEW_CREDENTIALS)
        failure.has_challenge = dc_blob_auth_renew(&s->auth);
    switch (http_choose_recovery(&failure)) {
    case HTTP_RECOVERY_FAIL:
        explain_failure(s, &failure, err);
        http_fail(s, err);
        break;
    case HTTP_RECOVERY_RETRY:
        schedule_retry(s, s->tries, err);
        break;
    case HTTP_RECOVERY_NEXT_MIRROR:
        schedule_retry(s, 0, err);
        break;
    case HTTP_RECOVERY_RENEW_CREDENTIALS:
        source_http_enter(s, HTTP_REQUESTING); /* on_prepared() will send the request. */
        break;
    case HTTP_RECOVERY_NEW_LINK:
        http_range_test_cancel(s); /* The new link may not allow other ranges. */
        s->src.retries++;
        retry_immediately(s); /* During a delay, another connection could cache its own link. */
        break;
    case HTTP_RECOVERY_SWITCH_MIRROR:
        s->src.switched_mirror = true;
        s->can_resume = s->src.on_etag_change == DC_ETAG_CHANGE_CONTINUE;
        s->src.retries++;
        retry_immediately(s);
        break;
    case HTTP_RECOVERY_STANDBY:
        (void)source_http_fall_back(s);
        break;
    case HTTP_RECOVERY_PLAIN_GET:
        s->can_resume = false;
        schedule_retry(s, 0, err);
        break;
    }
}

/* --- Response callbacks --- */

/*
 * Returns true if the download must restart at byte 0 and compare content, because no validator
 * can show that the file is unchanged.
 */
static bool must_restart(const struct source_http *s)
{
    return s->src.has_info && !s->can_resume && s->from == 0 && s->got > 0;
}

/*
 * Returns true if the request uses If-Range or If-Match. Before the first response, that needs
 * an ETag, because an expected date may be a weak validator.
 */
static bool is_conditional_request(const struct source_http *s)
{
    return s->ranged && !s->src.switched_mirror &&
           (s->src.has_info ? s->can_resume && !s->src.has_weak_version
                            : s->expected[0] == '"');
}

/*
 * Returns true if the response has the right size but a different ETag or date, which can mean
 * another mirror or a new version.
 */
static bool differs_only_in_validator(const struct source_http *s,
                                      const struct dc_http_head *head)
{
    return s->err.kind == DC_CHANGED && s->total > 0 &&
           http_response_get_version(head).bytes == s->total;
}

static const char *wanted_version(const struct source_http *s)
{
    return s->src.switched_mirror ? ""
           : s->restarted         ? s->expected
                                  : source_http_get_validators(s);
}

static bool may_seek(const struct source_http *s)
{
    return s->options.ranges == DC_RANGES_TRUSTED || s->options.ranges == DC_RANGES_TESTED;
}

static void record_file_info(struct source_http *s, const struct dc_http_head *head,
                             const char *expected)
{
    const struct dc_version version = http_response_get_version(head);

    dc_version_print(&version, s->src.validators);
    /* Objects in a bucket have no mirrors, so always prefer their ETag. */
    http_response_get_info(head, s->object ? "\"" : expected, &s->src.info);
    if (s->object)
        (void)snprintf(s->src.info.digest, sizeof s->src.info.digest, "%s", s->object->digest);
    s->src.has_info = true;
    s->src.has_mirror_etag = head->redirected && s->src.info.validator[0] == '"';
    s->src.has_weak_version = !http_has_strong_validator(head);
    s->can_resume = (!s->src.has_weak_version || s->options.is_immutable) &&
                    s->options.ranges != DC_RANGES_NEVER;
    http_standby_inspect_server(s, head);
    http_response_get_content_id(head, s->object != NULL, s->src.version);
    s->total = DC_MAX(s->total, s->src.info.served_bytes);
    const bool has_ranges = s->can_resume && head->accept_ranges;
    s->src.info.seekable = has_ranges && s->total > 0 && may_seek(s);
    s->src.needs_size_to_seek = has_ranges && s->total == 0;
}

static bool on_head(void *arg, const struct dc_http_head *head)
{
    struct source_http *s = arg;
    const struct http_expectation wish = {.name = s->name,
                                          .from = s->from,
                                          .to = s->to,
                                          .got = s->got,
                                          .ranged = s->ranged,
                                          .conditional = is_conditional_request(s),
                                          .accepts_whole_file = s->options.accepts_whole_file,
                                          .only_head = s->options.only_head,
                                          .any_encoding = s->options.any_encoding,
                                          .total = s->total,
                                          .validator = wanted_version(s)};

    dc_blob_auth_handle_headers(&s->auth, head);
    s->response.retry_after_s = head->retry_after_s;
    s->response.redirected = head->redirected;
    s->response.link_is_stale = http_is_stale_link(head);
    const int rc = http_response_check(head, &wish, &s->response.skip, &s->err);
    if (s->object && s->options.total_bytes > 0 &&
        source_object_switch_encoding(s->object, head, &s->err))
        return false;
    if (rc != 0) {
        s->response.validator_differs = differs_only_in_validator(s, head);
        s->src.ignores_ranges =
            s->from > 0 && (s->err.kind == DC_UNSUPPORTED || s->err.kind == DC_BAD_INPUT);
        return s->object && source_object_record_error(s->object, head);
    }
    if (s->object)
        source_object_record_success(s->object);
    s->lacks_provable_end = head->has_unmarked_end && head->status == 200 && s->total == 0;
    if (s->options.on_head)
        s->options.on_head(s->options.arg, head);
    if (!s->src.has_info || s->restarted) {
        s->overwrite_check.before = http_response_get_file_status(head);
        s->overwrite_check.before.follows_change = s->options.follows_change;
    }
    if (!s->src.has_info)
        record_file_info(s, head, wish.validator);
    /* A restart compares the content, and so accepts any version. */
    const struct dc_version first = dc_version_parse(s->src.validators, 0),
                            seen = http_response_get_version(head);
    if (s->restarted && !s->src.has_weak_version &&
        dc_version_compare(&first, &seen) != DC_VERSION_SAME)
        s->src.switched_mirror = true;
    /* The first response had no length, so use Content-Range. */
    if (s->total == 0 && head->status != 200)
        s->total = head->range_total;
    s->is_served_elsewhere = head->cross_origin;
    s->response.is_partial = head->status == 206;
    s->response.end = s->response.is_partial && head->range_last + 1 != s->total
                          ? head->range_last + 1
                          : UINT64_MAX;
    if (s->response.end == UINT64_MAX && source_http_reads_forward(s))
        http_standby_close(s);
    if (s->ranged && s->got > 0)
        source_http_set_range_outcome(s, DC_RANGES_JOINED);
    source_http_record_latency(s, s->requested_ms);
    s->response.comparing = s->restarted && s->response.skip > 0;
    if (s->response.comparing)
        source_prefix_restart(s->prefix);
    source_http_enter(s, HTTP_RECEIVING);
    return head->status != 416; /* The body of a 416 is not file data. */
}

/*
 * Hashes the repeated bytes of a restarted download. Returns false if they turn out to differ
 * from the first attempt.
 */
static bool compare_prefix(struct source_http *s, const void *data, size_t len)
{
    source_prefix_compare(s->prefix, data, len);
    if (len < s->response.skip)
        return true;
    s->response.comparing = false;
    if (source_prefix_same(s->prefix))
        return true;
    (void)dc_fail(&s->err, DC_CHANGED, 0,
                  "%s has changed: the download was interrupted at byte %" PRIu64
                  ", and returned different data when it started over",
                  s->name, s->got);
    return false;
}

/*
 * Tries to keep the rest of the response for the next seek. `used` is how much of the current
 * chunk has been consumed.
 */
static bool pause_after_window(struct source_http *s, size_t used)
{
    s->response.skip = used;
    const bool is_kept = s->options.ranges == DC_RANGES_TESTED && http_standby_keep(s);
    s->response.skip = 0;
    if (is_kept)
        source_http_enter(s, HTTP_ENDED);
    return is_kept;
}

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct source_http *s = arg;
    size_t skip = DC_MIN(s->response.skip, len);

    if (s->err.kind != DC_OK)
        return source_object_read_error_body(s->object, data, len);
    if (s->response.first_byte_ms == 0)
        s->response.first_byte_ms = dc_clock_ms();
    if (s->response.comparing && !compare_prefix(s, data, skip))
        return DC_HTTP_STOP;
    if (!s->response.comparing)
        http_head_cache_add(&s->head_cache, s->src.reads_forward ? 0 : s->src.head_cache_bytes,
                            s->got - s->response.skip, data, len);
    overlap_record(&s->stream_overlap, s->got - s->response.skip, data, len);
    size_t want = DC_MIN(len - skip, s->to - s->got);
    size_t took = source_http_put(s, (const char *)data + skip, want);

    /* After a pause, the whole chunk is delivered again, so skip the bytes already consumed. */
    s->response.skip = took < want ? skip + took : s->response.skip - skip;
    source_http_wake(s);
    if (took < want)
        return DC_HTTP_FULL;
    /*
     * Let a 206 that ends with the range finish, so that its connection can be reused. Pause or
     * abort any other response.
     */
    const bool has_more = s->to < DC_MIN(s->response.end, s->total > 0 ? s->total : UINT64_MAX);
    if (s->got == s->to && has_more && pause_after_window(s, skip + took))
        return DC_HTTP_FULL;
    if (s->got == s->to && (has_more || skip + want < len || !s->response.is_partial))
        return DC_HTTP_STOP;
    s->taken += len;
    return DC_HTTP_TAKEN;
}

/* Handles the end of the body, and retries if it was truncated. */
static void http_finish(struct source_http *s)
{
    uint64_t end = source_http_range_end(s);
    struct dc_err err = {0};
    bool known = s->total > 0 || s->response.is_partial;

    if (s->max_request_bytes > 0 && s->got == s->response.end && s->got < end) {
        s->tries = 0;
        source_http_adapt_request_limit(s);
        if (!s->continue_in_parts(s))
            retry_immediately(s);
        return;
    }
    if (s->response.skip > 0 || (known && s->got < end && !s->options.only_head)) {
        (void)dc_fail(&err, DC_REMOTE, 0, "%s ended after %" PRIu64 " of %" PRIu64 " bytes",
                      s->name, s->got, end);
        recover_download(s, &err, false);
        return;
    }
    if (source_http_check_end(s, &err) != 0) {
        http_fail(s, &err);
        return;
    }
    source_http_enter(s, HTTP_ENDED);
    source_http_wake(s);
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct source_http *s = arg;
    const bool is_rejected = s->err.kind != DC_OK;
    const bool again =
        s->object && is_rejected && source_object_handle_error(s->object, s->name, &s->err);
    struct dc_err why = is_rejected ? s->err : *err;
    /* Errors after the last required byte are ignored. */
    bool complete = s->state == HTTP_RECEIVING && s->response.skip == 0 &&
                    s->got == source_http_range_end(s);

    if (err->kind == DC_TIMEOUT && status == 0 && s->spec.spec.stall_timeout_s == 0 &&
        s->state == HTTP_REQUESTING && !s->src.has_info)
        s->header_timeouts = DC_MIN(s->header_timeouts + 1, (unsigned)MAX_HEADER_TIMEOUTS);
    if (err->kind == DC_TIMEOUT) /* A cache may be fetching the whole file for each request. */
        s->max_request_bytes = 0;
    s->req = NULL;
    s->src.wait_reason[0] = '\0';
    dc_err_clear(&s->err);
    if (again) {
        retry_immediately(s);
        return;
    }
    dc_explain_pasted_key(s->spec.spec.user, s->spec.spec.password, &why);
    const bool accepts_mirror = s->response.validator_differs && can_switch_mirror(s);
    if (!accepts_mirror &&
        (is_rejected || err->kind == DC_TIMEOUT || s->got == s->response.from))
        dc_http_forget_redirect(s->http);
    check_other_connections(s);
    if (why.kind == DC_OK || complete)
        http_finish(s);
    else
        recover_download(s, &why, is_rejected);
}

void source_http_on_rate_timer(struct dc_loop_timer *t)
{
    struct source_http *s = dc_container_of(t, struct source_http, rate_timer);
    struct dc_err err = {0};

    if (source_http_check_rate(s, &err) == 0)
        return;
    dc_http_cancel(s->req);
    on_done(s, 0, &err);
}

/* --- Sending requests --- */

static void on_prepared(void *arg, const struct dc_err *err)
{
    struct source_http *s = arg;
    struct dc_err why = *err;

    s->token_request = NULL;
    if (why.kind != DC_OK || source_http_fetch(s, &why) != 0)
        recover_download(s, &why, false);
}

static void on_store_response(void *arg)
{
    struct source_http *s = arg;
    struct dc_err err = {0};

    (void)source_object_finish_query(s->object, &err);
    on_prepared(s, &err);
}

/* Fetches the access token or the metadata needed before a bucket object can be requested. */
static int prepare_object(struct source_http *s, struct dc_err *err)
{
    source_http_enter(s, HTTP_REQUESTING);
    s->response = (struct http_response_state){.from = s->got};
    if (!dc_bucket_needs_token(&s->object->bucket))
        return source_object_start_query(s->object, (struct dc_waker){on_store_response, s},
                                         err);
    return dc_google_token_fetch_start(s->http, &s->spec.spec, on_prepared, s,
                                       &s->token_request, err);
}

static struct dc_http_events get_stream_events(struct source_http *s)
{
    return (struct dc_http_events){.head = on_head, .body = on_body, .done = on_done, .arg = s};
}

static void begin_response(struct source_http *s, enum http_state state)
{
    source_http_enter(s, state);
    s->response = (struct http_response_state){.from = s->got};
    s->src.wait_reason[0] = '\0';
    source_http_arm_rate_timer(s);
}

static void resume_standby(struct source_http *s)
{
    const struct http_paused paused = http_standby_take(s);
    const struct dc_http_events ev = get_stream_events(s);

    begin_response(s, HTTP_RECEIVING);
    dc_err_clear(&s->err);
    s->response.was_standby = true;
    s->req = paused.req;
    s->response.skip = s->got - paused.at;
    s->response.end = paused.end;
    dc_http_set_events(s->req, &ev);
    dc_http_resume(s->req);
}

bool source_http_fall_back(struct source_http *s)
{
    if (can_start_over(s)) {
        /* Skipping ahead to an image table would discard the data before it. */
        fail_for_plain_get(s);
        return true;
    }
    if (!http_standby_covers(s, s->got, source_http_range_end(s)))
        return false;
    dc_debug("source", "%s: continuing on the standby connection", s->name);
    if (s->req)
        dc_http_cancel(s->req);
    s->refused_until_ms =
        dc_clock_ms() + DC_MAX(s->response.retry_after_s, (uint32_t)REFUSED_S) * UINT64_C(1000);
    resume_standby(s);
    return true;
}

/*
 * Returns true if the paused standby response should be resumed instead of sending a request.
 * While image tables are read, it must stay within the head cache, so that rewinding remains
 * possible.
 */
static bool prefers_standby(const struct source_http *s)
{
    const uint64_t gap = s->got - s->standby.current.at;

    if (!http_standby_covers(s, s->got, source_http_range_end(s)))
        return false;
    if (!s->src.info.seekable || s->got <= s->head_cache.len)
        return true;
    if (can_start_over(s))
        return s->got <= http_head_cache_get_reach(s->src.head_cache_bytes);
    return (s->has_sought && gap <= READ_THROUGH) || dc_clock_ms() < s->refused_until_ms;
}

static bool wait_for_range_test(struct source_http *s)
{
    if (s->options.ranges != DC_RANGES_TESTED || !s->src.info.seekable || s->from == 0 ||
        s->got > s->from || s->total < RANGE_TEST_MIN_BYTES)
        return false;
    http_range_test_start(s);
    if (s->range_test.state != RANGE_TEST_RUNNING)
        return false;
    source_http_enter(s, HTTP_TESTING);
    const uint64_t timeout_s = s->options.head_bytes > 0
                                   ? PROBE_TEST_S
                                   : http_choose_range_timeout_s(count_repeated_bytes(s));
    dc_loop_timer_arm(s->loop, &s->retry, timeout_s * 1000 + 4 * s->latency_ms);
    return true;
}

static int request_rest(struct source_http *s, struct dc_err *err)
{
    const struct dc_http_events ev = get_stream_events(s);

    s->restarted = must_restart(s);
    s->ranged =
        !s->restarted && !s->options.plain_get &&
        (s->got > 0 || s->options.requests_size || (s->to != UINT64_MAX && may_seek(s)));
    s->requested_ms = dc_clock_ms();
    begin_response(s, HTTP_REQUESTING);
    const uint32_t timeout_s = can_start_over(s) && s->src.resumed_bytes == 0
                                   ? TABLE_STALL_S + (uint32_t)(4 * s->latency_ms / 1000)
                                   : source_http_get_stall_timeout(s);
    struct http_wanted_range range = {.is_ranged = s->ranged,
                                      .is_conditional = is_conditional_request(s),
                                      .from = s->got,
                                      .to = s->to,
                                      .stall_timeout_s = timeout_s};
    if (s->max_request_bytes > 0 && s->max_request_bytes < source_http_range_end(s) - s->got)
        range.to = s->got + s->max_request_bytes;
    return source_http_start_request(s, &range, &ev, &s->req, err);
}

int source_http_fetch(struct source_http *s, struct dc_err *err)
{
    source_http_enter(s, HTTP_REQUESTING);
    if (source_http_replay(s, s->head_cache.data, 0, s->head_cache.len))
        return 0;
    if (prefers_standby(s)) {
        resume_standby(s);
        return 0;
    }
    if (s->options.parallel_ranges && s->options.parallel_ranges->max_connections == 1)
        http_standby_close(s);
    s->auth.client = s->options.registry;
    s->auth.done = on_prepared;
    s->auth.arg = s;
    s->auth.waits = &s->src.wait_reason;
    if (!source_object_is_prepared(s->object))
        return prepare_object(s, err);
    return wait_for_range_test(s) || http_prefetch_replay(s) ? 0 : request_rest(s, err);
}

void source_http_stop(struct source_http *s)
{
    dc_loop_timer_disarm(s->loop, &s->retry);
    dc_loop_timer_disarm(s->loop, &s->rate_timer);
    s->src.wait_reason[0] = '\0';
    if (s->req)
        dc_http_cancel(s->req);
    dc_google_token_fetch_cancel(s->token_request);
    dc_blob_auth_cancel(&s->auth);
    if (s->object)
        dc_store_end(&s->object->query);
    s->req = NULL;
    s->token_request = NULL;
    s->wanted = 0;
}

/* --- Switching between the stream and parallel ranges --- */

void source_http_pause_stream(struct source_http *s)
{
    if (!http_standby_keep(s))
        dc_http_cancel(dc_steal(s->req));
    source_http_enter(s, HTTP_IN_PARTS);
    http_standby_release_if_costly(s);
}

void source_http_resume_stream(struct source_http *s, struct dc_err *why,
                               uint32_t retry_after_s)
{
    s->tries = 0;
    s->response.retry_after_s = retry_after_s;
    source_http_enter(s, HTTP_WAITING);
    if (why)
        recover_download(s, why, false);
    else
        dc_loop_timer_arm(s->loop, &s->retry, 0);
}
