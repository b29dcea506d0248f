// SPDX-License-Identifier: Apache-2.0
/*
 * files/resume_point.c - the journal's JSON format:
 *
 *   {"version": 1, "fill": HEX, "complete": false, "next": N, "unverified": N,
 *    "begun": [[POSITION, FROM, TO, ...], ...]}
 *
 * Merged archives add "layers": [N, FILES, BYTES, OFFERED, INCLUDED, EXCLUDED], where the last
 * two are 64-bit masks stored as signed numbers. "step": N is omitted if 0. LAYER_COPY adds
 * "copy": [0, FROM, TO, ...].
 */
#include "files/resume_point.h"

#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/json.h"

#define VERSION 1

static void print_partial_file(struct dc_buf *text, const char *before,
                               const struct partial_file *f)
{
    (void)dc_buf_addf(text, "%s[%" PRIu64, before, f->position);
    for (unsigned k = 0; k < f->n_gaps; k++)
        (void)dc_buf_addf(text, ",%" PRIu64 ",%" PRIu64, f->gaps[k].from, f->gaps[k].to);
    (void)dc_buf_adds(text, "]");
}

char *resume_point_print(const struct resume_point *p)
{
    dc_autobuf struct dc_buf text = DC_BUF(DC_MIB);
    const struct merged_layers *l = &p->layers;

    (void)dc_buf_addf(&text,
                      "{\"version\":%d,\"fill\":\"%s\",\"complete\":%s,\"next\":%" PRIu64
                      ",\"unverified\":%" PRIu64 ",\"begun\":[",
                      VERSION, p->fill, p->complete ? "true" : "false", p->next, p->unverified);
    for (unsigned i = 0; i < p->n_begun; i++)
        print_partial_file(&text, i > 0 ? "," : "", &p->begun[i]);
    if (l->n > 0)
        (void)dc_buf_addf(&text,
                          "],\"layers\":[%" PRIu64 ",%" PRIu64 ",%" PRIu64 ",%" PRIu64
                          ",%" PRId64 ",%" PRId64,
                          l->n, l->files, l->bytes, l->offered, (int64_t)l->included,
                          (int64_t)l->excluded);
    (void)dc_buf_adds(&text, "]");
    if (p->step != LAYER_UNDECIDED)
        (void)dc_buf_addf(&text, ",\"step\":%d", (int)p->step);
    if (p->step == LAYER_COPY)
        print_partial_file(&text, ",\"copy\":", &p->copy);
    (void)dc_buf_adds(&text, "}\n");
    return dc_buf_steal(&text);
}

static bool parse_number(const json_t *j, uint64_t *ret)
{
    *ret = (uint64_t)json_integer_value(j);
    return json_is_integer(j) && json_integer_value(j) >= 0;
}

static bool parse_partial_file(const json_t *numbers, struct partial_file *f)
{
    const size_t n = json_array_size(numbers);

    if (n % 2 != 1 || n / 2 > FILE_GAPS_MAX ||
        !parse_number(json_array_get(numbers, 0), &f->position))
        return false;
    for (size_t i = 0; i < n / 2; i++) {
        struct file_gap *gap = &f->gaps[i];

        if (!parse_number(json_array_get(numbers, 2 * i + 1), &gap->from) ||
            !parse_number(json_array_get(numbers, 2 * i + 2), &gap->to) ||
            gap->from >= gap->to || (i > 0 && gap->from < f->gaps[i - 1].to))
            return false;
    }
    f->n_gaps = (unsigned)(n / 2);
    return true;
}

static bool parse_layers(const json_t *numbers, struct merged_layers *l)
{
    *l = (struct merged_layers){
        .included = (uint64_t)json_integer_value(json_array_get(numbers, 4)),
        .excluded = (uint64_t)json_integer_value(json_array_get(numbers, 5))};
    return !numbers ||
           (json_array_size(numbers) == 6 && parse_number(json_array_get(numbers, 0), &l->n) &&
            parse_number(json_array_get(numbers, 1), &l->files) &&
            parse_number(json_array_get(numbers, 2), &l->bytes) &&
            parse_number(json_array_get(numbers, 3), &l->offered));
}

static bool parse_step(const json_t *root, struct resume_point *p)
{
    const int64_t step = dc_json_int(root, "step");

    if (step < 0 || step > LAYER_MOVE || (step == LAYER_MOVE && p->layers.n == 0))
        return false;
    p->step = (enum layer_step)step;
    return step != LAYER_COPY || (parse_partial_file(json_object_get(root, "copy"), &p->copy) &&
                                  p->copy.position == 0);
}

bool resume_point_parse(const char *text, struct resume_point *ret)
{
    dc_autojson json_t *root = NULL;
    struct dc_err ignored = {0};

    if (dc_json_parse(text, strlen(text), &root, &ignored) != 0)
        return false;
    const json_t *begun = json_object_get(root, "begun");
    const char *fill = dc_json_text_or_empty(root, "fill");
    if (dc_json_int(root, "version") != VERSION || strlen(fill) != DC_SHA256_HEX - 1 ||
        !json_is_array(begun) || json_array_size(begun) > FILES_OPEN_MAX ||
        !parse_number(json_object_get(root, "next"), &ret->next))
        return false;
    memcpy(ret->fill, fill, sizeof ret->fill);
    ret->complete = dc_json_bool(root, "complete");
    ret->unverified = (uint64_t)DC_MAX(dc_json_int(root, "unverified"), 0);
    ret->n_begun = (unsigned)json_array_size(begun);
    for (unsigned i = 0; i < ret->n_begun; i++) {
        if (!parse_partial_file(json_array_get(begun, i), &ret->begun[i]))
            return false;
    }
    return parse_layers(json_object_get(root, "layers"), &ret->layers) && parse_step(root, ret);
}
