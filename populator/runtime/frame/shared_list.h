// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/frame/shared_list.h - one LIST request whose response goes to several receivers.
 * Private to runtime/.
 */
#pragma once
#include <sys/queue.h>

#include "kube/client.h"

/* Set `done` and `arg`, and zero the rest. It must not move while it waits. */
struct dc_list_receiver {
    dc_kube_done_fn *done;
    void *arg;
    struct dc_shared_list *list; /* NULL unless it waits. */
    TAILQ_ENTRY(dc_list_receiver) link;
};

/* Sends the request. `*in_flight` is higher by one until the request ends. */
int dc_shared_list_start(struct dc_kube *kube, const struct dc_kube_request *request,
                         unsigned *in_flight, struct dc_list_receiver *receiver,
                         struct dc_err *err);
/* Lets `receiver` wait for the same response as `other`, which must be waiting. */
void dc_shared_list_join(struct dc_list_receiver *receiver,
                         const struct dc_list_receiver *other);
/* Does nothing unless the receiver waits. The last one to leave cancels the request. */
void dc_shared_list_leave(struct dc_list_receiver *receiver);
