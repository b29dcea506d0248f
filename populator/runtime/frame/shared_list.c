// SPDX-License-Identifier: Apache-2.0
/* runtime/frame/shared_list.c - a request that lives for as long as any of its receivers. */
#include "runtime/frame/shared_list.h"

#include <stdlib.h>

#include "base/system/required_memory.h"
#include "decant/cleanup.h"

struct dc_shared_list {
    struct dc_kube_call *call; /* NULL while the response is being delivered. */
    unsigned *in_flight;
    TAILQ_HEAD(, dc_list_receiver) receivers;
};

static void deliver_response(void *arg, const struct dc_kube_reply *reply)
{
    dc_autofree struct dc_shared_list *list = arg;
    struct dc_list_receiver *receiver;

    list->call = NULL;
    (*list->in_flight)--;
    while ((receiver = TAILQ_FIRST(&list->receivers))) {
        TAILQ_REMOVE(&list->receivers, receiver, link);
        receiver->list = NULL;
        receiver->done(receiver->arg, reply);
    }
}

static void add_receiver(struct dc_shared_list *list, struct dc_list_receiver *receiver)
{
    receiver->list = list;
    TAILQ_INSERT_TAIL(&list->receivers, receiver, link);
}

int dc_shared_list_start(struct dc_kube *kube, const struct dc_kube_request *request,
                         unsigned *in_flight, struct dc_list_receiver *receiver,
                         struct dc_err *err)
{
    dc_autofree struct dc_shared_list *list = dc_xcalloc(1, sizeof *list);

    if (dc_kube_start(kube, request, deliver_response, list, &list->call, err) != 0)
        return -1;
    list->in_flight = in_flight;
    (*in_flight)++;
    TAILQ_INIT(&list->receivers);
    add_receiver(dc_steal(list), receiver);
    return 0;
}

void dc_shared_list_join(struct dc_list_receiver *receiver,
                         const struct dc_list_receiver *other)
{
    add_receiver(other->list, receiver);
}

void dc_shared_list_leave(struct dc_list_receiver *receiver)
{
    struct dc_shared_list *list = dc_steal(receiver->list);

    if (!list)
        return;
    TAILQ_REMOVE(&list->receivers, receiver, link);
    if (!list->call || !TAILQ_EMPTY(&list->receivers))
        return;
    (*list->in_flight)--;
    dc_kube_cancel(list->call);
    free(list);
}
