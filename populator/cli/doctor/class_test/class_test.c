// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/class_test.c - prepares a StorageClass test, runs its checks, and
 * always cleans up.
 */
#include "cli/doctor/class_test/class_test.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

#include "base/system/files.h"
#include "base/text/json.h"
#include "cli/common/wait.h"
#include "copy/signals.h"
#include "kube/object.h"

static int read_class(struct class_test *p, struct dc_err *err)
{
    const struct dc_kube_request drivers = {.ref.kind = DC_KUBE_CSIDRIVER};
    dc_autojson json_t *named = NULL;

    if (class_test_get_object(p, DC_KUBE_STORAGECLASS, NULL, p->settings->storage_class, &named,
                              err) != 0 ||
        cli_list(p->session, &drivers, &p->csi_drivers, err) != DC_KUBE_DONE)
        return -1;
    const char *name =
        dc_get_real_class_name(named) ? dc_get_real_class_name(named) : dc_name(named);

    if (!cli_find_front_class(p->session, name, p->populator_class))
        (void)snprintf(p->populator_class, sizeof p->populator_class, "%s", name);
    return class_test_get_object(p, DC_KUBE_STORAGECLASS, NULL, name, &p->class, err);
}

/*
 * Fail if the StorageClass has an Available PV. Kubernetes could bind a test PVC to it, and its
 * data would be overwritten.
 */
static int check_no_available_pv(struct class_test *p, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_PV};
    dc_autojson json_t *volumes = NULL;
    const json_t *volume;
    size_t i;

    if (cli_list(p->session, &list, &volumes, err) != DC_KUBE_DONE)
        return -1;
    json_array_foreach (volumes, i, volume)
        if (!dc_json_at(volume, "spec.claimRef") &&
            dc_json_text_is(volume, "spec.storageClassName", dc_name(p->class)))
            return dc_fail(err, DC_PRECONDITION, 0,
                           "volume %s of this class is Available, and the test could overwrite "
                           "it; test a copy of the class under another name",
                           dc_name(volume));
    return 0;
}

/* Pods cannot be created in a new namespace until its default ServiceAccount exists. */
static int poll_service_account(struct class_test *p, const char *role, struct dc_err *err)
{
    dc_autojson json_t *account = NULL;

    (void)role;
    return class_test_get_object(p, DC_KUBE_SERVICEACCOUNT, p->ns, "default", &account, err) ==
           0;
}

static int prepare_test(struct class_test *p, struct dc_err *err)
{
    const char *temporary = getenv("TMPDIR");

    if (getrandom(&p->seed, sizeof p->seed, 0) != sizeof p->seed)
        return dc_fail(err, DC_INTERNAL, errno, "random numbers");
    (void)snprintf(p->id, sizeof p->id, CLASS_TEST_PREFIX "%08" PRIx32, (uint32_t)p->seed);
    p->ns = p->settings->test_ns ? p->settings->test_ns : p->id;
    if (read_class(p, err) != 0 || check_no_available_pv(p, err) != 0)
        return -1;
    if (class_test_get_object(p, DC_KUBE_PODTEMPLATE, p->system_ns, "decant-worker",
                              &p->template, err) != 0)
        return dc_wrap(err, "the test pods use the image from deploy/worker");
    (void)snprintf(p->directory, sizeof p->directory, "%s/decant-proof-XXXXXX",
                   temporary && temporary[0] ? temporary : "/tmp");
    return mkdtemp(p->directory) ? 0
                                 : dc_fail(err, DC_DEVICE, errno, "create %s", p->directory);
}

static int enter_namespace(struct class_test *p, struct dc_err *err)
{
    dc_autojson json_t *existing = NULL;

    if (p->settings->test_ns)
        return class_test_get_object(p, DC_KUBE_NAMESPACE, NULL, p->ns, &existing, err);
    json_t *own = json_pack("{s{s{ss}}}", "metadata", "labels",
                            "pod-security.kubernetes.io/enforce", "baseline");
    return class_test_create_object(p, DC_KUBE_NAMESPACE, "", own, err) == 0
               ? class_test_await(p, poll_service_account, "", err)
               : -1;
}

static void run_check(struct class_test *p, const struct class_test_check *check)
{
    struct dc_err result = {0};

    (void)check->run(p, &result);
    class_test_add_result(p, check->name, &result);
    /*
     * With --record, annotate the StorageClass at once, so that later checks test the methods
     * that Decant will use. run_checks() reports errors.
     */
    (void)class_test_record(p, &(struct dc_err){0});
}

/* Deleting volumes takes longer than other commands are given after a signal. */
static void protect_cleanup(struct class_test *p)
{
    copy_allow_slow_cleanup(p->session->stop);
    (void)signal(SIGHUP, SIG_IGN);
    (void)signal(SIGPIPE, SIG_IGN);
    cli_set_interrupt_message(
        p->session,
        "decant doctor: the objects %s-* remain. To find them, run: kubectl decant doctor\n",
        p->id);
}

/* Returns whether the test was interrupted, before or during the cleanup. */
static bool clean_up(struct class_test *p, struct dc_err *result)
{
    if (!p->session->interrupted)
        (void)class_test_clean_up(p, result);
    if (!p->session->interrupted)
        return false;
    (void)fputs("Cleaning up. Interrupt again to leave the test's objects behind.\n", stderr);
    p->session->interrupted = false;
    dc_err_clear(result);
    (void)class_test_clean_up(p, result);
    return true;
}

static void run_checks(struct class_test *p)
{
    const struct class_test_check *check = class_test_get_checks();
    struct dc_err cleanup = {0}, record = {0};

    (void)fprintf(stderr,
                  "Testing StorageClass %s in namespace %s, with up to 20 volumes, 8 "
                  "snapshots, and temporary ones for copies.\n",
                  dc_name(p->class), p->ns);
    run_check(p, check++);
    for (; check->name && !p->session->interrupted; check++)
        if (p->is_private || (p->directory_per_namespace && check->needs_only_one_volume))
            run_check(p, check);
    const bool was_interrupted = clean_up(p, &cleanup);

    class_test_add_result(p, "nothing-left", &cleanup);
    if (class_test_record(p, &record) != 0)
        class_test_add_result(p, "record", &record);
    if (was_interrupted)
        p->exit = COPY_EXIT_INTERRUPTED;
}

enum copy_exit cli_test_storage_class(struct cli_session *session,
                                      const struct cli_settings *settings,
                                      const char *system_ns, const char *volumes_ns,
                                      struct dc_err *err)
{
    dc_autojson json_t *created = json_array(), *lines = json_array(), *advice = json_array(),
                       *kept = json_array();
    struct class_test p = {.session = session,
                           .settings = settings,
                           .system_ns = system_ns,
                           .volumes_ns = volumes_ns,
                           .created = created,
                           .lines = lines,
                           .advice = advice,
                           .retained = kept};
    struct dc_err ignored = {0};

    if (prepare_test(&p, err) == 0) {
        protect_cleanup(&p);
        if (enter_namespace(&p, err) == 0) {
            run_checks(&p);
            (void)class_test_print_report(&p, err);
        } else {
            (void)clean_up(&p, &(struct dc_err){0});
        }
        (void)dc_dir_erase(AT_FDCWD, p.directory, &ignored);
    }
    json_decref(p.class);
    json_decref(p.csi_drivers);
    json_decref(p.discarded);
    json_decref(p.template);
    return p.exit;
}
