// SPDX-License-Identifier: Apache-2.0
/* observe/writer.h - observes the agent or worker pod that was last asked to write a volume. */
#pragma once
#include "observe/observation.h"

/*
 * On the temporary PVC: the node of the last worker pod that was allowed to write, or "" once
 * that pod is known to have stopped. The default is DC_ANNOTATION_NODE. Looking for the pod is
 * not enough, because Kubernetes deletes the Pod objects of a lost node while they still run.
 */
#define DC_ANNOTATION_WRITER_NODE DC_PREFIX "writer-node"
/*
 * On the temporary PVC: all tries with a fencing generation below this value failed without
 * storing any data.
 */
#define DC_ANNOTATION_EMPTY_BEFORE DC_PREFIX "empty-before"
/* On the temporary PVC: the attempt must be discarded, even if the cause has gone away. */
#define DC_ANNOTATION_GIVEN_UP DC_PREFIX "given-up"

/* Sets `s->observed.writer`. Call it after the worker pod and the fill have been observed. */
void dc_observe_writer(struct dc_view *view, struct dc_observation *s);

/* A node that may get the PVC's next volume, and on which no attempt has failed; or NULL. */
const char *dc_find_healthy_node(struct dc_view *view, const struct dc_observation *s);
