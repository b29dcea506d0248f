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
        (void)dc_buf_addf(query, "%s=%s", dc_bucket_get_version_parameter(&s->store->bucket),
                          s->call->version);
    else if (url->query && !s->store->base.reads_oldest_version)
        (void)dc_buf_adds(query, url->query);
}

static void handle_conditional_put_error(struct s3_call *s, struct dc_err *err)
{
    const int status = s->call->if_absent ? s->http.status : 0;

    if (status == STATUS_PRECONDITION_FAILED)
        err->kind = DC_EXISTS;
    else if (status == S3_NOT_IMPLEMENTED || status == S3_BAD_REQUEST)
        err->kind = DC_UNSUPPORTED;
}

static void ignore_not_found(struct s3_call *s, struct dc_err *err)
{
    if (s3_has_code(s, "NoSuchKey") || s3_has_code(s, "NoSuchVersion"))
        dc_err_clear(err);
}

static const struct s3_action head_object = {
    .method = "HEAD",
    .permission = "s3:GetObject",
    .add_query = add_version,
    .on_success = s3_parse_object_headers,
};

static const struct s3_action get = {
    .method = "GET",
    .permission = "s3:GetObject",
    .add_query = add_version,
    .on_success = s3_parse_object_headers,
};

static const struct s3_action put = {
    .method = "PUT",
    .flags = S3_CREATES | S3_CHECKED,
    .permission = "s3:PutObject",
    .on_success = s3_parse_object_headers,
    .on_error = handle_conditional_put_error,
};

static const struct s3_action erase = {
    .method = "DELETE",
    .permission = "s3:DeleteObject",
    .add_query = add_version,
    .on_error = ignore_not_found,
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

static int parse_lock_config(struct s3_call *s, struct dc_err *err)
{
    const char *state = dc_xml_text(s->response.root, "ObjectLockEnabled");

    return strcmp(state, "Enabled") == 0 ? 0 : fail_without_locks(s, err);
}

static bool is_no_lock_error(const struct s3_call *s)
{
    return s3_has_code(s, "ObjectLockConfigurationNotFoundError") ||
           s3_has_code(s, "NoSuchObjectLockConfiguration") ||
           s->http.status == S3_NOT_IMPLEMENTED;
}

static void handle_lock_config_error(struct s3_call *s, struct dc_err *err)
{
    if (is_no_lock_error(s))
        (void)fail_without_locks(s, err);
}

static void add_retention_query(const struct s3_call *s, struct dc_buf *query)
{
    (void)dc_buf_addf(query, "retention=&versionId=%s", s->call->version);
}

static int parse_retention(struct s3_call *s, struct dc_err *err)
{
    const char *date = dc_xml_text(s->response.root, "RetainUntilDate");
    int64_t until_ms = 0;

    if (date[0] && !dc_clock_parse(date, &until_ms))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s is locked until \"%.64s\", which is not a date",
                       dc_store_show(s->call), date);
    s->call->lock = (struct dc_object_lock){
        .until_s = until_ms > 0 ? (until_ms + 999) / 1000 : 0,
        .compliance = strcmp(dc_xml_text(s->response.root, "Mode"), "COMPLIANCE") == 0};
    return 0;
}

/*
 * Treats "no lock" errors as success. For an unlocked version, Ceph and SeaweedFS return the
 * error that AWS uses for a bucket without Object Lock. AWS returns InvalidRequest for any
 * version in such a bucket.
 */
static void ignore_missing_retention(struct s3_call *s, struct dc_err *err)
{
    s->call->lock = (struct dc_object_lock){0};
    if (is_no_lock_error(s) || s3_has_code(s, "InvalidRequest"))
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

static int parse_legal_hold(struct s3_call *s, struct dc_err *err)
{
    (void)err;
    s->call->has_legal_hold = strcmp(dc_xml_text(s->response.root, "Status"), "ON") == 0;
    return 0;
}

static void ignore_missing_legal_hold(struct s3_call *s, struct dc_err *err)
{
    ignore_missing_retention(s, err);
    if (s3_has_code(s, "NoSuchObjectLegalHold")) /* SeaweedFS uses this code. */
        dc_err_clear(err);
}

static const struct s3_action check_locks = {
    .method = "GET",
    .flags = S3_BUCKET_LEVEL,
    .permission = "s3:GetBucketObjectLockConfiguration",
    .add_query = add_configuration_query,
    .on_success = parse_lock_config,
    .on_error = handle_lock_config_error,
};

static const struct s3_action get_lock = {
    .method = "GET",
    .permission = "s3:GetObjectRetention",
    .add_query = add_retention_query,
    .on_success = parse_retention,
    .on_error = ignore_missing_retention,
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
    .on_success = parse_legal_hold,
    .on_error = ignore_missing_legal_hold,
};

/* --- Mapping operations to actions --- */

const struct s3_action *s3_choose_action(const struct s3_call *s)
{
    static const struct s3_action *const actions[DC_STORE_OPS] = {
        [DC_STORE_STAT] = &head_object,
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
