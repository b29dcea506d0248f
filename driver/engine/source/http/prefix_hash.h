// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/prefix_hash.h - checks that a restarted download repeats the bytes received
 * earlier.
 *
 * If it does, the download can continue, whatever version the server reports.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

struct source_prefix;

struct source_prefix *source_prefix_new(void); /* Returns NULL if out of memory. */
void source_prefix_free(struct source_prefix *p);
/* Forgets all bytes added so far. */
void source_prefix_reset(struct source_prefix *p);
/* Hashes bytes received for the first time. */
void source_prefix_add(struct source_prefix *p, const void *data, size_t len);
/* Starts a comparison. Pass the repeated bytes, from offset 0, to source_prefix_compare(). */
void source_prefix_restart(struct source_prefix *p);
void source_prefix_compare(struct source_prefix *p, const void *data, size_t len);
/*
 * Returns true if the hashes match. Call once as many bytes have been compared as were added.
 */
bool source_prefix_same(const struct source_prefix *p);
