// SPDX-License-Identifier: Apache-2.0
/* unit/attach/attach_fixture.h - a scripted CSI node plugin. */
#pragma once
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "attach/attach.h"
#include "rpc/rpc.h"

/*
 * A node plugin named "fake.test" at KUBELET/plugins/fake.test/csi.sock. Publishing creates a
 * directory at the target, which counts as a mount point, and unpublishing removes it. It
 * records one letter per call: s for stage, p for publish, u for unpublish and t for unstage.
 */
struct fake_plugin {
    const char *name;    /* what GetPluginInfo says                                 */
    bool stages;         /* has STAGE_UNSTAGE_VOLUME                                */
    bool multi;          /* has SINGLE_NODE_MULTI_WRITER                            */
    bool starting;       /* Probe says not ready                                    */
    bool forgetful;      /* unpublish does not remove the target                    */
    bool unmounted;      /* what it publishes does not count as a mount point       */
    const char *node_id; /* NULL: it has no NodeGetInfo                          */
    int64_t volumes_max;
    /*
     * The first `fails` calls, or all if that is -1, fail with `kind`. Later calls fail with
     * `then`, unless that is DC_OK.
     */
    struct fake_answer {
        enum dc_err_kind kind;
        int fails;
        enum dc_err_kind then;
    } stage, publish, unpublish, unstage;
    char calls[64];
    char staging[512], publish_staging[512], target[512]; /* from the latest request */
    char fs[32], flag[32], secret[32], context[32], volume_context[32];
    char publish_secret[32], publish_context[32], publish_volume_context[32];
    char pod[32]; /* the pod's name in the context of a publish */
    /* Entries in that context, and mount flags in the latest capability. */
    unsigned n_context, n_flags;
    int mode;
    bool block;
    pthread_mutex_t lock; /* held by a call; see fake_sync() */
    struct dc_rpc_service services[2];
    struct dc_rpc_server *server;
};

void fake_start(struct fake_plugin *f, const char *kubelet_dir);
void fake_stop(struct fake_plugin *f);

/* A registrar that reports these values for "fake.test". */
struct fake_registrar {
    const char *type, *name, *endpoint;
    struct dc_rpc_service service;
    struct dc_rpc_server *server;
};
void fake_register(struct fake_registrar *r, const char *kubelet_dir);
void fake_unregister(struct fake_registrar *r);
/* Whether `dir` contains only directories that kubelet itself would create. */
bool fake_left_nothing(const char *dir);
/*
 * Call this between accessing the plugin and a CSI call. ThreadSanitizer cannot see the
 * ordering inside gRPC.
 */
void fake_sync(struct fake_plugin *f);
