// SPDX-License-Identifier: Apache-2.0
/* exports/transfer/copy_quota.c - finds out whether a backup's next temporary PVC fits. */
#include "exports/transfer/copy_quota.h"

#include "schedules/push_waits.h"

/* Other temporary PVCs, such as the copies that a snapshot keeps, may stay for good. */
static json_t *list_short_lived_claims(struct dc_view *v, const char *ns)
{
    const json_t *temporary = dc_view_labelled(v, DC_KUBE_PVC, ns, DC_LABEL_TEMPORARY, NULL);
    json_t *claims = json_array(), *claim;
    size_t i;

    json_array_foreach (temporary, i, claim)
        if (dc_find_owner(claim, "VolumeExport") || dc_json_label(claim, DC_LABEL_DRILL_OF))
            (void)json_array_append(claims, claim);
    return claims;
}

static enum dc_quota_room find_room(const struct dc_ex_export *x,
                                    const struct dc_temporary_usage *usage,
                                    const struct dc_ex_volume *volume)
{
    const struct dc_ex_observed *o = &volume->observed;

    if (o->stored_s > 0 || o->is_skipped || !o->snapshot[0] || (!o->exists && o->obstacle[0]))
        return DC_QUOTA_UNLIMITED;
    dc_autojson json_t *planned = o->exists ? NULL : dc_ex_build_copy(x, volume);

    return dc_quota_find_room(x->view, usage, o->exists ? volume->claim : planned);
}

void dc_ex_observe_quota(struct dc_ex_export *x, struct dc_ex_pushing *p)
{
    const char *ns = dc_namespace(x->object);

    /* Otherwise each backup would be reconciled for the PVCs of all the others. */
    if (!dc_may_have_quota(x->view, ns))
        return;
    dc_autojson json_t *claims = list_short_lived_claims(x->view, ns), *totals = json_object();
    const struct dc_temporary_usage usage = {ns, claims, totals};
    const json_t *claim;
    size_t i;

    json_array_foreach (claims, i, claim) {
        if (dc_is_owned_by(claim, x->object))
            p->has_copy = true;
        else
            p->quota_holder = dc_name(claim);
    }
    for (i = 0; i < x->n; i++)
        x->volumes[i].observed.room = find_room(x, &usage, &x->volumes[i]);
}

static void index_backup_by_reason(const json_t *export, struct dc_keys *ret)
{
    if (dc_ex_stores_workload(export))
        dc_keys_add(ret, dc_namespace(export),
                    dc_json_str(dc_json_condition(export, "Ready"), "reason"));
}

enum dc_ex_quota_demand dc_ex_find_quota_demand(struct dc_view *v, const char *ns)
{
    static const struct dc_index by_reason = {DC_KUBE_VOLUMEEXPORT, index_backup_by_reason};

    if (!dc_may_have_quota(v, ns))
        return DC_EX_NO_DEMAND;
    if (dc_view_count(v, &by_reason, ns, DC_EX_WAITING_FOR_QUOTA) > 0)
        return DC_EX_LACKS_QUOTA;
    return dc_view_count(v, &by_reason, ns, "Copying") > 0 ? DC_EX_TAKES_QUOTA
                                                           : DC_EX_NO_DEMAND;
}
