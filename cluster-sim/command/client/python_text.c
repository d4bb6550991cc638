#include "cluster-sim/command/client/python_text.h"

#include "cluster-sim/command/base/names.h"

const struct command_option discard_option = {
    "--discard", "NAME", .list = OPTION_REPEATED,
    .help = "accept the loss that a refusal has named; can be repeated"};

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
