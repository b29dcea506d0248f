// SPDX-License-Identifier: Apache-2.0
/* test_agent_registry.c - an agent and a worker that fill volumes from an image in a registry. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent_fixture.h"
#include "base/num.h"
#include "lib/image.h"
#include "lib/oci_image.h"
#include "lib/test.h"

#define IMAGE_BYTES (1u << 20)
#define FILE_BYTES  (7u << 20) /* of 8 MiB less 6 %, in whole MiB */

struct fill {
    struct agent_fixture f;
    struct fill_request r;
    Decant__V1alpha1__RegistrySource from;
    struct t_oci_image image;
    struct t_reply script[4];
    struct t_server *registry;
    char url[200], file[160];
    char *disk;
};

static void up(struct fill *t, bool worker)
{
    static char none[] = "";

    *t = (struct fill){.disk = t_image_new(IMAGE_BYTES, true)};
    t_oci_image_make(&t->image, (const char *const[T_OCI_LAYERS]){"disk/disk.img"}, t->disk,
                     IMAGE_BYTES, t_pack_gzip);
    t->script[0] = (struct t_reply){T_OCI_MANIFEST(t->image)};
    t->script[1] = (struct t_reply){T_OCI_CONFIG(t->image)};
    t->script[2] = (struct t_reply){T_OCI_LAYER(t->image, 0)};
    t->registry = t_server_start(t->script, 3);
    agent_setup(&t->f);
    (void)snprintf(t->file, sizeof t->file, "%s", t->f.plugin.kept);
    fill_request(&t->r, "fill-1", 1, false, none);
    t->r.volume.capacity_bytes = 8u << 20;
    if (worker) {
        static char volume[96];

        (void)snprintf(volume, sizeof volume, "%s/volume", t->f.dir);
        assert_int_equal(mkdir(volume, 0755), 0);
        t->f.local = volume;
        (void)snprintf(t->file, sizeof t->file, "%s/disk.img", volume);
        t->r.volume.driver = t->r.volume.volume_handle = t->r.volume.pv_name = none;
    }
    decant__v1alpha1__registry_source__init(&t->from);
    t->from.image = t_oci_url(t->registry, t->url);
    t->r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_REGISTRY;
    t->r.source.registry = &t->from;
    t->r.msg.validator = t->image.digest; /* as a probe would have reported it */
    agent_start(&t->f);
}

static void down(struct fill *t)
{
    agent_teardown(&t->f);
    t_server_stop(t->registry);
    t_oci_image_free(&t->image);
    free(t->disk);
}

static void fills(bool worker)
{
    char pinned[200];
    struct fill t;

    up(&t, worker);
    begin_fill(&t.f, &t.r);
    expect_end(&t.f, "fill-1", NULL);
    assert_true(t_same(t.file, t.disk, IMAGE_BYTES, FILE_BYTES));
    (void)snprintf(pinned, sizeof pinned, "GET /v2/a/b/manifests/%s ", t.image.digest);
    assert_non_null(strstr(t_server_request(t.registry, 0), pinned));
    assert_int_equal(call_release(&t.f, "fill-1"), DC_OK);
    down(&t);
}

TEST(agent_populates_from_a_registry)
{
    fills(false);
}

TEST(worker_populates_from_a_registry)
{
    fills(true);
}

/* The program beside which the worker runs, as in a container of the image. */
static pid_t hand_over(const char *socket, const char *root)
{
    static const char *const env[] = {"A_KUBEVIRT_IO_B_C=d", "PATH=/bin",
                                      "KUBEVIRT_IO_E=no label", "KUBEVIRT_IO_F=", NULL};
    pid_t pid = fork();

    if (pid == 0) {
        (void)execle(HAND_OVER_ROOT, HAND_OVER_ROOT, "serve", socket, root, NULL, env);
        _exit(127);
    }
    return pid;
}

/* The node's container runtime has the image: mounted here, or in another container. */
TEST(worker_reads_an_image_that_the_node_pulled)
{
    char root[100], socket[120], path[200];

    for (int apart = 0; apart < 2; apart++) {
        pid_t other = -1;
        struct fill t;
        int status;

        up(&t, true);
        (void)snprintf(root, sizeof root, "%s/image", t.f.dir);
        (void)snprintf(socket, sizeof socket, "%s/socket", t.f.dir);
        (void)snprintf(path, sizeof path, "%s/disk", root);
        assert_int_equal(mkdir(root, 0755) | mkdir(path, 0755), 0);
        (void)snprintf(path, sizeof path, "%s/disk/disk.img", root);
        write_file(path, t.disk, IMAGE_BYTES);
        agent_stop(&t.f);
        t.f.local_image = apart ? socket : root;
        agent_start(&t.f);
        begin_fill(&t.f, &t.r);
        if (apart) /* it may be the later one */
            other = hand_over(socket, root);
        expect_end(&t.f, "fill-1", NULL);
        assert_true(t_same(t.file, t.disk, IMAGE_BYTES, FILE_BYTES));
        assert_int_equal(t_server_requests(t.registry), 0);
        Decant__V1alpha1__FillStatus *end = call_list_one(&t.f, "fill-1");
        assert_string_equal(end->labels, apart ? "a.kubevirt.io/b-c=d\nkubevirt.io/f=\n" : "");
        free_status(end);
        assert_int_equal(call_release(&t.f, "fill-1"), DC_OK);
        if (apart) {
            assert_int_equal(kill(other, SIGTERM), 0);
            assert_int_equal(waitpid(other, &status, 0), other);
            assert_int_equal(status, 0);
        }
        down(&t);
    }
}

TEST(pvcs_of_one_image_share_its_download)
{
    static char other[] = "vol-2";
    struct fill t;

    up(&t, false);
    t.script[0].hold_after = 100000; /* in the layer */
    begin_fill(&t.f, &t.r);
    wait_phase(&t.f, "fill-1", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    t.r.msg.fill_id = (char[]){"fill-2"};
    t.r.volume.volume_handle = t.r.volume.pv_name = other;
    begin_fill(&t.f, &t.r);
    wait_phase(&t.f, "fill-2", DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    t_server_go(t.registry);
    expect_end(&t.f, "fill-1", NULL);
    expect_end(&t.f, "fill-2", NULL);
    Decant__V1alpha1__FillStatus *status = call_list_one(&t.f, "fill-2");
    assert_string_equal(status->shared_with, "fill-1");
    free_status(status);
    assert_true(t_same(t.file, t.disk, IMAGE_BYTES, FILE_BYTES));
    assert_int_equal(t_server_requests(t.registry), 3);
    down(&t);
}

TEST(address_policy_applies_to_registries)
{
    struct fill t;

    up(&t, false);
    agent_stop(&t.f);
    t.f.no_loopback = true;
    agent_start(&t.f);
    begin_fill(&t.f, &t.r);
    expect_end(&t.f, "fill-1", "AccessDenied");
    assert_int_equal(t_server_requests(t.registry), 0);
    assert_int_equal(call_release(&t.f, "fill-1"), DC_OK);
    down(&t);
}

int main(void)
{
    dc_rpc_init();
    int failed = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return failed;
}
