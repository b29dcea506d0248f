// SPDX-License-Identifier: Apache-2.0
/*
 * node/state/fill_log.c - an append-only log of fills that is compacted occasionally.
 *
 * The lock order is `flush`, then `write`. One flush covers all lines written so far. A line
 * truncated by a crash has no newline and is ignored: it was never acknowledged.
 */
#include "node/state/fill_log.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "decant/cleanup.h"
#include "decant/log.h"

#define NAME "fills.log"
/* A real log stays far below this size, so a larger file is rejected. */
#define FILE_MAX (32 * DC_MIB)

struct dc_fill_log {
    int dir, fd;
    pthread_mutex_t flush, write;
    uint64_t written, flushed; /* Line counts since startup. */
    uint64_t bytes;            /* Size of the file. */
    unsigned lines;            /* Number of lines in the file. */
    bool flush_failed;         /* Protected by `flush`. */
};

/* --- Reading --- */

struct numbered_entry {
    struct dc_fill_log_entry entry;
    uint64_t line; /* Number of the last line about this fill. */
};

struct fill_list {
    struct numbered_entry *v;
    size_t n, cap;
    uint64_t lines;
    unsigned bad; /* Number of damaged lines. */
};

static void fills_done(struct fill_list *f)
{
    free(f->v);
}

static struct numbered_entry *find_fill(const struct fill_list *f, const char *fill_id)
{
    for (size_t i = f->n; i > 0; i--)
        if (strcmp(f->v[i - 1].entry.fill_id, fill_id) == 0)
            return &f->v[i - 1];
    return NULL;
}

/* Returns a slot for another fill, evicting the least recently updated one if necessary. */
static struct numbered_entry *allocate_entry(struct fill_list *f)
{
    if (f->n == DC_FILL_LOG_FILLS_MAX) {
        struct numbered_entry *oldest = f->v;

        for (size_t i = 1; i < f->n; i++)
            oldest = f->v[i].line < oldest->line ? &f->v[i] : oldest;
        return oldest;
    }
    if (f->n == f->cap) {
        size_t cap = f->cap ? 2 * f->cap : 64;
        struct numbered_entry *v = realloc(f->v, cap * sizeof *v);

        if (!v)
            return NULL;
        f->v = v;
        f->cap = cap;
    }
    return &f->v[f->n++];
}

static int add_fill(struct fill_list *f, const struct dc_fill_log_entry *line,
                    struct dc_err *err)
{
    struct numbered_entry *known = find_fill(f, line->fill_id);

    if (!known) {
        known = allocate_entry(f);
        if (!known)
            return dc_fail(err, DC_NO_MEMORY, 0, "records of earlier fills");
        *known = (struct numbered_entry){0};
    }
    dc_fill_log_merge(&known->entry, line);
    known->line = ++f->lines;
    return 0;
}

static int compare_line_numbers(const void *a, const void *b)
{
    const struct numbered_entry *x = a, *y = b;

    return (x->line > y->line) - (x->line < y->line);
}

static int parse_fill_lines(struct fill_list *f, char *text, struct dc_err *err)
{
    for (char *line = text, *end; (end = strchr(line, '\n')) != NULL; line = end + 1) {
        struct dc_fill_log_entry entry;
        struct dc_err why = {0};

        *end = '\0';
        if (dc_fill_log_parse_line(line, &entry, &why) != 0)
            f->bad++;
        else if (add_fill(f, &entry, err) != 0)
            return -1;
    }
    return 0;
}

static int load_fills(int dir, struct fill_list *ret, struct dc_err *err)
{
    dc_autofree char *text = NULL;

    if (dc_file_read(dir, NAME, FILE_MAX, &text, err) != 0)
        return dc_wrap(err, "read " NAME ", the record of earlier fills; if it is damaged, "
                            "remove it while no fill is running on this node");
    if (text && parse_fill_lines(ret, text, err) != 0)
        return -1;
    if (ret->n > 0)
        qsort(ret->v, ret->n, sizeof *ret->v, compare_line_numbers);
    return 0;
}

/* --- Writing --- */

static int open_for_append(struct dc_fill_log *l, struct dc_err *err)
{
    int fd = openat(l->dir, NAME, O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW);

    if (fd < 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "open " NAME);
    dc_close_at(&l->fd);
    l->fd = fd;
    return 0;
}

/*
 * Rewrites the log with one line per fill. The caller holds both locks, unless `l` is not
 * shared yet.
 */
static int write_compacted(struct dc_fill_log *l, const struct fill_list *f, struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(FILE_MAX);

    for (size_t i = 0; i < f->n; i++) {
        dc_autofree char *line = dc_fill_log_format_line(&f->v[i].entry);

        if (!line || !dc_buf_adds(&text, line))
            return dc_fail(err, DC_NO_MEMORY, 0, NAME);
    }
    if (dc_file_write(l->dir, NAME, text.data ? text.data : "", err) != 0 ||
        open_for_append(l, err) != 0)
        return -1;
    l->bytes = text.len;
    l->lines = (unsigned)f->n;
    return 0;
}

static int rewrite_log(struct dc_fill_log *l, struct dc_err *err)
{
    DC_AUTO(fills_done) struct fill_list f = {0};

    return load_fills(l->dir, &f, err) == 0 ? write_compacted(l, &f, err) : -1;
}

/*
 * Appends a line. Truncates after a short write, which would otherwise corrupt the next line.
 */
static int append_line(struct dc_fill_log *l, const char *line, uint64_t *ret_number,
                       struct dc_err *err)
{
    size_t len = strlen(line);
    ssize_t n = write(l->fd, line, len);

    if (n == (ssize_t)len) {
        l->bytes += len;
        l->lines++;
        *ret_number = ++l->written;
        return 0;
    }
    int sys = n < 0 ? errno : ENOSPC;
    /* Force a compaction, which drops the partial line. */
    if (n > 0 && ftruncate(l->fd, (off_t)l->bytes) != 0)
        l->lines = DC_FILL_LOG_LINES_MAX;
    return dc_fail(err, dc_file_error_kind(sys), sys, "write " NAME);
}

static int flush_lines(struct dc_fill_log *l, uint64_t number, struct dc_err *err)
{
    int rc = 0;

    pthread_mutex_lock(&l->flush);
    pthread_mutex_lock(&l->write);
    uint64_t all = l->written;
    bool done = l->flushed >= number;
    if (!done && (l->flush_failed || l->lines >= DC_FILL_LOG_LINES_MAX)) {
        rc = rewrite_log(l, err);
        l->flush_failed = rc != 0;
        done = true;
    }
    pthread_mutex_unlock(&l->write);
    if (!done && fdatasync(l->fd) != 0) {
        rc = dc_fail(err, dc_file_error_kind(errno), errno, "flush " NAME);
        /*
         * The kernel reports a writeback error only once, so the next flush must rewrite the
         * file.
         */
        l->flush_failed = true;
    }
    if (rc == 0)
        l->flushed = DC_MAX(l->flushed, all);
    pthread_mutex_unlock(&l->flush);
    return rc;
}

int dc_fill_log_add(struct dc_fill_log *l, const struct dc_fill_log_entry *entry,
                    struct dc_err *err)
{
    dc_autofree char *line = dc_fill_log_format_line(entry);
    uint64_t number = 0;

    if (!line)
        return dc_fail(err, DC_NO_MEMORY, 0, "record fill %s", entry->fill_id);
    pthread_mutex_lock(&l->write);
    int rc = append_line(l, line, &number, err);
    pthread_mutex_unlock(&l->write);
    if (rc == 0)
        rc = flush_lines(l, number, err);
    return rc == 0 ? 0 : dc_wrap(err, "record fill %s in the state directory", entry->fill_id);
}

/* --- Open and close --- */

static void fill_log_free_at(struct dc_fill_log **l)
{
    dc_fill_log_free(*l);
}

int dc_fill_log_open(const char *dir,
                     void (*found)(void *arg, const struct dc_fill_log_entry *entry), void *arg,
                     struct dc_fill_log **ret, struct dc_err *err)
{
    DC_AUTO(fills_done) struct fill_list f = {0};
    DC_AUTO(fill_log_free_at) struct dc_fill_log *l = calloc(1, sizeof *l);
    char bad[16];

    if (!l)
        return dc_fail(err, DC_NO_MEMORY, 0, NAME);
    pthread_mutex_init(&l->flush, NULL);
    pthread_mutex_init(&l->write, NULL);
    l->fd = -1;
    l->dir = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (l->dir < 0)
        return dc_fail(err, DC_DEVICE, errno, "open the state directory %s", dir);
    if (load_fills(l->dir, &f, err) != 0 || write_compacted(l, &f, err) != 0)
        return dc_wrap(err, "%s", dir);
    if (f.bad > 0) {
        (void)snprintf(bad, sizeof bad, "%u", f.bad);
        dc_log(DC_LOG_WARN, "node", "ignoring damaged lines of " NAME, {"lines", bad});
    }
    for (size_t i = 0; i < f.n; i++)
        found(arg, &f.v[i].entry);
    *ret = dc_steal(l);
    return 0;
}

void dc_fill_log_free(struct dc_fill_log *l)
{
    if (!l)
        return;
    dc_close_at(&l->fd);
    dc_close_at(&l->dir);
    pthread_mutex_destroy(&l->flush);
    pthread_mutex_destroy(&l->write);
    free(l);
}

/* --- Line format --- */

#define TEXT(key, field)                                   \
    {                                                      \
        key, offsetof(struct dc_fill_log_entry, field),    \
            sizeof(((struct dc_fill_log_entry *)0)->field) \
    }
#define NUMBER(key, field)                                \
    {                                                     \
        key, offsetof(struct dc_fill_log_entry, field), 0 \
    }

/* The JSON fields of a line. A `size` of 0 denotes a 64-bit integer, any other a string. */
static const struct {
    const char *key;
    size_t at, size;
} fields[] = {
    TEXT("fill", fill_id),
    NUMBER("seen", seen),
    NUMBER("cancelled", cancelled),
    NUMBER("closed", closed),
    NUMBER("ended", ended),
    TEXT("claim", claim),
    TEXT("driver", driver),
    TEXT("volume", volume_id),
    TEXT("reason", outcome.reason),
    TEXT("message", outcome.message),
    TEXT("remedy", outcome.remedy),
    NUMBER("httpStatus", outcome.http_status),
    NUMBER("checksumDiffers", outcome.checksum_differs),
    TEXT("digest", outcome.digest),
    TEXT("contentSum", outcome.content_sum),
    NUMBER("total", outcome.total),
    NUMBER("image", outcome.image),
    NUMBER("pulled", outcome.pulled),
    NUMBER("durable", outcome.durable),
    NUMBER("zero", outcome.zero),
    NUMBER("resumed", outcome.resumed),
    NUMBER("passes", outcome.passes),
    NUMBER("content", outcome.content),
    TEXT("diskFile", outcome.disk_file),
};

char *dc_fill_log_format_line(const struct dc_fill_log_entry *entry)
{
    dc_autojson json_t *j = json_object();

    for (size_t i = 0; j && i < DC_LEN(fields); i++) {
        const char *at = (const char *)entry + fields[i].at;
        int64_t n = 0;

        if (fields[i].size == 0)
            memcpy(&n, at, sizeof n);
        if (fields[i].size == 0 ? n == 0 : at[0] == '\0')
            continue;
        if (json_object_set_new(j, fields[i].key,
                                fields[i].size ? json_string(at) : json_integer(n)) != 0)
            return NULL;
    }
    dc_autofree char *text = j ? dc_json_text(j) : NULL;
    return text ? dc_asprintf("%s\n", text) : NULL;
}

static bool take_text(const json_t *j, const char *key, char *ret, size_t size)
{
    const char *text = json_string_value(json_object_get(j, key));

    if (!text || strlen(text) >= size)
        return false;
    memcpy(ret, text, strlen(text) + 1);
    return true;
}

static bool take_number(const json_t *j, const char *key, char *ret)
{
    const json_t *value = json_object_get(j, key);
    int64_t n = json_integer_value(value);

    memcpy(ret, &n, sizeof n);
    return json_is_integer(value) && n >= 0;
}

int dc_fill_log_parse_line(const char *line, struct dc_fill_log_entry *ret, struct dc_err *err)
{
    dc_autojson json_t *j = NULL;
    struct dc_fill_log_entry e = {0};

    if (dc_json_parse(line, strlen(line), &j, err) != 0)
        return -1;
    for (size_t i = 0; i < DC_LEN(fields); i++) {
        char *at = (char *)&e + fields[i].at;
        const char *key = fields[i].key;

        if (json_object_get(j, key) &&
            !(fields[i].size ? take_text(j, key, at, fields[i].size) : take_number(j, key, at)))
            return dc_fail(err, DC_CORRUPT, 0, "%s is not valid", key);
    }
    if (!dc_fill_id_valid(e.fill_id))
        return dc_fail(err, DC_CORRUPT, 0, "it has no fill ID");
    *ret = e;
    return 0;
}

void dc_fill_log_merge(struct dc_fill_log_entry *into, const struct dc_fill_log_entry *line)
{
    memcpy(into->fill_id, line->fill_id, sizeof into->fill_id);
    if (line->claim[0] && line->seen >= into->seen) {
        memcpy(into->claim, line->claim, sizeof into->claim);
        memcpy(into->driver, line->driver, sizeof into->driver);
        memcpy(into->volume_id, line->volume_id, sizeof into->volume_id);
    }
    if (line->ended >= into->ended && line->ended > 0)
        into->outcome = line->outcome;
    into->seen = DC_MAX(into->seen, line->seen);
    into->cancelled = DC_MAX(into->cancelled, line->cancelled);
    into->closed = DC_MAX(into->closed, line->closed);
    into->ended = DC_MAX(into->ended, line->ended);
}

bool dc_fill_log_is_open(const struct dc_fill_log_entry *e)
{
    return e->seen > e->closed && e->seen > e->cancelled;
}

#define STAT_FORMAT "%" PRIu32 " %" PRIu32 " %" PRIu32 " %" PRId64 " %" PRIu32

void dc_disk_file_text(const struct dc_volume_content *content, char ret[DC_DISK_FILE_TEXT])
{
    const struct dc_file_stat *f = &content->file, *d = &content->directory;

    ret[0] = '\0';
    if (content->has_disk_file)
        (void)snprintf(ret, DC_DISK_FILE_TEXT, STAT_FORMAT " " STAT_FORMAT, f->uid, f->gid,
                       f->mode, f->mtime_s, f->mtime_ns, d->uid, d->gid, d->mode, d->mtime_s,
                       d->mtime_ns);
}

static bool parse_stat(const char **at, struct dc_file_stat *ret)
{
    long long n[5];

    for (size_t i = 0; i < 5; i++) {
        char *end;

        n[i] = strtoll(*at, &end, 10);
        if (end == *at)
            return false;
        *at = end;
    }
    *ret = (struct dc_file_stat){.uid = (uint32_t)n[0],
                                 .gid = (uint32_t)n[1],
                                 .mode = (uint32_t)n[2],
                                 .mtime_s = n[3],
                                 .mtime_ns = (uint32_t)n[4]};
    return true;
}

void dc_disk_file_parse(const char *text, struct dc_volume_content *ret)
{
    ret->has_disk_file = parse_stat(&text, &ret->file) && parse_stat(&text, &ret->directory);
}
