/* The command `eidolon`: finds what was typed in the table, checks it, and does it. */
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/status/monitor.h"
#include "cluster-sim/command/system/file.h"
#include "cluster-sim/command/table.h"
#include "cluster-sim/command/world/system.h"
#include "include/boot_config.h"
#include "include/check.h"

/* Columns of the help. packaging/from_help reads it, too. */
enum { TEXT_COLUMN = 38, MORE_FORM_COLUMN = 21, LAST_COLUMN = 100 };

static const char notes[] =
    "exit codes: 0 ok, 1 failed, 2 usage, 3 degraded, 4 no quorum, 5 timed out, 6 no such cluster, "
    "node, session or moment\n"
    "environment: EIDOLON_KERNEL and EIDOLON_QEMU name another kernel and another QEMU for nodes "
    "that start\n";

/* --- Help --- */

/* The length of the form's next piece: up to a space that is in no brackets. */
static int piece_length(const char *form)
{
    int length = 0, depth = 0;
    for (; form[length] != 0 && (form[length] != ' ' || depth > 0); length++) {
        depth += form[length] == '[';
        depth -= form[length] == ']';
    }
    return length;
}

static void print_command(FILE *stream, const struct command *command)
{
    int column = fprintf(stream, "  eidolon %s", command->name);
    for (const char *at = command->form; *at != 0; at += *at == ' ') {
        int length = piece_length(at);
        if (column + 1 + length > LAST_COLUMN) {
            column = fprintf(stream, "\n%*s", MORE_FORM_COLUMN - 1, "") - 1;
        }
        column += fprintf(stream, " %.*s", length, at);
        at += length;
    }
    if (column >= TEXT_COLUMN) {
        fputc('\n', stream);
        column = 0;
    }
    for (const char *line = command->text; *line != 0; line += *line == '\n') {
        int length = (int)strcspn(line, "\n");
        fprintf(stream, "%*s%.*s\n", TEXT_COLUMN - column, "", length, line);
        line += length;
        column = 0;
    }
}

/* Those whose name begins with `words`; all: with the notes. Returns how many there are. */
static int print_help(FILE *stream, const char *words)
{
    int count = 0;
    size_t bytes = strlen(words);
    for (const struct command *command = commands; command->name != NULL; command++) {
        if (command->text != NULL && strncmp(command->name, words, bytes) == 0 &&
            (bytes == 0 || command->name[bytes] == 0 || command->name[bytes] == ' ')) {
            fputs(count++ == 0 ? "usage:\n" : "", stream);
            print_command(stream, command);
        }
    }
    fputs(bytes == 0 ? notes : "", stream);
    return count;
}

static enum outcome help(int count, char **texts)
{
    char words[64] = "";
    if (count > 0) {
        (void)snprintf(words, sizeof words, "%s%s%s", texts[0], count > 1 ? " " : "",
                       count > 1 ? texts[1] : "");
    }
    return print_help(stdout, words) > 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE, "there is no command `%s`; see: %s help", words,
                              command_name());
}

/* --- What was typed --- */

/* How many of `texts` are the command's name; 0: it is another one. */
static int match(const struct command *command, int count, char **texts)
{
    const char *space = strchr(command->name, ' ');
    size_t bytes = space == NULL ? strlen(command->name) : (size_t)(space - command->name);
    if (strlen(texts[0]) != bytes || memcmp(texts[0], command->name, bytes) != 0) {
        return 0;
    }
    if (space == NULL) {
        return 1;
    }
    return count > 1 && strcmp(texts[1], space + 1) == 0 ? 2 : 0;
}

static enum outcome do_command(const struct command *command, int count, char **texts)
{
    static struct cluster cluster;
    struct arguments arguments;
    unsigned node = 0;
    enum outcome outcome = arguments_take(&arguments, command->name, command->form, count, texts);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    if (arguments.help) {
        (void)print_help(stdout, command->name);
        return OUTCOME_OK;
    }
    if (command->alone != NULL) {
        return command->alone(&arguments);
    }
    outcome = cluster_enter(&cluster, arguments_word(&arguments, 0));
    if (outcome == OUTCOME_OK && !command->looks && monitor_is_here()) {
        return monitor_refuse(&cluster);
    }
    if (outcome == OUTCOME_OK && command->prompt && !cluster_is_python_first(&cluster)) {
        outcome = system_need_python(&cluster, command->name);
    }
    if (outcome == OUTCOME_OK && (command->on_node != NULL || command->ask_node != NULL)) {
        outcome = cluster_parse_node(&cluster, arguments_word(&arguments, 1), &node);
    }
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    if (command->with != NULL) {
        return command->with(&cluster, &arguments);
    }
    if (command->on_cluster != NULL) {
        return command->on_cluster(&cluster);
    }
    if (command->on_node != NULL) {
        return command->on_node(&cluster, node);
    }
    if (command->ask_node != NULL) {
        return command->ask_node(&cluster, node);
    }
    CHECK(command->ask_cluster != NULL);
    return command->ask_cluster(&cluster);
}

/* No command is called so: what comes closest is named. */
static enum outcome refuse(int count, char **texts)
{
    size_t bytes = strlen(texts[0]);
    for (const struct command *command = commands; command->name != NULL; command++) {
        if (strncmp(command->name, texts[0], bytes) == 0 && command->name[bytes] == ' ') {
            if (count > 1 && (strcmp(texts[1], "--help") == 0 || strcmp(texts[1], "-h") == 0)) {
                return help(1, texts);
            }
            return outcome_fail(OUTCOME_USAGE,
                                "behind `%s` stands what to do, as in: %s %s %s; "
                                "see: %s help %s",
                                texts[0], command_name(), command->name, command->form,
                                command_name(), texts[0]);
        }
    }
    return outcome_fail(OUTCOME_USAGE, "there is no command `%s`; see: %s help", texts[0],
                        command_name());
}

static enum outcome run(int count, char **texts)
{
    if (strcmp(texts[0], "help") == 0 || strcmp(texts[0], "--help") == 0 ||
        strcmp(texts[0], "-h") == 0) {
        return help(count - 1, texts + 1);
    }
    for (const struct command *command = commands; command->name != NULL; command++) {
        int words = match(command, count, texts);
        if (words > 0) {
            return do_command(command, count - words, texts + words);
        }
    }
    return refuse(count, texts);
}

int main(int count, char **texts)
{
    static char name[PATH_MAX];
    (void)signal(SIGPIPE, SIG_IGN);
    descriptors_fill_standard();
    if (count > 0) {
        text_shell_word(name, sizeof name, texts[0]);
        command_name_set(name);
    }
    if (count < 2) {
        (void)print_help(stderr, "");
        return OUTCOME_USAGE;
    }
    enum outcome outcome = run(count - 1, texts + 1);
    if ((fflush(stdout) != 0 || ferror(stdout)) && outcome == OUTCOME_OK) {
        outcome = outcome_fail(OUTCOME_FAILED, "standard output cannot be written");
    }
    return (int)outcome;
}
