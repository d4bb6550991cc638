/* Page tables that a world made for its programs, whatever stands in them: the cache of address spaces
 * shows pages of the heap alone, never more than its tables say, and each instruction ends.
 * Input: entries for tables, then what happens. */
#include <string.h>

#include "include/abi_defects.h"
#include "include/check.h"
#include "kernel/programs.h"
#include "kernel/trap.h"
#include "tests/fuzz/support/fuzz.h"
#include "tests/unit/kernel/programs_world.h"

enum { TABLES = WORLD_HEAP + 1, TABLE_COUNT = 8, ENTRIES_MAX = 200, STEPS_MAX = 200 };

/* Most lead on to another table or to a page near them; some are anything. */
static uint64_t an_entry(struct fuzz_input *input)
{
    uint8_t kind = fuzz_byte(input);
    if (kind >= 224) {
        return fuzz_number(input);
    }
    uint32_t page = TABLES + (kind & 127) % (TABLE_COUNT + 40);
    return programs_world_entry(page, (kind & 128) != 0 ? ABI_ENTRY_WRITABLE : 0);
}

/* Few numbers, so that addresses meet entries. */
static uint64_t an_address(struct fuzz_input *input)
{
    uint8_t a = fuzz_byte(input), b = fuzz_byte(input);
    if (a == 255) {
        return fuzz_number(input);
    }
    return (uint64_t)(a & 3) << 39 | (uint64_t)(a >> 2 & 3) << 36 | (uint64_t)(b & 3) << 21 |
           (uint64_t)(b >> 2) << 12;
}

static void write_entry(struct fuzz_input *input)
{
    uint64_t *table = programs_world_page(TABLES + fuzz_byte(input) % TABLE_COUNT);
    uint8_t number = fuzz_byte(input);
    table[number % 4 + (number >> 2 & 1) * 64] = an_entry(input);
}

static void call(struct fuzz_input *input)
{
    static const uint64_t numbers[] = {ABI_CALL_FOREIGN, ABI_CALL_TICK,   ABI_CALL_FAULT,
                                       ABI_CALL_SPACE,   ABI_CALL_FORGET, ABI_CALL_LEAVE,
                                       ABI_CALL_ISOLATE, ABI_CALL_WATCH};
    const uint64_t arguments[4] = {an_address(input), an_address(input), an_address(input), 0};
    uint64_t result;
    CHECK(programs_call(NULL, &world_registers, numbers[fuzz_byte(input) % 8], arguments, &result));
}

static void change_cache(struct fuzz_input *input, unsigned how)
{
    if (how < 8) {
        programs_world_replaced();
    } else if (how < 18) {
        programs_world_evict(TABLES + fuzz_byte(input) % (TABLE_COUNT + 40));
    } else if (how < 28) {
        programs_world_arrive();
    } else {
        world_probe = how % 2;
        world_lost_page = TABLES + fuzz_byte(input);
    }
}

static void step(struct fuzz_input *input)
{
    uint8_t what = fuzz_byte(input);
    const struct user_exit exit = {.vector = what >> 3, .address = 0};
    switch (what % 8) {
    case 0:
        write_entry(input);
        break;
    case 1:
        programs_world_freeze();
        break;
    case 2:
        change_cache(input, what >> 3);
        break;
    case 3:
        call(input);
        break;
    case 4:
        world_registers.space =
            ABI_WORLD_BASE + (TABLES + fuzz_byte(input) % TABLE_COUNT) * ABI_PAGE_BYTES;
        break;
    case 5:
        if (exit.vector != TRAP_VECTOR_PAGE_FAULT) {
            (void)programs_handle(NULL, &world_registers, &exit);
        }
        break;
    default:
        (void)programs_world_touch(an_address(input), (enum programs_access)(what >> 3) % 3);
        break;
    }
    /* The handler has taken what it was told, and the program goes on. */
    ((struct abi_fault *)programs_world_page(WORLD_HEAP))->open = 0;
    world_registers.rip = 0x400000;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct fuzz_input input = {data, bytes};
    programs_world_begin();
    for (unsigned i = fuzz_byte(&input); i > 0; i--) {
        write_entry(&input);
    }
    world_registers.space = ABI_WORLD_BASE + TABLES * ABI_PAGE_BYTES;
    for (unsigned i = 0; i < STEPS_MAX && input.left > 0 && world_stopped[0] == 0; i++) {
        step(&input);
    }
    programs_world_check();
    return 0;
}
