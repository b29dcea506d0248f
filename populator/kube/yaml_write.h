// SPDX-License-Identifier: Apache-2.0
/* kube/yaml_write.h - JSON as YAML for people, as kubectl prints it. */
#pragma once
#include "base/text/buf.h"
#include "base/text/json.h"

/*
 * Add one document, with "---" before it. Texts stay texts for readers of YAML 1.1 as well, which take "no" and "0x1" for
 * something else. False: out of memory, or beyond the buffer's limit.
 */
bool dc_yaml_add_document(struct dc_buf *b, const json_t *document);
