// SPDX-License-Identifier: Apache-2.0
/* sim/exports_application.h - the scenarios of backups with the whole application. */
#pragma once
#include "sim/sim.h"

/* Includes check_exports(). */
void check_application(const struct sim_change *change);

void stores_the_application(void);
void includes_what_the_pods_need_by_default(void);
void stores_secrets_encrypted(void);
void stores_an_instance_type(void);
void keeps_the_first_manifests(void);
void continues_without_objects_that_it_cannot_include(void);
void reports_a_call_that_is_too_large(void);
void checks_the_users_permission_for_each_included_kind(void);
void pushes_with_a_loss_only_if_it_is_accepted(void);
