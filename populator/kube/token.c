// SPDX-License-Identifier: Apache-2.0
/* kube/token.c - re-read a token file when it has changed. */
#include "kube/token.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/system/small_file.h"
#include "base/text/base64.h"
#include "base/text/json.h"
#include "base/text/secret_text.h"
#include "decant/cleanup.h"

#define TOKEN_MAX_BYTES (64 * 1024) /* A ServiceAccount token is 1 to 2 KiB long. */

void dc_kube_token_init(struct dc_kube_token *t, const char *path, const char *fixed)
{
    *t =
        (struct dc_kube_token){.path = path, .text = !path && fixed ? dc_xstrdup(fixed) : NULL};
}

void dc_kube_token_done(struct dc_kube_token *t)
{
    dc_secret_free(&t->text);
}

static bool same_file(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_mtim.tv_sec == b->st_mtim.tv_sec && a->st_mtim.tv_nsec == b->st_mtim.tv_nsec;
}

static int read_token(struct dc_kube_token *t, const struct stat *now, struct dc_err *err)
{
    char *text = NULL;
    size_t len = 0;

    if (dc_small_file_read(t->path, TOKEN_MAX_BYTES, &text, &len, err) != 0)
        return -1;
    text[strcspn(text, " \t\r\n")] = '\0';
    if (!*text) {
        free(text);
        return dc_fail(err, DC_UNAVAILABLE, 0, "%s is empty; expected a bearer token", t->path);
    }
    dc_secret_free(&t->text);
    t->text = text;
    t->file = *now;
    return 0;
}

int dc_kube_token_refresh(struct dc_kube_token *t, struct dc_err *err)
{
    struct dc_err why = {0};
    struct stat now;

    if (!t->path)
        return 0;
    if (stat(t->path, &now) != 0)
        (void)dc_fail(&why, DC_UNAVAILABLE, errno, "token file %s", t->path);
    else if (t->text && same_file(&now, &t->file))
        return 0;
    else
        (void)read_token(t, &now, &why);

    if (why.kind == DC_OK || t->text)
        return 0; /* After an error, keep using the previous token. */
    *err = why;
    return -1;
}

void dc_kube_token_invalidate(struct dc_kube_token *t)
{
    t->file = (struct stat){0};
}

/* Return the claims of a JWT, or NULL if the token is not one. */
static json_t *read_jwt_claims(const char *token)
{
    const char *dot = token ? strchr(token, '.') : NULL;
    const int len = dot ? (int)strcspn(dot + 1, ".") : 0;
    dc_autofree char *coded =
        len > 0 ? dc_xasprintf("%.*s%.*s", len, dot + 1, (4 - len % 4) % 4, "===") : NULL;
    dc_autofree char *text = NULL;
    struct dc_err ignored = {0};
    json_t *claims = NULL;

    for (char *c = coded; c && (c = strpbrk(c, "-_"));)
        *c = *c == '-' ? '+' : '/';
    if (coded && dc_base64_decode(coded, &text, NULL, &ignored) == 0)
        (void)dc_json_parse(text, strlen(text), &claims, &ignored);
    return claims;
}

bool dc_kube_token_has_audience(const struct dc_kube_token *t, const char *audience)
{
    dc_autojson json_t *claims = read_jwt_claims(t->text);
    const json_t *item;
    size_t i;

    json_array_foreach (json_object_get(claims, "aud"), i, item)
        if (json_is_string(item) && strcmp(json_string_value(item), audience) == 0)
            return true;
    return dc_json_text_is(claims, "aud", audience);
}
