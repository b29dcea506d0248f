// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_references.c - what a workload needs besides its volumes. */
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "lib/test.h"
#include "workloads/workload.h"

#define TEMPLATE(spec) "{\"spec\":{\"template\":{\"spec\":{" spec "}}}}"

TEST(secrets_config_maps_and_accounts_of_pods_and_vms_are_found)
{
    static const struct {
        const char *workload, *expected;
    } rows[] = {
        {TEMPLATE("\"serviceAccountName\":\"default\""), ""},
        {TEMPLATE("\"serviceAccountName\":\"db\",\"imagePullSecrets\":[{\"name\":\"a\"},"
                  "{\"name\":\"b\"}]"),
         "ServiceAccount/db Secret/a Secret/b "},
        {TEMPLATE(
             "\"volumes\":[{\"name\":\"v\",\"secret\":{\"secretName\":\"a\"}},"
             "{\"name\":\"w\",\"configMap\":{\"name\":\"c\"}},{\"projected\":{\"sources\":["
             "{\"secret\":{\"name\":\"b\"}},{\"configMap\":{\"name\":\"c\"}}]}}]"),
         "Secret/a ConfigMap/c Secret/b "},
        {TEMPLATE(
             "\"containers\":[{\"envFrom\":[{\"secretRef\":{\"name\":\"a\"}},"
             "{\"configMapRef\":{\"name\":\"o\",\"optional\":true}}],\"env\":[{\"valueFrom\":{"
             "\"secretKeyRef\":{\"name\":\"b\",\"key\":\"k\"}}}]}]"),
         "Secret/a Secret/b "},
        /* A pod, and a virtual machine. */
        {"{\"spec\":{\"volumes\":[{\"secret\":{\"secretName\":\"a\"}},{\"projected\":{"
         "\"sources\":["
         "{\"configMap\":{\"name\":\"kube-root-ca.crt\"}}]}}]}}",
         "Secret/a "},
        {TEMPLATE(
             "\"volumes\":[{\"cloudInitNoCloud\":{\"secretRef\":{\"name\":\"user\"},"
             "\"networkDataSecretRef\":{\"name\":\"net\"}}},{\"sysprep\":{\"configMap\":{"
             "\"name\":\"c\"}}},{\"serviceAccount\":{\"serviceAccountName\":\"s\"}}],"
             "\"accessCredentials\":[{\"sshPublicKey\":{\"source\":{\"secret\":{\"secretName\":"
             "\"keys\"}}}}]"),
         "Secret/user Secret/net ConfigMap/c ServiceAccount/s Secret/keys "},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *workload = json_loads(rows[i].workload, 0, NULL);
        dc_autobuf struct dc_buf text = DC_BUF(4096);
        dc_autojson json_t *references = dc_workload_find_references(workload);
        const json_t *each;
        size_t j;

        assert_non_null(workload);
        assert_non_null(references);
        dc_buf_adds(&text, "");
        json_array_foreach (references, j, each)
            dc_buf_addf(&text, "%s/%s ", dc_json_text_or_empty(each, "kind"),
                        dc_json_text_or_empty(each, "name"));
        assert_string_equal(text.data, rows[i].expected);
    }
}
