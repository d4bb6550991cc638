/* Simulates programs' memory accesses. It runs kernel/programs.c and kernel/space.c on this node's
 * pages, with a world that maps pages on demand. Each page of the world is mapped in two address
 * spaces, at the same offset from WINDOW. */
#include <string.h>

#include "cluster-sim/sim/sim.h"
#include "include/abi_paging.h"
#include "include/check.h"
#include "kernel/paging.h"
#include "kernel/programs.h"
#include "kernel/space.h"
#include "kernel/trap.h"
#include "kernel/world_memory.h"

enum {
    SPACES = 2,
    /* Of a space: its root, two tables below it, and last ones for all pages of the world. */
    TABLES = 3 + SIM_WORLD_BYTES / (512 * 4096),
    /* They are at the end of the heap, with a page for the kernel's fault report. */
    OWN_PAGES = SPACES * TABLES + 1,
    TURNS_MAX = 12,
    FORGET_ONE_OF = 16,
};

#define FRAMES 0x100000000ull /* "physical" */
#define WINDOW 0x7f0000000000ull
#define OWN (ABI_WORLD_BASE + SIM_WORLD_BYTES - OWN_PAGES * ABI_PAGE_BYTES)
#define FAULT_AT (OWN + SPACES * TABLES * ABI_PAGE_BYTES)

static struct sim_node *running; /* whose turn it is: the kernel has one world */
static struct stale stale;

/* --- What the kernel asks of the node that runs --- */

uint8_t *world_memory_page_frame(void *context, uint32_t page)
{
    (void)context;
    return running->frames[page];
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
    return running->rights[page] == PAGE_WRITE;
}

struct spaces *world_memory_spaces(void)
{
    return running->spaces;
}

static void *reserve(size_t bytes, size_t alignment)
{
    return running->machine.reserve(running, bytes, alignment);
}

static uint64_t physical(const void *memory)
{
    return (uint64_t)memory;
}

static void leave(void)
{
    stale.count = 0;
}

static void pages_replaced(void *context)
{
    spaces_drop(((struct sim_node *)context)->spaces);
}

void sim_spaces_attach(struct sim_node *node)
{
    static const uint64_t none[512];
    static const struct frame_piece pieces[2] = {{FRAMES, 0, SIM_WORLD_BYTES / 4096}};
    const struct spaces_config config = {
        .reserve = reserve,
        .physical = physical,
        .leave = leave,
        .frames = SIM_WORLD_BYTES / 4096,
        .pieces = pieces,
        .kernel = none,
        .own = none,
        .own_first = none,
        .stale = &stale,
    };
    running = node;
    CHECK(spaces_create(&node->spaces, &config) == STATUS_OK);
    node->machine.pages_replaced = pages_replaced;
}

/* --- The world's tables --- */

static uint64_t root_of(unsigned space)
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
    uint64_t seen = WINDOW + (address - ABI_WORLD_BASE), table = root_of(space);
    uint64_t last = table + (3 + ((seen - WINDOW) >> 21)) * ABI_PAGE_BYTES;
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

/* Do the world's tables have the page of `address` now? */
static bool is_mapped(struct sim_node *node, unsigned space, uint64_t address)
{
    uint64_t last = root_of(space) + (3 + ((address - ABI_WORLD_BASE) >> 21)) * ABI_PAGE_BYTES;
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

static uint64_t look_up(uint64_t tables, uint64_t address, bool write)
{
    for (unsigned shift = 39;; shift -= 9) {
        uint64_t *place = &((uint64_t *)tables)[address >> shift & 511], entry = *place;
        if (shift == 12 && write && (entry & ENTRY_WRITABLE) != 0) {
            *place |= ENTRY_DIRTY;
        }
        if ((entry & ENTRY_PRESENT) == 0 || shift == 12) {
            return (entry & ENTRY_PRESENT) == 0 ? 0 : entry;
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
           told.vector != ABI_FAULT_MISS &&
           map(node, space, address, ABI_ENTRY_OWN | (write ? ABI_ENTRY_WRITABLE : 0));
}

/* Now and then the world takes a page away again, so that its entries change. */
static bool forget_some(struct sim_node *node, struct user_registers *registers, unsigned space,
                        uint64_t address)
{
    const uint64_t seen = WINDOW + ((address - ABI_WORLD_BASE) & ~(ABI_PAGE_BYTES - 1));
    const uint64_t arguments[4] = {seen, ABI_PAGE_BYTES};
    uint64_t result;
    if (sim_below(node->sim, FORGET_ONE_OF) != 0) {
        return true;
    }
    return map(node, space, address, 0) &&
           programs_call(node->node, registers, ABI_CALL_FORGET, arguments, &result);
}

uint8_t *sim_space_touch(struct sim_node *node, uint64_t address, bool write)
{
    const unsigned space = (unsigned)(address >> 12 & 1);
    const uint64_t seen = WINDOW + (address - ABI_WORLD_BASE);
    const struct user_exit fault = {.vector = TRAP_VECTOR_PAGE_FAULT,
                                    .error = FAULT_USER | (write ? (uint64_t)FAULT_WRITE : 0),
                                    .address = seen};
    const struct user_registers program = {.rip = 0x400000,
                                           .foreign_handler = 1,
                                           .own_first = 1,
                                           .own_end = 2,
                                           .fault_handler = 1,
                                           .fault_at = FAULT_AT,
                                           .space = root_of(space)};
    running = node;
    for (unsigned turn = 0; turn < TURNS_MAX; turn++) {
        struct user_registers registers = program;
        uint64_t entry = look_up(spaces_enter(node->spaces, root_of(space)), seen, write);
        if (entry != 0 && (!write || (entry & ENTRY_WRITABLE) != 0)) {
            uint32_t page = (uint32_t)(((entry & ENTRY_ADDRESS) - FRAMES) / ABI_PAGE_BYTES);
            if (page != (address - ABI_WORLD_BASE) / ABI_PAGE_BYTES || node->frames[page] == NULL ||
                !is_mapped(node, space, address) || (write && node->rights[page] != PAGE_WRITE)) {
                sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR,
                         "NO-TEAR node %u: a program may use page %u as it may not be used now",
                         node->number, page);
                return NULL;
            }
            return forget_some(node, &registers, space, address) ? node->frames[page] : NULL;
        }
        CHECK(programs_handle(node->node, &registers, &fault));
        if (!node_world_runnable(node->node) ||
            (registers.rip == 1 && !handle(node, space, address, write))) {
            return NULL;
        }
    }
    check_failed(__FILE__, __LINE__, "an instruction of a program never ends");
}
