// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz_text.c - user input: checksums, checksum lists, pasted values, times and a command
 * line.
 */
#include "base/crypto/checksum_list.h"
#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/program/opts.h"
#include "base/text/normalize_text.h"
#include "base/text/text.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "fuzz/fuzz.h"

static void check_digest(const char *digest)
{
    char again[DC_DIGEST_TEXT];
    struct dc_err err = {0};

    assert(dc_checksum_parse(digest, again, &err) == 0 && strcmp(digest, again) == 0);
}

static void read_checksums(const uint8_t *data, size_t size, const char *text)
{
    char digest[DC_DIGEST_TEXT];
    struct dc_err list = {0}, one = {0};

    if (dc_checksum_list_find((const char *)data, size, "disk.img", digest, &list) == 0)
        check_digest(digest);
    if (dc_checksum_parse(text, digest, &one) == 0)
        check_digest(digest);
    if (dc_sha256_from_base64(text, digest))
        check_digest(digest);
}

static void read_saved(const uint8_t *data, size_t size)
{
    dc_autofree char *plain = malloc(DC_PLAIN_TEXT_ROOM(size));

    assert(plain);
    const size_t len = dc_normalize_text(data, size, plain);
    assert(len == strlen(plain) && !strchr(plain, '\r'));
}

static void read_pasted(char *text)
{
    dc_autobuf struct dc_buf pem = DC_BUF(1024);
    struct dc_err certificates = {0}, value = {0};
    char shown[64];
    bool seen = true;

    (void)dc_escape_unprintable(text, shown, sizeof shown);
    for (const char *at = shown; *at; assert(seen))
        at += dc_scan_printable_char(at, &seen);
    (void)dc_pasted_certificates(text, &pem, &certificates);
    assert(dc_pasted_url_len(text) <= strlen(text));
    dc_pasted_trim(text);
    assert(dc_pasted_check(text, &value) != 0 || !strpbrk(text, "\r\n"));
}

static void read_time(const char *text)
{
    const int64_t year_10000_ms = 253402300800000;
    char written[DC_RFC3339_SIZE];
    int64_t ms = 0, again = 0;

    if (!dc_clock_parse(text, &ms) || ms < 0 || ms >= year_10000_ms)
        return;
    dc_clock_rfc3339(ms, true, written);
    assert(dc_clock_parse(written, &again) && again == ms);
}

/* Each line is one argument. */
static void read_command_line(char *text)
{
    char *argv[64] = {(char[]){"fuzz"}};
    int argc = 1;
    bool flag = false;
    unsigned colour = 0;
    uint64_t size = 2;
    const char *word = NULL;
    struct dc_opt_list list = {0};
    const struct dc_opt opts[] = {
        {.name = "flag", .letter = 'f', .kind = DC_OPT_FLAG, .value = &flag, .help = ""},
        {.name = "size",
         .letter = 's',
         .kind = DC_OPT_SIZE,
         .value = &size,
         .arg = "SIZE",
         .min = 2,
         .max = 4096,
         .help = ""},
        {.name = "colour",
         .kind = DC_OPT_CHOICE,
         .value = &colour,
         .arg = "red|green",
         .help = ""},
        {.name = "list",
         .letter = 'l',
         .kind = DC_OPT_LIST,
         .value = &list,
         .arg = "ITEM",
         .help = ""},
        {0}};
    const struct dc_positional_arg words[] = {{.name = "WORD", .value = &word, .help = ""},
                                              {0}};
    const struct dc_program program = {
        .name = "fuzz", .summary = "", .opts = opts, .positional_args = words};

    while (text && argc < (int)DC_LEN(argv) - 1)
        argv[argc++] = strsep(&text, "\n");
    if (dc_opts_parse(&program, argc, argv) == DC_OPTS_RUN)
        assert(word && size >= 2 && size <= 4096 && colour < 2 && !list.item[list.n]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const uint8_t *rest = data;
    size_t left = size;
    dc_autofree char *text = fuzz_text(&rest, &left, '\0');

    read_checksums(data, size, text);
    read_saved(data, size);
    read_time(text);
    read_pasted(text);
    if (text[0] == '-') /* each mistake is printed */
        read_command_line(text);
    return 0;
}
