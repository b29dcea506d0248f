// SPDX-License-Identifier: Apache-2.0
/*
 * copy/aws_settings.h - keys and addresses for S3 as its tools have them: variables of the environment, then
 * the profile in ~/.aws/credentials and ~/.aws/config. Sources: "Configuration and credential file settings" and
 * "Environment variables" in the AWS CLI's user guide. No server is asked for credentials.
 */
#pragma once
#include "decant/err.h"

/* All malloc'ed; NULL: not set. */
struct copy_aws {
    char *key_id, *secret, *token;
    char *region, *endpoint;
};

int copy_aws_read(struct copy_aws *ret, struct dc_err *err);
void copy_aws_done(struct copy_aws *aws); /* a zeroed one is allowed; wipes the keys */
