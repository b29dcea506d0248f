// SPDX-License-Identifier: Apache-2.0
/* cli/common/confirm.c - the user's consent to a deletion (--yes) or a loss (--accept-loss). */
#include "cli/common/confirm.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/err.h"
#include "schedules/snapshot_losses.h"

int cli_confirm(const struct cli_settings *s, const char *consequence, struct dc_err *err)
{
    char answer[16];

    if (s->yes)
        return 0;
    if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "%s, so nothing was changed. To confirm, repeat the command with --yes",
                       consequence);
    fprintf(stderr, "%s: %s. Continue? [y/N] ", s->command, consequence);
    if (fgets(answer, sizeof answer, stdin) &&
        (strcasecmp(answer, "y\n") == 0 || strcasecmp(answer, "yes\n") == 0))
        return 0;
    return dc_fail(err, DC_BAD_INPUT, 0, "not confirmed, so nothing was changed");
}

/* Add the losses in one value of --accept-loss to *losses. The word "none" clears *stored. */
static int parse_accepted_losses(const char *names, unsigned *losses, unsigned *stored,
                                 struct dc_err *err)
{
    char name[64], known[DC_LOSSES_TEXT];

    do {
        const size_t len = strcspn(names, ",");

        (void)snprintf(name, sizeof name, "%.*s", (int)len, names);
        if (strcasecmp(name, "none") == 0)
            *stored = 0;
        else if ((dc_losses_parse(name) & DC_LOSSES_ACCEPTABLE) == 0 || strchr(name, ' '))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "--accept-loss: \"%s\" cannot be accepted. Use none, or some of %s",
                           name, dc_losses_format(DC_LOSSES_ACCEPTABLE, known));
        *losses |= dc_losses_parse(name);
        names += len;
    } while (*names++);
    return 0;
}

/* Set *ret to the losses that are accepted once the option is applied to the stored ones. */
static int get_accepted_losses(const struct cli_settings *s, unsigned stored, unsigned *ret,
                               struct dc_err *err)
{
    unsigned losses = 0;

    for (size_t i = 0; i < s->accepted_losses.n; i++)
        if (parse_accepted_losses(s->accepted_losses.item[i], &losses, &stored, err) != 0)
            return -1;
    *ret = losses | stored;
    return 0;
}

int cli_check_accepted_losses(const struct cli_settings *s, struct dc_err *err)
{
    return get_accepted_losses(s, 0, &(unsigned){0}, err);
}

void cli_set_accepted_losses(const struct cli_settings *s, const json_t *stored_spec,
                             json_t *spec)
{
    const json_t *stored = json_object_get(stored_spec, "acceptedLosses");
    unsigned losses = dc_losses_from_json(stored);

    /* cli_run_command() has checked the option. */
    (void)get_accepted_losses(s, losses, &losses, &(struct dc_err){0});
    if (losses != dc_losses_from_json(stored))
        (void)dc_json_put(spec, "acceptedLosses",
                          losses ? dc_losses_to_json(losses) : json_null());
}
