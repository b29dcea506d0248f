// SPDX-License-Identifier: Apache-2.0
/* fuzz/store.c - answers each request with 200 and a text, at the next turn of the loop. */
#include "fuzz/store.h"

#include <assert.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "decant/err.h"
#include "decant/loop.h"
#include "net/http.h"
#include "net/loop.h"
#include "net/retrying_call.h"
#include "store/s3/s3.h"

const char *fuzz_answer;

static void answer_call(struct dc_loop_timer *t)
{
    struct dc_call *http = dc_container_of(t, struct dc_call, retry_timer);
    const struct dc_store_call *call = dc_container_of(http, struct s3_call, http)->call;
    const struct fuzz_store *s = call->store->access.arg;
    const char *text = s && s->choose ? s->choose(call) : fuzz_answer;

    http->status = 200;
    http->finished = true;
    http->text.max = DC_MIB;
    dc_buf_reset(&http->text);
    if (http->read)
        (void)http->read->take(http->read, text, DC_MIN(strlen(text), http->read->end),
                               &http->err);
    else if (dc_buf_adds(&http->text, text))
        (void)http->server->check(http, &http->err);
    http->done(http);
}

void __wrap_dc_call_start(struct dc_call *http);
void __wrap_dc_call_start(struct dc_call *http)
{
    struct dc_http_spec ask = {0};

    dc_err_clear(&http->err);
    http->finished = http->server->prepare_request(http, &ask, &http->err) != 0;
    if (http->finished)
        return;
    assert(!strpbrk(ask.url, " #\r\n"));
    http->retry_timer.fire = answer_call;
    dc_loop_timer_arm(http->server->loop, &http->retry_timer, 0);
}

static bool is_never_stopped(void *arg)
{
    (void)arg;
    return false;
}

void fuzz_store_open(struct fuzz_store *ret, const char *url,
                     const char *(*choose)(const struct dc_store_call *call))
{
    struct dc_store_access access = {
        .spec = &ret->spec, .stopped = is_never_stopped, .arg = ret};
    struct dc_err err = {0};

    *ret = (struct fuzz_store){.spec.url = url, .choose = choose};
    if (dc_loop_new(&access.loop, &err) != 0 ||
        dc_store_open(&access, &ret->objects, &err) != 0)
        abort();
}

void fuzz_store_close(struct fuzz_store *s)
{
    struct dc_loop *loop = s->objects->access.loop;

    dc_store_close(&s->objects);
    dc_loop_free(loop);
}
