/* A world that makes valid and invalid kernel calls and checks each result against
 * include/abi/abi.h.
 *
 * It stops itself with the reason "all results are right", or with the first call whose result is
 * not. The same image runs under world_run and on a node. */
#include "objects/core/abi_calls.h"
#include "replicate/limits.h"

#define PAGE ABI_PAGE_BYTES
#define PROGRAM_ADDRESS 0x400000ull

#define EXPECT(result, number, a, b, c)                                              \
    expect(abi_call((enum abi_call)ABI_CALL_##number, a, b, c) == (int64_t)(result), \
           "not " #result ": " #number "(" #a ", " #b ", " #c ")")

_Noreturn void world_start(void);

static const uint64_t constant[32] = {1};
static uint64_t data[32];

static _Noreturn void stop(const char *reason)
{
    uint64_t bytes = 0;
    while (((const volatile char *)reason)[bytes] != 0) { /* there is no strlen to call */
        bytes++;
    }
    while (abi_call(ABI_CALL_EXIT, 0, (uint64_t)reason, bytes) != 0) {
    }
    __builtin_trap();
}

static void expect(int is_right, const char *reason)
{
    if (!is_right) {
        stop(reason);
    }
}

/* Makes four tables and a writable page at PROGRAM_ADDRESS out of the five pages at `root`. */
static void enter_space(uint64_t root)
{
    for (uint64_t table = root, shift = 39; shift >= 12; table += PAGE, shift -= 9) {
        ((uint64_t *)table)[PROGRAM_ADDRESS >> shift & 511] =
            (table + PAGE - ABI_WORLD_BASE) | ABI_ENTRY_PRESENT | ABI_ENTRY_WRITABLE;
    }
    EXPECT(0, SPACE, root, 0, 0);
    *(volatile uint64_t *)PROGRAM_ADDRESS = 1;
}

static void check_spaces(uint64_t heap, uint64_t end)
{
    EXPECT(-ABI_EINVAL, FORGET, PROGRAM_ADDRESS, PAGE, 0); /* there is no space yet */
    EXPECT(-ABI_EINVAL, SPACE, heap + 8, 0, 0);
    EXPECT(-ABI_EINVAL, SPACE, heap - PAGE, 0, 0);
    EXPECT(-ABI_EINVAL, SPACE, end, 0, 0);
    enter_space(heap);
    EXPECT(-ABI_EINVAL, FORGET, PROGRAM_ADDRESS + 8, PAGE, 0);
    EXPECT(-ABI_EINVAL, FORGET, PROGRAM_ADDRESS, 8, 0);
    EXPECT(-ABI_EINVAL, FORGET, PAGE, ABI_PROGRAMS_END, 0);
    EXPECT(0, FORGET, 0, ABI_PROGRAMS_END, 0); /* the world's own memory stays */
    expect(*(volatile uint64_t *)PROGRAM_ADDRESS == 1, "the program's page is lost");
}

static void check_buffers(uint64_t heap, uint64_t end)
{
    const uint64_t own = (uint64_t)data;
    EXPECT(-ABI_EFAULT, ENTROPY, PROGRAM_ADDRESS, 16, 0); /* though it is mapped and writable */
    EXPECT(-ABI_EFAULT, ENTROPY, (uint64_t)constant, 16, 0);
    EXPECT(-ABI_EFAULT, ENTROPY, ABI_RECEIVE_ADDRESS, 16, 0);
    EXPECT(-ABI_EFAULT, ENTROPY, heap - 8, 16, 0);
    EXPECT(-ABI_EFAULT, ENTROPY, end - 8, 16, 0);
    EXPECT(-ABI_EINVAL, ENTROPY, own, 257, 0);
    EXPECT(0, ENTROPY, own, 256, 0);
    expect((data[0] | data[1]) != 0 && (data[30] | data[31]) != 0, "ENTROPY gave zeros");
    EXPECT(-ABI_EFAULT, STATUS, PROGRAM_ADDRESS, sizeof(struct abi_status), 0);
    EXPECT(-ABI_EINVAL, STATUS, own, sizeof(struct abi_status) - 1, 0);
    EXPECT(0, STATUS, own, sizeof(struct abi_status), 0);
    EXPECT(-ABI_EFAULT, MOMENT, PROGRAM_ADDRESS, sizeof(struct abi_moment), 0);
    EXPECT(-ABI_EINVAL, MOMENT, own, sizeof(struct abi_moment) + 1, 0);
    EXPECT(-ABI_ENOENT, MOMENT, own, sizeof(struct abi_moment), 1000);
}

static void check_heap_calls(uint64_t heap, uint64_t end)
{
    const uint64_t last = end - ABI_CODE_BYTES;
    EXPECT(-ABI_EINVAL, DISCARD, last, 0, 0);
    EXPECT(-ABI_EINVAL, DISCARD, last, 8, 0);
    EXPECT(-ABI_EINVAL, DISCARD, PROGRAM_ADDRESS, PAGE, 0);
    EXPECT(-ABI_EINVAL, DISCARD, heap - PAGE, 2 * PAGE, 0);
    EXPECT(DISCARD_STEP_PAGES * PAGE, DISCARD, last, ABI_CODE_BYTES, 0);
    EXPECT(-ABI_EINVAL, CODE, 0, last, 0);
    EXPECT(-ABI_EINVAL, CODE, 0, last, ABI_CODE_PIECE_BYTES + 1);
    EXPECT(-ABI_EFAULT, CODE, 0, (uint64_t)data, 8);
    EXPECT(-ABI_EFAULT, CODE, 0, PROGRAM_ADDRESS, 8);
    EXPECT(0, CODE, UINT32_MAX, last, 8);
    EXPECT(-ABI_EINVAL, RENEW, last - 8, 0, 0);
    EXPECT(-ABI_EINVAL, RENEW, last + PAGE, 0, 0);
    EXPECT(-ABI_EINVAL, RENEW, heap, 0, 0); /* this small world's heap begins in the code's range */
}

static void check_handlers(void)
{
    const uint64_t handler = (uint64_t)world_start, words = (uint64_t)data;
    EXPECT(-ABI_EINVAL, FOREIGN, ABI_PROGRAMS_END, 0, PAGE);
    EXPECT(-ABI_EINVAL, FOREIGN, handler, PAGE, 0);
    EXPECT(-ABI_EINVAL, TICK, handler, ABI_TICK_NS_MIN - 1, words);
    EXPECT(-ABI_EINVAL, TICK, handler, ABI_TICK_NS_MAX + 1, words);
    EXPECT(-ABI_EINVAL, TICK, handler, ABI_TICK_NS_MAX, words + 4);
    EXPECT(0, TICK, handler, ABI_TICK_NS_MAX, words);
    EXPECT(-ABI_EINVAL, FAULT, handler, words + 4, 0);
    EXPECT(-ABI_EINVAL, FAULT, ABI_PROGRAMS_END, words, 0);
}

__attribute__((force_align_arg_pointer)) _Noreturn void world_start(void)
{
    const uint64_t heap = abi_info()->heap_base, end = heap + abi_info()->heap_bytes;
    check_spaces(heap, end);
    check_buffers(heap, end);
    check_heap_calls(heap, end);
    check_handlers();
    EXPECT(-ABI_EINVAL, MOVE, 0, 0, 0);
    expect(abi_call((enum abi_call)10, 0, 0, 0) == -ABI_ENOSYS, "call 10 exists");
    stop("all results are right");
}
