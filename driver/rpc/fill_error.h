// SPDX-License-Identifier: Apache-2.0
/* rpc/fill_error.h - converts between struct dc_err and the FillError message. */
#pragma once
#include "base/err.h"
#include "proto/decant.pb-c.h"

/* Returns a new message, to be freed like an unpacked one, or NULL if out of memory. */
Decant__V1alpha1__FillError *dc_fill_error_new(const struct dc_err *err);

/*
 * Overwrites `*ret`, including the details in base/err.h. Accepts messages from any agent
 * version.
 */
void dc_fill_error_read(const Decant__V1alpha1__FillError *error, struct dc_err *ret);
