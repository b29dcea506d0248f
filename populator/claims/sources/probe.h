// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/probe.h - queues probes, in which an agent reads a source's header, and turns
 * their results into an Import's status.
 *
 * Concurrent probes are limited, and are shared fairly among namespaces. An unresponsive server
 * blocks a probe until its timeout, and with it one of the agent's gRPC streams.
 */
#pragma once
#include "claims/context.h"

/* The limit on concurrent probes for PVCs: half of the streams of a gRPC connection. */
#define DC_PROBES_MAX 64
/* A separate limit for Imports without a PVC, so that they never delay PVCs. */
#define DC_IMPORT_PROBES_MAX 16

void dc_probes_init(struct dc_probes *p, unsigned max);
/* Returns true if the entry has a probe slot. Otherwise the entry is queued. */
bool dc_probes_acquire_slot(struct dc_probes *p, struct dc_entry *e);
/*
 * Returns the timeout in milliseconds for an entry that has a probe slot. The agent detects
 * unresponsive servers, so this is only an upper bound. At most half of the slots get the long
 * timeout, so that slow servers cannot block other sources.
 */
uint32_t dc_probes_choose_deadline(const struct dc_probes *p, struct dc_entry *e);
/* If the probe has timed out, replaces gRPC's error message with one for users. */
void dc_probe_explain_deadline(const struct dc_entry *e, struct dc_err *err);
/* Releases the entry's probe slot, or removes the entry from the queue. */
void dc_probes_release_slot(struct dc_probes *p, struct dc_entry *e);
/*
 * Gives a free slot to a queued entry, which the caller must wake. Returns NULL if none can
 * start.
 */
struct dc_entry *dc_probes_next(struct dc_probes *p);

/*
 * Parses FillStatus.labels, which reports the labels of an image that was not probed. Returns
 * NULL if it is empty.
 */
json_t *dc_probe_parse_labels(const char *lines);
/* Stores the response to ProbeSource. */
void dc_probe_store_response(struct dc_probe_findings *p, const struct dc_agent_answer *answer,
                             uint64_t now_ms);
/*
 * Stores the response to FindBackup. Every error is retried, because the bucket, credentials or
 * key may be fixed.
 */
void dc_probe_store_backup(struct dc_probe_findings *p, const struct dc_agent_answer *answer,
                           bool is_listing, uint64_t now_ms);

#define DC_PROBE_ETAG_SIZE 256
/*
 * Returns the version of the source that the fill must find, or "" for any. `restarts` is how
 * often the PVC has started over. The result may point into `etag`.
 */
const char *dc_probe_choose_validator(const struct dc_probe_findings *p, const json_t *spec,
                                      unsigned restarts, char etag[DC_PROBE_ETAG_SIZE]);

/*
 * Whether the object is an Import that can be probed, and has no final result for its current
 * spec.
 */
bool dc_import_needs_probe(const json_t *import);
/* Whether the Import's status reports a permanent error for its current spec. */
bool dc_import_is_refused(const json_t *import);
/*
 * Builds an Import's status. Returns a new reference, or NULL if the probe's text is not valid
 * UTF-8. After a temporary error, earlier results are kept.
 */
json_t *dc_import_make_status(const json_t *import, const struct dc_probe_findings *probe,
                              const char *now);
