// SPDX-License-Identifier: Apache-2.0
/* base/test_crc.c - known values; blocks agree with single bytes, and pieces in any order with the whole. */
#include "base/crypto/crc.h"
#include "base/num.h"
#include "lib/test.h"

/* The check values of the catalogue of CRC algorithms. */
static const struct {
    const char *name;
    uint64_t of_digits;
} algorithms[] = {
    {"crc32", 0xcbf43926}, {"crc32c", 0xe3069283}, {"crc64nvme", 0xae8b14860a799888}};

static uint8_t noise[1000];

TEST(digits_have_the_known_values)
{
    struct dc_crc c;

    for (size_t k = 0; k < DC_LEN(algorithms); k++) {
        assert_true(dc_crc_init(&c, algorithms[k].name));
        assert_int_equal(dc_crc_add(&c, 0, "123456789", 9), algorithms[k].of_digits);
    }
    assert_false(dc_crc_init(&c, "crc64"));
}

TEST(crc_is_the_same_for_any_split)
{
    struct dc_crc c;

    for (size_t k = 0; k < DC_LEN(algorithms); k++) {
        uint64_t whole = 0;

        assert_true(dc_crc_init(&c, algorithms[k].name));
        for (size_t i = 0; i < sizeof noise; i++)
            whole = dc_crc_add(&c, whole, noise + i, 1);
        for (size_t cut = 0; cut <= sizeof noise; cut++) {
            const uint64_t head = dc_crc_add(&c, 0, noise, cut);
            const size_t rest = sizeof noise - cut;

            assert_int_equal(dc_crc_add(&c, head, noise + cut, rest), whole);
            assert_int_equal(
                dc_crc_shift(&c, head, rest) ^ dc_crc_add(&c, 0, noise + cut, rest), whole);
        }
    }
}

TEST(pieces_may_be_terabytes_apart)
{
    uint64_t in_steps = 12345;
    struct dc_crc c;

    assert_true(dc_crc_init(&c, "crc64nvme"));
    for (unsigned i = 0; i < 5000; i++)
        in_steps = dc_crc_shift(&c, in_steps, DC_GIB);
    assert_int_equal(dc_crc_shift(&c, 12345, 5000 * DC_GIB), in_steps);
}

int main(void)
{
    for (size_t i = 0; i < sizeof noise; i++)
        noise[i] = (uint8_t)(i * 2654435761u >> 13);
    return t_run_tests(NULL, NULL);
}
