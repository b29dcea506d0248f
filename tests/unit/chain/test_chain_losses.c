// SPDX-License-Identifier: Apache-2.0
/* Which snapshots and backups are degraded. The headers are spelled as 0.6.0 wrote them. */
#include <string.h>

#include "base/num.h"
#include "chain/losses.h"
#include "lib/test.h"

#define OMITTED "# Not in this backup: "
#define LOSSY \
    "the storage does not preserve hard links when it restores a snapshot of a deleted volume"

static void check_losses(unsigned losses, const char *expected, size_t row)
{
    char names[DC_LOSSES_TEXT];

    if (strcmp(dc_losses_format(losses, names), expected) != 0)
        fail_msg("row %zu: \"%s\" instead of \"%s\"", row, names, expected);
}

TEST(names_survive_a_round_trip)
{
    const unsigned all = 2 * DC_LOSS_UNKNOWN - 1;
    char names[DC_LOSSES_TEXT];

    assert_int_equal(dc_losses_parse(dc_losses_format(~0u, names)), all);
    assert_int_equal(dc_losses_parse(" livefiles, Online,,FilesOmitted "),
                     DC_LOSS_LIVE_FILES | DC_LOSS_FILES_OMITTED);
    assert_int_equal(dc_losses_parse("Live,LiveFiles2,Hooks\nLiveFiles"), 0);
}

TEST(a_backup_is_judged_by_its_header_and_indications)
{
    static const struct {
        const char *manifests, *indications, *losses;
    } rows[] = {
        {"---\n", "", ""},
        {NULL, "Online,ReferencesNotIncluded,PostHookFailed,Paused,PartialSnapshot", ""},
        {NULL, "LiveFiles,MetadataNotPreserved,Online", "LiveFiles,MetadataNotPreserved"},
        {NULL, "UntestedStorage", "UntestedStorage"},
        {NULL, "Hooks,PreHookFailed,QuiesceTimeout", "PreHookFailed,QuiesceTimeout"},
        {NULL, "SeparateSnapshots,Online,NoGuestAgent", ""},
        {NULL, "SeparateSnapshots,Online,Hooks", "SeparateSnapshots"},
        {NULL, "SeparateSnapshots,GuestAgent,Online", "SeparateSnapshots"},
        {OMITTED "ConfigMap a: it does not exist\n", "", "ObjectsMissing"},
        {OMITTED "Secret a: Decant is not allowed to read it\n", "", "ObjectsMissing"},
        {OMITTED "Services: Decant is not allowed to list them; apply the role\n", "",
         "ObjectsMissing"},
        {OMITTED "ConfigMap a: including it would make the manifests exceed 960 KiB\n", "",
         "ObjectsMissing"},
        {OMITTED "Services: not in spec.include\n" OMITTED
                 "Further references: only the first 256 are considered\n",
         "", "ObjectsMissing"},
        {OMITTED "Secret a: the backup is not encrypted\n" OMITTED
                 "Secret b: it contains the encryption key of this backup\n" OMITTED
                 "Secret c: it is the token of a ServiceAccount\n" OMITTED
                 "Service d: it selects a label that the workload's template lacks\n" OMITTED
                 "and 3 more\n---\nx: it does not exist\n",
         "", ""},
        {"---\n" OMITTED "ConfigMap a: it does not exist\n", "", ""},
        {OMITTED "ConfigMap a: it does not exist", "", ""},
        {"# Left out of a: sockets (1): run/x\n", "", ""},
        {"# Left out of a: contents of directories (1): lost+found\n", "", ""},
        {"# Left out of a: contents of directories (2): lost+found, sub\n", "", "FilesOmitted"},
        {"# Left out of a: files beside disk.img (1): key\n", "", "FilesOmitted"},
        {"# Left out of a: files that moved or kept changing (1): log\n", "", "FilesOmitted"},
        {"# Left out of a: " LOSSY "\n", "", "MetadataNotPreserved"},
        {"# Left out of a: " LOSSY "\n", "UntestedStorage", "UntestedStorage"},
        /* A recorded verdict already accounts for what the user has accepted. */
        {OMITTED "ConfigMap a: it does not exist\n# Losses: none\n", "LiveFiles", ""},
        {"# Losses: LiveFiles,ObjectsMissing\n# FilesOmitted\n", "UntestedStorage",
         "LiveFiles,ObjectsMissing"},
        {"# Losses: OfALaterRelease\n", "", "Unknown"},
        {"---\n# Losses: none\n", "LiveFiles", "LiveFiles"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++)
        check_losses(dc_losses_of_backup(rows[i].manifests, rows[i].indications),
                     rows[i].losses, i);
}

TEST(only_the_accepted_losses_do_not_count)
{
    static const struct {
        struct dc_copy_facts facts;
        const char *losses;
    } rows[] = {
        {{.indications = "LiveFiles,MetadataNotPreserved", .accepted = DC_LOSS_LIVE_FILES},
         "MetadataNotPreserved"},
        {{.indications = "NotRestorable,LiveFiles", .accepted = ~0u}, "NotRestorable"},
        {{.left_out = LOSSY "; files beside disk.img (1): key"},
         "MetadataNotPreserved,FilesOmitted"},
        {{.left_out = "files beside disk.img (1): key", .accepted = DC_LOSS_FILES_OMITTED}, ""},
        {{.indications = "MetadataNotPreserved",
          .left_out = LOSSY,
          .accepted = DC_LOSS_METADATA},
         ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++)
        check_losses(dc_losses_judge(&rows[i].facts), rows[i].losses, i);
}
