// SPDX-License-Identifier: Apache-2.0
/* profiles/apply.c - see apply.h. */
#include "profiles/apply.h"

#include <string.h>

#include "decant/log.h"
#include "kube/patch.h"
#include "profiles/config.h"
#include "profiles/profile.h"
#include "runtime/names.h"

/* --- What is written --- */

static const char *api_version(void)
{
    return dc_kube_resource(DC_KUBE_CDI)->api_version;
}

/* The class as an owner, beside others; and once the smallest volume, which people may change. */
static json_t *make_profile_metadata(const json_t *class, const json_t *profile)
{
    const struct dc_driver_traits *driver;
    json_t *owners = json_array(), *owner, *metadata;
    size_t i;

    json_array_foreach (dc_json_at(profile, "metadata.ownerReferences"), i, owner)
        if (!dc_json_text_is(owner, "kind", "StorageClass"))
            (void)json_array_append(owners, owner);
    (void)json_array_append_new(
        owners, json_pack("{ss ss ss ss}", "apiVersion",
                          dc_kube_resource(DC_KUBE_STORAGECLASS)->api_version, "kind",
                          "StorageClass", "name", dc_json_text_or_empty(class, "metadata.name"),
                          "uid", dc_json_text_or_empty(class, "metadata.uid")));
    metadata = json_pack("{ss so ss*}", "name", dc_json_text_or_empty(class, "metadata.name"),
                         "ownerReferences", owners, "resourceVersion",
                         dc_json_str(profile, "metadata.resourceVersion"));
    (void)dc_driver_find(class, &driver);
    if (driver && driver->least && !dc_json_annotation(profile, DC_CDI_NOTE_LEAST))
        (void)dc_json_put(metadata, "annotations",
                          json_pack("{ss}", DC_CDI_NOTE_LEAST, driver->least));
    return metadata;
}

static json_t *make_profile(const json_t *class)
{
    return json_pack("{ss ss so s{}}", "apiVersion", api_version(), "kind", "StorageProfile",
                     "metadata", make_profile_metadata(class, NULL), "spec");
}

static json_t *make_config(const json_t *wanted)
{
    return json_pack("{ss ss s{ss} sO sO}", "apiVersion", api_version(), "kind", "CDIConfig",
                     "metadata", "name", DC_CDI_CONFIG_NAME, "spec",
                     json_object_get(wanted, "spec"), "status",
                     json_object_get(wanted, "status"));
}

static json_t *make_cdi(void)
{
    return json_pack("{ss ss s{ss s{ss}} s{}}", "apiVersion", api_version(), "kind", "CDI",
                     "metadata", "name", DC_CDI_NAME, "labels", DC_LABEL_MANAGED_BY,
                     DC_CONTROLLER, "spec");
}

/* Whole: a merge would keep what is not there any more. spec NULL: only the status. */
static json_t *make_replacement(const json_t *object, json_t *spec, json_t *status)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    struct dc_err ignored = {0};
    json_t *body = NULL;

    dc_kube_patch_test_identity(&p, object, false);
    if (spec)
        dc_kube_patch_add(&p, json_incref(spec), "spec");
    dc_kube_patch_add(&p, json_incref(status), "status");
    (void)dc_kube_patch_take(&p, &body, &ignored);
    return body;
}

/* --- Requests --- */

static void retry_later(struct dc_profiles_entry *e, const struct dc_err *err)
{
    dc_log_err(DC_LOG_WARN, "profiles", "a StorageProfile or CDIConfig is tried again later",
               err, (const struct dc_field[]){{"storageclass", e->class_name}, {NULL, NULL}});
    dc_work_loop_retry(&e->control->work, &e->item);
}

static void on_done(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_profiles_entry *e = arg;

    e->call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_EXISTS ||
        reply->answer == DC_KUBE_NOT_FOUND || reply->answer == DC_KUBE_CONFLICT)
        dc_work_loop_await(&e->control->work, &e->item);
    else
        retry_later(e, &reply->err);
}

static json_t *make_body(const struct dc_profiles_observation *o,
                         enum dc_profiles_action action)
{
    switch (action) {
    case DC_PROFILES_CREATE_PROFILE:
        return make_profile(o->class);
    case DC_PROFILES_OWN_PROFILE:
        return json_pack("{so}", "metadata", make_profile_metadata(o->class, o->object));
    case DC_PROFILES_CREATE_CONFIG:
        return make_config(o->wanted);
    case DC_PROFILES_UPDATE_CONFIG:
        return make_replacement(o->object, json_object_get(o->wanted, "spec"),
                                json_object_get(o->wanted, "status"));
    case DC_PROFILES_CREATE_CDI:
        return make_cdi();
    case DC_PROFILES_REPORT_PROFILE:
    case DC_PROFILES_REPORT_CDI:
        return make_replacement(o->object, NULL, o->wanted);
    case DC_PROFILES_DELETE_CDI:
    case DC_PROFILES_REST:
        break;
    }
    return NULL;
}

void dc_profiles_apply(struct dc_profiles_entry *e, const struct dc_profiles_observation *o,
                       enum dc_profiles_action action)
{
    static const struct {
        enum dc_kube_verb verb;
        enum dc_kube_kind kind;
        const char *subresource;
    } requests[] = {
        [DC_PROFILES_CREATE_PROFILE] = {DC_KUBE_CREATE, DC_KUBE_STORAGEPROFILE, NULL},
        [DC_PROFILES_OWN_PROFILE] = {DC_KUBE_MERGE_PATCH, DC_KUBE_STORAGEPROFILE, NULL},
        [DC_PROFILES_REPORT_PROFILE] = {DC_KUBE_JSON_PATCH, DC_KUBE_STORAGEPROFILE, "status"},
        [DC_PROFILES_CREATE_CONFIG] = {DC_KUBE_CREATE, DC_KUBE_CDICONFIG, NULL},
        [DC_PROFILES_UPDATE_CONFIG] = {DC_KUBE_JSON_PATCH, DC_KUBE_CDICONFIG, NULL},
        [DC_PROFILES_CREATE_CDI] = {DC_KUBE_CREATE, DC_KUBE_CDI, NULL},
        [DC_PROFILES_DELETE_CDI] = {DC_KUBE_DELETE, DC_KUBE_CDI, NULL},
        [DC_PROFILES_REPORT_CDI] = {DC_KUBE_JSON_PATCH, DC_KUBE_CDI, "status"},
    };
    bool creates = requests[action].verb == DC_KUBE_CREATE;
    bool deletes = requests[action].verb == DC_KUBE_DELETE;
    dc_autojson json_t *body = make_body(o, action);
    const struct dc_kube_request request = {
        .verb = requests[action].verb,
        .ref = {requests[action].kind, NULL,
                creates ? NULL : dc_json_str(o->object, "metadata.name"),
                requests[action].subresource},
        .body = body,
        .uid = deletes ? dc_json_str(o->object, "metadata.uid") : NULL,
        .resource_version = deletes ? dc_json_str(o->object, "metadata.resourceVersion") : NULL,
    };
    struct dc_err err = {0};

    if (!body && !deletes)
        (void)dc_fail(&err, DC_NO_MEMORY, 0, "storage class %s", e->class_name);
    else if (dc_kube_start(e->control->runtime->kube, &request, on_done, e, &e->call, &err) ==
             0)
        return;
    retry_later(e, &err);
}
