// SPDX-License-Identifier: Apache-2.0
/* push/lock.c - set, extend and read the locks of versions. */
#include "push/lock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/time/clock.h"
#include "bucket/xml.h"
#include "chain/backup_names.h"
#include "decant/cleanup.h"
#include "push/versions.h"

enum { STATUS_NOT_IMPLEMENTED = 501 };

static bool has_element(const char *document, const char *name, const char *value)
{
    char text[16];

    return dc_xml_text(document, NULL, name, text, sizeof text) && strcmp(text, value) == 0;
}

/* --- The bucket --- */

static char *make_configuration_query(void *arg)
{
    (void)arg;
    return strdup("object-lock=");
}

int dc_lock_check_bucket(struct dc_bucket *b, struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end)
    struct dc_bucket_call c = {.call = {.server = &b->server, .method = "GET"},
                               .about_bucket = true,
                               .make_query = make_configuration_query,
                               .permission = "s3:GetBucketObjectLockConfiguration"};
    const int rc = dc_bucket_call_run(&c, err);

    if (rc == 0 && has_element(dc_call_text(&c.call), "ObjectLockEnabled", "Enabled"))
        return 0;
    if (rc != 0 && strcmp(c.code, "ObjectLockConfigurationNotFoundError") != 0 &&
        c.call.status != STATUS_NOT_IMPLEMENTED)
        return -1;
    dc_err_clear(err);
    return dc_fail(err, DC_PRECONDITION, 0,
                   "%s: the bucket has no Object Lock, so nothing is stored; enable it for the "
                   "bucket, or use one that was created with it",
                   b->name);
}

static int check_date(const struct dc_bucket *b, struct dc_err *err)
{
    char until[DC_RFC3339_SIZE];

    if (b->lock.until_s > dc_clock_wall_ms() / 1000)
        return 0;
    dc_clock_rfc3339(b->lock.until_s * 1000, false, until);
    return dc_fail(err, DC_PRECONDITION, 0,
                   "%s: the lock was to end at %s, which has passed; store it again with a "
                   "longer duration",
                   b->name, until);
}

int dc_lock_begin(struct dc_bucket *b, const struct dc_object_lock *lock, struct dc_err *err)
{
    b->lock = *lock;
    if (lock->until_s == 0)
        return 0;
    return check_date(b, err) == 0 ? dc_lock_check_bucket(b, err) : -1;
}

/* --- One version --- */

int dc_lock_read(struct dc_bucket *b, const char *version, struct dc_object_lock *ret,
                 struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end)
    struct dc_bucket_call c = {.call = {.server = &b->server, .method = "GET"},
                               .query = dc_asprintf("retention=&versionId=%s", version),
                               .permission = "s3:GetObjectRetention"};
    char date[64];
    int64_t until_ms = 0;

    /* InvalidRequest: the bucket has no Object Lock. */
    if (dc_bucket_call_run(&c, err) != 0 &&
        strcmp(c.code, "NoSuchObjectLockConfiguration") != 0 &&
        strcmp(c.code, "InvalidRequest") != 0 && c.call.status != STATUS_NOT_IMPLEMENTED)
        return -1;
    dc_err_clear(err);
    const char *text = dc_call_text(&c.call);
    if (dc_xml_text(text, NULL, "RetainUntilDate", date, sizeof date) && date[0] &&
        !dc_clock_parse(date, &until_ms))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is locked until \"%s\", which is not a date",
                       b->name, date);
    *ret = (struct dc_object_lock){.until_s = until_ms > 0 ? (until_ms + 999) / 1000 : 0,
                                   .compliance = has_element(text, "Mode", "COMPLIANCE")};
    return 0;
}

static int put_retention(struct dc_bucket *b, const char *version, struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end)
    struct dc_bucket_call c = {.call = {.server = &b->server, .method = "PUT"},
                               .query = dc_asprintf("retention=&versionId=%s", version),
                               .header = "Content-Type: application/xml",
                               .permission = "s3:PutObjectRetention",
                               .is_setting = true};
    char until[DC_RFC3339_SIZE], body[256], hex[DC_SHA256_HEX];

    dc_clock_rfc3339(b->lock.until_s * 1000, false, until);
    (void)snprintf(body, sizeof body,
                   "<Retention xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><Mode>%s"
                   "</Mode><RetainUntilDate>%s</RetainUntilDate></Retention>",
                   dc_object_lock_mode(&b->lock), until);
    c.call.body = body;
    c.call.len = strlen(body);
    if (dc_sha256_hex(body, c.call.len, hex, err) != 0)
        return -1;
    (void)snprintf(c.digest, sizeof c.digest, "sha256:%s", hex);
    return dc_bucket_call_run(&c, err);
}

static bool has_lock(const struct dc_object_lock *is, const struct dc_object_lock *wanted)
{
    return is->until_s >= wanted->until_s && is->compliance == wanted->compliance;
}

/* Headers are not enough: another push may have begun the upload, and a store may ignore them. */
int dc_lock_version(struct dc_bucket *b, const char *version, struct dc_err *err)
{
    struct dc_object_lock is;
    char id[DC_VERSION_SIZE]; /* version may be b's, which each answer changes */

    if (b->lock.until_s == 0)
        return 0;
    if (!version[0])
        return dc_fail(err, DC_PRECONDITION, 0,
                       "%s: the store names no version of it, so it cannot be locked; expected "
                       "a bucket with versions and Object Lock",
                       b->name);
    (void)snprintf(id, sizeof id, "%s", version);
    if (check_date(b, err) != 0 || dc_lock_read(b, id, &is, err) != 0)
        return -1;
    if (is.until_s > 0 && is.compliance != b->lock.compliance)
        return dc_fail(err, DC_EXISTS, 0, "%s has a lock of the mode %s; expected %s", b->name,
                       dc_object_lock_mode(&is), dc_object_lock_mode(&b->lock));
    if (!has_lock(&is, &b->lock) &&
        (put_retention(b, id, err) != 0 || dc_lock_read(b, id, &is, err) != 0))
        return -1;
    if (has_lock(&is, &b->lock))
        return 0;
    return dc_fail(err, DC_PRECONDITION, 0,
                   "%s: the store has accepted its lock, but does not show it; expected a "
                   "store with Object Lock",
                   b->name);
}

int dc_lock_extend(struct dc_bucket *b, const char *version, struct dc_err *err)
{
    const bool compliance = b->lock.compliance;
    struct dc_object_lock is;

    if (dc_lock_read(b, version, &is, err) != 0)
        return -1;
    if (is.until_s >= b->lock.until_s)
        return 0;
    b->lock.compliance = is.until_s > 0 ? is.compliance : compliance;
    const int rc = dc_lock_version(b, version, err);
    b->lock.compliance = compliance;
    return rc;
}

/* --- A chain --- */

/* Of the folder that b is about. decant push makes none. */
static int lock_mark(struct dc_bucket *b, struct dc_err *err)
{
    struct dc_oldest_version mark;

    if (dc_bucket_turn_beside(b, DC_BACKUP_OWNER, err) != 0)
        return -1;
    if (dc_versions_find_oldest(b, &mark, err) == 0)
        return dc_lock_version(b, mark.id, err);
    if (err->kind != DC_NOT_FOUND)
        return -1;
    dc_err_clear(err);
    return 0;
}

int dc_lock_chain(struct dc_bucket *b, const char *url, const struct dc_chain_index *index,
                  struct dc_err *err)
{
    if (b->lock.until_s == 0)
        return 0;
    for (unsigned i = 0; i < index->n_objects; i++) {
        const struct dc_chain_object *o = &index->objects[i];
        dc_autofree char *there = dc_chain_locate(url, o->reference, err);

        if (!there || dc_bucket_turn_to(b, there, err) != 0)
            return -1;
        if (!o->version)
            return dc_fail(err, DC_EXISTS, 0, "%s was stored before the bucket had versions",
                           b->name);
        if (dc_lock_version(b, o->version, err) != 0 || lock_mark(b, err) != 0)
            return -1;
    }
    return dc_bucket_turn_to(b, url, err) == 0 ? lock_mark(b, err) : -1;
}
