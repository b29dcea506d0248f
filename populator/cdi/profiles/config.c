// SPDX-License-Identifier: Apache-2.0
/* profiles/config.c - computes the contents of the CDI and CDIConfig objects. */
#include "profiles/profiles.h"

#include <string.h>

#include "base/num.h"
#include "runtime/condition.h"
#include "runtime/ignored_settings.h"
#include "runtime/names.h"

/* Decant's default file system overhead, as in driver/base/volume/claim_size.c. */
#define DEFAULT_OVERHEAD "0.06"

/* --- CDIConfig --- */

/*
 * Parse a fraction into thousandths, so that "0.055" gives 55. The CRD has validated the
 * format.
 */
static unsigned parse_overhead(const char *text)
{
    unsigned n = text[0] == '1' ? 1000 : 0, worth = 100;

    for (text += strcspn(text, "."); *text; text++)
        if (*text >= '0' && *text <= '9') {
            n += (unsigned)(*text - '0') * worth;
            worth /= 10;
        }
    return n;
}

unsigned dc_cdi_overhead(const json_t *config, const char *class_name)
{
    const json_t *overhead = dc_json_at(config, "status.filesystemOverhead");
    const char *of_class = json_string_value(
        json_object_get(json_object_get(overhead, "storageClass"), class_name));
    const char *global = dc_json_str(overhead, "global");

    return parse_overhead(of_class ? of_class : global ? global : DEFAULT_OVERHEAD);
}

/* List the overhead for every StorageClass, because clients check the per-class value first. */
static json_t *make_overhead(const json_t *spec, const json_t *classes)
{
    const json_t *given = dc_json_at(spec, "filesystemOverhead.storageClass");
    const char *global = dc_json_str(spec, "filesystemOverhead.global");
    json_t *each = json_object();
    const json_t *name;
    size_t i;

    if (!global)
        global = DEFAULT_OVERHEAD;
    json_array_foreach (classes, i, name) {
        json_t *own = json_object_get(given, json_string_value(name));

        (void)json_object_set_new(each, json_string_value(name),
                                  own ? json_incref(own) : json_string(global));
    }
    return json_pack("{ss so}", "global", global, "storageClass", each);
}

/*
 * Strip https://, which clients prepend because CDI publishes only the host of a Route or
 * Ingress. Keep it if the URL has a port, since virtctl prepends it only if there is no colon.
 */
static const char *shorten_url(const char *url)
{
    static const char scheme[] = "https://";
    const size_t length = strlen(scheme);

    return url && strncmp(url, scheme, length) == 0 && !strchr(url + length, ':') ? url + length
                                                                                  : url;
}

/*
 * Copy the settings that the PVC and DataVolume controllers read from the CDIConfig's status.
 */
static void copy_settings(json_t *status, const json_t *cdi)
{
    static const struct {
        const char *from, *to;
    } settings[] = {
        {"spec.config.preallocation", "preallocation"},
        {"spec.config.imagePullSecrets", "imagePullSecrets"},
        {"spec.config.podResourceRequirements", "defaultPodResourceRequirements"},
        {"spec.workload", "workload"},
        {"spec.cloneStrategyOverride", "cloneStrategyOverride"},
    };

    for (size_t i = 0; i < DC_LEN(settings); i++) {
        json_t *value = dc_json_at(cdi, settings[i].from);

        if (dc_is_set(value))
            (void)json_object_set(status, settings[i].to, value);
    }
}

json_t *dc_cdi_config_make(const json_t *cdi, const json_t *classes, const char *upload_url)
{
    json_t *spec = dc_json_at(cdi, "spec.config");
    const char *override = dc_json_str(spec, "uploadProxyURLOverride");
    json_t *config =
        json_pack("{so s{so ss*}}", "spec", spec ? json_incref(spec) : json_object(), "status",
                  "filesystemOverhead", make_overhead(spec, classes), "uploadProxyURL",
                  override && override[0] ? override : shorten_url(upload_url));

    copy_settings(json_object_get(config, "status"), cdi);
    return config;
}

/* --- CDI --- */

bool dc_cdi_is_placeholder(const json_t *cdi)
{
    const char *maker = dc_json_label(cdi, DC_LABEL_MANAGED_BY);

    return maker && strcmp(maker, DC_CONTROLLER) == 0 &&
           json_object_size(json_object_get(cdi, "spec")) == 0;
}

bool dc_cdi_takes_precedence(const json_t *cdi, const json_t *before)
{
    int age;

    if (!before || dc_cdi_is_placeholder(cdi) != dc_cdi_is_placeholder(before))
        return !before || !dc_cdi_is_placeholder(cdi);
    age = dc_json_compare_creation(cdi, before);
    return age != 0 ? age < 0
                    : strcmp(dc_json_text_or_empty(cdi, "metadata.name"),
                             dc_json_text_or_empty(before, "metadata.name")) < 0;
}

#define SET_AT_INSTALLATION "set it in Decant's chart or manifests"

static void list_ignored_gates(const json_t *cdi, struct dc_ignored *ret)
{
    const json_t *gate;
    size_t i;

    json_array_foreach (dc_json_at(cdi, "spec.config.featureGates"), i, gate) {
        const char *name = json_is_string(gate) ? json_string_value(gate) : "";

        if (strcmp(name, "DataVolumeClaimAdoption") != 0 &&
            strcmp(name, "HonorWaitForFirstConsumer") != 0 &&
            strcmp(name, "WebhookPvcRendering") != 0)
            dc_ignored_add(ret, "the feature gate ", name, "Decant has no such feature");
    }
}

/*
 * List the settings that Decant ignores. The fields are from CDISpec and CDIConfigSpec in
 * containerized-data-importer-api.
 */
static void list_ignored(const json_t *cdi, struct dc_ignored *ret)
{
    static const struct {
        const char *path, *why;
    } fields[] = {
        {"spec.imagePullPolicy", SET_AT_INSTALLATION},
        {"spec.infra", SET_AT_INSTALLATION},
        {"spec.priorityClass", SET_AT_INSTALLATION},
        {"spec.customizeComponents", "it changes CDI's own Deployments"},
        {"spec.certConfig", "Decant renews its own certificates"},
        {"spec.uninstallStrategy", "deleting this object does not uninstall Decant"},
        {"spec.config.scratchSpaceStorageClass", "Decant needs no scratch volumes"},
        {"spec.config.logVerbosity", "use the option --log-level of Decant's programs"},
    };
    const json_t *ttl = dc_json_at(cdi, "spec.config.dataVolumeTTLSeconds");

    for (size_t i = 0; i < DC_LEN(fields); i++)
        if (dc_is_set(dc_json_at(cdi, fields[i].path)))
            dc_ignored_add(ret, "", fields[i].path, fields[i].why);
    if (ttl && json_integer_value(ttl) >= 0)
        dc_ignored_add(ret, "spec.config.", "dataVolumeTTLSeconds",
                       "completed DataVolumes are kept until you delete them");
    list_ignored_gates(cdi, ret);
    dc_ignored_add_unknown(ret, cdi, "spec",
                           "certConfig cloneStrategyOverride config customizeComponents "
                           "imagePullPolicy infra priorityClass uninstallStrategy workload");
    dc_ignored_add_unknown(ret, cdi, "spec.workload", "affinity nodeSelector tolerations");
    dc_ignored_add_unknown(
        ret, cdi, "spec.config",
        "dataVolumeTTLSeconds featureGates filesystemOverhead imagePullSecrets importProxy "
        "insecureRegistries logVerbosity podResourceRequirements preallocation "
        "scratchSpaceStorageClass tlsSecurityProfile uploadProxyURLOverride "
        "webhookPvcRendering");
    dc_ignored_add_unknown(ret, cdi, "spec.config.podResourceRequirements", "limits requests");
}

/*
 * Operators wait for these three conditions (openshift/custom-resource-status, conditions/v1).
 */
json_t *dc_cdi_status_make(const json_t *cdi, bool counts, const char *now)
{
    const json_t *before = dc_json_at(cdi, "status.conditions");
    const char *reason = counts ? "Deployed" : "ExistingCDI";
    const char *message =
        counts ? "Decant serves CDI's API"
               : "another CDI object exists, and only one takes effect. Delete this one";
    struct dc_ignored ignored = {0};
    json_t *status = json_pack(
        "{ss ss ss ss s[ooo]}", "phase", counts ? "Deployed" : "Error", "operatorVersion",
        DC_CDI_VERSION, "targetVersion", DC_CDI_VERSION, "observedVersion", DC_CDI_VERSION,
        "conditions", dc_condition_make("Available", counts, reason, message, before, now),
        dc_condition_make("Progressing", false, reason, message, before, now),
        dc_condition_make("Degraded", !counts, reason, message, before, now));

    if (counts)
        list_ignored(cdi, &ignored);
    return dc_ignored_report(&ignored, status, cdi, now);
}
