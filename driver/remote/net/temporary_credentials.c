// SPDX-License-Identifier: Apache-2.0
/* net/temporary_credentials.c - credentials that can be renewed during a transfer. */
#include "net/temporary_credentials.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/text/secret_text.h"
#include "base/time/clock.h"

enum { CLOCK_SKEW_S = 120 }; /* Allowance for clock skew. */

struct dc_temporary_login {
    /* Protects the fields below. No other lock is taken while it is held. */
    pthread_mutex_t lock;
    struct dc_session_credentials credentials;
    unsigned version;
    bool closed;
};

static void free_text(const char *text)
{
    char *own = (char *)(uintptr_t)text;

    dc_secret_free(&own);
}

void dc_session_credentials_done(struct dc_session_credentials *credentials)
{
    free_text(credentials->user);
    free_text(credentials->password);
    free_text(credentials->header);
    *credentials = (struct dc_session_credentials){0};
}

static bool copy_text(const char *from, const char **ret)
{
    *ret = from ? strdup(from) : NULL;
    return !from || *ret;
}

static int copy_credentials(const struct dc_session_credentials *from,
                            struct dc_session_credentials *ret, struct dc_err *err)
{
    struct dc_session_credentials copy = {.expires_s = from->expires_s};

    if (!copy_text(from->user, &copy.user) || !copy_text(from->password, &copy.password) ||
        !copy_text(from->header, &copy.header)) {
        dc_session_credentials_done(&copy);
        return dc_fail(err, DC_NO_MEMORY, 0, "login");
    }
    *ret = copy;
    return 0;
}

struct dc_temporary_login *dc_temporary_credentials_new(void)
{
    struct dc_temporary_login *t = calloc(1, sizeof *t);

    if (t)
        (void)pthread_mutex_init(&t->lock, NULL);
    return t;
}

void dc_temporary_credentials_free(struct dc_temporary_login *t)
{
    if (!t)
        return;
    dc_session_credentials_done(&t->credentials);
    (void)pthread_mutex_destroy(&t->lock);
    free(t);
}

static bool fits_buffer(const char *text, size_t size)
{
    return !text || strlen(text) < size;
}

int dc_temporary_credentials_set(struct dc_temporary_login *t,
                                 const struct dc_session_credentials *credentials,
                                 struct dc_err *err)
{
    struct dc_session_credentials other;

    if (!fits_buffer(credentials->user, DC_CREDENTIALS_KEY_SIZE) ||
        !fits_buffer(credentials->password, DC_CREDENTIALS_KEY_SIZE) ||
        !fits_buffer(credentials->header, DC_CREDENTIALS_HEADER_SIZE))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "the temporary credentials are too long; limit: %d bytes for a key, %d for a token",
            DC_CREDENTIALS_KEY_SIZE - 1, DC_CREDENTIALS_HEADER_SIZE - 1);
    if (copy_credentials(credentials, &other, err) != 0)
        return -1;
    (void)pthread_mutex_lock(&t->lock);
    if (!t->closed) {
        const struct dc_session_credentials old = t->credentials;

        t->credentials = other;
        t->version++;
        other = old;
    }
    (void)pthread_mutex_unlock(&t->lock);
    dc_session_credentials_done(&other);
    return 0;
}

int dc_temporary_credentials_get(struct dc_temporary_login *t,
                                 struct dc_session_credentials *ret, struct dc_err *err)
{
    if (!t)
        return copy_credentials(&(struct dc_session_credentials){0}, ret, err);
    (void)pthread_mutex_lock(&t->lock);
    const int rc = copy_credentials(&t->credentials, ret, err);
    (void)pthread_mutex_unlock(&t->lock);
    return rc;
}

unsigned dc_temporary_credentials_version(struct dc_temporary_login *t)
{
    if (!t)
        return 0;
    (void)pthread_mutex_lock(&t->lock);
    const unsigned version = t->version;
    (void)pthread_mutex_unlock(&t->lock);
    return version;
}

void dc_temporary_credentials_close(struct dc_temporary_login *t)
{
    if (!t)
        return;
    (void)pthread_mutex_lock(&t->lock);
    t->closed = true;
    dc_session_credentials_done(&t->credentials);
    (void)pthread_mutex_unlock(&t->lock);
}

void dc_credentials_explain(int64_t expires_s, struct dc_err *err)
{
    const int status = dc_err_http_status(err);
    char when[DC_RFC3339_SIZE];

    if (status != 400 && status != 401 && status != 403)
        return;
    if (expires_s <= 0 || dc_clock_wall_ms() / 1000 + CLOCK_SKEW_S < expires_s)
        return;
    dc_clock_rfc3339(expires_s * 1000, false, when);
    dc_err_clear(err);
    (void)dc_fail_http(err, DC_UNAVAILABLE, status,
                       "the store answers %d to temporary credentials that expire at %s and "
                       "were not renewed in time; the next attempt uses new ones",
                       status, when);
}

void dc_temporary_credentials_explain(struct dc_temporary_login *t, struct dc_err *err)
{
    if (!t)
        return;
    (void)pthread_mutex_lock(&t->lock);
    const int64_t expires_s = t->credentials.expires_s;
    (void)pthread_mutex_unlock(&t->lock);
    dc_credentials_explain(expires_s, err);
}
