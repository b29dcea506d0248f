// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/bundle.c - reads the bundle annotations and labels of CSIDrivers and pods. */
#include "runtime/storage/bundle.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "kube/object.h"

#define NAMESPACE_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789-"
#define LABEL_LETTERS     NAMESPACE_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZ_."

static bool is_valid_segment(const char *text, const char *letters, char end)
{
    const size_t len = strspn(text, letters);

    return len > 0 && len < DC_LABEL_SIZE && text[len] == end;
}

const char *dc_driver_bundle(const json_t *driver)
{
    const char *bundle = dc_json_annotation(driver, DC_ANNOTATION_BUNDLE);

    return bundle && is_valid_segment(bundle, NAMESPACE_LETTERS, '/') &&
                   is_valid_segment(strchr(bundle, '/') + 1, LABEL_LETTERS, '\0')
               ? bundle
               : DC_OWN_AGENTS;
}

const char *dc_pod_bundle(const json_t *pod, char ret[DC_BUNDLE_SIZE])
{
    const char *name = dc_json_label(pod, DC_LABEL_BUNDLE);

    ret[0] = '\0';
    if (name)
        (void)snprintf(ret, DC_BUNDLE_SIZE, "%s/%s", dc_namespace(pod), name);
    return ret;
}

int dc_bundle_port(const json_t *pod)
{
    const char *text = dc_json_annotation(pod, DC_ANNOTATION_AGENT_PORT);
    uint64_t port;

    return text && dc_parse_u64(text, &port) && port <= UINT16_MAX ? (int)port : 0;
}

const char *dc_bundle_namespace(const char *bundle, char ret[DC_LABEL_SIZE])
{
    (void)snprintf(ret, DC_LABEL_SIZE, "%.*s", (int)strcspn(bundle, "/"), bundle);
    return ret;
}
