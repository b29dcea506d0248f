// SPDX-License-Identifier: Apache-2.0
/* sandbox/child_tree.h - serves the files under the child's working directory to the parent. */
#pragma once
#include "decant/err.h"

/* Serves calls until the parent exits. If `failed` holds an error, every call fails with it. */
_Noreturn void sandbox_serve_tree(const struct dc_err *failed);
