#include "cluster-sim/command/disks/encrypted_file.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sodium.h>
#include <zstd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/disk.h"
#include "include/disk/hash64.h"

enum {
    COMPRESSION = 3, /* Zstandard's usual one: as fast as a disk */
    KEY_BYTES = crypto_secretstream_xchacha20poly1305_KEYBYTES,
    ADDED_BYTES = crypto_secretstream_xchacha20poly1305_ABYTES,
    WINDOW_LOG_MAX = 23, /* the memory that a file may ask for while it is read: 8 MiB */
    DERIVE_PASSES = 3,
};
#define DERIVE_MEMORY_BYTES ((size_t)256 << 20)
#define PIECE_FINAL crypto_secretstream_xchacha20poly1305_TAG_FINAL
#define PIECE_INNER crypto_secretstream_xchacha20poly1305_TAG_MESSAGE

static_assert(sizeof((struct encrypted_header *)0)->stream ==
                  crypto_secretstream_xchacha20poly1305_HEADERBYTES,
              "header of the stream");
static_assert(sizeof((struct encrypted_header *)0)->salt == crypto_pwhash_argon2id_SALTBYTES,
              "salt");

static uint64_t checksum_of(const struct encrypted_header *header)
{
    return hash64(ENCRYPTED_MAGIC, header, offsetof(struct encrypted_header, checksum));
}

/* Derive the stream's key and the check value for the passphrase. NO_MEMORY. */
static enum status derive(const char *passphrase, const struct encrypted_header *header,
                          uint8_t key[KEY_BYTES], uint8_t check[16])
{
    uint8_t both[KEY_BYTES + 16];
    if (crypto_pwhash_argon2id(both, sizeof both, passphrase, strlen(passphrase), header->salt,
                               DERIVE_PASSES, DERIVE_MEMORY_BYTES,
                               crypto_pwhash_argon2id_ALG_ARGON2ID13) != 0) {
        return STATUS_NO_MEMORY;
    }
    memcpy(key, both, KEY_BYTES);
    memcpy(check, both + KEY_BYTES, 16);
    sodium_memzero(both, sizeof both);
    return STATUS_OK;
}

/* --- Writing --- */

struct encrypted_writer {
    int descriptor;
    struct encrypted_header header;
    crypto_secretstream_xchacha20poly1305_state stream;
    ZSTD_CCtx *compressor;
    bool begun;         /* the first piece is written, which vouches for the header */
    size_t piece_bytes; /* that wait */
    uint8_t piece[ENCRYPTED_PIECE_BYTES];
    uint8_t sealed[ENCRYPTED_PIECE_BYTES + ADDED_BYTES];
};

int encrypted_writer_open(struct encrypted_writer **out, int descriptor, const char *passphrase)
{
    struct encrypted_writer *writer = calloc(1, sizeof *writer);
    uint8_t key[KEY_BYTES];
    if (writer == NULL) {
        return ENOMEM;
    }
    struct encrypted_header *header = &writer->header;
    *header = (struct encrypted_header){
        .magic = ENCRYPTED_MAGIC, .version = ENCRYPTED_VERSION, .bytes = sizeof *header};
    writer->descriptor = descriptor;
    writer->compressor = ZSTD_createCCtx();
    int error = writer->compressor == NULL ? ENOMEM : 0;
    if (error == 0) {
        ZSTD_CCtx_setParameter(writer->compressor, ZSTD_c_compressionLevel, COMPRESSION);
        error = secrets_draw_bytes(header->salt, sizeof header->salt);
    }
    if (error == 0 && derive(passphrase, header, key, header->check) != STATUS_OK) {
        error = ENOMEM;
    }
    if (error == 0) {
        error = secrets_draw_bytes(header->stream, sizeof header->stream);
    }
    if (error == 0) {
        /* Both directions start in the same state; init_push would generate its own header. */
        crypto_secretstream_xchacha20poly1305_init_pull(&writer->stream, header->stream, key);
        header->checksum = checksum_of(header);
        error = file_write_all(descriptor, header, sizeof *header);
    }
    sodium_memzero(key, sizeof key);
    if (error != 0) {
        encrypted_writer_free(writer);
        return error;
    }
    *out = writer;
    return 0;
}

static int write_piece(struct encrypted_writer *writer, uint8_t tag)
{
    unsigned long long bytes = 0;
    const void *vouched = writer->begun ? NULL : &writer->header;
    crypto_secretstream_xchacha20poly1305_push(&writer->stream, writer->sealed, &bytes,
                                               writer->piece, writer->piece_bytes, vouched,
                                               vouched == NULL ? 0 : sizeof writer->header, tag);
    writer->begun = true;
    writer->piece_bytes = 0;
    return file_write_all(writer->descriptor, writer->sealed, (size_t)bytes);
}

/* Compress, and write each piece that is full and not the last. */
static int compress(struct encrypted_writer *writer, const void *data, size_t bytes,
                    ZSTD_EndDirective directive)
{
    ZSTD_inBuffer in = {.src = data, .size = bytes};
    size_t left = 1;
    while (in.pos < in.size || (directive == ZSTD_e_end && left != 0)) {
        if (writer->piece_bytes == ENCRYPTED_PIECE_BYTES) {
            int error = write_piece(writer, PIECE_INNER);
            if (error != 0) {
                return error;
            }
        }
        ZSTD_outBuffer result = {.dst = writer->piece + writer->piece_bytes,
                                 .size = ENCRYPTED_PIECE_BYTES - writer->piece_bytes};
        left = ZSTD_compressStream2(writer->compressor, &result, &in, directive);
        if (ZSTD_isError(left)) {
            return ENOMEM; /* nothing else can fail */
        }
        writer->piece_bytes += result.pos;
    }
    return 0;
}

int encrypted_write(struct encrypted_writer *writer, const void *data, size_t bytes)
{
    return compress(writer, data, bytes, ZSTD_e_continue);
}

int encrypted_writer_end(struct encrypted_writer *writer)
{
    int error = compress(writer, NULL, 0, ZSTD_e_end);
    return error == 0 ? write_piece(writer, PIECE_FINAL) : error;
}

void encrypted_writer_free(struct encrypted_writer *writer)
{
    if (writer != NULL) {
        ZSTD_freeCCtx(writer->compressor);
        sodium_memzero(writer, sizeof *writer);
        free(writer);
    }
}

/* --- Reading --- */

struct encrypted_reader {
    int descriptor;
    struct encrypted_header header;
    crypto_secretstream_xchacha20poly1305_state stream;
    ZSTD_DCtx *decompressor;
    bool begun, last;     /* a piece was read; it was the last */
    bool frame_over;      /* all that was compressed has been read */
    ZSTD_inBuffer opened; /* what of `piece` was not decompressed yet */
    uint8_t piece[ENCRYPTED_PIECE_BYTES];
    uint8_t sealed[ENCRYPTED_PIECE_BYTES + ADDED_BYTES];
};

/* As many bytes as there are, at most `bytes`. */
static enum status read_some(int descriptor, void *data, size_t bytes, size_t *got)
{
    *got = 0;
    while (*got < bytes) {
        ssize_t more = read(descriptor, (uint8_t *)data + *got, bytes - *got);
        if (more == 0) {
            return STATUS_OK;
        }
        if (more < 0 && errno != EINTR) {
            return STATUS_IO_ERROR;
        }
        *got += more > 0 ? (size_t)more : 0;
    }
    return STATUS_OK;
}

enum status encrypted_read_header(int descriptor, struct encrypted_header *header)
{
    size_t got = 0;
    enum status status = read_some(descriptor, header, sizeof *header, &got);
    if (status != STATUS_OK) {
        return status;
    }
    if (got < sizeof header->magic || header->magic != ENCRYPTED_MAGIC) {
        return STATUS_FOREIGN;
    }
    if (got < sizeof *header) {
        return STATUS_TRUNCATED;
    }
    if (header->version > ENCRYPTED_VERSION) {
        return STATUS_UNKNOWN_VERSION;
    }
    bool whole = header->version == ENCRYPTED_VERSION && header->bytes == sizeof *header &&
                 header->checksum == checksum_of(header);
    return whole ? STATUS_OK : STATUS_CORRUPT;
}

enum status encrypted_reader_open(struct encrypted_reader **out, int descriptor,
                                  const struct encrypted_header *header, const char *passphrase)
{
    struct encrypted_reader *reader = calloc(1, sizeof *reader);
    uint8_t key[KEY_BYTES] = {0}, check[16] = {0};
    if (reader == NULL) {
        return STATUS_NO_MEMORY;
    }
    reader->descriptor = descriptor;
    reader->header = *header;
    reader->decompressor = ZSTD_createDCtx();
    enum status status = reader->decompressor == NULL ? STATUS_NO_MEMORY : STATUS_OK;
    if (status == STATUS_OK) {
        ZSTD_DCtx_setParameter(reader->decompressor, ZSTD_d_windowLogMax, WINDOW_LOG_MAX);
        status = derive(passphrase, &reader->header, key, check);
    }
    if (status == STATUS_OK && sodium_memcmp(check, reader->header.check, sizeof check) != 0) {
        status = STATUS_REFUSED;
    }
    if (status == STATUS_OK) {
        crypto_secretstream_xchacha20poly1305_init_pull(&reader->stream, reader->header.stream,
                                                        key);
        *out = reader;
    } else {
        encrypted_reader_free(reader);
    }
    sodium_memzero(key, sizeof key);
    return status;
}

/* CORRUPT, TRUNCATED, IO_ERROR. */
static enum status read_piece(struct encrypted_reader *reader)
{
    size_t got = 0;
    unsigned long long opened = 0;
    uint8_t tag = 0;
    if (reader->last) {
        return STATUS_CORRUPT; /* it holds less than it says */
    }
    enum status status = read_some(reader->descriptor, reader->sealed, sizeof reader->sealed, &got);
    if (status != STATUS_OK) {
        return status;
    }
    if (got < ADDED_BYTES) {
        return STATUS_TRUNCATED;
    }
    const void *vouched = reader->begun ? NULL : &reader->header;
    if (crypto_secretstream_xchacha20poly1305_pull(
            &reader->stream, reader->piece, &opened, &tag, reader->sealed, got, vouched,
            vouched == NULL ? 0 : sizeof reader->header) != 0) {
        /* A piece that is cut does not open. */
        return got < sizeof reader->sealed ? STATUS_TRUNCATED : STATUS_CORRUPT;
    }
    reader->begun = true;
    reader->last = tag == PIECE_FINAL;
    reader->opened = (ZSTD_inBuffer){.src = reader->piece, .size = (size_t)opened};
    return STATUS_OK;
}

enum status encrypted_read(struct encrypted_reader *reader, void *data, size_t bytes)
{
    ZSTD_outBuffer result = {.dst = data, .size = bytes};
    while (result.pos < result.size) {
        if (reader->frame_over) {
            return STATUS_CORRUPT;
        }
        size_t before = result.pos;
        size_t left = ZSTD_decompressStream(reader->decompressor, &result, &reader->opened);
        if (ZSTD_isError(left)) {
            return STATUS_CORRUPT;
        }
        reader->frame_over = left == 0;
        if (result.pos == before && !reader->frame_over &&
            reader->opened.pos == reader->opened.size) {
            enum status status = read_piece(reader);
            if (status != STATUS_OK) {
                return status;
            }
        }
    }
    return STATUS_OK;
}

enum status encrypted_reader_end(struct encrypted_reader *reader)
{
    uint8_t more;
    size_t got = 0;
    enum status status = encrypted_read(reader, &more, 1);
    if (status != STATUS_OK && !reader->frame_over) {
        return status;
    }
    if (status == STATUS_OK || !reader->last || reader->opened.pos != reader->opened.size) {
        return STATUS_CORRUPT;
    }
    status = read_some(reader->descriptor, &more, 1, &got);
    return status == STATUS_OK && got != 0 ? STATUS_CORRUPT : status;
}

void encrypted_reader_free(struct encrypted_reader *reader)
{
    if (reader != NULL) {
        ZSTD_freeDCtx(reader->decompressor);
        sodium_memzero(reader, sizeof *reader);
        free(reader);
    }
}
