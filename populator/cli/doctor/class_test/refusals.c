// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/refusals.c - decides whether an error of a restore or clone shows a
 * limitation of the storage. A transient error does not, nor one from a node that lacks the
 * source.
 */
#include <string.h>

#include "base/text/json.h"
#include "cli/doctor/class_test/class_test.h"
#include "kube/object.h"

/* csi-provisioner makes this many attempts in about 15 seconds. */
#define NOT_FOUND_TRIES 5

bool class_test_is_transient_error(const char *message)
{
    /* Not our text: gRPC statuses, as the CSI sidecars print them. */
    static const char *const codes[] = {"code = Aborted", "code = Canceled",
                                        "code = DeadlineExceeded", "code = ResourceExhausted",
                                        "code = Unavailable"};

    for (size_t i = 0; i < DC_LEN(codes); i++)
        if (strstr(message, codes[i]))
            return true;
    return false;
}

/*
 * Whether the PVC is a copy that still waits for a volume where its source is. A provisioner
 * that lacks space removes the selected node, and any other node may then take the PVC.
 */
static bool is_pending_beside_source(struct class_test *p, const char *role)
{
    dc_autojson json_t *claim = NULL;
    char name[CLASS_TEST_NAME_SIZE];

    return class_test_get_object(p, DC_KUBE_PVC, p->ns, class_test_make_name(p, role, name),
                                 &claim, &(struct dc_err){0}) == 0 &&
           dc_json_at(claim, "spec.dataSource") && !dc_json_str(claim, "spec.volumeName") &&
           (!p->source_node[0] ||
            dc_annotation_equals(claim, DC_ANNOTATION_SELECTED_NODE, p->source_node));
}

static int64_t count_failures(struct class_test *p, const char *role, const char *code)
{
    dc_autojson json_t *events = class_test_list_events(p, role, "ProvisioningFailed");
    const json_t *event;
    int64_t count = 0;
    size_t i;

    /* Not our text: the events come from csi-provisioner. */
    json_array_foreach (events, i, event)
        if (strstr(dc_json_text_or_empty(event, "message"), code))
            count += DC_MAX(dc_json_int(event, "count"), (int64_t)1);
    return count;
}

static bool is_final_error(struct class_test *p, const char *role, const char *message)
{
    static const char not_found[] = "code = NotFound";

    /*
     * Not our text: a gRPC status. Storage may not show a new snapshot at once, so its absence
     * counts only after its volume was deleted.
     */
    if (strstr(message, not_found))
        return p->is_source_deleted && count_failures(p, role, not_found) >= NOT_FOUND_TRIES;
    /* Not our text: a gRPC status, or csi-provisioner's check of the driver's capabilities. */
    return strstr(message, "code = InvalidArgument") ||
           strstr(message, "code = Unimplemented") ||
           strstr(message, "driver does not support");
}

bool class_test_is_copy_refused(struct class_test *p, const char *role, const char *message)
{
    return is_final_error(p, role, message) && is_pending_beside_source(p, role);
}

bool class_test_is_copy_failing(struct class_test *p, const char *role)
{
    struct dc_err last = {0};

    /* Not our text: only the driver's own errors have a gRPC status. */
    return class_test_find_event(p, role, "ProvisioningFailed", &last) &&
           strstr(last.msg, "code = ") && !class_test_is_transient_error(last.msg) &&
           is_pending_beside_source(p, role);
}
