// SPDX-License-Identifier: Apache-2.0
/*
 * registry/docker_config.h - reads registry credentials in the format of docker, podman and
 * imagePullSecrets: {"auths": {"HOST[/PATH]": {"auth": base64 of "USER:PASSWORD"}}}.
 */
#pragma once
#include "base/text/json.h"
#include "registry/reference.h"

/*
 * Returns the key of `entries` (such as "auths") that matches the image with the longest path,
 * or NULL. The key is borrowed.
 */
const char *dc_docker_config_find(json_t *entries, const struct dc_reference *image);
/*
 * Extracts the user and password from an "auths" entry. Free both with dc_secret_free(). Fails
 * with DC_BAD_INPUT if they are missing.
 */
int dc_docker_config_get_credentials(const json_t *entry, char **ret_user, char **ret_password,
                                     struct dc_err *err);
