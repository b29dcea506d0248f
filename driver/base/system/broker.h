// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/broker.h - what a confined process asks its parent for, because it can open
 * nothing itself.
 *
 * The engine calls these where it would open a file or a connection. driver/confine has both ends.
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

/* Any thread. Each waits for the parent's answer. */
struct dc_broker {
    /* These answer a descriptor, or -1 with errno. */
    int (*open_source)(const char *path); /* for reading: the source, or a file that it names */
    int (*open_spill)(void);
    /* A ring that reaches the first fill's target, as its fixed file 0, and nothing else. */
    int (*open_ring)(struct io_uring_params *ret);
    /* A stream socket that does not block, and is being connected to that address. */
    int (*connect)(const struct sockaddr *to, socklen_t len);

    /* Whether the file `name` beside the source may be read. */
    int (*check_sibling)(const char *name, struct dc_err *err);
    /* The job's push source, as a stage of this name. */
    int (*open_inlet)(const char *name, const struct dc_waker *waker, struct dc_source **ret,
                      struct dc_err *err);
    /* As dc_source_mounted_image_find(). */
    int (*find_disk)(char **ret, struct dc_err *err);
    /* As meta_set_privileged(), in the target. One thread at a time. */
    int (*set_attribute)(const char *entry, const char *name, const void *value, size_t size);
    /* As attribute_read_below(), in the tree that is read. */
    ssize_t (*get_attribute)(const char *entry, const char *name, char ret[XATTR_SIZE_MAX]);

    /* path: as the fill's spec has it. It only tells the fills of one process apart. keep: what is in a file stays. */
    int (*open_target)(const char *path, bool keep, struct dc_target *ret, struct dc_err *err);
    int (*sync_target_name)(const char *path, struct dc_err *err);
    /* *ret is from malloc; NULL: there is none. */
    int (*read_journal)(const char *path, char **ret, struct dc_err *err);
    int (*write_journal)(const char *path, const char *text, struct dc_err *err);
    int (*remove_journal)(const char *path, struct dc_err *err);

    /* As net/machine.h. */
    bool (*is_machine)(bool gateway, int family, const uint8_t *address);
    /* PEM of the CAs that libcurl, or else OpenSSL, trusts by default; never freed. NULL: there are none. */
    const char *(*get_authorities)(bool of_curl);
};

/* NULL: this process is not confined. */
const struct dc_broker *dc_broker(void);
/* Once, before the first thread starts. */
void dc_broker_set(const struct dc_broker *broker);

/* open(2) of a source for reading, with these flags beside, here or by the parent. */
int dc_broker_open_source(const char *path, int flags);
