// SPDX-License-Identifier: Apache-2.0
/* kube/yaml_write.h - formats JSON as readable YAML, as kubectl does. */
#pragma once
#include "base/text/buf.h"
#include "base/text/json.h"

/*
 * Append one document, preceded by "---". Strings such as "no" and "0x1" are quoted, so that
 * YAML 1.1 parsers also read them as strings. Returns false if the buffer is full or libyaml
 * fails.
 */
bool dc_yaml_add_document(struct dc_buf *b, const json_t *document);
