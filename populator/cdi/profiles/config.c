// SPDX-License-Identifier: Apache-2.0
/* profiles/config.c - what the objects CDI and CDIConfig say. */
#include "profiles/profiles.h"

#include <string.h>

#include "runtime/condition.h"
#include "runtime/names.h"

/* That of Decant, as in plan/plan_size.c. */
#define DEFAULT_OVERHEAD "0.06"

/* --- CDIConfig --- */

/* "0.055" is 55; the CRD has checked the form. */
static unsigned parse_overhead(const char *text)
{
    unsigned n = 0, worth = 100;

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

/* For all classes, as clients look there first. */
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
 * Clients put https:// in front of it, as CDI has the host of a Route or Ingress here. Virtctl does so only where it finds
 * no colon, so that a port needs the whole URL.
 */
static const char *shorten_url(const char *url)
{
    static const char scheme[] = "https://";
    const size_t length = strlen(scheme);

    return url && strncmp(url, scheme, length) == 0 && !strchr(url + length, ':') ? url + length
                                                                                  : url;
}

json_t *dc_cdi_config_make(const json_t *cdi, const json_t *classes, const char *upload_url)
{
    json_t *spec = dc_json_at(cdi, "spec.config");
    const char *override = dc_json_str(spec, "uploadProxyURLOverride");

    return json_pack("{so s{so ss*}}", "spec", spec ? json_incref(spec) : json_object(),
                     "status", "filesystemOverhead", make_overhead(spec, classes),
                     "uploadProxyURL",
                     override && override[0] ? override : shorten_url(upload_url));
}

/* --- CDI --- */

bool dc_cdi_is_spare(const json_t *cdi)
{
    const char *maker = dc_json_label(cdi, DC_LABEL_MANAGED_BY);

    return maker && strcmp(maker, DC_CONTROLLER) == 0 &&
           json_object_size(json_object_get(cdi, "spec")) == 0;
}

bool dc_cdi_prefers(const json_t *cdi, const json_t *before)
{
    int age;

    if (!before || dc_cdi_is_spare(cdi) != dc_cdi_is_spare(before))
        return !before || !dc_cdi_is_spare(cdi);
    age = strcmp(dc_json_text_or_empty(cdi, "metadata.creationTimestamp"),
                 dc_json_text_or_empty(before, "metadata.creationTimestamp"));
    return age != 0 ? age < 0
                    : strcmp(dc_json_text_or_empty(cdi, "metadata.name"),
                             dc_json_text_or_empty(before, "metadata.name")) < 0;
}

/* Operators wait for these three conditions (openshift/custom-resource-status, conditions/v1). */
json_t *dc_cdi_status_make(const json_t *cdi, bool counts, const char *now)
{
    const json_t *before = dc_json_at(cdi, "status.conditions");
    const char *reason = counts ? "Deployed" : "ExistingCDI";
    const char *message = counts ? "Decant serves CDI's API"
                                 : "another CDI object exists, and only one has an effect: "
                                   "delete this one";

    return json_pack("{ss ss ss ss s[ooo]}", "phase", counts ? "Deployed" : "Error",
                     "operatorVersion", DC_CDI_VERSION, "targetVersion", DC_CDI_VERSION,
                     "observedVersion", DC_CDI_VERSION, "conditions",
                     dc_condition_make("Available", counts, reason, message, before, now),
                     dc_condition_make("Progressing", false, reason, message, before, now),
                     dc_condition_make("Degraded", !counts, reason, message, before, now));
}
