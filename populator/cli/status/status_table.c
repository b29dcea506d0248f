// SPDX-License-Identifier: Apache-2.0
/*
 * cli/status/status_table.c - formats the status of PVCs as a table with progress bars, as
 * lines, or as JSON.
 */
#include "cli/common/pvc_status.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "cli/common/text_output.h"
#include "copy/progress.h"
#include "kube/object.h"
#include "runtime/storage/volume_node.h"
#include "shared/source_spec/content_record.h"

enum {
    BAR = 20,
    PROGRESS = BAR + 10, /* The bar plus its brackets and the percentage. */
    RATE = 13,           /* Wide enough for "1023.9 MiB/s". */
    ETA = 8,
    NARROWEST_NAME = 16,
    DETAIL_INDENT = 4, /* Indentation of the message below a row. */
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
    if (c->rate > 0 && cli_claim_is_copying(c))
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

enum column {
    COL_NAMESPACE,
    COL_NAME,
    COL_PHASE,
    COL_PROGRESS,
    COL_RATE,
    COL_ETA,
    COL_NODE,
    COLUMNS
};
static const char *const headers[COLUMNS] = {"NAMESPACE", "PVC", "PHASE", "PROGRESS",
                                             "RATE",      "ETA", "NODE"};

/* A column of width 0 is hidden. */
struct widths {
    size_t of[COLUMNS];
};

static bool fits_terminal(const struct widths *w, unsigned columns)
{
    size_t total = 0;

    for (size_t i = 0; i < COLUMNS; i++)
        total += w->of[i] > 0 ? w->of[i] + 2 : 0;
    return columns == 0 || total - 2 <= columns;
}

static struct widths measure_widths(const struct cli_text *how, const struct cli_claim *claims,
                                    size_t n)
{
    /* Columns to hide or shrink, in this order, until the table fits the terminal. */
    static const size_t reductions[][2] = {
        {COL_NODE, 0}, {COL_RATE, 0}, {COL_PROGRESS, PROGRESS - BAR}, {COL_ETA, 0}};
    struct widths w = {{[COL_PROGRESS] = PROGRESS, [COL_RATE] = RATE, [COL_ETA] = ETA}};

    for (size_t i = 0; i < COLUMNS; i++)
        w.of[i] = DC_MAX(w.of[i], strlen(headers[i]));
    for (size_t i = 0; i < n; i++) {
        w.of[COL_NAMESPACE] = DC_MAX(w.of[COL_NAMESPACE], strlen(claims[i].ns));
        w.of[COL_NAME] = DC_MAX(w.of[COL_NAME], strlen(claims[i].name));
        w.of[COL_PHASE] = DC_MAX(w.of[COL_PHASE], strlen(claims[i].phase));
        w.of[COL_NODE] = DC_MAX(w.of[COL_NODE], strlen(claims[i].node));
    }
    if (!how->namespaces)
        w.of[COL_NAMESPACE] = 0;
    for (size_t i = 0; i < DC_LEN(reductions) && !fits_terminal(&w, how->columns); i++)
        w.of[reductions[i][0]] = reductions[i][1];
    while (w.of[COL_NAME] > NARROWEST_NAME && !fits_terminal(&w, how->columns))
        w.of[COL_NAME]--;
    return w;
}

/*
 * Write one row, which continues on the next line after a name that is wider than its column.
 * `color` is the escape sequence for the phase column, or NULL.
 */
static void write_cells(const struct widths *w, const char *const cells[COLUMNS],
                        const char *color, struct dc_buf *out)
{
    size_t last = COLUMNS - 1, offset = 0;

    while (last > 0 && w->of[last] == 0)
        last--;
    for (size_t i = 0; i < last; i++) {
        if (w->of[i] == 0)
            continue;
        offset += w->of[i] + 2;
        if (i == COL_NAME && strlen(cells[i]) > w->of[i]) {
            cli_text_add_sanitized(out, cells[i]);
            (void)dc_buf_addf(out, "\n%*s", (int)offset, "");
            continue;
        }
        (void)dc_buf_adds(out, color && i == COL_PHASE ? color : "");
        cli_text_cell(out, cells[i], w->of[i]);
        (void)dc_buf_adds(out, color && i == COL_PHASE ? "\033[m" : "");
    }
    cli_text_add_sanitized(out, cells[last]);
    (void)dc_buf_adds(out, "\n");
}

/* Return the escape sequence for red (failed), green (done) or yellow (waiting), or NULL. */
static const char *choose_color(const struct cli_claim *c)
{
    if (cli_claim_has_failed(c) || c->state == DC_STATE_STUCK)
        return "\033[31m";
    if (cli_claim_is_done(c))
        return "\033[32m";
    return cli_claim_is_waiting(c) ? "\033[33m" : NULL;
}

static void write_row(const struct cli_text *how, const struct widths *w,
                      const struct cli_claim *c, struct dc_buf *out)
{
    char progress[64], rate[64], eta[64];
    const char *const cells[COLUMNS] = {
        c->ns, c->name, c->phase, progress, rate, eta, c->node[0] ? c->node : "-"};

    (w->of[COL_PROGRESS] == PROGRESS ? progress_text : percent_text)(c, progress,
                                                                     sizeof progress);
    rate_text(c, rate, sizeof rate);
    eta_text(c, eta, sizeof eta);
    write_cells(w, cells, how->color ? choose_color(c) : NULL, out);
}

static char *describe_outdated_content(const struct cli_claim *c)
{
    dc_autojson json_t *content = cli_read_content(c->pvc);
    const enum dc_content_match match = dc_compare_content(content, c->source);
    const char *source = dc_json_text_or_empty(content, "source");

    if (match == DC_CONTENT_OTHER_VERSION && dc_json_str(c->source, "status.version"))
        return dc_xasprintf("Outdated: %s publishes %s, and this PVC's version is %s", source,
                            dc_json_str(c->source, "status.version"),
                            dc_json_text_or_empty(content, "version"));
    if (match == DC_CONTENT_OTHER_VERSION)
        return dc_xasprintf("Outdated: %s has changed since this PVC was populated", source);
    if (match != DC_CONTENT_OTHER_SPEC)
        return NULL;
    return dc_xasprintf("Outdated: %s %s has changed since this PVC was populated from %s",
                        dc_claim_source_kind(c->pvc), dc_name(c->source), source);
}

static void write_content(const struct cli_claim *c, struct dc_buf *out)
{
    static const char *const fields[][2] = {{"source", "Source:"},
                                            {"version", "Version:"},
                                            {"digest", "Digest:"},
                                            {"time", "Populated:"}};
    dc_autojson json_t *content = cli_read_content(c->pvc);

    (void)dc_buf_adds(out, content ? "\n" : "");
    for (size_t i = 0; i < DC_LEN(fields); i++) {
        if (!dc_json_str(content, fields[i][0]))
            continue;
        cli_text_cell(out, fields[i][1], strlen("Populated:"));
        cli_text_wrap(out, dc_json_str(content, fields[i][0]), 0, 0);
    }
}

/*
 * Return why the PVC is stuck, waiting, outdated or limited to one node, or else its last
 * error, or NULL. The caller frees the text.
 */
static char *format_detail(const struct cli_claim *c)
{
    char age[CLI_AGE_TEXT];

    if (c->state == DC_STATE_STUCK)
        return dc_xasprintf("stuck for %s: %s: %s", cli_age_text(c->failing_s, age), c->reason,
                            c->last_error);
    if (cli_claim_is_waiting(c) && c->reason[0])
        return dc_xasprintf("%s: %s", c->reason, c->message);
    if (!cli_claim_is_done(c) && c->last_error[0])
        return dc_xasprintf("last error: %s", c->last_error);
    if (!cli_claim_is_done(c))
        return NULL;
    const char *node = dc_json_annotation(c->pvc, DC_ANNOTATION_ONLY_NODE);
    char *outdated = describe_outdated_content(c);

    return outdated || !node ? outdated
                             : dc_xasprintf("only pods on node %s can use this PVC", node);
}

static void write_summary(const struct cli_claim *claims, size_t n, struct dc_buf *out)
{
    const char *sep = ": ";

    (void)dc_buf_addf(out, "%zu %s", n, n == 1 ? "PVC" : "PVCs");
    for (size_t i = 0; i < n; i++) {
        size_t same = 0;
        bool first = true;

        for (size_t k = 0; first && k < n; k++) {
            bool is = strcmp(claims[k].phase, claims[i].phase) == 0;

            first = !(is && k < i);
            same += is;
        }
        if (!first)
            continue;
        (void)dc_buf_addf(out, "%s%zu ", sep, same);
        cli_text_add_sanitized(out, claims[i].phase);
        sep = ", ";
    }
    (void)dc_buf_adds(out, "\n");
}

void cli_format_status_table(const struct cli_text *how, const struct cli_claim *claims,
                             size_t n, struct dc_buf *out)
{
    const struct widths w = measure_widths(how, claims, n);
    size_t used = 2; /* Rows used so far, starting with the header and the summary. */

    write_cells(&w, headers, NULL, out);
    for (size_t i = 0; i < n; i++) {
        dc_autobuf struct dc_buf one = DC_BUF(64 * DC_KIB);
        dc_autofree char *note = format_detail(&claims[i]);

        write_row(how, &w, &claims[i], &one);
        if (note)
            cli_text_wrap(&one, note, DETAIL_INDENT, how->columns);
        used += one.data ? cli_count_rows(one.data, how->columns) : 0;
        if (how->lines && used + 1 >= how->lines && i + 1 < n) {
            (void)dc_buf_addf(out, "... and %zu more\n", n - i);
            break;
        }
        (void)dc_buf_adds(out, one.data ? one.data : "");
    }
    write_summary(claims, n, out);
}

void cli_format_status_line(const struct cli_text *how, const struct cli_claim *c,
                            struct dc_buf *out)
{
    dc_autofree char *note = format_detail(c);
    char percent[64], rate[64], eta[64];

    percent_text(c, percent, sizeof percent);
    rate_text(c, rate, sizeof rate);
    eta_text(c, eta, sizeof eta);
    if (how->namespaces) {
        cli_text_add_sanitized(out, c->ns);
        (void)dc_buf_adds(out, "/");
    }
    cli_text_cell(out, c->name, 0);
    cli_text_cell(out, c->phase, strlen("Provisioning"));
    cli_text_cell(out, percent, strlen("99.9%"));
    if (cli_claim_is_copying(c))
        (void)dc_buf_addf(out, "%s  ETA %s  ", rate, eta);
    cli_text_add_sanitized(out, c->node);
    if (note) {
        (void)dc_buf_adds(out, c->node[0] ? "  " : "");
        cli_text_add_sanitized(out, note);
    }
    (void)dc_buf_adds(out, "\n");
}

static json_t *claim_list_to_json(const struct cli_claim_list *s)
{
    dc_autojson json_t *items = json_array();

    for (size_t i = 0; i < s->n; i++)
        if (json_array_append_new(items, cli_claim_json(&s->claims[i])) != 0)
            return NULL;
    return json_pack("{sO sO* sO* sO*}", "items", items, "protection", s->protection,
                     "keptVolumes", s->kept_volumes, "retainedVolumes", s->retained_volumes);
}

int cli_claim_list_print(const struct cli_claim_list *s, const struct cli_scope *place,
                         enum cli_output output, struct dc_err *err)
{
    dc_autobuf struct dc_buf page = DC_BUF(CLI_OUTPUT_MAX);
    struct cli_text how = {.namespaces = !place->ns, .color = cli_wants_color()};
    unsigned lines;

    if (output == CLI_OUTPUT_JSON)
        return cli_print_json(claim_list_to_json(s), err);
    cli_get_terminal_size(&how.columns, &lines);
    if (s->n == 0 && place->ns)
        (void)dc_buf_addf(
            &page, "namespace %s has no PVCs that reference an Import, Clone or Upload\n",
            place->ns);
    else if (s->n == 0)
        (void)dc_buf_adds(&page, "no PVC references an Import, Clone or Upload\n");
    else
        cli_format_status_table(&how, s->claims, s->n, &page);
    if (place->name && s->n == 1 && cli_claim_is_done(s->claims))
        write_content(s->claims, &page);
    cli_format_protection(&how, s->protection, &page);
    cli_format_kept_volumes(&how, s->kept_volumes, &page);
    cli_format_kept_volumes(&how, s->retained_volumes, &page);
    return cli_print_page(&page, err);
}
