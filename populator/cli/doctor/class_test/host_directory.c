// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/host_directory.c - checks that Decant may read a volume's host
 * directory, as deploy/rbac/admission.yaml requires.
 */
#include <stdio.h>
#include <string.h>

#include "base/text/json.h"
#include "cli/doctor/class_test/class_test.h"
#include "kube/object.h"

static json_t *make_review(const struct class_test *p, const char *directory)
{
    return json_pack("{ss ss s{so s{ss ss ss ss}}}", "apiVersion",
                     dc_kube_resource(DC_KUBE_SUBJECTACCESSREVIEW)->api_version, "kind",
                     "SubjectAccessReview", "spec", "user",
                     json_sprintf("system:serviceaccount:%s:" DC_CONTROLLER, p->system_ns),
                     "resourceAttributes", "verb", "use", "group", DC_KUBE_GROUP, "resource",
                     "hostdirectories", "name", directory);
}

static int explain_refusal(const struct class_test *p, const char *directory,
                           struct dc_err *err)
{
    const char *own = strstr(directory, p->id);

    if (!own)
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "Decant may not read volumes in %s. List that directory in "
            "deploy/optional/host-directories.yaml (Helm: classesWithoutCsi.hostDirectories)",
            directory);
    return dc_fail(err, DC_PRECONDITION, 0,
                   "Decant may not read volumes in %.*sNAMESPACE%s. List the directory of each "
                   "namespace in deploy/optional/host-directories.yaml (Helm: "
                   "classesWithoutCsi.hostDirectories)%s",
                   (int)(own - directory), directory, own + strlen(p->id),
                   p->directory_per_namespace ? "" : ", and test one with --proof-namespace");
}

static int review_entry(struct class_test *p, const char *entry, bool *ret_allowed,
                        struct dc_err *err)
{
    dc_autojson json_t *review = make_review(p, entry), *answer = NULL;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE, .ref.kind = DC_KUBE_SUBJECTACCESSREVIEW, .body = review};

    if (cli_send_request(p->session, &request, &answer, err) != DC_KUBE_DONE)
        return -1;
    *ret_allowed = dc_json_bool(answer, "status.allowed");
    return 0;
}

int class_test_require_allowed_directory(struct class_test *p, const char *role,
                                         struct dc_err *err)
{
    dc_autojson json_t *volume = NULL;
    char directory[PATH_MAX], wildcard[PATH_MAX];
    bool is_allowed = false;

    if (class_test_get_pv(p, role, &volume, err) != 0)
        return -1;
    const char *path = dc_json_text_or_empty(
        volume, dc_json_at(volume, "spec.local") ? "spec.local.path" : "spec.hostPath.path");
    const char *slash = strrchr(path, '/');
    if (!slash)
        return 0;
    (void)snprintf(directory, sizeof directory, "%.*s", (int)(slash - path + 1), path);
    if (review_entry(p, directory, &is_allowed, err) != 0)
        return -1;

    const char *parent_end = memrchr(path, '/', (size_t)(slash - path));
    if (!is_allowed && parent_end) {
        (void)snprintf(wildcard, sizeof wildcard, "%.*s/*/", (int)(parent_end - path), path);
        if (review_entry(p, wildcard, &is_allowed, err) != 0)
            return -1;
    }
    return is_allowed ? 0 : explain_refusal(p, directory, err);
}
