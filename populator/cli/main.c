// SPDX-License-Identifier: Apache-2.0
/*
 * cli/main.c - main() of decant, which parses the command line and runs a command. kubectl
 * finds the program as kubectl-decant.
 */
#include <assert.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/program/startup.h"
#include "base/system/required_memory.h"
#include "cli/commands.h"
#include "cli/features.h"
#include "cli/protect/backups/options.h"
#include "copy/options.h"
#include "copy/report.h"
#include "copy/signals.h"
#include "sandbox/sandbox.h"
#include "sink/sinks.h"

#define SECTIONS_MAX     8
#define FIRST_OF_BACKUPS (COPY_COMMANDS + CLI_COMMANDS)

/*
 * Open /dev/null on any closed standard stream, so that an output file never becomes descriptor
 * 1 or 2 and receives messages. It is opened in the wrong direction, so using the stream still
 * fails.
 */
static void reserve_standard_streams(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) < 0)
            (void)open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
    }
}

/* The top-level help. It has to fit a terminal with 24 lines of 80 columns. */
static const struct dc_manual_row transfers[] = {
    {"import", "Populate a new PVC from a URL"},
    {"upload, download", "Populate a PVC from a local file; save a PVC to one"},
    {"clone", "Copy a PVC, VolumeSnapshot or DataSource to a new PVC"},
    {"publish, catalogue", "Offer data to other namespaces; list what is offered"},
    {0},
};
static const struct dc_manual_row protection[] = {
    {"snapshot, snapshots", "Take a snapshot of a workload; list snapshots"},
    {"restore, undo", "Roll back to a snapshot or backup; revert that"},
    {"move", "Move PVCs to another StorageClass, size or node"},
    {"schedule, backup", "Manage scheduled backups; back up immediately"},
    {"backups", "List, test, delete and recover the backups in a bucket"},
    {"hold", "Keep a snapshot or backup beyond its retention"},
    {0},
};
static const struct dc_manual_row inspection[] = {
    {"status, retry", "Show what is in progress or failing; retry a PVC"},
    {"protection", "Show which PVCs have a recent backup"},
    {"cache, images", "List cached volumes; list golden images"},
    {"doctor", "Check the installation, or test a StorageClass"},
    {0},
};
static const struct dc_manual_row local[] = {
    {"copy, inspect", "Copy an image or files to a local target; examine them"},
    {"push", "Store a disk in a bucket or a container registry"},
    {"version, completion", "Print the version; print a shell completion script"},
    {0},
};
static const struct dc_manual_section overview[] = {
    {"Move data in and out:", transfers},
    {"Back up and restore:", protection},
    {"Monitor and troubleshoot:", inspection},
    {"Work without a cluster:", local},
    {0},
};

/* The settings and option tables of all commands. The members point to each other. */
struct program {
    struct copy_settings copy;
    struct cli_settings cluster;
    struct copy_tables copy_tables;
    struct cli_tables cli_tables;
    struct backups_settings backups;
    struct backups_tables backups_tables;
    struct dc_program commands[FIRST_OF_BACKUPS + BACKUPS_COMMANDS + 1];
    struct dc_manual_section sections[SECTIONS_MAX];
    struct cli_overview overview;
    struct dc_tool tool;
};

static void collect_manual_sections(struct program *p)
{
    const struct dc_manual_section *const all[] = {
        p->copy_tables.tool.sections, cli_get_manual_sections(), backups_sections()};
    size_t n = 0;

    for (size_t i = 0; i < DC_LEN(all); i++)
        for (const struct dc_manual_section *s = all[i]; s->title; s++) {
            assert(n + 1 < SECTIONS_MAX);
            p->sections[n++] = *s;
        }
}

static void program_init(struct program *p)
{
    *p = (struct program){0};
    copy_tables_init(&p->copy_tables, &p->copy);
    cli_tables_init(&p->cli_tables, &p->cluster);
    for (size_t i = 0; i < COPY_COMMANDS; i++)
        p->commands[i] = p->copy_tables.commands[i];
    for (size_t i = 0; i < CLI_COMMANDS; i++)
        p->commands[COPY_COMMANDS + i] = p->cli_tables.commands[i];
    backups_tables_init(&p->backups_tables, &p->backups);
    for (size_t i = 0; i < BACKUPS_COMMANDS; i++)
        p->commands[FIRST_OF_BACKUPS + i] = p->backups_tables.commands[i];
    collect_manual_sections(p);
    cli_filter_overview(overview, &p->overview);
    p->tool = (struct dc_tool){
        .name = "decant",
        .summary = "imports, copies and backs up Kubernetes volumes and disk images",
        .overview = p->overview.sections,
        .commands = p->commands,
        .sections = p->sections};
}

static int run_sandboxed(const struct copy_settings *s, char **argv,
                         enum copy_exit (*run)(const struct copy_settings *s,
                                               const struct dc_sandbox_options *sandbox))
{
    struct dc_sandbox_options options = {.mode = (enum dc_sandboxing)s->sandboxing};

    if (options.mode != DC_SANDBOXING_OFF)
        options.idle_child = dc_idle_child_fork(argv);
    const enum copy_exit code = run(s, &options);
    dc_idle_child_free(options.idle_child);
    return (int)code;
}

/* Handle -o yaml: commands produce JSON, which is converted when it is printed. */
static void select_yaml(struct program *p)
{
    if (p->copy.output != COPY_OUTPUT_YAML && p->cluster.output != CLI_OUTPUT_YAML &&
        p->backups.output != CLI_OUTPUT_YAML)
        return;
    p->copy.output = COPY_OUTPUT_JSON;
    p->cluster.output = p->backups.output = CLI_OUTPUT_JSON;
    cli_use_yaml();
    copy_set_json_formatter(cli_format_json);
}

static int run_command(struct program *p, size_t command, char **argv)
{
    if (command < COPY_COMMANDS)
        copy_select_command(&p->copy_tables, &p->copy, command);
    switch (command) {
    case COPY_COMMAND_COPY:
        return run_sandboxed(&p->copy, argv, copy_run_copy);
    case COPY_COMMAND_INSPECT:
        return run_sandboxed(&p->copy, argv, copy_run_inspect);
    case COPY_COMMAND_PUSH:
        return (int)copy_run_push(&p->copy);
    case FIRST_OF_BACKUPS + BACKUPS_LIST:
        return (int)backups_list(&p->backups);
    case FIRST_OF_BACKUPS + BACKUPS_VERIFY:
        return (int)backups_verify(&p->backups);
    case FIRST_OF_BACKUPS + BACKUPS_FILES:
        return (int)backups_files(&p->backups);
    case FIRST_OF_BACKUPS + BACKUPS_EXTRACT:
        return (int)backups_extract(&p->backups);
    case FIRST_OF_BACKUPS + BACKUPS_DRILL:
        return (int)backups_drill(&p->backups);
    case FIRST_OF_BACKUPS + BACKUPS_DELETE:
        return (int)backups_delete(&p->backups);
    case FIRST_OF_BACKUPS + BACKUPS_PRUNE:
        return (int)backups_prune(&p->backups);
    case FIRST_OF_BACKUPS + BACKUPS_RECOVER:
        return (int)backups_recover(&p->backups);
    default:
        return (int)cli_run_command(command - COPY_COMMANDS, &p->cluster);
    }
}

int main(int argc, char **argv)
{
    const struct dc_program *command = NULL;
    struct program p;

    (void)dc_disable_core_dumps();
    dc_sandboxed_main(argc, argv, cli_sandbox_tasks);
    dc_require_memory(COPY_EXIT_INTERNAL);
    reserve_standard_streams();
    dc_disable_openssl_atexit();
    dc_sink_silence_fallback();
    program_init(&p);
    if (argc > 1 && strcmp(argv[1], "__complete") == 0) {
        copy_block_signals();
        return (int)cli_complete(&p.tool, &p.cluster, argc - 1, argv + 1);
    }
    const int word = dc_tool_find_command(&p.tool, argc, argv).first;
    if (word < argc && strcmp(argv[word], "uninstall") == 0) {
        fputs("decant: there is no uninstall command. Run the script deploy/uninstall from "
              "Decant's source tree, or from the decant-deploy archive of a release\n",
              stderr);
        return COPY_EXIT_USAGE;
    }
    if (word < argc && cli_refuse_missing_command(argv[word]))
        return COPY_EXIT_USAGE;
    switch (dc_tool_parse(&p.tool, argc, argv, &command)) {
    case DC_OPTS_EXIT_OK:
        return COPY_EXIT_OK;
    case DC_OPTS_EXIT_USAGE:
        return COPY_EXIT_USAGE;
    case DC_OPTS_RUN:
        break;
    }
    copy_block_signals();
    (void)signal(SIGPIPE, SIG_IGN);
    select_yaml(&p);
    return run_command(&p, (size_t)(command - p.commands), argv);
}
