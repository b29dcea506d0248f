// SPDX-License-Identifier: Apache-2.0
/*
 * copy/aws_settings.h - reads S3 credentials and endpoints as the AWS CLI does: from
 * environment variables, then from the profile in ~/.aws/credentials and ~/.aws/config. The
 * instance metadata service is not queried.
 *
 * See "Configuration and credential file settings" and "Environment variables" in the AWS CLI
 * user guide.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

/* AWS settings. Each string is owned, or NULL if unset. */
struct copy_aws {
    char *key_id, *secret, *token;
    char *region, *endpoint;
    char *process;     /* The credential_process setting. */
    char *role;        /* Set if the credentials come from a role or single sign-on. */
    char *services;    /* Name of the [services] section with the profile's endpoints. */
    char *no_endpoint; /* The ignore_configured_endpoint_urls setting. */
    bool has_profile;  /* The profile was found in one of the files. */
};

int copy_aws_read(struct copy_aws *ret, struct dc_err *err);
/* Fails with DC_NOT_FOUND if the environment selects a profile that does not exist. */
int copy_aws_check_profile(const struct copy_aws *aws, struct dc_err *err);
/*
 * Obtains missing keys from the AWS CLI or from credential_process, if the profile uses them.
 * On failure, *err explains why there are no keys.
 */
int copy_aws_run_credential_helper(struct copy_aws *aws, struct dc_err *err);
/* Wipes the keys and frees the settings. Accepts a zeroed struct. */
void copy_aws_done(struct copy_aws *aws);
