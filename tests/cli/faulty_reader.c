// SPDX-License-Identifier: Apache-2.0
/*
 * faulty_reader TLS_DIR CLIENT_TLS_DIR READER OTHER_READER - a reader pod that misbehaves. It
 * passes ReadVolume calls on to READER, and spoils them as the file `fault` says at that time.
 * It appends the number of data bytes in each response to the file `sent`.
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/err.h"
#include "base/num.h"
#include "chain/table.h"
#include "node/clone/clone.h"
#include "node/clone/zero_units.h"
#include "rpc/rpc.h"

#define OPERATION(name) DECANT__V1ALPHA1__CONTENT_OPERATION__CONTENT_##name
/* Faults "halfway" begin at this offset. */
#define HALFWAY (2 * DC_MIB)

typedef Decant__V1alpha1__ReadVolumeRequest request;
typedef Decant__V1alpha1__ReadVolumeResponse response;

static struct dc_rpc_client *readers[2];

static void append_line(const char *path, size_t number)
{
    FILE *f = fopen(path, "ae");

    if (!f || fprintf(f, "%zu\n", number) < 0 || fclose(f) != 0)
        abort();
}

static void read_fault(char ret[64])
{
    FILE *f = fopen("fault", "re");

    if (!f || fscanf(f, "%63s", ret) != 1 || fclose(f) != 0)
        abort();
}

static void set_bytes(ProtobufCBinaryData *to, const void *data, size_t len)
{
    free(to->data);
    *to = (ProtobufCBinaryData){len, calloc(1, len + 1)};
    if (data)
        memcpy(to->data, data, len);
}

static void set_text(char **to, const char *text)
{
    if ((*to)[0])
        free(*to);
    *to = strdup(text);
}

static bool is(const char *fault, const char *name)
{
    return strcmp(fault, name) == 0;
}

static void spoil_range(const char *fault, response *r)
{
    if (is(fault, "offset"))
        r->offset += 512;
    else if (is(fault, "zeros"))
        r->zeros = UINT64_MAX - 4096;
    else if (is(fault, "empty"))
        r->data.len = r->zeros = r->last = 0;
    else if (is(fault, "long"))
        set_bytes(&r->data, NULL, DC_READ_VOLUME_MAX + 1);
    else if (is(fault, "units"))
        r->zero_units = UINT64_MAX;
    else if (is(fault, "short") && r->data.len > 0)
        r->data.len--, r->last = true;
    else if (is(fault, "garbage") && r->data.len > 0)
        memset(r->data.data, 0x55, r->data.len);
}

static void spoil_description(const char *fault, response *r)
{
    static const char text[] = "a\n# b\0\xff";

    if (is(fault, "huge"))
        r->total = UINT64_MAX;
    else if (is(fault, "sizeless"))
        r->total = 0;
    else if (is(fault, "kind") && r->content)
        r->content->tree = !r->content->tree;
    else if (is(fault, "mode") && r->content)
        r->content->disk_file->file->mode = 0170000;
    else if (is(fault, "text") && r->content)
        set_bytes(&r->content->left_out, text, sizeof text - 1);
}

static void spoil_records(const char *fault, response *r)
{
    struct dc_table_entry e = {.path = "", .link = "", .archive_bytes = 512};
    dc_autobuf struct dc_buf records = DC_BUF(DC_READ_VOLUME_MAX);

    if (is(fault, "records-cut") && r->data.len > 0)
        r->data.len--;
    else if (is(fault, "records-missing"))
        r->data.len = 0;
    else if (is(fault, "records-large"))
        e.archive_bytes = UINT64_MAX;
    if (!is(fault, "records-endless") && !is(fault, "records-large"))
        return;
    dc_table_add_entry(&records, &e);
    set_bytes(&r->data, records.data, records.len);
    r->ready = false;
}

static void spoil_response(const char *fault, const request *req, response *r)
{
    const int operation = req->content ? (int)req->content->operation : -1;

    if (is(fault, "anonymous"))
        set_text(&r->instance, "");
    if (operation == -1 || operation == OPERATION(OPEN))
        spoil_description(fault, r);
    if ((operation == -1 || operation == OPERATION(READ)) && r->offset >= HALFWAY)
        spoil_range(fault, r);
    if (operation == OPERATION(RECORD))
        spoil_records(fault, r);
    if (operation == OPERATION(CUT) && is(fault, "cuts") && r->data.len > 16)
        memset(r->data.data + 8, 0xff, 8);
    if (operation == OPERATION(CUT) && is(fault, "cuts-endless"))
        r->total = UINT64_MAX;
    if (operation == OPERATION(READ_FILE) && is(fault, "version"))
        set_text(&r->validator, "1\r\nSet-Cookie: a=b");
    if (operation == OPERATION(READ_FILE) && is(fault, "file-long"))
        set_bytes(&r->data, NULL, DC_READ_VOLUME_MAX);
    if (r->summary && is(fault, "summary"))
        r->summary->sums[0]++;
}

static bool is_error(const char *fault)
{
    return strncmp(fault, "error-", strlen("error-")) == 0;
}

/* "error-REASON" fails with that kind, and with fields that would mislead the controller. */
static int send_error(const char *fault, struct dc_err *err)
{
    const char *reason = fault + strlen("error-");

    (void)dc_fail_http(err, dc_err_kind_of(reason), 403, "invented");
    return dc_err_set_remedy(err, DC_REMEDY_STORAGE);
}

static int call_reader(size_t which, const ProtobufCMessage *req, response *ret,
                       struct dc_err *err)
{
    ProtobufCMessage *got;

    if (dc_rpc_call(readers[which], &decant__v1alpha1__volumes__descriptor, "ReadVolume", req,
                    120000, &got, NULL, err) != 0)
        return -1;
    *ret = *(response *)got;
    free(got);
    return 0;
}

/*
 * A tar file that never ends: the same header and the data of one file of 7 GiB, over and over.
 */
static void send_endless_file(const request *req, response *r)
{
    static _Atomic uint64_t next;
    unsigned sum = 0;

    r->offset = req->follows ? atomic_fetch_add(&next, DC_READ_VOLUME_MAX) : req->offset;
    if (!req->follows)
        next = r->offset + DC_READ_VOLUME_MAX;
    r->ready = r->can_follow = true;
    r->instance = strdup("endless");
    set_bytes(&r->data, NULL, DC_READ_VOLUME_MAX);
    char *h = (char *)r->data.data;
    memset(h + 512, 1, DC_READ_VOLUME_MAX - 512);
    if (r->offset > 0)
        return;
    h[0] = 'f';
    memcpy(h + 100, "0000644", 8);
    memcpy(h + 124, "70000000000", 12);
    memset(h + 148, ' ', 8);
    h[156] = '0';
    memcpy(h + 257, "ustar  ", 8);
    for (size_t i = 0; i < 512; i++)
        sum += (unsigned char)h[i];
    (void)snprintf(h + 148, 8, "%06o", sum & 0777777);
}

/*
 * "file" sends that tar file, which has at most one response, in place of the volume's files.
 */
static void send_file(response *r)
{
    FILE *f = fopen("file", "re");

    set_bytes(&r->data, NULL, DC_READ_VOLUME_MAX);
    r->data.len = f ? fread(r->data.data, 1, r->data.len, f) : 0;
    if (!f || fclose(f) != 0)
        abort();
    r->ready = r->last = true;
    r->instance = strdup("file");
}

static int on_read(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                   ProtobufCMessage *reply, struct dc_err *err)
{
    const request *req = (const request *)msg;
    response *r = (response *)reply;
    char fault[64];

    (void)service;
    read_fault(fault);
    if (is_error(fault))
        return send_error(fault, err);
    if (is(fault, "endless") || is(fault, "file")) {
        is(fault, "file") ? send_file(r) : send_endless_file(req, r);
        return 0;
    }
    if (call_reader(is(fault, "other"), msg, r, err) != 0)
        return -1;
    append_line("sent", r->data.len);
    if (r->offset >= HALFWAY && is(fault, "replaced")) {
        set_bytes(&r->data, NULL, 0);
        return call_reader(1, msg, r, err);
    }
    if (r->offset >= HALFWAY && is(fault, "stall"))
        append_line("stalled", 1);
    while (r->offset >= HALFWAY && is(fault, "stall") && !dc_rpc_cancelled(call)) {
        (void)poll(NULL, 0, 10);
        read_fault(fault);
    }
    if (is_error(fault))
        return send_error(fault, err);
    if (!is(fault, "none") && dc_zero_units_restore(r, err) != 0)
        return -1;
    spoil_response(fault, req, r);
    return 0;
}

int main(int argc, char **argv)
{
    static const struct dc_rpc_method methods[] = {{.name = "ReadVolume", .unary = on_read},
                                                   {0}};
    static const struct dc_rpc_service service = {&decant__v1alpha1__volumes__descriptor,
                                                  methods, NULL};
    struct dc_rpc_server *server;
    struct dc_err err = {0};

    if (argc != 5)
        return 2;
    const struct dc_rpc_tls tls = {.dir = argv[2], .peer_name = "decant-reader-t.1"};
    const struct dc_rpc_server_config config = {
        .endpoint = "127.0.0.1:0",
        .tls = {.dir = argv[1], .peer_name = "decant-copy-t.1-1"},
        .services = &service,
        .n_services = 1,
        .workers = 16,
        .queue = 64};

    dc_rpc_init();
    if (dc_rpc_client_new(argv[3], &tls, &readers[0], &err) != 0 ||
        dc_rpc_client_new(argv[4], &tls, &readers[1], &err) != 0 ||
        dc_rpc_server_start(&config, &server, &err) != 0) {
        (void)fprintf(stderr, "%s\n", err.msg);
        return 1;
    }
    (void)fprintf(stderr, "msg=serving port=%d \n", dc_rpc_server_port(server));
    for (;;)
        (void)pause();
}
