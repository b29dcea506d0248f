// SPDX-License-Identifier: Apache-2.0
/* runtime/process/settings.c - defines and validates the process-wide options. */
#include "runtime/process/settings.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/text_list.h"
#include "decant/log.h"
#include "runtime/features.h"
#include "runtime/names.h"
#include "runtime/storage/new_claim.h"

/* Room for the process-wide options and those of four controllers. */
enum { OPTIONS = 25 + 4 * DC_CONTROLLER_OPTIONS };

static struct dc_opt *add_general_options(struct dc_opt *o, struct dc_settings *s)
{
    *o++ = (struct dc_opt){.name = "kubeconfig",
                           .kind = DC_OPT_STRING,
                           .value = &s->kubeconfig,
                           .arg = "FILE",
                           .help = "How to connect to the API server. Default: $KUBECONFIG, "
                                   "else the pod's service account."};
    *o++ =
        (struct dc_opt){.name = "namespace",
                        .kind = DC_OPT_STRING,
                        .value = &s->config.ns,
                        .arg = "NAME",
                        .help = "Namespace of the decant-node agents. Default: decant-system."};
    *o++ = (struct dc_opt){.name = "volumes-namespace",
                           .kind = DC_OPT_STRING,
                           .value = &s->config.volumes_ns,
                           .arg = "NAME",
                           .help = "Namespace for temporary PVCs and worker pods. Do not give "
                                   "users any permissions in it. Default: decant-volumes."};
    *o++ = (struct dc_opt){.name = "instance",
                           .kind = DC_OPT_STRING,
                           .value = &s->config.instance,
                           .arg = "NAME",
                           .help = "Name of this process in the Lease and in events. Default: "
                                   "$POD_NAME, else the host name."};
    *o++ = (struct dc_opt){.name = "lease-seconds",
                           .kind = DC_OPT_U64,
                           .value = &s->config.lease_s,
                           .arg = "N",
                           .min = 3,
                           .max = 300,
                           .help = "How long a Lease stays valid after the leader last renewed "
                                   "it; then another controller takes over. Default: 15."};
    *o++ = (struct dc_opt){.name = "log-level",
                           .kind = DC_OPT_STRING,
                           .value = &s->log_level,
                           .arg = "LEVEL",
                           .help = "debug, info, warn or error. Default: info."};
    return o;
}

static struct dc_opt *add_endpoint_options(struct dc_opt *o, struct dc_settings *s)
{
    *o++ = (struct dc_opt){
        .name = "http",
        .kind = DC_OPT_STRING,
        .value = &s->http,
        .arg = "ADDR:PORT",
        .help =
            "Address for /metrics, /healthz and /readyz, such as 0.0.0.0:9809 or "
            "[::]:9809. Plain HTTP without authentication, and without the metrics that name "
            "namespaces or their objects. Default: not served."};
    *o++ = (struct dc_opt){
        .name = "https",
        .kind = DC_OPT_STRING,
        .value = &s->config.https,
        .arg = "ADDR:PORT",
        .help =
            "Address for the metrics that name namespaces or their objects. Clients need TLS, "
            "and a bearer token that may get the non-resource URL /metrics. Default: not "
            "served."};
    *o++ = (struct dc_opt){
        .name = "https-cert-dir",
        .kind = DC_OPT_STRING,
        .value = &s->config.https_cert_dir,
        .arg = "DIR",
        .help = "Directory with tls.crt and tls.key for --https, read again when they change. "
                "Mount the Secret decant-metrics-tls there, which the controller creates. "
                "Default: none."};
    return o;
}

static struct dc_opt *add_certificate_options(struct dc_opt *o, struct dc_settings *s)
{
    *o++ = (struct dc_opt){
        .name = "tls-dir",
        .kind = DC_OPT_STRING,
        .value = &s->config.tls_dir,
        .arg = "DIR",
        .help = "Directory with your own ca.crt, tls.crt and tls.key for the calls to the "
                "agents, read again when they change. Without it, the controller creates and "
                "renews all certificates, in the Secrets decant-ca, decant-controller-tls and "
                "decant-node-tls of --namespace. Default: none."};
    *o++ = (struct dc_opt){
        .name = "certificate-life",
        .kind = DC_OPT_STRING,
        .value = &s->certificate_life,
        .arg = "TIME",
        .help = "Lifetime of the certificates that the controller creates, such as 12h or 90d. "
                "They are renewed after two thirds of it. Default: 90d."};
    *o++ = (struct dc_opt){
        .name = "authority-life",
        .kind = DC_OPT_STRING,
        .value = &s->authority_life,
        .arg = "TIME",
        .help = "Lifetime of the certificate authority that signs them, at least four times "
                "--certificate-life. Default: ten times --certificate-life."};
    return o;
}

static struct dc_opt *add_limit_options(struct dc_opt *o, struct dc_settings *s)
{
    *o++ = (struct dc_opt){
        .name = "kept-volumes-limit",
        .kind = DC_OPT_SIZE,
        .value = &s->config.kept_bytes_max,
        .arg = "SIZE",
        .max = INT64_MAX,
        .help = "Limit on the total size of the PVs that Decant keeps for one namespace. A "
                "restore or move that would exceed it is refused. 0: no limit besides the "
                "ResourceQuota. Default: the ResourceQuota, or else 5 PVs for each PVC."};
    *o++ = (struct dc_opt){
        .name = "allow-cluster-address",
        .kind = DC_OPT_LIST,
        .value = &s->config.allowed_peers,
        .arg = "SERVICE.NAMESPACE|CIDR",
        .help =
            "Service or addresses that the Imports and exports of all namespaces may reach, "
            "even if NetworkPolicies deny that to their pods. May be repeated. Default: none."};
    return o;
}

static struct dc_opt *add_copy_options(struct dc_opt *o, struct dc_settings *s)
{
    *o++ = (struct dc_opt){
        .name = "copy-label",
        .kind = DC_OPT_LIST,
        .value = &s->config.copy_labels,
        .arg = "KEY",
        .help = "Label to copy from a PVC to every PVC that Decant creates for it, for drivers "
                "and policies that read labels. May be repeated. Default: none."};
    *o++ = (struct dc_opt){
        .name = "copy-annotation",
        .kind = DC_OPT_LIST,
        .value = &s->config.copy_annotations,
        .arg = "KEY",
        .help = "Annotation to copy in the same way. Those that the parameters of a "
                "StorageClass refer to are always copied. May be repeated. Default: none."};
    return o;
}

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

static struct dc_opt *add_controller_options(struct dc_opt *o, struct dc_settings *s,
                                             const struct dc_controller_entry *entries)
{
    char names[NAMES_SIZE];

    list_names(entries, names, sizeof names);
    (void)snprintf(s->disable_help, sizeof s->disable_help,
                   "Controller to switch off, one of: %s. A controller is also off while its "
                   "CRDs are missing or belong to another project. May be repeated. "
                   "Default: none.",
                   names);
    *o++ = (struct dc_opt){.name = "disable-controller",
                           .kind = DC_OPT_LIST,
                           .value = &s->disabled,
                           .arg = "NAME",
                           .help = s->disable_help};
    *o++ = (struct dc_opt){
        .name = "disable-feature",
        .kind = DC_OPT_LIST,
        .value = &s->disabled_features,
        .arg = "NAME",
        .help =
            "Feature whose roles are not installed: protection (snapshots, restores, exports "
            "and backups) or cdi (all of CDI's kinds). Its controllers are off, and its "
            "objects are not read. May be repeated. Default: none."};
    *o++ =
        (struct dc_opt){.name = "release-claims",
                        .kind = DC_OPT_FLAG,
                        .value = &s->config.release,
                        .help = "Prepare for uninstalling, then exit: stop all transfers and "
                                "remove the finalizer from PVCs that are not populated yet, so "
                                "that they can be deleted without Decant. Default: off."};
    *o++ = (struct dc_opt){
        .name = "upload-url",
        .kind = DC_OPT_STRING,
        .value = &s->config.upload_url,
        .arg = "URL",
        .help =
            "URL at which clients reach decant-gateway, such as https://upload.example.org. "
            "Uploads cannot be used without it. Default: none."};
    return o;
}

static enum dc_opts_result parse_options(struct dc_settings *s, const char *summary,
                                         const struct dc_controller_entry *entries, int argc,
                                         char **argv)
{
    struct dc_opt opts[OPTIONS + 1] = {0}, *end = opts;
    const struct dc_program program = {.name = DC_CONTROLLER, .summary = summary, .opts = opts};

    end = add_endpoint_options(add_general_options(end, s), s);
    end = add_controller_options(add_certificate_options(end, s), s, entries);
    end = add_copy_options(end, s);
    end = add_limit_options(end, s);
    for (const struct dc_controller_entry *e = entries; e->controller; e++) {
        assert(end + DC_CONTROLLER_OPTIONS <= opts + OPTIONS);
        if (e->controller->add_options)
            end = e->controller->add_options(end, e->settings);
    }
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
                   .lease_s = 15},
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
