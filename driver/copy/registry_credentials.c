// SPDX-License-Identifier: Apache-2.0
/*
 * copy/registry_credentials.c - finds the registry credentials stored by docker, podman, skopeo
 * or oras.
 *
 * See containers-auth.json(5) for the files and their order, and "Credential helper protocol"
 * in the docker login reference.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/credential_helper.h"
#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "copy/arguments.h"
#include "decant/cleanup.h"
#include "registry/docker_config.h"

static int parse_helper_output(const struct dc_buf *out, struct copy_source *src,
                               struct dc_err *err)
{
    dc_autojson json_t *answer = NULL;
    struct dc_err ignored = {0}; /* The parser's message might quote a secret. */

    (void)dc_json_parse(out->data ? out->data : "", out->len, &answer, &ignored);
    const char *user = dc_json_text_or_empty(answer, "Username");
    const char *secret = dc_json_text_or_empty(answer, "Secret");
    if (strcmp(user, "<token>") == 0)
        return dc_fail(err, DC_UNSUPPORTED, 0, "it has an identity token, and no password");
    if (!user[0] || !secret[0])
        return dc_fail(err, DC_BAD_INPUT, 0, "its output has no Username and Secret");
    if (dc_pasted_check(user, err) != 0 || dc_pasted_check(secret, err) != 0)
        return -1;
    src->user = dc_xstrdup(user);
    src->password = dc_xstrdup(secret);
    return 0;
}

static int run_credential_helper(const char *helper, const char *server,
                                 struct copy_source *src, struct dc_err *err)
{
    dc_autofree char *name = dc_xasprintf("docker-credential-%s", helper);
    DC_AUTO(dc_child_output_done) struct dc_buf out = {0};
    char get[] = "get", *const args[] = {name, get, NULL};

    if (strchr(helper, '/'))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the name of its credential helper contains a '/'");
    if (dc_child_run(&(struct dc_child){.args = args, .input = server}, &out, err) != 0 ||
        parse_helper_output(&out, src, err) != 0)
        return dc_wrap(err, "%.80s", name);
    return 0;
}

/*
 * Looks up an image's credentials in one configuration. credsStore is only queried for
 * registries listed in the file, because it may prompt for a passphrase.
 */
static int find_credentials(const json_t *config, const struct dc_reference *image,
                            struct copy_source *src, struct dc_err *err)
{
    json_t *auths = json_object_get(config, "auths");
    json_t *helpers = json_object_get(config, "credHelpers");
    const char *key = dc_docker_config_find(helpers, image);
    const char *helper = key ? json_string_value(json_object_get(helpers, key)) : NULL;
    const char *store = dc_json_text_or_empty(config, "credsStore");

    if (helper && helper[0])
        return run_credential_helper(helper, key, src, err);
    key = dc_docker_config_find(auths, image);
    if (!key)
        return 0;
    const json_t *entry = json_object_get(auths, key);
    if (dc_json_text_or_empty(entry, "identitytoken")[0])
        return dc_fail(err, DC_UNSUPPORTED, 0, "it has an identity token, and no password");
    if (store[0] && !dc_json_text_or_empty(entry, "auth")[0])
        return run_credential_helper(store, key, src, err);
    return dc_docker_config_get_credentials(entry, &src->user, &src->password, err);
}

/*
 * Reads credentials from one file. Leaves src unchanged if the file is missing or has none for
 * the image.
 */
static int read_credentials(const char *path, const struct dc_reference *image,
                            struct copy_source *src, struct dc_err *err)
{
    dc_autofree char *real = realpath(path, NULL); /* Files in mounted Secrets are symlinks. */
    DC_AUTO(dc_secret_free) char *text = NULL;
    dc_autojson json_t *config = NULL;

    if (!real)
        return errno == ENOENT || errno == ENOTDIR
                   ? 0
                   : dc_fail(err, DC_BAD_INPUT, errno, "it cannot be read");
    if (dc_file_read(AT_FDCWD, real, DC_MIB, &text, err) != 0)
        return -1;
    if (!text || dc_json_parse(text, strlen(text), &config, err) == 0)
        return find_credentials(config, image, src, err);
    dc_err_clear(err); /* The parser's message might quote a secret. */
    return dc_fail(err, DC_BAD_INPUT, 0, "it is not JSON");
}

/* Returns the variable's value with `below` appended, malloc'ed, or NULL if it is unset. */
static char *make_path(const char *variable, const char *below)
{
    const char *value = getenv(variable);

    return value && value[0] ? dc_xasprintf("%s%s", value, below) : NULL;
}

static char *choose_path(char *wanted, char *usual)
{
    if (wanted)
        free(usual);
    return wanted ? wanted : usual;
}

void copy_load_registry_credentials(const struct dc_reference *image, struct copy_source *src)
{
    char *paths[] = {
        choose_path(make_path("REGISTRY_AUTH_FILE", ""),
                    choose_path(make_path("XDG_RUNTIME_DIR", "/containers/auth.json"),
                                dc_xasprintf("/run/containers/%u/auth.json", getuid()))),
        choose_path(make_path("XDG_CONFIG_HOME", "/containers/auth.json"),
                    make_path("HOME", "/.config/containers/auth.json")),
        choose_path(make_path("DOCKER_CONFIG", "/config.json"),
                    make_path("HOME", "/.docker/config.json"))};

    for (size_t i = 0; i < DC_LEN(paths) && !src->spec.user; i++) {
        struct dc_err why = {0};

        if (paths[i] && read_credentials(paths[i], image, src, &why) != 0) {
            dc_secret_free(&src->user);
            dc_secret_free(&src->password);
            (void)snprintf(src->credentials_hint, sizeof src->credentials_hint,
                           "no credentials were read from %.200s: %.240s; use --user", paths[i],
                           why.msg);
        } else if (src->user) {
            src->spec.user = src->user;
            src->spec.password = src->password;
            (void)snprintf(src->credentials_hint, sizeof src->credentials_hint,
                           "the credentials are from %.200s", paths[i]);
        }
    }
    for (size_t i = 0; i < DC_LEN(paths); i++)
        free(paths[i]);
}
