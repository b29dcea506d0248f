// SPDX-License-Identifier: Apache-2.0
/* kube/config.c - the in-cluster client configuration, from a pod's ServiceAccount. */
#include "kube/config.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/system/required_memory.h"
#include "base/system/small_file.h"
#include "base/text/secret_text.h"
#include "decant/cleanup.h"
#include "kube/credential_refresh.h"

#define NAMESPACE_MAX_BYTES 256 /* A namespace is a DNS label of at most 63 bytes. */

void dc_kube_config_done(struct dc_kube_config *config)
{
    dc_secret_free(&config->token);
    dc_secret_free(&config->key_pem);
    dc_kube_plugin_free(config->plugin);
    dc_secret_free(&config->proxy);
    free(config->server);
    free(config->server_name);
    free(config->ca_file);
    free(config->ca_pem);
    free(config->cert_file);
    free(config->cert_pem);
    free(config->key_file);
    free(config->token_file);
    free(config->ns);
    *config = (struct dc_kube_config){0};
}

static int read_pod_namespace(const char *dir, char **ret, struct dc_err *err)
{
    dc_autofree char *path = dc_xasprintf("%s/namespace", dir);
    size_t len = 0;

    if (dc_small_file_read(path, NAMESPACE_MAX_BYTES, ret, &len, err) != 0)
        return -1;
    (*ret)[strcspn(*ret, " \t\r\n")] = '\0';
    return 0;
}

static int check_readable(const char *path, struct dc_err *err)
{
    if (access(path, R_OK) != 0)
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "%s is missing: does the pod have a service account token?", path);
    return 0;
}

int dc_kube_config_in_cluster(const char *host, const char *port, const char *dir,
                              struct dc_kube_config *ret, struct dc_err *err)
{
    DC_AUTO(dc_kube_config_done) struct dc_kube_config c = {0};

    if (!host || !*host || !port || !*port)
        return dc_fail(
            err, DC_NOT_FOUND, 0,
            "not in a pod: KUBERNETES_SERVICE_HOST or KUBERNETES_SERVICE_PORT is not set");
    /* An IPv6 address needs brackets in a URL. */
    c.server =
        dc_xasprintf(strchr(host, ':') ? "https://[%s]:%s" : "https://%s:%s", host, port);
    c.ca_file = dc_xasprintf("%s/ca.crt", dir);
    c.token_file = dc_xasprintf("%s/token", dir);
    if (check_readable(c.token_file, err) != 0 || check_readable(c.ca_file, err) != 0 ||
        read_pod_namespace(dir, &c.ns, err) != 0)
        return -1;
    *ret = c;
    c = (struct dc_kube_config){0};
    return 0;
}
