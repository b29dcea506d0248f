// SPDX-License-Identifier: Apache-2.0
/* observe/secrets_findings.h - what an entry remembers about the Secrets that it has read. */
#pragma once
#include "kube/object.h"
#include "plan/plan.h"
#include "runtime/names.h"
#include "shared/source_spec/credentials.h"

struct dc_secrets_findings {
    enum dc_secrets_state state : 8;
    bool of_volume;      /* The missing Secret is one that a PV's CSI driver needs. */
    bool of_credentials; /* The ServiceAccount could not obtain credentials. */
    unsigned tries;
    struct dc_credentials values;
    char volume[DC_UID_SIZE]; /* The UID of the PV whose Secrets are included, or "". */
    char *problem;            /* Describes what is missing. */
    uint64_t at_ms;
};

/* The state of polling for changed Secrets. See claims/sources/secret_changes.h. */
struct dc_secret_poll {
    /* A hash of the Secret versions that the last attempt used, or "". */
    char versions[DC_VERSIONS_SIZE];
    unsigned interval_ms;
    uint64_t due_ms;
};
