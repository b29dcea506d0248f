// SPDX-License-Identifier: Apache-2.0
/* test_handover_log.c - handovers are found again after a torn line and after a rotation. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/system/files.h"
#include "lib/test.h"
#include "node/state/handover_log.h"

static char dir[64], path[96];

static void add_handover(const char *key, const char *claim)
{
    dc_autojson json_t *handover = json_pack("{ss ss}", "key", key, "claim", claim);

    assert_int_equal(dc_handover_log_add(dir, handover, &(struct dc_err){0}), 0);
}

static void expect_claim(const char *key, const char *claim)
{
    dc_autojson json_t *wanted = json_pack("{sn}", key);

    assert_int_equal(dc_handover_log_find(dir, wanted, &(struct dc_err){0}), 0);
    assert_int_equal(json_object_size(wanted), 1);
    assert_string_equal(dc_json_text_or_empty(json_object_get(wanted, key), "claim"), claim);
}

static int create_dir(void **state)
{
    (void)state;
    (void)snprintf(dir, sizeof dir, "/tmp/decant-handovers-XXXXXX");
    assert_non_null(mkdtemp(dir));
    (void)snprintf(path, sizeof path, "%s/handovers.log", dir);
    return 0;
}

static int remove_dir(void **state)
{
    dc_autoclose int parent = open("/tmp", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    (void)state;
    return dc_dir_erase(parent, dir, &(struct dc_err){0});
}

TEST_WITH(log_survives_a_torn_line, create_dir, remove_dir)
{
    expect_claim("a", "");
    add_handover("a", "app/torn");
    assert_int_equal(truncate(path, 15), 0);
    add_handover("b", "app/whole");
    expect_claim("a", "");
    expect_claim("b", "app/whole");
}

TEST_WITH(keeps_one_full_log, create_dir, remove_dir)
{
    add_handover("a", "app/old");
    add_handover("b", "app/first");
    assert_int_equal(truncate(path, DC_HANDOVER_LOG_BYTES), 0);
    add_handover("b", "app/second");
    expect_claim("a", "app/old");
    expect_claim("b", "app/second");
    assert_int_equal(truncate(path, DC_HANDOVER_LOG_BYTES), 0);
    add_handover("c", "app/new");
    expect_claim("a", "");
    expect_claim("b", "app/second");
}

TEST_WITH(unreadable_log_is_reported, create_dir, remove_dir)
{
    dc_autojson json_t *wanted = json_pack("{sn}", "a");

    assert_int_equal(symlink(".", path), 0);
    assert_int_equal(dc_handover_log_find(dir, wanted, &(struct dc_err){0}), -1);
    assert_int_equal(dc_handover_log_add(dir, wanted, &(struct dc_err){0}), -1);
}
