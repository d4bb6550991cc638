/* Checks that snapshots do not change what a program computes.
 *
 * It stores conditions into pages that it has written before, so on Linux nothing faults. In a
 * world each snapshot protects the pages again, and the next store to each is restarted. Each round
 * sleeps, so that snapshots happen between rounds. Exit status 1: a result was wrong. */
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

enum { PAGES = 200, PAGE_BYTES = 4096, ROUNDS = 50, PAUSE_NS = 20 * 1000 * 1000 };

static uint8_t pages[PAGES][PAGE_BYTES];

/* Each stores one condition to the first byte of a page and returns what it should have stored. */
#define FORM(name, code, expected)                                                     \
    __attribute__((noinline)) static int name(unsigned page, int32_t a, int32_t b)     \
    {                                                                                  \
        int32_t copy = a;                                                              \
        __asm__ volatile("" code : "=m"(pages[page][0]), "+&r"(copy) : "r"(b) : "cc"); \
        return expected;                                                               \
    }

FORM(test_setg, "test %1, %1; setg %0", a > 0)
FORM(cmp_branch_seta, "cmp %2, %1; je 1f; 1: seta %0", (uint32_t)a > (uint32_t)b)
FORM(cmp_branch_setl, "cmp %2, %1; je 1f; 1: setl %0", a < b)
FORM(add_seto, "add %2, %1; seto %0", (int64_t)a + b != (int32_t)((uint32_t)a + (uint32_t)b))

static int32_t draw(void)
{
    static uint64_t state = 1;
    state = state * 6364136223846793005u + 1442695040888963407u;
    return (int32_t)(state >> 32);
}

int main(void)
{
    static int (*const forms[])(unsigned, int32_t, int32_t) = {test_setg, cmp_branch_seta,
                                                               cmp_branch_setl, add_seto};
    unsigned wrong = 0;
    memset(pages, 2, sizeof pages);
    for (unsigned round = 0; round < ROUNDS; round++) {
        (void)nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
        for (unsigned page = 0; page < PAGES; page++) {
            int expected = forms[page % (sizeof forms / sizeof forms[0])](page, draw(), draw());
            wrong += pages[page][0] != expected;
        }
    }
    printf("%d stores: %u wrong\n", ROUNDS * PAGES, wrong);
    return wrong != 0;
}
