// SPDX-License-Identifier: Apache-2.0
/*
 * confine/child_tree.h - a child that reads the files below its working directory for its
 * parent.
 */
#pragma once
#include "decant/err.h"

/* Serves calls until the parent exits. If `failed` holds an error, every call fails with it. */
_Noreturn void confine_serve_tree(const struct dc_err *failed);
