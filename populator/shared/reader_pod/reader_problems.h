// SPDX-License-Identifier: Apache-2.0
/* shared/reader_pod/reader_problems.h - tells users why a reader pod cannot run. */
#pragma once
#include "runtime/frame/view.h"

/* Leaves room for a prefix in an event, which holds 1024 bytes. */
#define DC_READER_MESSAGE_SIZE 640

enum dc_reader_refusal {
    DC_READER_OTHER_REFUSAL,
    DC_READER_POD_SECURITY,
    DC_READER_OVER_QUOTA,
    DC_READER_LACKS_LIMITS,
};
/* `error` is the API server's response to the creation of the pod or its Secret. */
enum dc_reader_refusal dc_reader_classify_refusal(const char *error);

/* Each of these writes a cause and a remedy. */
void dc_reader_explain_refusal(const char *ns, enum dc_reader_refusal refusal,
                               const char *error, char ret[DC_READER_MESSAGE_SIZE]);
void dc_reader_explain_pull_error(const json_t *pod, char ret[DC_READER_MESSAGE_SIZE]);
void dc_reader_explain_wait(const json_t *pod, const char *cause,
                            char ret[DC_READER_MESSAGE_SIZE]);
void dc_reader_explain_silence(const struct dc_runtime_config *config, const char *ns,
                               char ret[DC_READER_MESSAGE_SIZE]);
