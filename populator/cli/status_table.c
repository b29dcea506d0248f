// SPDX-License-Identifier: Apache-2.0
/* cli/status_table.c - claims as a table with bars, as lines, or as JSON. */
#include "cli/claims.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "cli/text.h"
#include "copy/progress.h"

enum {
    BAR = 20,
    PROGRESS = BAR + 10, /* with "[", "] " and the percentage */
    RATE = 13,           /* "1023.9 MiB/s" */
    ETA = 8,
    NOTE = 4, /* how deep a note stands */
};

static void percent_text(const struct cli_claim *c, char *ret, size_t size)
{
    char done[DC_SIZE_TEXT];

    if (c->percent >= 100)
        (void)snprintf(ret, size, "100%%");
    else if (c->percent >= 0)
        (void)snprintf(ret, size, "%.1f%%", c->percent);
    else if (c->done > 0)
        (void)snprintf(ret, size, "%s", dc_size_text(c->done, done));
    else
        (void)snprintf(ret, size, "-");
}

static void progress_text(const struct cli_claim *c, char *ret, size_t size)
{
    char bar[BAR + 1], percent[DC_SIZE_TEXT];
    size_t full = c->percent >= 0 ? (size_t)(c->percent * BAR / 100) : 0;

    percent_text(c, percent, sizeof percent);
    if (c->percent < 0) {
        (void)snprintf(ret, size, "%s", percent);
        return;
    }
    memset(bar, ' ', BAR);
    memset(bar, '=', full);
    if (full < BAR)
        bar[full] = '>';
    bar[BAR] = '\0';
    (void)snprintf(ret, size, "[%s] %6s", bar, percent);
}

static void rate_text(const struct cli_claim *c, char *ret, size_t size)
{
    char text[DC_SIZE_TEXT];

    (void)snprintf(ret, size, "-");
    if (c->rate > 0 && cli_claim_moves(c))
        (void)snprintf(ret, size, "%s/s", dc_size_text(c->rate, text));
}

static void eta_text(const struct cli_claim *c, char *ret, size_t size)
{
    char text[COPY_TIME_TEXT];
    uint64_t s;

    (void)snprintf(ret, size, "-");
    if (cli_claim_eta(c, &s))
        (void)snprintf(ret, size, "%s", copy_time_text(s, text));
}

struct widths {
    size_t ns, name, phase;
};

static struct widths measure_widths(const struct cli_claim *claims, size_t n)
{
    struct widths w = {strlen("NAMESPACE"), strlen("CLAIM"), strlen("PHASE")};

    for (size_t i = 0; i < n; i++) {
        size_t ns = strlen(claims[i].ns), name = strlen(claims[i].name);
        size_t phase = strlen(claims[i].phase);

        w.ns = DC_MAX(w.ns, ns);
        w.name = DC_MAX(w.name, name);
        w.phase = DC_MAX(w.phase, phase);
    }
    return w;
}

static void write_row(const struct cli_text *how, const struct widths *w,
                      const struct cli_claim *c, struct dc_buf *out)
{
    char progress[64], rate[64], eta[64];

    progress_text(c, progress, sizeof progress);
    rate_text(c, rate, sizeof rate);
    eta_text(c, eta, sizeof eta);
    if (how->namespaces)
        cli_text_cell(out, c->ns, w->ns);
    cli_text_cell(out, c->name, w->name);
    cli_text_cell(out, c->phase, w->phase);
    cli_text_cell(out, progress, PROGRESS);
    cli_text_cell(out, rate, RATE);
    cli_text_cell(out, eta, ETA);
    cli_text_clean(out, c->node[0] ? c->node : "-");
    (void)dc_buf_adds(out, "\n");
}

/* What it waits for; of one that is being filled what went wrong on the way. */
static char *note_of(const struct cli_claim *c)
{
    if (cli_claim_waits(c) && c->reason[0])
        return dc_asprintf("%s: %s", c->reason, c->message);
    if (!cli_claim_done(c) && c->last_error[0])
        return dc_asprintf("before: %s", c->last_error);
    return NULL;
}

static size_t lines_of(const char *text)
{
    size_t n = 0;

    for (; *text; text++)
        n += *text == '\n';
    return n;
}

static void write_summary(const struct cli_claim *claims, size_t n, struct dc_buf *out)
{
    const char *sep = ": ";

    (void)dc_buf_addf(out, "%zu %s", n, n == 1 ? "claim" : "claims");
    for (size_t i = 0; i < n; i++) {
        size_t same = 0;
        bool first = true;

        for (size_t k = 0; k < n; k++) {
            bool is = strcmp(claims[k].phase, claims[i].phase) == 0;

            first = first && !(is && k < i);
            same += is;
        }
        if (!first)
            continue;
        (void)dc_buf_addf(out, "%s%zu ", sep, same);
        cli_text_clean(out, claims[i].phase);
        sep = ", ";
    }
    (void)dc_buf_adds(out, "\n");
}

void cli_text_table(const struct cli_text *how, const struct cli_claim *claims, size_t n,
                    struct dc_buf *out)
{
    static const struct cli_claim none = {.ns = "", .name = "", .phase = ""};
    struct widths w = measure_widths(n ? claims : &none, n ? n : 1);
    size_t used = 2; /* lines: the header and the summary */

    if (how->namespaces)
        cli_text_cell(out, "NAMESPACE", w.ns);
    cli_text_cell(out, "CLAIM", w.name);
    cli_text_cell(out, "PHASE", w.phase);
    cli_text_cell(out, "PROGRESS", PROGRESS);
    cli_text_cell(out, "RATE", RATE);
    cli_text_cell(out, "ETA", ETA);
    (void)dc_buf_adds(out, "NODE\n");
    for (size_t i = 0; i < n; i++) {
        dc_autobuf struct dc_buf one = DC_BUF(64 * DC_KIB);
        dc_autofree char *note = note_of(&claims[i]);

        write_row(how, &w, &claims[i], &one);
        if (note)
            cli_text_wrap(&one, note, NOTE, how->columns);
        used += one.data ? lines_of(one.data) : 0;
        if (how->lines && used + 1 >= how->lines && i + 1 < n) {
            (void)dc_buf_addf(out, "... and %zu more\n", n - i);
            break;
        }
        (void)dc_buf_adds(out, one.data ? one.data : "");
    }
    write_summary(claims, n, out);
}

void cli_text_line(const struct cli_text *how, const struct cli_claim *c, struct dc_buf *out)
{
    dc_autofree char *note = note_of(c);
    char percent[64], rate[64], eta[64];

    percent_text(c, percent, sizeof percent);
    rate_text(c, rate, sizeof rate);
    eta_text(c, eta, sizeof eta);
    if (how->namespaces) {
        cli_text_clean(out, c->ns);
        (void)dc_buf_adds(out, "/");
    }
    cli_text_cell(out, c->name, 0);
    cli_text_cell(out, c->phase, strlen("Provisioning"));
    cli_text_cell(out, percent, strlen("99.9%"));
    if (cli_claim_moves(c))
        (void)dc_buf_addf(out, "%s  ETA %s  ", rate, eta);
    cli_text_clean(out, c->node);
    if (note) {
        (void)dc_buf_adds(out, c->node[0] ? "  " : "");
        cli_text_clean(out, note);
    }
    (void)dc_buf_adds(out, "\n");
}

static json_t *as_json(const struct cli_claim_list *s)
{
    dc_autojson json_t *items = json_array();

    for (size_t i = 0; items && i < s->n; i++)
        if (json_array_append_new(items, cli_claim_json(&s->claims[i])) != 0)
            return NULL;
    return items ? json_pack("{sO}", "items", items) : NULL;
}

int cli_claim_list_print(const struct cli_claim_list *s, const struct cli_scope *place,
                         enum cli_output output, struct dc_err *err)
{
    dc_autobuf struct dc_buf page = DC_BUF(CLI_PAGE_MAX);
    struct cli_text how = {.namespaces = !place->ns};
    unsigned lines;

    if (output == CLI_OUTPUT_JSON)
        return cli_print_json(as_json(s), err);
    cli_terminal(&how.columns, &lines);
    if (s->n == 0 && place->ns)
        (void)dc_buf_addf(&page, "namespace %s has no claims that name a source of Decant\n",
                          place->ns);
    else if (s->n == 0)
        (void)dc_buf_adds(&page, "no claim names a source of Decant\n");
    else
        cli_text_table(&how, s->claims, s->n, &page);
    return page.failed ? dc_fail(err, DC_NO_MEMORY, 0, "claims") : cli_print(page.data, err);
}
