// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/settings.h - the process-wide command-line options. Each controller can add
 * its own.
 */
#pragma once
#include "base/program/opts.h"
#include "runtime/frame/controller.h"
#include "runtime/process/runtime.h"

struct dc_settings {
    const char *kubeconfig, *log_level, *http, *certificate_life, *authority_life;
    struct dc_runtime_config config; /* `server` is set later, from the kubeconfig. */
    struct dc_opt_list disabled;     /* Names of disabled controllers. */
    struct dc_opt_list disabled_features;
    struct dc_opt_list crd_config_maps;
    bool keeps_bundles;
    char host[128];
};

/*
 * Parse and validate all options, including the controllers', and set the log level. *s must
 * not be moved afterwards.
 */
enum dc_opts_result dc_settings_read(struct dc_settings *s, const char *summary,
                                     const struct dc_controller_entry *entries, int argc,
                                     char **argv);

bool dc_is_feature_disabled(const struct dc_settings *s, const char *feature);
