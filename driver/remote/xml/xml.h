// SPDX-License-Identifier: Apache-2.0
/*
 * xml/xml.h - parses small XML documents into a tree, using Expat.
 *
 * Namespace prefixes are stripped from names. An attribute is a child whose name starts with
 * '@'. All lookups accept a NULL element and find nothing in it.
 */
#pragma once
#include <stdbool.h>

#include "base/text/buf.h"

struct dc_xml_element {
    struct dc_xml_element *parent, *first, *last, *next;
    struct dc_buf text;
    bool is_whole; /* The element's end tag was seen. */
    char name[];
};

struct dc_xml {
    struct dc_xml_element *root; /* NULL if the text is not XML. */
    bool is_whole; /* If false, the tree contains only what preceded the first error. */
};

/* Parses text. A DTD, or more than 100,000 elements and attributes, counts as a parse error. */
struct dc_xml dc_xml_parse(const char *text);
/* Frees the tree and wipes its text, which may contain secrets. */
void dc_xml_done(struct dc_xml *document);

bool dc_xml_is(const struct dc_xml_element *e, const char *name);

/*
 * Return e's first child called `name`, or e's next sibling with the same name as e. Both
 * return NULL if there is none.
 */
const struct dc_xml_element *dc_xml_child(const struct dc_xml_element *e, const char *name);
const struct dc_xml_element *dc_xml_next(const struct dc_xml_element *e);

#define dc_xml_foreach(parent, name, e) \
    for (const struct dc_xml_element *e = dc_xml_child(parent, name); e; e = dc_xml_next(e))

/*
 * Return the text of the first child, or the first descendant, called `name`. Both return "" if
 * there is none.
 */
const char *dc_xml_text(const struct dc_xml_element *e, const char *name);
const char *dc_xml_text_below(const struct dc_xml_element *e, const char *name);

/* Appends text with XML escaping. Returns false if the buffer has failed. */
bool dc_xml_add_text(struct dc_buf *b, const char *text);
