// SPDX-License-Identifier: Apache-2.0
/* test_cli_download.c - where a disk is downloaded from, and the file that it becomes. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/transfer/download.h"
#include "lib/dir_fixture.h"
#include "lib/test.h"

/* --- The URL --- */

static json_t *make_export(const char *links)
{
    char text[1024];

    (void)snprintf(text, sizeof text, "{\"status\":{\"links\":{%s}}}", links);
    json_t *made = json_loads(text, 0, NULL);
    assert_non_null(made);
    return made;
}

#define LINK(name, cert, url)                                           \
    "\"" name "\":{\"cert\":\"" cert "\",\"volumes\":[{\"name\":\"d\"," \
    "\"formats\":[{\"format\":\"raw\",\"url\":\"" url "\"}]}],"         \
    "\"manifests\":[{\"type\":\"all\",\"url\":\"" url "/all\"}]}"

TEST(the_external_url_is_preferred)
{
    json_t *both = make_export(
        LINK("internal", "a", "https://in") "," LINK("external", "b", "https://out"));
    json_t *one = make_export(LINK("internal", "", "https://in"));
    json_t *none = make_export("");
    const char *ca;

    assert_string_equal(cli_export_url(both, "raw", &ca), "https://out");
    assert_string_equal(ca, "b");
    assert_string_equal(cli_export_url(both, "manifests", &ca), "https://out/all");
    assert_string_equal(cli_export_url(one, "raw", &ca), "https://in");
    assert_string_equal(ca, "");
    assert_null(cli_export_url(one, "qcow2", &ca));
    assert_null(cli_export_url(none, "raw", &ca));
    json_decref(both);
    json_decref(one);
    json_decref(none);
}

TEST(the_format_follows_the_file_extension)
{
    static const char *const cases[][3] = {
        {"d.qcow2", "qcow2", ""},     {"D.IMG.GZ", "gzip", ""},
        {"d.zst", "zstd", "tar.zst"}, {"pg.tar.gz", "raw", "tar.gz"},
        {"d.vhd", "raw", ""},         {"d.img", "raw", ""},
        {"-", "raw", "tar"},          {"a.gz/d", "raw", "tar"},
    };
    struct cli_formats f;

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        f = cli_choose_formats(CLI_FORMAT_AUTO, cases[i][0]);
        assert_string_equal(f.disk ? f.disk : "", cases[i][1]);
        assert_string_equal(f.files ? f.files : "", cases[i][2]);
    }
    f = cli_choose_formats(CLI_FORMAT_RAW, "d.vmdk");
    assert_string_equal(f.disk, "raw");
    assert_false(f.misnames_disk);
    assert_false(cli_choose_formats(CLI_FORMAT_AUTO, "d.img").misnames_disk);
    assert_true(cli_choose_formats(CLI_FORMAT_AUTO, "d.qcow2.gz").misnames_disk);
}

/* --- The file --- */

static bool ignore_progress(void *arg, uint64_t done)
{
    (void)arg, (void)done;
    return true;
}

TEST(the_file_resumes_stays_sparse_and_is_never_overwritten)
{
    static const char zeros[1 << 20];
    char dir[FIXTURE_DIR], path[96], part[112], digest[DC_DIGEST_TEXT];
    struct cli_target t;
    struct dc_err err = {0};
    struct stat st;

    fixture_dir(dir);
    (void)snprintf(path, sizeof path, "%s/disk", dir);
    (void)snprintf(part, sizeof part, "%s.part", path);
    assert_int_equal(cli_target_open(path, &t, &err), 0);
    assert_int_equal(cli_target_write(&t, "abc", 3, &err), 0);
    /* Two downloads must not write to one file. */
    struct cli_target second;
    assert_int_equal(cli_target_open(path, &second, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);
    dc_err_clear(&err);
    cli_target_close(&second);
    cli_target_close(&t);
    /* A second run resumes the file, and zeros take no space. */
    assert_int_equal(cli_target_open(path, &t, &err), 0);
    assert_int_equal(t.size, 3);
    assert_int_equal(cli_target_write(&t, zeros, sizeof zeros, &err), 0);
    assert_int_equal(stat(part, &st), 0);
    assert_int_equal(st.st_size, 3 + sizeof zeros);
    assert_true(st.st_blocks * 512 < (int)sizeof zeros);
    assert_int_equal(cli_target_reset(&t, &err), 0);
    assert_int_equal(cli_target_write(&t, "abc", 3, &err), 0);
    assert_int_equal(cli_target_digest(&t, ignore_progress, NULL, digest, &err), 0);
    /* FIPS 180-2, appendix B.1. */
    assert_string_equal(
        digest, "sha256:ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
    assert_int_equal(cli_target_finish(&t, &err), 0);
    cli_target_close(&t);
    assert_int_equal(access(part, F_OK), -1);
    /* A finished file is never overwritten. */
    assert_int_equal(cli_target_open(path, &t, &err), -1);
    assert_int_equal(err.kind, DC_EXISTS);
    cli_target_close(&t);
    fixture_remove(dir);
}

TEST(leaves_unrelated_part_file_alone)
{
    char dir[FIXTURE_DIR], path[96], part[112];
    struct cli_target t;
    struct dc_err err = {0};
    struct stat st;

    fixture_dir(dir);
    (void)snprintf(path, sizeof path, "%s/disk", dir);
    (void)snprintf(part, sizeof part, "%s.part", path);
    assert_int_equal(mknod(part, S_IFREG | 0600, 0), 0);
    assert_int_equal(truncate(part, 100), 0);
    /* The second run resumes the first under the other name. */
    for (unsigned run = 0; run < 2; run++) {
        assert_int_equal(cli_target_open(path, &t, &err), 0);
        assert_int_equal(t.size, 3 * run);
        assert_int_equal(cli_target_write(&t, "abc", 3, &err), 0);
        if (run == 1)
            assert_int_equal(cli_target_finish(&t, &err), 0);
        cli_target_close(&t);
    }
    assert_true(stat(path, &st) == 0 && st.st_size == 6);
    assert_true(stat(part, &st) == 0 && st.st_size == 100);
    fixture_remove(dir);
}

TEST(does_not_advise_deleting_stdout)
{
    struct cli_target t;
    struct dc_err err = {0};

    assert_int_equal(cli_target_open("/dev/stdout", &t, &err), -1);
    assert_non_null(strstr(err.msg, "use --to -"));
    cli_target_close(&t);
}

static bool lacks_noreplace, lacks_links;

__typeof__(renameat2) __real_renameat2, __wrap_renameat2;
int __wrap_renameat2(int from_dir, const char *from, int to_dir, const char *to, unsigned flags)
{
    errno = EINVAL;
    return lacks_noreplace ? -1 : __real_renameat2(from_dir, from, to_dir, to, flags);
}

__typeof__(link) __real_link, __wrap_link;
int __wrap_link(const char *from, const char *to)
{
    errno = EPERM;
    return lacks_links ? -1 : __real_link(from, to);
}

TEST(keeps_file_created_meanwhile)
{
    for (int missing = 0; missing <= 2; missing++) {
        char dir[FIXTURE_DIR], path[96], part[112];
        struct cli_target t;
        struct dc_err err = {0};
        struct stat st;

        lacks_noreplace = missing >= 1;
        lacks_links = missing >= 2;
        fixture_dir(dir);
        (void)snprintf(path, sizeof path, "%s/disk", dir);
        (void)snprintf(part, sizeof part, "%s.part", path);
        assert_int_equal(cli_target_open(path, &t, &err), 0);
        assert_int_equal(cli_target_write(&t, "abc", 3, &err), 0);
        assert_int_equal(mknod(path, S_IFREG | 0600, 0), 0);
        assert_int_equal(cli_target_finish(&t, &err), -1);
        assert_true(stat(path, &st) == 0 && st.st_size == 0);

        dc_err_clear(&err);
        assert_int_equal(unlink(path), 0);
        assert_int_equal(cli_target_finish(&t, &err), 0);
        assert_true(stat(path, &st) == 0 && st.st_size == 3);
        assert_int_equal(access(part, F_OK), -1);
        cli_target_close(&t);
        fixture_remove(dir);
    }
    lacks_noreplace = lacks_links = false;
}
