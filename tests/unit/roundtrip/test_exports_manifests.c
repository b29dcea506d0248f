// SPDX-License-Identifier: Apache-2.0
/*
 * test_exports_manifests.c - the manifests of an exported snapshot are complete, and place each
 * PVC with its pods.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/volume/claim_size.h"
#include "exports/manifests/manifests.h"
#include "lib/test.h"
#include "unit/exports/report_fixture.h"

/* Parses JSON in which ' stands for ". */
static json_t *load(const char *text)
{
    dc_autofree char *copy = strdup(text);
    json_error_t error;

    for (char *at = copy; (at = strchr(at, '\''));)
        *at = '"';
    json_t *loaded = json_loads(copy, 0, &error);
    if (!loaded)
        fail_msg("%s at %d of %s", error.text, error.position, text);
    return loaded;
}

static void assert_json(const json_t *got, const char *wanted)
{
    dc_autojson json_t *loaded = load(wanted);

    if (!json_equal(got, loaded))
        fail_msg("%s, expected %s", json_dumps(got, 0), wanted);
}

/* Returns the manifests of a snapshot with this status and one PVC of 1Gi. */
static json_t *define(const char *status, const char *name, const char *labels)
{
    dc_autojson json_t *snapshot =
        json_pack("{s{ss} so}", "metadata", "uid", "u-2", "status", load(status));

    assert_true(
        dc_json_put(dc_json_at(snapshot, "status"), "volumes",
                    json_pack("[{ss ss s{s{so} so}}]", "claimName", name, "restoreSize", "1Gi",
                              "claim", "metadata", "labels", load(labels), "spec",
                              load("{'resources':{'requests':{'storage':'1G'}}}"))));
    json_t *all = dc_ex_build_workload_manifests(snapshot);
    assert_non_null(all);
    return all;
}

#define USES "'volumes':[{'persistentVolumeClaim':{'claimName':'data'}}]"
#define OF(kind, spec) \
    "{'workload':{'kind':'" kind "','metadata':{'name':'db'},'spec':{" spec "}}}"
#define WEB(spec) OF("Deployment", spec ",'template':{'spec':{" USES "}}")
#define SET(spec) \
    OF("StatefulSet", spec ",'volumeClaimTemplates':[{'metadata':{'name':'data'}}]")
#define VM(spec)                                                \
    OF("VirtualMachine",                                        \
       spec ",'template':{'spec':{'domain':{'devices':{'tpm':{" \
            "'persistent':true}}},'volumes':[{'dataVolume':{'name':'data'}}]}}")

TEST(pvc_without_a_starting_pod_is_populated_at_once)
{
    static const struct {
        const char *name;
        const char *status, *claim;
        /*
         * The placement of a PVC that is populated at once ("" for none), or NULL if it waits
         * for its pod.
         */
        const char *placement;
    } rows[] = {
        {"no workload", "{}", "data", ""},
        {"a running Deployment", WEB("'replicas':1"), "data", NULL},
        {"a Deployment without replicas", WEB("'replicas':0"), "data", "db/0"},
        {"a paused Deployment", WEB("'replicas':1,'paused':true"), "data", "db/0"},
        {"a pod", OF("Pod", USES), "data", NULL},
        {"a pod's ephemeral volume", OF("Pod", "'volumes':[{'name':'tmp','ephemeral':{}}]"),
         "db-tmp", NULL},
        {"a running replica", SET("'replicas':2"), "data-db-1", NULL},
        {"a replica beyond the count", SET("'replicas':2"), "data-db-2", "db/2"},
        {"a StatefulSet without replicas", SET("'replicas':0"), "data-db-0", "db/0"},
        {"a running replica with a start ordinal", SET("'replicas':2,'ordinals':{'start':5}"),
         "data-db-6", NULL},
        {"a replica below the start ordinal", SET("'replicas':2,'ordinals':{'start':5}"),
         "data-db-1", "db/1"},
        {"a name that is no ordinal", SET("'replicas':2"), "data-db-01", ""},
        {"a VM that always runs", VM("'runStrategy':'Always'"), "data", NULL},
        {"the state of a running VM", VM("'running':true"), "state", NULL},
        {"the state of a halted VM", VM("'runStrategy':'Halted'"), "state", "db/0"},
        {"a VM that is started manually", VM("'runStrategy':'Manual'"), "data", "db/0"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *all = define(
            rows[i].status, rows[i].claim,
            strcmp(rows[i].claim, "state") == 0 ? "{'persistent-state-for':'db'}" : "{}");
        const json_t *claim = json_array_get(all, 0);
        const char *where = dc_json_annotation(claim, DC_ANNOTATION_PLACEMENT);

        if (!dc_json_annotation(claim, DC_ANNOTATION_IMMEDIATE) != !rows[i].placement ||
            strcmp(where ? where : "", rows[i].placement ? rows[i].placement : "") != 0)
            fail_msg("%s: %s", rows[i].name, json_dumps(claim, 0));
    }
}

/* The revision comes before the machine, which names it and keeps its identity. */
TEST(vm_follows_its_revisions_and_keeps_its_identity)
{
    dc_autojson json_t *all = define(
        "{'revisions':[{'of':'instancetype','name':'old','labels':{'a':'b'},'data':{'spec':{'"
        "cpu':{'guest':3}}}}],"
        "'workload':{'kind':'VirtualMachine','metadata':{'name':'vm'},'spec':{'instancetype':{'"
        "name':'mine'},"
        "'preference':{'name':'p','revisionName':'not-recorded'},'template':{'spec':{'domain':{"
        "'firmware':{'uuid':'1',"
        "'serial':'2'}},'volumes':[{'dataVolume':{'name':'data','hotpluggable':true}}]}}}}}",
        "data", "{}");

    assert_int_equal(json_array_size(all), 3);
    assert_string_equal(dc_json_annotation(json_array_get(all, 2), DC_ANNOTATION_NOT_EXPORTED),
                        "preference");
    assert_json(json_array_get(all, 1),
                "{'apiVersion':'apps/"
                "v1','kind':'ControllerRevision','metadata':{'name':'vm-instancetype-u-2',"
                "'labels':{'a':'b'}},'data':{'spec':{'cpu':{'guest':3}}},'revision':0}");
    assert_json(
        dc_json_at(json_array_get(all, 2), "spec"),
        "{'instancetype':{'name':'mine','revisionName':'vm-instancetype-u-2'},'preference':{'"
        "name':'p'},"
        "'template':{'spec':{'domain':{'firmware':{'uuid':'1','serial':'2'}},"
        "'volumes':[{'persistentVolumeClaim':{'claimName':'data','hotpluggable':true}}]}}}");
}

TEST(recovered_pod_loses_controller_and_admission_fields)
{
    dc_autojson json_t *all = define(
        "{'workload':{'kind':'Pod','metadata':{'name':'p','labels':{'app':'a','pod-template-"
        "hash':'1'}},"
        "'spec':{'priority':7,'ephemeralContainers':[{}]}}}",
        "data",
        "{'app':'a','cdi.kubevirt.io/dataImportCron':'debian','persistent-state-for':'vm'}");

    assert_json(dc_json_at(json_array_get(all, 0), "metadata.labels"),
                "{'app':'a','persistent-state-for':'vm'}");
    assert_json(json_array_get(all, 1),
                "{'kind':'Pod','metadata':{'name':'p','labels':{'app':'a'}},'spec':{}}");
}

/* The volume was larger than its PVC had requested. */
TEST(pvc_request_is_raised_to_fit_the_disk)
{
    dc_autojson json_t *all = define("{}", "data", "{}");
    dc_autojson json_t *pod = load("{'kind':'Pod','spec':{'resources':{'requests':{}}}}");
    json_t *claim = json_array_get(all, 0);

    assert_true(dc_claim_fit_disk(claim, DC_GIB));
    assert_string_equal(dc_json_str(claim, "spec.resources.requests.storage"), "1Gi");
    assert_true(dc_claim_fit_disk(claim, 3 * DC_GIB));
    assert_true(dc_json_quantity(claim, "spec.resources.requests.storage") > 3 * DC_GIB);
    assert_true(dc_claim_fit_disk(pod, DC_GIB));
    assert_json(dc_json_at(pod, "spec.resources.requests"), "{}");
}

/* --- Reporting omissions --- */

#define STORES \
    "{'spec':{'source':{'kind':'WorkloadSnapshot'},'destination':{'s3':{'url':'s3://b/db'}}}}"

static void write_status(json_t *export, const struct dc_ex_memory *m, const json_t *claim)
{
    struct dc_ex_memory memory = *m;
    struct dc_ex_volume volume = {
        .claim = claim,
        .name = "data",
        .observed.stored_s = 1,
        .memory = &memory,
        .plan = {.phase = DC_EX_SUCCEEDED, .reason = "Pushed", .message = "it is there"}};

    (void)report_push(export, NULL, &volume, 1, 0);
}

TEST(manifests_list_what_was_left_out)
{
    const struct dc_ex_memory m = {.tree = true,
                                   .transfer.done_s = 1,
                                   .digest = "sha256:01",
                                   .content = {.known = true, .left_out = "sockets (1): s"}},
                              forgotten = {0};
    dc_autojson json_t *export = load(STORES);
    struct dc_err err = {0};

    write_status(export, &m, NULL);
    write_status(export, &forgotten, NULL); /* by the next controller */
    assert_json(dc_json_at(export, "status.contents"),
                "[{'name':'data','contentType':'archive','exact':{'compression':'zstd'},'"
                "leftOut':'sockets (1): s'}]");
    assert_non_null(strstr(
        dc_json_str(json_array_get(dc_json_at(export, "status.conditions"), 0), "message"),
        "sockets (1): s"));
    json_t *all =
        define("{'excludedVolumes':[{'name':'logs'},{'name':'nfs','reason':'NotAClaim',"
               "'message':'no PVC'}]}",
               "data", "{}");
    assert_string_equal(dc_json_annotation(json_array_get(all, 0), DC_ANNOTATION_NOT_EXPORTED),
                        "logs, nfs");
    assert_true(dc_json_put(dc_json_at(export, "status"), "definitions", all));
    dc_autofree char *whole = dc_ex_manifests_make(export, &err);
    assert_non_null(whole);
    assert_non_null(strstr(whole, "# Not captured: nfs: no PVC\n"));
    assert_true(
        dc_json_put(dc_json_at(export, "status"), "push", load("{'missingVolumes':['logs']}")));
    dc_autofree char *text = dc_ex_manifests_make(export, &err);
    assert_non_null(text);
    assert_non_null(strstr(text, "It lacks these volumes: logs\n# Not captured: nfs: no PVC\n"
                                 "# Left out of data: "
                                 "sockets (1): s\n# Losses: none\n# Checksum"));
}

/*
 * An older agent may have exported only disk.img of a file system. A block device is complete
 * with every agent.
 */
TEST(older_agent_makes_omissions_unknown)
{
    const struct dc_ex_memory m = {.size = 4096, .transfer.done_s = 1, .digest = "sha256:01"};
    dc_autojson json_t *files = load(STORES), *disk = load(STORES);
    dc_autojson json_t *block = load("{'spec':{'volumeMode':'Block'}}");
    struct dc_err err = {0};

    write_status(disk, &m, block);
    assert_json(dc_json_at(disk, "status.contents"),
                "[{'name':'data','contentType':'kubevirt','exact':{'compression':'zstd','size':"
                "4096}}]");
    write_status(files, &m, NULL);
    dc_autofree char *text = dc_ex_manifests_make(files, &err);
    assert_non_null(text);
    assert_non_null(
        strstr(text, "# Left out of data: not known: the node agent is an older version"));
    assert_non_null(strstr(text, "compression: zstd\n"));
}
