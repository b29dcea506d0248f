// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/error_json.c - turns errors into JSON and back. Field names:
 * deploy/crds/populations.yaml.
 */
#include "shared/agent_client/error_json.h"

#include <string.h>

#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "decant/cleanup.h"
#include "runtime/names.h"

/*
 * Most rejections are transient: the agent was just installed, lacks a certificate, or is an
 * old version about to be replaced. Only an invalid request stays invalid.
 */
bool dc_call_error_is_transient(enum dc_err_kind kind)
{
    return kind != DC_BAD_INPUT;
}

struct dc_cause dc_get_error_details(const struct dc_err *err)
{
    return (struct dc_cause){dc_err_remedy(err), dc_err_http_status(err),
                             dc_err_checksum_differs(err), dc_err_problem(err)};
}

json_t *dc_error_make(const char *reason, const char *message, struct dc_cause cause)
{
    char visible[DC_REPORT_SIZE];

    (void)dc_escape_unprintable(message, visible, sizeof visible);
    return json_pack("{ss ss ss so* so* ss*}", "reason", reason, "message", visible, "remedy",
                     dc_remedy_code(cause.remedy), "httpStatus",
                     cause.http_status ? json_integer(cause.http_status) : NULL,
                     "checksumDiffers", cause.checksum_differs ? json_true() : NULL, "problem",
                     cause.problem ? dc_problem_code(cause.problem) : NULL);
}

struct dc_cause dc_error_cause(const json_t *error)
{
    return (struct dc_cause){dc_remedy_from_code(dc_json_text_or_empty(error, "remedy")),
                             (int)dc_json_int(error, "httpStatus"),
                             dc_json_bool(error, "checksumDiffers"),
                             dc_problem_from_code(dc_json_str(error, "problem"))};
}

json_t *dc_error_of_report(const struct dc_report *report)
{
    if (!report->error)
        return NULL;
    return dc_error_make(report->reason, report->error[0] ? report->error : report->message,
                         report->cause);
}

json_t *dc_failure_make(const struct dc_report *report)
{
    return json_pack("{ss ss so}", "reason", report->reason, "message", report->message,
                     "error", report->error ? dc_error_of_report(report) : json_object());
}

/*
 * Recovers the structured fields from a failure that version 0.1 stored as a reason and a
 * message.
 */
static void recover_legacy_fields(json_t *failure)
{
    static const char gave_up[] = "given up after ";
    const char *reason = dc_json_text_or_empty(failure, "reason");
    const char *message = dc_json_text_or_empty(failure, "message");
    /* Not our text: these strings must match the messages of version 0.1. */
    const char *advice = strstr(message, "; correct ");
    const char *size =
        strstr(message, "; delete the claim and make it again with a larger size");
    struct dc_err err;

    /* Not our text: this prefix must match the messages of versions before 0.1. */
    if (strncmp(message, gave_up, strlen(gave_up)) == 0) {
        dc_json_put(failure, "passes", json_true());
        return;
    }
    advice = advice ? advice : size;
    if (!advice)
        return;
    dc_autofree char *text = dc_xstrndup(message, (size_t)(advice - message));
    dc_err_from_record(&(struct dc_err_record){.reason = reason, .message = text, .remedy = ""},
                       &err);
    dc_json_put(failure, "error", dc_error_make(reason, text, dc_get_error_details(&err)));
}

json_t *dc_failure_read(const json_t *temporary_pvc)
{
    const char *text = dc_json_annotation(temporary_pvc, DC_ANNOTATION_FAILED);
    struct dc_err ignored = {0};
    json_t *failure = NULL;

    if (!text || dc_json_parse(text, strlen(text), &failure, &ignored) != 0)
        return NULL;
    if (!json_object_get(failure, "error"))
        recover_legacy_fields(failure);
    return failure;
}
