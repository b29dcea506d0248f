// SPDX-License-Identifier: Apache-2.0
/* tests/lib/tar.c - write tar archives header by header. */
#include "lib/tar.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The offsets and lengths of the header fields. */
enum {
    AT_NAME = 0,
    AT_MODE = 100,
    AT_UID = 108,
    AT_GID = 116,
    AT_SIZE = 124,
    AT_MTIME = 136,
    AT_SUM = 148,
    AT_TYPE = 156,
    AT_LINK = 157,
    AT_MAGIC = 257,
    AT_MAJOR = 329,
    AT_MINOR = 337,
    NAME_LEN = 100,
    SHORT_LEN = 8,
    LONG_LEN = 12,
};

void t_tar_bytes(struct t_tar *t, const void *bytes, size_t len)
{
    if (t->len + len >= t->room) {
        /* Double it, because realloc() always copies under sanitizers. */
        t->room = 2 * (t->len + len) + 1;
        t->data = realloc(t->data, t->room);
        assert(t->data);
    }
    if (bytes)
        memcpy(t->data + t->len, bytes, len);
    else
        memset(t->data + t->len, 0, len);
    t->len += len;
}

static void pad(struct t_tar *t)
{
    t_tar_bytes(t, NULL, (T_TAR_BLOCK - t->len % T_TAR_BLOCK) % T_TAR_BLOCK);
}

static void text_set(char *at, const char *text)
{
    size_t n = text ? strlen(text) : 0;

    assert(n <= NAME_LEN);
    memcpy(at, text ? text : "", n);
}

/* Writes octal digits, or GNU's binary form if they do not fit. */
static void number_set(char *at, size_t len, uint64_t n)
{
    if (n < UINT64_C(1) << 3 * (len - 1)) {
        char digits[32];

        (void)snprintf(digits, sizeof digits, "%0*" PRIo64, (int)len - 1, n);
        memcpy(at, digits, len);
        return;
    }
    for (size_t i = len; i-- > 1; n >>= 8)
        at[i] = (char)n;
    at[0] = (char)0x80;
}

static void sum_set(char *head)
{
    unsigned sum = 0;

    memset(head + AT_SUM, ' ', SHORT_LEN);
    for (size_t i = 0; i < T_TAR_BLOCK; i++)
        sum += (unsigned char)head[i];
    number_set(head + AT_SUM, SHORT_LEN - 1, sum);
}

void t_tar_add(struct t_tar *t, const struct t_tar_entry *e)
{
    char head[T_TAR_BLOCK] = {0};
    size_t size = e->text ? strlen(e->text) : e->size;

    text_set(head + AT_NAME, e->name);
    number_set(head + AT_MODE, SHORT_LEN, e->mode ? e->mode : 0644);
    number_set(head + AT_UID, SHORT_LEN, e->uid);
    number_set(head + AT_GID, SHORT_LEN, e->gid);
    number_set(head + AT_SIZE, LONG_LEN, size);
    number_set(head + AT_MTIME, LONG_LEN, e->mtime);
    head[AT_TYPE] = e->type ? e->type : '0';
    text_set(head + AT_LINK, e->link);
    if (!e->v7)
        memcpy(head + AT_MAGIC, "ustar\00000", 8);
    number_set(head + AT_MAJOR, SHORT_LEN, e->major);
    number_set(head + AT_MINOR, SHORT_LEN, e->minor);
    sum_set(head);
    t_tar_bytes(t, head, sizeof head);
    t_tar_bytes(t, e->text, size);
    if (!e->text)
        memset(t->data + t->len - size, 'x', size);
    pad(t);
}

void t_tar_pax(struct t_tar *t, const char *key, const void *value, size_t len)
{
    /* "LEN KEY=VALUE\n", where LEN counts its own digits as well. */
    size_t rest = strlen(key) + len + 3, digits = 1;
    char number[24], *record = malloc(rest + sizeof number);

    assert(record);
    while ((size_t)snprintf(number, sizeof number, "%zu", rest + digits) > digits)
        digits++;
    int n = snprintf(record, rest + sizeof number, "%s %s=", number, key);
    memcpy(record + n, value, len);
    record[(size_t)n + len] = '\n';

    char head[T_TAR_BLOCK] = {0};
    text_set(head + AT_NAME, "pax");
    number_set(head + AT_MODE, SHORT_LEN, 0644);
    number_set(head + AT_SIZE, LONG_LEN, (size_t)n + len + 1);
    number_set(head + AT_MTIME, LONG_LEN, 0);
    head[AT_TYPE] = 'x';
    memcpy(head + AT_MAGIC, "ustar\00000", 8);
    sum_set(head);
    t_tar_bytes(t, head, sizeof head);
    t_tar_bytes(t, record, (size_t)n + len + 1);
    pad(t);
    free(record);
}

void t_tar_end(struct t_tar *t)
{
    t_tar_bytes(t, NULL, 2 * (size_t)T_TAR_BLOCK);
}
