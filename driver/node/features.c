// SPDX-License-Identifier: Apache-2.0
/* node/features.c - the table of the agent's optional features. */
#include "node/features.h"

#include "node/reader/content.h"
#include "node/service/service.h"

const struct dc_agent_features dc_agent_features = {
#if DC_WITH_PROTECTION
    .get_export_methods = dc_export_methods,
    .serve_export = dc_export_serve,
    .push_export = dc_export_push,
    .serve_object = dc_node_serve_object,
    .reader_content = &dc_reader_content_ops,
#else
    NULL,
#endif
};
