/* Which pages of a world count as marks (cluster-sim/command/rootfs/boot/system_marks.h). */
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cluster-sim/command/rootfs/boot/system_marks.h"
#include "tests/unit/support/test.h"

enum { MARK_OFFSET = 513 };

/* A page with one mark at `offset`, which stands for the archive's only byte. */
static bool fill(size_t offset, uint8_t page[DISK_BLOCK_BYTES])
{
    const struct system_marks marks = {.key = "a random key", .tar = memfd_create("tar", 0)};
    const uint64_t at_and_bytes[] = {0, 1};
    int error = 0;
    assert_int_equal(write(marks.tar, "x", 1), 1);
    memset(page, 0, DISK_BLOCK_BYTES);
    memcpy(page + offset, marks.key, sizeof marks.key);
    memcpy(page + offset + sizeof marks.key, at_and_bytes, sizeof at_and_bytes);
    const bool is_mark = system_marks_fill(&marks, page, &error);
    assert_int_equal(error, 0);
    close(marks.tar);
    return is_mark;
}

TEST(test_system_marks_page_of_a_file_gets_its_content)
{
    static const uint8_t content[DISK_BLOCK_BYTES] = "x";
    uint8_t page[DISK_BLOCK_BYTES];
    assert_true(fill(MARK_OFFSET, page));
    assert_memory_equal(page, content, sizeof page);
}

TEST(test_system_marks_buffer_that_holds_only_a_mark_stays)
{
    uint8_t page[DISK_BLOCK_BYTES];
    assert_false(fill(0, page));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
