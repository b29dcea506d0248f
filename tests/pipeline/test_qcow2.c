// SPDX-License-Identifier: Apache-2.0
/* pipeline/test_qcow2.c - every image that qemu-img writes reads as qemu-img reads it. */
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/num.h"
#include "lib/image_read.h"
#include "lib/test.h"

static char dir[64];

static int setup(void **state)
{
    const char *tmp = getenv("TMPDIR");

    (void)state;
    snprintf(dir, sizeof dir, "%s/qcow2-XXXXXX", tmp ? tmp : "/tmp");
    return mkdtemp(dir) ? 0 : -1;
}

__attribute__((format(printf, 1, 2))) static void sh(const char *fmt, ...)
{
    char line[1024];
    va_list ap;

    va_start(ap, fmt);
    int n = snprintf(line, sizeof line, "cd '%s' || exit 1; ", dir);
    vsnprintf(line + n, sizeof line - (size_t)n, fmt, ap);
    va_end(ap);
    pid_t pid = fork();
    if (pid == 0) {
        execl("/bin/sh", "sh", "-ec", line, (char *)NULL);
        _exit(127);
    }
    int status = 0;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    if (status != 0)
        fail_msg("%s", line);
}

static int teardown(void **state)
{
    (void)state;
    sh("rm -rf '%s'", dir);
    return 0;
}

static char *slurp(const char *name, size_t *ret_len)
{
    char path[128];
    struct stat st = {0};

    snprintf(path, sizeof path, "%s/%s", dir, name);
    int fd = open(path, O_RDONLY);
    assert_true(fd >= 0 && fstat(fd, &st) == 0);
    char *bytes = malloc((size_t)st.st_size + 1);
    for (size_t at = 0; at < (size_t)st.st_size;) {
        ssize_t n = read(fd, bytes + at, (size_t)st.st_size - at);
        assert_true(n > 0);
        at += (size_t)n;
    }
    close(fd);
    *ret_len = (size_t)st.st_size;
    return bytes;
}

/* A volume with data, holes of many sizes, and text that compresses. */
static void raw_make(const char *name, size_t len)
{
    char path[128], *b = calloc(1, len);
    uint64_t x = 88172645463325252ull;

    for (size_t i = 0; i < len; i++) {
        x ^= x << 13;
        x ^= x >> 7;
        x ^= x << 17;
        size_t small = i >> 12, large = i >> 18;
        if (large % 5 == 3 || (large % 5 == 1 && small % 3 != 0))
            continue;
        b[i] = large % 5 == 2 ? "all work and no play "[i % 21] : (char)(x % 17 * (i % 3));
    }
    snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    assert_true(f && fwrite(b, 1, len, f) == len && fclose(f) == 0);
    free(b);
}

static const struct t_image_ways all_ways[] = {
    {0},
    {.fragment = 4096, .wait_every = 3, .cap = 4096},
    {.fragment = 777, .block = 4096, .cap = 8192, .keep = true},
    {.keeps = 1, .keep = true, .cap = 4096, .block = 4096},
    {.keeps = 4, .keep = true, .patient = true, .wait_every = 5},
    {.keeps = 8, .keep = true, .cap = 1 << 20, .block = 4096, .threads = 3},
    {.keeps = 3, .memory = 1 << 16, .keep = true, .threads = 1, .cap = 1 << 18},
    {.whole = true, .cap = 1 << 18},
    {.whole = true, .keeps = 5, .keep = true, .patient = true},
    {.stream = true, .wait_every = 9},
    {.stream = true, .fragment = 999, .block = 4096, .cap = 8192, .keep = true, .keeps = 3},
    {.stream = true, .memory = 1 << 16, .cap = 1 << 17},
};

/* Checks that every way of reading gives the same data as qemu-img. */
static void same(const char *name, const char *what)
{
    size_t file_len = 0, raw_len = 0;

    sh("qemu-img convert -O raw %s oracle.raw", name);
    char *file = slurp(name, &file_len), *raw = slurp("oracle.raw", &raw_len);
    for (size_t i = 0; i < DC_LEN(all_ways); i++) {
        struct t_image_result got;
        struct dc_err err = {0};

        if (t_image_read(file, file_len, &all_ways[i], &got, &err) != 0) {
            if (err.kind == DC_UNSUPPORTED && all_ways[i].whole)
                continue;
            fail_msg("%s, way %zu: %s", what, i, err.msg);
        }
        if (got.came != got.len || raw_len < got.len || memcmp(got.bytes, raw, got.len) != 0)
            fail_msg("%s, way %zu: %llu of %zu bytes, not the same", what, i,
                     (unsigned long long)got.came, got.len);
        free(got.bytes);
    }
    free(file);
    free(raw);
}

TEST(images_from_qemu_img_are_read)
{
    static const char *const options[] = {
        "cluster_size=512,compat=1.1",
        "cluster_size=512,compat=0.10",
        "cluster_size=4096,compat=1.1",
        "cluster_size=4096,compat=0.10",
        "cluster_size=64k,compat=1.1",
        "cluster_size=64k,compat=0.10",
        "cluster_size=2M,compat=1.1",
        "cluster_size=2M,compat=0.10",
        "cluster_size=64k,preallocation=metadata",
        "cluster_size=4096,preallocation=falloc",
        "cluster_size=64k,preallocation=full",
        "cluster_size=16k,extended_l2=on",
        "cluster_size=64k,extended_l2=on",
        "cluster_size=2M,extended_l2=on",
        "cluster_size=64k,extended_l2=on,preallocation=metadata",
        "cluster_size=64k,lazy_refcounts=on",
        "cluster_size=1k,refcount_bits=1",
    };

    raw_make("in.raw", 3 * 1000 * 1024 + 512 * 3);
    for (size_t i = 0; i < DC_LEN(options); i++) {
        sh("rm -f a.qcow2; qemu-img convert -f raw -O qcow2 -o %s in.raw a.qcow2", options[i]);
        same("a.qcow2", options[i]);
    }
}

TEST(compressed_images_are_read)
{
    static const char *const sizes[] = {"512", "4096", "64k", "2M"};
    static const char *const kinds[] = {"compat=0.10", "compression_type=zlib",
                                        "compression_type=zstd"};
    char what[128];

    raw_make("in.raw", 5 * 1000 * 1024 + 512);
    for (size_t i = 0; i < DC_LEN(sizes) * DC_LEN(kinds); i++) {
        snprintf(what, sizeof what, "cluster_size=%s,%s", sizes[i % DC_LEN(sizes)],
                 kinds[i / DC_LEN(sizes)]);
        sh("rm -f a.qcow2; qemu-img convert -c -f raw -O qcow2 -o %s in.raw a.qcow2", what);
        same("a.qcow2", what);
    }
    sh("rm -f a.qcow2; qemu-img convert -c -f raw -O qcow2 -o "
       "cluster_size=64k,extended_l2=on,compression_type=zstd in.raw a.qcow2");
    same("a.qcow2", "compressed with extended L2 entries");
}

TEST(images_of_odd_sizes_are_read)
{
    static const size_t sizes[] = {0, 512, 65536, 65536 + 512, 1000000, 1000448, 2097152 - 512};
    char what[64];

    for (size_t i = 0; i < DC_LEN(sizes); i++) {
        raw_make("in.raw", sizes[i]);
        snprintf(what, sizeof what, "%zu bytes", sizes[i]);
        sh("rm -f a.qcow2; qemu-img convert -f raw -O qcow2 in.raw a.qcow2");
        same("a.qcow2", what);
        if (sizes[i] == 0)
            continue;
        sh("rm -f a.qcow2; qemu-img convert -c -f raw -O qcow2 in.raw a.qcow2");
        same("a.qcow2", what);
        sh("rm -f a.qcow2; qemu-img create -q -f qcow2 a.qcow2 %zu", sizes[i]);
        same("a.qcow2", what);
    }
}

/* What a guest leaves behind: writes in any order, zeros, discards, snapshots, bitmaps. */
TEST(images_modified_by_a_guest_are_read)
{
    static const char *const options[] = {"cluster_size=512",
                                          "cluster_size=4096",
                                          "cluster_size=64k",
                                          "cluster_size=64k,extended_l2=on",
                                          "cluster_size=16k,extended_l2=on",
                                          "cluster_size=64k,compat=0.10"};

    for (size_t i = 0; i < DC_LEN(options); i++) {
        sh("rm -f a.qcow2; qemu-img create -q -f qcow2 -o %s a.qcow2 7M; "
           "qemu-io -c 'write -P 1 3M 300k' -c 'write -P 2 1M 4k' -c 'write -P 3 1028k 512' "
           "-c 'write -P 4 5M 1M' -c 'write -P 5 0 2560' -c 'write -P 6 6143k 3k' a.qcow2 "
           ">/dev/null; qemu-img snapshot -c one a.qcow2; "
           "qemu-io -c 'write -P 7 3100k 70k' -c 'write -z 5200k 128k' -c 'discard 3M 64k' "
           "-c 'write -z -u 5504k 64k' -c 'write -P 8 7167k 1k' -c 'write -P 9 1029k 1536' "
           "a.qcow2 >/dev/null; qemu-img snapshot -c two a.qcow2; "
           "qemu-img snapshot -d one a.qcow2",
           options[i]);
        if (!strstr(options[i], "0.10"))
            sh("qemu-img bitmap --add a.qcow2 b0; qemu-io -c 'write -P 10 2M 5000' a.qcow2 "
               ">/dev/null 2>&1 || qemu-io -c 'write -P 10 2M 5120' a.qcow2 >/dev/null");
        same("a.qcow2", options[i]);
    }
}

int main(void)
{
    return t_run_tests(setup, teardown);
}
