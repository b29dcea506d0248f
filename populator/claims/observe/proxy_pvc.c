// SPDX-License-Identifier: Apache-2.0
/* observe/proxy_pvc.c - builds the proxy PVC, and collects the facts about it. */
#include "observe/proxy_pvc.h"

#include <string.h>

#include "base/num.h"
#include "base/text/uid_name.h"
#include "observe/route_record.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/new_claim.h"
#include "runtime/storage/private_storage.h"
#include "shared/volumes/class_traits.h"
#include "shared/volumes/device_clone.h"
#include "shared/volumes/new_pv_binding.h"

/*
 * Label on a proxy PVC: the UID of the PVC that it serves, which is the user's PVC or the
 * temporary clone of a Block volume.
 */
#define LABEL_OWNER DC_PREFIX "provisions-for"
/*
 * This annotation makes the proxy PVC take its name from the temporary PVC's UID, which differs
 * for each attempt.
 */
#define ANNOTATION_UNIQUE_NAME DC_PREFIX "unique-proxy-name"

bool dc_request_proxy(json_t *requester, const struct dc_proxy_request *request)
{
    json_t *annotations = dc_json_at(requester, "metadata.annotations");

    (void)json_object_del(annotations, DC_ANNOTATION_PROVISIONER);
    (void)json_object_del(annotations, DC_ANNOTATION_BETA_PROVISIONER);
    if (request->has_unique_name)
        dc_json_put(annotations, ANNOTATION_UNIQUE_NAME, json_string("true"));
    dc_annotate_for_new_volume(annotations, NULL);
    return dc_json_put(annotations, DC_ANNOTATION_MADE_IN, json_string(request->ns)) &&
           (!request->origin || dc_json_put(dc_json_at(requester, "spec.dataSource"), "name",
                                            json_string(dc_name(request->origin))));
}

bool dc_is_proxy_pvc(const json_t *claim)
{
    const char *name = dc_name(claim);

    /* deploy/rbac/admission-classes.yaml lets us delete only PVCs with such a name. */
    if (!dc_is_prefix_and_uid(name, DC_TEMPORARY_PVC_NAME_PREFIX) &&
        !dc_is_prefix_and_uid(name, DC_COPY_SOURCE_NAME_PREFIX))
        return false;
    /* Our finalizer has to be removed even if somebody has removed the label. */
    return !dc_is_our_claim(claim) && (dc_json_label(claim, LABEL_OWNER) ||
                                       dc_kube_has_finalizer(claim, DC_CLAIM_FINALIZER));
}

static const char *get_proxy_name(struct dc_view *view, const json_t *requester)
{
    if (!dc_json_annotation(requester, ANNOTATION_UNIQUE_NAME) &&
        !dc_is_device_clone(requester))
        return dc_name(requester);
    return dc_text(json_string_value(dc_view_hold(
        view, json_sprintf(DC_TEMPORARY_PVC_NAME_PREFIX "%s", dc_uid(requester)))));
}

static bool awaits_proxy(struct dc_view *view, const json_t *claim)
{
    return dc_json_annotation(claim, DC_ANNOTATION_MADE_IN) &&
           dc_new_volume_is_awaited(claim) && !dc_new_volume_find(view, claim);
}

static bool may_share_storage(struct dc_view *view, const json_t *class)
{
    return dc_storage_of_class(view, class, false) == DC_STORAGE_SHARED ||
           dc_class_names_storage_after_claim(class);
}

static void inspect_volume(const json_t *proxy, const json_t *volume, struct dc_proxy_facts *f)
{
    if (!volume)
        f->volume = DC_PROXY_VOLUME_NONE;
    else if (dc_volume_is_foreign(volume, proxy) ||
             dc_json_annotation(proxy, DC_ANNOTATION_STATIC))
        f->volume = DC_PROXY_VOLUME_FOREIGN;
    else if (dc_json_text_is(volume, "status.phase", "Released"))
        f->volume = DC_PROXY_VOLUME_RELEASED;
    else
        f->volume = DC_PROXY_VOLUME_NEW;
    f->volume_is_kept = dc_json_annotation(volume, DC_ANNOTATION_KEPT) != NULL;
}

/* Uninstalling does not wait for volumes that may never arrive. */
static bool would_retain_volume(struct dc_view *view, const json_t *proxy)
{
    return !view->config->release &&
           dc_new_volume_is_retained(view, dc_json_str(proxy, "spec.storageClassName"));
}

static uint64_t get_age_ms(const struct dc_view *view, const json_t *proxy)
{
    const int64_t created_ms = dc_time_ms(proxy, "metadata.creationTimestamp");

    return (uint64_t)DC_MAX(view->wall_ms - created_ms, (int64_t)0);
}

struct dc_proxy_observation dc_inspect_proxy(struct dc_view *view,
                                             const struct dc_observer *observer,
                                             const json_t *proxy)
{
    const json_t *requester =
        dc_view_by_uid(view, DC_KUBE_PVC, dc_json_annotation(proxy, DC_ANNOTATION_FOR));
    const json_t *volume = dc_new_volume_find(view, proxy);

    if (!dc_json_text_is(requester, "metadata.namespace", view->config->volumes_ns))
        requester = NULL;
    struct dc_proxy_facts f = {
        .requester = DC_REQUESTER_GONE,
        .in_expected_place =
            dc_annotation_equals(requester, DC_ANNOTATION_MADE_IN, dc_namespace(proxy)) &&
            strcmp(get_proxy_name(view, requester), dc_name(proxy)) == 0,
        .has_expected_spec =
            json_equal(json_object_get(proxy, "spec"), json_object_get(requester, "spec")) &&
            !dc_json_annotation(proxy, DC_ANNOTATION_BETA_CLASS),
        .is_unbindable = dc_new_volume_is_awaited(proxy),
        .may_share_storage = dc_annotation_equals(proxy, DC_ANNOTATION_PRIVATE, "false") ||
                             may_share_storage(view, dc_class_of(view, proxy)),
        .provisioning_has_failed =
            json_object_get(observer->proxy_errors, dc_uid(proxy)) != NULL,
        .has_finalizer = dc_kube_has_finalizer(proxy, DC_CLAIM_FINALIZER),
        .deleting = dc_json_is_deleting(proxy),
        .deleted_for_ms = dc_deleted_for_ms(view, proxy),
        .retains_private_storage =
            dc_volume_is_retained(volume) && dc_volume_has_private_storage(view, volume),
        .retains_volume = would_retain_volume(view, proxy),
        .age_ms = get_age_ms(view, proxy),
    };

    if (requester)
        f.requester = awaits_proxy(view, requester) ? DC_REQUESTER_WAITS : DC_REQUESTER_SERVED;
    inspect_volume(proxy, volume, &f);
    return (struct dc_proxy_observation){f, requester, volume};
}

/*
 * Returns the PVC that may need a proxy: the temporary PVC or, before that exists, the copy
 * source.
 */
static const json_t *get_requester(const struct dc_observation *s)
{
    return s->observed.temporary_pvc.ours ? s->temporary_pvc : s->copy_source;
}

struct dc_obs_proxy dc_find_proxy(struct dc_view *view, const struct dc_observer *observer,
                                  const json_t *requester)
{
    struct dc_obs_proxy t = {.state = DC_PROXY_NOT_NEEDED, .ns = "", .name = "", .problem = ""};

    if (!awaits_proxy(view, requester))
        return t;
    t.ns = dc_json_annotation(requester, DC_ANNOTATION_MADE_IN);
    t.name = get_proxy_name(view, requester);
    const json_t *proxy = dc_view_get(view, DC_KUBE_PVC, t.ns, t.name);
    if (!dc_annotation_equals(proxy, DC_ANNOTATION_FOR, dc_uid(requester))) {
        t.state =
            proxy || dc_json_is_deleting(requester) ? DC_PROXY_NAME_TAKEN : DC_PROXY_MISSING;
        return t;
    }
    const json_t *error = json_object_get(observer->proxy_errors, dc_uid(proxy));

    dc_view_subscribe(view, dc_uid(proxy));
    t.state = DC_PROXY_PENDING;
    t.problem = dc_json_text_or_empty(error, "message");
    t.failures = (unsigned)dc_json_int(error, "count");
    return t;
}

void dc_observe_proxy(struct dc_view *view, struct dc_observation *s)
{
    const struct dc_obs_proxy t = dc_find_proxy(view, s->observer, get_requester(s));

    s->observed.proxy = t;
    /* A provisioner rejects a node by removing the annotation. */
    if (t.state == DC_PROXY_PENDING && get_requester(s) == s->temporary_pvc)
        s->observed.temporary_pvc.selected_node = dc_json_annotation_or_empty(
            dc_view_get(view, DC_KUBE_PVC, t.ns, t.name), DC_ANNOTATION_SELECTED_NODE);
}

void dc_create_proxy(struct dc_view *view, const struct dc_observation *s,
                     struct dc_outcome *out)
{
    dc_create_proxy_for(view, get_requester(s), s->observed.claim.uid, out);
}

void dc_create_proxy_for(struct dc_view *view, const json_t *requester, const char *owner_uid,
                         struct dc_outcome *out)
{
    const json_t *class = dc_class_of(view, requester);

    if (!class) {
        (void)dc_fail(&out->failure, DC_BAD_INPUT, 0, "StorageClass %s does not exist",
                      dc_claim_class_name(view, requester));
        return;
    }
    json_t *labels = json_pack("{ss ss ss}", LABEL_OWNER, owner_uid, DC_LABEL_TEMPORARY, "true",
                               DC_LABEL_NO_BACKUP, "true");
    json_t *annotations = json_pack(
        "{ss ss* ss* ss*}", DC_ANNOTATION_FOR, dc_uid(requester), DC_ANNOTATION_SELECTED_NODE,
        dc_json_annotation(requester, DC_ANNOTATION_SELECTED_NODE), DC_ANNOTATION_PRIVATE,
        may_share_storage(view, class) ? "false" : NULL, DC_ANNOTATION_SKIP_RECOVERY,
        dc_json_annotation(requester, DC_ANNOTATION_SKIP_RECOVERY));

    dc_annotate_for_new_volume(annotations, dc_json_str(class, "provisioner"));
    json_t *body = json_pack("{s{so so s[s]} so}", "metadata", "labels", labels, "annotations",
                             annotations, "finalizers", DC_CLAIM_FINALIZER, "spec",
                             json_deep_copy(json_object_get(requester, "spec")));
    dc_create_claim(view, requester,
                    dc_object_new(DC_KUBE_PVC,
                                  dc_json_annotation(requester, DC_ANNOTATION_MADE_IN),
                                  get_proxy_name(view, requester), body),
                    out);
}
