// SPDX-License-Identifier: Apache-2.0
/* confine/spare.h - a child that is started before its job is known, because loading its libraries takes longer than a small job. */
#pragma once
#include "confine/confine.h"
#include "confine/process.h"
#include "confine/requests.h"

/* As dc_confined_spare_fork(), with the main function of the child. */
struct dc_confined_spare *confine_spare_fork(char **argv, void (*run)(void));
/* Give it the job of r, which then has its ring. False, also for NULL: none can do it, and r is as it was. */
bool confine_spare_take(struct dc_confined_spare *spare, struct confine_requests *r,
                        struct confine_process *ret);
/* Start one, unless one waits or spare is NULL. Why that fails is told by the next job, which tries itself. */
void confine_spare_renew(struct dc_confined_spare *spare);
