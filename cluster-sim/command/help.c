#include "cluster-sim/command/help.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/help_text.h"
#include "cluster-sim/command/table.h"
#include "include/check.h"

enum { WIDTH = 80, USAGE_INDENT = 15, LIST_INDENT = 27, NAME_BYTES = 64 };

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

static void print_item(const struct help_item *item)
{
    char fallback[WIDTH];
    int column = printf("  %s", item->name);
    if (column + 2 > LIST_INDENT) {
        putchar('\n');
        column = 0;
    }
    printf("%*s", LIST_INDENT - column, "");
    column = print_wrapped(LIST_INDENT, LIST_INDENT, item->text);
    if (item->fallback != NULL) {
        (void)snprintf(fallback, sizeof fallback, "(default: %s)", item->fallback);
        (void)print_wrapped(column, LIST_INDENT, fallback);
    }
    putchar('\n');
}

static void print_list(const char *heading, const struct help_item *items)
{
    printf("\n%s:\n", heading);
    for (const struct help_item *item = items; item->name != NULL; item++) {
        print_item(item);
    }
}

/* --- Commands --- */

static const struct help_topic *find_topic(const char *name)
{
    const struct help_topic *topic = help_topics;
    while (topic->name != NULL && strcmp(topic->name, name) != 0) {
        topic++;
    }
    CHECK(topic->name != NULL);
    return topic;
}

static void print_topic(const struct command *command)
{
    const struct help_topic *topic = find_topic(command->name);
    (void)print_wrapped(printf("usage: eidolon %s", command->name), USAGE_INDENT, command->form);
    printf("\n\n%c%s.\n", toupper(command->summary[0]), command->summary + 1);
    if (topic->details != NULL) {
        putchar('\n');
        (void)print_wrapped(0, 0, topic->details);
        putchar('\n');
    }
    if (topic->options != NULL) {
        print_list("options", topic->options);
    }
    printf("\nexample:\n  eidolon %s\n", topic->example);
}

static void print_all(void)
{
    for (const struct command *command = commands; command->name != NULL; command++) {
        if (command->summary != NULL) {
            fputs(command == commands ? "" : "\n", stdout);
            print_topic(command);
        }
    }
    print_list("exit status", help_exit_codes);
    print_list("environment", help_environment);
}

/* List the commands whose first word is `name`, after `heading`. False: there are none. */
static bool print_subcommands(const char *name, const char *heading)
{
    bool found = false;
    size_t bytes = strlen(name);
    for (const struct command *command = commands; command->name != NULL; command++) {
        if (command->summary != NULL && strncmp(command->name, name, bytes) == 0 &&
            command->name[bytes] == ' ') {
            fputs(found ? "" : heading, stdout);
            print_item(&(struct help_item){.name = command->name, .text = command->summary});
            found = true;
        }
    }
    if (found) {
        printf("\nFor options and an example: eidolon help %s SUBCOMMAND\n", name);
    }
    return found;
}

enum outcome help_print_command(const char *name)
{
    bool found = false;
    for (const struct command *command = commands; command->name != NULL; command++) {
        if (command->summary != NULL && strcmp(command->name, name) == 0) {
            print_topic(command);
            found = true;
        }
    }
    return print_subcommands(name, found ? "\nsubcommands:\n" : "subcommands:\n") || found
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE, "there is no command `%s`; see: %s help", name,
                              command_name());
}

enum outcome help_command(int count, char **words)
{
    char name[NAME_BYTES];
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
    return help_print_command(name);
}
