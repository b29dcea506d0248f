// SPDX-License-Identifier: Apache-2.0
/*
 * copy/web_identity.c - exchanges a token file for temporary keys, and renews them halfway
 * through their lifetime.
 */
#include "copy/web_identity.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "base/system/thread.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "base/time/backoff.h"
#include "base/time/clock.h"
#include "bucket/token_exchange.h"
#include "copy/settings_file.h"
#include "decant/log.h"

#define TOKEN_FILE "AWS_WEB_IDENTITY_TOKEN_FILE"
#define ROLE       "AWS_ROLE_ARN"

enum {
    TOKEN_MAX = 20000, /* The longest token that STS accepts. */
    FIRST_TRIES = 3,
    CLOSE_POLL_MS = 100, /* How often a running exchange checks for shutdown. */
};

static const struct dc_backoff after_failure = {.base_ms = 250, .cap_ms = 30000};

struct copy_web_identity {
    char *url, *ca_pem;
    struct dc_temporary_login *credentials;
    uint64_t wait_ms; /* Delay until the next exchange. */
    struct dc_threads renewer;
    struct dc_monitor monitor; /* Signalled on close. */
    atomic_bool closed;
};

static const char *get_variable(const char *name, const char *usual)
{
    const char *value = getenv(name);

    return value && value[0] ? value : usual;
}

bool copy_has_web_identity(void)
{
    return get_variable(TOKEN_FILE, NULL) && get_variable(ROLE, NULL);
}

/* --- One exchange, on a loop of its own --- */

struct exchange_attempt {
    struct copy_web_identity *w;
    struct dc_loop *loop;
    struct dc_loop_timer close_timer;
    struct dc_exchange *exchange;
    struct dc_err *err;
};

/*
 * Reads the token for every exchange, because its issuer replaces the file before it expires.
 */
static int read_token(char **ret, struct dc_err *err)
{
    const char *path = get_variable(TOKEN_FILE, "");
    DC_AUTO(dc_secret_free) char *token = NULL;

    if (copy_settings_read(path, &token, err) != 0)
        return dc_wrap(err, TOKEN_FILE);
    if (!token)
        return dc_fail(err, DC_BAD_INPUT, ENOENT, "%s (from " TOKEN_FILE ")", path);
    if (!copy_trim(token)[0] || strlen(token) > TOKEN_MAX)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s (from " TOKEN_FILE ") does not contain a token", path);
    *ret = dc_steal(token);
    return 0;
}

static void on_exchanged(void *arg, struct dc_session_credentials *credentials,
                         const struct dc_err *err)
{
    struct exchange_attempt *a = arg;

    a->exchange = NULL;
    *a->err = *err;
    if (err->kind == DC_OK &&
        dc_temporary_credentials_set(a->w->credentials, credentials, a->err) == 0)
        a->w->wait_ms = dc_credentials_renewal_ms(credentials, dc_clock_wall_ms() / 1000);
    dc_session_credentials_done(credentials);
    dc_loop_stop(a->loop);
}

static void poll_for_close(struct dc_loop_timer *t)
{
    struct exchange_attempt *a = dc_container_of(t, struct exchange_attempt, close_timer);

    if (a->w->closed)
        dc_loop_stop(a->loop);
    else
        dc_loop_timer_arm(a->loop, t, CLOSE_POLL_MS);
}

/* Runs one token exchange. `failures` counts the consecutive failures before it. */
static int exchange_token(struct copy_web_identity *w, unsigned failures, struct dc_err *err)
{
    struct exchange_attempt a = {.w = w, .close_timer.fire = poll_for_close, .err = err};
    DC_AUTO(dc_secret_free) char *token = NULL;
    struct dc_http *http = NULL;

    w->wait_ms = dc_backoff_random_ms(&after_failure, failures);
    if (read_token(&token, err) != 0 || dc_loop_new(&a.loop, err) != 0)
        return -1;
    const struct dc_exchange_spec spec = {.store = DC_STORE_S3,
                                          .url = w->url,
                                          .ca_pem = w->ca_pem,
                                          .token = token,
                                          .role = get_variable(ROLE, ""),
                                          .session =
                                              get_variable("AWS_ROLE_SESSION_NAME", "decant")};
    dc_loop_timer_arm(a.loop, &a.close_timer, CLOSE_POLL_MS);
    if (dc_http_new(a.loop, &http, err) == 0 &&
        dc_exchange_start(http, &spec, on_exchanged, &a, &a.exchange, err) == 0)
        (void)dc_loop_run(a.loop, err);
    dc_exchange_cancel(a.exchange);
    dc_loop_timer_disarm(a.loop, &a.close_timer);
    dc_http_free(http);
    dc_loop_free(a.loop);
    return err->kind == DC_OK ? 0 : -1;
}

/* --- Renewal --- */

/* Sleeps until the next exchange is due. Returns false if w was closed. */
static bool wait_for_next_exchange(struct copy_web_identity *w)
{
    const uint64_t until_ns = dc_clock_ns() + w->wait_ms * DC_NS_PER_MS;

    dc_monitor_lock(&w->monitor);
    while (!w->closed && dc_monitor_wait_until(&w->monitor, until_ns))
        continue;
    dc_monitor_unlock(&w->monitor);
    return !w->closed;
}

static void keep_renewing(void *arg, unsigned index)
{
    struct copy_web_identity *w = arg;

    (void)index;
    for (unsigned failures = 0; wait_for_next_exchange(w);) {
        struct dc_err err = {0};

        failures = exchange_token(w, failures, &err) == 0 ? 0 : failures + 1;
        if (failures == 1)
            dc_log(DC_LOG_WARN, "copy", "the keys for S3 were not renewed; trying again",
                   {"error", err.msg});
    }
}

/*
 * Starts the thread with all signals blocked, so that they reach the threads that wait for
 * them.
 */
static int start_renewer(struct copy_web_identity *w, struct dc_err *err)
{
    sigset_t all, before;

    w->renewer.run = keep_renewing;
    w->renewer.arg = w;
    (void)sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    const int sys = dc_threads_start(&w->renewer, 1);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    return sys == 0 ? 0 : dc_fail(err, DC_NO_MEMORY, sys, "thread to renew keys");
}

static int choose_service(struct copy_web_identity *w, const char *region, const char *ca_pem,
                          struct dc_err *err)
{
    const char *given =
        get_variable("AWS_ENDPOINT_URL_STS", get_variable("AWS_ENDPOINT_URL", NULL));
    struct dc_object_url checked = {0};

    if (!given && region && !dc_object_url_set_region(&checked, region))
        return dc_fail(err, DC_BAD_INPUT, 0, "\"%.40s\" is not an AWS region", region);
    w->url = given ? dc_xstrdup(given)
                   : dc_xasprintf("https://sts%s%s.amazonaws.com%s", region ? "." : "",
                                  checked.region,
                                  strncmp(checked.region, "cn-", 3) == 0 ? ".cn" : "");
    w->ca_pem = given && ca_pem ? dc_xstrdup(ca_pem) : NULL;
    return 0;
}

static void close_at(struct copy_web_identity **w)
{
    copy_web_identity_close(*w);
}

int copy_web_identity_open(const char *region, const char *ca_pem,
                           struct copy_web_identity **ret, struct dc_err *err)
{
    DC_AUTO(close_at) struct copy_web_identity *w = dc_xcalloc(1, sizeof *w);

    dc_monitor_init(&w->monitor);
    w->credentials = dc_xcheck(dc_temporary_credentials_new());
    if (choose_service(w, region, ca_pem, err) != 0)
        return -1;
    for (unsigned failures = 0; exchange_token(w, failures, err) != 0;
         (void)wait_for_next_exchange(w)) {
        if (err->kind != DC_REMOTE || ++failures == FIRST_TRIES)
            return -1;
        dc_err_clear(err);
    }
    if (start_renewer(w, err) != 0)
        return -1;
    *ret = dc_steal(w);
    return 0;
}

struct dc_temporary_login *copy_web_identity_credentials(const struct copy_web_identity *w)
{
    return w->credentials;
}

void copy_web_identity_close(struct copy_web_identity *w)
{
    if (!w)
        return;
    dc_monitor_lock(&w->monitor);
    w->closed = true;
    dc_monitor_wake_all(&w->monitor);
    dc_monitor_unlock(&w->monitor);
    dc_threads_join(&w->renewer);
    dc_monitor_done(&w->monitor);
    dc_temporary_credentials_free(w->credentials);
    free(w->url);
    free(w->ca_pem);
    free(w);
}
