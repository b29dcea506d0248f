// SPDX-License-Identifier: Apache-2.0
/* The library does not overwrite its source, and does not read a disk that is in use. */
#include "pipeline/fixture.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/test.h"
#include "lib/tool.h"

#define SOURCE_FILE(path) .source = {.kind = DC_SOURCE_FILE, .url = (path)}
#define TO_FILE(path)     .target = DC_TARGET_FILE, .target_path = (path)

/* Enters a new directory with the image "source", and other names for both. */
static int enter_place(void **state)
{
    assert_int_equal(t_place_open(state), 0);
    const struct t_place *p = *state;

    assert_int_equal(chdir(p->dir), 0);
    t_write_file("source", p->image, T_PLACE_BYTES);
    assert_int_equal(link("source", "hard"), 0);
    assert_int_equal(link("source", "journal.tmp"), 0);
    assert_int_equal(symlink("source", "soft"), 0);
    assert_int_equal(symlink(".", "here"), 0);
    return 0;
}

static int leave_place(void **state)
{
    const struct t_place *p = *state;
    char command[128];

    snprintf(command, sizeof command, "find %s -mindepth 1 -delete", p->dir);
    assert_int_equal(t_run(command), 0);
    assert_int_equal(chdir("/"), 0);
    return t_place_close(state);
}

static void assert_refused(const struct t_place *p, const struct dc_fill_spec *spec,
                           enum dc_err_kind kind, const char *text)
{
    struct dc_err err = {0};
    size_t len = 0;

    assert_int_equal(dc_fill_run(spec, NULL, NULL, &err), -1);
    if (err.kind != kind || !strstr(err.msg, text))
        fail_msg("expected \"%s\", got %s: %s", text, dc_err_reason(err.kind), err.msg);
    char *left = t_read_file("source", &len);
    assert_int_equal(len, T_PLACE_BYTES);
    assert_memory_equal(left, p->image, len);
    free(left);
    assert_int_equal(access("target", F_OK), -1);
}

TEST_WITH(conflicting_paths_are_refused, enter_place, leave_place)
{
    const int fd = open("source", O_RDONLY | O_CLOEXEC);
    const struct {
        struct dc_fill_spec spec;
        const char *text;
    } rows[] = {
        {{SOURCE_FILE("source"), TO_FILE("source")}, "is the source itself"},
        {{SOURCE_FILE("source"), TO_FILE("hard")}, "is the source itself"},
        {{SOURCE_FILE("soft"), TO_FILE("here/source")}, "is the source itself"},
        {{.source = {.kind = DC_SOURCE_STREAM, .url = "stream", .fd = fd}, TO_FILE("source")},
         "is the source itself"},
        {{.source = {.kind = DC_SOURCE_VOLUME, .url = "source"}, TO_FILE("source")},
         "is the source itself"},
        {{.source = {.kind = DC_SOURCE_IMAGE_FILE, .url = "oci-archive:source"},
          TO_FILE("hard")},
         "is the source itself"},
        {{SOURCE_FILE("source"), TO_FILE("target"), .journal_path = "hard"},
         "journal hard is the source"},
        {{SOURCE_FILE("source"), TO_FILE("target"), .journal_path = "here/target"},
         "is the target itself"},
        {{SOURCE_FILE("source"), TO_FILE("target"), .journal_path = "journal"}, ".tmp"},
        {{SOURCE_FILE("source"), TO_FILE("j.tmp"), .journal_path = "j"}, ".tmp"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++)
        assert_refused(*state, &rows[i].spec, DC_BAD_INPUT, rows[i].text);
    close(fd);
}

/* The source is missing, so that nothing is created in /dev even if the check is. */
TEST_WITH(files_in_dev_are_refused, enter_place, leave_place)
{
    const struct dc_fill_spec target = {SOURCE_FILE("missing"), TO_FILE("/dev/decant-test")};
    const struct dc_fill_spec journal = {SOURCE_FILE("missing"), TO_FILE("target"),
                                         .journal_path = "/dev/decant-test"};

    assert_refused(*state, &target, DC_BAD_INPUT, "is in /dev");
    assert_refused(*state, &journal, DC_BAD_INPUT, "is in /dev");
}

static void write_descriptor(void)
{
    static const char text[] = "# Disk DescriptorFile\nversion=1\nparentCID=ffffffff\n"
                               "createType=\"custom\"\nRW 2048 FLAT \"source\" 0\n";

    t_write_file("vm.vmdk", text, strlen(text));
}

TEST_WITH(an_extent_is_neither_target_nor_journal, enter_place, leave_place)
{
    const struct dc_fill_spec target = {SOURCE_FILE("vm.vmdk"), TO_FILE("hard")};
    const struct dc_fill_spec journal = {SOURCE_FILE("vm.vmdk"), TO_FILE("target"),
                                         .journal_path = "journal"};

    write_descriptor();
    assert_refused(*state, &target, DC_PRECONDITION, "is part of the source");
    assert_refused(*state, &journal, DC_PRECONDITION, "is part of the source");
}

TEST_WITH(an_extent_is_not_the_target_of_a_second_fill_in_a_group, enter_place, leave_place)
{
    struct dc_fill_spec spec = {SOURCE_FILE("vm.vmdk"), TO_FILE("first")};
    struct t_fill first = {0}, second = {0};
    struct dc_err err = {0};

    write_descriptor();
    assert_int_equal(dc_fill_group_new(&spec.group, &err), 0);
    t_fill_start(&first, &spec);
    spec.target_path = "hard";
    assert_int_equal(t_fill_start_on(&second, first.loop, &spec, &err), 0);
    while (!second.ended)
        t_fill_turn(&second, 10);
    t_fill_wait(&first);
    dc_fill_group_free(spec.group);
    assert_int_equal(first.err.kind, DC_OK);
    assert_int_equal(second.err.kind, DC_PRECONDITION);
}

TEST_WITH(a_source_that_a_vm_writes_is_refused, enter_place, leave_place)
{
    struct flock qemu_writes = {.l_type = F_RDLCK, .l_start = 101, .l_len = 1};
    const int vm = open("source", O_RDWR | O_CLOEXEC),
              fd = open("source", O_RDONLY | O_CLOEXEC);
    const struct dc_fill_spec file = {SOURCE_FILE("source"), TO_FILE("target")};
    const struct dc_fill_spec stream = {
        .source = {.kind = DC_SOURCE_STREAM, .url = "stream", .fd = fd}, TO_FILE("target")};

    assert_int_equal(fcntl(vm, F_OFD_SETLK, &qemu_writes), 0);
    assert_refused(*state, &file, DC_CHANGED, "locked for writing");
    assert_refused(*state, &stream, DC_CHANGED, "locked for writing");
    close(vm);
    close(fd);
}

TEST_WITH(a_source_is_held_only_until_the_fill_ends, enter_place, leave_place)
{
    const struct dc_fill_spec spec = {SOURCE_FILE("source"), TO_FILE("target")};
    struct flock during = {.l_type = F_WRLCK}, after = during;
    const int fd = open("source", O_RDWR | O_CLOEXEC);
    struct t_fill t = {0};

    t_fill_start(&t, &spec);
    assert_int_equal(fcntl(fd, F_OFD_GETLK, &during), 0);
    t_fill_wait(&t);
    assert_int_equal(fcntl(fd, F_OFD_GETLK, &after), 0);
    assert_int_equal(t.err.kind, DC_OK);
    assert_int_equal(during.l_type, F_RDLCK);
    assert_int_equal(after.l_type, F_UNLCK);
    close(fd);
}
