// SPDX-License-Identifier: Apache-2.0
/* source/http/overwrite_evidence.c - compares the dates and sizes of two responses. */
#include "source/http/overwrite_evidence.h"

#include <stdlib.h>

enum {
    /* How far the clock that dates the file may lag behind that of the web server. */
    CLOCK_SKEW_S = 60,
    /* Both dates of a response are rounded down, and are taken at different moments. */
    AGE_TOLERANCE_S = 2,
    SETTLING_S = 5,
};

bool http_can_detect_overwrite(const struct http_file_status *before)
{
    return before->modified_s > 0 && (before->has_strong_date || before->has_nginx_etag ||
                                      before->accepts_ranges || before->follows_change);
}

static int64_t get_age_s(const struct http_file_status *status)
{
    return status->responded_s - status->modified_s;
}

unsigned http_get_settling_time_s(const struct http_file_status *before)
{
    return before->follows_change && get_age_s(before) < SETTLING_S ? SETTLING_S : 0;
}

enum overwrite_evidence http_find_overwrite_evidence(const struct http_file_status *before,
                                                     const struct http_file_status *after)
{
    if (after->modified_s <= 0 || after->type_hash != before->type_hash ||
        after->is_redirected != before->is_redirected)
        return OVERWRITE_UNKNOWN;
    if (after->modified_s < before->modified_s)
        return OVERWRITE_NOT_SHOWN;
    const bool is_resized =
        before->bytes > 0 && after->bytes > 0 && after->bytes != before->bytes;
    /* A file that is being written grows within a second, and its date follows the clock. */
    if (is_resized && (before->has_nginx_etag || before->follows_change))
        return OVERWRITE_SHOWN;
    if (after->modified_s == before->modified_s)
        return OVERWRITE_RULED_OUT;
    const bool date_follows_clock =
        !before->has_nginx_etag &&
        llabs(get_age_s(after) - get_age_s(before)) <= AGE_TOLERANCE_S;
    if (date_follows_clock)
        return OVERWRITE_NOT_SHOWN;
    /* Tools such as "cp -p" give the new version a date from before the download. */
    return is_resized || after->modified_s >= before->responded_s - CLOCK_SKEW_S
               ? OVERWRITE_SHOWN
               : OVERWRITE_NOT_SHOWN;
}
