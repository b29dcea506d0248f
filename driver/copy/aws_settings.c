// SPDX-License-Identifier: Apache-2.0
/* copy/aws_settings.c - keys and addresses for S3 as its tools have them. */
#include "copy/aws_settings.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/child.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "decant/cleanup.h"

enum setting { KEY_ID, SECRET, TOKEN, REGION, ENDPOINT, PROCESS, ROLE, SSO, SSO_URL, SETTINGS };

static const struct {
    const char *variables[2]; /* the first that is set counts */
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
};

static char **place_of(struct copy_aws *aws, enum setting i)
{
    char **const places[SETTINGS] = {
        [KEY_ID] = &aws->key_id, [SECRET] = &aws->secret,     [TOKEN] = &aws->token,
        [REGION] = &aws->region, [ENDPOINT] = &aws->endpoint, [PROCESS] = &aws->process,
        [ROLE] = &aws->role,     [SSO] = &aws->role,          [SSO_URL] = &aws->role};

    return places[i];
}

static const char *variable(const char *name)
{
    const char *value = name ? getenv(name) : NULL;

    return value && value[0] ? value : NULL;
}

static int set(struct copy_aws *aws, enum setting i, const char *value, struct dc_err *err)
{
    char **place = place_of(aws, i);

    if (!value || *place)
        return 0;
    *place = strdup(value);
    if (!*place)
        return dc_fail(err, DC_NO_MEMORY, 0, "settings for S3");
    dc_pasted_trim(*place);
    return 0;
}

static char *trim(char *text)
{
    static const char blank[] = " \t\r\n";

    text += strspn(text, blank);
    for (size_t len = strlen(text); len > 0 && strchr(blank, text[len - 1]); len--)
        text[len - 1] = '\0';
    return text;
}

/* "[default]", "[NAME]" in one file and "[profile NAME]" in the other. */
static bool is_profile(char *line, const char *profile)
{
    char *end = strchr(line, ']');

    if (end)
        *end = '\0';
    char *name = trim(line + 1);
    if (strncmp(name, "profile ", 8) == 0)
        name = trim(name + 8);
    return strcmp(name, profile) == 0;
}

/* One line of the profile: "name = value". keys: those of the file count too. */
static int take_line(struct copy_aws *aws, char *line, bool keys, struct dc_err *err)
{
    char *value = strchr(line, '=');

    if (!value)
        return 0;
    *value++ = '\0';
    for (unsigned i = 0; i < SETTINGS; i++) {
        if (strcmp(trim(line), names[i].in_file) == 0 && (keys || i > TOKEN))
            return set(aws, (enum setting)i, trim(value), err);
    }
    return 0;
}

static int read_file(struct copy_aws *aws, const char *path, const char *profile, bool keys,
                     struct dc_err *err)
{
    FILE *file = fopen(path, "re");
    char *line = NULL;
    size_t cap = 0;
    bool ours = false;
    int rc = 0;

    if (!file)
        return errno == ENOENT || errno == ENOTDIR
                   ? 0
                   : dc_fail(err, DC_BAD_INPUT, errno, "%s", path);
    while (rc == 0 && getline(&line, &cap, file) >= 0) {
        char *text = trim(line);

        if (text[0] == '[')
            ours = is_profile(text, profile);
        else if (ours && text[0] != '#' && text[0] != ';')
            rc = take_line(aws, text, keys, err);
        aws->has_profile |= ours;
    }
    if (line)
        explicit_bzero(line, cap);
    free(line);
    (void)fclose(file);
    return rc;
}

static int read_files(struct copy_aws *aws, struct dc_err *err)
{
    static const char *const files[][2] = {{"AWS_SHARED_CREDENTIALS_FILE", "credentials"},
                                           {"AWS_CONFIG_FILE", "config"}};
    const char *profile = variable("AWS_PROFILE"), *home = variable("HOME");

    for (size_t i = 0; i < DC_LEN(files); i++) {
        const char *path = variable(files[i][0]);
        dc_autofree char *usual = home ? dc_asprintf("%s/.aws/%s", home, files[i][1]) : NULL;
        bool keys = !aws->key_id; /* never parts of two */

        path = path ? path : usual;
        if (path && read_file(aws, path, profile ? profile : "default", keys, err) != 0)
            return -1;
    }
    return 0;
}

int copy_aws_read(struct copy_aws *ret, struct dc_err *err)
{
    DC_AUTO(copy_aws_done) struct copy_aws aws = {0};

    for (unsigned i = 0; i < SETTINGS; i++) {
        const char *first = variable(names[i].variables[0]);

        if (set(&aws, (enum setting)i, first ? first : variable(names[i].variables[1]), err) !=
            0)
            return -1;
    }
    if (read_files(&aws, err) != 0)
        return -1;
    if (!aws.key_id != !aws.secret)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s is set, and %s is not; set both, or neither for public objects",
                       aws.key_id ? "AWS_ACCESS_KEY_ID" : "AWS_SECRET_ACCESS_KEY",
                       aws.key_id ? "AWS_SECRET_ACCESS_KEY" : "AWS_ACCESS_KEY_ID");
    *ret = aws;
    aws = (struct copy_aws){0};
    return 0;
}

/* "Sourcing credentials with an external process" in the user guide. */
static int take_keys(struct copy_aws *aws, const struct dc_child *program, struct dc_err *err)
{
    DC_AUTO(dc_child_output_done) struct dc_buf out = {0};
    dc_autojson json_t *answer = NULL;
    struct dc_err ignored = {0}; /* it may show a part of the keys */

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
    if (set(aws, TOKEN, token[0] ? token : NULL, err) != 0 ||
        set(aws, SECRET, secret, err) != 0)
        return -1;
    return set(aws, KEY_ID, id, err);
}

int copy_aws_ask_program(struct copy_aws *aws, struct dc_err *err)
{
    const char *profile = variable("AWS_PROFILE");
    char *const shell[] = {(char[]){"/bin/sh"}, (char[]){"-c"}, aws->process, NULL};
    char *const cli[] = {
        (char[]){"aws"},      (char[]){"configure"}, (char[]){"export-credentials"},
        (char[]){"--format"}, (char[]){"process"},   NULL};

    /* Standard input may be the disk. */
    if (aws->role && take_keys(aws, &(struct dc_child){.args = cli, .input = ""}, err) != 0)
        return dc_wrap(err, "roles and single sign-on need \"aws configure "
                            "export-credentials\" of the AWS CLI 2");
    if (!aws->role && aws->process &&
        take_keys(aws, &(struct dc_child){.args = shell, .input = ""}, err) != 0)
        return dc_wrap(err, "credential_process of the profile");
    if (aws->key_id || !profile)
        return 0;
    return dc_fail(err, DC_NOT_FOUND, 0, "the profile \"%.80s\" (AWS_PROFILE) %s", profile,
                   aws->has_profile ? "has none"
                                    : "is neither in ~/.aws/credentials nor in ~/.aws/config");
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
    *aws = (struct copy_aws){0};
}
