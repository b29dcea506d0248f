// SPDX-License-Identifier: Apache-2.0
/*
 * net/connection_checks.h - asks the controller whether NetworkPolicies allow a connection.
 *
 * An agent has no access to the Kubernetes API, and addresses pass from one pod to another
 * while a job runs. So the thread that is about to connect posts a question and waits. A
 * watcher, which serves a call from the controller, forwards it. There is one table of
 * questions for the process, and any thread may call these functions.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "net/cidr.h"
#include "net/service_name.h"

/* Longer URLs are truncated. */
#define DC_QUESTION_URL_SIZE 4096

struct dc_connection_question {
    char ns[DC_LABEL_LENGTH + 1];   /* The namespace for which the job runs. */
    char url[DC_QUESTION_URL_SIZE]; /* The job's URL if it is in an S3 bucket, or else "". */
    char address[DC_ADDRESS_TEXT];
    uint16_t port;
};

enum dc_connection_verdict {
    DC_CONNECTION_DENIED,
    DC_CONNECTION_UNDECIDED, /* Asking again later may give a verdict. */
    DC_CONNECTION_ALLOWED,
    /* Allowed, because no pod or Service has the address. This holds through an outage. */
    DC_CONNECTION_EXTERNAL,
};

/*
 * Blocks until the controller has answered, for at most a few seconds. Fails with
 * DC_NETWORK_DENIED, or with DC_REMOTE if there is no verdict.
 */
int dc_connection_check(const struct dc_connection_question *question, struct dc_err *err);

/* --- For watchers --- */

/* While there is no watcher, dc_connection_check() does not wait. */
void dc_connection_watch_begin(void);
void dc_connection_watch_end(void);

/*
 * Waits for the first open question whose number is above `*id`, and stores that number. Start
 * with 0. Returns false after `timeout_ms`.
 */
bool dc_connection_await_question(uint64_t *id, uint32_t timeout_ms,
                                  struct dc_connection_question *ret);
/* `message` explains why a connection is not allowed. An unknown `id` is ignored. */
void dc_connection_answer(uint64_t id, enum dc_connection_verdict verdict, const char *message);
