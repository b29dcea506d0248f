// SPDX-License-Identifier: Apache-2.0
/* fill/journal.c - serializes and stores a fill's journal. */
#include "fill/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/system/sandbox_broker.h"
#include "base/text/buf.h"
#include "base/text/hex.h"
#include "base/text/json.h"

#define MAGIC "decant-journal 1 "

/* --- Serialization --- */

char *journal_encode_hex(const void *bytes, size_t len)
{
    char *text = malloc(2 * len + 1);

    return text ? dc_hex_encode(bytes, len, text) : NULL;
}

size_t journal_decode_digest(const struct journal *j, uint8_t *ret, size_t max)
{
    return j->digest_state && !dc_is_fips_mode() ? dc_hex_decode(j->digest_state, ret, max) : 0;
}

/* The numbers in the object "chain". */
#define CHAIN_NUMBER(key, member)             \
    {                                         \
        key, offsetof(struct journal, member) \
    }
static const struct {
    const char *key;
    size_t offset;
} chain_numbers[] = {
    CHAIN_NUMBER("blockIn", chain.point.in),
    CHAIN_NUMBER("blockOut", chain.point.out),
    CHAIN_NUMBER("at", chain.at),
    CHAIN_NUMBER("entryAt", unpacked.entry_at),
    CHAIN_NUMBER("headerRecord", unpacked.header_record),
    CHAIN_NUMBER("logBytes", unpacked.log_bytes),
    CHAIN_NUMBER("entries", unpacked.counts.entries),
    CHAIN_NUMBER("bytes", unpacked.counts.bytes),
    CHAIN_NUMBER("attributesSkipped", unpacked.counts.attributes_skipped),
    CHAIN_NUMBER("ownersSkipped", unpacked.counts.owners_skipped),
    CHAIN_NUMBER("accessReduced", unpacked.counts.access_reduced),
    CHAIN_NUMBER("fingerprint", unpacked.counts.fingerprint),
};

static bool add_chain(const struct journal *j, json_t *root)
{
    const char *name = j->unpacked.counts.first_skipped; /* Not necessarily UTF-8. */
    dc_autofree char *hex = journal_encode_hex(name, strlen(name));
    json_t *chain = json_pack("{ss ss}", "index", j->chain_index, "firstSkipped", hex);
    bool ok = json_object_set_new(root, "chain", chain) == 0;

    for (size_t i = 0; ok && i < DC_LEN(chain_numbers); i++) {
        uint64_t n;

        memcpy(&n, (const char *)j + chain_numbers[i].offset, sizeof n);
        ok = json_object_set_new(chain, chain_numbers[i].key, json_integer((json_int_t)n)) == 0;
    }
    return ok;
}

/*
 * With a bitmap, "volume" is stored as 0, so that older versions start over. They would
 * otherwise ignore the bitmap but keep its checksum.
 */
static json_t *journal_to_json(const struct journal *j)
{
    char samples[SAMPLES_TEXT];

    samples_print(&j->samples, samples);
    return json_pack("{ss ss ss ss sI sI ss* ss* ss* sI ss* ss* sI ss sI ss* ss* ss*}",
                     "source", j->source, "target", j->target, "validator", j->validator,
                     "format", j->format, "served", (json_int_t)j->served, "volume",
                     (json_int_t)(j->bits ? 0 : j->volume), "sum", j->sum[0] ? j->sum : NULL,
                     "durable", j->durable, "digest", j->digest[0] ? j->digest : NULL,
                     "digestAt", (json_int_t)j->digest_at, "digestState", j->digest_state,
                     "bits", j->bits, "bitsVolume", (json_int_t)(j->bits ? j->volume : 0),
                     "samples", samples, "length", (json_int_t)j->length, "validators",
                     j->validators[0] ? j->validators : NULL, "resource",
                     j->resource[0] ? j->resource : NULL, "targetPath",
                     j->target_path[0] ? j->target_path : NULL);
}

char *journal_print(const struct journal *j, struct dc_err *err)
{
    dc_autojson json_t *root = journal_to_json(j);
    const bool is_complete = root && (!j->chain_index[0] || add_chain(j, root));
    dc_autofree char *body = is_complete ? dc_json_text(root) : NULL;
    char sum[DC_SHA256_HEX];

    if (!body) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "journal");
        return NULL;
    }
    if (dc_sha256_hex(body, strlen(body), sum, err) != 0)
        return NULL;
    char *text = dc_asprintf("%s%s\n%s\n", MAGIC, sum, body);
    if (!text)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "journal");
    return text;
}

static bool parse_text_field(const json_t *root, const char *key, char *ret, size_t size)
{
    const char *text = dc_json_text_or_empty(root, key);

    return (size_t)snprintf(ret, size, "%s", text) < size;
}

static bool parse_size_field(const json_t *root, const char *key, uint64_t *ret)
{
    int64_t n = dc_json_int(root, key);

    *ret = (uint64_t)n;
    return n >= 0;
}

static bool copy_text_field(const json_t *root, const char *key, char **ret)
{
    const char *text = dc_json_str(root, key);

    *ret = text ? strdup(text) : NULL;
    return !text || *ret;
}

/* Parses the durable ranges or bitmap, and the size of the area they describe. */
static bool parse_durable_ranges(const json_t *root, struct journal *j)
{
    return copy_text_field(root, "durable", &j->durable) &&
           copy_text_field(root, "bits", &j->bits) &&
           parse_size_field(root, j->bits ? "bitsVolume" : "volume", &j->volume) && j->durable;
}

static bool parse_chain(const json_t *root, struct journal *j)
{
    const json_t *chain = json_object_get(root, "chain");
    char *name = j->unpacked.counts.first_skipped;

    if (!chain)
        return true;
    for (size_t i = 0; i < DC_LEN(chain_numbers); i++) {
        uint64_t n;

        if (!parse_size_field(chain, chain_numbers[i].key, &n))
            return false;
        memcpy((char *)j + chain_numbers[i].offset, &n, sizeof n);
    }
    (void)dc_hex_decode(dc_json_text_or_empty(chain, "firstSkipped"), (uint8_t *)name,
                        sizeof j->unpacked.counts.first_skipped - 1);
    return parse_text_field(chain, "index", j->chain_index, sizeof j->chain_index);
}

static bool journal_from_json(const json_t *root, struct journal *j)
{
    return parse_text_field(root, "source", j->source, sizeof j->source) &&
           parse_text_field(root, "resource", j->resource, sizeof j->resource) &&
           parse_text_field(root, "target", j->target, sizeof j->target) &&
           parse_text_field(root, "validator", j->validator, sizeof j->validator) &&
           parse_text_field(root, "validators", j->validators, sizeof j->validators) &&
           parse_text_field(root, "format", j->format, sizeof j->format) &&
           parse_text_field(root, "digest", j->digest, sizeof j->digest) &&
           parse_text_field(root, "sum", j->sum, sizeof j->sum) &&
           parse_size_field(root, "served", &j->served) &&
           parse_text_field(root, "targetPath", j->target_path, sizeof j->target_path) &&
           parse_size_field(root, "length", &j->length) &&
           samples_parse(dc_json_text_or_empty(root, "samples"), &j->samples) &&
           parse_size_field(root, "digestAt", &j->digest_at) && parse_durable_ranges(root, j) &&
           parse_chain(root, j) && copy_text_field(root, "digestState", &j->digest_state);
}

int journal_parse(const char *text, struct journal *ret, struct dc_err *err)
{
    const size_t magic = strlen(MAGIC), sum_len = DC_SHA256_HEX - 1;
    struct journal j = {0};
    char sum[DC_SHA256_HEX];
    json_t *root = NULL;

    if (strncmp(text, MAGIC, magic) != 0 ||
        strnlen(text, magic + sum_len + 1) <= magic + sum_len || text[magic + sum_len] != '\n')
        return dc_fail(err, DC_CORRUPT, 0, "it is not a Decant journal");

    const char *body = text + magic + sum_len + 1;
    size_t len = strcspn(body, "\n");
    if (dc_sha256_hex(body, len, sum, err) != 0)
        return -1;
    if (memcmp(sum, text + magic, sum_len) != 0)
        return dc_fail(err, DC_CORRUPT, 0, "the journal is damaged: its checksum is wrong");
    if (dc_json_parse(body, len, &root, err) != 0)
        return dc_wrap(err, "journal");
    bool ok = journal_from_json(root, &j);
    json_decref(root);
    if (!ok) {
        journal_done(&j);
        return dc_fail(err, DC_CORRUPT, 0, "the journal lacks required fields");
    }
    *ret = j;
    return 0;
}

void journal_done(struct journal *j)
{
    free(j->durable);
    free(j->bits);
    free(j->digest_state);
    *j = (struct journal){0};
}

/* --- File access --- */

struct journal_location {
    char *dir_copy, *name_copy;
    const char *name;
    int dir;
};

static void close_journal_location(struct journal_location *p)
{
    dc_close_at(&p->dir);
    free(p->dir_copy);
    free(p->name_copy);
}

static int open_journal_location(const char *path, struct journal_location *p,
                                 struct dc_err *err)
{
    p->dir_copy = strdup(path);
    p->name_copy = strdup(path);
    if (!p->dir_copy || !p->name_copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "journal");
    p->name = basename(p->name_copy);
    p->dir = open(dirname(p->dir_copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (p->dir < 0)
        return dc_fail(err, DC_DEVICE, errno, "the directory of the journal %s", path);
    return 0;
}

int journal_read_text(const char *path, char **ret, struct dc_err *err)
{
    DC_AUTO(close_journal_location) struct journal_location p = {.dir = -1};

    if (dc_broker())
        return dc_broker()->read_journal(path, ret, err);
    if (open_journal_location(path, &p, err) != 0)
        return -1;
    return dc_file_read(p.dir, p.name, JOURNAL_TEXT_MAX, ret, err);
}

int journal_write_text(const char *path, const char *text, struct dc_err *err)
{
    DC_AUTO(close_journal_location) struct journal_location p = {.dir = -1};

    if (dc_broker())
        return dc_broker()->write_journal(path, text, err);
    return open_journal_location(path, &p, err) == 0 ? dc_file_write(p.dir, p.name, text, err)
                                                     : -1;
}

bool journal_is_at(const char *path, int dir, const char *name)
{
    const char *slash = strrchr(path, '/'), *own = slash ? slash + 1 : path;
    char head[sizeof MAGIC] = "";

    if (strncmp(name, own, strlen(own)) != 0)
        return false;
    const bool is_temporary = strcmp(name + strlen(own), ".tmp") == 0;
    if (!is_temporary && name[strlen(own)])
        return false;
    dc_autoclose int fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return false;
    const size_t len = dc_file_read_at(fd, head, strlen(MAGIC), 0);
    return strcmp(head, MAGIC) == 0 || (is_temporary && len == 0 && errno == 0);
}

int journal_load(const char *path, struct journal *ret, bool *ret_found, struct dc_err *err)
{
    dc_autofree char *text = NULL;

    if (journal_read_text(path, &text, err) != 0)
        return -1;
    if (text && journal_parse(text, ret, err) != 0)
        return dc_wrap(err, "%s; remove the file to start over, or specify another journal",
                       path);
    *ret_found = text != NULL;
    return 0;
}

int journal_save(const char *path, const struct journal *j, struct dc_err *err)
{
    dc_autofree char *text = journal_print(j, err);

    return text ? journal_write_text(path, text, err) : -1;
}

int journal_remove(const char *path, struct dc_err *err)
{
    DC_AUTO(close_journal_location) struct journal_location p = {.dir = -1};

    if (dc_broker())
        return dc_broker()->remove_journal(path, err);
    if (open_journal_location(path, &p, err) != 0)
        return -1;
    if (unlinkat(p.dir, p.name, 0) != 0 && errno != ENOENT)
        return dc_fail(err, DC_DEVICE, errno, "remove the journal %s", path);
    return dc_dir_sync(p.dir, err);
}
