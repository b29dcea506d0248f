// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_url.c - a URL, and in the next line where a server redirects it to. */
#include "fuzz/fuzz.h"
#include "location/checksum_url.h"
#include "net/signed_url.h"
#include "net/url.h"

/* Checks that parsing the URL's text again gives the same URL. */
static void stable(const struct dc_url *u)
{
    struct dc_url again = {0};
    struct dc_err err = {0};

    assert(strncmp(u->text, u->https ? "https://" : "http://", u->https ? 8 : 7) == 0);
    assert(memchr(u->name, '\0', sizeof u->name));
    assert(dc_url_parse(u->text, &again, &err) == 0);
    assert(!again.user && !again.password);
    assert(strcmp(again.text, u->text) == 0);
    assert(dc_url_same_origin(&again, u) && again.https == u->https);
    dc_url_done(&again);
}

/* A checksum file gets the image's credentials, so it must stay on the image's server. */
static void check_references(const struct dc_url *image, const char *reference)
{
    struct dc_checksum_url list = {0};
    struct dc_url url = {0};

    if (dc_checksum_url_resolve(image->text, reference, &list, &(struct dc_err){0}) == 0 &&
        dc_url_parse(list.url, &url, &(struct dc_err){0}) == 0)
        assert(dc_url_same_origin(image, &url));
    dc_url_done(&url);
    dc_checksum_url_done(&list);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = fuzz_text(&data, &size, '\n'), *location = fuzz_text(&data, &size, '\0');
    struct dc_url url = {0}, next = {0};
    struct dc_err err = {0};

    if (dc_url_parse(text, &url, &err) == 0) {
        stable(&url);
        check_references(&url, location);
        if (dc_url_follow(&url, location, &next, &err) == 0) {
            stable(&next);
            assert(!next.user && !next.password);
        }
    }
    assert(dc_url_get_expiry(text).at_s >= 0);
    free(dc_url_remove_signature(text));
    dc_url_done(&next);
    dc_url_done(&url);
    free(location);
    free(text);
    return 0;
}
