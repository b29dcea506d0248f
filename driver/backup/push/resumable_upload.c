// SPDX-License-Identifier: Apache-2.0
/*
 * push/resumable_upload.c - the life cycle of a multipart upload.
 *
 * AWS orders writes by their start time, so an old upload can complete successfully and still
 * be hidden by a newer object. See "Concurrent multipart upload operations" in the S3 user
 * guide.
 */
#include "push/resumable_upload.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/err.h"
#include "store/store.h"

enum {
    STATUS_BAD_REQUEST = 400,
    STATUS_TOO_LARGE = 413,
    STATUS_BAD_RANGE = 416, /* Ceph's answer to a list of parts that is too long. */
    STATUS_NOT_IMPLEMENTED = 501,
};

#define UPLOAD_CALL(u, OP, ...) \
    DC_PREFIX_CALL((u)->prefix, OP, (u)->name, .upload = &(u)->upload, __VA_ARGS__)

int dc_upload_ignore_refusal(struct dc_err *err)
{
    if ((err->kind == DC_REMOTE && dc_err_http_status(err) != STATUS_NOT_IMPLEMENTED) ||
        err->kind == DC_TIMEOUT || err->kind == DC_CANCELLED || err->kind == DC_NO_MEMORY)
        return -1;
    dc_err_clear(err);
    return 0;
}

bool dc_upload_is_refused(const struct dc_err *err)
{
    const int status = dc_err_http_status(err);

    return err->kind == DC_BAD_INPUT &&
           (status == STATUS_BAD_REQUEST || status == STATUS_TOO_LARGE ||
            status == STATUS_BAD_RANGE);
}

/* --- Finding an upload to resume --- */

static int track_latest_upload(void *arg, const struct dc_object *o, struct dc_err *err)
{
    struct dc_object *latest = arg;

    if (o->modified_ms < latest->modified_ms)
        return 0;
    free(latest->name);
    *latest = (struct dc_object){.name = strdup(o->name), .modified_ms = o->modified_ms};
    return latest->name ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "upload");
}

/*
 * Fails with DC_EXISTS if the object may have been written after the upload started. Its date
 * has one-second resolution.
 */
static int check_age(const struct dc_resumable_upload *u, int64_t begun_ms, struct dc_err *err)
{
    struct dc_object object;

    if (dc_prefix_stat_object(u->prefix, u->name, &object, err) != 0)
        return err->kind == DC_NOT_FOUND ? dc_upload_ignore_refusal(err) : -1;
    if (object.modified_ms / 1000 < begun_ms / 1000)
        return 0;
    return dc_fail(err, DC_EXISTS, 0, "the upload is older than the object");
}

/*
 * Fails with DC_EXISTS if an earlier release, or a push of a disk of another size, chose other
 * parts. The highest part may be the last, which is shorter.
 */
static int check_part_size(const struct dc_multipart *u, struct dc_err *err)
{
    for (unsigned i = 0; i + 1 < u->n; i++)
        if (u->parts[i].bytes > 0 && u->parts[i].bytes != u->part_bytes)
            return dc_fail(err, DC_EXISTS, 0, "the upload has parts of another size");
    return 0;
}

/*
 * List the parts before checking the age, because a directory store rejects that while another
 * push is still running.
 */
static int resume_upload(struct dc_resumable_upload *u, int64_t begun_ms, struct dc_err *err)
{
    if (dc_store_run(&UPLOAD_CALL(u, LIST_PARTS), NULL, NULL, err) != 0)
        return -1;
    if (check_part_size(&u->upload, err) == 0 && check_age(u, begun_ms, err) == 0)
        return 0;
    if (err->kind == DC_EXISTS) /* No push will use these parts, and stores charge for them. */
        dc_resumable_upload_abort(u);
    return -1;
}

int dc_resumable_upload_find(struct dc_resumable_upload *u, struct dc_err *err)
{
    struct dc_object latest = {0};
    const int rc =
        dc_store_run(&UPLOAD_CALL(u, LIST_UPLOADS), track_latest_upload, &latest, err);

    u->upload.id = latest.name;
    if (rc == 0 && (!latest.name || resume_upload(u, latest.modified_ms, err) == 0))
        return 0;
    u->cannot_resume = rc != 0 || (err->kind != DC_EXISTS && err->kind != DC_NOT_FOUND);
    dc_multipart_done(&u->upload);
    return dc_upload_ignore_refusal(err);
}

bool dc_resumable_upload_has_part(const struct dc_resumable_upload *u,
                                  const struct dc_part *part)
{
    uint8_t sha256[DC_SHA256_BYTES];
    char md5[DC_DIGEST_TEXT];

    if (part->number > u->upload.n || u->upload.parts[part->number - 1].bytes != part->len)
        return false;
    const struct dc_stored_part *stored = &u->upload.parts[part->number - 1];
    dc_sha256_bytes(part->digest, sha256);
    return memcmp(sha256, stored->sha256, sizeof sha256) == 0 ||
           (dc_etag_to_md5(stored->etag, md5) && strcmp(md5, part->md5) == 0);
}

/* --- Starting, completing and aborting --- */

void dc_resumable_upload_abort(struct dc_resumable_upload *u)
{
    if (u->upload.id)
        dc_store_run_cleanup(&UPLOAD_CALL(u, ABORT));
    dc_multipart_done(&u->upload);
}

int dc_resumable_upload_begin(struct dc_resumable_upload *u, struct dc_err *err)
{
    dc_resumable_upload_abort(u);
    return dc_store_run(&UPLOAD_CALL(u, BEGIN, .lock = u->prefix->lock), NULL, NULL, err);
}

static int abort_listed(void *arg, const struct dc_object *o, struct dc_err *err)
{
    struct dc_resumable_upload *u = arg;

    u->upload.id = o->name;
    return dc_store_run(&UPLOAD_CALL(u, ABORT), NULL, NULL, err) == 0
               ? 0
               : dc_upload_ignore_refusal(err);
}

int dc_resumable_upload_abort_all(const struct dc_store_prefix *f, const char *name,
                                  struct dc_err *err)
{
    struct dc_resumable_upload u = {.prefix = f, .name = name};

    return dc_store_run(&UPLOAD_CALL(&u, LIST_UPLOADS), abort_listed, &u, err) == 0
               ? 0
               : dc_upload_ignore_refusal(err);
}

static bool is_different_object(const struct dc_object *made, const struct dc_object *shown)
{
    if (made->etag[0] && shown->etag[0])
        return !dc_etag_is_same(made->etag, shown->etag);
    return made->version[0] && shown->version[0] && strcmp(made->version, shown->version) != 0;
}

/*
 * Checks that the completed object is the current one. Write-only credentials skip this, which
 * is safe because they never resume an upload.
 */
static int check_visible(const struct dc_resumable_upload *u, const struct dc_object *made,
                         struct dc_err *err)
{
    struct dc_object shown;
    const bool is_shown = dc_prefix_stat_object(u->prefix, u->name, &shown, err) == 0;

    if (!is_shown && err->kind != DC_NOT_FOUND)
        return dc_upload_ignore_refusal(err);
    if (is_shown && !is_different_object(made, &shown))
        return 0;
    dc_err_clear(err);
    return dc_fail(err, DC_CHANGED, 0,
                   "%s: the store accepted the upload, but shows %s: the object was written or "
                   "deleted after the upload began; push it again",
                   dc_prefix_object_path(u->prefix, u->name),
                   is_shown ? "different content" : "nothing");
}

int dc_resumable_upload_complete(struct dc_resumable_upload *u, unsigned n,
                                 struct dc_object *ret, struct dc_err *err)
{
    struct dc_store_call c = UPLOAD_CALL(u, COMPLETE, .part = n);

    if (dc_store_run(&c, NULL, NULL, err) != 0) {
        u->cannot_resume |= dc_upload_is_refused(err);
        return -1;
    }
    dc_multipart_done(&u->upload);
    *ret = c.object;
    return check_visible(u, ret, err);
}
