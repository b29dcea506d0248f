// SPDX-License-Identifier: Apache-2.0
/* csi/driver_fixture.h - a test's decant-csi process, and the CSI calls to it. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "attach/attach.h"
#include "proto/csi.pb-c.h"
#include "rpc/rpc.h"

#define DRIVER_ID      64
#define DRIVER_OPTIONS 8

/* A node with a kubelet directory, a data directory and the real driver's process. */
struct driver {
    char dir[64];
    char kubelet[96], data[96], socket[128];
    const char *node_id;
    pid_t pid;
    struct dc_rpc_client *client;

    const char *program;                     /* NULL means $DECANT_CSI. */
    const char *options[DRIVER_OPTIONS + 1]; /* Additional options, ending with NULL. */
    /* A StorageClass parameter for new volumes, unless its key is NULL. */
    struct dc_kv parameter;
    bool copies_read_only; /* clone_create() requests ReadOnlyMany. */
    /* The publish context from the last attach, which stage and publish pass on. */
    char token[64];
    char why[512]; /* The message of the last failed call, or of the last volume condition. */
    bool abnormal; /* The last volume condition was abnormal. */
};

/* Exits with 77, which means skipped, without root or loop devices. */
void driver_require(void);

/* Starts a driver in a new directory, and waits until it responds. */
void driver_open(struct driver *d, const char *node_id);
/* Like driver_open(), with the program and options in *d. Its other members must be zero. */
void driver_open_as(struct driver *d, const char *node_id);
/* Kills the driver with SIGKILL, and restarts it in the same directory. */
void driver_crash(struct driver *d);
/* The two halves of a crash: wait for a killed driver to exit, and restart it. */
void driver_wait_killed(struct driver *d);
void driver_start(struct driver *d);
/*
 * Stops the driver and removes its directory. Fails if a volume, mount or loop device remains.
 */
void driver_close(struct driver *d);

/* --- CSI calls, which return the gRPC status --- */

int driver_create(struct driver *d, const char *name, uint64_t bytes, char ret_id[DRIVER_ID]);
/* Adds d->parameter to the request. The entry is valid until the next call. */
void driver_add_parameter(const struct driver *d, Csi__V1__CreateVolumeRequest *req);
int driver_delete(struct driver *d, const char *id);

/* The volume capability for the calls below. */
struct use {
    bool block, readonly;
    const char *fs, *flag;
    int mode; /* 0 means SINGLE_NODE_WRITER. */
};
int driver_stage(struct driver *d, const char *id, const char *path, struct use use);
int driver_unstage(struct driver *d, const char *id, const char *path);
int driver_publish(struct driver *d, const char *id, const char *staging, const char *target,
                   struct use use);
int driver_unpublish(struct driver *d, const char *id, const char *target);
/*
 * NodeGetVolumeStats: returns the total bytes, or -1 if the call fails or reports none. Stores
 * the volume condition in *d.
 */
int64_t driver_stats(struct driver *d, const char *id, const char *path, int *ret_status);

int driver_attach(struct driver *d, const char *id, const char *node, struct use use);
int driver_detach(struct driver *d, const char *id, const char *node);
int driver_expand(struct driver *d, const char *id, uint64_t required, uint64_t limit,
                  uint64_t *ret);
int driver_expand_at(struct driver *d, const char *id, const char *path, uint64_t required,
                     uint64_t *ret);
/* ControllerGetVolume: stores the condition in *d. Each node is followed by a space. */
int driver_get(struct driver *d, const char *id, char ret_nodes[256]);
/* Makes any other call. The caller frees *ret. */
int driver_call(struct driver *d, const ProtobufCServiceDescriptor *service, const char *method,
                const ProtobufCMessage *req, ProtobufCMessage **ret);

/* Returns the disk space that a volume's image file takes. */
uint64_t driver_allocated(const struct driver *d, const char *id);
/* Counts the loop devices that are backed by this driver's image files. */
int driver_count_loops(const struct driver *d);
/* Returns d->dir/NAME in one of eight static buffers, which are used in turn. */
const char *driver_path(const struct driver *d, const char *name);
