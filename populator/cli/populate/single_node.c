// SPDX-License-Identifier: Apache-2.0
/* cli/populate/single_node.c - warns about a PVC for many nodes that only one node can use. */
#include "cli/populate/single_node.h"

#include <stdio.h>

#include "base/text/text_list.h"
#include "cli/common/wait.h"
#include "kube/object.h"
#include "kube/yaml_write.h"
#include "runtime/storage/volume_node.h"

/* The manifest consists of a few names. */
#define MANIFEST_MAX 4096

/* Returns the `volumes` of a pod that has a generic ephemeral volume with the PVC's source. */
static json_t *make_pod_volumes(const json_t *claim)
{
    return json_pack("{s[{ss s{s{s{s[s] sO* sO* sO* sO*}}}}]}", "volumes", "name", "data",
                     "ephemeral", "volumeClaimTemplate", "spec", "accessModes", "ReadWriteOnce",
                     "storageClassName", dc_json_at(claim, "spec.storageClassName"),
                     "volumeMode", dc_json_at(claim, "spec.volumeMode"), "resources",
                     dc_json_at(claim, "spec.resources"), "dataSourceRef",
                     dc_json_at(claim, "spec.dataSourceRef"));
}

void cli_warn_about_single_node(const struct cli_session *s, const json_t *claim)
{
    const char *node = dc_json_annotation(claim, DC_ANNOTATION_ONLY_NODE);
    const char *kind = dc_claim_source_kind(claim);
    dc_autobuf struct dc_buf manifest = DC_BUF(MANIFEST_MAX);

    if (!node)
        return;
    cli_notify(s,
               "warning: only pods on node %s can use PVC %s, because its storage is local "
               "to that node",
               node, dc_name(claim));
    dc_autojson json_t *volumes = make_pod_volumes(claim);

    /* Copies cannot replace a volume to which several pods write. */
    if (dc_json_strings_contain(dc_json_at(claim, "spec.accessModes"), "ReadWriteMany") ||
        !dc_yaml_add_document(&manifest, volumes))
        return;
    cli_notify(s,
               "to run pods on several nodes, give each its own PVC. First enable the "
               "cache, and let the %s outlive this PVC:",
               kind);
    fprintf(stderr,
            "  kubectl patch %s.%s %s --type merge -p "
            "'{\"metadata\":{\"ownerReferences\":null},\"spec\":{\"cache\":{}}}' %s\n"
            "Then use this volume in the pods' spec:\n%s",
            kind, DC_KUBE_GROUP, dc_claim_source_name(claim), s->kubectl_options,
            manifest.data);
}
