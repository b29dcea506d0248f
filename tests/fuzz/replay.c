// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/replay.c - runs a fuzz target on the given files, and on those in the given directories.
 */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fuzz/fuzz.h"

/* The largest input. libFuzzer's default limit is 4 KiB. */
#define INPUT_MAX (1u << 20)

static int replay_file(int dir, const char *name)
{
    struct stat st;
    int fd = openat(dir, name, O_RDONLY | O_CLOEXEC);

    if (fd < 0 || fstat(fd, &st) != 0 || st.st_size > INPUT_MAX) {
        perror(name);
        return -1;
    }
    /* Allocate the exact size, so that a sanitizer detects reads past the end. */
    uint8_t *data = malloc(st.st_size > 0 ? (size_t)st.st_size : 1);
    ssize_t n = data ? read(fd, data, (size_t)st.st_size) : -1;
    (void)close(fd);
    if (n == st.st_size)
        (void)LLVMFuzzerTestOneInput(data, (size_t)n);
    free(data);
    return n == st.st_size ? 1 : -1;
}

/* Returns the number of files, or -1 if one could not be read. */
static int replay_folder(const char *path)
{
    DIR *d = opendir(path);
    int files = 0, one = 0;

    if (!d) {
        perror(path);
        return -1;
    }
    for (struct dirent *e = readdir(d); e && one >= 0; e = readdir(d)) {
        if (e->d_type == DT_DIR)
            continue;
        one = replay_file(dirfd(d), e->d_name);
        files += one;
    }
    (void)closedir(d);
    return one < 0 ? -1 : files;
}

int main(int argc, char **argv)
{
    int files = 0;

    for (int i = 1; i < argc; i++) {
        struct stat st;
        int n = stat(argv[i], &st) == 0 && S_ISDIR(st.st_mode) ? replay_folder(argv[i])
                                                               : replay_file(AT_FDCWD, argv[i]);

        if (n < 0)
            return 1;
        files += n;
    }
    if (files == 0) {
        (void)fprintf(stderr, "usage: %s FILE-OR-FOLDER...; there was no input\n", argv[0]);
        return 2;
    }
    printf("%d inputs\n", files);
    return 0;
}
