// SPDX-License-Identifier: Apache-2.0
/* A format that holds only a disk must not silently omit the files beside it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "lib/tool.h"
#include "push/disk_file.h"

static enum dc_err_kind open_as(const char *directory, enum dc_push_content content,
                                struct dc_err *err)
{
    struct dc_disk_file file = {0};

    dc_err_clear(err);
    (void)dc_disk_file_open(directory, NULL, DC_EXPORT_QCOW2, content, NULL, &file, err);
    dc_disk_file_close(&file);
    return err->kind;
}

static void other_files_are_omitted_only_on_request(void **state)
{
    char directory[] = "/tmp/decant-disk-file-XXXXXX", disk[64], key[64];
    struct dc_err err = {0};

    (void)state;
    assert_non_null(mkdtemp(directory));
    (void)snprintf(disk, sizeof disk, "%s/disk.img", directory);
    (void)snprintf(key, sizeof key, "%s/luks.key", directory);
    t_write_file(disk, "disk", 4);
    assert_int_equal(open_as(directory, DC_PUSH_SOLE_IMAGE, &err), DC_OK);
    t_write_file(key, "key", 3);
    assert_int_equal(open_as(directory, DC_PUSH_IMAGE, &err), DC_OK);
    assert_int_equal(open_as(directory, DC_PUSH_SOLE_IMAGE, &err), DC_NOT_EMPTY);
    assert_string_equal(err.msg, "files beside disk.img (1): luks.key");
    assert_int_equal(unlink(disk) | unlink(key) | rmdir(directory), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(other_files_are_omitted_only_on_request),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
