// SPDX-License-Identifier: Apache-2.0
/* kube/yaml_parse.h - parses a safe subset of untrusted YAML into a JSON tree. */
#pragma once
#include <stddef.h>

#include "base/text/json.h"
#include "decant/err.h"

#define DC_YAML_MAX_BYTES (1024 * 1024) /* A kubeconfig with 100 clusters takes 0.5 MiB. */
#define DC_YAML_MAX_DEPTH 32
#define DC_YAML_MAX_NODES 100000

/*
 * Parse one YAML or JSON document of at most DC_YAML_MAX_BYTES into a new reference. Empty
 * input gives null. Unquoted scalars are typed by the YAML 1.2 core schema, and quoted ones are
 * strings.
 *
 * Fails with DC_BAD_INPUT and a line number on duplicate or non-scalar keys, aliases, anchors,
 * tags, a second document, NUL characters, integers beyond 64 bits, or an exceeded limit.
 */
int dc_yaml_parse(const char *text, size_t len, json_t **ret, struct dc_err *err);

/* Parse any number of documents into an array, omitting empty ones. */
int dc_yaml_parse_all(const char *text, size_t len, json_t **ret, struct dc_err *err);

/* Parse a file with one document. Fails like dc_small_file_read() or dc_yaml_parse(). */
int dc_yaml_file(const char *path, json_t **ret, struct dc_err *err);
