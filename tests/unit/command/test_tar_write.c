/* The command's temporary archives. */

#include <archive_entry.h>
#include <sys/stat.h>

#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/client/tar_write.h"
#include "tests/unit/support/test.h"

enum outcome system_add(const struct cluster *cluster, const char *what, int tar)
{
    (void)cluster;
    (void)what;
    (void)tar;
    return OUTCOME_FAILED;
}

TEST(test_a_member_may_have_the_inode_of_the_archive)
{
    struct tar_writer tar = tar_begin(tmpfile());
    struct stat own;
    assert_int_equal(fstat(fileno(tar.file), &own), 0);
    struct archive_entry *entry = archive_entry_new();
    archive_entry_copy_stat(entry, &own);
    archive_entry_set_pathname(entry, "member");
    tar_add_entry(&tar, entry, "");
    assert_int_equal(tar.error, 0);
    archive_entry_free(entry);
    tar_discard(&tar);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
