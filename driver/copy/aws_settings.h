// SPDX-License-Identifier: Apache-2.0
/*
 * copy/aws_settings.h - keys and addresses for S3 as its tools have them: variables of the environment, then
 * the profile in ~/.aws/credentials and ~/.aws/config. Sources: "Configuration and credential file settings" and
 * "Environment variables" in the AWS CLI's user guide. No metadata service is asked for credentials.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

/* All malloc'ed; NULL: not set. */
struct copy_aws {
    char *key_id, *secret, *token;
    char *region, *endpoint;
    char *process;     /* credential_process */
    char *role;        /* what shows that keys come from a role or from single sign-on */
    char *services;    /* the section that has the endpoints of the profile */
    char *no_endpoint; /* ignore_configured_endpoint_urls */
    bool has_profile;  /* a file has it */
};

int copy_aws_read(struct copy_aws *ret, struct dc_err *err);
/* DC_NOT_FOUND: a variable names a profile that no file has. */
int copy_aws_check_profile(const struct copy_aws *aws, struct dc_err *err);
/* It has no keys: get them from the program that the profile needs, if it needs one. -1: why it still has none. */
int copy_aws_ask_program(struct copy_aws *aws, struct dc_err *err);
void copy_aws_done(struct copy_aws *aws); /* a zeroed one is allowed; wipes the keys */
