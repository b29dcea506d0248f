// SPDX-License-Identifier: Apache-2.0
/* cli/support/redact.h - removes credentials from objects and logs. */
#pragma once
#include "base/text/json.h"

struct cli_redactor;

/* All functions return NULL if they run out of memory, and never anything unredacted. */
struct cli_redactor *cli_new_redactor(void);
void cli_free_redactor(struct cli_redactor *r); /* NULL is allowed. */

/* Returns a copy from malloc. */
char *cli_redact_text(const struct cli_redactor *r, const char *text);
/* Returns a copy of Kubernetes objects or any other JSON value. */
json_t *cli_redact_json(const struct cli_redactor *r, const json_t *value);

/* We cannot know what the arguments and logs of other containers reveal, such as a CSI driver's. */
bool cli_is_our_container(const json_t *container);
