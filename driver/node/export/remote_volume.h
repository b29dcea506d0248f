// SPDX-License-Identifier: Apache-2.0
/* node/export/remote_volume.h - the volume of a reader pod, as a channel for an export. */
#pragma once
#include "export/volume_call.h"
#include "proto/decant.pb-c.h"

struct dc_agent;
struct dc_job;
struct dc_remote_volume;

/*
 * Connects, and waits until the reader pod has opened the volume and listed its files.
 * `how` is one of the CONTENT_OPEN operations. Fails with DC_CANCELLED if the job is
 * cancelled.
 */
int dc_remote_volume_open(struct dc_agent *agent, struct dc_job *job,
                          const Decant__V1alpha1__RemoteSource *from,
                          Decant__V1alpha1__ContentOperation how, struct dc_remote_volume **ret,
                          struct dc_err *err);
/* Closes `*v`, if it is not NULL, and sets it to NULL. No call may be running. */
void dc_remote_volume_close_at(struct dc_remote_volume **v);

/* Returns NULL if `v` is NULL. */
struct dc_volume_channel *dc_remote_volume_get_channel(struct dc_remote_volume *v);
/* Returns an ID that changes whenever the volume may have been written. */
const char *dc_remote_volume_get_instance(const struct dc_remote_volume *v);

/* Like DC_VOLUME_CHECK, which asks the reader pod only once a second, but always asks. */
int dc_remote_volume_check(struct dc_remote_volume *v, struct dc_err *err);
/* Makes running and later calls fail with DC_CANCELLED. Thread-safe. */
void dc_remote_volume_stop(struct dc_remote_volume *v);
