#include "tests/unit/support/store_set_up.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

struct bench *bench;

int store_set_up(void **state)
{
    (void)state;
    bench = bench_adopted(7, PAGES, DISK);
    return 0;
}

int store_tear_down(void **state)
{
    (void)state;
    bench_destroy(bench);
    return 0;
}
