// SPDX-License-Identifier: Apache-2.0
/*
 * unit/gateway/gateway_fixture.h - runs decant-gateway, decant-node --worker and curl as
 * processes. The test acts as the controller.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/crypto/signed_token.h"
#include "lib/dir_fixture.h"
#include "proto/decant.pb-c.h"
#include "rpc/rpc_client.h"

#define UPLOAD      "ns/up"
#define UPLOAD_PATH "/v1/upload/" UPLOAD
#define IMAGE       (3u * 1024 * 1024 + 512) /* bytes of the file "image" */

struct stack {
    pid_t node, gateway;
    int node_port, gateway_port;
    struct dc_rpc_client *client;
    Decant__V1alpha1__ContentType content; /* a disk image by default */
    uint64_t capacity;                     /* 64 MiB by default */
    char token[DC_SIGNED_TOKEN_MAX], said[4096];
};

extern char stack_dir[FIXTURE_DIR];

char *stack_text(const char *s);
const char *stack_path(const char *name);
void stack_gateway_to(struct stack *s, const char *agent, const char *kubeconfig);
void stack_gateway(struct stack *s);
void stack_kill(pid_t pid, int signal);
/*
 * Tells the gateway to stop. stack_gateways_end() runs last, and checks that all gateways
 * exited cleanly.
 */
void stack_end_gateway(struct stack *s);
void stack_gateways_end(void **state);
Decant__V1alpha1__FillStatus *stack_start_fill(struct stack *s, const char *checksum);
bool stack_filled(struct stack *s, const char *checksum);
void stack_token_for(struct stack *s, const char *upload, const char *fill, long expires_s,
                     const char *place);
void stack_token(struct stack *s, const char *upload, const char *fill, long expires_s);
int stack_curl(struct stack *s, const char *arguments, const char *path);
void stack_expect(struct stack *s, const char *arguments, const char *path, int status,
                  const char *what);
bool stack_holds_image(void);
int stack_begin(void **state);
int stack_end(void **state);
void stack_await(struct stack *s, const char *checksum);
