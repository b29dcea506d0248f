// SPDX-License-Identifier: Apache-2.0
/* source/spec.c - deep copies of a source spec. */
#include "source/spec.h"

#include <string.h>

#include "base/text/secret_text.h"
#include "decant/cleanup.h"

static void list_done(char **list)
{
    for (size_t i = 0; list && list[i]; i++)
        dc_secret_free(&list[i]);
    free(list);
}

void source_spec_done(struct source_spec *s)
{
    list_done(s->headers);
    list_done(s->allow);
    list_done(s->deny);
    list_done(s->include);
    list_done(s->exclude);
    free(s->endpoint);
    free(s->layout);
    dc_secret_free(&s->password);
    dc_secret_free(&s->key);
    dc_secret_free(&s->http_proxy);
    dc_secret_free(&s->https_proxy);
    free(s->no_proxy);
    free(s->service_namespace);
    free(s->proxy_ca_pem);
    free(s->user);
    free(s->ca_pem);
    free(s->disk);
    free(s->compression);
    free(s->url);
    *s = (struct source_spec){0};
}

bool source_copy_text(const char *from, char **ret)
{
    *ret = from ? strdup(from) : NULL;
    return !from || *ret;
}

static bool copy_list(const char *const *from, char ***ret)
{
    size_t n = 0;

    if (!from)
        return true;
    while (from[n])
        n++;
    char **list = calloc(n + 1, sizeof *list);
    *ret = list;
    if (!list)
        return false;
    for (size_t i = 0; i < n; i++) {
        if (!source_copy_text(from[i], &list[i]))
            return false;
    }
    return true;
}

int source_spec_copy(const struct dc_source_spec *from, struct source_spec *ret,
                     struct dc_err *err)
{
    struct source_spec s = {0};

    if (!source_copy_text(from->url, &s.url) || !source_copy_text(from->user, &s.user) ||
        !source_copy_text(from->password, &s.password) ||
        !source_copy_text(from->ca_pem, &s.ca_pem) || !source_copy_text(from->disk, &s.disk) ||
        !source_copy_text(from->compression, &s.compression) ||
        !source_copy_text(from->key, &s.key) ||
        !source_copy_text(from->http_proxy, &s.http_proxy) ||
        !source_copy_text(from->https_proxy, &s.https_proxy) ||
        !source_copy_text(from->no_proxy, &s.no_proxy) ||
        !source_copy_text(from->service_namespace, &s.service_namespace) ||
        !source_copy_text(from->proxy_ca_pem, &s.proxy_ca_pem) ||
        !copy_list(from->headers, &s.headers) || !copy_list(from->allow, &s.allow) ||
        !copy_list(from->deny, &s.deny) || !copy_list(from->include, &s.include) ||
        !copy_list(from->exclude, &s.exclude) ||
        !source_copy_text(from->endpoint, &s.endpoint) ||
        !source_copy_text(from->layout, &s.layout)) {
        source_spec_done(&s);
        return dc_fail(err, DC_NO_MEMORY, 0, "source");
    }
    s.spec = *from; /* the numbers; its strings become ours */
    s.spec.url = s.url;
    s.spec.user = s.user;
    s.spec.password = s.password;
    s.spec.headers = (const char *const *)s.headers;
    s.spec.ca_pem = s.ca_pem;
    s.spec.disk = s.disk;
    s.spec.compression = s.compression;
    s.spec.key = s.key;
    s.spec.http_proxy = s.http_proxy;
    s.spec.https_proxy = s.https_proxy;
    s.spec.no_proxy = s.no_proxy;
    s.spec.service_namespace = s.service_namespace;
    s.spec.proxy_ca_pem = s.proxy_ca_pem;
    s.spec.allow = (const char *const *)s.allow;
    s.spec.deny = (const char *const *)s.deny;
    s.spec.include = (const char *const *)s.include;
    s.spec.exclude = (const char *const *)s.exclude;
    s.spec.endpoint = s.endpoint;
    s.spec.layout = s.layout;
    *ret = s;
    return 0;
}

int source_spec_set_headers(struct source_spec *s, const char *const *headers,
                            struct dc_err *err)
{
    char **list = NULL;

    if (!copy_list(headers, &list)) {
        list_done(list);
        return dc_fail(err, DC_NO_MEMORY, 0, "headers of the source");
    }
    list_done(s->headers);
    s->headers = list;
    s->spec.headers = (const char *const *)list;
    return 0;
}

bool source_is_same_text(const char *a, const char *b)
{
    return a && b ? strcmp(a, b) == 0 : a == b;
}

static bool list_same(const char *const *a, const char *const *b)
{
    if (!a || !b)
        return a == b;
    while (*a && *b && strcmp(*a, *b) == 0) {
        a++;
        b++;
    }
    return !*a && !*b;
}

bool source_spec_same(const struct dc_source_spec *a, const struct dc_source_spec *b)
{
    return a->kind == b->kind && a->fd == b->fd && a->inlet == b->inlet &&
           a->login == b->login && a->blank_bytes == b->blank_bytes &&
           a->insecure == b->insecure && a->bytes_per_s == b->bytes_per_s &&
           source_is_same_text(a->url, b->url) && source_is_same_text(a->user, b->user) &&
           source_is_same_text(a->password, b->password) &&
           source_is_same_text(a->ca_pem, b->ca_pem) && source_is_same_text(a->disk, b->disk) &&
           source_is_same_text(a->compression, b->compression) &&
           source_is_same_text(a->key, b->key) &&
           source_is_same_text(a->http_proxy, b->http_proxy) &&
           source_is_same_text(a->https_proxy, b->https_proxy) &&
           source_is_same_text(a->no_proxy, b->no_proxy) &&
           source_is_same_text(a->service_namespace, b->service_namespace) &&
           source_is_same_text(a->proxy_ca_pem, b->proxy_ca_pem) &&
           list_same(a->headers, b->headers) && list_same(a->allow, b->allow) &&
           list_same(a->deny, b->deny) && list_same(a->include, b->include) &&
           list_same(a->exclude, b->exclude) && source_is_same_text(a->endpoint, b->endpoint) &&
           source_is_same_text(a->layout, b->layout);
}
