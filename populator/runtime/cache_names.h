// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/cache_names.h - the labels and annotations of the volume cache. See
 * shared/volumes/cache_pvc.h.
 */
#pragma once
#include "runtime/names.h"

/*
 * Annotations that request caching: on a DataVolume for its Import, and on a DataSource or
 * DataImportCron for Clones of its image.
 */
#define DC_ANNOTATION_CACHE  DC_PREFIX "cache"  /* "true" enables the cache. */
#define DC_ANNOTATION_SPARES DC_PREFIX "spares" /* Number of pre-populated spare volumes. */

/*
 * Labels on the cache's PVCs. These also have DC_LABEL_CLAIM_NS, with the namespace of their
 * Import, Clone or DataSource.
 */
#define DC_LABEL_CACHE         DC_PREFIX "cache"        /* "volume" or "spare". */
#define DC_LABEL_CACHE_SOURCE  DC_PREFIX "cache-source" /* See struct dc_cache_key. */
#define DC_LABEL_CACHE_VERSION DC_PREFIX "cache-version"
#define DC_LABEL_CACHE_SHAPE   DC_PREFIX "cache-shape"
/* Label on a spare PVC: the name of the cached PVC that it is cloned from. */
#define DC_LABEL_SPARE_OF DC_PREFIX "spare-of"
/* Label on a copy of a cached PVC for other nodes: the name of the original. */
#define DC_LABEL_COPY_OF DC_PREFIX "cache-copy-of"
/*
 * Labels on a temporary PVC that is populated from the cache: the name of the cached PVC, and
 * the UID of the spare that it uses, if any.
 */
#define DC_LABEL_CACHED_IN DC_PREFIX "cached-in"
#define DC_LABEL_SPARE     DC_PREFIX "spare"

/* Annotations on the cache's PVCs. Times are in milliseconds since the epoch. */
/* When the source version was seen. */
#define DC_ANNOTATION_CACHE_SEEN     DC_PREFIX "cache-seen"
#define DC_ANNOTATION_CACHE_ADMITTED DC_PREFIX "cache-admitted"
/* When the PVC was last used, or was given a failure reason. */
#define DC_ANNOTATION_CACHE_USED    DC_PREFIX "cache-used"
#define DC_ANNOTATION_CACHE_REASON  DC_PREFIX "cache-reason"
#define DC_ANNOTATION_CACHE_MESSAGE DC_PREFIX "cache-message"
/*
 * Annotations on the cache's PVCs for a DataSource: the version as JSON (see
 * shared/volumes/clone_origin.h), the bytes that the first user's PVC requested, and when a
 * user's PVC last used this volume or its predecessor.
 */
#define DC_ANNOTATION_CACHE_TARGET  DC_PREFIX "cache-target"
#define DC_ANNOTATION_CACHE_REQUEST DC_PREFIX "cache-request"
#define DC_ANNOTATION_CACHE_WANTED  DC_PREFIX "cache-wanted"
/* Annotation on a temporary PVC that takes over a spare: the name of the spare's PV. */
#define DC_ANNOTATION_SPARE_VOLUME DC_PREFIX "spare-volume"
/*
 * Annotation on a cached volume and on the temporary PVC that populates it: the checksum from
 * FillStatus.content_sum.
 */
#define DC_ANNOTATION_CONTENT_SUM DC_PREFIX "content-sum"
/*
 * Annotation on a volume cloned from the cache: its digest in DC_ANNOTATION_POPULATED was
 * computed for the cached volume.
 */
#define DC_ANNOTATION_INHERITED DC_PREFIX "digest-inherited"
/* The reclaim policy that a PV had before we overrode it. */
#define DC_ANNOTATION_RECLAIM_POLICY DC_PREFIX "reclaim-policy"
