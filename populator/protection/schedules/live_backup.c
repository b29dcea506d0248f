// SPDX-License-Identifier: Apache-2.0
/* schedules/live_backup.c - the phases of a live backup, and the PVCs that it refuses. */
#include "schedules/live_backup.h"

#include <string.h>

#include "base/text/text_list.h"
#include "kube/object.h"
#include "runtime/cdi_names.h"

#define ADVICE ". Use --stop instead"

static const char *const phases[] = {[DC_LIVE_NONE] = "",
                                     [DC_LIVE_PREPARING] = "Preparing",
                                     [DC_LIVE_READING] = "Reading",
                                     [DC_LIVE_READ] = "Read"};

const char *dc_live_phase_name(enum dc_live_phase phase)
{
    return phases[phase];
}

enum dc_live_phase dc_get_live_phase(const json_t *snapshot)
{
    enum dc_live_phase phase = DC_LIVE_READ;

    if (!dc_json_text_is(snapshot, "status.phase", "InProgress") ||
        dc_json_is_deleting(snapshot))
        return DC_LIVE_NONE;
    while (phase != DC_LIVE_NONE &&
           !dc_json_text_is(snapshot, "status.live.phase", phases[phase]))
        phase--;
    return phase;
}

bool dc_export_is_live(const json_t *export)
{
    return dc_json_str(json_array_get(dc_json_at(export, "status.servers"), 0), "liveUID");
}

/* A DataVolume contains a disk unless it says otherwise. */
static bool is_vm_disk(const json_t *claim)
{
    const char *content = dc_json_annotation(claim, DC_ANNOTATION_CDI_CONTENT);

    return content ? strcmp(content, "kubevirt") == 0
                   : dc_find_owner(claim, "DataVolume") != NULL;
}

const char *dc_explain_no_live_backup(const json_t *claim)
{
    if (dc_json_text_is(claim, "spec.volumeMode", "Block"))
        return "it is a Block volume, which has no files" ADVICE;
    if (is_vm_disk(claim))
        return "it is a VM disk, which changes all the time" ADVICE;
    if (dc_json_strings_contain(dc_json_at(claim, "spec.accessModes"), "ReadWriteOncePod"))
        return "it is ReadWriteOncePod, so no second pod can read it" ADVICE;
    return NULL;
}
