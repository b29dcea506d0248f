// SPDX-License-Identifier: Apache-2.0
/* test_cli_check.c - what decant doctor reports about healthy and broken installations. */
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "cli/doctor/check.h"
#include "kube/yaml_parse.h"
#include "lib/rpc_certs.h"
#include "lib/test.h"

static char dir[] = "/tmp/dc-check-XXXXXX";
static struct authority *ours, *other;

/* --- A healthy cluster --- */

static json_t *parse_json(const char *text)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    if (dc_json_parse(text, strlen(text), &j, &err) != 0)
        fail_msg("%s: %s", err.msg, text);
    return j;
}

#define READY(is) "\"status\":{\"conditions\":[{\"type\":\"Ready\",\"status\":\"" is "\"}]}"
#define POD(name, program, node, is)                                                         \
    "{\"metadata\":{\"name\":\"" name "\",\"labels\":{\"app.kubernetes.io/name\":\"" program \
    "\"}},\"spec\":{\"nodeName\":\"" node "\"}," READY(is) "}"
#define NODE(name, is) "{\"metadata\":{\"name\":\"" name "\"}," READY(is) "}"

static json_t *make_crd(const struct cli_observation *s, enum dc_kube_kind kind)
{
    json_t *made = json_deep_copy(cli_crd_manifest(s, kind));

    assert_true(dc_json_put(
        made, "status",
        parse_json("{\"conditions\":[{\"type\":\"Established\",\"status\":\"True\"}]}")));
    return made;
}

static json_t *make_lease(const char *holder, int64_t age_ms)
{
    char at[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms() - age_ms, true, at);
    return json_pack("{s{ss ss si}}", "spec", "holderIdentity", holder, "renewTime", at,
                     "leaseDurationSeconds", 15);
}

static json_t *encode_file(const char *file)
{
    char path[128];
    unsigned char text[8192], code[16384];

    (void)snprintf(path, sizeof path, "%s/%s", dir, file);
    FILE *f = fopen(path, "r");
    assert_non_null(f);
    size_t n = fread(text, 1, sizeof text, f);
    (void)fclose(f);
    (void)EVP_EncodeBlock(code, text, (int)n);
    return json_string((const char *)code);
}

static json_t *make_secret(const char *cn, const struct authority *signer,
                           const struct authority *trusted, long until_s)
{
    const struct cert cert = {.cn = cn, .from_s = -86400 * 400, .until_s = until_s};
    const struct authority *const all[] = {trusted, NULL};

    cert_write(dir, &cert, signer, all);
    return json_pack("{s{so so so}}", "data", "ca.crt", encode_file("ca.crt"), "tls.crt",
                     encode_file("tls.crt"), "tls.key", encode_file("tls.key"));
}

static void set_response(struct cli_api_call *q, json_t *body)
{
    json_decref(q->body);
    *q = (struct cli_api_call){.answer = DC_KUBE_DONE, .body = body};
}

static void set_failure(struct cli_api_call *q, enum dc_kube_answer answer,
                        enum dc_err_kind kind)
{
    json_decref(q->body);
    *q = (struct cli_api_call){.answer = answer};
    (void)dc_fail(&q->err, kind, 0, "the server's word");
}

static void add_permissions(struct cli_observation *s)
{
    struct dc_err err = {0};

    assert_int_equal(cli_permissions_read(s->ns, s->volumes_ns, NULL, &s->permissions, &err),
                     0);
    s->access_reviews = calloc(s->permissions.n, sizeof *s->access_reviews);
    for (size_t i = 0; i < s->permissions.n; i++)
        set_response(&s->access_reviews[i], json_pack("{s{sb}}", "status", "allowed",
                                                      (int)s->permissions.item[i].needed));
}

#define ALLOWED(is) parse_json("{\"status\":{\"allowed\":" is "}}")

/* Adds every CRD and webhook, including the optional ones. */
static void add_kinds(struct cli_observation *s)
{
    static json_t *manifests;
    struct dc_err err = {0};
    size_t n = 0;

    if (!manifests && dc_yaml_parse_all(cli_crds, strlen(cli_crds), &manifests, &err) != 0)
        fail_msg("%s", err.msg);
    s->crd_manifests = manifests;
    for (enum dc_kube_kind kind = 0; kind < DC_KUBE_KINDS; kind++)
        if (cli_crd_manifest(s, kind)) {
            set_response(&s->crd[kind], make_crd(s, kind));
            n++;
        }
    assert_int_equal(n, json_array_size(manifests));
    for (size_t i = 0; i < CLI_OPTIONAL_CONTROLLERS; i++)
        set_response(&s->controller_reviews[i], ALLOWED("true"));
    set_response(&s->object[CLI_WEBHOOKS],
                 parse_json("{\"webhooks\":[{\"clientConfig\":{\"caBundle\":\"eA==\"}}]}"));
    set_failure(&s->object[CLI_UPLOAD_API], DC_KUBE_NOT_FOUND, DC_NOT_FOUND);
}

static void observe_healthy_cluster(struct cli_observation *s)
{
    *s = (struct cli_observation){.ns = "decant-system",
                                  .volumes_ns = "decant-volumes",
                                  .now_ms = dc_clock_wall_ms(),
                                  .stuck_after_s = 300};
    add_kinds(s);
    set_response(&s->object[CLI_NS_SYSTEM], json_object());
    set_response(&s->object[CLI_NS_VOLUMES], json_object());
    set_response(&s->object[CLI_LEASE], make_lease("pod-1", 2000));
    set_response(&s->object[CLI_CLUSTER_LEASE], make_lease("decant-system", 2000));
    set_response(
        &s->object[CLI_DEPLOYMENT],
        parse_json("{\"spec\":{\"template\":{\"spec\":{\"containers\":[{\"args\":["
                   "\"--direct-driver=a.example\",\"--direct-driver\",\"b.example\"]}]}}}}"));
    set_response(&s->object[CLI_SECRET_CONTROLLER],
                 make_secret("decant-controller", ours, ours, 86400 * 300 + 600));
    set_response(&s->object[CLI_SECRET_NODE],
                 make_secret("decant-node", ours, ours, 86400 * 300 + 600));
    set_response(&s->object[CLI_SECRET_GATEWAY],
                 make_secret("decant-gateway", ours, ours, 86400 * 300 + 600));
    set_response(&s->list[CLI_PODS],
                 parse_json("[" POD("c-1", "decant-controller", "node-1", "True") "," POD(
                     "n-1", "decant-node", "node-1", "True") "]"));
    set_response(&s->list[CLI_NODES], parse_json("[" NODE("node-1", "True") "]"));
    set_response(
        &s->list[CLI_CLASSES],
        parse_json("[{\"metadata\":{\"name\":\"fast\"},\"provisioner\":\"a.example\"},"
                   "{\"metadata\":{\"name\":\"slow\"},\"provisioner\":\"b.example\"}]"));
    set_response(&s->list[CLI_DRIVERS], parse_json("[{\"metadata\":{\"name\":\"a.example\"}},"
                                                   "{\"metadata\":{\"name\":\"b.example\"}}]"));
    set_response(&s->list[CLI_CLAIMS], json_array());
    set_response(&s->list[CLI_POPULATIONS], json_array());
    add_permissions(s);
}

static void free_observation(struct cli_observation *s)
{
    for (size_t i = 0; i < DC_KUBE_KINDS; i++)
        cli_api_call_done(&s->crd[i]);
    for (size_t i = 0; i < CLI_OPTIONAL_CONTROLLERS; i++)
        cli_api_call_done(&s->controller_reviews[i]);
    for (size_t i = 0; i < CLI_OBJECTS; i++)
        cli_api_call_done(&s->object[i]);
    for (size_t i = 0; i < CLI_LISTS; i++)
        cli_api_call_done(&s->list[i]);
    for (size_t i = 0; i < s->permissions.n; i++)
        cli_api_call_done(&s->access_reviews[i]);
    free(s->access_reviews);
    cli_permissions_done(&s->permissions);
}

/* --- Faults, and the findings that they cause --- */

static json_t *make_claims(const char *status, int64_t age_s, bool as_population)
{
    char made[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms() - age_s * 1000, false, made);
    if (as_population)
        return json_pack("[{s{ss ss ss s[{ss}]} so}]", "metadata", "namespace", "n", "name",
                         "c", "creationTimestamp", made, "ownerReferences", "uid", "u",
                         "status", parse_json(status));
    return json_pack("[{s{ss ss ss ss} s{s{ss}}}]", "metadata", "namespace", "n", "name", "c",
                     "uid", "u", "creationTimestamp", made, "spec", "dataSourceRef", "apiGroup",
                     DC_KUBE_GROUP);
}

#define IS_WAITING                                                               \
    "{\"phase\":\"Pending\",\"conditions\":[{\"type\":\"Populated\",\"reason\":" \
    "\"ClassMissing\","                                                          \
    "\"message\":\"no class x\"}]}"
#define IS_FAILED                                                               \
    "{\"phase\":\"Failed\",\"conditions\":[{\"type\":\"Populated\",\"reason\":" \
    "\"ChecksumMismatch\","                                                     \
    "\"message\":\"other bytes\"}]}"

static void put_claim(struct cli_observation *s, const char *status, int64_t age_s)
{
    set_response(&s->list[CLI_CLAIMS], make_claims(NULL, age_s, false));
    set_response(&s->list[CLI_POPULATIONS],
                 status ? make_claims(status, age_s, true) : json_array());
}

enum fault {
    NOTHING,
    CRD_MISSING,
    CRD_OLD,
    CRD_UNSERVED,
    CRD_NOT_ESTABLISHED,
    CRD_OF_CDI_OLD,
    CRD_OF_EXPORTS_MISSING,
    BESIDE_CDI,
    BESIDE_CDI_BY_MISTAKE,
    ROLES_MISSING,
    DISABLED,
    WEBHOOK_WITHOUT_CA,
    API_UNAVAILABLE,
    ONLY_WORKERS,
    AGENTS_SELECTED,
    AGENTS_REFUSED,
    NS_MISSING,
    NS_GOING,
    RIGHT_MISSING,
    RIGHT_TOO_MUCH,
    RIGHTS_HIDDEN,
    LEASE_MISSING,
    LEASE_OLD,
    LEASE_FREE,
    OTHER_INSTALLATION,
    POD_BROKEN,
    NO_PODS,
    GATEWAY_BROKEN,
    ONE_GATEWAY_BROKEN,
    AGENT_MISSING,
    AGENT_BROKEN,
    NODE_DOWN,
    NODES_HIDDEN,
    SECRET_MISSING,
    SECRET_SHORT,
    SECRET_NO_CERT,
    CERT_OVER,
    CERT_SOON,
    CERT_FOREIGN,
    NO_CSIDRIVER,
    NOT_DIRECT,
    NO_CLASS,
    NO_DEPLOYMENT,
    CLAIM_WAITS,
    CLAIM_YOUNG,
    CLAIM_FAILED,
    CLAIM_STUCK,
    CLAIM_NOT_SEEN,
    SERVER_SAYS_500,
    FAULTS,
};

static void remove_field(struct cli_observation *s, enum dc_kube_kind kind, const char *path,
                         const char *field)
{
    const json_t *version = json_array_get(dc_json_at(s->crd[kind].body, "spec.versions"), 0);

    assert_int_equal(
        json_object_del(dc_json_at(dc_json_at(version, "schema.openAPIV3Schema"), path), field),
        0);
}

static void remove_roles(struct cli_observation *s)
{
    for (size_t i = 0; i < CLI_OPTIONAL_CONTROLLERS; i++)
        set_response(&s->controller_reviews[i], ALLOWED("false"));
}

/* The CRD of the kind CDI has our label, and CDI's fields. */
static void install_cdi(struct cli_observation *s)
{
    set_response(&s->crd[DC_KUBE_DATAVOLUME],
                 parse_json("{\"metadata\":{\"labels\":{\"operator.cdi.kubevirt."
                            "io/createVersion\":\"v1.66.0\"}}}"));
    remove_field(s, DC_KUBE_CDI, "properties.spec.properties", "workload");
}

static json_t *make_agent_daemonsets(int wanted, int placed)
{
    return json_pack("[{s{ss} s{s{s{s{ss}}}} s{si si}}]", "metadata", "namespace",
                     "decant-system", "spec", "template", "metadata", "labels",
                     "app.kubernetes.io/name", "decant-node", "status",
                     "desiredNumberScheduled", wanted, "currentNumberScheduled", placed);
}

static void break_parts(struct cli_observation *s, enum fault what)
{
    switch ((int)what) {
    case CRD_OF_CDI_OLD:
        remove_field(s, DC_KUBE_CDI, "properties.spec.properties", "workload");
        break;
    case CRD_OF_EXPORTS_MISSING:
        set_failure(&s->crd[DC_KUBE_VOLUMEEXPORT], DC_KUBE_NOT_FOUND, DC_NOT_FOUND);
        break;
    case BESIDE_CDI:
        install_cdi(s);
        remove_roles(s);
        set_failure(&s->object[CLI_WEBHOOKS], DC_KUBE_NOT_FOUND, DC_NOT_FOUND);
        set_response(&s->object[CLI_UPLOAD_API],
                     parse_json("{\"spec\":{\"service\":{\"name\":\"cdi-api\"}}}"));
        break;
    case BESIDE_CDI_BY_MISTAKE:
        install_cdi(s);
        break;
    case ROLES_MISSING:
        remove_roles(s);
        break;
    case DISABLED:
        set_failure(&s->crd[DC_KUBE_VOLUMEEXPORT], DC_KUBE_NOT_FOUND, DC_NOT_FOUND);
        set_response(
            &s->object[CLI_DEPLOYMENT],
            parse_json(
                "{\"spec\":{\"template\":{\"spec\":{\"containers\":[{\"args\":["
                "\"--direct-driver=a.example\",\"--disable-controller\",\"exports\"]}]}}}}"));
        break;
    case WEBHOOK_WITHOUT_CA:
        set_response(&s->object[CLI_WEBHOOKS], parse_json("{\"webhooks\":[{}]}"));
        break;
    case API_UNAVAILABLE:
        set_response(&s->object[CLI_UPLOAD_API],
                     parse_json("{\"spec\":{\"service\":{\"name\":\"decant-upload-api\"}}}"));
        break;
    case ONLY_WORKERS:
        set_response(&s->list[CLI_PODS], json_array());
        set_response(&s->object[CLI_WORKER_TEMPLATE], json_object());
        break;
    case AGENTS_SELECTED:
        set_response(&s->list[CLI_NODES],
                     parse_json("[" NODE("node-1", "True") "," NODE("node-2", "True") "]"));
        set_response(&s->list[CLI_DAEMONSETS], make_agent_daemonsets(1, 1));
        break;
    case AGENTS_REFUSED:
        set_response(&s->list[CLI_PODS], json_array());
        set_response(&s->object[CLI_WORKER_TEMPLATE], json_object());
        set_response(&s->list[CLI_DAEMONSETS], make_agent_daemonsets(1, 0));
        break;
    }
}

static void break_api(struct cli_observation *s, enum fault what)
{
    switch ((int)what) {
    case CRD_MISSING:
        set_failure(&s->crd[DC_KUBE_CLONE], DC_KUBE_NOT_FOUND, DC_NOT_FOUND);
        break;
    case CRD_OLD:
        remove_field(s, DC_KUBE_IMPORT, "properties.status.properties", "size");
        break;
    case CRD_UNSERVED:
        set_response(&s->crd[DC_KUBE_UPLOAD],
                     parse_json("{\"spec\":{\"versions\":[{\"name\":\"v1\"}]}}"));
        break;
    case CRD_NOT_ESTABLISHED:
        (void)json_object_del(s->crd[DC_KUBE_CLONE].body, "status");
        break;
    case NS_MISSING:
        set_failure(&s->object[CLI_NS_VOLUMES], DC_KUBE_NOT_FOUND, DC_NOT_FOUND);
        break;
    case NS_GOING:
        set_response(&s->object[CLI_NS_SYSTEM],
                     parse_json("{\"metadata\":{\"deletionTimestamp\":\"now\"}}"));
        break;
    case RIGHT_MISSING:
        set_response(&s->access_reviews[0], parse_json("{\"status\":{\"allowed\":false}}"));
        break;
    case RIGHT_TOO_MUCH:
        set_response(&s->access_reviews[s->permissions.n - 1],
                     parse_json("{\"status\":{\"allowed\":true}}"));
        break;
    case RIGHTS_HIDDEN:
        for (size_t i = 0; i < s->permissions.n; i++)
            set_failure(&s->access_reviews[i], DC_KUBE_DENIED, DC_DENIED);
        break;
    case SERVER_SAYS_500:
        set_failure(&s->crd[DC_KUBE_CLONE], DC_KUBE_UNKNOWN, DC_UNAVAILABLE);
        break;
    }
}

static void break_running(struct cli_observation *s, enum fault what)
{
    switch ((int)what) {
    case LEASE_MISSING:
        set_failure(&s->object[CLI_LEASE], DC_KUBE_NOT_FOUND, DC_NOT_FOUND);
        break;
    case LEASE_OLD:
        set_response(&s->object[CLI_LEASE], make_lease("pod-1", 630000));
        break;
    case LEASE_FREE:
        set_response(&s->object[CLI_LEASE], make_lease("", 1000));
        break;
    case OTHER_INSTALLATION:
        set_response(&s->object[CLI_CLUSTER_LEASE], make_lease("storage", 1000));
        break;
    case POD_BROKEN:
        set_response(&s->object[CLI_LEASE], make_lease("", 1000));
        set_response(
            &s->list[CLI_PODS],
            parse_json(
                "[{\"metadata\":{\"name\":\"c-1\",\"labels\":{\"app.kubernetes.io/name\":"
                "\"decant-controller\"}},\"status\":{\"phase\":\"Pending\","
                "\"containerStatuses\":[{"
                "\"state\":{\"waiting\":{\"reason\":\"ImagePullBackOff\"}}}]}}]"));
        break;
    case NO_PODS:
        set_response(&s->object[CLI_LEASE], make_lease("", 1000));
        set_response(&s->list[CLI_PODS], json_array());
        break;
    case GATEWAY_BROKEN:
    case ONE_GATEWAY_BROKEN:
        json_array_append_new(s->list[CLI_PODS].body,
                              parse_json(POD("g-1", "decant-gateway", "node-1", "False")));
        if (what == ONE_GATEWAY_BROKEN)
            json_array_append_new(s->list[CLI_PODS].body,
                                  parse_json(POD("g-2", "decant-gateway", "node-1", "True")));
        break;
    case AGENT_MISSING:
        set_response(&s->list[CLI_NODES],
                     parse_json("[" NODE("node-1", "True") "," NODE("node-2", "True") "]"));
        break;
    case AGENT_BROKEN:
        set_response(&s->list[CLI_PODS],
                     parse_json("[" POD("n-1", "decant-node", "node-1", "False") "]"));
        break;
    case NODE_DOWN:
        set_response(&s->list[CLI_NODES],
                     parse_json("[" NODE("node-1", "True") "," NODE("node-2", "Unknown") "]"));
        break;
    case NODES_HIDDEN:
        set_failure(&s->list[CLI_NODES], DC_KUBE_DENIED, DC_DENIED);
        break;
    }
}

static void break_tls(struct cli_observation *s, enum fault what)
{
    switch ((int)what) {
    case SECRET_MISSING:
        set_failure(&s->object[CLI_SECRET_NODE], DC_KUBE_NOT_FOUND, DC_NOT_FOUND);
        break;
    case SECRET_SHORT:
        set_response(&s->object[CLI_SECRET_NODE],
                     parse_json("{\"data\":{\"ca.crt\":\"\",\"tls.crt\":\"\"}}"));
        break;
    case SECRET_NO_CERT:
        set_response(
            &s->object[CLI_SECRET_NODE],
            parse_json("{\"data\":{\"ca.crt\":\"\",\"tls.crt\":\"eA==\",\"tls.key\":\"\"}}"));
        break;
    case CERT_OVER:
        set_response(&s->object[CLI_SECRET_NODE], make_secret("decant-node", ours, ours, -60));
        break;
    case CERT_SOON:
        set_response(&s->object[CLI_SECRET_NODE],
                     make_secret("decant-node", ours, ours, 86400 * 5 + 60));
        break;
    case CERT_FOREIGN:
        set_response(&s->object[CLI_SECRET_NODE],
                     make_secret("decant-node", other, other, 86400 * 300));
        break;
    }
}

static void break_storage(struct cli_observation *s, enum fault what)
{
    switch ((int)what) {
    case NO_CSIDRIVER:
        set_response(&s->list[CLI_DRIVERS],
                     parse_json("[{\"metadata\":{\"name\":\"a.example\"}}]"));
        break;
    case NOT_DIRECT:
        set_response(&s->object[CLI_DEPLOYMENT],
                     parse_json("{\"spec\":{\"template\":{\"spec\":{\"containers\":[{\"args\":["
                                "\"--direct-driver=a.example\",\"b.example\"]}]}}}}"));
        break;
    case NO_CLASS:
        set_response(&s->list[CLI_CLASSES], json_array());
        break;
    case NO_DEPLOYMENT:
        set_failure(&s->object[CLI_DEPLOYMENT], DC_KUBE_NOT_FOUND, DC_NOT_FOUND);
        break;
    case CLAIM_WAITS:
        put_claim(s, IS_WAITING, 930);
        break;
    case CLAIM_YOUNG:
        put_claim(s, IS_WAITING, 60);
        break;
    case CLAIM_FAILED:
        put_claim(s, IS_FAILED, 5);
        break;
    case CLAIM_STUCK:
        put_claim(
            s,
            "{\"phase\":\"Filling\",\"node\":\"n2\",\"failingSince\":\"2020-01-01T00:00:00Z\"}",
            5);
        break;
    case CLAIM_NOT_SEEN:
        put_claim(s, NULL, 60);
        break;
    }
}

static const struct {
    enum fault fault;
    enum cli_level level;
    size_t wrong; /* The total number of findings at the level CLI_WRONG. */
    const char *topic, *says;
} cases[] = {
    {NOTHING, CLI_OK, 0, "controller", "pod-1 leads"},
    {NOTHING, CLI_OK, 0, "crds", "serve v1alpha1"},
    {NOTHING, CLI_OK, 0, "namespaces", "decant-system and decant-volumes"},
    {NOTHING, CLI_OK, 0, "rights", "have the permissions they need"},
    {NOTHING, CLI_OK, 0, "agents", "1 of 1"},
    {NOTHING, CLI_OK, 0, "tls",
     "of decant-node in Secret decant-node-tls is valid for 300 days"},
    {NOTHING, CLI_OK, 0, "drivers", "class slow: driver b.example"},
    {NOTHING, CLI_OK, 0, "claims", "no PVCs use Decant"},
    {CRD_MISSING, CLI_WRONG, 1, "crds", "clones.populator.cdi.kubevirt.io does not exist"},
    {CRD_OLD, CLI_WRONG, 1, "crds",
     "imports.populator.cdi.kubevirt.io is from another version"},
    {CRD_UNSERVED, CLI_WRONG, 1, "crds", "does not serve v1alpha1"},
    {CRD_NOT_ESTABLISHED, CLI_WRONG, 1, "crds", "not established"},
    {SERVER_SAYS_500, CLI_WRONG, 1, "crds", "cannot be checked: the server's word"},
    {NOTHING, CLI_OK, 0, "webhooks", "trusts the gateway"},
    {CRD_OF_CDI_OLD, CLI_WRONG, 1, "crds",
     "cdis.cdi.kubevirt.io is from another version of Decant: it lacks fields, such as "
     "workload"},
    {CRD_OF_EXPORTS_MISSING, CLI_WRONG, 1, "controller",
     "exports is off: CRD volumeexports.protection.decant.dev is not installed"},
    {BESIDE_CDI, CLI_OK, 0, "crds", "serve v1alpha1"},
    {BESIDE_CDI_BY_MISTAKE, CLI_WRONG, 1, "webhooks", "decant-upload-targets is left over"},
    {BESIDE_CDI_BY_MISTAKE, CLI_WRONG, 1, "webhooks",
     "kubectl delete mutatingwebhookconfiguration decant-upload-targets"},
    {BESIDE_CDI_BY_MISTAKE, CLI_NOTE, 1, "controller",
     "profiles is off: CRD cdis.cdi.kubevirt.io belongs to another project"},
    {ROLES_MISSING, CLI_NOTE, 0, "controller",
     "snapshots is off: CRD workloadsnapshots.protection.decant.dev is installed without"},
    {DISABLED, CLI_NOTE, 0, "controller", "exports is off: --disable-controller"},
    {WEBHOOK_WITHOUT_CA, CLI_WRONG, 1, "webhooks", "has no caBundle"},
    {API_UNAVAILABLE, CLI_WRONG, 1, "webhooks", "is unavailable"},
    {ONLY_WORKERS, CLI_OK, 0, "agents", "worker pods populate all volumes"},
    {AGENTS_SELECTED, CLI_NOTE, 0, "agents", "leave out 1 of 2 nodes"},
    {AGENTS_REFUSED, CLI_WRONG, 2, "agents", "Pod Security"},
    {NS_MISSING, CLI_WRONG, 1, "namespaces", "namespace decant-volumes does not exist"},
    {NS_GOING, CLI_WRONG, 1, "namespaces", "decant-system is being deleted"},
    {RIGHT_MISSING, CLI_WRONG, 1, "rights",
     "decant-system/decant-controller may not get persistentvolumeclaims"},
    {RIGHT_TOO_MUCH, CLI_NOTE, 0, "rights", "decant-system/decant-node may list pods"},
    {RIGHTS_HIDDEN, CLI_SKIPPED, 0, "rights", "access denied"},
    {LEASE_MISSING, CLI_WRONG, 1, "controller",
     "Lease decant-system/decant-controller does not exist"},
    {LEASE_OLD, CLI_WRONG, 1, "controller", "pod-1 last renewed it 10 min ago"},
    {LEASE_FREE, CLI_WRONG, 1, "controller", "no controller holds the Lease"},
    {OTHER_INSTALLATION, CLI_WRONG, 1, "controller",
     "pod-1 waits, because Decant in namespace storage"},
    {POD_BROKEN, CLI_WRONG, 4, "controller", "pod c-1 is not ready: ImagePullBackOff"},
    {NO_PODS, CLI_NOTE, 3, "controller", "no pods of decant-controller"},
    {GATEWAY_BROKEN, CLI_WRONG, 1, "gateways", "pod g-1 is not ready"},
    {ONE_GATEWAY_BROKEN, CLI_NOTE, 0, "gateways", "1 of 2 are ready"},
    {AGENT_MISSING, CLI_WRONG, 1, "agents", "node node-2 has no agent"},
    {AGENT_BROKEN, CLI_WRONG, 2, "agents", "pod n-1 is not ready"},
    {AGENT_BROKEN, CLI_WRONG, 2, "agents", "no agent is ready"},
    {NODE_DOWN, CLI_NOTE, 0, "agents", "1 of 2 nodes are not Ready"},
    {NODES_HIDDEN, CLI_SKIPPED, 0, "agents", "nodes: access denied"},
    {SECRET_MISSING, CLI_WRONG, 1, "tls",
     "Secret decant-system/decant-node-tls does not exist"},
    {SECRET_SHORT, CLI_WRONG, 1, "tls", "no key tls.key"},
    {SECRET_NO_CERT, CLI_WRONG, 1, "tls", "is not a certificate"},
    {CERT_OVER, CLI_WRONG, 1, "tls", "has expired at 20"},
    {CERT_SOON, CLI_NOTE, 0, "tls", "valid for 5 days"},
    {CERT_FOREIGN, CLI_WRONG, 4, "tls", "controllers do not trust an agent"},
    {CERT_FOREIGN, CLI_WRONG, 4, "tls", "agents do not trust a controller"},
    {NO_CSIDRIVER, CLI_NOTE, 0, "drivers", "class slow: there is no CSIDriver b.example"},
    {NOT_DIRECT, CLI_NOTE, 0, "drivers", "class slow: agents may not call driver b.example"},
    {NO_CLASS, CLI_WRONG, 1, "drivers", "no StorageClass"},
    {NO_DEPLOYMENT, CLI_SKIPPED, 0, "drivers",
     "decant-system/decant-controller is not visible"},
    {CLAIM_WAITS, CLI_NOTE, 0, "claims",
     "n/c (Pending, created 15 min ago): ClassMissing: no class x"},
    {CLAIM_YOUNG, CLI_OK, 0, "claims", "is stuck (1 checked)"},
    {CLAIM_FAILED, CLI_NOTE, 0, "claims", "ChecksumMismatch: other bytes"},
    {CLAIM_STUCK, CLI_WRONG, 1, "claims", "has been stuck for"},
    {CLAIM_STUCK, CLI_WRONG, 1, "claims", " on node n2: "},
    {CLAIM_NOT_SEEN, CLI_WRONG, 1, "claims", "the controller has not reported on it for "},
};

static void check_all(const struct cli_observation *s, struct cli_findings *f)
{
    cli_check_crds(s, f);
    cli_check_optional_controllers(s, f);
    cli_check_webhooks(s, f);
    cli_check_namespaces(s, f);
    cli_check_permissions(s, f);
    cli_check_controller(s, f);
    cli_check_gateways(s, f);
    cli_check_agents(s, f);
    cli_check_tls(s, f);
    cli_check_drivers(s, f);
    cli_check_claims(s, f);
}

static bool has_finding(const struct cli_findings *f, enum cli_level level, const char *topic,
                        const char *says)
{
    for (size_t i = 0; i < f->n; i++)
        if (f->item[i].level == level && strcmp(f->item[i].topic, topic) == 0 &&
            (strstr(f->item[i].text, says) ||
             (f->item[i].advice && strstr(f->item[i].advice, says))))
            return true;
    return false;
}

TEST(each_fault_of_an_installation_is_reported)
{
    static struct cli_findings f;
    bool tried[FAULTS] = {false};

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autobuf struct dc_buf page = DC_BUF(1 << 20);
        struct cli_observation s;

        observe_healthy_cluster(&s);
        break_api(&s, cases[i].fault);
        break_parts(&s, cases[i].fault);
        break_running(&s, cases[i].fault);
        break_tls(&s, cases[i].fault);
        break_storage(&s, cases[i].fault);
        f = (struct cli_findings){0};
        check_all(&s, &f);
        cli_findings_text(&f, 0, &page);
        if (!has_finding(&f, cases[i].level, cases[i].topic, cases[i].says) ||
            cli_findings_count(&f, CLI_WRONG) != cases[i].wrong)
            fail_msg("%s: expected \"%s\" and %zu wrong in\n%s", cases[i].topic, cases[i].says,
                     cases[i].wrong, page.data);
        tried[cases[i].fault] = true;
        cli_findings_done(&f);
        free_observation(&s);
    }
    for (size_t i = 0; i < FAULTS; i++)
        assert_true(tried[i]);
}

#define AGENT(node, option, is)                               \
    "{\"metadata\":{\"labels\":{\"app.kubernetes.io/"         \
    "name\":\"decant-node\"}},\"spec\":{\"nodeName\":\"" node \
    "\",\"containers\":[{\"args\":[\"" option                 \
    "\"],\"ports\":[{\"name\":\"http\",\"containerPort\":9808}]}]}," READY(is) "}"

TEST(agents_are_grouped_by_their_sandbox)
{
    static const struct {
        const char *pod,
            *answer; /* NULL if the request is denied, and "" if the agent lacks the page. */
        int64_t port;
    } agents[] = {
        {POD("c-1", "decant-controller", "a", "True"), NULL, 0},
        {AGENT("a", "--fills=2", "True"), "{\"mode\":\"auto\",\"missing\":\"\"}", 9808},
        {AGENT("b", "--confinement", "True"), "{\"mode\":\"auto\",\"missing\":\"landlock\"}",
         9808},
        {AGENT("c", "--confinement=off", "True"), "{\"mode\":\"off\",\"missing\":\"process\"}",
         9808},
        {AGENT("d", "--fills=2", "True"), "", 9808},
        {AGENT("e", "--confinement=required", "True"), NULL, 9808},
        {AGENT("g", "--fills=2", "True"),
         "{\"mode\":\"auto\",\"missing\":\"seccomp\",\"refuses\":true}", 9808},
        {AGENT("f", "--confinement=auto", "False"), NULL, 0},
    };
    struct cli_api_call answers[DC_LEN(agents)] = {0};
    struct cli_observation s = {.sandboxing = answers};
    struct cli_findings f = {0};

    set_response(&s.list[CLI_PODS], json_array());
    for (size_t i = 0; i < DC_LEN(agents); i++) {
        json_t *pod = parse_json(agents[i].pod);

        assert_int_equal(cli_sandboxing_port(pod), agents[i].port);
        assert_int_equal(json_array_append_new(s.list[CLI_PODS].body, pod), 0);
        if (agents[i].answer && !agents[i].answer[0])
            set_failure(&answers[i], DC_KUBE_NOT_FOUND, DC_NOT_FOUND);
        else if (agents[i].answer)
            set_response(&answers[i], parse_json(agents[i].answer));
        else if (agents[i].port != 0)
            set_failure(&answers[i], DC_KUBE_DENIED, DC_DENIED);
    }
    cli_check_sandboxing(&s, &f);
    assert_int_equal(f.n, 5);
    assert_int_equal(cli_findings_count(&f, CLI_WRONG), 1);
    assert_string_equal(f.item[0].text, "1 of 6 agents use the complete sandbox");
    assert_string_equal(f.item[1].text,
                        "1 of 6 agents lack parts of the sandbox; on node b: landlock");
    assert_string_equal(f.item[2].text, "1 of 6 agents have no sandbox, and leave their jobs "
                                        "to worker pods; missing on node g: seccomp");
    assert_string_equal(f.item[3].text,
                        "1 of 6 agents parse images in their own privileged process");
    assert_string_equal(f.item[4].text,
                        "2 of 6 agents could not be queried; on node d: the server's word");
    cli_findings_done(&f);
    for (size_t i = 0; i < DC_LEN(answers); i++)
        cli_api_call_done(&answers[i]);
    cli_api_call_done(&s.list[CLI_PODS]);
}

static int make_dir(void **state)
{
    (void)state;
    ours = authority_new("ours");
    other = authority_new("other");
    return mkdtemp(dir) ? 0 : -1;
}

static int drop_dir(void **state)
{
    static const char *const files[] = {"ca.crt", "tls.crt", "tls.key"};
    char path[128];

    (void)state;
    for (size_t i = 0; i < DC_LEN(files); i++) {
        (void)snprintf(path, sizeof path, "%s/%s", dir, files[i]);
        (void)unlink(path);
    }
    authority_free(ours);
    authority_free(other);
    return rmdir(dir);
}

int main(void)
{
    return t_run_tests(make_dir, drop_dir);
}
