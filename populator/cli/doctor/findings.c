// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/findings.c - collect the findings of decant doctor, and write them as text or
 * JSON.
 */
#include "cli/doctor/check.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "cli/common/text_output.h"

enum { LEVEL = 5, TOPIC = 10, DEPTH = LEVEL + 2 + TOPIC + 2 };

static const char *const words[] = {
#define X(id, word, text) word,
    CLI_LEVELS(X)
#undef X
};

void cli_add_finding(struct cli_findings *f, enum cli_level level, const char *topic,
                     const char *advice, const char *fmt, ...)
{
    char *text;
    va_list args;

    if (f->n == CLI_FINDINGS_MAX) {
        f->dropped++;
        return;
    }
    va_start(args, fmt);
    const int n = vasprintf(&text, fmt, args);
    va_end(args);
    f->item[f->n++] = (struct cli_finding){.level = level,
                                           .topic = topic,
                                           .text = dc_xcheck(n < 0 ? NULL : text),
                                           .advice = advice ? dc_xstrdup(advice) : NULL};
}

void cli_findings_done(struct cli_findings *f)
{
    for (size_t i = 0; i < f->n; i++) {
        free(f->item[i].text);
        free(f->item[i].advice);
    }
    f->n = 0;
}

size_t cli_findings_count(const struct cli_findings *f, enum cli_level level)
{
    size_t n = 0;

    for (size_t i = 0; i < f->n; i++)
        n += f->item[i].level == level;
    return n;
}

/* Format one finding, with its text indented to the right of the level and topic. */
static void write_finding(const struct cli_finding *x, unsigned columns, struct dc_buf *out)
{
    dc_autobuf struct dc_buf body = DC_BUF(64u << 10);
    dc_autofree char *advice = x->advice ? dc_xasprintf("-> %s", x->advice) : NULL;

    cli_text_wrap(&body, x->text, DEPTH, columns);
    /* A command with a line break could not be pasted. */
    if (advice)
        cli_text_wrap(&body, advice, DEPTH,
                      dc_starts_with(x->advice, "kubectl ") ? 0 : columns);
    if (!body.data || body.failed)
        return;
    (void)dc_buf_addf(out, "%-*s  %-*s  %s", LEVEL, words[x->level], TOPIC, x->topic,
                      body.data + DEPTH);
}

void cli_findings_text(const struct cli_findings *f, unsigned columns, struct dc_buf *out)
{
    size_t wrong = cli_findings_count(f, CLI_WRONG), note = cli_findings_count(f, CLI_NOTE);
    size_t skipped = cli_findings_count(f, CLI_SKIPPED);

    for (size_t i = 0; i < f->n; i++)
        write_finding(&f->item[i], columns, out);
    if (f->n == 1 && f->dropped == 0)
        return; /* A single finding needs no summary. */
    if (f->dropped)
        (void)dc_buf_addf(out, "... and %zu more\n", f->dropped);
    (void)dc_buf_addf(out, "\n%zu wrong, %zu to note, %zu not checked\n", wrong, note, skipped);
}

json_t *cli_findings_json(const struct cli_findings *f)
{
    dc_autojson json_t *items = json_array();

    for (size_t i = 0; i < f->n; i++) {
        const struct cli_finding *x = &f->item[i];
        json_t *item = json_pack("{ss ss ss ss}", "level", words[x->level], "topic", x->topic,
                                 "message", x->text, "advice", x->advice ? x->advice : "");

        if (json_array_append_new(items, item) != 0)
            return NULL;
    }
    return json_pack("{sb sO}", "healthy", cli_findings_count(f, CLI_WRONG) == 0, "findings",
                     items);
}
