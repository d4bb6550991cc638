/* kernel/user/ymm.inc on this machine's processor. The emulator does not track whether AVX is in
 * use. */

#include "kernel/user/fpu_image.h"
#include "kernel/user/user.h"
#include "tests/unit/support/test.h"

enum { XSTATE_AVX = 4, XSAVE_BYTES = 1024, HALVES_BYTES = 16 * 16 };

/* Loads `from`, runs xsave into `image`, and saves to `to`. */
void ymm_round_trip(const struct user_registers *from, struct user_registers *to, uint8_t *image);

/* True: the processor has counted the upper halves as in use. */
static bool assert_restored(const struct user_registers *registers)
{
    _Alignas(64) uint8_t image[XSAVE_BYTES] = {0};
    struct user_registers saved = {0};
    if (!__builtin_cpu_supports("avx")) {
        skip();
    }
    ymm_round_trip(registers, &saved, image);
    assert_memory_equal(&saved, registers, sizeof saved);
    return (image[XSAVE_HEADER] & XSTATE_AVX) != 0;
}

TEST(test_ymm_halves_of_zeros_are_not_in_use)
{
    assert_false(assert_restored(&(struct user_registers){0}));
}

TEST(test_ymm_any_single_byte_is_restored)
{
    for (size_t at = 0; at < HALVES_BYTES; at++) {
        struct user_registers registers = {0};
        if (at < sizeof registers.ymm_high) {
            registers.ymm_high[at / 16][at % 16] = 1;
        } else {
            registers.fpu[sizeof registers.fpu - HALVES_BYTES + at] = 1;
        }
        assert_true(assert_restored(&registers));
    }
}

int main(void)
{
    return tests_run(NULL, NULL);
}
