// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_docker_credentials.c - which credentials of imagePullSecrets are used
 * for an image.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/secret_text.h"
#include "lib/test.h"
#include "shared/source_spec/credentials.h"

#define LOGIN(user) "{'username':'" user "','password':'pw'}"

TEST(a_pull_secret_yields_the_credentials_of_the_matching_registry)
{
    static const struct {
        const char *auths, *image;
        const char *user; /* NULL if the Secret is refused. */
        const char *says;
    } rows[] = {
        {"'r.example':" LOGIN("a"), "r.example/x", "a", NULL},
        {"'https://r.example':" LOGIN("a"), "r.example/x", "a", NULL},
        {"'r.example/v2/':" LOGIN("a"), "r.example/x", "a", NULL},
        {"'r.example:5000':" LOGIN("a"), "r.example:5000/x", "a", NULL},
        {"'[::1]:5000':" LOGIN("a"), "[::1]:5000/x", "a", NULL},
        {"'r.example':" LOGIN("a") ",'r.example/team':" LOGIN("b"), "r.example/team/x", "b",
         NULL},
        {"'r.example/team':" LOGIN("b") ",'r.example':" LOGIN("a"), "r.example/teams/x", "a",
         NULL},
        {"'*.example':" LOGIN("a"), "r.example/x", "a", NULL},
        {"'https://index.docker.io/v1/':" LOGIN("hub"), "kubevirt/demo", "hub", NULL},
        {"'docker.io/one':" LOGIN("a") ",'docker.io/number-two':" LOGIN("b"), "one/x", "a",
         NULL},
        {"'docker.io/v2ray':" LOGIN("a") ",'docker.io':" LOGIN("b"), "one/x", "b", NULL},
        {"'index.docker.io/v1/two':" LOGIN("a") ",'index.docker.io/v1/one':" LOGIN("b"),
         "one/x", "b", NULL},
        {"'docker.io/library':" LOGIN("a"), "fedora", "a", NULL},
        {"'docker.io/one':" LOGIN("a"), "ones/x", NULL, "only for: docker.io/one"},
        {"'r.example':{'auth':'bWU6c2VjcmV0'}", "r.example/x", "me", NULL},
        {"'*.example':" LOGIN("a"), "a.r.example/x", NULL,
         "no credentials for a.r.example, only for"},
        {"'r.example':" LOGIN("a"), "r.example:5000/x", NULL, "only for: r.example"},
        {"'r.example':" LOGIN("a"), "evil.r.example/x", NULL, "only for: r.example"},
        {"", "r.example/x", NULL, "only for: none"},
        {"'r.example':{'identitytoken':'t'}", "r.example/x", NULL, "r.example: it has no user"},
        {"'r.example':{'auth':'!'}", "r.example/x", NULL, "base64"},
        {"'r.example':", "r.example/x", NULL, ".dockerconfigjson is not JSON"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char config[512], url[128], *user = NULL, *password = NULL;
        struct dc_err err = {0};

        (void)snprintf(config, sizeof config, "{'auths':{%s}}", rows[i].auths);
        for (char *c = config; *c; c++)
            *c = *c == '\'' ? '"' : *c;
        (void)snprintf(url, sizeof url, "docker://%s", rows[i].image);
        int rc = dc_find_docker_credentials(config, url, &user, &password, &err);
        if (rc != (rows[i].user ? 0 : -1) || (rc != 0 && !strstr(err.msg, rows[i].says)))
            fail_msg("row %zu: %s", i, err.msg);
        if (rc == 0)
            assert_string_equal(user, rows[i].user);
        dc_secret_free(&user);
        dc_secret_free(&password);
    }
}
