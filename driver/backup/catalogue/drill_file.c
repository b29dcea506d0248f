// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/drill_file.c - reads and writes the restore test result stored with a
 * backup.
 */
#include "catalogue/drill_file.h"

#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "chain/backup_names.h"
#include "push/ownership/owner_marker.h"
#include "push/write_and_verify.h"

#define FIRST_LINE "decant-drill 1\n"

void dc_drill_file_parse(const char *text, struct dc_drill_file *ret)
{
    *ret = (struct dc_drill_file){.is_suspect = true};
    if (!dc_marker_is_complete(text, FIRST_LINE))
        return;
    ret->tried_s = dc_marker_get_time(text, "\ntried ");
    ret->restored_s = dc_marker_get_time(text, "\nrestored ");
    ret->is_suspect = !strstr(text, "\nsuspect 0\n");
    dc_marker_get_value(text, "\ndamage ", ret->damage, sizeof ret->damage);
}

int dc_drill_file_write(const struct dc_store_prefix *f, const struct dc_drill_file *v,
                        struct dc_err *err)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_KIB);

    (void)dc_buf_addf(&text, FIRST_LINE "tried %" PRId64 "\nrestored %" PRId64 "\nsuspect %d",
                      v->tried_s, v->restored_s, v->is_suspect);
    dc_marker_add_line(&text, "\ndamage ", v->damage);
    if (dc_marker_end(&text, err) != 0)
        return -1;
    return dc_put_text(f, &text, &(struct dc_written_object){.name = DC_BACKUP_DRILL_FILE},
                       err);
}
