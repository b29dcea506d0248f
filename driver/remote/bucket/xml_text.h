// SPDX-License-Identifier: Apache-2.0
/* bucket/xml_text.h - texts of elements in the documents of object stores, which have no attributes that matter. Pure. */
#pragma once
#include <stdbool.h>
#include <stddef.h>

/*
 * The text of the first element NAME between *at and end, which is moved behind it; cut when longer, control characters as
 * blanks. False, and "": there is none. end NULL: the end of the text.
 */
bool dc_xml_text(const char **at, const char *end, const char *name, char *ret, size_t size);
/* The same for an element with others inside: where its content begins, and *ret_end where it ends. NULL: there is none. */
const char *dc_xml_element(const char *from, const char *name, const char **ret_end);
/* Whether the text ends with the end of its root element, which has this name: it is neither cut nor another document. */
bool dc_xml_is_whole(const char *text, const char *root);
/* Add text to a document; false: as for dc_buf_add(). */
struct dc_buf;
bool dc_xml_add_text(struct dc_buf *b, const char *text);
