// SPDX-License-Identifier: Apache-2.0
/* xml/xml.c - builds a tree from Expat's events. */
#include "xml/xml.h"

#include <expat.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "decant/cleanup.h"

enum { ELEMENTS_MAX = 100000, TEXT_MAX = 4 << 20 };

struct builder {
    XML_Parser parser;
    struct dc_xml_element *root, *open;
    unsigned count;
    bool has_failed;
};

static void stop_building(struct builder *b)
{
    b->has_failed = true;
    (void)XML_StopParser(b->parser, XML_FALSE);
}

static void open_element(struct builder *b, const char *mark, const char *qualified)
{
    const char *colon = strchr(qualified, ':'), *name = colon ? colon + 1 : qualified;
    const size_t size = strlen(mark) + strlen(name) + 1;
    struct dc_xml_element *e =
        !b->has_failed && b->count++ < ELEMENTS_MAX ? calloc(1, sizeof *e + size) : NULL;

    if (!e) {
        stop_building(b);
        return;
    }
    (void)snprintf(e->name, size, "%s%s", mark, name);
    e->text = DC_BUF(TEXT_MAX);
    e->parent = b->open;
    b->open = e;
    if (!e->parent) {
        b->root = e;
        return;
    }
    *(e->parent->last ? &e->parent->last->next : &e->parent->first) = e;
    e->parent->last = e;
}

static void on_text(void *arg, const char *text, int len)
{
    struct builder *b = arg;

    if (!b->has_failed && !dc_buf_add(&b->open->text, text, (size_t)len))
        stop_building(b);
}

static void on_end(void *arg, const char *name)
{
    struct builder *b = arg;

    (void)name;
    if (b->has_failed)
        return;
    b->open->is_whole = true;
    b->open = b->open->parent;
}

static void on_start(void *arg, const char *name, const char **attributes)
{
    open_element(arg, "", name);
    for (; attributes[0]; attributes += 2) {
        open_element(arg, "@", attributes[0]);
        on_text(arg, attributes[1], (int)strlen(attributes[1]));
        on_end(arg, attributes[0]);
    }
}

/* Reject DTDs, whose entities could expand without bound. */
static void on_doctype(void *arg, const char *name, const char *system_id,
                       const char *public_id, int has_subset)
{
    (void)name, (void)system_id, (void)public_id, (void)has_subset;
    stop_building(arg);
}

/*
 * Finds a character reference to a control character. AWS uses these in keys, although XML 1.0
 * forbids them.
 */
static const char *find_forbidden_reference(const char *text)
{
    for (const char *at = text; (at = strchr(at, '&')); at++) {
        if (at[1] != '#')
            continue;
        const bool is_hex = at[2] == 'x';
        const unsigned long code = strtoul(at + 2 + is_hex, NULL, is_hex ? 16 : 10);
        if (code < ' ' && code != '\t' && code != '\n' && code != '\r')
            return at;
    }
    return NULL;
}

/*
 * Passes forbidden character references through as literal text, so that one unusual key does
 * not break a listing.
 */
static bool feed_parser(XML_Parser parser, const char *text)
{
    static const char escape[] = "amp;";

    for (const char *at; (at = find_forbidden_reference(text)); text = at + 1) {
        if (XML_Parse(parser, text, (int)(at + 1 - text), XML_FALSE) != XML_STATUS_OK ||
            XML_Parse(parser, escape, (int)strlen(escape), XML_FALSE) != XML_STATUS_OK)
            return false;
    }
    return XML_Parse(parser, text, (int)strlen(text), XML_TRUE) == XML_STATUS_OK;
}

struct dc_xml dc_xml_parse(const char *text)
{
    struct builder b = {.parser = strlen(text) < INT_MAX ? XML_ParserCreate("UTF-8") : NULL};

    if (!b.parser)
        return (struct dc_xml){0};
    XML_SetUserData(b.parser, &b);
    XML_SetElementHandler(b.parser, on_start, on_end);
    XML_SetCharacterDataHandler(b.parser, on_text);
    XML_SetStartDoctypeDeclHandler(b.parser, on_doctype);
    /* Skip the leading whitespace that stores send to keep a slow response alive. */
    const bool is_whole = feed_parser(b.parser, text + strspn(text, " \t\r\n"));
    XML_ParserFree(b.parser);
    return (struct dc_xml){b.root, is_whole && !b.has_failed};
}

void dc_xml_done(struct dc_xml *document)
{
    for (struct dc_xml_element *e = document->root, *next; e; e = next) {
        next = dc_steal(e->first);
        if (next)
            continue;
        next = e->next ? e->next : e->parent;
        if (e->text.data)
            explicit_bzero(e->text.data, e->text.len);
        dc_buf_free(&e->text);
        free(e);
    }
    *document = (struct dc_xml){0};
}

/* --- Reading --- */

bool dc_xml_is(const struct dc_xml_element *e, const char *name)
{
    return e && strcmp(e->name, name) == 0;
}

static const struct dc_xml_element *find_sibling(const struct dc_xml_element *from,
                                                 const char *name)
{
    while (from && !dc_xml_is(from, name))
        from = from->next;
    return from;
}

const struct dc_xml_element *dc_xml_child(const struct dc_xml_element *e, const char *name)
{
    return e ? find_sibling(e->first, name) : NULL;
}

const struct dc_xml_element *dc_xml_next(const struct dc_xml_element *e)
{
    return e ? find_sibling(e->next, e->name) : NULL;
}

static const char *get_text(const struct dc_xml_element *e)
{
    return e && e->text.data ? e->text.data : "";
}

const char *dc_xml_text(const struct dc_xml_element *e, const char *name)
{
    return get_text(dc_xml_child(e, name));
}

/* Returns the element after `at` in document order, or NULL at the end of top's subtree. */
static const struct dc_xml_element *next_in_document_order(const struct dc_xml_element *top,
                                                           const struct dc_xml_element *at)
{
    if (at->first)
        return at->first;
    while (at != top && !at->next)
        at = at->parent;
    return at == top ? NULL : at->next;
}

const char *dc_xml_text_below(const struct dc_xml_element *e, const char *name)
{
    const struct dc_xml_element *at = e;

    while (at && !dc_xml_is(at, name))
        at = next_in_document_order(e, at);
    return get_text(at);
}

/* --- Writing --- */

bool dc_xml_add_text(struct dc_buf *b, const char *text)
{
    static const char special[] = "&<>\"";
    static const char *const entities[] = {"&amp;", "&lt;", "&gt;", "&quot;"};

    for (; *text; text++) {
        const char *found = strchr(special, *text);

        (void)(found ? dc_buf_adds(b, entities[found - special]) : dc_buf_add(b, text, 1));
    }
    return !b->failed;
}
