// SPDX-License-Identifier: Apache-2.0
/* cli/transfer/measure_archive.c - measures the contents of a local archive, in a sandbox. */
#include "cli/transfer/measure_archive.h"

#include <errno.h>
#include <string.h>

#include "archive/list_entries.h"
#include "base/system/sandbox_broker.h"
#include "cli/common/text_output.h"
#include "registry/disk_name.h"

struct counter {
    struct cli_survey survey;
    bool stops_at_disk;
};

static bool count_entry(void *arg, const char *path, uint64_t size)
{
    struct counter *c = arg;

    c->survey.bytes += size;
    c->survey.entries++;
    /* An .ovf file is the descriptor of an OVA, and ova.xml that of an XVA. */
    c->survey.disks += dc_name_is_disk(path) || dc_name_is_ova(path) ||
                       cli_has_extension(path, ".ovf") || strcmp(path, "ova.xml") == 0;
    return c->survey.disks == 0 || !c->stops_at_disk;
}

static int run_survey(const struct dc_task_call *call, struct dc_buf *output,
                      struct dc_err *err)
{
    struct counter c = {.stops_at_disk = *(const bool *)call->input};
    dc_autoclose int fd = dc_broker_open_source(call->volume, 0);

    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "cannot open the archive");
    if (dc_archive_list_entries(fd, count_entry, &c, err) != 0)
        return -1;
    /* dc_task_run() reports a failure to append. */
    (void)dc_buf_add(output, &c.survey, sizeof c.survey);
    return 0;
}

const struct dc_task cli_survey_task = {"survey", run_survey};

static bool is_interrupted(void *arg)
{
    const struct cli_session *s = arg;

    return s->interrupted;
}

int cli_survey_archive(struct cli_session *s, const char *path, bool stops_at_disk,
                       struct cli_survey *ret, struct dc_err *err)
{
    const struct dc_sandbox_options sandbox = {.mode = DC_SANDBOXING_AUTO};
    const struct dc_task_call call = {.loop = s->loop,
                                      .server = {.kind = DC_SOURCE_FILE, .url = path},
                                      .volume = path,
                                      .parses_volume = true,
                                      .input = &stops_at_disk,
                                      .input_len = sizeof stops_at_disk,
                                      .stopped = is_interrupted,
                                      .arg = s};
    dc_autobuf struct dc_buf output = {0};

    if (dc_task_run(&sandbox, &cli_survey_task, &call, &output, err) != 0)
        return -1;
    if (output.len != sizeof *ret)
        return dc_task_refuse_output(err);
    memcpy(ret, output.data, sizeof *ret);
    return 0;
}
