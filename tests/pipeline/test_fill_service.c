// SPDX-License-Identifier: Apache-2.0
/*
 * pipeline/test_fill_service.c - a host name without dots is first looked up as a Service in
 * the namespace.
 */
#include "pipeline/fixture.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

#include "lib/http_server.h"
#include "lib/image.h"
#include "lib/skip.h"
#include "lib/test.h"

static bool has_own_names;

static bool replace_file(const char *path, const char *text)
{
    char own[] = "/tmp/decant-names-XXXXXX";
    const int fd = mkstemp(own);
    const bool is_replaced =
        dprintf(fd, "%s", text) > 0 && mount(own, path, "none", MS_BIND, NULL) == 0;

    close(fd);
    unlink(own);
    return is_replaced;
}

/* The server listens at 127.0.0.1, and a fill that goes to 127.0.0.2 is refused. */
static void fill_from(const struct t_place *p, const char *host, const char *ns,
                      enum dc_err_kind want)
{
    static const char *const denied[] = {"127.0.0.2/32", NULL};
    const struct t_reply reply = {.body = p->image, .len = T_PLACE_BYTES};
    char url[96], header[64];
    const struct dc_fill_spec spec = {
        .id = "test",
        .source = {.kind = DC_SOURCE_HTTP, .url = url, .service_namespace = ns, .deny = denied},
        .target = DC_TARGET_FILE,
        .target_path = p->path};
    struct t_fill t;

    if (!has_own_names)
        skip_without("the permission to mount");
    struct t_server *s = t_server_start(&reply, 1);
    (void)snprintf(url, sizeof url, "http://%s%s", host, strrchr(t_server_url(s, "/x"), ':'));
    (void)snprintf(header, sizeof header, "Host: %s:", host);
    t_fill_run(&t, &spec, want);
    if (want == DC_OK) {
        assert_non_null(strstr(t_server_request(s, 0), header));
        assert_true(t_same(p->path, p->image, T_PLACE_BYTES, T_PLACE_BYTES));
    }
    t_server_stop(s);
}

TEST_WITH(service_takes_precedence_over_the_host_name, t_place_open, t_place_close)
{
    fill_from(*state, "disks", "shop", DC_OK);
    fill_from(*state, "disks", "other", DC_DENIED);
}

TEST_WITH(without_a_service_the_host_is_as_typed, t_place_open, t_place_close)
{
    fill_from(*state, "files", "other", DC_OK);
}

TEST_WITH(the_address_policy_holds_for_the_service, t_place_open, t_place_close)
{
    fill_from(*state, "files", "shop", DC_DENIED);
}

int main(void)
{
    (void)setenv("no_proxy", "*", 1);
    has_own_names = unshare(CLONE_NEWNS) == 0 &&
                    mount("none", "/", "none", MS_REC | MS_PRIVATE, NULL) == 0 &&
                    replace_file("/etc/nsswitch.conf", "hosts: files\n") &&
                    replace_file("/etc/hosts", "127.0.0.1 disks.shop.svc files\n"
                                               "127.0.0.2 disks files.shop.svc\n");
    return t_run_tests(NULL, NULL);
}
