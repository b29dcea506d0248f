// SPDX-License-Identifier: Apache-2.0
/*
 * cli/shell_completion.c - decant __complete: shell completion, including the names of objects.
 */
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "cli/commands.h"
#include "cli/common/cluster_session.h"
#include "cli/common/object_name.h"
#include "copy/report.h"
#include "kube/object.h"

#define LIST_TIMEOUT_MS 3000

/*
 * The completion directive, printed as the last line. The values are those of Cobra, which
 * kubectl uses.
 */
enum directive { OFFER_FILES = 0, NO_FILES = 4, NO_FILES_OR_SPACE = 6 };

static void offer_objects(const struct cli_settings *settings, enum dc_kube_kind kind,
                          const char *typed)
{
    struct dc_kube_request list = {
        .ref.kind = kind, .metadata_only = true, .timeout_ms = LIST_TIMEOUT_MS};
    const char *name = cli_strip_kind(typed, kind);
    dc_autojson json_t *objects = NULL;
    struct cli_session s = {0};
    struct dc_err ignored = {0};
    const json_t *object;
    size_t i;

    if (cli_session_open(&s, settings, &ignored) == 0) {
        if (dc_kube_resource(kind)->namespaced)
            list.ref.ns = settings->ns ? settings->ns : s.config.ns;
        (void)cli_list(&s, &list, &objects, &ignored);
    }
    cli_session_close(&s);
    json_array_foreach (objects, i, object)
        if (dc_starts_with(dc_name(object), name))
            copy_print_line(stdout, "%.*s%s", (int)(name - typed), typed, dc_name(object));
}

/* Completes a name after a prefix such as "volumesnapshot/". Returns false if there is none. */
static bool offer_clone_sources(const struct cli_settings *s, const char *typed)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_PVC, DC_KUBE_SNAPSHOT,
                                              DC_KUBE_DATASOURCE};

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        if (cli_strip_kind(typed, kinds[i]) != typed) {
            offer_objects(s, kinds[i], typed);
            return true;
        }
    return false;
}

static enum directive offer_prefixes(const char *const *prefixes, size_t n, const char *typed)
{
    for (size_t i = 0; i < n; i++)
        if (dc_starts_with(prefixes[i], typed))
            puts(prefixes[i]);
    return NO_FILES_OR_SPACE;
}

static enum directive offer_values(const struct cli_settings *s, const char *placeholder,
                                   const char *typed)
{
    static const char *const paths[] = {"FILE",   "PATH", "DIR", "SOURCE",
                                        "TARGET", "DISK", "URL"};
    static const char *const workloads[] = {"vm/", "statefulset/", "deployment/", "pod/",
                                            "pvc/"};
    static const char *const versions[] = {"pvc/", "volumesnapshot/"};
    const bool is_version = strcmp(placeholder, "VERSION") == 0;
    const bool is_workload =
        strcmp(placeholder, "KIND/NAME") == 0 || strcmp(placeholder, "WHAT") == 0;
    enum dc_kube_kind kind;

    for (size_t i = 0; i < DC_LEN(paths); i++)
        if (strcmp(placeholder, paths[i]) == 0)
            return OFFER_FILES;
    if ((is_version || strcmp(placeholder, "PVC") == 0) && offer_clone_sources(s, typed))
        return NO_FILES;
    if (is_version)
        return offer_prefixes(versions, DC_LEN(versions), typed);
    if ((is_workload && cli_split_workload(typed, &kind)) ||
        cli_find_placeholder_kind(placeholder, &kind)) {
        offer_objects(s, kind, typed);
        return NO_FILES;
    }
    return is_workload ? offer_prefixes(workloads, DC_LEN(workloads), typed) : NO_FILES;
}

enum copy_exit cli_complete(const struct dc_tool *tool, const struct cli_settings *s, int argc,
                            char **argv)
{
    const char *typed = argc > 1 ? argv[--argc] : "", *equals = strchr(typed, '=');
    const char *placeholder = dc_tool_complete(tool, argc, argv, typed, stdout);
    const enum directive directive =
        placeholder ? offer_values(s, placeholder, equals ? equals + 1 : typed) : NO_FILES;

    printf(":%d\n", (int)directive);
    return copy_flush_stdout() ? COPY_EXIT_OK : COPY_EXIT_INTERNAL;
}
