#include "cluster-sim/command/client/python_text.h"

#include <string.h>

#include "cluster-sim/command/base/names.h"
#include "cluster-sim/command/base/outcome.h"

const struct command_option discard_option = {
    "--discard", "NAME", .list = OPTION_REPEATED,
    .help = "accept the loss that a refusal has named; can be repeated", .fallback = "none"};

void python_write_literal(FILE *source, const char *text)
{
    fputc('\'', source);
    for (size_t bytes; *text != 0; text += bytes == 0 ? 1 : bytes) {
        bytes = name_character_bytes(text);
        if (bytes == 0) {
            fprintf(source, "\\udc%02x", (unsigned char)*text);
        } else if (*text == '\'' || *text == '\\' || (unsigned char)*text < ' ') {
            fprintf(source, "\\x%02x", (unsigned char)*text);
        } else {
            (void)fwrite(text, 1, bytes, source);
        }
    }
    fputc('\'', source);
}

void python_write_discards(FILE *source, const struct arguments *arguments)
{
    const char *name;
    fputc('[', source);
    for (unsigned at = 0; (name = arguments_repeated(arguments, &discard_option, at)) != NULL;
         at++) {
        python_write_literal(source, name);
        fputs(", ", source);
    }
    fputc(']', source);
}

char *python_discards(const struct arguments *arguments)
{
    char *text = NULL;
    size_t bytes;
    FILE *source = open_memstream(&text, &bytes);
    if (source != NULL) {
        python_write_discards(source, arguments);
        (void)fclose(source);
    }
    return text;
}

void python_show_notes(const char *answer)
{
    for (const char *line = answer; line != NULL && *line != 0; line += strspn(line, "\r\n")) {
        const size_t bytes = strcspn(line, "\r\n");
        if (strncmp(line, "- ", 2) == 0) {
            progress("%.*s", (int)bytes - 2, line + 2);
        }
        line += bytes;
    }
}
