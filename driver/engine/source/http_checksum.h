// SPDX-License-Identifier: Apache-2.0
/*
 * source/http_checksum.h - asks an S3 store for the SHA-256 of an object, when an image is inspected. A HEAD request
 * returns it; responses with a range of the object do not have it (x-amz-checksum-mode of GetObject and HeadObject in
 * Amazon's S3 API reference).
 */
#pragma once
#include "source/http_object.h"

/* Whether the store has not been asked yet. */
bool source_checksum_is_due(const struct source_object *o);
/* ask: the request for the object. done runs later, also after a failure. source_object_stop() cancels it. */
int source_checksum_ask(struct source_object *o, const struct dc_http_spec *ask,
                        void (*done)(void *arg), void *arg, struct dc_err *err);
