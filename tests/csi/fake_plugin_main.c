// SPDX-License-Identifier: Apache-2.0
/*
 * csi/fake_plugin_main.c - the fake CSI node plugin. fake_plugin.h describes its script.
 *
 *   fake-plugin KUBELET-DIR STATE-DIR NAME
 */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "attach/paths.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "proto/csi.pb-c.h"
#include "rpc/msg.h"
#include "rpc/rpc.h"

#define DIED 9
#define WORD 64

/* The state of one process, which only main() and the call handlers use. */
struct plugin {
    const char *state, *name;
    pthread_mutex_t lock;
    bool busy; /* A call for the volume is in progress. */
};

static void nap_ms(unsigned ms)
{
    const struct timespec t = {.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000};

    (void)nanosleep(&t, NULL);
}

static FILE *open_state(const struct plugin *p, const char *name, const char *mode)
{
    dc_autofree char *path = NULL;

    return asprintf(&path, "%s/%s", p->state, name) >= 0 ? fopen(path, mode) : NULL;
}

static void remove_state(const struct plugin *p, const char *name)
{
    dc_autofree char *path = NULL;

    if (asprintf(&path, "%s/%s", p->state, name) >= 0)
        (void)unlink(path);
}

static void write_state(const struct plugin *p, const char *name, const char *text,
                        const char *mode)
{
    FILE *f = open_state(p, name, mode);

    if (!f || fputs(text, f) < 0 || fclose(f) != 0)
        _exit(1);
}

/* Reads the first line of a state file, or "". */
static void read_state(const struct plugin *p, const char *name, char *ret, int size)
{
    FILE *f = open_state(p, name, "re");

    ret[0] = '\0';
    if (f && !fgets(ret, size, f))
        ret[0] = '\0';
    if (f)
        (void)fclose(f);
    ret[strcspn(ret, "\n")] = '\0';
}

/* Finds the nth word after `what` in the script. Returns false if there are fewer words. */
static bool script_word(const struct plugin *p, const char *what, unsigned n, char ret[WORD])
{
    FILE *f = open_state(p, "script", "re");
    char line[512], *rest = NULL;
    bool found = false;

    while (f && !found && fgets(line, sizeof line, f)) {
        const char *word = strtok_r(line, " \n", &rest);
        if (!word || strcmp(word, what) != 0)
            continue;
        word = strtok_r(NULL, " \n", &rest);
        for (unsigned i = 0; word && i < n; i++)
            word = strtok_r(NULL, " \n", &rest);
        found = word && (size_t)snprintf(ret, WORD, "%s", word) < WORD;
    }
    if (f)
        (void)fclose(f);
    return found;
}

static bool has_trait(const struct plugin *p, const char *trait)
{
    char word[WORD];

    for (unsigned i = 0; script_word(p, "traits", i, word); i++)
        if (strcmp(word, trait) == 0)
            return true;
    return false;
}

/* Counts the calls so far that have this letter. */
static unsigned count_calls(const struct plugin *p, char letter)
{
    char calls[512];
    unsigned n = 0;

    read_state(p, "calls", calls, sizeof calls);
    for (const char *c = calls; *c; c++)
        n += *c == letter;
    return n;
}

/* --- The effects of calls --- */

struct job {
    struct plugin *plugin;
    char letter;
    const char *method;         /* The call's name in the script. */
    const char *path, *staging; /* The paths in the request. */
    int (*act)(const struct job *job, struct dc_err *err);
};

/* Fails a call that breaks the CSI rules, and records that in STATE/calls. */
static int out_of_order(const struct job *j, const char *why, struct dc_err *err)
{
    write_state(j->plugin, "calls", "!", "ae");
    return dc_fail(err, DC_PRECONDITION, 0, "%s", why);
}

static int act_stage(const struct job *j, struct dc_err *err)
{
    char before[512];

    read_state(j->plugin, "staged", before, sizeof before);
    if (access(j->path, F_OK) != 0)
        return out_of_order(j, "no staging directory", err);
    if (before[0] && strcmp(before, j->path) != 0)
        return out_of_order(j, "staged elsewhere", err);
    write_state(j->plugin, "staged", j->path, "we");
    return 0;
}

static int act_unstage(const struct job *j, struct dc_err *err)
{
    char published[512];

    read_state(j->plugin, "published", published, sizeof published);
    if (published[0])
        return out_of_order(j, "still published", err);
    remove_state(j->plugin, "staged");
    return 0;
}

static int publish_device(const char *device, const char *target, struct dc_err *err)
{
    int fd = open(target, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "make %s", target);
    (void)close(fd);
    if (!dc_paths_is_mount(target) && mount(device, target, NULL, MS_BIND, NULL) != 0)
        return dc_fail(err, DC_DEVICE, errno, "bind %s", device);
    return 0;
}

static int publish_directory(const struct plugin *p, const char *target, struct dc_err *err)
{
    dc_autofree char *volume = NULL;

    if (asprintf(&volume, "%s/volume", p->state) < 0 ||
        (mkdir(target, 0750) != 0 && errno != EEXIST) ||
        (!dc_paths_is_mount(target) && mount(volume, target, NULL, MS_BIND, NULL) != 0))
        return dc_fail(err, DC_DEVICE, errno, "publish at %s", target);
    return 0;
}

static int act_publish(const struct job *j, struct dc_err *err)
{
    char staged[512], device[WORD];

    read_state(j->plugin, "staged", staged, sizeof staged);
    if (!has_trait(j->plugin, "no-stage") && (!staged[0] || strcmp(staged, j->staging) != 0))
        return out_of_order(j, "not staged", err);
    write_state(j->plugin, "published", j->path, "we");
    if (script_word(j->plugin, "device", 0, device))
        return publish_device(device, j->path, err);
    return publish_directory(j->plugin, j->path, err);
}

static int act_unpublish(const struct job *j, struct dc_err *err)
{
    if (dc_paths_is_mount(j->path) && umount2(j->path, UMOUNT_NOFOLLOW) != 0)
        return dc_fail(err, DC_BUSY, errno, "unmount %s", j->path);
    if (remove(j->path) != 0 && errno != ENOENT)
        return dc_fail(err, DC_DEVICE, errno, "remove %s", j->path);
    remove_state(j->plugin, "published");
    return 0;
}

/* --- Following the script --- */

static int fail_as(const char *status, struct dc_err *err)
{
    static const struct {
        const char *status;
        enum dc_err_kind kind;
    } kinds[] = {
        {"ABORTED", DC_BUSY},
        {"UNAVAILABLE", DC_UNAVAILABLE},
        {"INTERNAL", DC_INTERNAL},
        {"RESOURCE_EXHAUSTED", DC_EXHAUSTED},
        {"NOT_FOUND", DC_NOT_FOUND},
        {"INVALID_ARGUMENT", DC_BAD_INPUT},
        {"FAILED_PRECONDITION", DC_PRECONDITION},
        {"PERMISSION_DENIED", DC_DENIED},
        {"UNIMPLEMENTED", DC_UNSUPPORTED},
        {"CANCELLED", DC_CANCELLED},
        {"DEADLINE_EXCEEDED", DC_TIMEOUT},
    };

    for (size_t i = 0; i < DC_LEN(kinds); i++)
        if (strcmp(kinds[i].status, status) == 0)
            return dc_fail(err, kinds[i].kind, 0, "as told");
    (void)fprintf(stderr, "fake-plugin: no answer '%s'\n", status);
    _exit(1);
}

static int follow_script(const struct job *j, const char *word, struct dc_rpc_call *call,
                         struct dc_err *err)
{
    bool did = strncmp(word, "did-", 4) == 0;

    if (did)
        word += 4;
    if (strcmp(word, "hang") == 0)
        while (!dc_rpc_cancelled(call))
            nap_ms(5);
    if (strcmp(word, "slow") == 0)
        nap_ms(500);
    if ((did || strcmp(word, "ok") == 0 || strcmp(word, "slow") == 0) && j->act(j, err) != 0)
        return -1;
    if (strcmp(word, "die") == 0)
        _exit(DIED);
    if (strcmp(word, "wrong") == 0)
        return mknod(j->path, S_IFREG | 0600, 0);
    if (strcmp(word, "ok") == 0 || strcmp(word, "slow") == 0 || strcmp(word, "nothing") == 0)
        return 0;
    return fail_as(strcmp(word, "hang") == 0 ? "CANCELLED" : word, err);
}

/* Serves one call at a time. A concurrent call gets ABORTED, as the CSI specification says. */
static int serve(const struct job *j, struct dc_rpc_call *call, struct dc_err *err)
{
    struct plugin *p = j->plugin;
    char word[WORD];

    pthread_mutex_lock(&p->lock);
    bool busy = p->busy;
    unsigned n = count_calls(p, j->letter);
    p->busy = true;
    write_state(p, "calls", (char[]){j->letter, '\0'}, "ae");
    pthread_mutex_unlock(&p->lock);
    if (busy)
        return dc_fail(err, DC_BUSY, 0, "another call about the volume is running");

    if (!script_word(p, j->method, n, word))
        (void)snprintf(word, sizeof word, "ok");
    int rc = follow_script(j, word, call, err);
    pthread_mutex_lock(&p->lock);
    p->busy = false;
    pthread_mutex_unlock(&p->lock);
    return rc;
}

#define HANDLER(name)                                                                     \
    static int name(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg, \
                    ProtobufCMessage *reply, struct dc_err *err)

HANDLER(stage)
{
    const Csi__V1__NodeStageVolumeRequest *r = (const Csi__V1__NodeStageVolumeRequest *)msg;
    const struct job j = {service, 's', "stage", r->staging_target_path, NULL, act_stage};

    (void)reply;
    return serve(&j, call, err);
}

HANDLER(unstage)
{
    const Csi__V1__NodeUnstageVolumeRequest *r = (const Csi__V1__NodeUnstageVolumeRequest *)msg;
    const struct job j = {service, 't', "unstage", r->staging_target_path, NULL, act_unstage};

    (void)reply;
    return serve(&j, call, err);
}

HANDLER(publish)
{
    const Csi__V1__NodePublishVolumeRequest *r = (const Csi__V1__NodePublishVolumeRequest *)msg;
    const struct job j = {service,    'p', "publish", r->target_path, r->staging_target_path,
                          act_publish};

    (void)reply;
    return serve(&j, call, err);
}

HANDLER(unpublish)
{
    const Csi__V1__NodeUnpublishVolumeRequest *r =
        (const Csi__V1__NodeUnpublishVolumeRequest *)msg;
    const struct job j = {service, 'u', "unpublish", r->target_path, NULL, act_unpublish};

    (void)reply;
    return serve(&j, call, err);
}

HANDLER(capabilities)
{
    Csi__V1__NodeGetCapabilitiesResponse *r = (Csi__V1__NodeGetCapabilitiesResponse *)reply;
    Csi__V1__NodeServiceCapability cap = CSI__V1__NODE_SERVICE_CAPABILITY__INIT;
    Csi__V1__NodeServiceCapability__RPC rpc = CSI__V1__NODE_SERVICE_CAPABILITY__RPC__INIT;

    (void)call, (void)msg;
    if (has_trait(service, "no-stage"))
        return 0;
    if (dc_msg_list(1, &r->capabilities, err) != 0)
        return -1;
    rpc.type = CSI__V1__NODE_SERVICE_CAPABILITY__RPC__TYPE__STAGE_UNSTAGE_VOLUME;
    cap.type_case = CSI__V1__NODE_SERVICE_CAPABILITY__TYPE_RPC;
    cap.rpc = &rpc;
    r->capabilities[r->n_capabilities++] = dc_msg_copy(&cap.base);
    return 0;
}

HANDLER(info)
{
    const struct plugin *p = service;
    char name[WORD];

    (void)call, (void)msg;
    if (!script_word(p, "name", 0, name))
        (void)snprintf(name, sizeof name, "%s", p->name);
    return dc_msg_text(&((Csi__V1__GetPluginInfoResponse *)reply)->name, name, err);
}

HANDLER(probe)
{
    const struct plugin *p = service;
    Csi__V1__ProbeResponse *r = (Csi__V1__ProbeResponse *)reply;
    char word[WORD];

    (void)call, (void)msg, (void)err;
    r->ready = dc_msg_new(&google__protobuf__bool_value__descriptor);
    r->ready->value =
        !script_word(p, "probe", count_calls(p, 'r'), word) || strcmp(word, "starting") != 0;
    if (!r->ready->value)
        write_state(p, "calls", "r", "ae");
    return 0;
}

static const struct dc_rpc_method identity[] = {
    {.name = "GetPluginInfo", .unary = info},
    {.name = "Probe", .unary = probe},
    {0},
};

static const struct dc_rpc_method node[] = {
    {.name = "NodeGetCapabilities", .unary = capabilities},
    {.name = "NodeStageVolume", .unary = stage},
    {.name = "NodePublishVolume", .unary = publish},
    {.name = "NodeUnpublishVolume", .unary = unpublish},
    {.name = "NodeUnstageVolume", .unary = unstage},
    {0},
};

/* --- Processes --- */

static int run(struct plugin *p, const char *kubelet, const sigset_t *signals)
{
    const struct dc_rpc_service services[] = {{&csi__v1__identity__descriptor, identity, p},
                                              {&csi__v1__node__descriptor, node, p}};
    dc_autofree char *endpoint = NULL;
    struct dc_rpc_server *server;
    struct dc_err err = {0};

    if (asprintf(&endpoint, "unix://%s/plugins/%s/csi.sock", kubelet, p->name) < 0)
        return 1;
    const struct dc_rpc_server_config config = {
        .endpoint = endpoint, .services = services, .n_services = 2, .workers = 4, .queue = 16};
    dc_rpc_init();
    if (dc_rpc_server_start(&config, &server, &err) != 0) {
        (void)fprintf(stderr, "fake-plugin: %s\n", err.msg);
        return 1;
    }
    write_state(p, "up", "", "we");
    (void)sigwaitinfo(signals, NULL);
    dc_rpc_server_stop(server, 0);
    dc_rpc_exit();
    return 0;
}

/* Restarts the child process whenever the script has made it exit. */
static int supervise(struct plugin *p, const char *kubelet, const sigset_t *signals)
{
    int status;

    do {
        pid_t parent = getpid(), child = fork();
        if (child == 0) {
            if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
                _exit(1);
            _exit(run(p, kubelet, signals));
        }
        if (child < 0)
            return 1;
        siginfo_t got = {0};
        (void)sigwaitinfo(signals, &got);
        if (got.si_signo == SIGTERM)
            (void)kill(child, SIGTERM);
        if (waitpid(child, &status, 0) != child)
            return 1;
    } while (WIFEXITED(status) && WEXITSTATUS(status) == DIED);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

int main(int argc, char **argv)
{
    struct plugin p = {.lock = PTHREAD_MUTEX_INITIALIZER};
    sigset_t signals;

    if (argc != 4) {
        (void)fprintf(stderr, "usage: fake-plugin KUBELET-DIR STATE-DIR NAME\n");
        return 2;
    }
    p.state = argv[2];
    p.name = argv[3];
    sigemptyset(&signals);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGCHLD);
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* Exit with the test, even if that fails. */
    return supervise(&p, argv[1], &signals);
}
