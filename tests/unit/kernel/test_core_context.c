/* A lent thread's registers come from the world's memory, so they may have any content. */
#include <stdlib.h>
#include <string.h>

#include "kernel/cores/context.h"
#include "tests/unit/support/test.h"

TEST(test_core_context_of_any_content_is_loadable_and_unprivileged)
{
    for (int byte = 0; byte < 256; byte++) {
        struct core_context context;
        memset(&context, byte, sizeof context);
        context.has_avx = true;
        const struct trap_frame frame = core_context_to_frame(&context);
        assert_int_equal(frame.cs & frame.ss & 3, 3);
        assert_int_equal(frame.rflags & ~0x240dd5ull, 0x202);
        assert_true(frame.rip < 1ull << 47);
        assert_int_equal(context.fs_base | context.gs_base, byte == 255 ? UINT64_MAX : 0);
        const uint8_t mxcsr[4] = {(uint8_t)byte, (uint8_t)byte}, header[64] = {byte & 7};
        assert_memory_equal(context.fpu + 24, mxcsr, sizeof mxcsr);
        assert_memory_equal(context.fpu + 512, header, sizeof header);
    }
}

TEST(test_core_context_keeps_each_valid_register)
{
    struct core_context before = {0}, after = {0};
    for (size_t i = 0; i < sizeof before.program; i += 8) {
        ((uint8_t *)&before.program)[i] = (uint8_t)(i + 1);
    }
    before.program.flags = 0x240fd7;
    after.program.own = before.program.own;
    const struct trap_frame frame = core_context_to_frame(&before);
    core_context_from_frame(&after, &frame);
    assert_memory_equal(&after.program, &before.program, sizeof before.program);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
