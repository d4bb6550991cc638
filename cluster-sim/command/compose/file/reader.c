#include "cluster-sim/command/compose/file/reader.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/compose/file/array.h"
#include "include/check.h"

struct reader_block {
    struct reader_block *next;
    void *memory;
};

void reader_open(struct reader *reader, char *const *environment)
{
    *reader = (struct reader){
        .notices = json_array(),
        .errors = json_array(),
        .variables = json_object(),
        .volumes = json_object(),
        .host_ports = json_object(),
    };
    for (; environment != NULL && *environment != NULL; environment++) {
        const char *equals = strchr(*environment, '=');
        if (equals != NULL) {
            const char *name = reader_copy(reader, *environment, (size_t)(equals - *environment));
            json_object_set_new_nocheck(reader->variables, name, json_string_nocheck(equals + 1));
        }
    }
}

static int compare_messages(const json_t *left, const json_t *right)
{
    return strverscmp(json_string_value(left), json_string_value(right));
}

void reader_close(struct reader *reader, json_t *notices, json_t *errors)
{
    array_sort(reader->notices, compare_messages);
    array_sort(reader->errors, compare_messages);
    json_array_extend(notices, reader->notices);
    json_array_extend(errors, reader->errors);
    json_decref(reader->notices);
    json_decref(reader->errors);
    json_decref(reader->variables);
    json_decref(reader->volumes);
    json_decref(reader->host_ports);
    while (reader->blocks != NULL) {
        struct reader_block *block = reader->blocks;
        reader->blocks = block->next;
        free(block->memory);
        free(block);
    }
}

void *reader_keep(struct reader *reader, void *memory, size_t bytes)
{
    struct reader_block *block = malloc(sizeof *block);
    CHECK(memory != NULL);
    CHECK(block != NULL);
    *block = (struct reader_block){reader->blocks, memory};
    reader->blocks = block;
    reader->spent_bytes += sizeof *block + bytes;
    return memory;
}

void *reader_allocate(struct reader *reader, size_t bytes)
{
    return reader_keep(reader, calloc(1, bytes), bytes);
}

char *reader_copy(struct reader *reader, const char *text, size_t bytes)
{
    return reader_keep(reader, strndup(text, bytes), bytes);
}

char *reader_format(struct reader *reader, const char *format, ...)
{
    char *text;
    va_list arguments;
    va_start(arguments, format);
    const int bytes = vasprintf(&text, format, arguments);
    va_end(arguments);
    CHECK(bytes >= 0);
    return reader_keep(reader, text, (size_t)bytes);
}

bool reader_failed(const struct reader *reader)
{
    return json_array_size(reader->errors) > 0;
}
