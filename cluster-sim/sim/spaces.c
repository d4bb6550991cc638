/* Simulates programs' memory accesses. It runs kernel/user/programs.c and kernel/memory/space.c on
 * this node's pages, with a world that maps pages on demand. Each page of the world is mapped in
 * two address spaces, at the same offset from SIM_WINDOW. */
#include <string.h>

#include "cluster-sim/sim/sim.h"
#include "include/abi/paging.h"
#include "include/check.h"
#include "kernel/memory/paging.h"
#include "kernel/memory/space.h"
#include "kernel/memory/world_memory.h"
#include "kernel/trap.h"
#include "kernel/user/programs.h"

enum {
    SPACES = 2,
    /* Of a space: its root, two tables below it, and last ones for all pages of the world. */
    TABLES = 3 + SIM_WORLD_BYTES / (512 * 4096),
    /* They are at the end of the heap, with a page for the kernel's fault report. */
    OWN_PAGES = SPACES * TABLES + 1,
    TURNS_MAX = 12,
    FORGET_ONE_OF = 16,
    CROWD_SPACES = 12,
};

#define OWN (ABI_WORLD_BASE + SIM_WORLD_BYTES - OWN_PAGES * ABI_PAGE_BYTES)
#define FAULT_AT (OWN + SPACES * TABLES * ABI_PAGE_BYTES)

struct sim_node *sim_running;
static struct stale stale;

/* --- What the kernel asks of the node that runs --- */

uint8_t *world_memory_page_frame(void *context, uint32_t page)
{
    (void)context;
    return sim_running->frames[page];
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
    return sim_running->rights[page] == PAGE_WRITE;
}

struct spaces *world_memory_spaces(void)
{
    return sim_running->spaces;
}

static void *reserve(size_t bytes, size_t alignment)
{
    return sim_running->machine.reserve(sim_running, bytes, alignment);
}

uint64_t sim_physical(const void *memory)
{
    return (uint64_t)memory;
}

static void leave(void)
{
    stale.count = 0;
}

static void pages_replaced(void *context)
{
    sim_running = context;
    memset(sim_running->forgotten_pages, 0, sizeof sim_running->forgotten_pages);
    spaces_drop(sim_running->spaces);
}

void sim_spaces_attach(struct sim_node *node)
{
    static const uint64_t none[512];
    static const struct frame_piece pieces[2] = {{SIM_FRAMES, 0, SIM_WORLD_BYTES / 4096}};
    const struct spaces_config config = {
        .reserve = reserve,
        .physical = sim_physical,
        .leave = leave,
        .frames = SIM_WORLD_BYTES / 4096,
        .pieces = pieces,
        .kernel = none,
        .own = none,
        .own_first = none,
        .stale = &stale,
    };
    sim_running = node;
    CHECK(spaces_create(&node->spaces, &config) == STATUS_OK);
    node->machine.pages_replaced = pages_replaced;
}

/* --- The world's tables --- */

uint64_t sim_space_root(unsigned space)
{
    return OWN + space * TABLES * ABI_PAGE_BYTES;
}

/* Put `entry` in, unless it stands there. */
static bool put_entry(struct sim_node *node, uint64_t table, uint64_t number, uint64_t entry)
{
    uint64_t there;
    if (!sim_world_get(node, table + number * sizeof there, &there, sizeof there)) {
        return false;
    }
    return there == entry ||
           sim_world_put(node, table + number * sizeof entry, &entry, sizeof entry);
}

static uint64_t entry_for(uint64_t address)
{
    return (address - ABI_WORLD_BASE) | ABI_ENTRY_PRESENT;
}

/* The page of `address` stands in `space`, or, with `rights` 0, nothing does. */
static bool map(struct sim_node *node, unsigned space, uint64_t address, uint64_t rights)
{
    uint64_t seen = SIM_WINDOW + (address - ABI_WORLD_BASE), table = sim_space_root(space);
    uint64_t last = table + (3 + ((seen - SIM_WINDOW) >> 21)) * ABI_PAGE_BYTES;
    const uint64_t next[] = {table + ABI_PAGE_BYTES, table + 2 * ABI_PAGE_BYTES, last};
    for (unsigned level = 0; level < 3; level++) {
        if (!put_entry(node, table, seen >> (39 - 9 * level) & 511, entry_for(next[level]))) {
            return false;
        }
        table = next[level];
    }
    uint64_t page = address & ~(ABI_PAGE_BYTES - 1);
    return put_entry(node, last, seen >> 12 & 511, rights == 0 ? 0 : entry_for(page) | rights);
}

bool sim_space_map(struct sim_node *node, unsigned space, uint32_t page, bool is_present)
{
    return map(node, space, ABI_WORLD_BASE + page * ABI_PAGE_BYTES,
               is_present ? ABI_ENTRY_OWN | ABI_ENTRY_WRITABLE : 0);
}

bool sim_space_forget(struct sim_node *node, unsigned space, uint32_t page)
{
    const uint64_t arguments[4] = {SIM_WINDOW + page * ABI_PAGE_BYTES, ABI_PAGE_BYTES};
    struct user_registers registers = {.space = sim_space_root(space)};
    uint64_t result;
    sim_running = node;
    return programs_call(node->node, &registers, ABI_CALL_FORGET, arguments, &result) &&
           result == 0;
}

void sim_spaces_crowd(struct sim_node *node)
{
    sim_running = node;
    for (uint64_t i = 1; i <= CROWD_SPACES; i++) {
        (void)spaces_enter(node->spaces, OWN - i * ABI_PAGE_BYTES);
    }
}

/* Do the world's tables have the page of `address` now? */
static bool is_mapped(struct sim_node *node, unsigned space, uint64_t address)
{
    uint64_t last =
        sim_space_root(space) + (3 + ((address - ABI_WORLD_BASE) >> 21)) * ABI_PAGE_BYTES;
    const uint32_t page = (uint32_t)((last - ABI_WORLD_BASE) / ABI_PAGE_BYTES);
    uint64_t entries[512];
    if (node->frames[page] != NULL) {
        memcpy(entries, node->frames[page], sizeof entries);
    } else if (!sim_page_peek(node, page, entries, sizeof entries)) {
        return true; /* its disk is damaged */
    }
    return (entries[(address - ABI_WORLD_BASE) / 4096 % 512] & ABI_ENTRY_PRESENT) != 0;
}

/* --- The processor --- */

uint64_t sim_space_walk(uint64_t tables, uint64_t address, bool write)
{
    for (unsigned shift = 39;; shift -= 9) {
        uint64_t *place = &((uint64_t *)tables)[address >> shift & 511], entry = *place;
        if ((entry & ENTRY_PRESENT) == 0) {
            return 0;
        }
        if (shift == 12) {
            *place |= ENTRY_ACCESSED | (write && (entry & ENTRY_WRITABLE) != 0 ? ENTRY_DIRTY : 0);
            return *place;
        }
        tables = entry & ENTRY_ADDRESS;
    }
}

/* The world's fault handler: maps the page. After a miss it retries later. */
static bool handle(struct sim_node *node, unsigned space, uint64_t address, bool write)
{
    const uint64_t taken = 0;
    struct abi_fault told;
    return sim_world_get(node, FAULT_AT, &told, sizeof told) &&
           sim_world_put(node, FAULT_AT + offsetof(struct abi_fault, open), &taken, sizeof taken) &&
           told.vector != ABI_FAULT_MISS && node_world_runnable(node->node) &&
           map(node, space, address, ABI_ENTRY_OWN | (write ? ABI_ENTRY_WRITABLE : 0));
}

/* Now and then the world takes a page away again, so that its entries change. With threads the call
 * may have to be repeated, so scheduler.c makes it. */
static bool forget_some(struct sim_node *node, unsigned space, uint32_t page)
{
    if (node->sim->parallel.thread_pages != 0 || sim_below(node->sim, FORGET_ONE_OF) != 0) {
        return true;
    }
    return sim_space_map(node, space, page, false) && sim_space_forget(node, space, page);
}

uint8_t *sim_space_touch(struct sim_node *node, uint64_t address, bool write)
{
    return sim_space_access(node, (unsigned)(address >> 12 & 1), address, write);
}

uint8_t *sim_space_access(struct sim_node *node, unsigned space, uint64_t address, bool write)
{
    const uint64_t seen = SIM_WINDOW + (address - ABI_WORLD_BASE);
    const struct user_exit fault = {.vector = TRAP_VECTOR_PAGE_FAULT,
                                    .error = FAULT_USER | (write ? (uint64_t)FAULT_WRITE : 0),
                                    .address = seen};
    const struct user_registers program = {.rip = SIM_PROGRAM_RIP,
                                           .foreign_handler = 1,
                                           .own_first = 1,
                                           .own_end = 2,
                                           .fault_handler = 1,
                                           .fault_at = FAULT_AT,
                                           .space = sim_space_root(space)};
    sim_running = node;
    for (unsigned turn = 0; turn < TURNS_MAX; turn++) {
        struct user_registers registers = program;
        uint64_t entry =
            sim_space_walk(spaces_enter(node->spaces, sim_space_root(space)), seen, write);
        if (entry != 0 && (!write || (entry & ENTRY_WRITABLE) != 0)) {
            uint32_t page = (uint32_t)(((entry & ENTRY_ADDRESS) - SIM_FRAMES) / ABI_PAGE_BYTES);
            if (page != (address - ABI_WORLD_BASE) / ABI_PAGE_BYTES || node->frames[page] == NULL ||
                !is_mapped(node, space, address) || (write && node->rights[page] != PAGE_WRITE)) {
                sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR,
                         "NO-TEAR node %u: a program may use page %u as it may not be used now",
                         node->number, page);
                return NULL;
            }
            return forget_some(node, space, page) ? node->frames[page] : NULL;
        }
        CHECK(programs_handle(node->node, &registers, &fault));
        if ((registers.rip == 1 && !handle(node, space, address, write)) ||
            !node_world_runnable(node->node)) {
            return NULL;
        }
    }
    check_failed(__FILE__, __LINE__, "an instruction of a program never ends");
}
