/* The passphrase of a backup from a file (cluster-sim/command/backup/passphrase.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* NOLINTNEXTLINE(bugprone-suspicious-include): the command is in no library */
#include "cluster-sim/command/backup/passphrase.c"
/* NOLINTNEXTLINE(bugprone-suspicious-include): likewise */
#include "cluster-sim/command/backup/compat/old_backups.c"

#include <sys/mman.h>

static char passphrase[ENCRYPTED_PASSPHRASE_BYTES_MAX];

enum outcome outcome_fail(enum outcome outcome, const char *format, ...)
{
    (void)format;
    return outcome;
}

int file_write_all(int descriptor, const void *data, size_t bytes)
{
    return write(descriptor, data, bytes) == (ssize_t)bytes ? 0 : EIO;
}

/* A backup is here no more than its passphrase. */
enum status encrypted_reader_open(struct encrypted_reader **out, int descriptor,
                                  const struct encrypted_header *header, const char *tried)
{
    char sealed_with[64] = "";
    (void)out, (void)header;
    assert_true(pread(descriptor, sealed_with, sizeof sealed_with - 1, 0) > 0);
    return strcmp(sealed_with, tried) == 0 ? STATUS_OK : STATUS_REFUSED;
}

static int file_of(const char *content, size_t bytes)
{
    int file = memfd_create("text", 0);
    assert_int_equal(pwrite(file, content, bytes, 0), bytes);
    return file;
}

static enum outcome get(const char *content, size_t bytes, bool is_new)
{
    char path[32];
    int file = file_of(content, bytes);
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    enum outcome outcome = passphrase_get(path, is_new, passphrase);
    close(file);
    return outcome;
}
#define GET(content, is_new) get(content, sizeof(content) - 1, is_new)

static enum status open_backup(const char *sealed_with)
{
    int file = file_of(sealed_with, strlen(sealed_with));
    enum status status = old_backups_open(NULL, file, NULL, passphrase);
    close(file);
    return status;
}

static void test_passphrase_saved_on_windows_is_as_typed(void **state)
{
    (void)state;
    assert_int_equal(GET(MARK "two words\r\nmore", true), OUTCOME_OK);
    assert_string_equal(passphrase, "two words");
}

static void test_old_backups_opens_backups_with_and_without_the_mark(void **state)
{
    (void)state;
    assert_int_equal(GET("two words\n", false), OUTCOME_OK);
    assert_int_equal(open_backup("two words"), STATUS_OK);
    assert_int_equal(open_backup(MARK "two words"), STATUS_OK);
    assert_int_equal(open_backup(MARK "others"), STATUS_REFUSED);
}

static void test_passphrase_of_the_mark_alone_only_opens(void **state)
{
    (void)state;
    assert_int_equal(GET(MARK "\r\n", true), OUTCOME_USAGE);
    assert_int_equal(GET(MARK "\r\n", false), OUTCOME_OK);
    assert_int_equal(open_backup(MARK), STATUS_OK);
}

static void test_passphrase_in_utf16_is_refused(void **state)
{
    (void)state;
    assert_int_equal(GET("\xff\xfew\0\n\0", true), OUTCOME_USAGE);
    assert_int_equal(GET("\xff\xfe\x3f\x04\n\0", true), OUTCOME_USAGE); /* no NUL in its line */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_passphrase_saved_on_windows_is_as_typed),
        cmocka_unit_test(test_old_backups_opens_backups_with_and_without_the_mark),
        cmocka_unit_test(test_passphrase_of_the_mark_alone_only_opens),
        cmocka_unit_test(test_passphrase_in_utf16_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
