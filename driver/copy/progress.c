// SPDX-License-Identifier: Apache-2.0
/* copy/progress.c - computes and displays the progress of a copy. */
#include "copy/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>

#include "base/num.h"
#include "base/time/clock.h"

/* --- Calculation and formatting --- */

enum {
    MIN_COLUMNS = 20,
    BAR_MIN = 5, /* A shorter bar would be meaningless. */
    BAR_MAX = 40,
    ETA_MAX_S = 360000, /* 100 hours */
    OF_MAX = 80,
    TAIL_MAX = 256, /* Buffer size for the text after the bar. */
};

/* Returns the bytes written or verified in this run. */
static uint64_t count_bytes_of_this_run(const struct dc_fill_progress *p)
{
    if (p->state == DC_FILL_VERIFYING)
        return p->verified;
    return p->written - DC_MIN(p->resumed, p->written);
}

void copy_rate_add(struct copy_rate *r, uint64_t now_ns, const struct dc_fill_progress *p)
{
    bool verifying = p->state == DC_FILL_VERIFYING;

    if (r->verifying != verifying)
        *r = (struct copy_rate){.verifying = verifying};

    unsigned newest = (r->n + COPY_RATE_SAMPLES - 1) % COPY_RATE_SAMPLES;
    unsigned before = (r->n + COPY_RATE_SAMPLES - 2) % COPY_RATE_SAMPLES;
    bool soon = r->n >= 2 && now_ns - r->sample[before].ns < DC_NS_PER_S / 4;
    unsigned at = soon ? newest : r->n % COPY_RATE_SAMPLES;

    r->sample[at].ns = now_ns;
    r->sample[at].volume = count_bytes_of_this_run(p);
    r->sample[at].source = p->pulled;
    r->n += !soon;
}

/* Computes the average read rate if `source` is set, otherwise the write rate. */
static bool compute_rate(const struct copy_rate *r, bool source, double *ret)
{
    unsigned newest = (r->n + COPY_RATE_SAMPLES - 1) % COPY_RATE_SAMPLES;
    unsigned oldest = r->n <= COPY_RATE_SAMPLES ? 0 : r->n % COPY_RATE_SAMPLES;

    if (r->n < 2 || r->sample[newest].ns <= r->sample[oldest].ns)
        return false;
    uint64_t to = source ? r->sample[newest].source : r->sample[newest].volume;
    uint64_t from = source ? r->sample[oldest].source : r->sample[oldest].volume;
    *ret = (double)(to - DC_MIN(from, to)) * (double)DC_NS_PER_S /
           (double)(r->sample[newest].ns - r->sample[oldest].ns);
    return true;
}

bool copy_rate_get(const struct copy_rate *r, double *ret_bytes_per_s)
{
    return compute_rate(r, false, ret_bytes_per_s);
}

/* Returns the image bytes done, excluding the padding and zeros written after the image. */
static uint64_t count_image_bytes_done(const struct dc_fill_progress *p)
{
    uint64_t done = p->state == DC_FILL_VERIFYING ? p->verified : p->written;

    return p->image > 0 ? DC_MIN(done, p->image) : done;
}

/* Progress as `done` out of `all` bytes. `all` is 0 if unknown. */
struct progress_fraction {
    uint64_t done, all;
    bool source;
};

static struct progress_fraction measure_progress(const struct dc_fill_progress *p)
{
    if (p->image > 0)
        return (struct progress_fraction){.done = count_image_bytes_done(p), .all = p->image};
    if (p->state == DC_FILL_VERIFYING)
        return (struct progress_fraction){0};
    return (struct progress_fraction){
        .done = DC_MIN(p->pulled, p->total), .all = p->total, .source = true};
}

int copy_percent(const struct dc_fill_progress *p, bool ended)
{
    struct progress_fraction m = measure_progress(p);

    if (ended)
        return 100;
    if (m.all == 0)
        return -1;
    return (int)DC_MIN((double)m.done * 100 / (double)m.all, 99.0);
}

bool copy_eta(const struct dc_fill_progress *p, const struct copy_rate *r, uint64_t *ret_s)
{
    struct progress_fraction m = measure_progress(p);
    double rate;

    if (m.all == 0 || !compute_rate(r, m.source, &rate) || rate < 1)
        return false;
    double s = (double)(m.all - m.done) / rate + 0.5;
    if (s > ETA_MAX_S)
        return false;
    *ret_s = (uint64_t)s;
    return true;
}

const char *copy_time_text(uint64_t seconds, char ret[COPY_TIME_TEXT])
{
    uint64_t h = seconds / 3600, m = seconds / 60 % 60, s = seconds % 60;

    if (h > 0)
        (void)snprintf(ret, COPY_TIME_TEXT, "%" PRIu64 ":%02u:%02u", h, (unsigned)m,
                       (unsigned)s);
    else
        (void)snprintf(ret, COPY_TIME_TEXT, "%u:%02u", (unsigned)m, (unsigned)s);
    return ret;
}

/*
 * Formats the total: " of 3.00 GiB", or ", 20.0 MiB of 1.00 GiB read" if only the source size
 * is known. Until the first write, which can take minutes with a slow source, adds the bytes
 * read to show activity.
 */
static void format_total(const struct dc_fill_progress *p, char ret[OF_MAX])
{
    char done[DC_SIZE_TEXT], all[DC_SIZE_TEXT];
    struct progress_fraction m = measure_progress(p);

    ret[0] = '\0';
    if (m.all > 0 && m.source)
        (void)snprintf(ret, OF_MAX, ", %s of %s read", dc_size_text(m.done, done),
                       dc_size_text(m.all, all));
    else if (m.all > 0 && p->written == 0 && p->pulled > 0)
        (void)snprintf(ret, OF_MAX, " of %s, %s read", dc_size_text(m.all, all),
                       dc_size_text(p->pulled, done));
    else if (m.all > 0)
        (void)snprintf(ret, OF_MAX, " of %s", dc_size_text(m.all, all));
}

/* Formats the text after the bar, such as "1.20 GiB of 3.00 GiB  512.0 MiB/s  ETA 0:03". */
static void format_bar_suffix(const struct dc_fill_progress *p, const struct copy_rate *r,
                              bool ended, char ret[TAIL_MAX])
{
    char done[DC_SIZE_TEXT], per_s[DC_SIZE_TEXT];
    char time[COPY_TIME_TEXT], left[COPY_TIME_TEXT + 8] = "";
    char retries[32] = "", speed[DC_SIZE_TEXT + 8] = "", of[OF_MAX];
    char files[56] = "";
    uint64_t eta_s;
    double rate;

    format_total(p, of);
    if (p->files > 0)
        (void)snprintf(files, sizeof files, ", %" PRIu64 " of %" PRIu64 " files", p->files_done,
                       p->files);
    if (copy_rate_get(r, &rate) && (rate > 0 || compute_rate(r, true, &rate)))
        (void)snprintf(speed, sizeof speed, "  %s/s", dc_size_text((uint64_t)rate, per_s));
    if (p->retries > 0)
        (void)snprintf(retries, sizeof retries, "  %" PRIu32 " %s", p->retries,
                       p->retries == 1 ? "retry" : "retries");
    if (!ended && p->state == DC_FILL_FLUSHING)
        (void)snprintf(left, sizeof left, "  flushing");
    else if (!ended && copy_eta(p, r, &eta_s))
        (void)snprintf(left, sizeof left, "  ETA %s", copy_time_text(eta_s, time));
    (void)snprintf(ret, TAIL_MAX, "%s%s%s%s%s%s%s",
                   !ended && p->state == DC_FILL_VERIFYING ? "verifying " : "",
                   dc_size_text(count_image_bytes_done(p), done), of, files, speed, retries,
                   left);
}

void copy_bar_text(const struct dc_fill_progress *p, const struct copy_rate *r, bool ended,
                   unsigned columns, char ret[COPY_LINE])
{
    char tail[TAIL_MAX] = "", bar[BAR_MAX + 1];
    int percent = copy_percent(p, ended);
    /* The last column stays free: some terminals wrap when it is written. */
    unsigned room = DC_MIN(DC_MAX(columns, MIN_COLUMNS + 1u), COPY_LINE - 1u) - 1;

    if (p->state == DC_FILL_OPENING && !ended) {
        char read[DC_SIZE_TEXT];

        /* Once the image size is known, data read while opening is metadata tables. */
        if (p->image > 0 && p->pulled > 0)
            (void)snprintf(ret, room + 1, "reading the tables of the image, %s",
                           dc_size_text(p->pulled, read));
        else if (p->pulled > 0)
            (void)snprintf(ret, room + 1, "waiting for the source, %s read",
                           dc_size_text(p->pulled, read));
        else
            (void)snprintf(ret, room + 1, "waiting for the source");
        return;
    }
    format_bar_suffix(p, r, ended, tail);
    size_t others = strlen("100% [] ") + strlen(tail);
    if (percent < 0 || others + BAR_MIN > room) {
        size_t at = 0;

        if (percent >= 0)
            at = (size_t)snprintf(ret, room + 1, "%3d%% ", percent);
        (void)snprintf(ret + at, room + 1 - at, "%s", tail);
        return;
    }
    size_t width = DC_MIN(room - others, (size_t)BAR_MAX);
    size_t full = width * (size_t)percent / 100;
    memset(bar, ' ', width);
    memset(bar, '=', full);
    if (full < width)
        bar[full] = '>';
    bar[width] = '\0';
    (void)snprintf(ret, room + 1, "%3d%% [%s] %s", percent, bar, tail);
}

const char *copy_listing_text(uint64_t files, char ret[COPY_LINE])
{
    (void)snprintf(ret, COPY_LINE, "listing files: %" PRIu64 " so far", files);
    return ret;
}

static json_t *number_or_null(bool is, uint64_t n)
{
    return is ? json_integer((json_int_t)n) : json_null();
}

json_t *copy_progress_json(const struct dc_fill_progress *p, const struct copy_rate *r,
                           bool ended)
{
    static const char *const states[] = {[DC_FILL_OPENING] = "opening",
                                         [DC_FILL_WRITING] = "writing",
                                         [DC_FILL_FLUSHING] = "flushing",
                                         [DC_FILL_VERIFYING] = "verifying",
                                         [DC_FILL_ENDED] = "ended"};
    int percent = copy_percent(p, ended);
    uint64_t eta_s = 0;
    double rate = 0;
    bool has_rate = copy_rate_get(r, &rate), has_eta = !ended && copy_eta(p, r, &eta_s);

    json_t *j = json_pack(
        "{s:s, s:o, s:o, s:o, s:o, s:I, s:I, s:I, s:I, s:I, s:I, s:o, s:o, s:I, s:I, s:b, s:o}",
        "state", states[p->state], "format",
        p->format[0] ? json_string(p->format) : json_null(), "percent",
        number_or_null(percent >= 0, (uint64_t)percent), "total",
        number_or_null(p->total > 0, p->total), "image", number_or_null(p->image > 0, p->image),
        "pulled", (json_int_t)p->pulled, "written", (json_int_t)p->written, "durable",
        (json_int_t)p->durable, "zero", (json_int_t)p->zero, "resumed", (json_int_t)p->resumed,
        "verified", (json_int_t)p->verified, "rate", number_or_null(has_rate, (uint64_t)rate),
        "eta_seconds", number_or_null(has_eta, eta_s), "retries", (json_int_t)p->retries,
        "connections", (json_int_t)p->connections, "restarted", p->restarted, "waiting",
        p->waits[0] ? json_string(p->waits) : json_null());
    if (p->files > 0)
        (void)json_object_update_new(j, json_pack("{s:I, s:I}", "files", (json_int_t)p->files,
                                                  "files_done", (json_int_t)p->files_done));
    return j;
}

/* --- Progress on standard error --- */

enum { BAR_MS = 200, JSON_MS = 1000, COLUMNS = 80 };

static unsigned get_terminal_columns(void)
{
    struct winsize w;

    return ioctl(STDERR_FILENO, TIOCGWINSZ, &w) == 0 && w.ws_col > 0 ? w.ws_col : COLUMNS;
}

static void display_bar(struct copy_display *d, bool ended)
{
    char line[COPY_LINE];

    if (d->listed_files > 0 && d->last.state == DC_FILL_OPENING && !ended)
        (void)copy_listing_text(d->listed_files, line);
    else
        copy_bar_text(&d->last, &d->rate, ended, get_terminal_columns(), line);
    fprintf(stderr, "\r%s\033[K", line); /* ESC [K clears the rest of the line. */
    fflush(stderr);
    d->drawn = true;
}

static void display_json(struct copy_display *d, bool ended)
{
    dc_autojson json_t *j = copy_progress_json(&d->last, &d->rate, ended);

    if (d->listed_files > 0)
        (void)json_object_set_new(j, "files_listed", json_integer((json_int_t)d->listed_files));
    dc_autofree char *text = j ? dc_json_text(j) : NULL;
    if (text)
        fprintf(stderr, "%s\n", text);
}

static void display_draw(struct copy_display *d, bool ended)
{
    d->drawn_ns = dc_clock_ns();
    copy_rate_add(&d->rate, d->drawn_ns, &d->last);
    if (d->mode == COPY_PROGRESS_BAR)
        display_bar(d, ended);
    else
        display_json(d, ended);
}

static unsigned get_redraw_interval_ms(const struct copy_display *d)
{
    return d->mode == COPY_PROGRESS_BAR ? BAR_MS : JSON_MS;
}

/* Redraws on a timer rather than on progress events, so that a stalled source is visible. */
static void display_tick(struct dc_loop_timer *t)
{
    struct copy_display *d = dc_container_of(t, struct copy_display, tick);

    dc_loop_timer_arm(d->loop, t, get_redraw_interval_ms(d));
    display_draw(d, false);
}

void copy_display_open(struct copy_display *d, struct dc_loop *loop, enum copy_progress mode)
{
    const char *term = getenv("TERM");
    bool terminal = isatty(STDERR_FILENO) && (!term || strcmp(term, "dumb") != 0);

    if (mode == COPY_PROGRESS_AUTO)
        mode = terminal ? COPY_PROGRESS_BAR : COPY_PROGRESS_NONE;
    *d = (struct copy_display){.mode = mode, .loop = loop, .tick.fire = display_tick};
    if (mode != COPY_PROGRESS_NONE)
        dc_loop_timer_arm(loop, &d->tick, 0);
}

void copy_display_update(struct copy_display *d, const struct dc_fill_progress *p)
{
    if (p->restarted && !d->last.restarted && d->mode == COPY_PROGRESS_BAR)
        fprintf(stderr,
                "\r\033[Kdecant: the target or the source has changed: starting over\n");
    /* Explain a wait even if progress is turned off. JSON output has its own field for this. */
    if (p->waits[0] && strcmp(p->waits, d->last.waits) != 0 && d->mode != COPY_PROGRESS_JSON)
        fprintf(stderr, "%sdecant: waiting: %s\n", d->drawn ? "\r\033[K" : "", p->waits);
    d->last = *p;
}

void copy_display_show_listing(struct copy_display *d, uint64_t files)
{
    d->listed_files = files;
    d->last.state = DC_FILL_OPENING;
    if (d->mode != COPY_PROGRESS_NONE &&
        dc_clock_ns() - d->drawn_ns >= get_redraw_interval_ms(d) * DC_NS_PER_MS)
        display_tick(&d->tick);
}

void copy_display_close(struct copy_display *d, bool ended)
{
    if (d->mode == COPY_PROGRESS_NONE)
        return;
    dc_loop_timer_disarm(d->loop, &d->tick);
    if (d->mode == COPY_PROGRESS_JSON || ended)
        display_draw(d, ended);
    if (d->drawn)
        fputc('\n', stderr);
}
