// SPDX-License-Identifier: Apache-2.0
/*
 * exports/destination.h - a VolumeExport with a destination: the agent stores the volume there, and nobody downloads it.
 *
 *     the Secret and ConfigMap of the destination are read -> its agent stores the volume -> status.push says that all is there
 *
 * spec.destination names bucket or registry as the spec of an Import does, with the same Secrets.
 */
#pragma once
#include "agents/source.h"
#include "exports/control.h"
#include "exports/stored_volumes.h"

/* What an agent is told. Borrows from destination and login, and stays where it is. */
struct dc_ex_push_message {
    struct dc_source_message to;
    Decant__V1alpha1__Push push;
};
void dc_ex_push_message(const json_t *destination, const struct dc_credentials *login,
                        const struct dc_plain_registries *plain,
                        struct dc_ex_push_message *ret);
/* The agent's answer: how far it is, that all is there, or that it has failed, for which it has a reason of sources. */
void dc_ex_note_push(struct dc_ex_memory *m, const Decant__V1alpha1__FillStatus *status);

const char *dc_ex_push_reason(const char *reason);

/* status.push; NULL: nothing is known yet. */
json_t *dc_ex_push_status(const struct dc_ex_observation *s, const struct dc_ex_memory *m);
/* The same of a WorkloadSnapshot, with each volume. */
json_t *dc_ex_workload_push_status(const struct dc_ex_state *all, unsigned n);
