/* objects/ssh/ssh_memory.h: what is given back can be taken again, in one piece with its
 * neighbours. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "include/abi.h"
#include "objects/ssh/ssh_memory.h"

enum { PAGES = 10 };

static _Alignas(ABI_PAGE_BYTES) uint8_t pool[PAGES * ABI_PAGE_BYTES];

static void *take_pages(size_t pages)
{
    return ssh_memory_take(pages * ABI_PAGE_BYTES);
}

static void test_memory_is_taken_and_given_back_in_any_order(void **state)
{
    (void)state;
    void *parts[] = {take_pages(2), take_pages(3), ssh_memory_take(1), take_pages(4)};
    assert_ptr_equal(parts[0], pool);
    assert_ptr_equal(parts[3], pool + 6 * ABI_PAGE_BYTES);
    assert_null(ssh_memory_take(1));
    ssh_memory_give(parts[2]);
    ssh_memory_give(parts[0]);
    assert_null(take_pages(3));
    ssh_memory_give(parts[1]);
    assert_null(take_pages(7));
    void *whole = take_pages(6);
    assert_ptr_equal(whole, pool);
    ssh_memory_give(whole);
    ssh_memory_give(parts[3]);
    assert_ptr_equal(take_pages(PAGES), pool);
    assert_null(ssh_memory_take(1));
}

static int set_up(void **state)
{
    (void)state;
    ssh_memory_init(pool, sizeof pool);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_memory_is_taken_and_given_back_in_any_order),
    };
    return cmocka_run_group_tests_name("ssh_memory", tests, set_up, NULL);
}
