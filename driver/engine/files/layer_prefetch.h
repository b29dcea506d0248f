// SPDX-License-Identifier: Apache-2.0
/*
 * files/layer_prefetch.h - downloads the archives of a list into memory, ahead of their reader.
 *
 *   layer 0          layer 1   layer 2
 *   [read|####|##..] [#...]    [##..|....|     ]     pieces, one request each
 *         ^------------- the window -----^
 *
 * Registries limit the speed of each connection, and most layers end before the HTTP source has
 * measured that. The archives are therefore cut into pieces, which download at the same time. A
 * piece gets its memory in list order and before its request, so no response waits for the
 * reader. Nothing is stored on the target.
 *
 * Prefetching reports no errors. Whatever it lacks of the current archive, the caller downloads
 * in the ordinary way (files/layer_source.h). The caller also verifies the digests.
 */
#pragma once
#include "files/download.h"

struct layer_prefetch;

/*
 * `lister` is borrowed. Its `parallel_ranges` provide the memory limits, and nothing is
 * prefetched without them.
 */
int layer_prefetch_open(struct lister *lister, unsigned connections,
                        struct layer_prefetch **ret, struct dc_err *err);
void layer_prefetch_close(struct layer_prefetch *p); /* Accepts NULL. */

/*
 * Makes `blob`, one of the list's archives, the current one. The caller already has some of it
 * if `is_resumed`, and then gets no pieces of it.
 */
void layer_prefetch_begin_layer(struct layer_prefetch *p, const struct dc_oci_blob *blob,
                                bool is_resumed);
/* Returns how much of the start of the current archive is in memory or has been requested. */
uint64_t layer_prefetch_count_head(const struct layer_prefetch *p);
/*
 * Copies the next bytes of the current archive to `span->buf`, and sets `span->len`. Returns
 * DC_PULL_END if no more pieces of it will follow, and never fails.
 */
enum dc_pull layer_prefetch_read(struct layer_prefetch *p, struct dc_span *span);
/* Returns the options with which to download the rest of the current archive. */
struct dc_source_options layer_prefetch_get_rest_options(struct layer_prefetch *p);
/* Call once the caller has downloaded the current archive, which frees its connections. */
void layer_prefetch_end_download(struct layer_prefetch *p);

/*
 * Receives and requests pieces. Call whenever the lister's waker has run, after reading.
 * `connections` includes those for the rest of the current archive.
 */
void layer_prefetch_step(struct layer_prefetch *p, unsigned connections);
/* Adds the requests, and the bytes that were received but not read. Accepts NULL. */
void layer_prefetch_add_counts(const struct layer_prefetch *p, struct download_counts *sum);

/* Returns true if any piece is being downloaded. */
bool layer_prefetch_is_running(const struct layer_prefetch *p);
/*
 * Returns true if the current archive might not fail with `why` after layer_prefetch_stop(),
 * because it lacked memory or was combined from ranges. Accepts NULL.
 */
bool layer_prefetch_may_have_caused(const struct layer_prefetch *p, const struct dc_err *why);
/* Discards all pieces, frees their memory and requests no more. Accepts NULL. */
void layer_prefetch_stop(struct layer_prefetch *p);
