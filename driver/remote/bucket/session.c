// SPDX-License-Identifier: Apache-2.0
/* bucket/session.c - see session.h. */
#include "bucket/session.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/secret_text.h"

enum { SPARE_MS = 60000 }; /* for clocks that differ, and requests that take a while */

static void session_free(void *arg)
{
    struct dc_bucket_session *s = arg;

    dc_secret_free(&s->token);
    free(s);
}

struct dc_bucket_session *dc_bucket_session(struct dc_http *http)
{
    struct dc_bucket_session *s = dc_http_attached(http);

    if (!s) {
        s = calloc(1, sizeof *s);
        if (s)
            dc_http_attach(http, s, session_free);
    }
    return s;
}

void dc_bucket_session_log_in(struct dc_bucket_session *s, char *token, unsigned seconds)
{
    dc_secret_free(&s->token);
    s->token = token;
    s->served = false;
    s->since_ms = dc_clock_ms();
    s->until_ms = s->since_ms + seconds * 1000ull;
}

const char *dc_bucket_session_token(const struct dc_bucket_session *s)
{
    return s->token && dc_clock_ms() + SPARE_MS < s->until_ms ? s->token : NULL;
}

void dc_bucket_session_log_out(struct dc_bucket_session *s)
{
    dc_secret_free(&s->token);
}
