// SPDX-License-Identifier: Apache-2.0
/* wrapper/ova_manifest.c - see ova_manifest.h. Writers differ in the blanks around the name and the sign. */
#include "wrapper/ova_manifest.h"

#include <stdio.h>
#include <string.h>

static bool take_line(const char *line, size_t len, const char *name, char ret[DC_DIGEST_TEXT])
{
    const char *open = memchr(line, '(', len), *close = memrchr(line, ')', len);
    struct dc_err ignored = {0};
    char digits[DC_DIGEST_TEXT];

    if (!open || !close || close < open)
        return false;
    open += strncmp(open, "(./", 3) == 0 ? 3 : 1;
    if ((size_t)(close - open) != strlen(name) || memcmp(open, name, strlen(name)) != 0)
        return false;
    const char *hex = close + 1 + strspn(close + 1, " \t=");
    (void)snprintf(digits, sizeof digits, "%.*s", (int)(line + len - hex), hex);
    return dc_checksum_parse(digits, ret, &ignored) == 0; /* their number tells the algorithm */
}

bool ova_manifest_find(const char *text, const char *path, char ret[DC_DIGEST_TEXT])
{
    const char *slash = strrchr(path, '/');

    for (size_t len; *text; text += len + (text[len] != '\0')) {
        len = strcspn(text, "\r\n");
        if (take_line(text, len, slash ? slash + 1 : path, ret))
            return true;
    }
    return false;
}
