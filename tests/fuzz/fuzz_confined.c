// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_confined.c - messages from a sandboxed process. Each one that passes validation
 * must be safe for the parent to use.
 */
#include "base/err.h"
#include "base/num.h"
#include "base/text/text.h"
#include "fuzz/fuzz.h"
#include "sandbox/messages.h"

static void check_shown(const char *text, size_t size)
{
    bool seen = true;

    assert(memchr(text, '\0', size));
    while (*text && seen)
        text += dc_scan_printable_char(text, &seen);
    assert(seen);
}

/*
 * The input is the message type, then runs that each set bytes: a 2-byte offset, a length and a
 * value.
 */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sandbox_message m = {.type = fuzz_choice(&data, &size)};
    const struct sandbox_report *r = &m.report;
    struct dc_err err;

    for (; size >= 4; data += 4, size -= 4) {
        const size_t at = dc_be16(data) % sizeof m;

        memset((char *)&m + at, data[3], DC_MIN((size_t)data[2], sizeof m - at));
    }
    if (!sandbox_message_check(&m))
        return 0;
    if (m.type == SANDBOX_RESULT) {
        check_shown(m.result.error.text, sizeof m.result.error.text);
        check_shown(m.result.left_out, sizeof m.result.left_out);
        check_shown(m.result.file.version, sizeof m.result.file.version);
        assert(!strchr(m.result.file.version, '"'));
    }
    if (m.type != SANDBOX_PROGRESS && m.type != SANDBOX_DONE)
        return 0;
    sandbox_error_unpack(&r->error, &err);
    assert(dc_err_reason(err.kind) && dc_remedy_code(dc_err_remedy(&err)));
    assert(!r->progress.engine || strlen(r->progress.engine) > 0);
    assert(memchr(r->info.labels, '\0', sizeof r->info.labels));
    check_shown(err.msg, sizeof err.msg);
    check_shown(r->progress.digest, sizeof r->progress.digest);
    check_shown(r->progress.note, sizeof r->progress.note);
    check_shown(r->info.format, sizeof r->info.format);
    return 0;
}
