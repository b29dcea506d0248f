// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_address.c - lists of address ranges, and addresses to match against them. */
#include <netinet/in.h>

#include "fuzz/fuzz.h"
#include "net/address_policy.h"

enum { ENTRIES = 8, ADDRESS = 16 };

/* One entry a line; an empty line ends the list. */
static void list_take(const uint8_t **data, size_t *size, char *ret[ENTRIES + 1])
{
    size_t n = 0;

    while (n<ENTRIES && * size> 0) {
        char *line = fuzz_text(data, size, '\n');

        if (!*line) {
            free(line);
            break;
        }
        ret[n++] = line;
    }
    ret[n] = NULL;
}

static void list_free(char *list[ENTRIES + 1])
{
    for (; *list; list++)
        free(*list);
}

/* Checks that the policy's decision is stable, and cites one of the given entries. */
static void ask(const struct dc_addresses *a, const struct sockaddr *to, char *const *deny)
{
    const char *rule = NULL;
    char text[DC_ADDRESS_TEXT];

    assert(memchr(dc_address_text(to, text), '\0', sizeof text));
    if (dc_addresses_allow(a, to, &rule))
        return;
    assert(dc_addresses_has_deny_rules(a) && rule);
    while (*deny && strcmp(*deny, rule) != 0)
        deny++;
    assert(*deny);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *allow[ENTRIES + 1], *deny[ENTRIES + 1];
    uint8_t bytes[ADDRESS] = {0};
    struct dc_addresses *a = NULL;
    struct dc_err err = {0};

    for (size_t i = 0; i < sizeof bytes && size > 0; i++)
        bytes[i] = (uint8_t)fuzz_choice(&data, &size);
    list_take(&data, &size, deny);
    list_take(&data, &size, allow);
    if (dc_addresses_new((const char *const *)allow, (const char *const *)deny, &a, &err) ==
        0) {
        struct sockaddr_in four = {.sin_family = AF_INET};
        struct sockaddr_in6 six = {.sin6_family = AF_INET6};

        memcpy(&four.sin_addr, bytes, sizeof four.sin_addr);
        memcpy(&six.sin6_addr, bytes, sizeof six.sin6_addr);
        ask(a, (const struct sockaddr *)&four, deny);
        ask(a, (const struct sockaddr *)&six, deny);
        assert(dc_addresses_same(a, a));
    }
    dc_addresses_free(a);
    list_free(allow);
    list_free(deny);
    return 0;
}
