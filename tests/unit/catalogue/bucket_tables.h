// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/bucket_tables.h - table tests on a bucket in memory. Each row fills the bucket with
 * a script, whose steps are separated by "; ":
 *
 *   export NAME [BASE]      store a schedule's backup, which is incremental if it has a base
 *   push NAME [BASE]        the same for "decant push"
 *   put PATH [TEXT]         store an object
 *   edit PATH OLD|NEW       store a changed version of an object
 *   erase GLOB              remove all versions of the matching objects
 *   hide GLOB               add delete markers
 *   size, date, lock GLOB N set the size, or a Unix time
 *   archive, legal-hold, no-etag GLOB
 *   fail OP GLOB KIND       fail these requests; with the kind OK, silently ignore them
 *   KEY=VALUE, KEY          a setting for later steps or for the test's action
 *
 * Later steps use the settings owner, volume, blocks, index, encrypted and versions. The action's
 * directory uses key and oldest. Mon to Fri stand for the names of a schedule's backups.
 *
 * Each row runs again with each request timing out, which must end the action with that error
 * unless the path matches the setting `optional`. A row with the setting `low-memory` also runs
 * with each allocation failing, which must end the action or leave its result unchanged.
 */
#pragma once
#include "base/num.h"
#include "catalogue/retention_decision.h"
#include "chain/backup_names.h"
#include "lib/memory_store.h"
#include "lib/test.h"

#define OWNER     "/" DC_BACKUP_OWNER
#define MANIFESTS "/" DC_BACKUP_MANIFESTS
#define HOLD      "/" DC_BACKUP_HOLD
#define DRILL     "/" DC_BACKUP_DRILL_FILE
#define INDEX     "/disk" DC_CHAIN_ENDING
#define ETAGS     "/disk" DC_BACKUP_ETAGS
#define PUSH      "/disk" DC_BACKUP_PUSH

#define BUCKET_KEY "AGE-SECRET-KEY-1LKK3PLDV888RVC8YF8S5VAM33YS4J4G76XMHW5VPYNCCNLCLKWHSHY7WWC"
#define OTHER_KEY  "AGE-SECRET-KEY-1JD6LDGUNCUG8ZQHJ63NDCFVVYDWKY6NDE825RMM3X4R89EKGY5FSFWLMJ3"

struct bucket {
    struct memory_bucket memory; /* Its paths begin with a slash. */
    struct dc_store_prefix top;
    struct dc_catalogue catalogue; /* For the action. It is freed afterwards. */
    unsigned reads;
    json_t *settings, *failures;
    struct dc_buf result;
    /* The request with the number `timeout_at`, counted from 1, times out. */
    unsigned requests, timeout_at;
    bool may_ignore_timeout;
};

struct bucket_row {
    const char *name, *script;
    const char *expected; /* The action's words, followed by "error=KIND" if it fails. */
};

struct bucket_table {
    const char *name;
    const struct bucket_row *rows;
    size_t n;
    const char *script; /* Runs before that of each row. */
    int (*action)(struct bucket *b, struct dc_err *err);
};

/* Defines a test from an array of rows, and gives it the array's name. */
#define BUCKET_TEST(rows, script, action)                                               \
    static const struct bucket_table rows##_table = {#rows, rows, DC_LEN(rows), script, \
                                                     action};                           \
    T_BEFORE_MAIN(bucket_register_table(&rows##_table, __COUNTER__))
void bucket_register_table(const struct bucket_table *table, int position);

void bucket_run_script(struct bucket *b, const char *script);
/* Returns a setting, or `otherwise` if it is not set. */
const char *bucket_get(const struct bucket *b, const char *key, const char *otherwise);
bool bucket_has(const struct bucket *b, const char *key);
int64_t bucket_get_number(const struct bucket *b, const char *key, int64_t otherwise);

/* Appends a word to the result if `condition` is true. */
void bucket_add(struct bucket *b, bool condition, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Appends "LABEL=A,B" for an array of strings that is not empty. */
void bucket_add_names(struct bucket *b, const char *label, const json_t *names);
/* Appends "left=A,B" for the directories that still have data. */
void bucket_add_directories(struct bucket *b);
