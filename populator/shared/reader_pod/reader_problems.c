// SPDX-License-Identifier: Apache-2.0
/*
 * shared/reader_pod/reader_problems.c - the causes and remedies for a reader pod that cannot
 * run.
 *
 * A message does not change while its cause lasts, so that events about it are counted instead
 * of repeated.
 */
#include "shared/reader_pod/reader_problems.h"

#include <stdio.h>
#include <string.h>

#include "runtime/process/runtime.h"
#include "runtime/reader_names.h"

/* Not our text: every admission plugin refuses with the same status and reason. */
enum dc_reader_refusal dc_reader_classify_refusal(const char *error)
{
    if (strstr(error, "violates PodSecurity"))
        return DC_READER_POD_SECURITY;
    if (strstr(error, "exceeded quota"))
        return DC_READER_OVER_QUOTA;
    return strstr(error, "must specify limits.") ? DC_READER_LACKS_LIMITS
                                                 : DC_READER_OTHER_REFUSAL;
}

void dc_reader_explain_refusal(const char *ns, enum dc_reader_refusal refusal,
                               const char *error, char ret[DC_READER_MESSAGE_SIZE])
{
    /* Not our text: skip the pod's name, which differs for each transfer. */
    const char *quota = strstr(error, "exceeded quota");

    if (refusal == DC_READER_POD_SECURITY)
        (void)snprintf(ret, DC_READER_MESSAGE_SIZE,
                       "Pod Security in namespace %s rejects the reader pod, which needs root "
                       "to read the volume. An administrator can run: kubectl label namespace "
                       "%s pod-security.kubernetes.io/enforce=baseline --overwrite",
                       ns, ns);
    else if (refusal == DC_READER_OVER_QUOTA)
        (void)snprintf(ret, DC_READER_MESSAGE_SIZE,
                       "namespace %s has no room for a reader pod (%.300s). Raise the quota by "
                       "one pod and one Secret",
                       ns, quota);
    else
        (void)snprintf(ret, DC_READER_MESSAGE_SIZE,
                       "namespace %s rejects the reader pod (%.400s). Exempt pods with the "
                       "label app.kubernetes.io/name=" DC_READER_APP " from that rule",
                       ns, error);
}

void dc_reader_explain_pull_error(const json_t *pod, char ret[DC_READER_MESSAGE_SIZE])
{
    const char *image =
        dc_json_text_or_empty(json_array_get(dc_json_at(pod, "spec.containers"), 0), "image");
    const char *secret =
        dc_json_str(json_array_get(dc_json_at(pod, "spec.imagePullSecrets"), 0), "name");

    if (secret)
        (void)snprintf(ret, DC_READER_MESSAGE_SIZE,
                       "the reader pod cannot pull %.200s. Create the pull Secret %.253s in "
                       "namespace %s",
                       image, secret, dc_namespace(pod));
    else
        (void)snprintf(ret, DC_READER_MESSAGE_SIZE,
                       "the reader pod cannot pull %.200s. Add a pull Secret to the "
                       "ServiceAccount default in namespace %s",
                       image, dc_namespace(pod));
}

void dc_reader_explain_wait(const json_t *pod, const char *cause,
                            char ret[DC_READER_MESSAGE_SIZE])
{
    (void)snprintf(ret, DC_READER_MESSAGE_SIZE,
                   "the reader pod is not running%s%.300s. For details, run: kubectl events "
                   "--for pod/%s -n %s",
                   cause[0] ? ": " : "", cause, dc_name(pod), dc_namespace(pod));
}

void dc_reader_explain_silence(const struct dc_runtime_config *config, const char *ns,
                               char ret[DC_READER_MESSAGE_SIZE])
{
    (void)snprintf(ret, DC_READER_MESSAGE_SIZE,
                   "Decant cannot connect to the reader pod in namespace %s. Add a "
                   "NetworkPolicy that lets the namespaces %s and %s reach port 9443 of pods "
                   "with the label app.kubernetes.io/name=" DC_READER_APP
                   ", like deploy/examples/reader-networkpolicy.yaml",
                   ns, config->ns, config->volumes_ns);
}
