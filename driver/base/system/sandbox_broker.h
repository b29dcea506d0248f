// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/sandbox_broker.h - operations that a sandboxed process delegates to its parent,
 * because it cannot open anything itself.
 *
 * The engine calls these instead of opening a file or a connection. driver/sandbox implements
 * both ends.
 */
#pragma once
#include <linux/limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#include "decant/err.h"

struct dc_source;
struct dc_target;
struct dc_waker;
struct io_uring_params;

/* A question about several files of the source tree. See archive/plain_files.h. */
struct dc_file_batch {
    char paths[8 * PATH_MAX]; /* Each ends with a NUL. An empty one ends the list. */
    uint64_t keys[128];       /* The answer for each path. */
};

/* Any thread may call these functions. Each blocks until the parent responds. */
struct dc_broker {
    /*
     * The first four return a file descriptor, or -1 with errno set. open_source() opens the
     * source, or a file that it references, for reading.
     */
    int (*open_source)(const char *path);
    int (*open_spill)(void);
    /* Creates an io_uring that can access only the first fill's target, as fixed file 0. */
    int (*open_ring)(struct io_uring_params *ret);
    /* Returns a non-blocking stream socket that is connecting to the address. */
    int (*connect)(const struct sockaddr *to, socklen_t len);

    /* Checks that the file `name` in the source's directory may be read. */
    int (*check_sibling)(const char *name, struct dc_err *err);
    /* Opens the data that a client pushes to this job, as a pipeline stage called `name`. */
    int (*open_inlet)(const char *name, const struct dc_waker *waker, struct dc_source **ret,
                      struct dc_err *err);
    /* Runs dc_source_mounted_image_find() in the parent. */
    int (*find_disk)(char **ret, struct dc_err *err);
    /* Sets an extended attribute in the target, like meta_set_privileged(). Not thread-safe. */
    int (*set_attribute)(const char *entry, const char *name, const void *value, size_t size);
    /* Reads an extended attribute in the source tree, like attribute_read_below(). */
    ssize_t (*get_attribute)(const char *entry, const char *name, char ret[XATTR_SIZE_MAX]);
    /* Runs plain_files_find() on the source tree. Leaves the batch unchanged if it cannot. */
    void (*find_plain_files)(struct dc_file_batch *batch);

    /*
     * Opens a fill's target. `path` comes from the fill's spec, and only identifies the fill
     * within this process. With `keep`, an existing file keeps its contents.
     */
    int (*open_target)(const char *path, bool keep, struct dc_target *ret, struct dc_err *err);
    int (*sync_target_name)(const char *path, struct dc_err *err);
    /* Sets *ret to the malloc'ed journal, or to NULL if there is none. */
    int (*read_journal)(const char *path, char **ret, struct dc_err *err);
    int (*write_journal)(const char *path, const char *text, struct dc_err *err);
    int (*remove_journal)(const char *path, struct dc_err *err);

    /*
     * Returns whether the address belongs to this host or, with `gateway`, to one of its
     * gateways.
     */
    bool (*is_host_address)(bool gateway, int family, const uint8_t *address);
    /* Runs dc_addresses_check_policies() in the parent. */
    int (*check_connection)(const struct sockaddr *to, struct dc_err *err);
    /*
     * Returns the default CA bundle of libcurl (of_curl) or OpenSSL as PEM, or NULL if there is
     * none. The string is never freed.
     */
    const char *(*get_default_cas)(bool of_curl);
};

/* Returns NULL if this process is not sandboxed. */
const struct dc_broker *dc_broker(void);
/* Call this once, before the first thread starts. */
void dc_broker_set(const struct dc_broker *broker);

/*
 * Opens a source read-only with the additional open(2) flags. In a sandbox, the parent opens it
 * and the flags are ignored.
 */
int dc_broker_open_source(const char *path, int flags);
