// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/remote_source.h - what an agent or worker needs to read a volume that
 * another pod serves.
 */
#pragma once
#include "runtime/certs/ca.h"
#include "shared/agent_client/agent_calls.h"
#include "shared/reader_pod/reader_request.h"

/* A client certificate that is valid for one generation of one transfer. */
struct dc_copy_certificate {
    struct dc_key_pair pair;
    char *ca; /* The PEM bundle that verifies the server. */
};

/*
 * Issues the certificate from `ca_secret`, the Secret DC_CA_SECRET, which may be NULL. Fails
 * with DC_BAD_INPUT if the CA cannot sign.
 */
int dc_copy_certificate_issue(const struct dc_view *view, const json_t *ca_secret,
                              const char *id, int64_t generation, uint64_t life_s,
                              struct dc_copy_certificate **ret, struct dc_err *err);
/* `certificate` may be NULL. */
void dc_copy_certificate_free(struct dc_copy_certificate *certificate);

/* The message points into the struct, which must not be moved. */
struct dc_reader_source {
    Decant__V1alpha1__RemoteSource remote;
    char address[DC_AGENT_TARGET_SIZE];
};
/* Describes a READY reader pod that mounts this PV. The result borrows the arguments. */
void dc_describe_reader_source(const struct dc_reader_report *reader, const json_t *volume,
                               const struct dc_copy_certificate *certificate,
                               struct dc_reader_source *ret);
