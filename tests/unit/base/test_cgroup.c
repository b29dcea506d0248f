// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_cgroup.c - the limits of cgroups, in both versions. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/system/cgroup.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"

static char root[FIXTURE_DIR];

static void put(const char *name, const char *line)
{
    char path[256];

    snprintf(path, sizeof path, "%s/%s", root, name);
    for (char *at = path + strlen(root); (at = strchr(at + 1, '/')) != NULL; *at = '/') {
        *at = '\0';
        (void)mkdir(path, 0700);
    }
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    fprintf(f, "%s\n", line);
    assert_int_equal(fclose(f), 0);
}

TEST(lowest_memory_limit_applies_in_cgroup_v2)
{
    fixture_dir(root);
    assert_int_equal(dc_cgroup_find_memory_bytes(root), 0);
    put("proc/self/cgroup", "0::/pod/agent");
    put("sys/fs/cgroup/pod/agent/memory.max", "max");
    assert_int_equal(dc_cgroup_find_memory_bytes(root), 0);
    put("sys/fs/cgroup/pod/memory.max", "8192");
    assert_int_equal(dc_cgroup_find_memory_bytes(root), 8192);
    put("sys/fs/cgroup/pod/agent/memory.max", "4096");
    assert_int_equal(dc_cgroup_find_memory_bytes(root), 4096);
    put("proc/self/cgroup", "0::/"); /* in a cgroup namespace */
    put("sys/fs/cgroup/memory.max", "16384");
    assert_int_equal(dc_cgroup_find_memory_bytes(root), 16384);
    fixture_remove(root);
}

/* A container has its own cgroup mounted at the root, but /proc shows the host's path. */
TEST(containers_memory_limit_is_found_in_cgroup_v1)
{
    fixture_dir(root);
    put("proc/self/cgroup", "5:cpu,cpuacct:/pod/agent\n4:memory:/pod/agent\n0::/");
    put("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
    assert_int_equal(dc_cgroup_find_memory_bytes(root), 0);
    put("sys/fs/cgroup/memory/memory.limit_in_bytes", "4096");
    assert_int_equal(dc_cgroup_find_memory_bytes(root), 4096);
    fixture_remove(root);
}

TEST(cpu_quota_gives_the_processor_count)
{
    fixture_dir(root);
    put("proc/self/cgroup", "0::/pod/agent");
    put("sys/fs/cgroup/pod/agent/cpu.max", "max 100000");
    assert_int_equal(dc_cgroup_find_processors(root), 0);
    put("sys/fs/cgroup/pod/cpu.max", "800000 50000");
    assert_int_equal(dc_cgroup_find_processors(root), 16);
    put("sys/fs/cgroup/pod/agent/cpu.max", "5000 100000");
    assert_int_equal(dc_cgroup_find_processors(root), 1);

    put("proc/self/cgroup", "6:cpuset:/other\n5:cpuacct,cpu:/pod/agent");
    put("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000");
    put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1");
    assert_int_equal(dc_cgroup_find_processors(root), 0);
    put("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "250000");
    assert_int_equal(dc_cgroup_find_processors(root), 3);
    fixture_remove(root);
}
