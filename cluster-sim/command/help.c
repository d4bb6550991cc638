#include "cluster-sim/command/help.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/complete.h"
#include "cluster-sim/command/compose/cli/table.h"
#include "cluster-sim/command/slips.h"
#include "cluster-sim/command/table.h"

enum { WIDTH = 80, USAGE_INDENT = 15, LIST_INDENT = 27, NAME_BYTES = 64 };

const char help_overview[] =
    "usage: eidolon COMMAND DIR [ARGUMENT...]        DIR is the cluster's directory\n"
    "Clusters\n"
    "  create, start, stop, destroy  create, boot, power off or delete a cluster\n"
    "  list, host, migrate           list clusters; drain a host; move onto hosts\n"
    "  upgrade, resize, ntp          rolling upgrade; change sizes; set a time server\n"
    "  deploy, network, vlan, image  install on hosts; set addresses; write an ISO\n"
    "Programs and files in the world, the replicated Linux machine\n"
    "  up, down, ps, compose         run the application of a Compose file\n"
    "  shell, ssh, put, get          open a shell or run a command; copy files\n"
    "  run, exec, attach, session    run a local file or Python code; manage sessions\n"
    "  forward, desktop, screen      port forwards; web interface; graphical session\n"
    "  call, object                  call a method; list, show, move or link objects\n"
    "Monitoring and recovery\n"
    "  status, events, log, check    show health, events or a log; test a machine\n"
    "  admin, keys, monitor-key      administrators; key rotation; a read-only key\n"
    "  history, rewind               list and keep restore points; roll back\n"
    "  backup, restore               write an encrypted backup; restore or clone it\n"
    "  scrub, recover, world         verify disks; survive their loss; reset a world\n"
    "Nodes and failover\n"
    "  node, move                    add, replace, stop or kill nodes; switch over\n"
    "  fault, capture, port, demo    cut links; capture or inject frames; run a demo\n"
    "Options, defaults and an example: eidolon help COMMAND     No progress: --quiet\n"
    "Everything, with exit codes: eidolon help --all     Release: eidolon --version\n";

/* --- Layout --- */

/* The length of the next word. What is in brackets or parentheses counts as one. */
static int word_length(const char *text)
{
    int length = 0, depth = 0;
    for (; text[length] != 0 && (text[length] != ' ' || depth > 0); length++) {
        depth += text[length] == '[' || text[length] == '(';
        depth -= text[length] == ']' || text[length] == ')';
    }
    return length;
}

/* Continue the line, which has `column` characters, with `text`. Further lines are indented.
 * Returns the length of the last line, which is not ended. */
static int print_wrapped(int column, int indent, const char *text)
{
    for (const char *at = text; *at != 0; at += *at == ' ') {
        int length = word_length(at);
        if (column + 1 + length > WIDTH) {
            column = printf("\n%*s", indent, "") - 1;
        }
        column += printf("%s%.*s", column == indent ? "" : " ", length, at);
        at += length;
    }
    return column;
}

static void print_item(const char *name, const char *value, const char *text, const char *fallback)
{
    char note[WIDTH];
    int column = printf("  %s", name);
    column += value == NULL ? 0 : printf(" %s", value);
    if (column + 2 > LIST_INDENT) {
        putchar('\n');
        column = 0;
    }
    printf("%*s", LIST_INDENT - column, "");
    column = print_wrapped(LIST_INDENT, LIST_INDENT, text);
    if (fallback != NULL) {
        (void)snprintf(note, sizeof note, "(default: %s)", fallback);
        (void)print_wrapped(column, LIST_INDENT, note);
    }
    putchar('\n');
}

/* --- Commands --- */

void help_print_topic(const struct command *command)
{
    (void)print_wrapped(printf("usage: eidolon %s", command->name), USAGE_INDENT,
                        arguments_usage(command));
    printf("\n\n%c%s.\n", toupper(command->summary[0]), command->summary + 1);
    if (command->details != NULL) {
        putchar('\n');
        (void)print_wrapped(0, 0, command->details);
        putchar('\n');
    }
    for (size_t at = 0; command->options[at] != NULL; at++) {
        const struct command_option *option = command->options[at];
        fputs(at == 0 ? "\noptions:\n" : "", stdout);
        char name[NAME_BYTES];
        (void)snprintf(name, sizeof name, "-%c, %s", option->letter, option->name);
        if (option->alias != NULL) {
            (void)snprintf(name, sizeof name, "%s, %s", option->alias, option->name);
        }
        if (option->refused == NULL) {
            print_item(option->letter != 0 ? name : option->name, option->value, option->help,
                       option->fallback);
        }
    }
    for (size_t at = 0; command->subcommands != NULL && command->subcommands[at] != NULL; at++) {
        const struct command *inner = command->subcommands[at];
        fputs(at == 0 ? "\nsubcommands:\n" : "", stdout);
        print_item(strrchr(inner->name, ' ') + 1, NULL, inner->summary, NULL);
    }
    printf("\nexample:\n  eidolon %s\n", command->example);
}

static void print_all(void)
{
    for (size_t at = 0; commands[at] != NULL; at++) {
        const struct command *command = commands[at];
        if (command->summary != NULL) {
            fputs(at == 0 ? "" : "\n", stdout);
            help_print_topic(command);
        }
        for (const struct command *const *inner = command->subcommands;
             inner != NULL && *inner != NULL; inner++) {
            putchar('\n');
            help_print_topic(*inner);
        }
    }
    puts("\ncommon arguments:");
    print_item("-q, --quiet", NULL, global_quiet_option.help, NULL);
    print_item("NODE", NULL, "a node's number, its host, or leader", NULL);
    print_item("SIZE, MIB", NULL, "a size, as in 512M, 1G or 1T; a plain number is MiB", NULL);
    print_item("S, MS", NULL,
               "a time, as in 500ms, 90s, 2m or 1h30m; a plain number is seconds for S, and "
               "milliseconds for MS",
               NULL);
    puts("\nexit status:");
    print_item("0", NULL, "success", NULL);
    print_item("1", NULL, "failure; standard error says why, and what to do", NULL);
    print_item("2", NULL, "usage error", NULL);
    print_item("3", NULL, "the cluster is degraded", NULL);
    print_item("4", NULL, "no quorum, or the cluster is stopped", NULL);
    print_item("5", NULL, "timed out", NULL);
    print_item("6", NULL, "no such cluster, node, session or restore point", NULL);
    puts("\nenvironment:");
    print_item("EIDOLON_KERNEL", NULL, "another kernel for the nodes that this command starts",
               NULL);
    print_item("EIDOLON_NO_LIST", NULL, "if set, no cluster is added to `list`", NULL);
    print_item("EIDOLON_QEMU", NULL,
               "another QEMU for them; without KVM, any but the patched one that comes with "
               "Eidolon can compute wrong results",
               NULL);
    print_item("EIDOLON_SHARED_HOST", NULL,
               "1 or 0: whether they compete for this machine's cores, and need longer timers",
               NULL);
}

/* List the commands whose first word is `name`, after `heading`. False: there are none. */
static bool print_subcommands(const char *name, const char *heading)
{
    bool found = false;
    for (size_t at = 0; commands[at] != NULL; at++) {
        const struct command *command = commands[at];
        if (command->summary != NULL && table_second_word(command, name) != NULL) {
            fputs(found ? "" : heading, stdout);
            print_item(command->name, NULL, command->summary, NULL);
            found = true;
        }
    }
    if (found) {
        printf("\nFor options and an example: eidolon help %s SUBCOMMAND\n", name);
    }
    return found;
}

bool help_print_command(const char *name)
{
    const struct command *command = table_find(name);
    const bool found = command != NULL && command->summary != NULL;
    if (found) {
        help_print_topic(command);
    }
    return print_subcommands(name, found ? "\nsubcommands:\n" : "subcommands:\n") || found;
}

enum outcome help_command(int count, char **words)
{
    char name[NAME_BYTES];
    if (count > 0 && strcmp(words[0], "--complete") == 0) {
        complete_print(count - 1, words + 1);
        return OUTCOME_OK;
    }
    const bool is_general =
        count > 0 && (strcmp(words[0], "help") == 0 || arguments_is_help(words[0]));
    const int most = is_general ? 1 : 2;
    if (count > most) {
        return outcome_fail(OUTCOME_USAGE,
                            "`%s` is one argument too many; usage: %s help [COMMAND|--all]",
                            words[most], command_name());
    }
    if (count == 0 || is_general) {
        fputs(help_overview, stdout);
        return OUTCOME_OK;
    }
    (void)snprintf(name, sizeof name, "%s%s%s", words[0], count > 1 ? " " : "",
                   count > 1 ? words[1] : "");
    if (strcmp(name, "--all") == 0) {
        print_all();
        return OUTCOME_OK;
    }
    if (count > 1 && strcmp(words[0], "compose") == 0 && compose_find(words[1]) != NULL) {
        help_print_topic(compose_find(words[1]));
        return OUTCOME_OK;
    }
    if (help_print_command(name)) {
        return OUTCOME_OK;
    }
    return count > 1 && strcmp(words[0], "compose") == 0 ? compose_refuse("", words[1])
                                                         : slips_refuse_command(count, words);
}
