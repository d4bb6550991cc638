/* Small files of the command (cluster-sim/command/base/file.h) over a loss of power: a new name is kept once
 * its folder was flushed behind the rename, and not before. */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/unit/support/test.h"

static bool name_kept;

static int watched_rename(const char *from, const char *to)
{
    name_kept = false;
    return rename(from, to);
}

static int watched_fsync(int descriptor)
{
    struct stat about;
    struct stat here;
    assert_int_equal(fstat(descriptor, &about), 0);
    assert_int_equal(stat(".", &here), 0);
    name_kept |= about.st_ino == here.st_ino;
    return fsync(descriptor);
}

#define rename watched_rename
#define fsync watched_fsync
/* NOLINTNEXTLINE(bugprone-suspicious-include): the command is in no library */
#include "cluster-sim/command/base/file.c"

TEST(test_file_that_was_written_keeps_its_name_over_a_loss_of_power)
{
    char directory[] = "/tmp/eidolon-file-XXXXXX";
    char content[8];
    char path[64];
    assert_non_null(mkdtemp(directory));
    assert_int_equal(chdir(directory), 0);
    assert_int_equal(file_write("name", "new", 3), 0);
    assert_true(name_kept);
    snprintf(path, sizeof path, "%s/name", directory);
    name_kept = false;
    assert_int_equal(file_write(path, "newer", 5), 0);
    assert_true(name_kept);
    assert_int_equal(file_read("name", content, sizeof content, NULL), 0);
    assert_string_equal(content, "newer");
    assert_int_equal(unlink("name"), 0);
    assert_int_equal(rmdir(directory), 0);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
