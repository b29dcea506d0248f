// SPDX-License-Identifier: Apache-2.0
/*
 * registry/docker_config.h - logins as docker, podman and imagePullSecrets keep them:
 * {"auths": {"HOST[/PATH]": {"auth": base64 of "USER:PASSWORD"}}}.
 */
#pragma once
#include "base/text/json.h"
#include "registry/reference.h"

/* Of the keys of an object such as "auths" that fit the image, the one with the longest path; borrowed. NULL: none does. */
const char *dc_docker_config_find(json_t *entries, const struct dc_reference *image);
/* Of an entry of "auths"; both to be freed by dc_secret_free(). DC_BAD_INPUT: it has none. */
int dc_docker_config_pair(const json_t *entry, char **ret_user, char **ret_password,
                          struct dc_err *err);
