/* Another core reads the world's clocks while core 0 adjusts them. */
#include <stdlib.h>
#include <string.h>

#include "replicate/world/clock/shared_clock.h"
#include "tests/unit/support/test.h"

static struct world_clock shared = {.at_ns = 100, .world_ns = 1000, .wall_ns = 5000};
static _Atomic unsigned sequence;
static void (*meanwhile)(void); /* runs once, inside the next reading of the machine's clock */

static uint64_t read_counter(void *context)
{
    (void)context;
    void (*other_core)(void) = meanwhile;
    meanwhile = NULL;
    if (other_core != NULL) {
        other_core();
    }
    return 107;
}

static const struct machine fake = {.now_ns = read_counter};

static uint64_t reading(bool wall)
{
    uint64_t ns;
    return shared_clock_read(&sequence, &shared, &fake, wall, &ns) ? ns : 0;
}

static void adjust(void)
{
    (void)world_clock_steer(&shared, 0, shared_clock_begin_change(&sequence, &fake));
    shared_clock_end_change(&sequence);
}

static void assert_unreadable(void)
{
    assert_int_equal(reading(true), 0);
}

TEST(test_shared_clock_reading_during_a_change_is_repeated)
{
    meanwhile = assert_unreadable;
    adjust();
    assert_int_equal(reading(true), 5007);
}

TEST(test_shared_clock_reading_around_a_change_is_repeated)
{
    meanwhile = adjust;
    assert_unreadable();
    assert_int_equal(reading(false), 1007);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
