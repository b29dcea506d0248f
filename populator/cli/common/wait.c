// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/wait.c - how commands wait for the cluster, and what they report when they stop
 * waiting.
 */
#include "cli/common/wait.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "cli/common/text_output.h"
#include "copy/report.h"

#define FIRST_POLL_MS   250u
#define LONGEST_POLL_MS 1000u
/* How long the API server may be unreachable during a wait that has no deadline. */
#define OUTAGE_NS (120 * DC_NS_PER_S)

/*
 * Erase the progress line. Returns false if standard error is not a terminal that supports
 * this.
 */
static bool erase_progress(void)
{
    const char *term = getenv("TERM");

    return isatty(STDERR_FILENO) && !(term && strcmp(term, "dumb") == 0) &&
           fputs("\r\033[K", stderr) >= 0;
}

void cli_notify(const struct cli_session *s, const char *fmt, ...)
{
    char text[2048];
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    (void)erase_progress();
    copy_print_line(stderr, "%s: %s", s->settings->command, text);
}

void cli_set_interrupt_message(struct cli_session *s, const char *fmt, ...)
{
    va_list args;

    va_start(args, fmt);
    (void)vsnprintf(s->interrupt_message, sizeof s->interrupt_message, fmt, args);
    va_end(args);
}

static bool is_outage(const struct dc_err *err)
{
    return err->kind == DC_UNAVAILABLE || err->kind == DC_TIMEOUT;
}

static void print_state(struct cli_session *s, const char *state)
{
    if (!state || !state[0] || strncmp(s->state, state, sizeof s->state - 1) == 0)
        return;
    (void)snprintf(s->state, sizeof s->state, "%s", state);
    if (state[0] == '\r' && erase_progress())
        fprintf(stderr, "%s: %s", s->settings->command,
                dc_escape_unprintable(state + 1, (char[60]){0}, 60));
    else
        cli_notify(s, "%s", state + (state[0] == '\r'));
}

enum cli_progress cli_wait(struct cli_session *s, cli_check_fn *check, void *arg,
                           uint64_t until_ns, struct dc_err *err)
{
    uint64_t answered_ns = dc_clock_ns();

    for (unsigned ms = FIRST_POLL_MS;; ms = DC_MIN(ms + ms / 4, LONGEST_POLL_MS)) {
        dc_autobuf struct dc_buf state = DC_BUF(CLI_OUTPUT_MAX);
        const enum cli_progress progress = check(arg, &state, err);
        const uint64_t now_ns = dc_clock_ns();

        if (is_outage(err) && (until_ns > 0 || now_ns - answered_ns < OUTAGE_NS)) {
            (void)dc_buf_addf(&state, "retrying: %s", err->msg);
            dc_err_clear(err);
        } else if (progress != CLI_WAITS) {
            if (s->state[0] == '\r')
                (void)erase_progress();
            return progress;
        } else {
            answered_ns = now_ns;
        }
        print_state(s, state.data);
        if (until_ns > 0 && now_ns >= until_ns)
            (void)dc_fail(err, DC_TIMEOUT, 0, "no progress for %" PRIu64 " s (--patience): %s",
                          s->settings->stall_timeout_s, s->state);
        if (err->kind != DC_OK || cli_pause(s, ms, err) != 0)
            return CLI_FAILED;
    }
}

enum copy_exit cli_finish(struct cli_session *s, enum copy_exit code, const struct dc_err *err)
{
    code = code == COPY_EXIT_OK ? cli_exit_code_for_error(err) : code;
    if (s->timed_out && code != COPY_EXIT_OK) {
        cli_notify(s, "timed out after %" PRIu64 " s", s->settings->timeout_s);
        code = COPY_EXIT_CLUSTER;
    } else if (err->kind != DC_OK) {
        cli_notify(s, "%s", err->msg);
    }
    if (code != COPY_EXIT_OK && (s->interrupted || is_outage(err) || err->kind == DC_DENIED))
        fputs(s->interrupt_message, stderr);
    cli_session_close(s);
    return code;
}

const json_t *cli_get_condition(const json_t *object, const char *type)
{
    return dc_json_find(dc_json_at(object, "status.conditions"), "type", type);
}

void cli_describe_condition(const json_t *condition, struct dc_buf *state)
{
    (void)dc_buf_adds(state, condition ? dc_json_text_or_empty(condition, "message")
                                       : "waiting for the controller");
}
