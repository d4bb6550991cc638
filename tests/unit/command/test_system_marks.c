/* Which pages of a world count as marks (cluster-sim/command/rootfs/boot/system_marks.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "cluster-sim/command/rootfs/boot/system_marks.h"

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

static void test_system_marks_page_of_a_file_gets_its_content(void **state)
{
    static const uint8_t content[DISK_BLOCK_BYTES] = "x";
    uint8_t page[DISK_BLOCK_BYTES];
    (void)state;
    assert_true(fill(MARK_OFFSET, page));
    assert_memory_equal(page, content, sizeof page);
}

static void test_system_marks_buffer_that_holds_only_a_mark_stays(void **state)
{
    uint8_t page[DISK_BLOCK_BYTES];
    (void)state;
    assert_false(fill(0, page));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_system_marks_page_of_a_file_gets_its_content),
        cmocka_unit_test(test_system_marks_buffer_that_holds_only_a_mark_stays),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
