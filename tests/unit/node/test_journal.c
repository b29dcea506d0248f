// SPDX-License-Identifier: Apache-2.0
/* test_journal.c - records that survive, records that are damaged. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "lib/test.h"
#include "node/state/journal.h"

struct found {
    unsigned n;
    struct dc_journal_record last;
};

static void take(void *arg, const struct dc_journal_record *record)
{
    struct found *f = arg;

    f->n++;
    f->last = *record;
}

static int setup(void **state)
{
    char *dir = strdup("/tmp/decant-journal.XXXXXX");

    *state = dir;
    return dir && mkdtemp(dir) ? 0 : -1;
}

static int teardown(void **state)
{
    char path[256];
    static const char *const names[] = {"f-1.json", "f-2.json", "f-3.json.tmp", "bad.json",
                                        "lock"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", (char *)*state, names[i]);
        (void)unlink(path);
    }
    assert_int_equal(rmdir(*state), 0); /* nothing else is left behind */
    free(*state);
    return 0;
}

static const struct dc_journal_record sample = {
    .fill_id = "f-1",
    .generation = 9007199254740993, /* more than a double holds */
    .claim = "ns/\"claim\" \xc3\xa4",
    .driver = "driver.example",
    .volume_id = "vol/1",
    .paths = {"/k/decant-pv", "/k/decant-pv/f"},
    .attach_progress = {DC_CSI_PUBLISHING, DC_CSI_STAGING_YES},
};

static void write_text(const char *dir, const char *name, const char *text)
{
    char path[256];

    snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    fputs(text, f);
    fclose(f);
}

TEST_WITH(records_are_saved_loaded_and_removed, setup, teardown)
{
    struct dc_journal_record second = sample;
    struct dc_err err = {0};
    struct found f = {0};
    struct stat st;
    int lock, second_lock;
    struct dc_err busy = {0};
    char path[256];

    memcpy(second.fill_id, "f-2", sizeof "f-2");
    assert_int_equal(dc_journal_open(*state, &lock, &err), 0);
    assert_int_equal(dc_journal_open(*state, &second_lock, &busy), -1);
    assert_int_equal(busy.kind, DC_BUSY);
    close(lock);
    assert_int_equal(dc_journal_open(*state, &lock, &err), 0); /* after a crash, say */
    close(lock);
    assert_int_equal(dc_journal_save(*state, &sample, &err), 0);
    assert_int_equal(dc_journal_load(*state, take, &f, &err), 0);
    assert_int_equal(f.n, 1);
    assert_memory_equal(&f.last, &sample, sizeof sample);
    snprintf(path, sizeof path, "%s/f-1.json", (char *)*state);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);

    assert_int_equal(dc_journal_save(*state, &second, &err), 0);
    assert_int_equal(dc_journal_save(*state, &second, &err), 0); /* replaces */
    f.n = 0;
    assert_int_equal(dc_journal_load(*state, take, &f, &err), 0);
    assert_int_equal(f.n, 2);
    assert_int_equal(dc_journal_remove(*state, "f-1", &err), 0);
    assert_int_equal(dc_journal_remove(*state, "f-2", &err), 0);
    assert_int_equal(dc_journal_remove(*state, "f-2", &err), 0); /* again */
    f.n = 0;
    assert_int_equal(dc_journal_load(*state, take, &f, &err), 0);
    assert_int_equal(f.n, 0);
}

TEST_WITH(record_includes_the_source_volume, setup, teardown)
{
    struct dc_journal_record r = sample;
    struct dc_err err = {0};
    struct found f = {0};

    r.source_volume =
        (struct dc_journal_source){.driver = "other.example",
                                   .volume_id = "vol/0",
                                   .paths = {"/k/decant-o", "/k/decant-o/f"},
                                   .attach_progress = {DC_CSI_STAGED, DC_CSI_STAGING_NO}};
    assert_int_equal(dc_journal_save(*state, &r, &err), 0);
    assert_int_equal(dc_journal_load(*state, take, &f, &err), 0);
    assert_int_equal(f.n, 1);
    assert_memory_equal(&f.last, &r, sizeof r);
    assert_int_equal(dc_journal_remove(*state, "f-1", &err), 0);
}

#define RECORD_OF(version, fill, driver, target, more)                                         \
    "{\"version\": " version ", \"fill\": \"" fill "\", \"generation\": 1, \"claim\": \"c\", " \
    "\"driver\": \"" driver "\", \"volume\": \"v\", \"staging\": \"/k/decant-p\", "            \
    "\"target\": \"" target "\"" more "}"
#define STEP(step, stages)           ", \"step\": \"" step "\", \"stages\": \"" stages "\""
#define RECORD(fill, driver, target) RECORD_OF("1", fill, driver, target, "")

/*
 * Each is logged once, and does not stop the others from loading. Temporary files are ignored.
 */
TEST_WITH(damaged_records_are_set_aside, setup, teardown)
{
    static const char *const texts[] = {
        "",
        "{",
        "[]",
        RECORD_OF("3", "bad", "d", "/k/decant-p/f",
                  STEP("staged", "yes") ", \"origin\": {\"driver\": \"d\"}"),
        RECORD_OF("3", "bad", "d", "/k/decant-p/f",
                  STEP("staged", "yes") ", \"origin\": {\"driver\": \"d\", \"volume\": "
                                        "\"v\", \"staging\": \"/etc\", \"target\": "
                                        "\"/etc\"" STEP("staged", "yes") "}"),
        "{\"version\": 4, \"fill\": \"bad\"}",
        RECORD_OF("4", "bad", "d", "/k/decant-p/f",
                  STEP("staging", "yes")), /* a newer agent's */
        RECORD_OF("2", "bad", "d", "/k/decant-p/f", ""),
        RECORD_OF("2", "bad", "d", "/k/decant-p/f", STEP("stag", "yes")),
        RECORD_OF("2", "bad", "d", "/k/decant-p/f", STEP("staging", "perhaps")),
        "{\"version\": 1, \"fill\": \"bad\"}",
        RECORD("../x", "d", "/k/decant-p/f"),
        RECORD("f-1", "d", "/k/decant-p/f"), /* of another fill */
        RECORD("bad", "../d", "/k/decant-p/f"),
        RECORD("bad", "d", "/etc"),
        RECORD("bad", "d", "decant-p/f"),
    };
    struct dc_err err = {0};
    struct found f = {0};
    char path[256], aside[256];

    assert_int_equal(dc_journal_save(*state, &sample, &err), 0);
    write_text(*state, "f-3.json.tmp", "{");
    snprintf(path, sizeof path, "%s/bad.json", (char *)*state);
    snprintf(aside, sizeof aside, "%s/bad.json.bad", (char *)*state);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        write_text(*state, "bad.json", texts[i]);
        for (int again = 0; again < 2; again++) {
            f.n = 0;
            assert_int_equal(dc_journal_load(*state, take, &f, &err), 0);
            assert_int_equal(f.n, 1);
            assert_string_equal(f.last.fill_id, "f-1");
        }
        assert_int_not_equal(access(path, F_OK), 0);
        assert_int_equal(unlink(aside), 0);
    }
    write_text(*state, "bad.json", RECORD("bad", "d", "/k/decant-p/f")); /* that is right */
    f.n = 0;
    assert_int_equal(dc_journal_load(*state, take, &f, &err), 0);
    assert_int_equal(f.n, 2);
}

/* The record of an older agent has no step, so every step may have happened. */
TEST_WITH(attach_steps_survive_saving, setup, teardown)
{
    struct dc_journal_record r = sample;
    struct dc_err err = {0};
    struct found f = {0};

    for (int step = DC_CSI_OPENED; step <= DC_CSI_UNSTAGED; step++) {
        for (int staging = DC_CSI_STAGING_UNKNOWN; staging <= DC_CSI_STAGING_YES; staging++) {
            r.attach_progress =
                (struct dc_csi_progress){(enum dc_csi_step)step, (enum dc_csi_staging)staging};
            assert_int_equal(dc_journal_save(*state, &r, &err), 0);
            assert_int_equal(dc_journal_load(*state, take, &f, &err), 0);
            assert_memory_equal(&f.last, &r, sizeof r);
        }
    }
    write_text(*state, "f-1.json", RECORD("f-1", "d", "/k/decant-p/f"));
    f.n = 0;
    assert_int_equal(dc_journal_load(*state, take, &f, &err), 0);
    assert_int_equal(f.n, 1);
    assert_int_equal(f.last.attach_progress.step, DC_CSI_PUBLISHED);
    assert_int_equal(f.last.attach_progress.staging, DC_CSI_STAGING_UNKNOWN);
}

TEST_WITH(pipe_or_directory_does_not_block_loading, setup, teardown)
{
    struct dc_err err = {0};
    struct found f = {0};
    char path[256];

    snprintf(path, sizeof path, "%s/bad.json", (char *)*state);
    assert_int_equal(mkfifo(path, 0600), 0);
    assert_int_equal(dc_journal_load(*state, take, &f, &err), 0);
    assert_int_equal(mkdir(path, 0700), 0);
    snprintf(path, sizeof path, "%s/bad.json.bad", (char *)*state);
    assert_int_equal(unlink(path), 0); /* the pipe */
    assert_int_equal(dc_journal_load(*state, take, &f, &err), 0);
    assert_int_equal(rmdir(path), 0);
    assert_int_equal(f.n, 0);
}

static int save_on_full_disk(const char *dir, const struct dc_journal_record *r,
                             struct dc_err *err)
{
    struct rlimit old, none = {0};

    assert_int_equal(getrlimit(RLIMIT_FSIZE, &old), 0);
    none.rlim_max = old.rlim_max;
    void (*handler)(int) = signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &none), 0);
    int rc = dc_journal_save(dir, r, err);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &old), 0);
    (void)signal(SIGXFSZ, handler);
    return rc;
}

TEST_WITH(failed_save_keeps_the_previous_record, setup, teardown)
{
    struct dc_journal_record next = sample;
    struct dc_err err = {0};
    struct found f = {0};

    assert_int_equal(save_on_full_disk(*state, &sample, &err), -1);
    assert_non_null(strstr(err.msg, "the pending attachment"));
    dc_err_clear(&err);
    assert_int_equal(dc_journal_load(*state, take, &f, &err), 0);
    assert_int_equal(f.n, 0);

    assert_int_equal(dc_journal_save(*state, &sample, &err), 0);
    next.attach_progress.step = DC_CSI_UNPUBLISHING;
    assert_int_equal(save_on_full_disk(*state, &next, &err), -1);
    dc_err_clear(&err);
    assert_int_equal(dc_journal_load(*state, take, &f, &err), 0);
    assert_int_equal(f.n, 1);
    assert_memory_equal(&f.last, &sample, sizeof sample);
}

TEST(missing_directory_is_reported)
{
    struct dc_err save = {0}, load = {0}, open = {0};
    int lock;

    assert_int_equal(dc_journal_save("/nonexistent", &sample, &save), -1);
    assert_int_equal(save.kind, DC_DEVICE);
    assert_int_equal(dc_journal_load("/nonexistent", take, NULL, &load), -1);
    assert_int_equal(dc_journal_open("/nonexistent/deeper", &lock, &open), -1);
}

/* --- Progress files --- */

static void age(const char *dir, const char *name, unsigned days)
{
    const time_t then = time(NULL) - (time_t)days * 24 * 60 * 60;
    const struct timespec times[2] = {{.tv_sec = then}, {.tv_sec = then}};
    char path[256];

    snprintf(path, sizeof path, "%s/%s", dir, name);
    assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
}

/* Temporary files are removed too. Records and recent files stay. */
TEST_WITH(old_progress_files_are_removed, setup, teardown)
{
    static const struct {
        const char *name;
        unsigned days;
        bool stays;
    } files[] = {
        {"old.progress", DC_PROGRESS_DAYS + 1, false},
        {"new.progress", DC_PROGRESS_DAYS - 1, true},
        {"old.upload", DC_PROGRESS_DAYS + 1, false},
        {"new.upload", 21, true}, /* the upload has been running for three weeks */
        {"f-1.progress.tmp", 0, false},
        {"f-1.json.tmp", 0, false},
        {"f-1.json", 100, true},
        {"f-2.json.bad", 100, true},
        {"lock", 100, true},
        {".progress", 100, true}, /* no fill is called that */
    };
    struct dc_err err = {0};
    char path[256];

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        write_text(*state, files[i].name, "x");
        age(*state, files[i].name, files[i].days);
    }
    snprintf(path, sizeof path, "%s/d.progress", (char *)*state); /* cannot be unlinked */
    assert_int_equal(mkdir(path, 0700), 0);
    age(*state, "d.progress", 100);
    assert_int_equal(dc_progress_sweep(*state, &err), 0);
    assert_int_equal(rmdir(path), 0);
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        snprintf(path, sizeof path, "%s/%s", (char *)*state, files[i].name);
        if (files[i].stays != (unlink(path) == 0))
            fail_msg("%s", files[i].name);
    }
    assert_int_equal(dc_progress_sweep("/nonexistent", &err), -1);
    assert_int_equal(err.kind, DC_DEVICE);
}

TEST_WITH(progress_file_is_removed_on_request, setup, teardown)
{
    struct dc_err err = {0};
    char *path = dc_progress_path(*state, "f-1");

    assert_non_null(path);
    write_text(*state, "f-1.progress", "x");
    assert_int_equal(dc_journal_save(*state, &sample, &err), 0);
    assert_int_equal(access(path, F_OK), 0);
    assert_int_equal(dc_progress_remove(*state, "f-1", &err), 0);
    assert_int_equal(access(path, F_OK), -1);
    assert_int_equal(dc_progress_remove(*state, "f-1", &err), 0); /* again */
    assert_int_equal(mkdir(path, 0700), 0);
    dc_progress_forget(*state, "f-1"); /* which only logs */
    assert_int_equal(dc_progress_remove(*state, "f-1", &err), -1);
    assert_int_equal(err.kind, DC_DEVICE);
    assert_int_equal(rmdir(path), 0);
    free(path);
}

TEST(fill_ids_are_validated)
{
    static const struct {
        const char *id;
        bool valid;
    } cases[] = {
        {"0b8e6c1a-6a7e-4f6b-9d0c-1f2e3d4c5b6a", true},
        {"a.b_c-D", true},
        {"", false},
        {".hidden", false},
        {"..", false},
        {"a/b", false},
        {"a b", false},
        {"\xc3\xa4", false},
        {"0123456789012345678901234567890123456789012345678901234567890123", true},
        {"01234567890123456789012345678901234567890123456789012345678901234", false},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        assert_int_equal(dc_fill_id_valid(cases[i].id), cases[i].valid);
}
