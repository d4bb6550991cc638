/* Encoding and decoding of SSH's data types (RFC 4251, section 5), in place.
 *
 * Errors are sticky: a read past the end returns an empty value, a write that does not fit is
 * dropped, and each sets a flag that the caller checks once, at the end. */
#ifndef OBJECTS_SSH_WIRE_H
#define OBJECTS_SSH_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A borrowed byte string. */
struct wire_text {
    const uint8_t *at;
    size_t bytes;
};

struct wire_reader {
    const uint8_t *at, *end;
    bool bad; /* a read went past the end */
};

struct wire_writer {
    uint8_t *at, *end;
    bool full; /* a write did not fit */
};

uint32_t wire_load(const uint8_t *at);
void wire_store(uint8_t *at, uint32_t number);

struct wire_reader wire_reader(const void *data, size_t bytes);
uint8_t wire_take_byte(struct wire_reader *reader);
bool wire_take_flag(struct wire_reader *reader);
uint32_t wire_take_number(struct wire_reader *reader);
struct wire_text wire_take_text(struct wire_reader *reader);

void wire_put_byte(struct wire_writer *writer, uint8_t byte);
void wire_put_number(struct wire_writer *writer, uint32_t number);
void wire_put_bytes(struct wire_writer *writer, const void *data, size_t bytes);
/* Write a length-prefixed `string`. */
void wire_put_text(struct wire_writer *writer, const void *text, size_t bytes);
void wire_put_word(struct wire_writer *writer, const char *word);
/* Start an empty, comma-separated `name-list`; append a name to it. */
uint8_t *wire_begin_list(struct wire_writer *writer);
void wire_put_name(struct wire_writer *writer, uint8_t *list, const char *name);

bool wire_is(struct wire_text text, const char *word);
/* Remove the first name from a name-list. False: the list is empty. */
bool wire_next_name(struct wire_text *list, struct wire_text *name);
bool wire_list_has(struct wire_text list, const char *name);

#endif
