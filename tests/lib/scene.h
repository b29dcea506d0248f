// SPDX-License-Identifier: Apache-2.0
/*
 * lib/scene.h - table tests in which each row changes a few fields of some API objects.
 *
 * A scene is a JSON object that maps names to API objects. It is described by changes of the
 * form PATH=VALUE, separated by spaces:
 *
 *   data.kind=PersistentVolumeClaim data.spec={'volumeName':'pv'} data.status=null
 *
 * VALUE is JSON with single quotes, or one word; null removes the field. A number in PATH is an
 * array index. "@KEY" is short for an annotation, and "#KEY" for a label. An object exists only
 * if it has a kind. Its name and UID default to its key, and its namespace to "n".
 */
#pragma once
#include "base/num.h"
#include "base/text/buf.h"
#include "lib/test.h"
#include "runtime/frame/reconciler.h"

#define DELETING ".metadata.deletionTimestamp=2026-01-01T00:00:00Z "

struct scene {
    json_t *objects;
    struct dc_view *view; /* Contains the objects. */
    struct dc_outcome out;
    struct dc_buf result;
    bool is_incomplete; /* The reconciler could not build its outcome. */
};

/* One row of a table. `name` describes the situation, and is printed if the row fails. */
struct scene_case {
    const char *name, *changes, *expected;
};

/* Calls the code under test, and describes its result with scene_add() and its relatives. */
typedef void scene_fn(struct scene *s);

/* Fails unless `run` gives the expected result for `base` plus each row's changes. */
void scene_check(const char *base, const struct scene_case *rows, size_t n, scene_fn *run);
/* Like scene_check(), but later rows list the words that differ from the first: "-a +b". */
void scene_check_differences(const char *base, const struct scene_case *rows, size_t n,
                             scene_fn *run);

struct scene_table {
    const char *name;
    const struct scene_case *cases;
    size_t n;
    const char *base;
    scene_fn *run;
};

/* Defines a test from an array of cases, and gives it the array's name. */
#define SCENE_TEST(cases, base, run) SCENE_TEST_AS(cases, cases, base, run)
/* Like SCENE_TEST(), with another name, so that the same cases can run again. */
#define SCENE_TEST_AS(name, cases, base, run)                                                \
    static const struct scene_table name##_table = {#name, cases, DC_LEN(cases), base, run}; \
    T_BEFORE_MAIN(scene_register_table(&name##_table, __COUNTER__))
void scene_register_table(const struct scene_table *table, int position);

/* Changes the objects, and updates the view. */
void scene_change(struct scene *s, const char *changes);

/* Returns the object with this key, or NULL if it does not exist. */
json_t *scene_get(const struct scene *s, const char *key);
/* Returns a new array of the objects of one kind. */
json_t *scene_list(const struct scene *s, enum dc_kube_kind kind);

/* Appends a word to the result if `condition` is true. */
void scene_add(struct scene *s, bool condition, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Appends the name of a boolean field if it is true. */
#define SCENE_FLAG(s, object, field) scene_add(s, (object).field, #field)
/* Appends the requests, events, failure and timer of s->out. */
void scene_add_outcome(struct scene *s);
