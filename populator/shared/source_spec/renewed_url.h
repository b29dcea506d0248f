// SPDX-License-Identifier: Apache-2.0
/* shared/source_spec/renewed_url.h - recognizes an edit that only renews a URL's signature. */
#pragma once
#include "base/text/json.h"

/* Returns a copy of the spec of `source` whose URLs have no signatures, or NULL. */
json_t *dc_copy_unsigned_spec(const json_t *source);

/*
 * `recorded` is the source that a temporary PVC was created for. If `import` differs from it
 * only in the signatures of its URLs, returns a new record with the Import's spec and
 * generation, so that the import continues. The recorded validator still pins the file's
 * version. Otherwise returns NULL. Accepts NULL.
 */
json_t *dc_renew_recorded_source(const json_t *recorded, const json_t *import);
