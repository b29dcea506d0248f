// SPDX-License-Identifier: Apache-2.0
/* base/text/pasted_key.c - explains rejected credentials that look badly pasted. */
#include "base/text/pasted_key.h"

#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/text/text.h"

static const char *find_paste_error(const char *value)
{
    static const char *const quotes[][2] = {
        {"\"", "\""}, {"'", "'"}, {"\u201c", "\u201d"}, {"\u2018", "\u2019"}};
    bool is_visible = true;

    if (!value || !value[0])
        return NULL;
    if (strstr(value, " #") || strstr(value, "\t#") || strstr(value, " ;"))
        return "seems to end with a comment";
    for (size_t i = 0; i < DC_LEN(quotes); i++)
        if (dc_starts_with(value, quotes[i][0]) && dc_ends_with(value + 1, quotes[i][1]))
            return "is enclosed in quotes";
    if (strstr(value, "\u00a0") || strstr(value, "\u202f"))
        return "contains a no-break space";
    if (strchr(" \t", value[0]) || strchr(" \t", value[strlen(value) - 1]))
        return "starts or ends with a space";
    while (*value && is_visible)
        value += dc_scan_printable_char(value, &is_visible);
    return is_visible ? NULL : "contains an invisible character";
}

void dc_explain_pasted_key(const char *user, const char *password, struct dc_err *err)
{
    const int status = err->kind == DC_OK ? 0 : dc_err_http_status(err);

    /* Skip credentials without a user name, whose password may be a whole key file. */
    if (!user || (status != 400 && status != 401 && status != 403))
        return;
    const char *in_user = find_paste_error(user), *in_password = find_paste_error(password);
    if (in_user)
        (void)dc_wrap(err, "the user name or access key ID %s", in_user);
    else if (in_password)
        (void)dc_wrap(err, "the password or secret key %s", in_password);
}
