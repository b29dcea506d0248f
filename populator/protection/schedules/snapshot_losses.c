// SPDX-License-Identifier: Apache-2.0
/* schedules/snapshot_losses.c - finds the losses of a WorkloadSnapshot in its status. */
#include "schedules/snapshot_losses.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "chain/manifests_header.h"

unsigned dc_losses_from_json(const json_t *names)
{
    const json_t *name;
    unsigned losses = 0;
    size_t i;

    json_array_foreach (names, i, name)
        if (json_is_string(name))
            losses |= dc_losses_parse(json_string_value(name));
    return losses;
}

json_t *dc_losses_to_json(unsigned losses)
{
    json_t *names = losses ? json_array() : NULL;
    char name[DC_LOSSES_TEXT];

    for (unsigned loss = 1; loss <= DC_LOSS_UNKNOWN; loss <<= 1)
        if (losses & loss)
            (void)json_array_append_new(names, json_string(dc_losses_format(loss, name)));
    return names;
}

static bool were_captured_separately(const json_t *status, const char *added)
{
    static const char *const unfrozen[] = {"Online", "NoGuestAgent", "HooksNotAllowed",
                                           "QuiesceTimeout", "PreHookFailed"};
    const json_t *all = json_object_get(status, "sourceIndications");
    bool is_in_use = false;

    for (size_t i = 0; i < DC_LEN(unfrozen); i++)
        is_in_use |= dc_json_find(all, "indication", unfrozen[i]) ||
                     (added && strcmp(added, unfrozen[i]) == 0);
    return is_in_use && json_array_size(json_object_get(status, "volumes")) > 1 &&
           !dc_json_bool(status, "volumeGroupSnapshot.used");
}

static void add_indication(char list[DC_INDICATIONS_TEXT], const char *indication)
{
    const size_t len = strlen(list);

    (void)snprintf(list + len, DC_INDICATIONS_TEXT - len, "%s%s", len ? "," : "", indication);
}

const char *dc_list_indications(const json_t *status, const char *added,
                                char ret[DC_INDICATIONS_TEXT])
{
    const json_t *item;
    size_t i;

    ret[0] = '\0';
    if (were_captured_separately(status, added))
        add_indication(ret, DC_INDICATION_SEPARATE);
    json_array_foreach (json_object_get(status, "sourceIndications"), i, item)
        add_indication(ret, dc_json_text_or_empty(item, "indication"));
    if (added)
        add_indication(ret, added);
    return ret;
}

unsigned dc_get_accepted_losses(const json_t *spec)
{
    return dc_losses_from_json(json_object_get(spec, "acceptedLosses")) |
           (dc_json_text_is(spec, "copy.consistency", "Live") ? DC_LOSS_LIVE_FILES : 0);
}

unsigned dc_snapshot_judge(const json_t *spec, const json_t *status, const char *added)
{
    char indications[DC_INDICATIONS_TEXT];

    return dc_losses_judge(
        &(struct dc_copy_facts){.indications = dc_list_indications(status, added, indications),
                                .accepted = dc_get_accepted_losses(spec)});
}

unsigned dc_snapshot_losses(const json_t *snapshot)
{
    return dc_snapshot_judge(json_object_get(snapshot, "spec"),
                             json_object_get(snapshot, "status"), NULL);
}
