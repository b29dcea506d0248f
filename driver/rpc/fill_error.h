// SPDX-License-Identifier: Apache-2.0
/* rpc/fill_error.h - an error as the message in which agents report it, and back. */
#pragma once
#include "base/err.h"
#include "proto/decant.pb-c.h"

/* From malloc, as the runtime frees messages; NULL when out of memory. */
Decant__V1alpha1__FillError *dc_fill_error_new(const struct dc_err *err);

/* Replace *ret by that error, with all fields of base/err.h, whichever version of the agent has sent it. */
void dc_fill_error_read(const Decant__V1alpha1__FillError *error, struct dc_err *ret);
