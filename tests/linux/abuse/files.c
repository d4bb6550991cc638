/* Abuse of files, locks, pipes and events (abuse.h). */
#include "abuse.h"

static void large_file(void)
{
    static char piece[65536] = {1};
    int file = creat("large", 0600);
    while (write(file, piece, sizeof piece) > 0)
        continue;
    REQUIRE(errno == ENOSPC);
}

static const struct abuse_case cases[] = {
    ABUSE_CASE(large_file),
};

ABUSE_MAIN(cases)
