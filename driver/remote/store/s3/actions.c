// SPDX-License-Identifier: Apache-2.0
/*
 * store/s3/actions.c - the S3 actions for single objects and Object Lock, and the table of all
 * actions.
 */
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#include "base/text/buf.h"
#include "base/time/clock.h"
#include "bucket/object_url.h"
#include "decant/err.h"
#include "store/object.h"
#include "store/s3/s3.h"
#include "store/store.h"
#include "xml/xml.h"

enum { STATUS_PRECONDITION_FAILED = 412 };

/* --- Objects --- */

static void add_version(const struct s3_call *s, struct dc_buf *query)
{
    const struct dc_object_url *url = &s->store->bucket.url;

    if (s->call->version[0])
        (void)dc_buf_addf(query, "%s=%s",
                          url->store == DC_STORE_S3 ? "versionId" : "generation",
                          s->call->version);
    else if (url->query && !s->store->base.sees_oldest)
        (void)dc_buf_adds(query, url->query);
}

static void excuse_condition(struct s3_call *s, struct dc_err *err)
{
    const int status = s->call->if_absent ? s->http.status : 0;

    if (status == STATUS_PRECONDITION_FAILED)
        err->kind = DC_EXISTS;
    else if (status == S3_NOT_IMPLEMENTED || status == S3_BAD_REQUEST)
        err->kind = DC_UNSUPPORTED;
}

static void excuse_absence(struct s3_call *s, struct dc_err *err)
{
    if (s3_has_code(s, "NoSuchKey") || s3_has_code(s, "NoSuchVersion"))
        dc_err_clear(err);
}

static const struct s3_action look = {
    .method = "HEAD",
    .permission = "s3:GetObject",
    .add_query = add_version,
    .take = s3_take_head,
};

static const struct s3_action get = {
    .method = "GET",
    .permission = "s3:GetObject",
    .add_query = add_version,
    .take = s3_take_head,
};

static const struct s3_action put = {
    .method = "PUT",
    .flags = S3_CREATES | S3_CHECKED,
    .permission = "s3:PutObject",
    .take = s3_take_head,
    .excuse = excuse_condition,
};

static const struct s3_action erase = {
    .method = "DELETE",
    .permission = "s3:DeleteObject",
    .add_query = add_version,
    .excuse = excuse_absence,
};

/* --- Locks --- */

static void add_configuration_query(const struct s3_call *s, struct dc_buf *query)
{
    (void)s;
    s3_add_parameter(query, "object-lock", "");
}

static int fail_without_locks(const struct s3_call *s, struct dc_err *err)
{
    dc_err_clear(err);
    return dc_fail(err, DC_PRECONDITION, 0,
                   "%s: the bucket has no Object Lock, so nothing is stored; enable it for the "
                   "bucket, or use one that was created with it",
                   dc_store_show(s->call));
}

static int take_configuration(struct s3_call *s, struct dc_err *err)
{
    const char *state = dc_xml_text(s->answer.root, "ObjectLockEnabled");

    return strcmp(state, "Enabled") == 0 ? 0 : fail_without_locks(s, err);
}

static bool knows_no_lock(const struct s3_call *s)
{
    return s3_has_code(s, "ObjectLockConfigurationNotFoundError") ||
           s3_has_code(s, "NoSuchObjectLockConfiguration") ||
           s->http.status == S3_NOT_IMPLEMENTED;
}

static void excuse_configuration(struct s3_call *s, struct dc_err *err)
{
    if (knows_no_lock(s))
        (void)fail_without_locks(s, err);
}

static void add_retention_query(const struct s3_call *s, struct dc_buf *query)
{
    (void)dc_buf_addf(query, "retention=&versionId=%s", s->call->version);
}

static int take_retention(struct s3_call *s, struct dc_err *err)
{
    const char *date = dc_xml_text(s->answer.root, "RetainUntilDate");
    int64_t until_ms = 0;

    if (date[0] && !dc_clock_parse(date, &until_ms))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s is locked until \"%.64s\", which is not a date",
                       dc_store_show(s->call), date);
    s->call->lock = (struct dc_object_lock){
        .until_s = until_ms > 0 ? (until_ms + 999) / 1000 : 0,
        .compliance = strcmp(dc_xml_text(s->answer.root, "Mode"), "COMPLIANCE") == 0};
    return 0;
}

/*
 * Treats "no lock" errors as success. For an unlocked version, Ceph and SeaweedFS return the
 * error that AWS uses for a bucket without Object Lock. AWS returns InvalidRequest for any
 * version in such a bucket.
 */
static void excuse_retention(struct s3_call *s, struct dc_err *err)
{
    s->call->lock = (struct dc_object_lock){0};
    if (knows_no_lock(s) || s3_has_code(s, "InvalidRequest"))
        dc_err_clear(err);
}

static void add_retention(const struct s3_call *s, struct dc_buf *body)
{
    char until[DC_RFC3339_SIZE];

    dc_clock_rfc3339(s->call->lock.until_s * 1000, false, until);
    (void)dc_buf_addf(body,
                      "<Retention xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><Mode>%s"
                      "</Mode><RetainUntilDate>%s</RetainUntilDate></Retention>",
                      dc_object_lock_mode(&s->call->lock), until);
}

static void add_hold_query(const struct s3_call *s, struct dc_buf *query)
{
    (void)dc_buf_addf(query, "legal-hold=&versionId=%s", s->call->version);
}

static int take_hold(struct s3_call *s, struct dc_err *err)
{
    (void)err;
    s->call->has_legal_hold = strcmp(dc_xml_text(s->answer.root, "Status"), "ON") == 0;
    return 0;
}

static void excuse_hold(struct s3_call *s, struct dc_err *err)
{
    excuse_retention(s, err);
    if (s3_has_code(s, "NoSuchObjectLegalHold")) /* SeaweedFS uses this code. */
        dc_err_clear(err);
}

static const struct s3_action check_locks = {
    .method = "GET",
    .flags = S3_OF_BUCKET,
    .permission = "s3:GetBucketObjectLockConfiguration",
    .add_query = add_configuration_query,
    .take = take_configuration,
    .excuse = excuse_configuration,
};

static const struct s3_action get_lock = {
    .method = "GET",
    .permission = "s3:GetObjectRetention",
    .add_query = add_retention_query,
    .take = take_retention,
    .excuse = excuse_retention,
};

static const struct s3_action set_lock = {
    .method = "PUT",
    .flags = S3_SETTING,
    .permission = "s3:PutObjectRetention",
    .add_query = add_retention_query,
    .add_body = add_retention,
};

static const struct s3_action get_hold = {
    .method = "GET",
    .permission = "s3:GetObjectLegalHold",
    .add_query = add_hold_query,
    .take = take_hold,
    .excuse = excuse_hold,
};

/* --- Mapping operations to actions --- */

const struct s3_action *s3_choose_action(const struct s3_call *s)
{
    static const struct s3_action *const actions[DC_STORE_OPS] = {
        [DC_STORE_LOOK] = &look,
        [DC_STORE_READ] = &get,
        [DC_STORE_WRITE] = &put,
        [DC_STORE_DELETE] = &erase,
        [DC_STORE_LIST] = &s3_list,
        [DC_STORE_LIST_VERSIONS] = &s3_list_versions,
        [DC_STORE_LIST_UPLOADS] = &s3_list_uploads,
        [DC_STORE_LIST_PARTS] = &s3_list_parts,
        [DC_STORE_BEGIN] = &s3_begin,
        [DC_STORE_PART] = &s3_part,
        [DC_STORE_COMPLETE] = &s3_complete,
        [DC_STORE_ABORT] = &s3_abort,
        [DC_STORE_CHECK_LOCKS] = &check_locks,
        [DC_STORE_GET_LOCK] = &get_lock,
        [DC_STORE_SET_LOCK] = &set_lock,
        [DC_STORE_GET_HOLD] = &get_hold,
    };

    if (s->call->op == DC_STORE_LIST && s->store->bucket.url.store == DC_STORE_GOOGLE)
        return &s3_list_google;
    return actions[s->call->op];
}
