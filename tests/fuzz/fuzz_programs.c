/* Page tables that a world made for its programs, whatever stands in them: the cache of address spaces
 * shows pages of the heap alone, never more than its tables say, and each instruction ends.
 * Threads are lent by any slots: other cores run only with isolation, and only on closed tables.
 * Input: entries for tables, then what happens. */
#include <string.h>

#include "include/abi/defects.h"
#include "include/check.h"
#include "kernel/memory/space_private.h"
#include "kernel/memory/world_memory.h"
#include "kernel/trap.h"
#include "kernel/user/programs.h"
#include "tests/fuzz/support/fuzz.h"
#include "tests/unit/kernel/programs_cores.h"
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

/* --- Other cores --- */

/* Slots share pages with the tables and with programs' data. */
static uint64_t a_slot(struct fuzz_input *input)
{
    const uint8_t kind = fuzz_byte(input);
    const uint64_t first = ABI_WORLD_BASE + (WORLD_HEAP - 1) * ABI_PAGE_BYTES;
    return kind == 255 ? fuzz_number(input) : first + kind % 64 * (ABI_SLOT_BYTES / 2ull);
}

static bool is_in_heap(uint64_t address, uint64_t alignment)
{
    const uint64_t page = (address - ABI_WORLD_BASE) / ABI_PAGE_BYTES;
    return page >= WORLD_HEAP && page < WORLD_PAGES && address % alignment == 0;
}

static struct abi_slot *slot_at(uint64_t address)
{
    uint8_t *page = programs_world_page((uint32_t)((address - ABI_WORLD_BASE) / ABI_PAGE_BYTES));
    return (void *)(page + address % ABI_PAGE_BYTES);
}

/* Also while it is lent. */
static void write_slot(struct fuzz_input *input)
{
    const uint64_t address = a_slot(input);
    if (is_in_heap(address, ABI_SLOT_BYTES)) {
        struct abi_slot *slot = slot_at(address);
        slot->space = a_slot(input);
        slot->cpu = fuzz_byte(input) % (ABI_CORES_MAX + 2);
        slot->program.rax = ABI_PROGRAM_CLOCK + fuzz_byte(input) % 3u;
        slot->program.rip = an_address(input);
    }
}

static void call_lending(struct fuzz_input *input)
{
    const uint8_t kind = fuzz_byte(input);
    struct user_registers registers = world_registers;
    uint64_t result;
    registers.rax = ABI_CALL_LEND + kind % 4u;
    registers.rdi = a_slot(input);
    registers.isolated = kind < 224;
    if (lending_call(fake_cores.lending, &registers, &result) && result == 0 &&
        registers.rax == ABI_CALL_LEND) {
        CHECK(registers.isolated != 0);
        CHECK(is_in_heap(registers.rdi, ABI_SLOT_BYTES));
        CHECK(is_in_heap(slot_at(registers.rdi)->space, ABI_PAGE_BYTES));
        CHECK(slot_at(registers.rdi)->cpu < ABI_CORES_MAX);
    }
    CHECK(registers.cpu_number < ABI_CORES_MAX);
}

/* A running core's root has only entries of the closed root of the space that it has pinned. */
static void check_root(unsigned core)
{
    const struct spaces *spaces = world_memory_spaces();
    const struct space *space = spaces->spaces;
    while ((space->pins >> core & 1) == 0) {
        space++;
        CHECK(space < spaces->spaces + SPACES_MAX);
    }
    for (unsigned i = 0; i < ENTRIES; i++) {
        const uint64_t entry = fake_cores.roots[core][i];
        CHECK(entry == 0 || entry == spaces->tables[space->closed[0]][i]);
    }
}

static void step_core(struct fuzz_input *input)
{
    static const uint64_t vectors[] = {TRAP_VECTOR_PAGE_FAULT, TRAP_VECTOR_PROTECTION,
                                       TRAP_VECTOR_SYSCALL,    TRAP_VECTOR_DEBUG,
                                       TRAP_VECTOR_INVALID,    TRAP_VECTOR_FIRST};
    const uint8_t kind = fuzz_byte(input), error = fuzz_byte(input);
    const unsigned core = 1 + kind % (FAKE_CORES - 1u);
    const struct user_exit trap = {vectors[kind / 4 % 6], error, an_address(input)};
    if (programs_cores_step(core, trap, (kind & 2) != 0)) {
        check_root(core);
    }
}

/* False: a core is late. */
static bool stop_and_save(void)
{
    if (!machine_cores_stop(&fake_cores.machine)) {
        return false;
    }
    fake_cores.machine.cores->save(fake_cores.machine.cores);
    return true;
}

static void use_cores(struct fuzz_input *input, unsigned how)
{
    if (how < 8) {
        if (stop_and_save()) {
            programs_world_freeze();
        }
    } else if (how < 12) {
        write_slot(input);
    } else if (how < 18) {
        call_lending(input);
    } else if (how < 30) {
        step_core(input);
    } else {
        fake_cores.late = fuzz_byte(input);
        fake_cores.is_paused = fake_cores.late >= 224;
    }
}

/* --- The run --- */

static void change_cache(struct fuzz_input *input, unsigned how)
{
    if (how < 18 && !stop_and_save()) {
        return;
    }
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
        use_cores(input, what >> 3);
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
        if (fake_cores.late == 0 && !machine_cores_are_late(&fake_cores.machine)) {
            (void)programs_world_touch(an_address(input), (enum programs_access)(what >> 3) % 3);
        }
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
    programs_cores_begin();
    for (unsigned i = fuzz_byte(&input); i > 0; i--) {
        write_entry(&input);
    }
    world_registers.space = ABI_WORLD_BASE + TABLES * ABI_PAGE_BYTES;
    for (unsigned i = 0; i < STEPS_MAX && input.left > 0 && world_stopped[0] == 0; i++) {
        step(&input);
        lending_poll(fake_cores.lending);
    }
    programs_world_check();
    programs_cores_end();
    return 0;
}
