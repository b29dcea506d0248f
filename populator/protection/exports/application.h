// SPDX-License-Identifier: Apache-2.0
/*
 * exports/application.h - gather the objects that spec.include asks for, right before the manifests of a backup are stored.
 *
 *     the schedule -> the Services, page by page -> each ServiceAccount -> each Secret -> each ConfigMap
 *
 * They are only in this process's memory, never in a status. One that cannot be had is named, and does not stop the backup.
 * The policy decant-export-additions has checked that whoever set spec.include may read them.
 */
#pragma once
#include "base/text/buf.h"
#include "exports/controller.h"

struct dc_ex_application {
    json_t *
        wanted; /* [{"kind", "name", "optional"}] that are yet to be read; NULL: it has not begun */
    char *page;              /* of Services, that is to be listed; "": the first; NULL: none */
    unsigned pages;          /* that were */
    struct dc_buf documents; /* YAML */
    json_t *left_out;        /* ["Secret NAME: WHY"] */
    size_t unnamed;          /* further ones that are left out */
};
/* Overwrites the documents. It can be used again. */
void dc_ex_application_done(struct dc_ex_application *a);

/* export: with all volumes in its status. True: all is gathered; else the outcome asks for more, or there is a failure. */
bool dc_ex_gather_application(struct dc_view *v, const json_t *export,
                              struct dc_ex_application *a, struct dc_ex_failure *failure,
                              struct dc_outcome *out);
/* The answer to DC_EX_STEP_APPLICATION. */
void dc_ex_note_application(const struct dc_view *v, const json_t *export,
                            struct dc_ex_application *a, struct dc_ex_failure *failure);

/*
 * The folder has other manifests than were made. True: they are of these volumes, so an earlier controller has stored them
 * before an object changed; left_out is then theirs.
 */
bool dc_ex_accept_manifests(const json_t *export, const struct dc_buf *text,
                            struct dc_ex_application *a);
/* Of a schedule: add to out->status what the latest backup lacks. child: see backups.h. */
void dc_ex_report_application(const json_t *export, const json_t *child,
                              struct dc_outcome *out);
