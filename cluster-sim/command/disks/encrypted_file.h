/* A file that only a passphrase opens: a stream of bytes, compressed, then encrypted in pieces.
 *
 * Layout: struct encrypted_header, then pieces of ENCRYPTED_PIECE_BYTES and what libsodium's secretstream
 * (XChaCha20-Poly1305) adds to each; the last one may be shorter and is marked as the last. Inside
 * stands one frame of Zstandard. The key is made of the passphrase by Argon2id with the strength that
 * the version names.
 *
 * Promises: nothing that was altered, swapped, cut off or added is ever given to the reader; memory is
 * bounded, whatever the file says. Who tries passphrases pays for each a third of a second and 256 MiB.
 * Functions work on a descriptor at its present place and leave closing it to the caller. */
#ifndef EIDOLON_COMMAND_DISKS_ENCRYPTED_FILE_H
#define EIDOLON_COMMAND_DISKS_ENCRYPTED_FILE_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include "include/status.h"

#define ENCRYPTED_MAGIC 0x455641534e444945ull /* "EIDNSAVE" */
#define ENCRYPTED_VERSION 1u
enum { ENCRYPTED_PIECE_BYTES = 65536, ENCRYPTED_PASSPHRASE_BYTES_MAX = 1024 };

struct encrypted_header {
    uint64_t magic;
    uint32_t version;
    uint32_t bytes;     /* sizeof(struct encrypted_header) */
    uint8_t salt[16];   /* of Argon2id */
    uint8_t check[16];  /* made of the key: tells a wrong passphrase from damage */
    uint8_t stream[24]; /* header of the secretstream */
    uint64_t checksum;  /* hash64(ENCRYPTED_MAGIC, everything before this field) */
};

static_assert(sizeof(struct encrypted_header) == 80, "layout of the file");

struct encrypted_writer;
struct encrypted_reader;

/* The library of cryptography is ready (secrets_prepare). All return 0 or an errno value. */
MUST_CHECK int encrypted_writer_open(struct encrypted_writer **out, int descriptor,
                                     const char *passphrase);
MUST_CHECK int encrypted_write(struct encrypted_writer *writer, const void *data, size_t bytes);
/* The end: without it the file opens to nobody. */
MUST_CHECK int encrypted_writer_end(struct encrypted_writer *writer);
void encrypted_writer_free(struct encrypted_writer *writer);

/* FOREIGN: no such file. UNKNOWN_VERSION: a newer release's. CORRUPT: its beginning is damaged.
 * TRUNCATED: it ends within that. IO_ERROR. Nothing here seeks, so a pipe will do. */
MUST_CHECK enum status encrypted_read_header(int descriptor, struct encrypted_header *header);
/* After that; it reads nothing itself. REFUSED: the passphrase is another one. NO_MEMORY. */
MUST_CHECK enum status encrypted_reader_open(struct encrypted_reader **out, int descriptor,
                                             const struct encrypted_header *header,
                                             const char *passphrase);
/* Exactly `bytes` bytes. CORRUPT: altered, or it holds less. TRUNCATED: the file was cut. IO_ERROR. */
MUST_CHECK enum status encrypted_read(struct encrypted_reader *reader, void *data, size_t bytes);
/* All has been read: is nothing behind it? */
MUST_CHECK enum status encrypted_reader_end(struct encrypted_reader *reader);
void encrypted_reader_free(struct encrypted_reader *reader);

#endif
