// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_journal.c - fill journals, both unchanged and with a corrected checksum. */
#include "base/text/buf.h"
#include "fill/journal.h"
#include "fill/written_map.h"
#include "fuzz/fuzz.h"

static void covers(const struct journal *j)
{
    struct written_map c = {0};
    struct dc_err err = {0};
    uint64_t off = 0, len = 0;

    if (written_open(j->volume, j->sum[0], &c, &err) == 0 &&
        written_parse_ranges(&c, j->durable)) {
        dc_autofree char *text = written_format_ranges(&c, 64);

        assert(text && c.complete_bytes <= c.size);
        if (written_find_gap(&c, 0, &off, &len))
            assert(len > 0 && !written_has(&c, off, len));
    }
    written_close(&c);
}

/* Checks that the journal survives being printed and parsed again. */
static void again(const struct journal *j)
{
    struct journal copy = {0};
    struct dc_err err = {0};
    dc_autofree char *text = journal_print(j, &err);

    assert(text);
    assert(journal_parse(text, &copy, &err) == 0);
    dc_autofree char *more = journal_print(&copy, &err);
    assert(more && strcmp(text, more) == 0);
    journal_done(&copy);
}

static void parse(const char *text)
{
    struct journal j = {0};
    struct dc_err err = {0};

    if (journal_parse(text, &j, &err) == 0) {
        again(&j);
        if (j.volume <= UINT64_C(1) << 32) /* memory use grows with the volume */
            covers(&j);
    }
    journal_done(&j);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    dc_autofree char *text = fuzz_text(&data, &size, '\0');
    struct dc_err err = {0};
    char sum[DC_SHA256_HEX];

    parse(text);
    text[strcspn(text, "\n")] = '\0';
    assert(dc_sha256_hex(text, strlen(text), sum, &err) == 0);
    dc_autofree char *whole = dc_asprintf("decant-journal 1 %s\n%s\n", sum, text);
    assert(whole);
    parse(whole);
    return 0;
}
