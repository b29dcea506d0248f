// SPDX-License-Identifier: Apache-2.0
/* cli/status.c - decant status: how far claims are filled, once. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/num.h"
#include "cli/claim_list.h"
#include "cli/cluster_session.h"
#include "cli/commands.h"
#include "cli/status_table.h"
#include "cli/status_watch.h"

/* The claims or the Populations that are asked for; *ret is a new array. */
static int fetch_list(struct ctl_session *s, const struct ctl_place *place,
                      enum dc_kube_kind kind, json_t **ret, struct dc_err *err)
{
    dc_autofree char *selector =
        place->name ? dc_asprintf("metadata.name=%s", place->name) : NULL;
    const struct dc_kube_request list = {.ref = {.kind = kind, .ns = place->ns},
                                         .field_selector = selector};

    if (place->name && !selector)
        return dc_fail(err, DC_NO_MEMORY, 0, "request");
    return ctl_list(s, &list, ret, err) == DC_KUBE_DONE ? 0 : -1;
}

static int print_status(struct ctl_session *s, const struct ctl_place *place,
                        enum ctl_output output, struct dc_err *err)
{
    dc_autojson json_t *claims = NULL, *populations = NULL;
    DC_AUTO(ctl_shown_done) struct ctl_shown shown = {0};

    if (fetch_list(s, place, DC_KUBE_PVC, &claims, err) != 0 ||
        fetch_list(s, place, DC_KUBE_POPULATION, &populations, err) != 0 ||
        ctl_shown_make(claims, populations, dc_clock_wall_ms(), &shown, err) != 0)
        return -1;
    if (place->name && shown.n == 0)
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "namespace %s has no claim %s that names a source of Decant", place->ns,
                       place->name);
    return ctl_shown_print(&shown, place, output, err);
}

enum cli_exit ctl_status(const struct ctl_settings *settings)
{
    struct ctl_session s = {0};
    struct dc_err err = {0};
    enum cli_exit code = CLI_OK;

    if (settings->everywhere && (settings->ns || settings->claim)) {
        fprintf(stderr, "decant status: --all-namespaces does not go with %s\n",
                settings->ns ? "--namespace" : "CLAIM");
        return CLI_USAGE;
    }
    if (ctl_session_open(&s, settings, &err) == 0) {
        const struct ctl_place place = {
            .ns = settings->everywhere ? NULL
                  : settings->ns       ? settings->ns
                                       : s.config.ns,
            .name = settings->claim,
        };

        if (settings->watch)
            code = ctl_follow(&s, &place, (enum ctl_output)settings->output, &err);
        else
            (void)print_status(&s, &place, (enum ctl_output)settings->output, &err);
    }
    ctl_session_close(&s);
    if (err.kind == DC_OK)
        return code;
    fprintf(stderr, "decant status: %s\n", err.msg);
    return code == CLI_WRONG ? code : ctl_exit_of(&err);
}
