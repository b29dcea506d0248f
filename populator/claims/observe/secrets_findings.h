// SPDX-License-Identifier: Apache-2.0
/* observe/secrets_findings.h - what an entry remembers about the Secrets that it has read. */
#pragma once
#include "agents/credentials.h"
#include "kube/object.h"
#include "plan/plan.h"
#include "runtime/names.h"

struct dc_secrets_findings {
    enum dc_secrets_state state;
    struct dc_credentials have;
    char volume[DC_UID_SIZE]; /* whose secrets are in it; "": the source's alone */
    char *problem;            /* a text */
    bool of_volume;           /* MISSING: the driver of a volume needs it */
    bool of_login;            /* MISSING: a ServiceAccount has got no login */
    unsigned tries;
    uint64_t at_ms;
};

/* See claims/secret_changes.h. */
struct dc_secret_poll {
    char versions[DC_VERSIONS_SIZE]; /* that the last attempt used; "": not known */
    unsigned interval_ms;
    uint64_t due_ms;
};
