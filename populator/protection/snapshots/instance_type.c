// SPDX-License-Identifier: Apache-2.0
/* snapshots/instance_type.c - see instance_type.h. Fields: kubevirt.io/api v1.6, core/v1/types.go. */
#include "snapshots/instance_type.h"

#include <stdio.h>
#include <string.h>

#define GROUP "instancetype.kubevirt.io/"

const char *dc_ws_matcher(size_t i)
{
    static const char *const matchers[DC_WS_MATCHERS] = {"instancetype", "preference"};

    return matchers[i];
}

/* KubeVirt has it in the spec up to 1.4, and in the status from then on, unless the spec asks for one. */
const char *dc_ws_revision_name(const json_t *machine, const char *matcher)
{
    const json_t *wanted = json_object_get(json_object_get(machine, "spec"), matcher);
    const char *name = dc_json_text_or_empty(wanted, "revisionName");
    char path[64];

    (void)snprintf(path, sizeof path, "status.%sRef.controllerRevisionRef.name", matcher);
    if (!name[0])
        name = dc_json_text_or_empty(machine, path);
    return wanted && name[0] ? name : NULL;
}

/* A machine can name any ControllerRevision: that of a DaemonSet is not for everybody who may see snapshots. */
static bool is_of_kubevirt(const json_t *revision)
{
    return strncmp(dc_json_text_or_empty(revision, "data.apiVersion"), GROUP, strlen(GROUP)) ==
           0;
}

static bool add_revision(json_t *status, const char *matcher, const json_t *revision)
{
    return dc_json_append(status, "revisions",
                          json_pack("{ss sO sO* sO}", "of", matcher, "name",
                                    dc_json_at(revision, "metadata.name"), "labels",
                                    dc_json_at(revision, "metadata.labels"), "data",
                                    json_object_get(revision, "data")));
}

bool dc_ws_add_revisions(json_t *status, const json_t *machine, const json_t *found)
{
    const char *missing = NULL;

    for (size_t i = 0; i < DC_WS_MATCHERS; i++) {
        const char *matcher = dc_ws_matcher(i), *name = dc_ws_revision_name(machine, matcher);
        const json_t *revision = name ? json_object_get(found, name) : NULL;

        if (!json_object_get(json_object_get(machine, "spec"), matcher))
            continue;
        if (!is_of_kubevirt(revision))
            missing = missing ? "instancetype and the preference" : matcher;
        else if (!add_revision(status, matcher, revision))
            return false;
    }
    return !missing ||
           dc_json_append(
               status, "sourceIndications",
               json_pack("{ss so}", "indication", "InstanceTypeNotIncluded", "message",
                         json_sprintf("KubeVirt has no ControllerRevision with the %s of the "
                                      "virtual machine: a restored machine gets what has that "
                                      "name then",
                                      missing)));
}
