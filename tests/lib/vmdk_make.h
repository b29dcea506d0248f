// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/vmdk_make.h - builds VMDK images in memory, with the layouts of different programs.
 *
 * The disk is described by one character for each grain: '.' is unallocated, '0' is a zero
 * entry, and any other character is the seed of the grain's data.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum t_vmdk_layout {
    T_VMDK_SPARSE, /* header, descriptor, directory and tables twice, grains          */
    T_VMDK_FRONT,  /* compressed grains behind all tables, and an end marker: open-vmdk */
    T_VMDK_BARE,   /* the same without an end marker: QEMU                             */
    T_VMDK_FOOTER, /* tables among the grains, a footer at the end: VirtualBox, ovftool */
};

struct t_vmdk_ways {
    enum t_vmdk_layout layout;
    const char *grains;
    uint32_t grain_bytes;   /* 0 means 64 KiB. */
    uint32_t table_entries; /* 0 means 512. */
    uint32_t less;          /* The last grain is this many bytes shorter. */
    bool backwards;         /* Store the grains in reverse order. */
};

struct t_vmdk {
    uint8_t *file;
    size_t len, room;
    char *volume; /* The expected content of the disk. */
    uint64_t size;
    uint64_t front;       /* The number of bytes before the first grain. */
    uint64_t dir, tables; /* The offsets of the directory and tables that are in effect. */
    uint64_t data;        /* The offset of the first grain or its marker. */
};

void t_vmdk_new(struct t_vmdk *v, const struct t_vmdk_ways *options);
void t_vmdk_free(struct t_vmdk *v);
/* Writes the lowest `bytes` bytes of n, in the file's byte order. */
void t_vmdk_put(struct t_vmdk *v, uint64_t at, uint64_t n, unsigned bytes);
