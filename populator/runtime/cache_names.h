// SPDX-License-Identifier: Apache-2.0
/* runtime/cache_names.h - the labels and annotations of the caches of Imports: see agents/cache_claim.h. */
#pragma once
#include "runtime/names.h"

/* Annotations of a DataVolume, for its Import; of a DataSource or DataImportCron, for the Clones of its image. */
#define DC_NOTE_CACHE  DC_PREFIX "cache"  /* "true": they have a cache */
#define DC_NOTE_SPARES DC_PREFIX "spares" /* ... with so many spares */

/* Labels of a cache claim, beside DC_LABEL_CLAIM_NS, the namespace of the Import or Clone that it names. */
#define DC_LABEL_CACHE         DC_PREFIX "cache"        /* "volume" or "spare" */
#define DC_LABEL_CACHE_SOURCE  DC_PREFIX "cache-source" /* see struct dc_cache_key */
#define DC_LABEL_CACHE_VERSION DC_PREFIX "cache-version"
#define DC_LABEL_CACHE_SHAPE   DC_PREFIX "cache-shape"
/* Of a spare: the name of the cached volume's claim. */
#define DC_LABEL_SPARE_OF DC_PREFIX "spare-of"
/* The same of a local copy. */
#define DC_LABEL_COPY_OF DC_PREFIX "cache-copy-of"
/* Of a hidden claim: that name, if its data comes from there or from a spare of it; the UID of that spare. */
#define DC_LABEL_CACHED_IN DC_PREFIX "cached-in"
#define DC_LABEL_SPARE     DC_PREFIX "spare"

/* Annotations of a cache claim. Times are milliseconds since 1970. */
#define DC_NOTE_CACHE_SEEN     DC_PREFIX "cache-seen" /* when the source had that version */
#define DC_NOTE_CACHE_ADMITTED DC_PREFIX "cache-admitted"
#define DC_NOTE_CACHE_USED     DC_PREFIX "cache-used" /* or marked with a reason */
#define DC_NOTE_CACHE_REASON   DC_PREFIX "cache-reason"
#define DC_NOTE_CACHE_MESSAGE  DC_PREFIX "cache-message"
/* Of a hidden claim that takes a spare: its PersistentVolume. */
#define DC_NOTE_SPARE_VOLUME DC_PREFIX "spare-volume"
/* Of a cached volume, and of the hidden claim that fills it: FillStatus.content_sum. */
#define DC_NOTE_CONTENT_SUM DC_PREFIX "content-sum"
/* Of a volume that was made from a cached one: DC_NOTE_POPULATED is from the fill of that. */
#define DC_NOTE_INHERITED DC_PREFIX "digest-inherited"
/* The reclaim policy that a PV had before we overrode it. */
#define DC_NOTE_RECLAIM_POLICY DC_PREFIX "reclaim-policy"
