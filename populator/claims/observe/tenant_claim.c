// SPDX-License-Identifier: Apache-2.0
/* observe/tenant_claim.c - builds and checks the tenant claim, and takes its volume. */
#include "observe/tenant_claim.h"

#include <string.h>

#include "agents/new_volume.h"
#include "base/text/json.h"
#include "kube/object.h"
#include "kube/patch.h"
#include "runtime/storage/new_claim.h"
#include "runtime/storage/storage_class.h"

/* The label of a tenant claim: the UID of the user's claim. */
#define LABEL_OWNER DC_PREFIX "provisions-for"
/* How long the provisioner is given to show a volume that it may have begun to make. */
#define SETTLE_MS 60000

bool dc_tenant_claim_ask(json_t *hidden, const char *ns, const json_t *origin)
{
    json_t *notes = dc_json_at(hidden, "metadata.annotations");

    (void)json_object_del(notes, DC_NOTE_PROVISIONER);
    (void)json_object_del(notes, DC_NOTE_BETA_PROVISIONER);
    return dc_new_volume_mark(notes, NULL) &&
           dc_json_put(notes, DC_NOTE_MADE_IN, json_string(ns)) &&
           (!origin || dc_json_put(dc_json_at(hidden, "spec.dataSource"), "name",
                                   json_string(dc_name(origin))));
}

/* deploy/rbac/admission-classes.yaml lets us delete no claim with another name. */
static bool is_uid(const char *text)
{
    return strlen(text) == 36 && text[strspn(text, "0123456789abcdef-")] == '\0';
}

const char *dc_tenant_claim_owner(const json_t *claim)
{
    static const char *const prefixes[] = {DC_HIDDEN_CLAIM_NAME_PREFIX,
                                           DC_COPY_SOURCE_NAME_PREFIX};
    const char *uid = dc_json_label(claim, LABEL_OWNER), *name = dc_name(claim);

    for (size_t i = 0; uid && is_uid(uid) && i < DC_LEN(prefixes); i++)
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0 &&
            strcmp(name + strlen(prefixes[i]), uid) == 0)
            return uid;
    return NULL;
}

/* The hidden claim that waits for a volume from another namespace; NULL: none does. */
static const json_t *find_waiting(const struct dc_observation *s)
{
    const json_t *claim = s->observed.hidden.ours ? s->hidden : s->copy_source;

    return dc_json_annotation(claim, DC_NOTE_MADE_IN) && dc_new_volume_is_awaited(claim) ? claim
                                                                                         : NULL;
}

static bool is_made_for(const json_t *tenant, const json_t *hidden)
{
    return hidden && dc_is_declared(hidden, DC_NOTE_MADE_IN, dc_namespace(tenant)) &&
           dc_is_declared(tenant, DC_NOTE_FOR, dc_uid(hidden)) &&
           dc_new_volume_is_awaited(tenant) &&
           !dc_json_annotation(tenant, DC_NOTE_BETA_CLASS) &&
           json_equal(json_object_get(tenant, "spec"), json_object_get(hidden, "spec"));
}

static void add_owner_key(const json_t *claim, struct dc_keys *ret)
{
    dc_keys_add(ret, NULL, dc_tenant_claim_owner(claim));
}

static uint64_t find_settling_ms(const struct dc_view *view, const json_t *tenant)
{
    int64_t created_ms = 0;

    (void)dc_clock_parse(dc_json_text_or_empty(tenant, "metadata.creationTimestamp"),
                         &created_ms);
    return (uint64_t)DC_MAX(created_ms + SETTLE_MS - view->wall_ms, (int64_t)0);
}

static void observe_waiting(struct dc_view *view, struct dc_observation *s,
                            const json_t *hidden)
{
    struct dc_obs_tenant_claim *t = &s->observed.tenant;
    const json_t *volume = dc_new_volume_find(view, s->tenant);

    t->ns = dc_json_annotation(hidden, DC_NOTE_MADE_IN);
    t->name = dc_name(hidden);
    t->step = DC_TENANT_WAIT;
    if (volume && !dc_volume_is_foreign(volume, s->tenant) &&
        !dc_json_text_is(volume, "status.phase", "Released"))
        t->step = DC_TENANT_MOVE;
    else if (!dc_json_is_deleting(hidden) && !dc_view_get(view, DC_KUBE_PVC, t->ns, t->name))
        t->step = DC_TENANT_CREATE;
    t->settling_ms = find_settling_ms(view, s->tenant);
    if (s->tenant && hidden == s->hidden) /* a provisioner rejects a node by taking it off */
        s->observed.hidden.selected_node =
            dc_text(dc_json_annotation(s->tenant, DC_NOTE_SELECTED_NODE));
}

void dc_observe_tenant_claim(struct dc_view *view, struct dc_observation *s)
{
    static const struct dc_index by_owner = {DC_KUBE_PVC, add_owner_key};
    const json_t *claims = dc_view_find(view, &by_owner, NULL, s->observed.claim.uid), *claim;
    const json_t *hidden = find_waiting(s);
    size_t i;

    json_array_foreach (claims, i, claim) {
        if (is_made_for(claim, hidden)) {
            s->tenant = claim;
        } else if (!dc_json_is_deleting(claim)) {
            s->tenant = claim;
            s->observed.tenant.step = DC_TENANT_DELETE;
            return;
        }
    }
    if (hidden && !dc_new_volume_find(view, hidden))
        observe_waiting(view, s, hidden);
}

static json_t *make_claim(struct dc_view *view, const json_t *hidden, const char *uid)
{
    dc_autojson json_t *claim = dc_object_new(
        DC_KUBE_PVC, dc_json_annotation(hidden, DC_NOTE_MADE_IN), dc_name(hidden),
        json_pack("{s{s{ss ss ss} s{ss ss*}} so}", "metadata", "labels", LABEL_OWNER, uid,
                  DC_LABEL_TEMPORARY, "true", DC_LABEL_NO_BACKUP, "true", "annotations",
                  DC_NOTE_FOR, dc_uid(hidden), DC_NOTE_SELECTED_NODE,
                  dc_json_annotation(hidden, DC_NOTE_SELECTED_NODE), "spec",
                  json_deep_copy(json_object_get(hidden, "spec"))));
    const char *provisioner = dc_json_str(dc_class_of(view, hidden), "provisioner");

    return dc_new_volume_mark(dc_json_at(claim, "metadata.annotations"), provisioner)
               ? dc_steal(claim)
               : NULL;
}

/* The patch holds only for the version that was seen: a Released volume is being deleted. */
static void move_volume(const json_t *volume, const json_t *hidden, struct dc_outcome *out)
{
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch patch = dc_kube_patch();

    dc_kube_patch_test_identity(&patch, volume, true);
    dc_kube_patch_replace(&patch, dc_claim_ref(hidden), "spec", "claimRef");
    dc_patch(out, DC_KUBE_PV, volume, &patch);
}

void dc_tenant_claim_advance(struct dc_view *view, const struct dc_observation *s,
                             struct dc_outcome *out)
{
    const enum dc_tenant_step step = s->observed.tenant.step;
    const json_t *hidden = find_waiting(s);

    if (step == DC_TENANT_DELETE)
        dc_delete(out, DC_KUBE_PVC, s->tenant);
    else if (step == DC_TENANT_MOVE)
        move_volume(dc_new_volume_find(view, s->tenant), hidden, out);
    else if (dc_class_of(view, hidden))
        dc_create_claim(view, hidden, make_claim(view, hidden, s->observed.claim.uid), out);
    else
        (void)dc_fail(&out->failure, DC_BAD_INPUT, 0, "storage class %s does not exist",
                      dc_claim_class_name(view, hidden));
}
