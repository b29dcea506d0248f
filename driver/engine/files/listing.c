// SPDX-License-Identifier: Apache-2.0
/* files/listing.c - selects the lister, and checks the result against the expected version. */
#include "files/listing.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "bucket/object_url.h"
#include "files/file_options.h"
#include "files/web_file.h"
#include "net/http.h"

/* Enough retries, one minute apart, to outlast a hub's five-minute rate limit window. */
#define TRIES 8

int listing_connect(struct dc_loop *loop, const struct dc_source_spec *spec,
                    struct dc_waker waker, struct lister_access *ret, struct dc_err *err)
{
    *ret = (struct lister_access){.loop = loop, .waker = waker, .spec = spec};
    if (dc_http_new(loop, &ret->http, err) != 0)
        return -1;
    dc_source_options_default(&ret->options);
    ret->first_tries = ret->options.max_tries;
    ret->options.max_tries = TRIES;
    ret->options.http = ret->http;
    ret->options.memory = spec->memory;
    ret->options.buffer_bytes = 256 * DC_KIB;
    ret->options.denial_is_final = true;
    dc_http_set_rate_limit(ret->http, spec->bytes_per_s);
    return dc_http_apply_network_settings(ret->http, spec, err);
}

static int check_spec(const struct dc_source_spec *spec, bool is_hub, struct dc_err *err)
{
    if (spec->disk || spec->compression || spec->key)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "files are copied unchanged; remove the disk, compression and key options");
    if (spec->layout && (!is_hub || (strcmp(spec->layout, DC_LAYOUT_HUB_CACHE) != 0 &&
                                     strcmp(spec->layout, DC_LAYOUT_HUB_REPOSITORY) != 0)))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the only layout is " DC_LAYOUT_HUB_CACHE
                       ", and it is for " DC_HUB_SCHEME);
    return 0;
}

int listing_open(struct listing *l, const struct lister_access *access, int dir,
                 struct dc_err *err)
{
    const char *url = access->spec->url ? access->spec->url : "";
    const bool is_hub = strncmp(url, DC_HUB_SCHEME, strlen(DC_HUB_SCHEME)) == 0;

    if (access->checksum && !dc_files_is_single(url))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a checksum applies only to a single file on a web server");
    if (check_spec(access->spec, is_hub, err) != 0 ||
        file_list_init(&l->list, access->spec, dir, err) != 0)
        return -1;
    if (is_hub)
        return lister_open_hub(access, &l->list, &l->lister, err);
    if (dc_is_object_url(url))
        return lister_open_bucket(access, &l->list, &l->lister, err);
    if (dc_files_is_single(url))
        return web_file_open(access, &l->list, &l->lister, err);
    if (strncmp(url, DC_REGISTRY_SCHEME, strlen(DC_REGISTRY_SCHEME)) == 0)
        return lister_open_artifact(access, &l->list, &l->lister, err);
    return dc_fail(
        err, DC_BAD_INPUT, 0,
        "the source cannot list files; expected https://, s3://, gs://, hf:// or docker://");
}

static int end_listing(struct listing *l, struct dc_err *err)
{
    const char *expected = l->lister->access.version;

    if (file_list_end(&l->list, l->digest, err) != 0)
        return -1;
    if (l->lister->is_single_file) { /* Its HTTP source has checked the version. */
        (void)snprintf(l->validator, sizeof l->validator, "%s",
                       web_file_get_validator(l->lister));
        return 0;
    }
    if (l->lister->version[0])
        (void)snprintf(l->validator, sizeof l->validator, "%s", l->lister->version);
    else
        (void)snprintf(l->validator, sizeof l->validator, "list%.80s", strchr(l->digest, ':'));
    if (!expected || strcmp(expected, l->validator) == 0)
        return 0;
    return dc_fail(err, DC_CHANGED, 0,
                   "the source has changed: files were added, replaced or deleted since it was "
                   "first listed");
}

enum dc_pull listing_step(struct listing *l, struct dc_err *err)
{
    const enum dc_pull got = lister_step(l->lister, err);

    return got == DC_PULL_END && end_listing(l, err) != 0 ? DC_PULL_FAIL : got;
}

const char *listing_get_wait_reason(const struct listing *l)
{
    if (!l->lister)
        return "";
    const struct dc_source *source = l->lister->page ? l->lister->page : l->lister->open_source;
    return source ? source->wait_reason : l->lister->wait_reason;
}

void listing_close(struct listing *l)
{
    lister_close(dc_steal(l->lister));
    file_list_done(&l->list);
}
