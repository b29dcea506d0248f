// SPDX-License-Identifier: Apache-2.0
/* backups/classes.h - in which storage classes the claims of a backup come back. */
#pragma once

#include "base/text/json.h"
#include "cli/backups/options.h"

/*
 * For each claim, claim template and drill: NEW of --storage-class OLD=NEW, else the class that
 * is given alone, else its own, else the cluster's default, which is told. In place.
 * classes: those of the cluster; NULL: they are not known. DC_BAD_INPUT: nothing had an OLD.
 */
int backups_choose_classes(const struct dc_opt_list *given, const json_t *classes,
                           json_t *documents, struct dc_err *err);

/* DC_NOT_FOUND: the cluster lacks the class of this claim, which cannot be corrected later. */
int backups_check_class(const json_t *claim, const json_t *classes, struct dc_err *err);
