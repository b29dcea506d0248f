// SPDX-License-Identifier: Apache-2.0
/*
 * embed/unsized.c - entry points for programs built with version 0.1, which pass no struct
 * sizes.
 *
 * The current headers define inline functions with the same names, so these functions get their
 * exported names through asm labels.
 */
#include <stddef.h>

#include "decant/agent.h"
#include "decant/fill.h"

/*
 * The size that a struct had when `member` was its last. That member is always a pointer, so
 * there was no trailing padding.
 */
#define SIZE_THROUGH_MEMBER(type, member) (offsetof(struct type, member) + sizeof(void *))

#define SOURCE_BYTES SIZE_THROUGH_MEMBER(dc_source_spec, disk)
#define FILL_BYTES \
    (SIZE_THROUGH_MEMBER(dc_fill_spec, group) - sizeof(struct dc_source_spec) + SOURCE_BYTES)

DC_API int dc_fill_start_unsized(struct dc_loop *loop, const struct dc_fill_spec *spec,
                                 const struct dc_fill_events *events, struct dc_fill **ret,
                                 struct dc_err *err) __asm__("dc_fill_start");
DC_API int dc_probe_start_unsized(struct dc_loop *loop, const struct dc_source_spec *spec,
                                  const struct dc_probe_events *events, struct dc_probe **ret,
                                  struct dc_err *err) __asm__("dc_probe_start");
DC_API int dc_agent_start_unsized(const struct dc_agent_config *config, struct dc_agent **ret,
                                  struct dc_err *err) __asm__("dc_agent_start");

int dc_fill_start_unsized(struct dc_loop *loop, const struct dc_fill_spec *spec,
                          const struct dc_fill_events *events, struct dc_fill **ret,
                          struct dc_err *err)
{
    return dc_fill_start_sized(loop, spec, FILL_BYTES, SOURCE_BYTES, events,
                               SIZE_THROUGH_MEMBER(dc_fill_events, arg), ret, err);
}

int dc_probe_start_unsized(struct dc_loop *loop, const struct dc_source_spec *spec,
                           const struct dc_probe_events *events, struct dc_probe **ret,
                           struct dc_err *err)
{
    return dc_probe_start_sized(loop, spec, SOURCE_BYTES, events,
                                SIZE_THROUGH_MEMBER(dc_probe_events, arg), ret, err);
}

int dc_agent_start_unsized(const struct dc_agent_config *config, struct dc_agent **ret,
                           struct dc_err *err)
{
    return dc_agent_start_sized(config, SIZE_THROUGH_MEMBER(dc_agent_config, local_image), ret,
                                err);
}
