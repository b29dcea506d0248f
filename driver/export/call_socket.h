// SPDX-License-Identifier: Apache-2.0
/*
 * export/call_socket.h - carries the calls of volume_call.h over a socket, from a sandboxed
 * process to a channel of its parent. DC_VOLUME_READ_FILE is not supported.
 */
#pragma once
#include "base/system/thread.h"
#include "export/volume_call.h"

/* The parent's end: a thread that serves the calls. It does not trust them. */
struct dc_volume_relay {
    int client_fd; /* The other end of the socket. Borrow it for a struct dc_relay_client. */
    /* Why a call has failed. Read it after dc_volume_relay_stop(). */
    struct dc_err failure;

    /* --- Private --- */
    int fd;
    struct dc_volume_channel *channel;
    struct dc_threads thread;
};

/* s must not move. After a failure, there is nothing to stop. */
int dc_volume_relay_start(struct dc_volume_relay *s, struct dc_volume_channel *channel,
                          struct dc_err *err);
/* Waits for the running call, so make that fail first. */
void dc_volume_relay_stop(struct dc_volume_relay *s);

/* The child's end. After the first failure, all calls fail with DC_DEVICE. */
struct dc_relay_client {
    struct dc_volume_channel channel;
    int fd;
    pthread_mutex_t lock; /* Held for a whole call. */
};

/* `fd` is borrowed. */
void dc_relay_client_init(struct dc_relay_client *c, int fd);
void dc_relay_client_done(struct dc_relay_client *c);
