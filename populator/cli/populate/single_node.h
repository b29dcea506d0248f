// SPDX-License-Identifier: Apache-2.0
/* cli/populate/single_node.h - warns about a PVC for many nodes that only one node can use. */
#pragma once
#include "cli/common/cluster_session.h"

/*
 * If the Bound PVC has DC_ANNOTATION_ONLY_NODE, print a warning. For a read-only PVC, also show
 * how each pod gets its own copy from the cache of the PVC's Import or Clone.
 */
void cli_warn_about_single_node(const struct cli_session *s, const json_t *claim);
