// SPDX-License-Identifier: Apache-2.0
/* source/http/recovery.h - decides how a download continues after an error. No I/O. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "source/source.h"

enum http_recovery {
    HTTP_RECOVERY_FAIL,
    HTTP_RECOVERY_RETRY,       /* Repeat the request after the backoff or Retry-After. */
    HTTP_RECOVERY_NEXT_MIRROR, /* Repeat it soon, since it may reach another server. */
    HTTP_RECOVERY_RENEW_CREDENTIALS,
    HTTP_RECOVERY_NEW_LINK,      /* Request the original URL for a new redirect. */
    HTTP_RECOVERY_SWITCH_MIRROR, /* Accept a different ETag or date. */
    HTTP_RECOVERY_STANDBY,       /* Continue on the paused response. */
    HTTP_RECOVERY_PLAIN_GET,     /* Restart at byte 0, and compare the repeated bytes. */
};

/* A failed request, and the state of its download. */
struct http_failure {
    enum dc_err_kind kind;
    int status;
    uint32_t retry_after_s;
    /* Earlier failures since the last progress, and the limit on them. */
    unsigned tries, max_tries;

    bool validator_differs; /* The response had the right size, but another ETag or date. */
    bool has_challenge;     /* A registry asks for new credentials. */
    bool link_is_stale;     /* A cached redirect target rejected the request. */
    bool may_be_busy;       /* The denial may mean "too many connections". */
    bool may_have_mirrors;  /* Another server may answer the same URL differently. */
    bool is_persistent;     /* For example, an unknown host name. */

    bool has_existed;       /* This source or an earlier attempt has seen the file. */
    bool is_probe;          /* Probes leave retrying to their caller. */
    bool is_last_resort;    /* Another way of reading the file has already failed. */
    bool can_continue;      /* Another response can be joined to the bytes received so far. */
    bool can_switch_mirror; /* A checksum or a comparison would reveal a different file. */
    bool can_restart;       /* A plain GET can replace this range request. */
    bool has_standby;
    uint64_t repeated_bytes; /* What the standby would deliver for a second time. */
};

enum http_recovery http_choose_recovery(const struct http_failure *f);

/*
 * Returns how long to wait for a range request, if the alternative is to download
 * `repeated_bytes` again.
 */
uint32_t http_choose_range_timeout_s(uint64_t repeated_bytes);

/*
 * Returns true if `err` may come from joining responses of different file versions, so that one
 * plain GET may succeed. `validators` is in dc_version_print() format.
 */
bool dc_download_may_be_mixed(enum dc_range_outcome outcome, const char *validators,
                              const struct dc_err *err);
