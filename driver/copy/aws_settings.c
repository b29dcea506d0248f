// SPDX-License-Identifier: Apache-2.0
/* copy/aws_settings.c - reads S3 credentials and endpoints as the AWS CLI does. */
#include "copy/aws_settings.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "base/system/credential_helper.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "copy/settings_file.h"
#include "decant/cleanup.h"

enum setting {
    KEY_ID,
    SECRET,
    TOKEN,
    REGION,
    ENDPOINT,
    PROCESS,
    ROLE,
    SSO,
    SSO_URL,
    SERVICES,
    NO_ENDPOINT,
    SETTINGS
};

static const struct {
    const char *variables[2]; /* The first one that is set wins. */
    const char *in_file;
} names[SETTINGS] = {
    [KEY_ID] = {{"AWS_ACCESS_KEY_ID"}, "aws_access_key_id"},
    [SECRET] = {{"AWS_SECRET_ACCESS_KEY"}, "aws_secret_access_key"},
    [TOKEN] = {{"AWS_SESSION_TOKEN"}, "aws_session_token"},
    [REGION] = {{"AWS_REGION", "AWS_DEFAULT_REGION"}, "region"},
    [ENDPOINT] = {{"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"}, "endpoint_url"},
    [PROCESS] = {{NULL}, "credential_process"},
    [ROLE] = {{"AWS_ROLE_ARN"}, "role_arn"},
    [SSO] = {{NULL}, "sso_session"},
    [SSO_URL] = {{NULL}, "sso_start_url"},
    [SERVICES] = {{NULL}, "services"},
    [NO_ENDPOINT] = {{"AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"},
                     "ignore_configured_endpoint_urls"},
};

static char **get_setting_field(struct copy_aws *aws, enum setting i)
{
    char **const places[SETTINGS] = {[KEY_ID] = &aws->key_id,
                                     [SECRET] = &aws->secret,
                                     [TOKEN] = &aws->token,
                                     [REGION] = &aws->region,
                                     [ENDPOINT] = &aws->endpoint,
                                     [PROCESS] = &aws->process,
                                     [ROLE] = &aws->role,
                                     [SSO] = &aws->role,
                                     [SSO_URL] = &aws->role,
                                     [SERVICES] = &aws->services,
                                     [NO_ENDPOINT] = &aws->no_endpoint};

    return places[i];
}

static const char *get_profile_variable(void)
{
    return copy_getenv("AWS_PROFILE") ? "AWS_PROFILE" : "AWS_DEFAULT_PROFILE";
}

static void set_if_unset(struct copy_aws *aws, enum setting i, const char *value)
{
    char **place = get_setting_field(aws, i);

    if (!value || !value[0] || *place)
        return;
    *place = dc_xstrdup(value);
    dc_pasted_trim(*place);
}

/*
 * Matches the selected profile's section: [NAME] in the credentials file, [profile NAME] in the
 * config file.
 */
static bool is_of_profile(const struct ini_entry *e)
{
    const char *profile = copy_getenv(get_profile_variable());

    profile = profile ? profile : "default";
    return strcmp(e->section, profile) == 0 || ini_section_is(e, "profile", profile);
}

static bool is_endpoint_of_s3(const struct ini_entry *e)
{
    return strcasecmp(e->parent, "s3") == 0 &&
           strcasecmp(e->name, names[ENDPOINT].in_file) == 0;
}

static int read_profile(struct copy_aws *aws, const struct ini_file *file, struct dc_err *err)
{
    /* Never mix credentials from two places. */
    const unsigned first = aws->key_id ? REGION : KEY_ID;
    const char *nested = NULL; /* CLI plugins nest the endpoint under "s3 =". */

    for (size_t n = 0; n < file->n; n++) {
        const struct ini_entry *e = &file->entries[n];

        if (!is_of_profile(e))
            continue;
        if (ini_check(e, err) != 0)
            return -1;
        aws->has_profile = true;
        nested = is_endpoint_of_s3(e) ? e->value : nested;
        for (unsigned i = first; i < SETTINGS && !e->parent[0]; i++)
            if (strcasecmp(e->name, names[i].in_file) == 0)
                set_if_unset(aws, (enum setting)i, e->value);
    }
    set_if_unset(aws, ENDPOINT, nested);
    return 0;
}

static const char *get_variable(enum setting i)
{
    const char *first = copy_getenv(names[i].variables[0]);

    return first ? first : copy_getenv(names[i].variables[1]);
}

/*
 * Reads the endpoint from the [services] section, which overrides the profile but not the
 * environment.
 */
static int read_services_section(struct copy_aws *aws, const struct ini_file *file,
                                 struct dc_err *err)
{
    bool exists = false;

    if (!aws->services || get_variable(ENDPOINT))
        return 0;
    for (size_t n = 0; n < file->n; n++) {
        const struct ini_entry *e = &file->entries[n];

        if (!ini_section_is(e, "services", aws->services))
            continue;
        if (ini_check(e, err) != 0)
            return -1;
        if (!e->parent[0] && e->value[0])
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "line %zu belongs to no service; indent it below \"s3 =\"", e->line);
        exists = true;
        if (is_endpoint_of_s3(e)) {
            free(dc_steal(aws->endpoint));
            set_if_unset(aws, ENDPOINT, e->value);
            return 0;
        }
    }
    return exists ? 0
                  : dc_fail(
                        err, DC_BAD_INPUT, 0,
                        "the profile references the section [services %.80s], which is missing",
                        aws->services);
}

static int read_file(struct copy_aws *aws, const char *variable, const char *name,
                     struct dc_err *err)
{
    const char *path = copy_getenv(variable), *home = copy_getenv("HOME");
    DC_AUTO(ini_done) struct ini_file file = {0};
    dc_autofree char *in_home = NULL;

    if (home && (!path || dc_starts_with(path, "~/")))
        path = in_home = path ? dc_xasprintf("%s%s", home, path + 1)
                              : dc_xasprintf("%s/.aws/%s", home, name);
    if (!path)
        return 0;
    if (ini_read(path, &file, err) != 0)
        return -1;
    if (read_profile(aws, &file, err) != 0 ||
        (strcmp(name, "config") == 0 && read_services_section(aws, &file, err) != 0))
        return dc_wrap(err, "%s", path);
    return 0;
}

int copy_aws_check_profile(const struct copy_aws *aws, struct dc_err *err)
{
    const char *profile = copy_getenv(get_profile_variable());

    if (!profile || aws->has_profile)
        return 0;
    return dc_fail(
        err, DC_NOT_FOUND, 0,
        "the profile \"%.80s\" (%s) is neither in ~/.aws/credentials nor in ~/.aws/config",
        profile, get_profile_variable());
}

int copy_aws_read(struct copy_aws *ret, struct dc_err *err)
{
    DC_AUTO(copy_aws_done) struct copy_aws aws = {0};

    for (unsigned i = 0; i < SETTINGS; i++)
        set_if_unset(&aws, (enum setting)i, get_variable((enum setting)i));
    if (read_file(&aws, "AWS_SHARED_CREDENTIALS_FILE", "credentials", err) != 0 ||
        read_file(&aws, "AWS_CONFIG_FILE", "config", err) != 0)
        return -1;
    if (aws.no_endpoint && strcasecmp(aws.no_endpoint, "true") == 0)
        free(dc_steal(aws.endpoint));
    if (!aws.key_id != !aws.secret)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s is set, but %s is not; set both, or neither for public objects",
                       aws.key_id ? "AWS_ACCESS_KEY_ID" : "AWS_SECRET_ACCESS_KEY",
                       aws.key_id ? "AWS_SECRET_ACCESS_KEY" : "AWS_ACCESS_KEY_ID");
    *ret = aws;
    aws = (struct copy_aws){0};
    return 0;
}

/*
 * Runs a program and parses its credentials. See "Sourcing credentials with an external
 * process" in the AWS CLI user guide.
 */
static int read_keys_from_program(struct copy_aws *aws, const struct dc_child *program,
                                  struct dc_err *err)
{
    DC_AUTO(dc_child_output_done) struct dc_buf out = {0};
    dc_autojson json_t *answer = NULL;
    struct dc_err ignored = {0}; /* The parser's message might quote part of the keys. */

    if (dc_child_run(program, &out, err) != 0)
        return -1;
    (void)dc_json_parse(out.data ? out.data : "", out.len, &answer, &ignored);
    const char *id = dc_json_str(answer, "AccessKeyId");
    const char *secret = dc_json_str(answer, "SecretAccessKey");
    const char *token = dc_json_text_or_empty(answer, "SessionToken");
    if (dc_json_int(answer, "Version") != 1 || !id || !secret)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "expected JSON with Version 1, AccessKeyId and SecretAccessKey");
    dc_secret_free(&aws->token);
    set_if_unset(aws, TOKEN, token);
    set_if_unset(aws, SECRET, secret);
    set_if_unset(aws, KEY_ID, id);
    return 0;
}

int copy_aws_run_credential_helper(struct copy_aws *aws, struct dc_err *err)
{
    const char *profile = copy_getenv(get_profile_variable());
    char *const shell[] = {(char[]){"/bin/sh"}, (char[]){"-c"}, aws->process, NULL};
    char *const cli[] = {
        (char[]){"aws"},      (char[]){"configure"}, (char[]){"export-credentials"},
        (char[]){"--format"}, (char[]){"process"},   NULL};

    /* Give the program an empty stdin, because ours may carry the disk image. */
    if (aws->role &&
        read_keys_from_program(aws, &(struct dc_child){.args = cli, .input = ""}, err) != 0)
        return dc_wrap(err, "roles and single sign-on need \"aws configure "
                            "export-credentials\" of the AWS CLI 2");
    if (!aws->role && aws->process &&
        read_keys_from_program(aws, &(struct dc_child){.args = shell, .input = ""}, err) != 0)
        return dc_wrap(err, "credential_process of the profile");
    if (aws->key_id || !profile)
        return 0;
    return dc_fail(err, DC_NOT_FOUND, 0, "the profile \"%.80s\" (%s) has none", profile,
                   get_profile_variable());
}

void copy_aws_done(struct copy_aws *aws)
{
    dc_secret_free(&aws->key_id);
    dc_secret_free(&aws->secret);
    dc_secret_free(&aws->token);
    free(aws->region);
    free(aws->endpoint);
    free(aws->process);
    free(aws->role);
    free(aws->services);
    free(aws->no_endpoint);
    *aws = (struct copy_aws){0};
}
