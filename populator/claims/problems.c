// SPDX-License-Identifier: Apache-2.0
/* claims/problems.c - see problems.h. */
#include "claims/problems.h"

#include <string.h>

#include "base/num.h"
#include "claims/clone.h"
#include "claims/control.h"

/* The UID of U in the name of one of its hidden claims; NULL: it is none. */
static const char *user_of(const char *name)
{
    static const char *const prefixes[] = {DC_HIDDEN_CLAIM_NAME_PREFIX,
                                           DC_COPY_SOURCE_NAME_PREFIX};

    for (size_t i = 0; i < DC_LEN(prefixes); i++)
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0)
            return name + strlen(prefixes[i]);
    return NULL;
}

static void note_problem(struct dc_control *c, const char *uid, const json_t *event)
{
    struct dc_entry *e = c->synced < DC_WATCHES_NEEDED ? dc_entry_get(&c->entries, uid)
                                                       : dc_entry_find(&c->entries, uid);

    if (!e)
        return;
    dc_entry_problem(e, dc_json_text_or_empty(event, "involvedObject.uid"),
                     dc_json_text_or_empty(event, "message"));
    dc_control_enqueue(c, e);
}

/* What csi-provisioner says of a P and kubelet of its pod, which U's owner has no right to read. */
void dc_problem_on_event(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    const char *name = dc_json_text_or_empty(now, "involvedObject.name"), *uid = user_of(name);
    struct dc_control *c = arg;
    char other[DC_UID_SIZE];
    const char *at = NULL;

    (void)old;
    if (change == DC_KUBE_DELETED || !uid || !dc_is_problem(now))
        return;
    note_problem(c, uid, now);
    if (!dc_json_text_is(now, "involvedObject.kind", "Pod"))
        return;
    const json_t *pod = dc_kube_cache_get(c->caches.workers, c->config->volumes_ns, name);
    while (dc_shared_snapshot_next_claim(pod, &at, other))
        if (strcmp(other, uid) != 0)
            note_problem(c, other, now);
}
