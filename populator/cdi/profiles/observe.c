// SPDX-License-Identifier: Apache-2.0
/* profiles/observe.c - see observe.h. */
#include "profiles/observe.h"

#include <string.h>

#include "profiles/config.h"
#include "profiles/profile.h"

/* --- A storage class --- */

static const char *find_snapshot_class(const struct dc_kube_cache *all, const json_t *class,
                                       const json_t *profile)
{
    const json_t *best = NULL;

    for (void *it = dc_kube_cache_first(all); it; it = dc_kube_cache_next(all, it))
        if (dc_profile_prefers(class, profile, dc_kube_cache_object(it), best))
            best = dc_kube_cache_object(it);
    return dc_json_text_or_empty(best, "metadata.name");
}

static bool is_owned(const json_t *profile, const json_t *class)
{
    return dc_json_find(dc_json_at(profile, "metadata.ownerReferences"), "uid",
                        dc_json_text_or_empty(class, "metadata.uid")) != NULL;
}

static void observe_profile(const struct dc_profiles_caches *caches, const char *class_name,
                            const char *now, struct dc_profiles_observation *ret)
{
    struct dc_profiles_observed *o = &ret->observed;

    o->is_class = true;
    ret->class = dc_kube_cache_get(caches->classes, NULL, class_name);
    ret->object = dc_kube_cache_get(caches->profiles, NULL, class_name);
    o->profile.gone = !ret->class || dc_json_is_deleting(ret->class);
    o->profile.exists = ret->object != NULL;
    o->profile.deleting = dc_json_is_deleting(ret->object);
    o->profile.owned = is_owned(ret->object, ret->class);
    ret->wanted = dc_profile_status_make(
        ret->class, ret->object,
        find_snapshot_class(caches->snapshot_classes, ret->class, ret->object), now);
    o->profile.current = json_equal(ret->wanted, json_object_get(ret->object, "status"));
}

/* --- The cluster --- */

static const json_t *find_cdi(const struct dc_kube_cache *cdis)
{
    const json_t *best = NULL;

    for (void *it = dc_kube_cache_first(cdis); it; it = dc_kube_cache_next(cdis, it))
        if (dc_cdi_prefers(dc_kube_cache_object(it), best))
            best = dc_kube_cache_object(it);
    return best;
}

static json_t *list_names(const struct dc_kube_cache *classes)
{
    json_t *names = json_array();

    for (void *it = dc_kube_cache_first(classes); it; it = dc_kube_cache_next(classes, it))
        (void)json_array_append(names, dc_json_at(dc_kube_cache_object(it), "metadata.name"));
    return names;
}

static bool is_config_current(const json_t *config, const json_t *wanted)
{
    return json_equal(json_object_get(config, "spec"), json_object_get(wanted, "spec")) &&
           json_equal(json_object_get(config, "status"), json_object_get(wanted, "status"));
}

/* The first CDI object of which something is to be changed: a spare one, or its status. */
static void observe_cdis(const struct dc_kube_cache *cdis, const json_t *counts,
                         const char *now, struct dc_profiles_observation *ret)
{
    struct dc_profiles_observed *o = &ret->observed;

    o->cdi.exists = counts != NULL;
    o->cdi.current = true;
    for (void *it = dc_kube_cache_first(cdis); it && o->cdi.current;
         it = dc_kube_cache_next(cdis, it)) {
        const json_t *cdi = dc_kube_cache_object(it);
        dc_autojson json_t *status = dc_cdi_status_make(cdi, cdi == counts, now);
        bool spare = cdi != counts && dc_cdi_is_spare(cdi);

        if (dc_json_is_deleting(cdi) ||
            (!spare && json_equal(status, json_object_get(cdi, "status"))))
            continue;
        o->cdi.current = false;
        o->cdi.spare = spare;
        ret->object = cdi;
        ret->wanted = dc_steal(status);
    }
}

static void observe_cluster(const struct dc_profiles_caches *caches, const char *upload_url,
                            const char *now, struct dc_profiles_observation *ret)
{
    const json_t *cdi = find_cdi(caches->cdis);
    dc_autojson json_t *classes = list_names(caches->classes);
    const json_t *config = dc_kube_cache_get(caches->configs, NULL, DC_CDI_CONFIG_NAME);

    ret->object = config;
    ret->wanted = dc_cdi_config_make(cdi, classes, upload_url);
    ret->observed.config.exists = config != NULL;
    ret->observed.config.current = is_config_current(config, ret->wanted);
    if (!ret->observed.config.current)
        return;
    json_decref(ret->wanted);
    ret->wanted = NULL;
    observe_cdis(caches->cdis, cdi, now, ret);
}

void dc_profiles_observe(const struct dc_profiles_caches *caches, const char *class_name,
                         const char *upload_url, const char *now,
                         struct dc_profiles_observation *ret)
{
    *ret = (struct dc_profiles_observation){0};
    if (class_name[0])
        observe_profile(caches, class_name, now, ret);
    else
        observe_cluster(caches, upload_url, now, ret);
}

void dc_profiles_observation_done(struct dc_profiles_observation *o)
{
    json_decref(o->wanted);
    o->wanted = NULL;
}
