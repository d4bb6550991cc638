#include "tests/unit/kernel/programs_world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "include/check.h"
#include "kernel/memory/paging.h"
#include "kernel/memory/space.h"
#include "kernel/memory/world_memory.h"
#include "kernel/trap.h"
#include "kernel/user/programs.h"
#include "replicate/node/node_cores.h"

enum page_state { ABSENT, STORED, CLEAN, DIRTY };
enum { TURNS_MAX = 20 };

#define FRAMES 0x200000000ull /* "physical" */

struct user_registers world_registers;
char world_stopped[256];
uint64_t world_stalled_ns, world_probe;
uint32_t world_lost_page;

static uint8_t *frames;
static uint8_t states[WORLD_PAGES];
static uint32_t dirty, missed;
static bool waiting;
static struct spaces *spaces;
static struct stale stale;

/* --- Memory --- */

static void *reserve(size_t bytes, size_t alignment)
{
    size_t rounded = (bytes + alignment - 1) / alignment * alignment;
    void *memory = aligned_alloc(alignment, rounded);
    CHECK(memory != NULL);
    return memset(memory, 0, rounded);
}

static uint64_t physical(const void *memory)
{
    return (uint64_t)memory;
}

static void leave(void)
{
    stale.count = 0;
}

uint8_t *world_memory_page_frame(void *context, uint32_t page)
{
    (void)context;
    CHECK(page < WORLD_PAGES);
    return states[page] < CLEAN ? NULL : frames + page * ABI_PAGE_BYTES;
}

const uint8_t *world_memory_use(uint32_t page)
{
    return world_memory_page_frame(NULL, page);
}

uint32_t world_memory_frame_of(uint32_t page)
{
    return page;
}

uint32_t world_memory_page_in(uint32_t frame)
{
    return frame;
}

bool world_memory_writable(uint32_t page)
{
    return page < WORLD_PAGES && states[page] == DIRTY;
}

struct spaces *world_memory_spaces(void)
{
    return spaces;
}

/* --- The node around it --- */

uint32_t node_world_abi(const struct node *node)
{
    (void)node;
    return ABI_VERSION_PROGRAMS;
}

void node_world_heap(const struct node *node, uint32_t *first, uint32_t *end)
{
    (void)node;
    *first = WORLD_HEAP;
    *end = WORLD_PAGES;
}

bool node_world_runnable(const struct node *node)
{
    (void)node;
    return !waiting && world_stopped[0] == 0;
}

void node_world_wait_for_room(struct node *node)
{
    (void)node;
    waiting = true;
}

void node_world_stalls(struct node *node, uint64_t for_ns, uint64_t address)
{
    (void)node, (void)address;
    world_stalled_ns = for_ns;
}

bool world_has_overdue_frame;

bool node_world_frame_is_overdue(const struct node *node, uint64_t computed_ns)
{
    (void)node, (void)computed_ns;
    return world_has_overdue_frame;
}

void node_world_faulted(struct node *node, const char *reason)
{
    (void)node;
    (void)snprintf(world_stopped, sizeof world_stopped, "%s", reason);
}

bool node_world_allows(const struct node *node, uint64_t address, bool write, bool execute)
{
    (void)node;
    uint64_t page = (address - ABI_WORLD_BASE) / ABI_PAGE_BYTES;
    bool own = page >= WORLD_OWN_FIRST && page < WORLD_OWN_END;
    return address >= ABI_WORLD_BASE && page < WORLD_PAGES &&
           (execute ? own : !write || page >= WORLD_HEAP);
}

void node_world_page_fault(struct node *node, uint64_t address, bool write, bool execute)
{
    uint32_t page = (uint32_t)((address - ABI_WORLD_BASE) / ABI_PAGE_BYTES);
    if (!node_world_allows(node, address, write, execute)) {
        node_world_faulted(node, "it touched what its memory does not allow");
    } else if (states[page] == STORED) {
        missed = page;
        waiting = true;
    } else if (write && dirty == WORLD_DIRTY_MAX) {
        waiting = true;
    } else if (states[page] != DIRTY) {
        states[page] = write ? DIRTY : CLEAN;
        dirty += write;
    }
}

enum node_touch node_world_touch(struct node *node, uint32_t page, bool write, bool may_tell)
{
    const uint64_t address = ABI_WORLD_BASE + page * ABI_PAGE_BYTES;
    CHECK(node_world_allows(node, address, write, false));
    if (may_tell && states[page] == STORED) {
        missed = page;
        return page == world_lost_page ? NODE_TOUCH_LOST : NODE_TOUCH_MISS;
    }
    node_world_page_fault(node, address, write, false);
    return node_world_runnable(node) ? NODE_TOUCH_READY : NODE_TOUCH_WAITS;
}

bool node_world_takes_miss(const struct node *node, bool of_program, uint64_t rip)
{
    (void)node;
    return world_probe != 0 && (of_program || rip == world_probe);
}

bool node_world_give(struct node *node, uint64_t address, const void *data, size_t bytes)
{
    for (uint64_t at = address; at < address + bytes; at++) {
        if (!node_world_allows(node, at, true, false)) {
            node_world_faulted(node, "it wants to be told where its memory does not allow that");
            return false;
        }
        node_world_page_fault(node, at, true, false);
        if (!node_world_runnable(node)) {
            return false;
        }
        frames[at - ABI_WORLD_BASE] = ((const uint8_t *)data)[at - address];
    }
    return true;
}

bool node_world_call(struct node *node, uint64_t number, const uint64_t arguments[4],
                     uint64_t *result)
{
    (void)node, (void)arguments;
    CHECK(number == ABI_CALL_CLOCK);
    *result = 0x1234567890ull;
    return true;
}

bool node_cores_epoch_is_full(const struct node *node)
{
    (void)node;
    return dirty >= WORLD_DIRTY_MAX;
}

bool node_cores_can_grant(const struct node *node, uint32_t page, bool write)
{
    return states[page] != STORED && !(write && node_cores_epoch_is_full(node));
}

uint64_t node_cores_dirtied(const struct node *node)
{
    (void)node;
    return dirty;
}

void *node_cores_dirty_bytes(struct node *node, uint64_t address)
{
    (void)node;
    const uint64_t offset = address - ABI_WORLD_BASE;
    return states[offset / ABI_PAGE_BYTES] == DIRTY ? frames + offset : NULL;
}

/* --- The world --- */

void *programs_world_page(uint32_t page)
{
    CHECK(page < WORLD_PAGES);
    dirty += states[page] != DIRTY;
    states[page] = DIRTY;
    return frames + page * ABI_PAGE_BYTES;
}

void programs_world_freeze(void)
{
    for (uint32_t page = 0; page < WORLD_PAGES; page++) {
        if (states[page] == DIRTY) {
            states[page] = CLEAN;
            spaces_protect(spaces, page);
        }
    }
    dirty = 0;
    waiting = false;
}

void programs_world_evict(uint32_t page)
{
    dirty -= states[page] == DIRTY;
    states[page] = STORED;
    spaces_remove(spaces, page);
}

void programs_world_arrive(void)
{
    if (states[missed] == STORED && missed != world_lost_page) {
        states[missed] = CLEAN;
    }
    waiting = false;
}

void programs_world_replaced(void)
{
    spaces_drop(spaces);
}

static void create(void)
{
    static uint64_t kernel_root[512], own[512], own_first[512];
    static const struct frame_piece pieces[2] = {{FRAMES, 0, WORLD_PAGES}};
    frames = reserve(WORLD_PAGES * ABI_PAGE_BYTES, ABI_PAGE_BYTES);
    const struct spaces_config config = {.reserve = reserve,
                                         .physical = physical,
                                         .leave = leave,
                                         .frames = WORLD_PAGES,
                                         .pieces = pieces,
                                         .kernel = kernel_root,
                                         .own = own,
                                         .own_first = own_first,
                                         .stale = &stale};
    CHECK(spaces_create(&spaces, &config) == STATUS_OK);
}

void programs_world_begin(void)
{
    if (frames == NULL) {
        create();
    }
    programs_world_freeze();
    programs_world_replaced();
    for (uint32_t page = 0; page < WORLD_PAGES; page++) {
        if (states[page] != ABSENT) {
            memset(frames + page * ABI_PAGE_BYTES, 0, ABI_PAGE_BYTES);
            states[page] = ABSENT;
        }
    }
    world_stopped[0] = 0;
    world_probe = world_lost_page = missed = 0;
    const uint64_t own_base = ABI_WORLD_BASE + WORLD_OWN_FIRST * ABI_PAGE_BYTES;
    const uint64_t words = ABI_WORLD_BASE + WORLD_HEAP * ABI_PAGE_BYTES;
    world_registers = (struct user_registers){
        .rip = 0x400000,
        .own_first = own_base,
        .own_end = ABI_WORLD_BASE + WORLD_OWN_END * ABI_PAGE_BYTES,
        .foreign_handler = own_base,
        .fault_handler = own_base + 0x100,
        .fault_at = words,
        .tick_at = words + 256,
    };
}

uint64_t programs_world_entry(uint32_t page, uint64_t rights)
{
    return page * ABI_PAGE_BYTES | ABI_ENTRY_PRESENT | rights;
}

void programs_world_map(uint32_t root, uint64_t address, uint32_t page, uint64_t rights,
                        uint32_t *tables)
{
    uint64_t *table = programs_world_page(root);
    for (unsigned shift = 39; shift > 12; shift -= 9) {
        uint64_t *entry = &table[address >> shift & 511];
        if (*entry == 0) {
            *entry = programs_world_entry((*tables)++, ABI_ENTRY_WRITABLE);
        }
        table = programs_world_page((uint32_t)((*entry & ABI_ENTRY_PLACE) / ABI_PAGE_BYTES));
    }
    table[address >> 12 & 511] = programs_world_entry(page, rights);
}

/* --- The processor --- */

/* Its entry for `address`; 0: it has none. */
static uint64_t look_up(uint64_t tables, uint64_t address)
{
    for (unsigned shift = 39;; shift -= 9) {
        uint64_t entry = ((const uint64_t *)tables)[address >> shift & 511];
        if ((entry & ENTRY_PRESENT) == 0 || shift == 12) {
            return (entry & ENTRY_PRESENT) == 0 ? 0 : entry;
        }
        tables = entry & ENTRY_ADDRESS;
    }
}

static bool allows(uint64_t entry, enum programs_access access)
{
    return entry != 0 && (access != ACCESS_WRITE || (entry & ENTRY_WRITABLE) != 0) &&
           (access != ACCESS_EXECUTE || (entry & ENTRY_NO_EXECUTE) == 0);
}

uint8_t *programs_world_touch(uint64_t address, enum programs_access access)
{
    const struct user_exit fault = {
        .vector = TRAP_VECTOR_PAGE_FAULT,
        .error = FAULT_USER | (access == ACCESS_WRITE     ? (uint64_t)FAULT_WRITE
                               : access == ACCESS_EXECUTE ? (uint64_t)FAULT_FETCH
                                                          : 0),
        .address = address,
    };
    for (unsigned turn = 0; turn < TURNS_MAX; turn++) {
        uint64_t tables =
            world_registers.space == 0 ? 0 : spaces_enter(spaces, world_registers.space);
        if (tables != 0 && world_registers.keys != 0) {
            tables = spaces_roots(spaces).closed;
        }
        const bool is_canonical = (address + (1ull << 47)) >> 48 == 0;
        uint64_t entry = tables == 0 || !is_canonical ? 0 : look_up(tables, address);
        if (allows(entry, access)) {
            CHECK(states[((entry & ENTRY_ADDRESS) - FRAMES) / ABI_PAGE_BYTES] >= CLEAN);
            return frames + ((entry & ENTRY_ADDRESS) - FRAMES) + address % ABI_PAGE_BYTES;
        }
        world_registers.rcx = 0; /* a handler finds there where it was */
        if (!programs_handle(NULL, &world_registers, &fault) || !node_world_runnable(NULL) ||
            world_registers.rcx != 0) {
            return NULL;
        }
    }
    check_failed(__FILE__, __LINE__, "an instruction of a program never ends");
}

void programs_world_check(void)
{
    spaces_check(spaces, world_memory_writable);
}
