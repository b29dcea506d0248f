// SPDX-License-Identifier: Apache-2.0
/* exports/login.h - read the Secret and the ConfigMap that the destination of an export names. */
#pragma once
#include "exports/control.h"

/* One object after the other. The last answer queues the export again; so does a failure, which is in the memory. */
void dc_ex_read_login(struct dc_ex_entry *e, const json_t *export);
