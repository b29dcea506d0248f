// SPDX-License-Identifier: Apache-2.0
/* chain/losses.c - what a snapshot or backup lacks, compared with what was asked for. */
#include "chain/losses.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text.h"
#include "base/volume/volume_content.h"
#include "chain/manifests_header.h"

/* In the order of enum dc_loss. */
static const char *const loss_names[] = {
    "HooksNotAllowed", "PreHookFailed",        "QuiesceTimeout",  "SeparateSnapshots",
    "LiveFiles",       "MetadataNotPreserved", "UntestedStorage", "NotRestorable",
    "ObjectsMissing",  "FilesOmitted",         "VolumesOmitted",  "AmbiguousDisk",
    "Unknown"};

/* Returns true if a comma-separated list contains the word. The list ends with its line. */
static bool has_word(const char *list, const char *word)
{
    for (size_t len; *(list += strspn(list, ", ")) && *list != '\n'; list += len) {
        len = strcspn(list, ", \n");
        if (strlen(word) == len && strncasecmp(list, word, len) == 0)
            return true;
    }
    return false;
}

unsigned dc_losses_parse(const char *names)
{
    unsigned losses = 0;

    for (size_t i = 0; i < DC_LEN(loss_names); i++)
        if (has_word(names, loss_names[i]))
            losses |= 1u << i;
    return losses;
}

const char *dc_losses_format(unsigned losses, char ret[DC_LOSSES_TEXT])
{
    size_t len = 0;

    ret[0] = '\0';
    for (size_t i = 0; i < DC_LEN(loss_names); i++)
        if (losses & (1u << i))
            len += (size_t)snprintf(ret + len, DC_LOSSES_TEXT - len, "%s%s", len ? "," : "",
                                    loss_names[i]);
    return ret;
}

/* --- The verdict --- */

/* Without hooks or a freeze, nobody has asked for volumes that match each other. */
static unsigned judge_indications(const char *indications)
{
    const unsigned losses = dc_losses_parse(indications);

    return has_word(indications, "Hooks") || has_word(indications, "GuestAgent")
               ? losses
               : losses & ~(unsigned)DC_LOSS_SEPARATE_SNAPSHOTS;
}

static bool line_contains(const char *line, const char *text)
{
    return memmem(line, strcspn(line, "\n"), text, strlen(text)) != NULL;
}

bool dc_omission_is_loss(const char *omission)
{
    static const char *const causes[] = {": " DC_OMITTED_ABSENT, ": " DC_OMITTED_DENIED,
                                         ": " DC_OMITTED_TOO_LARGE, ": " DC_OMITTED_TOO_MANY};

    for (size_t i = 0; i < DC_LEN(causes); i++)
        if (line_contains(omission, causes[i]))
            return true;
    return false;
}

/* A worker pod may not read lost+found, which is almost always empty. */
static bool omits_files(const char *left_out)
{
    return line_contains(left_out, DC_LEFT_OUT_FILES) ||
           line_contains(left_out, DC_LEFT_OUT_CHANGING) ||
           (line_contains(left_out, DC_LEFT_OUT_DIRECTORIES) &&
            !line_contains(left_out, DC_LEFT_OUT_DIRECTORIES " (1): lost+found"));
}

/*
 * Sockets, and attributes that no restore could set, are omitted by design. On untested
 * storage, the loss of metadata is already `known` under that name.
 */
static unsigned judge_left_out(const char *left_out, unsigned known)
{
    unsigned losses = omits_files(left_out) ? DC_LOSS_FILES_OMITTED : 0;

    if (line_contains(left_out, DC_LEFT_OUT_METADATA) && !(known & DC_LOSS_UNTESTED_STORAGE))
        losses |= DC_LOSS_METADATA;
    return losses;
}

/* Returns the rest of the next header line that has this prefix, or NULL. Advances *text. */
static const char *find_header_line(const char **text, const char *prefix)
{
    for (const char *end; *text && **text == '#' && (end = strchr(*text, '\n'));) {
        const char *line = *text;

        *text = end + 1;
        if (dc_starts_with(line, prefix))
            return line + strlen(prefix);
    }
    return NULL;
}

unsigned dc_losses_judge(const struct dc_copy_facts *facts)
{
    unsigned losses = facts->indications ? judge_indications(facts->indications) : 0;
    const char *objects = facts->manifests, *volumes = facts->manifests, *line;

    while ((line = find_header_line(&objects, DC_MANIFESTS_OMITTED)))
        if (dc_omission_is_loss(line))
            losses |= DC_LOSS_OBJECTS_MISSING;
    while ((line = find_header_line(&volumes, DC_MANIFESTS_LEFT_OUT)))
        losses |= judge_left_out(line, losses);
    if (facts->left_out)
        losses |= judge_left_out(facts->left_out, losses);
    return losses & ~(facts->accepted & DC_LOSSES_ACCEPTABLE);
}

unsigned dc_losses_of_backup(const char *manifests, const char *indications)
{
    const struct dc_copy_facts facts = {.indications = indications, .manifests = manifests};
    const char *recorded = find_header_line(&manifests, DC_MANIFESTS_LOSSES);

    if (!recorded)
        return dc_losses_judge(&facts);
    if (dc_starts_with(recorded, DC_MANIFESTS_NO_LOSSES "\n"))
        return 0;
    const unsigned losses = dc_losses_parse(recorded);
    return losses ? losses : DC_LOSS_UNKNOWN;
}
