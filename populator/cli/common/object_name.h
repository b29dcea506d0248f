// SPDX-License-Identifier: Apache-2.0
/* cli/common/object_name.h - KIND/NAME arguments, with the spellings that kubectl accepts. */
#pragma once
#include "kube/resource.h"

/* The NAME in "pvc/NAME" if the prefix refers to this kind, otherwise all of text. */
const char *cli_strip_kind(const char *text, enum dc_kube_kind kind);
/* The NAME in "backup/NAME", otherwise all of text. */
const char *cli_strip_backup_prefix(const char *text);
/* The NAME in "sts/NAME" and the like; NULL if text does not start with a workload kind. */
const char *cli_split_workload(const char *text, enum dc_kube_kind *ret_kind);
/* The kind that a placeholder in the help, such as "PVC", stands for. */
bool cli_find_placeholder_kind(const char *placeholder, enum dc_kube_kind *ret);
/* Return the name in "namespace/NAME", or NULL for any other text, including NULL. */
const char *cli_get_namespace_argument(const char *text);
