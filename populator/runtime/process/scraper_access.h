// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/scraper_access.h - decides whether a client may read the named metrics.
 *
 * As in Kubernetes' own components, a TokenReview identifies the client, and a
 * SubjectAccessReview checks that it may get the non-resource URL /metrics. Any error denies
 * access.
 */
#pragma once
#include "base/text/buf.h"
#include "decant/err.h"
#include "kube/client.h"
#include "net/loop.h"

struct dc_scraper_access;

struct dc_scraper_access *dc_scraper_access_new(struct dc_loop *loop, struct dc_kube *kube);
/*
 * The `authorize` function of struct dc_web_tls, whose `arg` is a struct dc_scraper_access.
 * Call it from one thread, which is not the event loop's.
 */
int dc_authorize_scraper(void *arg, const char *token, const char *client, struct dc_buf *ret);

/*
 * After the event loop has ended, call the first function on its thread, then stop the server,
 * and then call the second. `a` may be NULL.
 */
void dc_scraper_access_cancel(struct dc_scraper_access *a);
void dc_scraper_access_free(struct dc_scraper_access *a);
