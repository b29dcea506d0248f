// SPDX-License-Identifier: Apache-2.0
/* rpc/msg.h - builds protobuf-c messages that protobuf_c_message_free_unpacked() can free. */
#pragma once
#include <protobuf-c/protobuf-c.h>
#include <stddef.h>

#include "base/text/text.h"
#include "decant/err.h"

/* Returns an empty message of this type, or NULL if out of memory. */
void *dc_msg_new(const ProtobufCMessageDescriptor *desc);
/* Returns a deep copy, or NULL if out of memory. */
void *dc_msg_copy(const ProtobufCMessage *msg);
/* Allocates an array of `n` NULL pointers and stores it at `ret`. Fails with DC_NO_MEMORY. */
int dc_msg_list(size_t n, void *ret, struct dc_err *err);
/* Sets `*field` to a copy of `value`. Leaves it unchanged if `value` is NULL or empty. */
int dc_msg_text(char **field, const char *value, struct dc_err *err);

/*
 * The layout of every map<string, string> entry in protobuf-c 1.4. tests/unit/rpc/test_msg.c
 * checks it against the generated types.
 */
struct dc_msg_entry {
    ProtobufCMessage base;
    char *key;
    char *value;
};

/*
 * Sets a map<string, string> field, given pointers to its count and array, and its `entry`
 * type. Freeing the message frees the entries, even after a failure.
 */
int dc_msg_map(const ProtobufCMessageDescriptor *entry, struct dc_kvs pairs, size_t *n,
               void *entries, struct dc_err *err);
/* Sets a repeated string field. Freeing the message frees the copies, even after a failure. */
int dc_msg_texts(const char *const *items, size_t count, size_t *n, char ***ret,
                 struct dc_err *err);
/*
 * Returns the value for `key`, or NULL. For duplicate keys the last wins, as protobuf
 * specifies.
 */
const char *dc_map_get(size_t n, const void *entries, const char *key);
