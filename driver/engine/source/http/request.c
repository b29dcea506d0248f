// SPDX-License-Identifier: Apache-2.0
/* source/http/request.c - the headers and credentials of each request of an http source. */
#include <inttypes.h>
#include <stdio.h>

#include "source/http/http_source.h"
#include "source/http/request_limit.h"
#include "source/http/response.h"

enum { MAX_REDIRECTS = 10 };

const char *source_http_get_validators(const struct source_http *s)
{
    return s->src.has_info ? s->src.validators : s->expected;
}

void source_http_set_range_outcome(struct source_http *s, enum dc_range_outcome outcome)
{
    if (s->options.outcome && *s->options.outcome < outcome)
        *s->options.outcome = outcome;
}

int source_http_start_request(struct source_http *s, const struct http_wanted_range *r,
                              const struct dc_http_events *events, struct dc_http_req **ret,
                              struct dc_err *err)
{
    char range[64] = "", same[300] = "";
    const char *plain[5] = {NULL};
    size_t n = 0;
    const struct dc_source_spec *spec = &s->spec.spec;
    const bool is_all = r->from == 0 && r->to == s->total;

    if (!s->object || s->object->encoding[0])
        plain[n++] = s->object ? s->object->encoding : "Accept-Encoding: identity";
    if (r->to == UINT64_MAX)
        snprintf(range, sizeof range, "Range: bytes=%" PRIu64 "-", r->from);
    else
        snprintf(range, sizeof range, "Range: bytes=%" PRIu64 "-%" PRIu64, r->from, r->to - 1);
    if (r->is_ranged)
        plain[n++] = range;
    if (s->options.only_head ||
        (s->object && source_object_wants_checksum(s->object, s->options.on_head && is_all)))
        plain[n++] = DC_BUCKET_CHECKSUM_MODE_HEADER;
    if (r->is_conditional) {
        const struct dc_version version = dc_version_parse(source_http_get_validators(s), 0);
        const char *condition = dc_version_get_condition(&version);
        const bool match = s->object && condition[0] == '"';

        snprintf(same, sizeof same, "If-%s: %s", match ? "Match" : "Range", condition);
        plain[n++] = same;
    }
    struct dc_http_spec ask = {.method = s->options.only_head || r->only_head ? "HEAD" : NULL,
                               .url = spec->url,
                               .headers = spec->headers,
                               .plain_headers = plain,
                               .plain_headers_after_redirect = r->hides_range_from_origin,
                               .user = spec->user,
                               .password = spec->password,
                               .credentials = spec->login,
                               .ca_pem = spec->ca_pem,
                               .insecure = spec->insecure,
                               .stall_timeout_s = r->stall_timeout_s,
                               .max_redirects = MAX_REDIRECTS,
                               .keep_mirror = true,
                               .use_proxy_env = true,
                               .large_body = true};

    dc_blob_auth_apply(&s->auth, &ask);
    if (s->object && source_object_prepare_request(s->object, &ask, err) != 0)
        return -1;
    return dc_http_start(s->http, &ask, events, ret, err);
}

int source_http_request_range(struct source_http *s, uint64_t from, uint64_t to,
                              const struct dc_http_events *events, struct dc_http_req **ret,
                              struct dc_err *err)
{
    const struct http_wanted_range range = {.is_ranged = true,
                                            .is_conditional = !s->src.has_weak_version,
                                            .from = from,
                                            .to = to,
                                            .hides_range_from_origin = s->is_served_elsewhere};

    if (!source_object_is_prepared(s->object))
        return dc_fail(err, DC_DENIED, 0, "the token for %s has expired", s->name);
    return source_http_start_request(s, &range, events, ret, err);
}

void source_http_adapt_request_limit(struct source_http *s)
{
    const struct http_request_timing last = {
        .bytes = s->got - s->response.from,
        .waiting_ms = s->response.first_byte_ms - s->requested_ms,
        .receiving_ms = dc_clock_ms() - s->response.first_byte_ms,
        .latency_ms = s->latency_ms};

    /* A limit that the source has set itself already follows a measurement of the stream. */
    if (s->options.request_bytes > 0)
        s->max_request_bytes = http_choose_next_request_limit(&last, s->options.request_bytes);
}

int source_http_check_range(const struct source_http *s, const struct dc_http_head *head,
                            uint64_t from, uint64_t to, struct dc_err *err)
{
    const struct http_expectation wish = {.name = s->name,
                                          .from = from,
                                          .to = to,
                                          .got = from,
                                          .ranged = true,
                                          .conditional = true,
                                          .any_encoding = s->options.any_encoding,
                                          .total = s->total,
                                          .validator = s->src.validators};
    uint64_t skip;

    if (http_response_check(head, &wish, &skip, err) != 0)
        return -1;
    return head->status == 206
               ? 0
               : dc_fail(err, DC_UNSUPPORTED, 0, "%s does not honour ranges", s->name);
}
