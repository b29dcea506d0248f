// SPDX-License-Identifier: Apache-2.0
/*
 * node/reader/content.h - answers the ReadVolume calls of an export in a reader pod. See
 * export/volume_call.h for the operations.
 */
#pragma once
#include "decant/err.h"
#include "proto/decant.pb-c.h"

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
