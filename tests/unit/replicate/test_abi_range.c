/* A kernel of a later release, whose newest ABI is 4, and the worlds that earlier ones left. */

#include "include/abi/abi.h"
#include "tests/unit/support/test.h"
#undef ABI_VERSION
#define ABI_VERSION 4u
#include "replicate/world/image/world_record.c" // NOLINT(bugprone-suspicious-include): as it would be then

static enum status check_world_of(uint32_t abi_version)
{
    const struct world_record record = {
        .version = WORLD_RECORD_VERSION,
        .abi_version = abi_version,
        .world_number = WORLD_NUMBER,
        .life = WORLD_LIFE_RUNNING,
        .memory_bytes = 16 << 20,
    };
    return world_record_check(&record, 16 << 20);
}

TEST(test_worlds_of_every_released_abi_run_on_a_later_kernel)
{
    assert_int_equal(check_world_of(1), STATUS_OK);
    assert_int_equal(check_world_of(2), STATUS_OK);
    assert_int_equal(check_world_of(3), STATUS_OK);
    assert_int_equal(check_world_of(4), STATUS_OK);
}

TEST(test_a_world_of_a_later_abi_is_refused_by_its_version)
{
    assert_int_equal(check_world_of(5), STATUS_UNKNOWN_VERSION);
    assert_int_equal(check_world_of(0), STATUS_UNKNOWN_VERSION);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
