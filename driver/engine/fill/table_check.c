// SPDX-License-Identifier: Apache-2.0
/* fill/table_check.c - runs the comparisons of compare/ on the sink's thread and on its own. */
#include "fill/table_check.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/err.h"
#include "base/system/thread.h"
#include "compare/archive_check.h"
#include "compare/tree_check.h"
#include "decant/cleanup.h"
#include "fill/state.h"
#include "source/backup/table.h"

/* A local table never makes the load wait, so yield to the loop after this many pieces. */
enum { PIECES_PER_BATCH = 64 };

struct table_check {
    struct dc_fill *fill;
    struct dc_table_copy table;
    struct dc_archive_checker checker;

    /* Owned by the sink's thread while that runs. */
    struct dc_archive_check archive;
    struct dc_err table_problem; /* Why the table is not used. */

    enum { TREE_NOT_BEGUN, TREE_RUNNING, TREE_ENDED } tree_state;
    struct dc_threads thread;
    struct dc_loop_work ended;
    /* Owned by `thread` while that runs. */
    struct dc_tree_check tree;
    struct dc_err tree_err;
};

static void report_unused_table(struct dc_fill *f, const char *why)
{
    (void)snprintf(f->report.differences, sizeof f->report.differences,
                   "the files were not compared with the backup's table: %.260s", why);
}

/* --- The archive, on the sink's thread --- */

static bool is_table_valid(const struct table_check *c)
{
    return c->table_problem.kind == DC_OK;
}

static int begin_archive(void *arg, const struct dc_archive_options *options,
                         bool *ret_reads_back, struct dc_err *err)
{
    struct table_check *c = arg;

    c->tree.overrides = options->overrides;
    *ret_reads_back = dc_table_copy_validate(&c->table, &c->table_problem) == 0;
    if (*ret_reads_back)
        return dc_archive_check_open(&c->archive, &c->table, options->from.stream.at > 0, err);
    if (c->table_problem.kind != DC_CANCELLED && !dc_err_is_temporary(&c->table_problem))
        return 0;
    *err = c->table_problem;
    return -1;
}

/* Fails at the first difference, so that no checkpoint lets a later run skip it. */
static int add_entry(void *arg, struct archive_entry *e, struct dc_err *err)
{
    struct table_check *c = arg;

    if (is_table_valid(c) && dc_archive_check_add_entry(&c->archive, e, err) != 0)
        return -1;
    return dc_archive_check_judge(&c->archive, err);
}

static void add_data(void *arg, const void *data, size_t len, uint64_t off)
{
    struct table_check *c = arg;

    dc_archive_check_add_data(&c->archive, data, len, off);
}

static int end_data(void *arg, struct dc_err *err)
{
    struct table_check *c = arg;

    dc_archive_check_end_data(&c->archive);
    return dc_archive_check_judge(&c->archive, err);
}

static int end_archive(void *arg, struct dc_err *err)
{
    struct table_check *c = arg;

    if (is_table_valid(c) && dc_archive_check_end(&c->archive, err) != 0)
        return -1;
    return dc_archive_check_judge(&c->archive, err);
}

const struct dc_archive_checker *table_check_get_checker(const struct table_check *c)
{
    return c ? &c->checker : NULL;
}

/* --- Loading the table --- */

static int make_check(struct dc_fill *f)
{
    struct table_check *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(&f->err, DC_NO_MEMORY, 0, "table of files");
    c->fill = f;
    c->checker = (struct dc_archive_checker){.begin = begin_archive,
                                             .add_entry = add_entry,
                                             .add_data = add_data,
                                             .end_data = end_data,
                                             .end_archive = end_archive,
                                             .arg = c};
    dc_table_copy_init(&c->table, f->request.spec.spill_dir, f->request.spec.source.key);
    f->verify.table = c;
    return 0;
}

/* A request that may succeed later fails the fill, so that a drill never passes without it. */
static enum dc_pull continue_without_table(struct dc_fill *f, const struct dc_err *why)
{
    table_check_free(dc_steal(f->verify.table));
    if (dc_err_is_temporary(why) && why->kind != DC_EXHAUSTED) {
        f->err = *why;
        return DC_PULL_FAIL;
    }
    report_unused_table(f, why->msg);
    return DC_PULL_END;
}

static enum dc_pull copy_table(struct dc_fill *f, struct dc_source *source)
{
    struct dc_err err = {0};

    for (int i = 0; i < PIECES_PER_BATCH; i++) {
        const enum dc_pull got = dc_table_copy_load(&f->verify.table->table, source, &err);

        if (got != DC_PULL_SPAN)
            return got == DC_PULL_FAIL ? continue_without_table(f, &err) : got;
    }
    fill_wake(f);
    return DC_PULL_WAIT;
}

enum dc_pull table_check_load(struct dc_fill *f)
{
    struct dc_source *source = f->source.readers[0].pipe.source;

    if (!f->request.verifies_files || !source->table)
        return DC_PULL_END;
    const struct dc_backup_table *t = dc_source_find_table(source, true);
    if (!t)
        return DC_PULL_WAIT;
    if (t->state != DC_TABLE_PRESENT)
        return t->state == DC_TABLE_MISSING && !t->is_listed
                   ? DC_PULL_END
                   : continue_without_table(f, &t->problem);
    if (t->head.sections[DC_TABLE_FILES].len == 0) {
        if (t->head.record.kind == DC_BACKUP_FILES)
            report_unused_table(f, "the backup has too many files for a table to list");
        return DC_PULL_END;
    }
    return f->verify.table || make_check(f) == 0 ? copy_table(f, source) : DC_PULL_FAIL;
}

/* --- The restored files --- */

static bool is_foreign(const void *arg, const char *name)
{
    return fill_directory_is_foreign(arg, name);
}

static void run_thread(void *arg, unsigned index)
{
    struct table_check *c = arg;

    (void)index;
    (void)dc_tree_check_run(&c->tree, &c->tree_err);
    dc_loop_post(c->fill->loop, &c->ended);
}

static void on_ended(struct dc_loop_work *w)
{
    struct table_check *c = dc_container_of(w, struct table_check, ended);

    dc_threads_join(&c->thread);
    c->tree_state = TREE_ENDED;
    fill_wake(c->fill);
}

static int start_thread(struct dc_fill *f, struct table_check *c)
{
    struct dc_archive_counts counts;

    dc_sink_archive_counts(f->out.sink, &counts);
    c->tree.table = &c->table;
    c->tree.root = fill_directory_get_tree(f);
    c->tree.lacks_devices = counts.nodes_skipped > 0;
    c->tree.is_foreign = is_foreign;
    c->tree.arg = f;
    c->ended.run = on_ended;
    c->thread = (struct dc_threads){.run = run_thread, .arg = c};
    const int rc = dc_threads_start(&c->thread, 1);
    if (rc != 0)
        return dc_fail(&f->err, DC_NO_MEMORY, rc, "start a thread to compare the files");
    c->tree_state = TREE_RUNNING;
    return 0;
}

static void report_result(struct dc_fill *f, const struct dc_tree_check *tree)
{
    const uint64_t n = tree->differences.files;
    char text[DC_DIFFERENCES_TEXT];

    f->report.files_compared = tree->entries;
    if (n > 0)
        (void)snprintf(f->report.differences, sizeof f->report.differences,
                       "the backup is intact, but %s not restored exactly: %s",
                       n == 1 ? "one file was" : "some files were",
                       dc_differences_format(&tree->differences, text));
}

enum dc_pull table_check_compare_tree(struct dc_fill *f)
{
    struct table_check *c = f->verify.table;

    if (!is_table_valid(c)) {
        report_unused_table(f, c->table_problem.msg);
        return DC_PULL_END;
    }
    if (c->tree_state == TREE_NOT_BEGUN && start_thread(f, c) != 0)
        return DC_PULL_FAIL;
    if (c->tree_state == TREE_RUNNING)
        return DC_PULL_WAIT;
    if (c->tree_err.kind == DC_OK) {
        report_result(f, &c->tree);
        return DC_PULL_END;
    }
    f->err = c->tree_err;
    /* A resumed run would keep the files that differ. */
    (void)checkpoint_discard(f, &(struct dc_err){0});
    return DC_PULL_FAIL;
}

uint64_t table_check_get_bytes(const struct table_check *c)
{
    return c->tree.bytes;
}

bool table_check_cancel(struct table_check *c)
{
    if (c)
        c->table.is_cancelled = true;
    return !c || c->tree_state != TREE_RUNNING;
}

void table_check_free(struct table_check *c)
{
    if (!c)
        return;
    dc_archive_check_close(&c->archive);
    dc_table_copy_done(&c->table);
    free(c);
}
