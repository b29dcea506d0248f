// SPDX-License-Identifier: Apache-2.0
/* shared/agent_client/remote_source.c - issues client certificates, and builds RemoteSource. */
#include "shared/agent_client/remote_source.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/text_list.h"
#include "decant/cleanup.h"
#include "runtime/certs/cert_secrets.h"
#include "runtime/certs/certs.h"

int dc_copy_certificate_issue(const struct dc_view *view, const json_t *ca_secret,
                              const char *id, int64_t generation, uint64_t life_s,
                              struct dc_copy_certificate **ret, struct dc_err *err)
{
    DC_AUTO(dc_rotation_done) struct dc_rotation ca = {0};
    DC_AUTO(dc_key_pair_done) struct dc_key_pair pair = {0};
    char name[128];
    const struct dc_leaf_spec leaf = {.name = name, .life_s = life_s};
    struct dc_err ignored = {0};

    /* The server accepts no other name. */
    (void)snprintf(name, sizeof name, "decant-copy-%s-%" PRId64, id, generation);
    if (ca_secret)
        dc_secret_read_ca(&ca, ca_secret);
    if (!ca.ca.now.crt || !ca.ca.now.key ||
        dc_ca_issue(&ca.ca.now, &leaf, view->wall_ms / 1000, &pair, &ignored) != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "cannot issue a certificate for a copy from one node to another: "
                       "Secret " DC_CA_SECRET
                       " has no valid CA certificate and key in tls.crt and tls.key");
    dc_autofree char *bundle = dc_rotation_bundle(&ca);

    if (!bundle)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the CA certificates in Secret " DC_CA_SECRET " are too large");
    struct dc_copy_certificate *made = dc_xmalloc(sizeof *made);

    *made = (struct dc_copy_certificate){.pair = pair, .ca = dc_steal(bundle)};
    pair = (struct dc_key_pair){0};
    *ret = made;
    return 0;
}

void dc_copy_certificate_free(struct dc_copy_certificate *certificate)
{
    if (!certificate)
        return;
    dc_key_pair_done(&certificate->pair);
    free(certificate->ca);
    free(certificate);
}

static bool is_text(const json_t *value, const char *text)
{
    return json_is_string(value) && strcmp(json_string_value(value), text) == 0;
}

static bool is_never_written(const json_t *volume)
{
    return dc_json_strings_contain(dc_json_at(volume, "spec.mountOptions"), "ro") ||
           is_text(json_array_get(dc_json_at(volume, "spec.accessModes"), 0), "ReadOnlyMany");
}

void dc_describe_reader_source(const struct dc_reader_report *reader, const json_t *volume,
                               const struct dc_copy_certificate *certificate,
                               struct dc_reader_source *ret)
{
    Decant__V1alpha1__RemoteSource *remote = &ret->remote;

    decant__v1alpha1__remote_source__init(remote);
    dc_format_agent_address(&reader->endpoint, ret->address);
    remote->reader_endpoint = ret->address;
    remote->name = (char *)(uintptr_t)reader->peer_name;
    remote->ca = certificate->ca;
    remote->certificate = certificate->pair.crt;
    remote->private_key = certificate->pair.key;
    remote->mode = dc_json_text_is(volume, "spec.volumeMode", "Block")
                       ? DECANT__V1ALPHA1__VOLUME_MODE__BLOCK
                       : DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
    remote->is_never_written = is_never_written(volume);
}
