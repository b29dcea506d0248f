// SPDX-License-Identifier: Apache-2.0
/*
 * kube/choose_config.c - chooses between kubeconfig files and the in-cluster configuration, as
 * kubectl does.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/system/required_memory.h"
#include "decant/cleanup.h"
#include "kube/config.h"

#define FILES_MAX 64

/*
 * Whether the file has content. Users specify an empty file or /dev/null to mean "no
 * kubeconfig". A pipe has no size, so it always counts.
 */
static bool has_content(const char *path)
{
    struct stat st;

    return stat(path, &st) == 0 && !S_ISCHR(st.st_mode) &&
           (st.st_size > 0 || !S_ISREG(st.st_mode));
}

/* Load the non-empty files in $KUBECONFIG. Sets *ret_found to false if there are none. */
static int load_from_path_list(const char *list, const char *context,
                               struct dc_kube_config *ret, bool *ret_found, struct dc_err *err)
{
    dc_autofree char *copy = dc_xstrdup(list);
    const char *found[FILES_MAX];
    char *rest = copy;
    size_t n = 0;

    for (char *path = strsep(&rest, ":"); path; path = strsep(&rest, ":")) {
        if (!*path || !has_content(path))
            continue;
        if (n == FILES_MAX)
            return dc_fail(err, DC_BAD_INPUT, 0, "KUBECONFIG lists more than %d files",
                           FILES_MAX);
        found[n++] = path;
    }
    *ret_found = n > 0;
    return n > 0 ? dc_kube_config_files(found, n, context, ret, err) : 0;
}

static int load_from_home(const char *context, struct dc_kube_config *ret, bool *ret_found,
                          struct dc_err *err)
{
    const char *home = getenv("HOME");
    dc_autofree char *file = dc_xasprintf("%s/.kube/config", home ? home : "");

    *ret_found = home && has_content(file);
    return *ret_found ? dc_kube_config_file(file, context, ret, err) : 0;
}

int dc_kube_config_load(const char *path, const char *context, struct dc_kube_config *ret,
                        struct dc_err *err)
{
    const char *list = getenv("KUBECONFIG"), *host = getenv("KUBERNETES_SERVICE_HOST");
    bool found = false;

    if (path)
        return dc_kube_config_file(path, context, ret, err);
    int rc = list && *list ? load_from_path_list(list, context, ret, &found, err)
                           : load_from_home(context, ret, &found, err);
    if (rc != 0 || found)
        return rc;
    if (host && *host && !context)
        return dc_kube_config_in_cluster(host, getenv("KUBERNETES_SERVICE_PORT"),
                                         DC_KUBE_SERVICE_ACCOUNT, ret, err);
    if (list && *list)
        return dc_fail(err, DC_NOT_FOUND, 0, "KUBECONFIG=%s lists only missing or empty files",
                       list);
    return dc_fail(err, DC_NOT_FOUND, 0,
                   "no Kubernetes API server is configured: no kubeconfig file was specified, "
                   "KUBECONFIG is not set, ~/.kube/config is missing or empty, and this is not "
                   "a pod (KUBERNETES_SERVICE_HOST is not set)");
}
