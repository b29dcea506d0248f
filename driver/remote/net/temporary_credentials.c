// SPDX-License-Identifier: Apache-2.0
/* net/temporary_credentials.c - credentials that can be renewed during a transfer. */
#include "net/temporary_credentials.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/text/secret_text.h"
#include "base/time/clock.h"

enum { SPARE_S = 120 }; /* Allowance for clock skew. */

struct dc_temporary_login {
    /* Protects the fields below. No other lock is taken while it is held. */
    pthread_mutex_t lock;
    struct dc_login login;
    unsigned version;
    bool closed;
};

static void free_text(const char *text)
{
    char *own = (char *)(uintptr_t)text;

    dc_secret_free(&own);
}

void dc_login_done(struct dc_login *login)
{
    free_text(login->user);
    free_text(login->password);
    free_text(login->header);
    *login = (struct dc_login){0};
}

static bool copy_text(const char *from, const char **ret)
{
    *ret = from ? strdup(from) : NULL;
    return !from || *ret;
}

static int copy_login(const struct dc_login *from, struct dc_login *ret, struct dc_err *err)
{
    struct dc_login copy = {.expires_s = from->expires_s};

    if (!copy_text(from->user, &copy.user) || !copy_text(from->password, &copy.password) ||
        !copy_text(from->header, &copy.header)) {
        dc_login_done(&copy);
        return dc_fail(err, DC_NO_MEMORY, 0, "login");
    }
    *ret = copy;
    return 0;
}

struct dc_temporary_login *dc_temporary_login_new(void)
{
    struct dc_temporary_login *t = calloc(1, sizeof *t);

    if (t)
        (void)pthread_mutex_init(&t->lock, NULL);
    return t;
}

void dc_temporary_login_free(struct dc_temporary_login *t)
{
    if (!t)
        return;
    dc_login_done(&t->login);
    (void)pthread_mutex_destroy(&t->lock);
    free(t);
}

static bool fits(const char *text, size_t size)
{
    return !text || strlen(text) < size;
}

int dc_temporary_login_set(struct dc_temporary_login *t, const struct dc_login *login,
                           struct dc_err *err)
{
    struct dc_login other;

    if (!fits(login->user, DC_LOGIN_KEY_SIZE) || !fits(login->password, DC_LOGIN_KEY_SIZE) ||
        !fits(login->header, DC_LOGIN_HEADER_SIZE))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "the temporary login is too long; limit: %d bytes for a key, %d for a token",
            DC_LOGIN_KEY_SIZE - 1, DC_LOGIN_HEADER_SIZE - 1);
    if (copy_login(login, &other, err) != 0)
        return -1;
    (void)pthread_mutex_lock(&t->lock);
    if (!t->closed) {
        const struct dc_login old = t->login;

        t->login = other;
        t->version++;
        other = old;
    }
    (void)pthread_mutex_unlock(&t->lock);
    dc_login_done(&other);
    return 0;
}

int dc_temporary_login_get(struct dc_temporary_login *t, struct dc_login *ret,
                           struct dc_err *err)
{
    if (!t)
        return copy_login(&(struct dc_login){0}, ret, err);
    (void)pthread_mutex_lock(&t->lock);
    const int rc = copy_login(&t->login, ret, err);
    (void)pthread_mutex_unlock(&t->lock);
    return rc;
}

unsigned dc_temporary_login_version(struct dc_temporary_login *t)
{
    if (!t)
        return 0;
    (void)pthread_mutex_lock(&t->lock);
    const unsigned version = t->version;
    (void)pthread_mutex_unlock(&t->lock);
    return version;
}

void dc_temporary_login_close(struct dc_temporary_login *t)
{
    if (!t)
        return;
    (void)pthread_mutex_lock(&t->lock);
    t->closed = true;
    dc_login_done(&t->login);
    (void)pthread_mutex_unlock(&t->lock);
}

void dc_login_explain(int64_t expires_s, struct dc_err *err)
{
    const int status = dc_err_http_status(err);
    char when[DC_RFC3339_SIZE];

    if (status != 400 && status != 401 && status != 403)
        return;
    if (expires_s <= 0 || dc_clock_wall_ms() / 1000 + SPARE_S < expires_s)
        return;
    dc_clock_rfc3339(expires_s * 1000, false, when);
    dc_err_clear(err);
    (void)dc_fail_http(err, DC_UNAVAILABLE, status,
                       "the store answers %d to a temporary login that ends at %s and was not "
                       "renewed in time; the next try has a new one",
                       status, when);
}

void dc_temporary_login_explain(struct dc_temporary_login *t, struct dc_err *err)
{
    if (!t)
        return;
    (void)pthread_mutex_lock(&t->lock);
    const int64_t expires_s = t->login.expires_s;
    (void)pthread_mutex_unlock(&t->lock);
    dc_login_explain(expires_s, err);
}
