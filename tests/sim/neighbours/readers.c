// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/readers.c - follows the rules of RemoteSource in proto/decant.proto. */
#include "sim/neighbours/readers.h"

#include <string.h>

#include "base/err.h"
#include "base/text/text.h"
#include "proto/health.pb-c.h"
#include "sim/neighbours/neighbours.h"

static struct {
    json_t *obstacles;     /* Maps a namespace to its enum sim_reader_obstacle. */
    json_t *private_files; /* Its keys are the handles of volumes. */
} world;

void sim_reset_readers(void)
{
    world.obstacles = sim_keep(json_object());
    world.private_files = sim_keep(json_object());
}

void sim_obstruct_readers(const char *ns, enum sim_reader_obstacle obstacle)
{
    assert_true(dc_json_put(world.obstacles, ns, json_integer(obstacle)));
    sim_wake(&sim_kubelet, SIM_SECOND);
}

static enum sim_reader_obstacle get_obstacle(const char *ns)
{
    return (enum sim_reader_obstacle)json_integer_value(json_object_get(world.obstacles, ns));
}

enum sim_reader_obstacle sim_get_reader_obstacle(const json_t *pod)
{
    return sim_is_reader(pod) ? get_obstacle(sim_namespace(pod)) : SIM_READERS_RUN;
}

void sim_add_private_file(const json_t *claim)
{
    assert_true(dc_json_put(world.private_files, sim_get_handle(claim), json_true()));
}

static bool has_argument(const json_t *pod, const char *argument)
{
    const json_t *container = json_array_get(dc_json_at(pod, "spec.containers"), 0);

    return sim_contains(json_object_get(container, "args"), argument) ||
           sim_contains(json_object_get(container, "command"), argument);
}

bool sim_is_reader(const json_t *pod)
{
    return has_argument(pod, "--reader");
}

bool sim_refuse_reader(const struct sim_request *request, struct sim_reply *ret)
{
    if (request->verb != DC_KUBE_CREATE || request->kind != DC_KUBE_POD ||
        !sim_is_reader(request->body) || get_obstacle(request->ns) != SIM_READERS_REFUSED)
        return false;
    *ret = sim_refusal(403, "Forbidden",
                       "pods \"%s\" is forbidden: violates PodSecurity \"restricted:latest\": "
                       "runAsUser=0 (pod must not set runAsUser=0)",
                       sim_name(request->body));
    return true;
}

const char *sim_get_read_volume(const json_t *reader)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(reader, "spec.volumes"), i, volume) {
        const char *claim = dc_json_str(volume, "persistentVolumeClaim.claimName");

        if (claim)
            return sim_get_handle(sim_get(DC_KUBE_PVC, sim_namespace(reader), claim));
    }
    return NULL;
}

const json_t *sim_find_reader(const char *ns)
{
    sim_each (pod, DC_KUBE_POD, ns)
        if (sim_is_reader(pod) && sim_get_read_volume(pod))
            return pod;
    return NULL;
}

const json_t *sim_reach_reader(const char *address, const char *name)
{
    if (!dc_starts_with(name, "decant-reader-"))
        return NULL;
    sim_each (pod, DC_KUBE_POD, NULL)
        if (strcmp(sim_name(pod), name) == 0 && sim_is_reader(pod) &&
            dc_json_text_is(pod, "status.podIP", address) &&
            dc_json_has_condition(pod, "Ready") &&
            sim_get_reader_obstacle(pod) != SIM_READERS_UNREACHABLE)
            return pod;
    return NULL;
}

const ProtobufCMessage *sim_serve_reader(const char *method)
{
    static Grpc__Health__V1__HealthCheckResponse reply =
        GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__INIT;

    sim_require(strcmp(method, "Check") == 0, "%s is sent to a reader pod", method);
    reply.status = GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING;
    return &reply.base;
}

void sim_set_reader_lost(struct dc_err *err)
{
    (void)dc_with_problem(err, READER_UNREACHABLE,
                          dc_fail(err, DC_REMOTE, 0, "the reader pod does not respond"));
}

const json_t *sim_connect_to_reader(const Decant__V1alpha1__RemoteSource *remote,
                                    const char *id, struct dc_err *err)
{
    const char *target = remote->reader_endpoint;
    const json_t *pod =
        sim_reach_reader(sim_text("%.*s", (int)strcspn(target, ":"), target), remote->name);

    sim_require(!remote->endpoint[0] && remote->ca[0] && remote->certificate[0] &&
                    remote->private_key[0],
                "the RemoteSource of a reader pod is invalid");
    if (!pod || sim_get_reader_obstacle(pod) == SIM_READERS_DENY_WORKERS) {
        sim_set_reader_lost(err);
        return NULL;
    }
    const char *handle = sim_get_read_volume(pod);

    sim_require(handle && has_argument(pod, sim_text("--fill=%s", id)),
                "pod %s does not serve transfer %s", sim_name(pod), id);
    if (json_object_get(world.private_files, handle) &&
        dc_json_int(pod, "spec.securityContext.runAsUser") != 0) {
        (void)dc_with_problem(err, READER_DENIED,
                              dc_fail(err, DC_DENIED, 0, "open secret: Permission denied"));
        return NULL;
    }
    return pod;
}
