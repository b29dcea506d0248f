// SPDX-License-Identifier: Apache-2.0
/*
 * kube/config.h - the API server's address and our credentials, from a kubeconfig or a pod's
 * ServiceAccount.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

#define DC_KUBE_SERVICE_ACCOUNT "/var/run/secrets/kubernetes.io/serviceaccount"

/*
 * Client configuration. Strings are owned, and NULL if unset. At most one of each _file and
 * _pem pair is set. Files are read for each new connection, so rotating them needs no restart.
 */
struct dc_kube_config {
    char *server; /* A URL such as "https://10.0.0.1:443", without a trailing slash. */
    /* Name in the server's certificate, if it differs from the URL's host. */
    char *server_name;
    char *proxy;            /* Proxy URL, which may contain a password. */
    bool use_proxy_env;     /* If `proxy` is NULL, honour https_proxy and no_proxy. */
    char *ca_file, *ca_pem; /* Both NULL to use the system's CAs. */
    char *cert_file, *cert_pem;
    char *key_file, *key_pem;
    char *token;      /* A static bearer token. Never log it. */
    char *token_file; /* Checked before each request. Takes precedence over `token`. */
    char *ns;         /* Namespace of the context or pod, or "default". */
    bool insecure;    /* Do not verify the server's certificate. */
    /*
     * Credential plugin that renews the token or client certificate; see
     * kube/credential_refresh.h.
     */
    struct dc_kube_plugin *plugin;
    /* Wall-clock time at which the plugin's credentials expire, or 0 for never. */
    int64_t expires_ms;
};

/*
 * Load the configuration as kubectl does: from `path` if it is not NULL, or else the merged
 * files in $KUBECONFIG, or else $HOME/.kube/config. Without such a file, use the pod's
 * ServiceAccount, unless `context` is set. A NULL `context` selects the current one.
 *
 * Fails with DC_NOT_FOUND, listing what was tried, if there is no configuration. This reads the
 * environment, so call it before starting threads.
 */
int dc_kube_config_load(const char *path, const char *context, struct dc_kube_config *ret,
                        struct dc_err *err);

/*
 * Load a kubeconfig file. A NULL `context` selects its current-context. Paths are relative to
 * the file's directory. A credential plugin is run; see kube/credential_plugin.h for its
 * errors. Other errors:
 *
 *     DC_NOT_FOUND     the file, context, cluster or user does not exist
 *     DC_BAD_INPUT     the file is not a valid kubeconfig; YAML errors give the line
 *     DC_UNSUPPORTED   the context uses auth-provider, basic authentication or impersonation
 *
 * Format: client.authentication and clientcmd/api/v1 Config, Kubernetes v1.36.
 */
int dc_kube_config_file(const char *path, const char *context, struct dc_kube_config *ret,
                        struct dc_err *err);

/*
 * Load and merge one or more kubeconfig files. The first cluster, user or context of each name
 * wins, as does the first current-context.
 */
int dc_kube_config_files(const char *const *paths, size_t n, const char *context,
                         struct dc_kube_config *ret, struct dc_err *err);

/*
 * Build the in-cluster configuration from the values of KUBERNETES_SERVICE_HOST and _PORT, and
 * the files token, ca.crt and namespace in `dir` (normally DC_KUBE_SERVICE_ACCOUNT). Fails with
 * DC_NOT_FOUND if any is missing.
 */
int dc_kube_config_in_cluster(const char *host, const char *port, const char *dir,
                              struct dc_kube_config *ret, struct dc_err *err);

/* Overwrites the secrets, frees the strings and zeroes *config. */
void dc_kube_config_done(struct dc_kube_config *config);
