// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/pods_and_commands.c - runs the test pods that write and verify volumes,
 * and runs decant upload and download locally.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/system/executable_path.h"
#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "base/system/spawn.h"
#include "base/text/json.h"
#include "base/text/text.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "cli/doctor/class_test/class_test.h"
#include "kube/object.h"
#include "runtime/read_lock_names.h"
#include "runtime/sidecars.h"
#include "runtime/storage/storage_class.h"

#define CONTAINER "witness"
#define DEVICE    "/dev/volume"
#define MOUNT     "/volume"

enum { ROOT = 0, ORDINARY_USER = 1000 };

/* --- Test pods --- */

static json_t *make_container(const struct class_test *p, const char *task, bool block)
{
    const json_t *worker = dc_find_worker_container(dc_json_at(p->template, "template.spec"));
    const char *mounted = strcmp(task, "check-disk") == 0 ? MOUNT "/" DC_IMAGE_NAME : MOUNT;

    if (block && strcmp(task, "check-disk") == 0 && class_test_is_tail_exempt(p))
        task = "check-start";
    return json_pack("{ss sO sO* sO* s[ssso] s[{ss ss}]}", "name", CONTAINER, "image",
                     json_object_get(worker, "image"), "imagePullPolicy",
                     json_object_get(worker, "imagePullPolicy"), "resources",
                     json_object_get(worker, "resources"), "command", DC_WITNESS, task,
                     block ? DEVICE : mounted, json_sprintf("%" PRIu64, p->seed),
                     block ? "volumeDevices" : "volumeMounts", "name", "volume",
                     block ? "devicePath" : "mountPath", block ? DEVICE : MOUNT);
}

/*
 * Return the test pod's preferred node affinity. Read a populated volume on another node than
 * the one that wrote it, to bypass its cache. Keep other volumes on one node, since only there
 * could they share a directory or blocks.
 */
static json_t *make_preferred_affinity(struct class_test *p, const char *claim)
{
    dc_autojson json_t *population = NULL;
    struct dc_err ignored = {0};

    (void)class_test_get_object(p, DC_KUBE_POPULATION, p->ns, claim, &population, &ignored);
    const char *node = population ? dc_json_text_or_empty(population, "status.node") : p->node;
    if (!node[0])
        return NULL;
    return json_pack("[{si s{s[{ss ss s[s]}]}}]", "weight", 100, "preference", "matchFields",
                     "key", "metadata.name", "operator", population ? "NotIn" : "In", "values",
                     node);
}

/*
 * Return a node affinity for the nodes that run the CSI driver, which the scheduler does not
 * consider. Returns NULL if all nodes or none run it.
 */
static json_t *make_required_affinity(struct class_test *p)
{
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_CSINODE};
    dc_autojson json_t *nodes = NULL, *terms = json_array();
    struct dc_err ignored = {0};
    const json_t *node;
    size_t i;

    (void)cli_list(p->session, &list, &nodes, &ignored);
    json_array_foreach (nodes, i, node)
        if (dc_json_find(dc_json_at(node, "spec.drivers"), "name",
                         dc_json_text_or_empty(p->class, "provisioner")))
            (void)json_array_append_new(terms, json_pack("{s[{ss ss s[s]}]}", "matchFields",
                                                         "key", "metadata.name", "operator",
                                                         "In", "values", dc_name(node)));
    if (json_array_size(terms) == 0 || json_array_size(terms) == json_array_size(nodes))
        return NULL;
    return json_pack("{sO}", "nodeSelectorTerms", terms);
}

static json_t *make_affinity(struct class_test *p, const char *claim)
{
    return json_pack(
        "{s{so* so*}}", "nodeAffinity", "preferredDuringSchedulingIgnoredDuringExecution",
        make_preferred_affinity(p, claim), "requiredDuringSchedulingIgnoredDuringExecution",
        make_required_affinity(p));
}

static json_t *make_security_context(int user)
{
    return user == ROOT ? json_pack("{si}", "runAsUser", user)
                        : json_pack("{si si si}", "runAsUser", user, "runAsGroup", user,
                                    "fsGroup", user);
}

static json_t *make_pod(struct class_test *p, const json_t *claim, const char *task, int user)
{
    const json_t *worker = dc_json_at(p->template, "template.spec");
    dc_autojson json_t *metadata = json_object();

    dc_opt_out_of_meshes(metadata);
    return json_pack(
        "{sO s{ss sb si so sO* sO* sO* so* s[o] s[{ss s{ss sb}}]}}", "metadata", metadata,
        "spec", "restartPolicy", "Never", "automountServiceAccountToken", 0,
        "terminationGracePeriodSeconds", 1, "securityContext", make_security_context(user),
        "nodeSelector", json_object_get(worker, "nodeSelector"), "tolerations",
        json_object_get(worker, "tolerations"), "imagePullSecrets",
        json_object_get(worker, "imagePullSecrets"), "affinity",
        make_affinity(p, dc_name(claim)), "containers",
        make_container(p, task, dc_json_text_is(claim, "spec.volumeMode", "Block")), "volumes",
        "name", "volume", "persistentVolumeClaim", "claimName", dc_name(claim), "readOnly",
        dc_json_strings_contain(dc_json_at(claim, "spec.accessModes"), "ReadOnlyMany"));
}

/*
 * Whether an event says that Block volumes are unsupported. CSI has no call that lists a
 * driver's volume modes.
 */
static bool refuses_block(const char *event)
{
    /* Not our text: the message comes from a provisioner. */
    return strcasestr(event, "block") &&
           (strcasestr(event, "support") || strstr(event, "InvalidArgument"));
}

static int poll_provisioning(struct class_test *p, const json_t *pod, const char *role,
                             struct dc_err *err)
{
    const json_t *container =
        dc_json_find(dc_json_at(pod, "spec.containers"), "name", CONTAINER);

    if (dc_json_str(pod, "spec.nodeName") ||
        !class_test_find_event(p, role, "ProvisioningFailed", err))
        return 0;
    if (json_object_get(container, "volumeDevices")
            ? !refuses_block(err->msg)
            : !class_test_is_copy_refused(p, role, err->msg))
        return 0;
    err->kind = DC_UNSUPPORTED;
    return -1;
}

static int poll_test_pod(struct class_test *p, const char *role, struct dc_err *err)
{
    char name[CLASS_TEST_NAME_SIZE];
    dc_autojson json_t *pod = NULL;

    if (class_test_get_object(p, DC_KUBE_POD, p->ns, class_test_make_name(p, role, name), &pod,
                              err) != 0)
        return 0;
    const json_t *end =
        dc_json_at(dc_json_find(dc_json_at(pod, "status.containerStatuses"), "name", CONTAINER),
                   "state.terminated");
    const char *message = dc_json_text_or_empty(end, "message");

    if (!end)
        return poll_provisioning(p, pod, role, err);
    if (!p->node[0])
        (void)snprintf(p->node, sizeof p->node, "%s",
                       dc_json_text_or_empty(pod, "spec.nodeName"));
    if (dc_json_int(end, "exitCode") == 1)
        return dc_fail(err, DC_CORRUPT, 0, "%s", message);
    if (dc_json_int(end, "exitCode") == 3 &&
        dc_json_int(pod, "spec.securityContext.runAsUser") != ROOT)
        return dc_fail(err, DC_UNSUPPORTED, 0, "%s", message);
    if (dc_json_int(end, "exitCode") != 0)
        return dc_fail(err, DC_DEVICE, 0, "the pod that reads the volume has ended with %s: %s",
                       dc_json_text_or_empty(end, "reason"), message);
    (void)snprintf(p->success_message, sizeof p->success_message, "%s", message);
    return 1;
}

static int remove_pod(struct class_test *p, const char *role, struct dc_err *err)
{
    char name[CLASS_TEST_NAME_SIZE];
    const struct dc_kube_request request = {
        .verb = DC_KUBE_DELETE,
        .ref = {DC_KUBE_POD, p->ns, class_test_make_name(p, role, name), NULL}};
    dc_autojson json_t *pod = NULL;

    return cli_send_request(p->session, &request, &pod, err) == DC_KUBE_NOT_FOUND;
}

/* Pods are denied until an agent that has read the volume has been detached from it. */
static int poll_read_lock(struct class_test *p, const char *role, struct dc_err *err)
{
    dc_autojson json_t *volume = NULL;

    if (class_test_get_pv(p, role, &volume, err) != 0)
        return 0;
    if (!dc_json_label(volume, DC_LABEL_READ_BY))
        return 1;
    (void)dc_fail(err, DC_BUSY, 0, "Decant is still reading PV %s", dc_name(volume));
    return 0;
}

/*
 * Run a test pod, and delete it afterwards. It has the same name as its PVC, so one query finds
 * the events of both.
 */
static int run_test_pod(struct class_test *p, const char *role, const char *task, int user,
                        struct dc_err *err)
{
    char name[CLASS_TEST_NAME_SIZE];
    dc_autojson json_t *claim = NULL;
    struct dc_err later = {0};

    if (class_test_get_object(p, DC_KUBE_PVC, p->ns, class_test_make_name(p, role, name),
                              &claim, err) != 0 ||
        (dc_json_str(claim, "spec.volumeName") &&
         class_test_await(p, poll_read_lock, role, err) != 0) ||
        class_test_create_object(p, DC_KUBE_POD, role, make_pod(p, claim, task, user), err) !=
            0)
        return -1;
    const int rc = class_test_await(p, poll_test_pod, role, err);
    return class_test_await(p, remove_pod, role, rc == 0 ? err : &later) == 0 ? rc : -1;
}

int class_test_run_pod(struct class_test *p, const char *role, const char *task,
                       struct dc_err *err)
{
    return run_test_pod(p, role, task, ROOT, err);
}

int class_test_run_non_root_pod(struct class_test *p, const char *role, const char *task,
                                struct dc_err *err)
{
    return run_test_pod(p, role, task, ORDINARY_USER, err);
}

/* --- Uploads and downloads --- */

int class_test_open_file(const struct class_test *p, const char *file, int flags,
                         struct dc_err *err)
{
    dc_autofree char *path = dc_xasprintf("%s/%s", p->directory, file);
    const int fd = open(path, flags | O_CLOEXEC, 0600);

    return fd >= 0 ? fd : dc_fail(err, DC_DEVICE, errno, "open %s in %s", file, p->directory);
}

struct command {
    const char *word[24];
    size_t n;
};

static void add_option(struct command *c, const char *option, const char *value)
{
    if (!value)
        return;
    c->word[c->n++] = option;
    c->word[c->n++] = value;
}

static int start_command(const struct class_test *p, struct command *c, int output, pid_t *ret,
                         struct dc_err *err)
{
    const struct dc_spawn child = {.program = dc_get_executable_path(),
                                   .args = (char *const *)(uintptr_t)c->word,
                                   .output = output,
                                   .errors = output};

    add_option(c, "--namespace", p->ns);
    add_option(c, "--gateway-namespace", p->system_ns);
    add_option(c, "--progress", "none");
    add_option(c, "--kubeconfig", p->settings->kubeconfig);
    add_option(c, "--context", p->settings->context);
    add_option(c, "--ca-file", p->settings->ca_file);
    c->word[c->n] = p->settings->forward ? "--forward" : NULL;
    const int rc = dc_spawn(&child, ret);
    return rc == 0 ? 0 : dc_fail(err, DC_INTERNAL, rc, "start decant %s", c->word[1]);
}

/* Turn the last line of a failed command's output into an error. */
static int explain_exit(int status, int output, struct dc_err *err)
{
    char text[1024] = "";
    const int code = WIFEXITED(status) ? WEXITSTATUS(status) : COPY_EXIT_INTERNAL;
    const off_t from = DC_MAX(lseek(output, 0, SEEK_END) - (off_t)sizeof text + 1, (off_t)0);
    const size_t len = dc_file_read_at(output, text, sizeof text - 1, (uint64_t)from);

    text[len > 0 ? len - 1 : 0] = '\0';
    const char *line = strrchr(text, '\n');
    return dc_fail(
        err, code == COPY_EXIT_IMAGE || code == COPY_EXIT_WRONG ? DC_CORRUPT : DC_UNAVAILABLE,
        0, "%s", line ? line + 1 : text);
}

static int run_command(struct class_test *p, const char *role, struct command *c,
                       struct dc_err *err)
{
    const uint64_t end_ms = dc_clock_ms() + p->settings->stall_timeout_s * 1000;
    dc_autoclose int output =
        class_test_open_file(p, "output", O_RDWR | O_CREAT | O_TRUNC, err);
    int status = -1;
    pid_t pid;

    if (output < 0 || start_command(p, c, output, &pid, err) != 0)
        return -1;
    while (dc_clock_ms() < end_ms && cli_pause(p->session, 100, err) == 0)
        if (waitpid(pid, &status, WNOHANG) != 0)
            return status == 0 ? 0 : explain_exit(status, output, err);
    (void)kill(pid, SIGTERM);
    (void)waitpid(pid, &status, 0);
    if (err->kind == DC_OK && !class_test_find_event(p, role, NULL, err))
        (void)dc_fail(err, DC_TIMEOUT, 0, "nothing was reported");
    return dc_wrap(err, "decant %s has not exited", c->word[1]);
}

int class_test_upload(struct class_test *p, const char *role, const char *file,
                      struct dc_err *err)
{
    dc_autofree char *path = dc_xasprintf("%s/%s", p->directory, file);
    char name[CLASS_TEST_NAME_SIZE];
    struct command c = {{"decant", "upload", path}, 3};

    add_option(&c, "--to", class_test_make_name(p, role, name));
    return run_command(p, role, &c, err);
}

int class_test_download(struct class_test *p, const char *role, const char *file,
                        const char *format, struct dc_err *err)
{
    dc_autofree char *path = dc_xasprintf("%s/%s", p->directory, file);
    char name[CLASS_TEST_NAME_SIZE];
    struct command c = {{"decant", "download", class_test_make_name(p, role, name)}, 3};

    add_option(&c, "--to", path);
    add_option(&c, "--format", format);
    return run_command(p, role, &c, err);
}
