// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/wait.c - how commands wait for the cluster, and what they report when they stop
 * waiting.
 */
#include "cli/common/wait.h"

#include <inttypes.h>
#include <stdarg.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "base/time/backoff.h"
#include "base/time/clock.h"
#include "cli/common/controller_lease.h"
#include "cli/common/text_output.h"
#include "copy/report.h"
#include "runtime/progress_state.h"

#define FIRST_POLL_MS   100u
#define LONGEST_POLL_MS 1000u
/* Each pause is this fraction longer than the last, so that polling adds little to a wait. */
#define POLL_GROWTH_DIVISOR 16u
/* How long the API server may be unreachable during a wait that has no deadline. */
#define OUTAGE_NS (120 * DC_NS_PER_S)
/* Minimum interval between routine lines when standard error is not a terminal. */
#define LOG_INTERVAL_NS (10 * DC_NS_PER_S)
/* How often a waiting command checks that a controller is running. */
#define LEASE_CHECK_NS (20 * DC_NS_PER_S)
/* See cli_await_validation(). */
#define VALIDATION_NS (10 * DC_NS_PER_S)
/* How long an operation may wait for a person before the command reports that as a failure. */
#define BLOCKED_NS (30 * DC_NS_PER_S)
/* The first character of a state that is a routine step. */
#define STEP_MARKER '\r'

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

void cli_warn_if_no_controller(struct cli_session *s)
{
    DC_AUTO(cli_api_call_done) struct cli_api_call lease = {0};

    if (s->has_no_controller)
        return;
    cli_find_controller_lease(s, &lease);
    s->has_no_controller = cli_is_controller_stopped(&lease, dc_clock_wall_ms());
    if (s->has_no_controller)
        cli_notify(s, "warning: no Decant controller is running, so nothing is populated or "
                      "backed up. Ask an administrator to run `kubectl decant doctor`");
}

static bool is_outage(const struct dc_err *err)
{
    return err->kind == DC_UNAVAILABLE || err->kind == DC_TIMEOUT;
}

/* Return the columns that are left for a state after the name of the command. */
static unsigned count_state_columns(const struct cli_session *s)
{
    struct winsize w;
    const unsigned columns =
        ioctl(STDERR_FILENO, TIOCGWINSZ, &w) == 0 && w.ws_col > 0 ? w.ws_col : 100;

    return DC_MIN(DC_MAX(columns, 40u), (unsigned)COPY_LINE) -
           (unsigned)strlen(s->settings->command) - 2;
}

void cli_describe_step(struct dc_buf *state, const char *step)
{
    (void)dc_buf_addf(state, "%c%s", STEP_MARKER, step);
}

void cli_describe_transfer(struct cli_session *s, uint64_t done, uint64_t total,
                           struct dc_buf *state)
{
    const struct dc_fill_progress progress = {
        .state = DC_FILL_WRITING, .written = done, .image = total};
    char bar[COPY_LINE];

    if (done < s->transferred_bytes)
        s->transfer_rate = (struct copy_rate){0};
    s->transferred_bytes = done;
    copy_rate_add(&s->transfer_rate, dc_clock_ns(), &progress);
    copy_bar_text(&progress, &s->transfer_rate, false, count_state_columns(s), bar);
    cli_describe_step(state, bar);
}

void cli_describe_listing(uint64_t files, struct dc_buf *state)
{
    char line[COPY_LINE];

    cli_describe_step(state, copy_listing_text(files, line));
}

static const char *skip_step_marker(const char *state)
{
    return state + (state[0] == STEP_MARKER);
}

void cli_print_state(struct cli_session *s, const char *state)
{
    char line[COPY_LINE];

    if (!state || !state[0])
        return;
    if (state[0] != STEP_MARKER)
        s->unprinted_step[0] = '\0';
    if (strncmp(s->state, state, sizeof s->state - 1) == 0)
        return;
    (void)snprintf(s->unprinted_step, sizeof s->unprinted_step, "%s", skip_step_marker(state));
    if (state[0] == STEP_MARKER && erase_progress()) {
        fprintf(stderr, "%s: %s", s->settings->command,
                dc_escape_unprintable(state + 1, line, count_state_columns(s)));
    } else if (state[0] != STEP_MARKER ||
               dc_clock_ns() - s->state_printed_ns >= LOG_INTERVAL_NS) {
        cli_notify(s, "%s", skip_step_marker(state));
        s->unprinted_step[0] = '\0';
    } else {
        return;
    }
    (void)snprintf(s->state, sizeof s->state, "%s", state);
    s->state_printed_ns = dc_clock_ns();
}

void cli_print_listing(struct cli_session *s, uint64_t files)
{
    dc_autobuf struct dc_buf state = DC_BUF(CLI_OUTPUT_MAX);

    if (s->state_printed_ns == 0)
        s->state_printed_ns = dc_clock_ns();
    cli_describe_listing(files, &state);
    cli_print_state(s, state.data);
}

void cli_erase_step(const struct cli_session *s)
{
    if (s->state[0] == STEP_MARKER)
        (void)erase_progress();
}

void cli_note_progress(struct cli_session *s)
{
    s->progress_ns = dc_clock_ns();
}

uint64_t cli_get_stall_deadline(const struct cli_session *s)
{
    return s->progress_ns + s->settings->stall_timeout_s * DC_NS_PER_S;
}

int cli_pause_before_retry(struct cli_session *s, unsigned attempt, struct dc_err *err)
{
    static const struct dc_backoff backoff = {.base_ms = 50, .cap_ms = LONGEST_POLL_MS};

    return cli_pause(s, dc_backoff_around_ms(&backoff, attempt, UINT8_MAX / 2), err);
}

enum cli_progress cli_wait(struct cli_session *s, cli_check_fn *check, void *arg,
                           uint64_t until_ns, struct dc_err *err)
{
    uint64_t answered_ns = dc_clock_ns(), lease_checked_ns = answered_ns;

    if (s->state_printed_ns == 0)
        s->state_printed_ns = answered_ns;
    for (unsigned ms = FIRST_POLL_MS;;
         ms = DC_MIN(ms + ms / POLL_GROWTH_DIVISOR, LONGEST_POLL_MS)) {
        dc_autobuf struct dc_buf state = DC_BUF(CLI_OUTPUT_MAX);
        const enum cli_progress progress = check(arg, &state, err);
        const uint64_t now_ns = dc_clock_ns();

        if (is_outage(err) && (until_ns > 0 || now_ns - answered_ns < OUTAGE_NS)) {
            (void)dc_buf_addf(&state, "retrying: %s", err->msg);
            dc_err_clear(err);
        } else if (progress != CLI_WAITS) {
            cli_erase_step(s);
            if (!s->interrupted)
                s->unprinted_step[0] = '\0';
            return progress;
        } else {
            answered_ns = now_ns;
        }
        cli_print_state(s, state.data);
        if (answered_ns - lease_checked_ns >= LEASE_CHECK_NS) {
            lease_checked_ns = answered_ns;
            cli_warn_if_no_controller(s);
        }
        if (until_ns > 0 && now_ns >= until_ns &&
            (s->progress_ns == 0 || now_ns >= cli_get_stall_deadline(s)))
            (void)dc_fail(err, DC_TIMEOUT, 0, "no progress for %" PRIu64 " s (--patience): %s",
                          s->settings->stall_timeout_s,
                          skip_step_marker(state.data ? state.data : s->state));
        if (err->kind != DC_OK || cli_pause(s, ms, err) != 0)
            return CLI_FAILED;
    }
}

enum cli_progress cli_report_progress(struct cli_session *s, cli_check_fn *check, void *arg,
                                      const char *name, struct dc_err *err)
{
    dc_autobuf struct dc_buf state = DC_BUF(CLI_OUTPUT_MAX);

    cli_warn_if_no_controller(s);
    if (s->settings->watch)
        return cli_wait(s, check, arg, 0, err);
    const enum cli_progress progress = check(arg, &state, err);

    if (progress != CLI_WAITS)
        return progress;
    dc_autofree char *line = dc_xasprintf("%s has not finished yet: %s", name,
                                          skip_step_marker(state.data ? state.data : ""));

    return cli_print_result(s->settings->output, name, line, err) == 0 ? CLI_WAITS : CLI_FAILED;
}

int cli_await_validation(struct cli_session *s, cli_check_fn *check, void *arg,
                         struct dc_err *err)
{
    const uint64_t until_ns = dc_clock_ns() + VALIDATION_NS;
    enum cli_progress progress;

    if (!s->settings->no_wait)
        return cli_wait(s, check, arg, 0, err) == CLI_DONE ? 0 : -1;
    do {
        dc_autobuf struct dc_buf state = DC_BUF(CLI_OUTPUT_MAX);

        progress = check(arg, &state, err);
    } while (progress == CLI_WAITS && dc_clock_ns() < until_ns &&
             cli_pause(s, FIRST_POLL_MS, err) == 0);
    return progress == CLI_FAILED || err->kind != DC_OK ? -1 : 0;
}

bool cli_should_give_up(struct cli_session *s, enum cli_obstacle obstacle)
{
    const uint64_t now_ns = dc_clock_ns();

    if (obstacle == CLI_NO_OBSTACLE || s->settings->watch) {
        s->blocked_ns = 0;
        return false;
    }
    if (s->blocked_ns == 0)
        s->blocked_ns = now_ns;
    return now_ns - s->blocked_ns >=
           (obstacle == CLI_NEEDS_PERSON ? BLOCKED_NS : DC_STUCK_MS * DC_NS_PER_MS);
}

enum copy_exit cli_finish(struct cli_session *s, enum copy_exit code, const struct dc_err *err)
{
    code = code == COPY_EXIT_OK ? cli_exit_code_for_error(err) : code;
    if (s->interrupted && code != COPY_EXIT_OK && s->unprinted_step[0])
        cli_notify(s, "%s", s->unprinted_step);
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

void cli_describe_condition(const json_t *condition, struct dc_buf *state)
{
    (void)dc_buf_adds(state, condition ? dc_json_text_or_empty(condition, "message")
                                       : "waiting for the controller");
}
