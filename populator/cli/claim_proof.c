// SPDX-License-Identifier: Apache-2.0
/* cli/claim_proof.c - see claim_proof.h. */
#include "cli/claim_proof.h"

#include "cli/claims.h"
#include "runtime/claim_data.h"

bool ctl_claim_is_unfilled(const json_t *claim, const json_t *volume, const json_t *population)
{
    struct ctl_claim shown;

    if (volume)
        return dc_claim_data_of(claim, volume) == DC_DATA_MISSING;
    return ctl_claim_read(claim, population, 0, &shown) && ctl_claim_failed(&shown);
}

/* NULL: it cannot be read. */
static json_t *get_object(struct ctl_session *s, struct dc_kube_ref ref)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_GET, .ref = ref};
    struct dc_err ignored = {0};
    json_t *object = NULL;

    (void)ctl_ask_one(s, &request, &object, &ignored);
    return object;
}

int ctl_check_filled(struct ctl_session *s, const json_t *claim, struct dc_err *err)
{
    const char *ns = dc_json_text_or_empty(claim, "metadata.namespace");
    const char *name = dc_json_text_or_empty(claim, "metadata.name");
    const char *volume_name = dc_json_str(claim, "spec.volumeName");
    dc_autojson json_t *volume =
        volume_name ? get_object(s, (struct dc_kube_ref){DC_KUBE_PV, NULL, volume_name, NULL})
                    : NULL;
    dc_autojson json_t *population =
        volume ? NULL : get_object(s, (struct dc_kube_ref){DC_KUBE_POPULATION, ns, name, NULL});

    if (!ctl_claim_is_unfilled(claim, volume, population))
        return 0;
    return dc_fail(err, DC_PRECONDITION, 0,
                   "claim %s/%s is Bound to a volume that was not filled for it; kubectl "
                   "describe pvc %s says what to do",
                   ns, name, name);
}
