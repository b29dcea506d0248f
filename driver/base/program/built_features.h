// SPDX-License-Identifier: Apache-2.0
/*
 * base/program/built_features.h - the optional features that this build contains.
 *
 * Each program lists the code of its features in one table. Only those files see the macros
 * DC_WITH_PROTECTION, DC_WITH_CDI and DC_WITH_GATEWAY; see tests/lint/targets.cmake.
 */
#pragma once
#include <stdbool.h>
#include <stdio.h>

#include "decant/err.h"

#define DC_FEATURE_PROTECTION "protection"
#define DC_FEATURE_CDI        "cdi"
#define DC_FEATURE_GATEWAY    "gateway"

/* Returns false only for a feature that this build leaves out. */
bool dc_is_feature_built(const char *feature);

/*
 * Returns the features that are left out, such as "protection, cdi", or NULL in a full build.
 */
const char *dc_list_missing_features(void);

/*
 * Fails with DC_UNSUPPORTED if the feature is left out. `what` needs the feature, and starts
 * the message.
 */
int dc_require_feature(const char *feature, const char *what, struct dc_err *err);

/* Prints the program's version. A reduced build also prints which features it has and lacks. */
void dc_print_version(const char *program, FILE *out);
