// SPDX-License-Identifier: Apache-2.0
/* runtime/guard_names.h - the settings of guard pods, which keep autoscalers off busy nodes. */
#pragma once
#include "runtime/names.h"

/* Annotation in the worker PodTemplate: the `resources` of a guard pod's container, as JSON. */
#define DC_ANNOTATION_GUARD_RESOURCES DC_PREFIX "guard-resources"
