// SPDX-License-Identifier: Apache-2.0
/* node/fill/shared_downloads.c - groups the fills that may share a download. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "location/spec_fields.h"
#include "location/struct_fields.h"
#include "node/fill/fill.h"

struct dc_shared_download {
    struct dc_shared_downloads *all;
    struct dc_shared_download *next;
    char key[DC_DIGEST_TEXT];
    struct dc_fill_group *group;
    struct dc_sandboxed_group sandboxed;
    struct dc_loop *loop;
    unsigned refs; /* Protected by `all->lock`. */
};

void dc_shared_downloads_init(struct dc_shared_downloads *s)
{
    *s = (struct dc_shared_downloads){0};
    pthread_mutex_init(&s->lock, NULL);
}

void dc_shared_downloads_done(struct dc_shared_downloads *s)
{
    assert(!s->first);
    pthread_mutex_destroy(&s->lock);
}

/* --- Group keys --- */

static int compute_group_key(const char *tenant, const struct dc_fill_spec *spec,
                             char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_PACKED_MAX);

    dc_fields_pack(dc_fill_fields, DC_FIELDS_SHARED, spec, &text);
    if (!dc_buf_adds(&text, tenant ? tenant : ""))
        return dc_fail(err, DC_NO_MEMORY, 0, "fills that share a download");
    const int rc = dc_sha256_hex(text.data, text.len, ret, err);
    explicit_bzero(text.data, text.len);
    return rc;
}

/* --- Group membership --- */

static struct dc_shared_download *find_download(const struct dc_shared_downloads *s,
                                                const char *key)
{
    struct dc_shared_download *at = s->first;

    while (at && strcmp(at->key, key) != 0)
        at = at->next;
    return at;
}

static struct dc_shared_download *add_download(struct dc_shared_downloads *s, const char *key,
                                               struct dc_loop_threads *w, struct dc_err *err)
{
    dc_autofree struct dc_shared_download *share = calloc(1, sizeof *share);

    if (!share) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "fills that share a download");
        return NULL;
    }
    if (dc_fill_group_new(&share->group, err) != 0)
        return NULL;
    (void)snprintf(share->key, sizeof share->key, "%s", key);
    share->all = s;
    share->loop = dc_loop_threads_next(w);
    share->next = s->first;
    s->first = share;
    return dc_steal(share);
}

int dc_shared_download_enter(struct dc_shared_downloads *s, const char *tenant,
                             const struct dc_fill_spec *spec, struct dc_loop_threads *w,
                             struct dc_shared_download **ret, struct dc_err *err)
{
    char key[DC_DIGEST_TEXT];

    if (compute_group_key(tenant, spec, key, err) != 0)
        return -1;
    pthread_mutex_lock(&s->lock);
    struct dc_shared_download *share = find_download(s, key);
    if (!share)
        share = add_download(s, key, w, err);
    if (share)
        share->refs++;
    pthread_mutex_unlock(&s->lock);
    if (!share)
        return -1;
    *ret = share;
    return 0;
}

struct dc_loop *dc_shared_download_loop(const struct dc_shared_download *share)
{
    return share->loop;
}

struct dc_fill_group *dc_shared_download_group(const struct dc_shared_download *share)
{
    return share->group;
}

struct dc_sandboxed_group *dc_shared_download_child(struct dc_shared_download *share)
{
    return &share->sandboxed;
}

/*
 * The last member can free the group on its own thread, because all fills have left the loop.
 */
void dc_shared_download_leave(struct dc_shared_download *share)
{
    if (!share)
        return;
    struct dc_shared_downloads *s = share->all;
    pthread_mutex_lock(&s->lock);
    bool last = --share->refs == 0;
    struct dc_shared_download **at = &s->first;
    while (last && *at != share)
        at = &(*at)->next;
    if (last)
        *at = share->next;
    pthread_mutex_unlock(&s->lock);
    if (!last)
        return;
    dc_fill_group_free(share->group);
    free(share);
}
