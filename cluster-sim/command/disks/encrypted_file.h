/* A passphrase-protected file, used for backups: a byte stream, compressed, then encrypted.
 *
 * Layout: struct encrypted_header, then chunks of ENCRYPTED_PIECE_BYTES plus the overhead of
 * libsodium's secretstream (XChaCha20-Poly1305). The last chunk may be shorter and is tagged as
 * final. The plaintext is one Zstandard frame. Argon2id derives the key from the passphrase; the
 * version determines its cost: a third of a second and 256 MiB for each guess.
 *
 * The reader never returns altered, reordered, truncated or appended data, and its memory is
 * bounded for any input. Functions use the descriptor's current offset; the caller closes it. */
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
    uint8_t check[16];  /* derived with the key: detects a wrong passphrase */
    uint8_t stream[24]; /* header of the secretstream */
    uint64_t checksum;  /* hash64(ENCRYPTED_MAGIC, everything before this field) */
};

static_assert(sizeof(struct encrypted_header) == 80, "layout of the file");

struct encrypted_writer;
struct encrypted_reader;

/* Call secrets_prepare first. All return 0 or an errno value. */
MUST_CHECK int encrypted_writer_open(struct encrypted_writer **out, int descriptor,
                                     const char *passphrase);
MUST_CHECK int encrypted_write(struct encrypted_writer *writer, const void *data, size_t bytes);
/* Write the final chunk, without which readers reject the file. */
MUST_CHECK int encrypted_writer_end(struct encrypted_writer *writer);
void encrypted_writer_free(struct encrypted_writer *writer);

/* FOREIGN: not this format. UNKNOWN_VERSION: from a newer release. CORRUPT, TRUNCATED: the header
 * is damaged or incomplete. IO_ERROR. No function seeks, so a pipe works. */
MUST_CHECK enum status encrypted_read_header(int descriptor, struct encrypted_header *header);
/* Derive the key for that header; reads nothing. REFUSED: wrong passphrase. NO_MEMORY. */
MUST_CHECK enum status encrypted_reader_open(struct encrypted_reader **out, int descriptor,
                                             const struct encrypted_header *header,
                                             const char *passphrase);
/* Read exactly `bytes`. CORRUPT: altered, or too little content. TRUNCATED. IO_ERROR. */
MUST_CHECK enum status encrypted_read(struct encrypted_reader *reader, void *data, size_t bytes);
/* After the last read, verify that no data remains. */
MUST_CHECK enum status encrypted_reader_end(struct encrypted_reader *reader);
void encrypted_reader_free(struct encrypted_reader *reader);

#endif
