// SPDX-License-Identifier: Apache-2.0
/* runtime/process/settings.c - defines and validates the process-wide options. */
#include "runtime/process/settings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "decant/log.h"
#include "net/address_policy.h"
#include "net/proxy.h"
#include "runtime/features.h"
#include "runtime/names.h"
#include "runtime/storage/new_claim.h"

#define OPTIONS_MAX 64 /* The process-wide options and those of all controllers. */

/* The help text of --disable-controller, which lists the controllers of this build. */
static char disable_help[512];

#define OPTION(...) DC_OPTION(struct dc_settings, __VA_ARGS__)

static const struct dc_opt options[] = {
    OPTION(kubeconfig, STRING, "kubeconfig", "FILE",
           "How to connect to the API server. Default: $KUBECONFIG, else the pod's service "
           "account."),
    OPTION(config.ns, STRING, "namespace", "NAME",
           "Namespace of the decant-node agents. Default: decant-system."),
    OPTION(config.volumes_ns, STRING, "volumes-namespace", "NAME",
           "Namespace for temporary PVCs and worker pods. Do not give users any permissions "
           "in it. Default: decant-volumes."),
    OPTION(config.instance, STRING, "instance", "NAME",
           "Name of this process in the Lease and in events. Default: $POD_NAME, else the "
           "host name."),
    OPTION(config.lease_s, U64, "lease-seconds", "N",
           "How long a Lease stays valid after the leader last renewed it; then another "
           "controller takes over. Default: 15.",
           .min = 3, .max = 300),
    OPTION(log_level, STRING, "log-level", "LEVEL",
           "debug, info, warn or error. Default: info."),
    OPTION(http, STRING, "http", "ADDR:PORT",
           "Address for /metrics, /healthz and /readyz, such as 0.0.0.0:9809 or [::]:9809. "
           "Plain HTTP without authentication, and without the metrics that name namespaces "
           "or their objects. Default: not served."),
    OPTION(config.https, STRING, "https", "ADDR:PORT",
           "Address for the metrics that name namespaces or their objects. Clients need TLS, "
           "and a bearer token that may get the non-resource URL /metrics. Default: not "
           "served."),
    OPTION(config.https_cert_dir, STRING, "https-cert-dir", "DIR",
           "Directory with tls.crt and tls.key for --https, read again when they change. "
           "Mount the Secret decant-metrics-tls there, which the controller creates. "
           "Default: none."),
    OPTION(config.tls_dir, STRING, "tls-dir", "DIR",
           "Directory with your own ca.crt, tls.crt and tls.key for the calls to the agents, "
           "read again when they change. Without it, the controller creates and renews all "
           "certificates, in the Secrets decant-ca and decant-*-tls of --namespace. "
           "Default: none."),
    OPTION(certificate_life, STRING, "certificate-life", "TIME",
           "Lifetime of the certificates that the controller creates, such as 12h or 90d. "
           "They are renewed after two thirds of it. Default: 90d."),
    OPTION(authority_life, STRING, "authority-life", "TIME",
           "Lifetime of the certificate authority that signs them, at least four times "
           "--certificate-life. Default: ten times --certificate-life."),
    OPTION(disabled, LIST, "disable-controller", "NAME", disable_help),
    OPTION(disabled_features, LIST, "disable-feature", "NAME",
           "Feature whose roles are not installed: protection (snapshots, restores, exports "
           "and backups) or cdi (all of CDI's kinds). Its controllers are off, and its "
           "objects are not read. May be repeated. Default: none."),
    OPTION(config.release, FLAG, "release-claims", NULL,
           "Prepare for uninstalling, then exit: stop all transfers and remove the finalizer "
           "from PVCs that are not populated yet, so that they can be deleted without "
           "Decant. Default: off."),
    OPTION(keeps_bundles, FLAG, "unless-bundles", NULL,
           "With --release-claims: fail without changing anything if a CSI driver in another "
           "namespace runs a bundled agent. Default: off."),
    OPTION(crd_config_maps, LIST, "update-crds", "CONFIGMAP",
           "Create or update the CRDs in this ConfigMap of --namespace, then exit. CRDs of a "
           "later version stay unchanged. May be repeated. Default: none."),
    OPTION(config.upload_url, STRING, "upload-url", "URL",
           "URL at which clients reach decant-gateway, such as https://upload.example.org. "
           "Uploads and downloads require it. Default: none."),
    OPTION(config.copy_labels, LIST, "copy-label", "KEY",
           "Label to copy from a PVC to every PVC that Decant creates for it, for drivers "
           "and policies that read labels. May be repeated. Default: none."),
    OPTION(config.copy_annotations, LIST, "copy-annotation", "KEY",
           "Annotation to copy in the same way. Those that the parameters of a StorageClass "
           "refer to are always copied. May be repeated. Default: none."),
    OPTION(config.kept_bytes_max, SIZE, "kept-volumes-limit", "SIZE",
           "Limit on the total size of the PVs that Decant keeps for one namespace. A "
           "restore or move that would exceed it is refused. 0: no limit besides the "
           "ResourceQuota. Default: the ResourceQuota, or else 5 PVs for each PVC.",
           .max = INT64_MAX),
    OPTION(config.allowed_peers, LIST, "allow-cluster-address", "SERVICE.NAMESPACE|CIDR",
           "Service or addresses that the Imports and exports of all namespaces may reach, "
           "even if NetworkPolicies deny that to their pods. May be repeated. Default: none."),
    OPTION(config.bundle_policy.deny, LIST, "bundle-deny-address", "CIDR",
           "Network to which the agents that CSI drivers bundle must not connect, like "
           "--deny-address of decant-node. May be repeated. Default: none."),
    OPTION(config.bundle_policy.allow, LIST, "bundle-allow-address", "CIDR",
           "Exception to that, like --allow-address of decant-node. May be repeated. Default: "
           "none."),
    {0},
};

static const struct dc_manual_row environment[] = {
    {"BUNDLE_HTTP_PROXY, BUNDLE_HTTPS_PROXY, BUNDLE_NO_PROXY",
     "Proxy settings for the agents that CSI drivers bundle, like HTTP_PROXY, HTTPS_PROXY and "
     "NO_PROXY of decant-node."},
    {NULL, NULL},
};

static const struct dc_manual_section sections[] = {{"ENVIRONMENT", environment}, {NULL, NULL}};

static int check_copied_keys(const char *option, const struct dc_opt_list *keys,
                             struct dc_err *err)
{
    for (size_t i = 0; i < keys->n; i++)
        if (dc_check_copied_key(keys->item[i], err) != 0)
            return dc_wrap(err, "%s", option);
    return 0;
}

#define NAMES_SIZE 256 /* Buffer size for the list of all controller names. */

/* Write the controllers' names as a comma-separated list. */
static void list_names(const struct dc_controller_entry *entries, char *ret, size_t size)
{
    size_t len = 0;

    ret[0] = '\0';
    for (const struct dc_controller_entry *e = entries; e->controller && len < size; e++)
        len += (size_t)snprintf(ret + len, size - len, "%s%s", e == entries ? "" : ", ",
                                e->controller->name);
}

static enum dc_opts_result parse_options(struct dc_settings *s, const char *summary,
                                         const struct dc_controller_entry *entries, int argc,
                                         char **argv)
{
    struct dc_opt opts[OPTIONS_MAX + 1] = {0};
    const struct dc_program program = {
        .name = DC_CONTROLLER, .summary = summary, .opts = opts, .sections = sections};
    char names[NAMES_SIZE];

    list_names(entries, names, sizeof names);
    (void)snprintf(disable_help, sizeof disable_help,
                   "Controller to switch off, one of: %s. A controller is also off while its "
                   "CRDs are missing or belong to another project. May be repeated. "
                   "Default: none.",
                   names);
    dc_opts_append(opts, DC_LEN(opts), options, s);
    for (const struct dc_controller_entry *e = entries; e->controller; e++)
        if (e->controller->options)
            dc_opts_append(opts, DC_LEN(opts), e->controller->options, e->settings);
    return dc_opts_parse(&program, argc, argv);
}

static int check_disabled(const struct dc_opt_list *disabled,
                          const struct dc_controller_entry *entries, struct dc_err *err)
{
    const char *missing = dc_list_missing_features();
    char names[NAMES_SIZE];

    for (size_t i = 0; i < disabled->n; i++) {
        const struct dc_controller_entry *e = entries;

        while (e->controller && strcmp(e->controller->name, disabled->item[i]) != 0)
            e++;
        if (e->controller)
            continue;
        list_names(entries, names, sizeof names);
        return dc_fail(err, DC_BAD_INPUT, 0, "--disable-controller %s: expected one of: %s%s%s",
                       disabled->item[i], names, missing ? ". This build leaves out: " : "",
                       missing ? missing : "");
    }
    return 0;
}

bool dc_is_feature_disabled(const struct dc_settings *s, const char *feature)
{
    return dc_strings_contain(s->disabled_features.item, s->disabled_features.n, feature);
}

static int check_features(const struct dc_settings *s, struct dc_err *err)
{
    for (size_t i = 0; i < s->disabled_features.n; i++) {
        const char *name = s->disabled_features.item[i];

        if (strcmp(name, DC_FEATURE_PROTECTION) != 0 && strcmp(name, DC_FEATURE_CDI) != 0)
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "--disable-feature %s: expected protection or cdi", name);
    }
    if (dc_is_feature_disabled(s, DC_FEATURE_CDI) &&
        !dc_is_feature_disabled(s, DC_FEATURE_PROTECTION))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--disable-feature cdi requires --disable-feature protection, because "
                       "restores read DataVolumes");
    return 0;
}

/* Refuses a mistake at startup, which would otherwise fail every import through a bundle. */
static int check_bundle_policy(const struct dc_bundle_policy *policy, struct dc_err *err)
{
    const struct dc_source_spec spec = {.http_proxy = policy->http_proxy,
                                        .https_proxy = policy->https_proxy};
    DC_AUTO(dc_proxies_done) struct dc_proxies proxies = {0};
    struct dc_addresses *addresses;

    if (dc_addresses_new(policy->allow.item, policy->deny.item, &addresses, err) != 0)
        return dc_wrap(err, "--bundle-deny-address or --bundle-allow-address");
    dc_addresses_free(addresses);
    if ((spec.http_proxy || spec.https_proxy) &&
        dc_proxies_from_spec(&spec, &proxies, err) != 0)
        return dc_wrap(err, "BUNDLE_HTTP_PROXY or BUNDLE_HTTPS_PROXY");
    return 0;
}

static int check_options(struct dc_settings *s, const struct dc_controller_entry *entries,
                         struct dc_err *err)
{
    int level = dc_log_level_parse(s->log_level);

    if (level < 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--log-level %s: expected debug, info, warn or error", s->log_level);
    dc_log_set_threshold((enum dc_log_level)level);
    if (s->config.https && !s->config.https_cert_dir)
        return dc_fail(err, DC_BAD_INPUT, 0, "--https requires --https-cert-dir");
    if (dc_lifetimes_parse(s->certificate_life, s->authority_life, &s->config.lifetimes, err) !=
            0 ||
        check_copied_keys("--copy-label", &s->config.copy_labels, err) != 0 ||
        check_copied_keys("--copy-annotation", &s->config.copy_annotations, err) != 0 ||
        check_bundle_policy(&s->config.bundle_policy, err) != 0 ||
        check_disabled(&s->disabled, entries, err) != 0 || check_features(s, err) != 0)
        return -1;
    for (const struct dc_controller_entry *e = entries; e->controller; e++)
        if (e->controller->check_options && e->controller->check_options(e->settings, err) != 0)
            return -1;
    return 0;
}

enum dc_opts_result dc_settings_read(struct dc_settings *s, const char *summary,
                                     const struct dc_controller_entry *entries, int argc,
                                     char **argv)
{
    struct dc_err err = {0};

    *s = (struct dc_settings){
        .log_level = "info",
        .certificate_life = "90d",
        .config = {.ns = "decant-system",
                   .volumes_ns = "decant-volumes",
                   .instance = getenv("POD_NAME"),
                   .kept_bytes_max = DC_KEPT_BYTES_UNSET,
                   .lease_s = 15,
                   .bundle_policy = {.http_proxy = getenv("BUNDLE_HTTP_PROXY"),
                                     .https_proxy = getenv("BUNDLE_HTTPS_PROXY"),
                                     .no_proxy = getenv("BUNDLE_NO_PROXY")}},
    };
    enum dc_opts_result answer = parse_options(s, summary, entries, argc, argv);
    if (answer != DC_OPTS_RUN)
        return answer;
    if (check_options(s, entries, &err) != 0) {
        (void)fprintf(stderr, "%s\n", err.msg);
        return DC_OPTS_EXIT_USAGE;
    }
    (void)gethostname(s->host, sizeof s->host - 1);
    if (!s->config.instance)
        s->config.instance = s->host[0] ? s->host : DC_CONTROLLER;
    return DC_OPTS_RUN;
}
