// SPDX-License-Identifier: Apache-2.0
/* cli/doctor/support/redact.h - removes credentials from objects and logs. */
#pragma once
#include "base/text/json.h"

struct cli_redactor;

/*
 * The redacting functions return NULL if they fail, as for a text that is too large, and never
 * anything unredacted.
 */
struct cli_redactor *cli_new_redactor(void);
void cli_free_redactor(struct cli_redactor *r); /* NULL is allowed. */

/* Return a redacted copy of the text, which the caller frees. */
char *cli_redact_text(const struct cli_redactor *r, const char *text);
/* Return a redacted copy of a Kubernetes object or any other JSON value. */
json_t *cli_redact_json(const struct cli_redactor *r, const json_t *value);

/*
 * Whether the container is Decant's. The arguments and logs of others, such as a CSI driver,
 * could reveal anything.
 */
bool cli_is_our_container(const json_t *container);
