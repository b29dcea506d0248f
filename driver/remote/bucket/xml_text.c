// SPDX-License-Identifier: Apache-2.0
/* bucket/xml_text.c - see xml_text.h. */
#include "bucket/xml_text.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/num.h"

/* Numbers: what Go's encoder makes of quotes. */
static const struct {
    const char *entity;
    char is;
} entities[] = {{"&amp;", '&'},   {"&lt;", '<'},  {"&gt;", '>'},  {"&quot;", '"'},
                {"&apos;", '\''}, {"&#34;", '"'}, {"&#39;", '\''}};

/* The next character at *at, which is moved on. */
static char take_character(const char **at)
{
    for (size_t i = 0; i < DC_LEN(entities); i++) {
        size_t len = strlen(entities[i].entity);

        if (strncmp(*at, entities[i].entity, len) == 0) {
            *at += len;
            return entities[i].is;
        }
    }
    char c = *(*at)++;
    return iscntrl((unsigned char)c) ? ' ' : c;
}

bool dc_xml_text(const char **at, const char *end, const char *name, char *ret, size_t size)
{
    char tag[40];
    size_t n = 0;

    ret[0] = '\0';
    (void)snprintf(tag, sizeof tag, "<%s>", name);
    const char *text = strstr(*at, tag);
    if (!text || (end && text >= end))
        return false;
    for (text += strlen(tag); *text && *text != '<' && n + 1 < size;)
        ret[n++] = take_character(&text);
    ret[n] = '\0';
    *at = text;
    return true;
}

const char *dc_xml_element(const char *from, const char *name, const char **ret_end)
{
    char tag[40];

    (void)snprintf(tag, sizeof tag, "<%s>", name);
    const char *at = strstr(from, tag);
    if (!at)
        return NULL;
    at += strlen(tag);
    (void)snprintf(tag, sizeof tag, "</%s>", name);
    *ret_end = strstr(at, tag);
    return *ret_end ? at : NULL;
}

bool dc_xml_is_whole(const char *text, const char *root)
{
    const char *last = strrchr(text, '<');
    char tag[64];

    if (!last)
        return false;
    (void)snprintf(tag, sizeof tag, last[1] == '/' ? "</%s>" : "<%s/>", root);
    if (strncmp(last, tag, strlen(tag)) != 0)
        return false;
    last += strlen(tag);
    return !last[strspn(last, " \t\r\n")];
}

bool dc_xml_add_text(struct dc_buf *b, const char *text)
{
    for (; *text; text++) {
        const char *as = NULL;

        for (size_t i = 0; i < 4 && !as; i++)
            as = entities[i].is == *text ? entities[i].entity : NULL;
        if (!(as ? dc_buf_adds(b, as) : dc_buf_add(b, text, 1)))
            return false;
    }
    return true;
}
