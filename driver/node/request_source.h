// SPDX-License-Identifier: Apache-2.0
/*
 * node/request_source.h - converts a request's source or destination to a spec. This is the
 * only way from a message to a spec, and it always applies the address policies and proxies.
 */
#pragma once
#include "decant/err.h"
#include "decant/source.h"
#include "node/address_policy.h"
#include "proto/decant.pb-c.h"

bool dc_request_is_archive(Decant__V1alpha1__ContentType type);

/* Returns whichever of the message's URL fields is set, or "". */
const char *dc_request_http_url(const Decant__V1alpha1__HttpSource *http);

/*
 * Converts a Source message to a spec, and subjects it to the agent's `policy` and to the rules
 * in the message. The size of a blank source is left unset. The spec points into *ret_storage:
 * free that with dc_packed_done().
 */
int dc_request_source(const Decant__V1alpha1__Source *msg, Decant__V1alpha1__ContentType type,
                      const struct dc_address_policy *policy, struct dc_source_spec *ret,
                      struct dc_packed *ret_storage, struct dc_err *err);
/* The same for the destination of an export, which must have a bucket or a registry. */
int dc_request_destination(const Decant__V1alpha1__Destination *msg,
                           const struct dc_address_policy *policy, struct dc_source_spec *ret,
                           struct dc_packed *ret_storage, struct dc_err *err);
