// SPDX-License-Identifier: Apache-2.0
/* base/program/built_features.c - reports the features that CMake's options have selected. */
#include "base/program/built_features.h"

#include <string.h>

#include "base/num.h"

static const struct {
    const char *name;
    bool is_built;
} features[] = {
    {DC_FEATURE_PROTECTION, DC_WITH_PROTECTION},
    {DC_FEATURE_CDI, DC_WITH_CDI},
    {DC_FEATURE_GATEWAY, DC_WITH_GATEWAY},
};

bool dc_is_feature_built(const char *feature)
{
    for (size_t i = 0; i < DC_LEN(features); i++)
        if (strcmp(features[i].name, feature) == 0)
            return features[i].is_built;
    return true;
}

const char *dc_list_missing_features(void)
{
    return DC_MISSING_FEATURES[0] ? DC_MISSING_FEATURES : NULL;
}

int dc_require_feature(const char *feature, const char *what, struct dc_err *err)
{
    if (dc_is_feature_built(feature))
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "%s needs the feature \"%s\", which this build of Decant leaves out. Use "
                   "the full build",
                   what, feature);
}

void dc_print_version(const char *program, FILE *out)
{
    fprintf(out, "%s %s\n", program, DECANT_VERSION);
    if (!dc_list_missing_features())
        return;
    fputs("features: populator", out);
    for (size_t i = 0; i < DC_LEN(features); i++)
        if (features[i].is_built)
            fprintf(out, ", %s", features[i].name);
    fprintf(out, "\nbuilt without: %s\n", dc_list_missing_features());
}
