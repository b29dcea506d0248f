// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_location.c - where a source is and how it is reached: images, NBD exports, proxies, and added headers. */
#include "decant/cleanup.h"
#include "decant/source.h"
#include "fuzz/fuzz.h"
#include "location/nbd_url.h"
#include "net/proxy.h"
#include "net/url.h"
#include "net/user_header.h"
#include "registry/reference.h"

/* An image reference must not be able to turn TLS off. */
static void read_image(const char *text)
{
    struct dc_reference r, same;
    struct dc_err err = {0};
    char url[DC_REGISTRY_URL], name[DC_REFERENCE_TEXT];

    (void)dc_reference_parse_options(text, &(struct dc_reference){0});
    if (dc_reference_parse(text, &r, &err) != 0)
        return;
    assert(!r.plain_http && r.host[0] && r.name[0]);
    assert(r.tag[0] || dc_oci_digest_valid(r.digest));
    dc_reference_runtime_name(text, r.digest, name);
    if (dc_reference_source_url(text, &(struct dc_image_choice){0}, false, url, &err) != 0)
        return;
    assert(dc_reference_parse_source(url, &same, &err) == 0 && !same.plain_http);
    assert(strcmp(r.host, same.host) == 0 && strcmp(r.name, same.name) == 0);
}

static void read_nbd(const char *text)
{
    struct dc_nbd_url url = {0};
    struct dc_err err = {0};

    if (dc_nbd_url_parse(text, &url, &err) != 0)
        return;
    assert(url.export && !url.host != !url.socket && !url.host == !url.port);
    dc_nbd_url_done(&url);
}

/* A proxy's text appears in messages. */
static void read_proxy(const char *text, const char *except, const char *target)
{
    const struct dc_source_spec spec = {.http_proxy = text, .no_proxy = except};
    struct dc_proxies proxies = {0};
    struct dc_url url = {0};
    struct dc_err err = {0};

    if (dc_proxies_from_spec(&spec, &proxies, &err) != 0)
        return;
    assert(!proxies.http.url || !strchr(proxies.http.url, '@'));
    if (dc_url_parse(target, &url, &err) == 0) {
        const struct dc_proxy *found = dc_proxies_find(&proxies, &url);

        assert(!found || found->url);
        dc_url_done(&url);
    }
    dc_proxies_done(&proxies);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *text = fuzz_text(&data, &size, '\0');
    dc_autofree char *except = fuzz_text(&data, &size, '\0');
    dc_autofree char *target = fuzz_text(&data, &size, '\0');
    dc_autofree char *plain = dc_url_unescape(text);
    struct dc_err err = {0};

    assert(!plain || strlen(plain) <= strlen(text));
    assert(dc_header_check(text, &err) != 0 || !strpbrk(text, "\r\n"));
    read_image(text);
    read_nbd(text);
    read_proxy(text, except, target);
    return 0;
}
