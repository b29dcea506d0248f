// SPDX-License-Identifier: Apache-2.0
/* runtime/content_names.h - the annotation that records what a volume was populated from. */
#pragma once
#include "runtime/names.h"

#define DC_ANNOTATION_CONTENT_RECORD DC_PREFIX "content"
