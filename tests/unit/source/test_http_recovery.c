// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_http_recovery.c - how a download continues after each kind of error. */
#include "base/err.h"
#include "base/num.h"
#include "lib/test.h"
#include "net/retrying_call.h"
#include "source/http/recovery.h"

#define FAR_BEHIND .has_standby = true, .repeated_bytes = 16 * DC_MIB

static const struct {
    const char *name;
    enum http_recovery expected;
    struct http_failure failure;
} failures[] = {
    {"not found", HTTP_RECOVERY_FAIL, {.kind = DC_NOT_FOUND}},
    {"a server error", HTTP_RECOVERY_RETRY, {.kind = DC_REMOTE}},
    {"the last try", HTTP_RECOVERY_RETRY, {.kind = DC_TIMEOUT, .tries = 5}},
    {"no tries left", HTTP_RECOVERY_FAIL, {.kind = DC_REMOTE, .tries = 6}},
    {"a probe", HTTP_RECOVERY_FAIL, {.kind = DC_REMOTE, .is_probe = true}},
    {"the longest Retry-After",
     HTTP_RECOVERY_RETRY,
     {.kind = DC_REMOTE, .retry_after_s = DC_RETRY_AFTER_MAX_S}},
    {"a Retry-After that is too long",
     HTTP_RECOVERY_FAIL,
     {.kind = DC_REMOTE, .retry_after_s = DC_RETRY_AFTER_MAX_S + 1, .can_restart = true}},
    {"a persistent error, first time",
     HTTP_RECOVERY_RETRY,
     {.kind = DC_REMOTE, .is_persistent = true}},
    {"a persistent error, second time",
     HTTP_RECOVERY_FAIL,
     {.kind = DC_REMOTE, .is_persistent = true, .tries = 1}},
    {"a persistent error after a success",
     HTTP_RECOVERY_RETRY,
     {.kind = DC_REMOTE, .is_persistent = true, .tries = 1, .has_existed = true}},
    {"the last resort, second time",
     HTTP_RECOVERY_RETRY,
     {.kind = DC_REMOTE, .is_last_resort = true, .tries = 1}},
    {"the last resort, third time",
     HTTP_RECOVERY_FAIL,
     {.kind = DC_REMOTE, .is_last_resort = true, .tries = 2}},
    {"the last resort with Retry-After",
     HTTP_RECOVERY_RETRY,
     {.kind = DC_REMOTE, .is_last_resort = true, .tries = 2, .retry_after_s = 1}},
    {"denied", HTTP_RECOVERY_FAIL, {.kind = DC_DENIED}},
    {"denied by a server that may be busy",
     HTTP_RECOVERY_RETRY,
     {.kind = DC_DENIED, .may_be_busy = true}},
    {"a challenge",
     HTTP_RECOVERY_RENEW_CREDENTIALS,
     {.kind = DC_DENIED, .has_challenge = true, .has_standby = true}},
    {"a stale link",
     HTTP_RECOVERY_NEW_LINK,
     {.kind = DC_DENIED, .link_is_stale = true, .may_be_busy = true}},
    {"not found on two mirrors",
     HTTP_RECOVERY_NEXT_MIRROR,
     {.kind = DC_NOT_FOUND, .may_have_mirrors = true, .tries = 1}},
    {"not found on three mirrors",
     HTTP_RECOVERY_FAIL,
     {.kind = DC_NOT_FOUND, .may_have_mirrors = true, .tries = 2}},
    {"not found, but it has existed",
     HTTP_RECOVERY_NEXT_MIRROR,
     {.kind = DC_NOT_FOUND, .may_have_mirrors = true, .tries = 5, .has_existed = true}},
    {"not found on all tries, although it has existed",
     HTTP_RECOVERY_FAIL,
     {.kind = DC_NOT_FOUND, .may_have_mirrors = true, .tries = 6, .has_existed = true}},
    {"another validator", HTTP_RECOVERY_FAIL, {.kind = DC_CHANGED, .validator_differs = true}},
    {"changed, with the same validator",
     HTTP_RECOVERY_FAIL,
     {.kind = DC_CHANGED, .can_switch_mirror = true}},
    {"another validator from a mirror",
     HTTP_RECOVERY_SWITCH_MIRROR,
     {.kind = DC_CHANGED, .validator_differs = true, .can_switch_mirror = true}},
    {"another validator, with a standby",
     HTTP_RECOVERY_STANDBY,
     {.kind = DC_CHANGED,
      .validator_differs = true,
      .can_switch_mirror = true,
      .has_standby = true}},
    {"changed, although it could restart",
     HTTP_RECOVERY_FAIL,
     {.kind = DC_CHANGED, .can_restart = true}},
    {"a failed precondition",
     HTTP_RECOVERY_PLAIN_GET,
     {.kind = DC_CHANGED, .can_restart = true, .status = 412}},
    {"no tries left, but it can restart",
     HTTP_RECOVERY_PLAIN_GET,
     {.kind = DC_REMOTE, .can_restart = true, .tries = 6}},
    {"denied, with a standby",
     HTTP_RECOVERY_STANDBY,
     {.kind = DC_DENIED, .has_standby = true, .can_restart = true}},
    {"a standby, second failure",
     HTTP_RECOVERY_RETRY,
     {.kind = DC_REMOTE, .has_standby = true, .tries = 1}},
    {"a standby, third failure",
     HTTP_RECOVERY_STANDBY,
     {.kind = DC_REMOTE, .has_standby = true, .tries = 2}},
    {"a standby, with Retry-After",
     HTTP_RECOVERY_STANDBY,
     {.kind = DC_REMOTE, .has_standby = true, .retry_after_s = 1}},
    {"a timeout, with a standby far behind",
     HTTP_RECOVERY_STANDBY,
     {.kind = DC_TIMEOUT, FAR_BEHIND}},
    {"the last try, with a standby far behind",
     HTTP_RECOVERY_RETRY,
     {.kind = DC_REMOTE, FAR_BEHIND, .tries = 5}},
    {"no tries left, with a standby far behind",
     HTTP_RECOVERY_STANDBY,
     {.kind = DC_REMOTE, FAR_BEHIND, .tries = 6}},
    {"a second Retry-After, with a standby far behind",
     HTTP_RECOVERY_RETRY,
     {.kind = DC_REMOTE, FAR_BEHIND, .retry_after_s = 5, .tries = 1}},
    {"a third Retry-After, with a standby far behind",
     HTTP_RECOVERY_STANDBY,
     {.kind = DC_REMOTE, FAR_BEHIND, .retry_after_s = 5, .tries = 2}},
};

TEST(each_failure_has_its_recovery)
{
    for (size_t i = 0; i < DC_LEN(failures); i++) {
        const enum http_recovery expected = failures[i].expected;
        struct http_failure f = failures[i].failure;

        f.max_tries = 6;
        f.can_continue = true;
        if (http_choose_recovery(&f) != expected)
            fail_msg("%s: got %d", failures[i].name, (int)http_choose_recovery(&f));
        f.can_continue = false;
        assert_int_equal(http_choose_recovery(&f),
                         expected == HTTP_RECOVERY_RETRY ? HTTP_RECOVERY_FAIL : expected);
    }
}

TEST(a_range_that_saves_more_gets_more_time)
{
    assert_int_equal(http_choose_range_timeout_s(0), 2);
    assert_int_equal(http_choose_range_timeout_s(16 * DC_MIB), 10);
    assert_int_equal(http_choose_range_timeout_s(UINT64_MAX), 45);
}

TEST(a_wrong_checksum_is_final_with_a_strong_etag)
{
    static const struct {
        const char *name;
        const char *validators;
        enum dc_range_outcome outcome;
        enum dc_err_kind kind;
        bool checksum_differs, may_be_mixed;
    } rows[] = {
        {"joined ranges with a strong ETag", "\"1\" date", DC_RANGES_JOINED, DC_CORRUPT, true,
         false},
        {"joined ranges with a weak ETag", "W/\"1\" date", DC_RANGES_JOINED, DC_CORRUPT, true,
         true},
        {"a single response", "date", DC_RANGES_UNUSED, DC_CORRUPT, true, false},
        {"corrupt data without a checksum", "\"1\"", DC_RANGES_JOINED, DC_CORRUPT, false, true},
        {"the source has changed", "\"1\"", DC_RANGES_JOINED, DC_CHANGED, false, true},
        {"an error of the target", "date", DC_RANGES_JOINED, DC_DEVICE, false, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};

        print_message("%s\n", rows[i].name);
        (void)dc_fail(&err, rows[i].kind, 0, "failed");
        if (rows[i].checksum_differs)
            (void)dc_err_set_checksum_differs(&err);
        assert_int_equal(dc_download_may_be_mixed(rows[i].outcome, rows[i].validators, &err),
                         rows[i].may_be_mixed);
    }
}
