// SPDX-License-Identifier: Apache-2.0
/*
 * controller/unserved_objects.h - the controller of a reduced build that reports the objects of
 * the features that are left out.
 */
#pragma once
#include "runtime/frame/controller.h"

struct dc_unserved_settings {
    bool (*is_feature_built)(const char *feature);
};

extern const struct dc_controller dc_unserved_controller;
