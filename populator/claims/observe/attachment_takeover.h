// SPDX-License-Identifier: Apache-2.0
/*
 * observe/attachment_takeover.h - whether Kubernetes is going to take over our attachment for a
 * pod.
 */
#pragma once
#include "observe/observation.h"

void dc_observe_attachment_takeover(struct dc_view *view, struct dc_entry *e,
                                    struct dc_observation *s);
