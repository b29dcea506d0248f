// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/source_version.h - identifies a version of a source by a digest.
 *
 * A DataImportCron names each image after such a digest. A URL can serve something else by the
 * time it is imported, so the image's Import is pinned: it populates a PVC only from that
 * version.
 */
#pragma once
#include "base/crypto/digest.h"
#include "runtime/names.h"

/* Annotation of a DataImportCron and its images: the digest of the wanted version. */
#define DC_ANNOTATION_DESIRED_DIGEST DC_ANNOTATION_CDI_IMPORT "sourceDesiredDigest"
/* Annotation of an Import: the digest of the only version that it may read. */
#define DC_ANNOTATION_PINNED_VERSION DC_PREFIX "pinned-version"

/* The reason that a pinned Import reports while its source offers another version. */
#define DC_VERSION_UNAVAILABLE "VersionUnavailable"

/*
 * The digest that stands for a text, such as an ETag, a date or a UID. "" if the text is empty.
 */
void dc_hash_version(const char *text, char ret[DC_DIGEST_TEXT]);
