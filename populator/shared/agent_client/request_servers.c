// SPDX-License-Identifier: Apache-2.0
/* shared/agent_client/request_servers.c - walks a request by its protobuf descriptors. */
#include "shared/agent_client/request_servers.h"

#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "proto/decant.pb-c.h"
#include "rpc/msg.h"

struct server {
    bool is_registry;
    char *policy_namespace;
    Decant__V1alpha1__ClusterPolicy **cluster_policy;
};

typedef bool server_visitor(const struct server *server, const void *arg);

static void *get_field(const ProtobufCMessage *msg, unsigned offset)
{
    return (char *)(uintptr_t)msg + offset;
}

/* Returns how many messages the field has, and sets *ret to the first. */
static size_t get_messages(const ProtobufCMessage *msg, const ProtobufCFieldDescriptor *f,
                           void ***ret)
{
    *ret = get_field(msg, f->offset);
    if (f->type != PROTOBUF_C_TYPE_MESSAGE)
        return 0;
    if (f->label == PROTOBUF_C_LABEL_REPEATED) {
        *ret = **ret;
        return *(size_t *)get_field(msg, f->quantifier_offset);
    }
    if ((f->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) &&
        *(uint32_t *)get_field(msg, f->quantifier_offset) != f->id)
        return 0;
    return **ret != NULL;
}

/* Visits every server, and returns whether `visit` has returned true for any. */
static bool visit_servers(const ProtobufCMessage *msg, server_visitor *visit, const void *arg)
{
    bool any = false;

    if (msg->descriptor == &decant__v1alpha1__http_source__descriptor) {
        Decant__V1alpha1__HttpSource *http = get_field(msg, 0);

        return visit(&(struct server){false, http->policy_namespace, &http->cluster_policy},
                     arg);
    }
    if (msg->descriptor == &decant__v1alpha1__registry_source__descriptor) {
        Decant__V1alpha1__RegistrySource *image = get_field(msg, 0);

        return visit(&(struct server){true, image->policy_namespace, &image->cluster_policy},
                     arg);
    }
    for (unsigned i = 0; i < msg->descriptor->n_fields; i++) {
        void **values;
        const size_t n = get_messages(msg, &msg->descriptor->fields[i], &values);

        for (size_t k = 0; k < n; k++)
            any |= visit_servers(values[k], visit, arg);
    }
    return any;
}

static bool has_namespace(const struct server *server, const void *arg)
{
    (void)arg;
    return server->policy_namespace[0];
}

bool dc_has_policy_namespace(const ProtobufCMessage *request)
{
    return visit_servers(request, has_namespace, NULL);
}

static bool clear_namespace(const struct server *server, const void *arg)
{
    if (has_namespace(server, arg)) /* The empty default is a constant. */
        server->policy_namespace[0] = '\0';
    return true;
}

void dc_clear_policy_namespaces(ProtobufCMessage *request)
{
    (void)visit_servers(request, clear_namespace, NULL);
}

static bool has_policy(const struct server *server, const void *arg)
{
    (void)arg;
    return *server->cluster_policy;
}

bool dc_has_cluster_policy(const ProtobufCMessage *request)
{
    return visit_servers(request, has_policy, NULL);
}

static bool set_policy(const struct server *server, const void *policy)
{
    *server->cluster_policy = dc_xcheck(dc_msg_copy(policy));
    return true;
}

void dc_add_cluster_policy(ProtobufCMessage *request, const struct dc_bundle_policy *policy)
{
    Decant__V1alpha1__ClusterPolicy msg = DECANT__V1ALPHA1__CLUSTER_POLICY__INIT;

    msg.deny = (char **)(uintptr_t)policy->deny.item;
    msg.n_deny = policy->deny.n;
    msg.allow = (char **)(uintptr_t)policy->allow.item;
    msg.n_allow = policy->allow.n;
    msg.http_proxy = (char *)(uintptr_t)dc_text(policy->http_proxy);
    msg.https_proxy = (char *)(uintptr_t)dc_text(policy->https_proxy);
    msg.no_proxy = (char *)(uintptr_t)dc_text(policy->no_proxy);
    if (protobuf_c_message_get_packed_size(&msg.base) > 0)
        (void)visit_servers(request, set_policy, &msg);
}

static bool is_registry(const struct server *server, const void *arg)
{
    (void)arg;
    return server->is_registry;
}

bool dc_has_registry(const ProtobufCMessage *request)
{
    return visit_servers(request, is_registry, NULL);
}
