// SPDX-License-Identifier: Apache-2.0
/* csi/driver_fixture.h - a decant-csi process of a test, and calls to it. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "attach/attach.h"
#include "proto/csi.pb-c.h"
#include "rpc/rpc.h"

#define DRIVER_ID      64
#define DRIVER_OPTIONS 8

/* A node: kubelet's directory, the driver's data and the process. Nothing here is a mock. */
struct driver {
    char dir[64];
    char kubelet[96], data[96], socket[128];
    const char *node_id;
    pid_t pid;
    struct dc_rpc_client *client;

    const char *program;                     /* NULL: $DECANT_CSI                             */
    const char *options[DRIVER_OPTIONS + 1]; /* behind those that each has; NULL ends them    */
    struct dc_kv parameter;                  /* of the class of new volumes; key NULL: none */
    bool copies_read_only;                   /* clone_create() asks for ReadOnlyMany */
    char token[64]; /* what the last attach answered; stage and publish show it              */
    char why[512];  /* text of the last call that failed, or the last condition              */
    bool abnormal;  /* the last condition                                                    */
};

/* Ends the test program with 77 where there is no root or no loop device. */
void driver_require(void);

/* A new directory and a driver on it that answers. */
void driver_open(struct driver *d, const char *node_id);
/* The same with the program and the options that are in *d already; the rest of it is zero. */
void driver_open_as(struct driver *d, const char *node_id);
/* Kill -9 it, start it again on the same directory. */
void driver_crash(struct driver *d);
/* In two steps: wait for the end of one that is being killed; start it on the same directory. */
void driver_dead(struct driver *d);
void driver_start(struct driver *d);
/* Stop it in order; fail when a volume, mount or loop device of it is left. Remove all. */
void driver_close(struct driver *d);

/* --- Calls; they answer the gRPC status. --- */

int driver_create(struct driver *d, const char *name, uint64_t bytes, char ret_id[DRIVER_ID]);
/* d->parameter into a request; it is good until the next call. */
void driver_add_parameter(const struct driver *d, Csi__V1__CreateVolumeRequest *req);
int driver_delete(struct driver *d, const char *id);

/* How a volume is used, for the calls below. */
struct use {
    bool block, readonly;
    const char *fs, *flag;
    int mode; /* 0: SINGLE_NODE_WRITER */
};
int driver_stage(struct driver *d, const char *id, const char *path, struct use use);
int driver_unstage(struct driver *d, const char *id, const char *path);
int driver_publish(struct driver *d, const char *id, const char *staging, const char *target,
                   struct use use);
int driver_unpublish(struct driver *d, const char *id, const char *target);
/* Total bytes; -1 when none are told, or with the status in *ret_status. Sets the condition. */
int64_t driver_stats(struct driver *d, const char *id, const char *path, int *ret_status);

int driver_attach(struct driver *d, const char *id, const char *node, struct use use);
int driver_detach(struct driver *d, const char *id, const char *node);
int driver_expand(struct driver *d, const char *id, uint64_t required, uint64_t limit,
                  uint64_t *ret);
int driver_expand_at(struct driver *d, const char *id, const char *path, uint64_t required,
                     uint64_t *ret);
/* ControllerGetVolume: sets the condition; the nodes, each with a blank behind it. */
int driver_get(struct driver *d, const char *id, char ret_nodes[256]);
/* Any other; *ret is to be freed. */
int driver_call(struct driver *d, const ProtobufCServiceDescriptor *service, const char *method,
                const ProtobufCMessage *req, ProtobufCMessage **ret);

/* Path of a volume's image, and what it takes on the disk. */
uint64_t driver_allocated(const struct driver *d, const char *id);
/* Loop devices whose image is this driver's. */
int driver_loops(const struct driver *d);
/* d->dir/NAME; good until the next call but seven. */
const char *driver_path(const struct driver *d, const char *name);
