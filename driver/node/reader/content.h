// SPDX-License-Identifier: Apache-2.0
/*
 * node/reader/content.h - answers the ReadVolume calls of an export in a reader pod. See
 * export/volume_call.h for the operations.
 */
#pragma once
#include <string.h>

#include "decant/err.h"
#include "proto/decant.pb-c.h"
#include "rpc/msg.h"

struct dc_reader_content;

/* Use it through dc_agent_features, since a build can leave exports out. */
struct dc_reader_content_ops {
    /* Starts opening the volume in the background. `path` is borrowed. */
    int (*open)(const char *path, const Decant__V1alpha1__ContentRequest *req,
                struct dc_reader_content **ret, struct dc_err *err);
    /* Fills in the reply. Thread-safe. */
    int (*serve)(struct dc_reader_content *c, const Decant__V1alpha1__ReadVolumeRequest *req,
                 Decant__V1alpha1__ReadVolumeResponse *reply, struct dc_err *err);
    void (*close)(struct dc_reader_content *c);
};

extern const struct dc_reader_content_ops dc_reader_content_ops;

/* Creates the reply's `content`, with this `left_out`. */
static inline int dc_reader_reply_left_out(Decant__V1alpha1__ReadVolumeResponse *reply,
                                           const char *left_out, struct dc_err *err)
{
    reply->content = dc_msg_new(&decant__v1alpha1__content_response__descriptor);
    if (reply->content)
        reply->content->left_out.data = (uint8_t *)strdup(left_out);
    if (!reply->content || !reply->content->left_out.data)
        return dc_fail(err, DC_NO_MEMORY, 0, "an answer");
    reply->content->left_out.len = strlen(left_out);
    return 0;
}
