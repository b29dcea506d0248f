// SPDX-License-Identifier: Apache-2.0
/* test_snapshots_hooks.c - the hooks that pods have in their annotations. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "snapshots/initial_status.h"

#define POD(name, phase, notes)                                               \
    "{\"metadata\":{\"name\":\"" name "\",\"annotations\":{" notes            \
    "}},\"spec\":{\"containers\":"                                            \
    "[{\"name\":\"main\"},{\"name\":\"side\"}],\"volumes\":[{\"name\":\"v\"," \
    "\"persistentVolumeClaim\":{\"claimName\":\"a\"}}]},\"status\":{\"phase\":\"" phase "\"}}"
#define NOTE(what, value) "\"pre.hook.backup.velero.io/" what "\":\"" value "\""

static json_t *parse(const char *text)
{
    struct dc_err err = {0};
    json_t *j = NULL;

    assert_int_equal(dc_json_parse(text, strlen(text), &j, &err), 0);
    return j;
}

TEST(hook_annotations_are_parsed_as_velero_does)
{
    static const struct {
        const char *pods, *expected;
    } rows[] = {
        {"[" POD("p", "Running", NOTE("command", "sync")) "]",
         "[{\"podName\":\"p\",\"containerName\":\"main\",\"command\":[\"sync\"],\"onError\":"
         "\"Fail\",\"timeoutSeconds\":30}]"},
        {"[" POD("p", "Running",
                 NOTE("command", "[\\\"fsfreeze\\\",\\\"-f\\\"]") "," NOTE(
                     "container",
                     "side") "," NOTE("on-error", "Continue") "," NOTE("timeout", "1m30s")) "]",
         "[{\"podName\":\"p\",\"containerName\":\"side\",\"command\":[\"fsfreeze\",\"-f\"],"
         "\"onError\":\"Continue\",\"timeoutSeconds\":90}]"},
        /* As in Velero, a value that is not a list of strings is a single argument. */
        {"[" POD("p", "Running", NOTE("command", "[1]")) "]",
         "[{\"podName\":\"p\",\"containerName\":\"main\",\"command\":[\"[1]\"],\"onError\":"
         "\"Fail\",\"timeoutSeconds\":30}]"},
        {"[" POD("p", "Pending", NOTE("command", "sync")) "]", "[]"},
        {"[" POD("p", "Running", "\"post.hook.backup.velero.io/command\":\"x\"") "]", "[]"},
    };
    dc_autojson json_t *volumes = parse("[{\"claimName\":\"a\"}]");
    dc_autojson json_t *others = parse("[{\"claimName\":\"b\"}]");

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *pods = parse(rows[i].pods), *expected = parse(rows[i].expected);
        dc_autojson json_t *hooks = dc_ws_find_hooks(pods, volumes, "pre");
        dc_autojson json_t *none = dc_ws_find_hooks(pods, others, "pre");

        assert_true(json_equal(hooks, expected));
        assert_int_equal(json_array_size(none), 0);
    }
}

TEST(hook_timeouts_are_parsed_as_go_durations)
{
    static const struct {
        const char *text;
        int64_t s;
    } rows[] = {{"30s", 30}, {"1m30s", 90}, {"500ms", 1}, {"1h", 3600}, {"300", 0},
                {"", 0},     {"s", 0},      {"-5s", 0},   {"5w", 0}};

    for (size_t i = 0; i < DC_LEN(rows); i++)
        assert_int_equal(dc_ws_parse_hook_timeout(rows[i].text), rows[i].s);
}

TEST(snapshots_with_hooks_in_the_same_pod_are_detected)
{
    static const struct {
        const char *a, *b;
        bool shared;
    } rows[] = {
        {"{\"preHooks\":[{\"podName\":\"p\"}]}", "{\"postHooks\":[{\"podName\":\"p\"}]}", true},
        {"{\"preHooks\":[{\"podName\":\"p\"}]}", "{\"preHooks\":[{\"podName\":\"q\"}]}", false},
        {"{\"preHooks\":[{\"podName\":\"p\"}]}",
         "{\"preHooks\":[{\"virtualMachineName\":\"p\"}]}", false},
        {"{\"preHooks\":[{\"virtualMachineName\":\"p\"}]}",
         "{\"preHooks\":[{\"virtualMachineName\":\"p\"}]}", true},
        {"{}", "{\"preHooks\":[{\"podName\":\"p\"}]}", false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *a = parse(rows[i].a), *b = parse(rows[i].b);

        assert_int_equal(dc_ws_share_hooks(a, b), rows[i].shared);
        assert_int_equal(dc_ws_share_hooks(b, a), rows[i].shared);
    }
}
