// SPDX-License-Identifier: Apache-2.0
/*
 * xml/xml.h - a small XML document as a tree, parsed by Expat. Pure.
 *
 * Names have no prefix of a namespace. An attribute is a child whose name begins with '@'.
 * Every function takes NULL for an element, and then finds nothing.
 */
#pragma once
#include <stdbool.h>

#include "base/text/buf.h"

struct dc_xml_element {
    struct dc_xml_element *parent, *first, *last, *next;
    struct dc_buf text;
    bool is_whole; /* its end tag has come */
    char name[];
};

struct dc_xml {
    struct dc_xml_element *root; /* NULL: the text is no XML */
    bool is_whole;               /* else the tree has what stood before the first fault */
};

/* A document with a DTD, or with over 100,000 elements and attributes, is not whole. */
struct dc_xml dc_xml_parse(const char *text);
void dc_xml_done(struct dc_xml *document); /* overwrites the texts, which may be secrets */

bool dc_xml_is(const struct dc_xml_element *e, const char *name);

/* The first child of that name, and the next sibling of e's name; NULL: there is none. */
const struct dc_xml_element *dc_xml_child(const struct dc_xml_element *e, const char *name);
const struct dc_xml_element *dc_xml_next(const struct dc_xml_element *e);

#define dc_xml_foreach(parent, name, e) \
    for (const struct dc_xml_element *e = dc_xml_child(parent, name); e; e = dc_xml_next(e))

/* The text of the first child of that name, or of the first descendant; "": there is none. */
const char *dc_xml_text(const struct dc_xml_element *e, const char *name);
const char *dc_xml_text_below(const struct dc_xml_element *e, const char *name);

/* Adds text to a document that is being written; false: as for dc_buf_add(). */
bool dc_xml_add_text(struct dc_buf *b, const char *text);
