/* A file that only a passphrase opens (disks/encrypted_file.h): whatever is done to it, nobody
 * reads from it what was not written. */
#include <stdbool.h>

#include <sodium.h>

#include "tests/unit/support/test.h"

/* The real one costs a third of a second and 256 MiB for each look into a file. */
static int derive_quickly(unsigned char *out, unsigned long long bytes, const char *passphrase,
                          unsigned long long passphrase_bytes, const unsigned char *salt,
                          unsigned long long passes, size_t memory, int algorithm)
{
    (void)passes, (void)memory, (void)algorithm;
    return crypto_generichash(out, (size_t)bytes, (const unsigned char *)passphrase,
                              passphrase_bytes, salt, crypto_pwhash_argon2id_SALTBYTES);
}
#define crypto_pwhash_argon2id derive_quickly

/* NOLINTNEXTLINE(bugprone-suspicious-include): the command is in no library */
#include "cluster-sim/command/disks/encrypted_file.c"

#include <sys/mman.h>

#include "tests/unit/support/crypto_set_up.h"

enum { LONG_BYTES = 3 * ENCRYPTED_PIECE_BYTES };

static uint8_t content[LONG_BYTES], found[LONG_BYTES];

int secrets_draw_bytes(void *buffer, size_t bytes)
{
    static uint8_t last;
    memset(buffer, ++last, bytes);
    return 0;
}

int file_write_all(int descriptor, const void *data, size_t bytes)
{
    return write(descriptor, data, bytes) == (ssize_t)bytes ? 0 : EIO;
}

/* A file with the first `bytes` bytes of `content`. */
static int make_file(size_t bytes)
{
    struct encrypted_writer *writer = NULL;
    int file = memfd_create("sealed", 0);
    assert_true(file >= 0);
    if (encrypted_writer_open(&writer, file, "right") != 0 || writer == NULL) {
        abort();
    }
    assert_int_equal(encrypted_write(writer, content, bytes / 2), 0);
    assert_int_equal(encrypted_write(writer, content + bytes / 2, bytes - bytes / 2), 0);
    assert_int_equal(encrypted_writer_end(writer), 0);
    encrypted_writer_free(writer);
    return file;
}

/* What the first failure is; OK: the whole content was read, and it is that one. */
static enum status read_file(int file, const char *passphrase, size_t bytes)
{
    struct encrypted_reader *reader = NULL;
    assert_int_equal(lseek(file, 0, SEEK_SET), 0);
    struct encrypted_header header;
    enum status status = encrypted_read_header(file, &header);
    status =
        status == STATUS_OK ? encrypted_reader_open(&reader, file, &header, passphrase) : status;
    if (status != STATUS_OK) {
        return status;
    }
    status = encrypted_read(reader, found, bytes);
    if (status == STATUS_OK) {
        assert_memory_equal(found, content, bytes);
        status = encrypted_reader_end(reader);
    }
    encrypted_reader_free(reader);
    return status;
}

TEST(test_sealed_file_gives_back_what_was_written)
{
    static const size_t lengths[] = {0, 1, 1000, ENCRYPTED_PIECE_BYTES, LONG_BYTES};
    for (unsigned at = 0; at < sizeof lengths / sizeof lengths[0]; at++) {
        int file = make_file(lengths[at]);
        assert_int_equal(read_file(file, "right", lengths[at]), STATUS_OK);
        close(file);
    }
}

TEST(test_sealed_file_with_other_passphrase_is_refused)
{
    int file = make_file(1000);
    assert_int_equal(read_file(file, "wrong", 1000), STATUS_REFUSED);
    assert_int_equal(read_file(file, "right", 1000), STATUS_OK);
    close(file);
}

TEST(test_sealed_file_that_holds_less_or_more_is_corrupt)
{
    int file = make_file(1000);
    assert_int_equal(read_file(file, "right", 1001), STATUS_CORRUPT);
    assert_int_equal(read_file(file, "right", 999), STATUS_CORRUPT);
    close(file);
}

TEST(test_sealed_file_with_any_byte_altered_does_not_open)
{
    int file = make_file(200);
    off_t bytes = lseek(file, 0, SEEK_END);
    for (off_t at = 0; at < bytes; at++) {
        uint8_t byte, altered;
        assert_int_equal(pread(file, &byte, 1, at), 1);
        altered = byte ^ 0x10;
        assert_int_equal(pwrite(file, &altered, 1, at), 1);
        assert_int_not_equal(read_file(file, "right", 200), STATUS_OK);
        assert_int_equal(pwrite(file, &byte, 1, at), 1);
    }
    assert_int_equal(read_file(file, "right", 200), STATUS_OK);
    close(file);
}

TEST(test_sealed_file_cut_anywhere_does_not_open)
{
    int file = make_file(200);
    for (off_t bytes = lseek(file, 0, SEEK_END) - 1; bytes >= 0; bytes--) {
        assert_int_equal(ftruncate(file, bytes), 0);
        enum status status = read_file(file, "right", 200);
        assert_int_equal(status, bytes < 8 ? STATUS_FOREIGN : STATUS_TRUNCATED);
    }
    close(file);
}

TEST(test_sealed_file_with_pieces_missing_or_swapped_is_corrupt)
{
    enum { SEALED = ENCRYPTED_PIECE_BYTES + ADDED_BYTES };
    static uint8_t first[SEALED], second[SEALED];
    int file = make_file(LONG_BYTES);
    off_t place = sizeof(struct encrypted_header);
    assert_int_equal(pread(file, first, SEALED, place), SEALED);
    assert_int_equal(pread(file, second, SEALED, place + SEALED), SEALED);
    assert_int_equal(pwrite(file, second, SEALED, place), SEALED);
    assert_int_equal(read_file(file, "right", LONG_BYTES), STATUS_CORRUPT);
    assert_int_equal(pwrite(file, first, SEALED, place), SEALED);
    assert_int_equal(pwrite(file, first, SEALED, place + SEALED), SEALED);
    assert_int_equal(read_file(file, "right", LONG_BYTES), STATUS_CORRUPT);
    assert_int_equal(pwrite(file, second, SEALED, place + SEALED), SEALED);
    assert_int_equal(ftruncate(file, place + 2 * SEALED), 0); /* at the end of a piece */
    assert_int_equal(read_file(file, "right", LONG_BYTES), STATUS_TRUNCATED);
    close(file);
}

static int set_up(void **state)
{
    uint64_t number = 1; /* content that does not become shorter */
    for (size_t at = 0; at < sizeof content; at++) {
        number = number * 6364136223846793005u + 1442695040888963407u;
        content[at] = (uint8_t)(number >> 56);
    }
    return test_crypto_set_up(state);
}

int main(void)
{
    return tests_run(set_up, NULL);
}
