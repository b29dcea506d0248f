// SPDX-License-Identifier: Apache-2.0
/*
 * registry/docker_config.c - finds the credentials for an image in a Docker configuration.
 *
 * Matching follows kubernetes.io, "Images", "Interpretation of config.json": a key's path must
 * be a prefix of the image's path, and '*' matches within a single label of the host.
 */
#include "registry/docker_config.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text/base64.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "decant/cleanup.h"

/* '*' must not match a dot, so convert dots to slashes and use FNM_PATHNAME. */
static bool host_matches(const char *pattern, size_t len, const char *host)
{
    char a[264], b[264];

    if (strlen(host) == len && strncasecmp(pattern, host, len) == 0)
        return true;
    if (len >= sizeof a)
        return false;
    (void)snprintf(a, sizeof a, "%.*s", (int)len, pattern);
    (void)snprintf(b, sizeof b, "%s", host);
    for (char *c = a; *c; c++)
        *c = *c == '.' ? '/' : *c;
    for (char *c = b; *c; c++)
        *c = *c == '.' ? '/' : *c;
    return fnmatch(a, b, FNM_PATHNAME | FNM_CASEFOLD | FNM_NOESCAPE) == 0;
}

/* Docker Hub has three host names, and credentials are usually stored under the oldest. */
static bool is_hub(const char *key, size_t len)
{
    static const char *const names[] = {"docker.io", "index.docker.io", "registry-1.docker.io"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strlen(names[i]) == len && strncmp(key, names[i], len) == 0)
            return true;
    }
    return false;
}

/*
 * Returns 0 if the key does not match the image, otherwise a score that grows with its path
 * length.
 */
static size_t score_key_match(const char *key, const struct dc_reference *image)
{
    const char *scheme = strstr(key, "://");

    key = scheme ? scheme + 3 : key;
    size_t host = strcspn(key, "/");
    const char *path = key + host + (key[host] == '/');
    size_t len = strlen(path);

    while (len > 0 && path[len - 1] == '/')
        len--;
    const bool is_for_hub = is_hub(key, host) && is_hub(image->host, strlen(image->host));
    if (!is_for_hub && !host_matches(key, host, image->host))
        return 0;
    /* "https://index.docker.io/v1/team": the API version is not part of the repository. */
    if (is_for_hub && len > 3 && (dc_starts_with(path, "v1/") || dc_starts_with(path, "v2/"))) {
        path += 3;
        len -= 3;
    }
    if (len == 2 && (strncmp(path, "v1", 2) == 0 || strncmp(path, "v2", 2) == 0))
        return 1; /* Old tools append the API version to the host. */
    return dc_path_is_under(image->name, path, len) ? 1 + len : 0;
}

const char *dc_docker_config_find(json_t *entries, const struct dc_reference *image)
{
    const char *key, *found = NULL;
    json_t *entry;
    size_t best = 0;

    json_object_foreach (entries, key, entry) {
        const size_t fits = score_key_match(key, image);

        if (fits <= best)
            continue;
        best = fits;
        found = key;
    }
    return found;
}

int dc_docker_config_get_credentials(const json_t *entry, char **ret_user, char **ret_password,
                                     struct dc_err *err)
{
    const char *user = dc_json_str(entry, "username"), *auth = dc_json_str(entry, "auth");
    const char *password = dc_json_str(entry, "password");
    DC_AUTO(dc_secret_free) char *pair = NULL;

    if ((!user || !password) && auth) {
        if (dc_base64_decode(auth, &pair, NULL, err) != 0)
            return dc_wrap(err, "auth");
        char *colon = strchr(pair, ':');
        user = colon ? pair : NULL;
        password = colon ? colon + 1 : NULL;
        if (colon)
            *colon = '\0';
    }
    if (!user || !user[0] || !password || !password[0])
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "it has no user name and password; a token that \"docker login\" saved "
                       "in a credential store cannot be used");
    if (dc_pasted_check(user, err) != 0 || dc_pasted_check(password, err) != 0)
        return -1;
    *ret_user = strdup(user);
    *ret_password = strdup(password);
    return *ret_user && *ret_password ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "login");
}
