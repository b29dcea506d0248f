// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/qcow2_make.h - builds qcow2 images in memory, including layouts that no real
 * program writes.
 *
 * The file has a header, the L1 table, and then clusters in the order of their allocation.
 * `volume` tracks the expected content.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { T_QCOW2_VERSION_2 = 2, T_QCOW2_VERSION_3 = 3 };

#define T_QCOW2_COPIED (1ull << 63)
#define T_QCOW2_PACKED (1ull << 62)

struct t_qcow2 {
    uint8_t *file;
    size_t len, room;
    unsigned bits, entry; /* The cluster size as a power of two, and the size of an L2 entry. */
    uint64_t l1;
    char *volume; /* The expected content of the disk, or NULL above 64 MiB. */
    uint64_t size;
};

/* Creates an image without allocated clusters. */
void t_qcow2_new(struct t_qcow2 *q, unsigned version, unsigned bits, bool extended,
                 uint64_t size);
void t_qcow2_free(struct t_qcow2 *q);

/* These write a field in the file's byte order. */
void t_qcow2_put32(struct t_qcow2 *q, uint64_t at, uint32_t n);
void t_qcow2_put64(struct t_qcow2 *q, uint64_t at, uint64_t n);
uint64_t t_qcow2_get64(const struct t_qcow2 *q, uint64_t at);

/* Appends clusters of zeros to the file, and returns their offset. */
uint64_t t_qcow2_alloc(struct t_qcow2 *q, size_t clusters);
/* Returns the offset of a guest cluster's L2 entry, and creates its table if necessary. */
uint64_t t_qcow2_entry(struct t_qcow2 *q, uint64_t cluster);

/* Map a guest cluster to the file's bytes at host, which are filled from a pattern. */
void t_qcow2_data(struct t_qcow2 *q, uint64_t cluster, uint64_t host, unsigned seed);
/* Like t_qcow2_data(), but maps only the subclusters in the bit mask `allocated`. */
void t_qcow2_sub(struct t_qcow2 *q, uint64_t cluster, uint64_t host, unsigned seed,
                 uint32_t allocated);
/* Writes a compressed cluster at `host`, which need not be aligned. Returns its end. */
uint64_t t_qcow2_packed(struct t_qcow2 *q, uint64_t cluster, uint64_t host, unsigned seed);
