// SPDX-License-Identifier: Apache-2.0
/* Encryption and decryption in the age format, tested against the program age. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "age/age.h"
#include "base/num.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "lib/tool.h"

static const size_t sizes[] = {0,
                               1,
                               DC_AGE_CHUNK - 1,
                               DC_AGE_CHUNK,
                               DC_AGE_CHUNK + 1,
                               2 * DC_AGE_CHUNK,
                               257 * DC_AGE_CHUNK + 5};
static char folder[] = "/tmp/decant-age-XXXXXX", *key, *other, *plain;

static int make_keys(void **state)
{
    const size_t most = sizes[DC_LEN(sizes) - 1];
    struct dc_err err = {0};

    (void)state;
    plain = malloc(most);
    assert_true(plain && mkdtemp(folder) && chdir(folder) == 0);
    for (size_t i = 0; i < most; i++)
        plain[i] = (char)(i % 251);
    assert_int_equal(t_run("age-keygen -o key"), 0);
    assert_int_equal(t_run("age-keygen -o other"), 0);
    return dc_age_keys_read("key", &key, &err) | dc_age_keys_read("other", &other, &err);
}

static int remove_keys(void **state)
{
    dc_autofree char *command = dc_asprintf("rm -r %s", folder);

    (void)state;
    free(key);
    free(other);
    free(plain);
    return t_run(command);
}

static struct dc_buf seal(const char *with, size_t len)
{
    struct dc_err err = {0};
    struct dc_buf sealed;

    assert_int_equal(dc_age_seal(with, DC_AGE_TEXT, plain, len, &sealed, &err), 0);
    return sealed;
}

static struct dc_err try_open(const char *with, enum dc_age_kind kind, const void *file,
                              size_t len)
{
    dc_autobuf struct dc_buf got = {0};
    struct dc_err err = {0};

    if (dc_age_open(with, kind, file, len, &got, &err) == 0)
        assert_memory_equal(got.data, plain, got.len);
    else
        assert_int_equal(got.len, 0);
    return err;
}

TEST(age_decrypts_what_we_encrypt)
{
    for (size_t i = 0; i < DC_LEN(sizes); i++) {
        dc_autobuf struct dc_buf sealed = seal(key, sizes[i]);
        size_t len;

        t_write_file("sealed", sealed.data, sealed.len);
        t_write_file("opened", "", 0);
        assert_int_equal(t_run("age -d -i key -o opened sealed"), 0);
        dc_autofree char *opened = t_read_file("opened", &len);
        assert_int_equal(len, sizes[i]);
        assert_true(memcmp(opened, plain, len) == 0);
    }
}

static int compare_next(void *arg, const void *data, size_t len, struct dc_err *err)
{
    uint64_t *at = arg;

    (void)err;
    assert_true(memcmp(data, plain + *at, len) == 0);
    *at += len;
    return 0;
}

/* Frees r. Returns the offset at which the plaintext ended. */
static uint64_t feed(struct dc_age_reader *r, const char *file, size_t len, size_t fragment,
                     uint64_t at)
{
    struct dc_err err = {0};

    for (size_t done = 0; done < len; done += fragment)
        assert_int_equal(dc_age_reader_feed(r, file + done, DC_MIN(fragment, len - done),
                                            compare_next, &at, &err),
                         0);
    assert_int_equal(dc_age_reader_feed(r, NULL, 0, compare_next, &at, &err), 0);
    dc_age_reader_free(r);
    return at;
}

TEST(output_of_age_is_decrypted_but_not_trusted)
{
    static const size_t fragments[] = {1, 1, 7, 7, 4096, 1 << 20, 4096};

    for (size_t i = 0; i < DC_LEN(sizes); i++) {
        struct dc_age_reader *r;
        struct dc_err err = {0};
        size_t len;

        t_write_file("plain", plain, sizes[i]);
        assert_int_equal(t_run("age -e -i other -i key -o sealed plain"), 0);
        dc_autofree char *file = t_read_file("sealed", &len);
        assert_int_equal(dc_age_reader_new(key, DC_AGE_ANY_KIND, &r, &err), 0);
        assert_int_equal(feed(r, file, len, fragments[i], 0), sizes[i]);
        err = try_open(key, DC_AGE_TEXT, file, len);
        assert_int_equal(err.kind, DC_CORRUPT);
        assert_non_null(strstr(err.msg, "forged"));
    }
}

TEST(any_range_is_read_alone)
{
    const uint64_t size = 3 * DC_AGE_CHUNK,
                   places[] = {0,        1,   DC_AGE_CHUNK - 1, DC_AGE_CHUNK, DC_AGE_CHUNK + 1,
                               size - 1, size};
    dc_autobuf struct dc_buf file = seal(key, size);
    struct dc_age_payload payload;
    struct dc_age_keys keys;
    struct dc_err err = {0};
    unsigned identity;

    assert_int_equal(dc_age_keys_parse(key, &keys, &err), 0);
    assert_int_equal(
        dc_age_header_open(&keys, DC_AGE_TEXT, file.data, file.len, &payload, &identity, &err),
        0);
    assert_int_equal(dc_age_file_size(payload.start, size), file.len);
    for (size_t i = 0; i < DC_LEN(sizes); i++)
        assert_int_equal(dc_age_plain_size(200, dc_age_file_size(200, sizes[i])), sizes[i]);
    assert_int_equal(dc_age_plain_size(200, 200 + DC_AGE_ENCRYPTED_CHUNK + DC_AGE_TAG), 0);
    for (size_t i = 0; i < DC_LEN(places); i++)
        for (size_t k = i + 1; k < DC_LEN(places); k++) {
            const struct dc_age_range wanted = {places[i], places[k]};
            const struct dc_age_range is = dc_age_ciphertext_range(&payload, file.len, wanted);
            struct dc_age_reader *r;

            assert_int_equal(dc_age_reader_new_range(&payload, file.len, wanted, &r, &err), 0);
            assert_int_equal(feed(r, file.data + is.at, is.end - is.at, 5000, wanted.at),
                             wanted.end);
        }
}

TEST(every_change_is_noticed)
{
    dc_autobuf struct dc_buf small = seal(key, 9), two = seal(key, 2 * DC_AGE_CHUNK);

    for (size_t i = 0; i < small.len; i++) {
        assert_int_equal(try_open(key, DC_AGE_TEXT, small.data, i).kind, DC_CORRUPT);
        small.data[i] ^= (char)(1 << i % 8);
        assert_int_equal(try_open(key, DC_AGE_TEXT, small.data, small.len).kind, DC_CORRUPT);
        small.data[i] ^= (char)(1 << i % 8);
    }
    assert_int_equal(try_open(key, DC_AGE_TEXT, small.data, small.len).kind, DC_OK);
    assert_int_equal(try_open(key, DC_AGE_TEXT, small.data, small.len + 1).kind, DC_CORRUPT);
    assert_int_equal(try_open(key, DC_AGE_INDEX, small.data, small.len).kind, DC_CORRUPT);
    assert_int_equal(try_open(key, DC_AGE_TEXT, two.data, two.len + 1).kind, DC_CORRUPT);
    assert_int_equal(
        try_open(key, DC_AGE_TEXT, two.data, two.len - DC_AGE_ENCRYPTED_CHUNK).kind,
        DC_CORRUPT);
    assert_non_null(strstr(try_open(key, DC_AGE_TEXT, plain, 100).msg, "not encrypted"));
}

TEST(malformed_header_is_refused_before_keys_are_tried)
{
#define ZEROS "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
#define FULL  ZEROS "AAAAAAAAAAAAAAAAAAAAA"
    static const struct {
        const char *stanzas;
        enum dc_err_kind kind;
    } cases[] = {
        {"-> x\n\n", DC_DENIED},
        {"-> x y z w\n" FULL "\nQQ\n", DC_DENIED},
        {"-> x25519 y\n\n", DC_DENIED},
        {"", DC_CORRUPT},
        {"-> x\n", DC_CORRUPT},
        {"->\n\n", DC_CORRUPT},
        {"-> x  y\n\n", DC_CORRUPT},
        {"-> x \n\n", DC_CORRUPT},
        {"-> x\r\n\n", DC_CORRUPT},
        {"-> x\n" FULL "\n", DC_CORRUPT},
        {"-> x\n" FULL "AA\n", DC_CORRUPT},
        {"-> x\nQR\n", DC_CORRUPT},
        {"-> x\nQQ==\n", DC_CORRUPT},
        {"-> x\nQQ\nQQ\n", DC_CORRUPT},
        {"-> X25519 " ZEROS "\n" ZEROS "\n", DC_CORRUPT},
        {"-> X25519 QQ\n" ZEROS "\n", DC_CORRUPT},
    };

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        dc_autofree char *file =
            dc_asprintf(DC_AGE_MAGIC "%s--- " ZEROS "\n" FULL, cases[i].stanzas);

        assert_int_equal(try_open(key, DC_AGE_ANY_KIND, file, strlen(file)).kind,
                         cases[i].kind);
    }
    dc_autofree char *endless = dc_asprintf(DC_AGE_MAGIC "%70000s", "");
    assert_int_equal(try_open(key, DC_AGE_ANY_KIND, endless, strlen(endless)).kind, DC_CORRUPT);
}

TEST(the_first_identity_encrypts_and_all_decrypt)
{
    dc_autofree char *both = dc_asprintf("%s\r\n\n%s", other, key);
    dc_autobuf struct dc_buf old = seal(key, 9), new = seal(both, 9), again = seal(both, 9);
    char name[DC_AGE_KEY_NAME];

    assert_int_equal(try_open(both, DC_AGE_TEXT, old.data, old.len).kind, DC_OK);
    assert_int_equal(try_open(other, DC_AGE_TEXT, new.data, new.len).kind, DC_OK);
    assert_memory_not_equal(new.data + new.len - 25, again.data + new.len - 25, 9);
    const struct dc_err err = try_open(key, DC_AGE_TEXT, new.data, new.len);
    (void)snprintf(name, sizeof name, "%.12s", strstr(other, "age1"));
    assert_int_equal(err.kind, DC_DENIED);
    assert_non_null(strstr(err.msg, name));
}

static void assert_refused(const char *text, const char *says)
{
    struct dc_err err = {0};

    assert_int_equal(dc_age_keys_check(text, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    assert_non_null(strstr(err.msg, says));
}

TEST(invalid_identity_is_reported)
{
    dc_autofree char *typo = strdup(key);
    char *digit = strstr(typo, "KEY-1") + 20;

    *digit = *digit == 'Q' ? 'P' : 'Q';
    assert_refused(typo, "line 3 of the key is a damaged identity");
    *digit = '\0';
    assert_refused(typo, "a damaged identity");
    assert_refused(strstr(key, "age1"), "a public key");
    assert_refused("AGE-SECRET-KEY-PQ-1XX", "not of type X25519");
    assert_refused("password", "not an age identity");
    assert_refused("# nothing\n", "has no identity");
}

TEST(checksums_depend_on_key_and_data)
{
    uint8_t sums[4][DC_AGE_KEY];
    struct dc_age_sum_key with;
    struct dc_age_keys keys;
    struct dc_err err = {0};

    for (size_t i = 0; i < DC_LEN(sums); i++) {
        assert_int_equal(dc_age_keys_parse(i == 2 ? other : key, &keys, &err), 0);
        assert_int_equal(dc_age_sum_key_make(&keys.identities[0], &with, &err), 0);
        assert_int_equal(dc_age_keyed_checksum(&with, plain, i == 3 ? 252 : 251, sums[i], &err),
                         0);
    }
    assert_memory_equal(sums[0], sums[1], DC_AGE_KEY);
    assert_memory_not_equal(sums[0], sums[2], DC_AGE_KEY);
    assert_memory_not_equal(sums[0], sums[3], DC_AGE_KEY);
}

int main(void)
{
    t_require_program("age");
    return t_run_tests(make_keys, remove_keys);
}
