// SPDX-License-Identifier: Apache-2.0
/* cli/common/confirm.c - the user's consent to a deletion (--yes) or a loss (--accept-loss). */
#include "cli/common/confirm.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/err.h"
#include "chain/losses.h"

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
        else if (dc_losses_parse(name) == 0 || strchr(name, ' '))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "--accept-loss: \"%s\" is not a loss. Use none, or some of %s", name,
                           dc_losses_format(~0u, known));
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

int cli_set_accepted_losses(const struct cli_settings *s, const json_t *stored_spec,
                            json_t *spec, struct dc_err *err)
{
    const json_t *stored = json_object_get(stored_spec, "acceptedLosses");
    char name[DC_LOSSES_TEXT];
    unsigned losses;
    bool ok = true;

    if (s->accepted_losses.n == 0)
        return 0;
    if (get_accepted_losses(s, cli_parse_losses(stored), &losses, err) != 0)
        return -1;
    (void)json_object_del(spec, "acceptedLosses");
    if (losses == 0 && stored)
        ok = dc_json_put(spec, "acceptedLosses", json_null());
    for (unsigned loss = 1; ok && loss <= losses; loss <<= 1)
        if (losses & loss)
            ok = dc_json_append(spec, "acceptedLosses",
                                json_string(dc_losses_format(loss, name)));
    return ok ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "--accept-loss");
}

unsigned cli_parse_losses(const json_t *names)
{
    const json_t *name;
    unsigned losses = 0;
    size_t i;

    json_array_foreach (names, i, name)
        if (json_is_string(name))
            losses |= dc_losses_parse(json_string_value(name));
    return losses;
}
