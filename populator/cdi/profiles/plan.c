// SPDX-License-Identifier: Apache-2.0
/* profiles/plan.c - see plan.h. */
#include "profiles/plan.h"

static enum dc_profiles_action plan_profile(const struct dc_profiles_observed *o)
{
    if (o->profile.gone || o->profile.deleting)
        return DC_PROFILES_REST;
    if (!o->profile.exists)
        return DC_PROFILES_CREATE_PROFILE;
    if (!o->profile.owned)
        return DC_PROFILES_OWN_PROFILE;
    return o->profile.current ? DC_PROFILES_REST : DC_PROFILES_REPORT_PROFILE;
}

static enum dc_profiles_action plan_cluster(const struct dc_profiles_observed *o)
{
    if (!o->config.exists)
        return DC_PROFILES_CREATE_CONFIG;
    if (!o->config.current)
        return DC_PROFILES_UPDATE_CONFIG;
    if (!o->cdi.exists)
        return DC_PROFILES_CREATE_CDI;
    if (o->cdi.spare)
        return DC_PROFILES_DELETE_CDI;
    return o->cdi.current ? DC_PROFILES_REST : DC_PROFILES_REPORT_CDI;
}

enum dc_profiles_action dc_profiles_plan_next(const struct dc_profiles_observed *o)
{
    return o->is_class ? plan_profile(o) : plan_cluster(o);
}
