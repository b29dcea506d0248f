// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/readers.h - simulates decant-node --reader, and the conditions that keep a
 * reader pod from running. The kubelet and the agents use it.
 */
#pragma once
#include "proto/decant.pb-c.h"
#include "sim/sim.h"

enum sim_reader_obstacle {
    SIM_READERS_RUN,
    SIM_READERS_REFUSED,     /* Pod Security rejects the pod, also as a dry run. */
    SIM_READERS_LACK_IMAGE,  /* The kubelet cannot pull the image. */
    SIM_READERS_UNREACHABLE, /* A NetworkPolicy denies all connections. */
    /* A NetworkPolicy admits the controller, but not worker pods. */
    SIM_READERS_DENY_WORKERS,
};
/* Applies to the namespace's reader pods until it is called again, or the run ends. */
void sim_obstruct_readers(const char *ns, enum sim_reader_obstacle obstacle);
enum sim_reader_obstacle sim_get_reader_obstacle(const json_t *pod);
/* Gives the PVC a file that only root can read. */
void sim_add_private_file(const json_t *claim);

bool sim_is_reader(const json_t *pod);
/* Returns any reader pod of the namespace that mounts a PVC, or NULL. */
const json_t *sim_find_reader(const char *ns);
/* Returns the handle of the volume that a reader pod mounts, or NULL for a trial. */
const char *sim_get_read_volume(const json_t *reader);

/*
 * Returns the pod from which a worker reads the transfer `id`. Returns NULL, and sets `err` as
 * a worker would, if that pod cannot be reached or cannot read its volume.
 */
const json_t *sim_connect_to_reader(const Decant__V1alpha1__RemoteSource *remote,
                                    const char *id, struct dc_err *err);
/* Sets `err` as a worker does when it loses its reader pod. */
void sim_set_reader_lost(struct dc_err *err);

/* --- For the kubelet and the agents --- */

void sim_reset_readers(void);
bool sim_refuse_reader(const struct sim_request *request, struct sim_reply *ret);
/* Returns the running reader pod with this address and certificate name, or NULL. */
const json_t *sim_reach_reader(const char *address, const char *name);
/* Returns the response to a call of the controller, which may only check the pod's health. */
const ProtobufCMessage *sim_serve_reader(const char *method);
