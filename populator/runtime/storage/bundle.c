// SPDX-License-Identifier: Apache-2.0
/* runtime/storage/bundle.c - reads the bundle annotations and labels of CSIDrivers and pods. */
#include "runtime/storage/bundle.h"

#include <ctype.h>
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

/* A bundle's name is a label value, which may have characters that a DNS label may not. */
static const char *format_dns_label(const char *bundle, char ret[DC_LABEL_SIZE])
{
    (void)snprintf(ret, DC_LABEL_SIZE, "%s", strchr(bundle, '/') + 1);
    for (char *c = ret; *c; c++)
        *c = (char)(isalnum((unsigned char)*c) ? tolower((unsigned char)*c) : '-');
    return ret;
}

const char *dc_bundle_certificate_name(const char *bundle, char ret[DC_AGENT_NAME_SIZE])
{
    char name[DC_LABEL_SIZE], ns[DC_LABEL_SIZE];

    (void)snprintf(ret, DC_AGENT_NAME_SIZE, "%s.%s." DC_GENERIC_AGENT_NAME,
                   format_dns_label(bundle, name), dc_bundle_namespace(bundle, ns));
    return ret;
}

const char *dc_bundle_secret_name(const char *bundle, char ret[DC_BUNDLE_SECRET_SIZE])
{
    char name[DC_LABEL_SIZE];

    (void)snprintf(ret, DC_BUNDLE_SECRET_SIZE, DC_BUNDLE_SECRET_PREFIX "%s",
                   format_dns_label(bundle, name));
    return ret;
}

bool dc_pod_mounts_bundle_secret(const json_t *pod)
{
    return dc_json_bool(pod, "spec.mountsBundleSecret");
}
