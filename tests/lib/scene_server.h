// SPDX-License-Identifier: Apache-2.0
/*
 * lib/scene_server.h - runs a reconciler, and answers its requests from the objects of a scene.
 * These keys of the scene control the server:
 *
 *   read.pods=ERROR     every GET and LIST of this resource fails
 *   write.pods=ERROR    the same for writes and dry runs
 *   failingVerb=create  only requests with this verb fail
 *   errorBody=OBJECT    fields for the Status of each error
 *   once=true           the errors end after the first round of requests that has one
 *   paged=pods          a LIST of this resource has another page
 *   secondPage.pods=N   its items are on a second page, after a page of N empty objects
 *   meanwhile=CHANGES   changes to the scene while the first responses are on their way
 *   now=SECONDS         the Unix time
 *
 * ERROR is timeout, denied, invalid, missing, exists, conflict or expired.
 */
#pragma once
#include "lib/scene.h"
#include "web/metrics.h"

/* Puts the responses to the requests of s->out into the view. Writes change no object. */
void scene_answer_requests(struct scene *s);

/*
 * Reconciles the object until the outcome in s->out has no requests, or a write that would
 * succeed. Appends "retries" to the result if that does not happen.
 */
void scene_reconcile(struct scene *s, const struct dc_reconciler *r, const char *key);
/*
 * Like scene_reconcile(), but stores each new status and goes on, until one of these status
 * fields changes. `paths` ends with NULL.
 */
void scene_reconcile_until(struct scene *s, const struct dc_reconciler *r, const char *key,
                           const char *const *paths);

/* Returns a counter with one label, for a controller's context. */
struct dc_family *scene_get_counter(void);

/*
 * Appends "PATH=VALUE" for each of these status fields that s->out changes. `paths` ends with
 * NULL.
 */
void scene_add_status_changes(struct scene *s, const char *key, const char *const *paths);
/* Appends the successful writes of s->out as "VERB:NAME", its finalizer and its failure. */
void scene_add_writes(struct scene *s);
