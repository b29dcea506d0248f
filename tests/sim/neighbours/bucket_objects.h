// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/bucket_objects.h - the objects of the simulated bucket, for the calls of bucket.c. */
#pragma once
#include <string.h>

#include "sim/neighbours/bucket.h"

#include "lib/memory_store.h"

struct sim_call;

static inline bool is_same(const char *a, const char *b)
{
    return a && b && strcmp(a, b) == 0;
}

/* Empties the bucket. */
void begin_objects(void);

/* Versioning is enabled at the first lock, so that scenarios cover both kinds of buckets. */
struct memory_bucket *get_bucket(int64_t until_s);

/*
 * Returns {content, writer, key, serial, needs: {URL: serial}}, or NULL if the object is gone.
 */
json_t *find_object(const char *url);

const char *digest_of(const char *content);
/* Returns the URL as the user wrote it; see driver/remote/bucket/object_url.h. */
const char *url_of(const Decant__V1alpha1__HttpSource *object);
/* Returns NULL if the object is not encrypted. */
const char *key_of(const Decant__V1alpha1__HttpSource *object);
const char *folder_of(const char *url);
json_t *get_object(const char *folder, const char *name);
/* Attaches these notes to an object that was just written, and takes ownership of them. */
json_t *describe_object(const char *url, json_t *notes);

/* Stores a real index of the objects in `needs`. With the last of them, it takes 1 MiB. */
void put_index(const char *url, json_t *needs, const char *key);
void lock_object(const char *url, int64_t until_s);
/* Version 0.1 does not know the field. */
int64_t lock_of(const Decant__V1alpha1__HttpSource *to);
bool lacks_locks(int64_t until_s, struct dc_err *err);
/* The ID of a version is its serial. */
const char *version_of(const json_t *object);
/*
 * Lets the agent in neighbours/agent.c read the bucket's current object. `checksum` is NULL for
 * a probe.
 */
void offer_source(const Decant__V1alpha1__Source *from, const char *checksum);

/* Call when the manifests are stored. `folder` ends with a slash. */
void record_complete_backup(const char *folder);
/* Call before a deletion. Fails if this is the index of the last backup of a volume's history. */
void check_history_survives(const char *url);

/* --- bucket_calls.c --- */

/* Opens the store in memory, with the behaviour that sim_bucket_is specifies. */
struct dc_store *open_watched_store(const struct dc_source_spec *spec, int64_t until_s);
void close_watched_store(struct dc_store *store);

bool serve_object(struct sim_call *call);
bool serve_extend(struct sim_call *call);
bool serve_store(struct sim_call *call);
bool serve_sync(struct sim_call *call);
