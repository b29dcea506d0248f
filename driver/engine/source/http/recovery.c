// SPDX-License-Identifier: Apache-2.0
/* source/http/recovery.c - decides how a download continues after an error. */
#include "source/http/recovery.h"

#include "base/err.h"
#include "base/num.h"
#include "net/retrying_call.h"

enum {
    /* Retries before a cheap alternative is used, or a file is reported as missing. */
    FEW_TRIES = 2,
    RANGE_TIMEOUT_MIN_S = 2,
    /* Below the 60 s after which nginx closes the paused response. */
    RANGE_TIMEOUT_MAX_S = 45,
};
/* Not downloading this much again is worth one second of waiting. */
#define BYTES_PER_SECOND_WAITED (2 * DC_MIB)
/* From this size on, a repeated download costs more than a full series of retries. */
#define COSTLY_BYTES (16 * DC_MIB)

uint32_t http_choose_range_timeout_s(uint64_t repeated_bytes)
{
    return (uint32_t)DC_MIN(RANGE_TIMEOUT_MIN_S + repeated_bytes / BYTES_PER_SECOND_WAITED,
                            (uint64_t)RANGE_TIMEOUT_MAX_S);
}

static enum http_recovery give_up_request(const struct http_failure *f)
{
    if (f->has_standby)
        return HTTP_RECOVERY_STANDBY;
    /* Some servers answer every If-Range with 412, so that status proves no change. */
    const bool has_changed = f->kind == DC_CHANGED && f->status != 412;
    return f->can_restart && !has_changed ? HTTP_RECOVERY_PLAIN_GET : HTTP_RECOVERY_FAIL;
}

static bool is_standby_better_than_retry(const struct http_failure *f)
{
    if (f->kind == DC_REMOTE && f->repeated_bytes >= COSTLY_BYTES)
        return f->retry_after_s * (f->tries + 1) >
               http_choose_range_timeout_s(f->repeated_bytes);
    return f->tries >= FEW_TRIES || f->retry_after_s > 0 || f->kind == DC_TIMEOUT;
}

static bool has_tries_left(const struct http_failure *f)
{
    if (f->is_probe)
        return false;
    if (f->is_persistent && !f->has_existed)
        return f->tries == 0;
    if (f->is_last_resort && f->retry_after_s == 0 && f->tries >= FEW_TRIES)
        return false;
    return f->tries < f->max_tries;
}

static enum http_recovery recover_from_temporary_error(const struct http_failure *f)
{
    if (f->has_standby && is_standby_better_than_retry(f))
        return HTTP_RECOVERY_STANDBY;
    if (f->retry_after_s > DC_RETRY_AFTER_MAX_S)
        return HTTP_RECOVERY_FAIL;
    if (!has_tries_left(f))
        return give_up_request(f);
    return f->can_continue ? HTTP_RECOVERY_RETRY : HTTP_RECOVERY_FAIL;
}

enum http_recovery http_choose_recovery(const struct http_failure *f)
{
    if (f->validator_differs && f->has_standby)
        return HTTP_RECOVERY_STANDBY;
    if (f->validator_differs && f->can_switch_mirror)
        return HTTP_RECOVERY_SWITCH_MIRROR;
    if (f->has_challenge)
        return HTTP_RECOVERY_RENEW_CREDENTIALS;
    if (f->link_is_stale)
        return HTTP_RECOVERY_NEW_LINK;
    if (f->kind == DC_REMOTE || f->kind == DC_TIMEOUT || f->may_be_busy)
        return recover_from_temporary_error(f);
    if (f->may_have_mirrors && f->tries < f->max_tries &&
        (f->has_existed || f->tries < FEW_TRIES))
        return HTTP_RECOVERY_NEXT_MIRROR;
    return give_up_request(f);
}

bool dc_download_may_be_mixed(enum dc_range_outcome outcome, const char *validators,
                              const struct dc_err *err)
{
    /* If all responses had the same strong ETag, an outdated checksum is far more likely. */
    if (dc_err_checksum_differs(err) && validators[0] == '"')
        return false;
    return outcome == DC_RANGES_JOINED && (err->kind == DC_CORRUPT || err->kind == DC_CHANGED);
}
