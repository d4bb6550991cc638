#include "kernel/user/programs.h"

#include <stdio.h>
#include <string.h>

#include "drivers/processor.h"
#include "include/abi/abi.h"
#include "include/abi/cores.h"
#include "include/abi/defects.h"
#include "include/abi/overlap.h"
#include "include/abi/paging.h"
#include "kernel/limits.h"
#include "kernel/memory/space.h"
#include "kernel/memory/world_memory.h"
#include "kernel/trap.h"
#include "kernel/user/user_access.h"
#include "replicate/node/node_cores.h"
#include "replicate/world/world_rules.h"

enum { ENTRIES = 512, PLACES_AROUND = 16 };
enum { OPCODE_INT3 = 0xcc, OPCODE_INT1 = 0xf1, INT_N_BYTES = 2, SYSCALL_BYTES = 2 };

/* All that a space may show. */
static struct heap_pages heap_of(const struct node *node)
{
    struct heap_pages heap;
    node_world_heap(node, &heap.first, &heap.end);
    return heap;
}

/* --- A page that the processor's tables lack --- */

static bool show(const struct space_view *view, uint64_t address, uint64_t entry)
{
    struct spaces *spaces = world_memory_spaces();
    bool write = (entry & ABI_ENTRY_WRITABLE) != 0 && world_memory_writable(user_page_of(entry)) &&
                 spaces_have_room(spaces);
    bool execute = (entry & ABI_ENTRY_NO_EXECUTE) == 0 && space_is_free(address);
    return space_show(spaces, view, address, world_memory_frame_of(user_page_of(entry)), write,
                      execute);
}

/* Fault-around: also map the resident neighbouring pages. */
static void show_around(const struct heap_pages *heap, const struct space_view *view,
                        uint32_t table, uint64_t address)
{
    const uint8_t *entries = world_memory_page_frame(NULL, table);
    if (entries == NULL) { /* evicted to make room for the page itself */
        return;
    }
    uint64_t first = address & ~(PLACES_AROUND * ABI_PAGE_BYTES - 1);
    for (uint64_t at = first; at < first + PLACES_AROUND * ABI_PAGE_BYTES; at += ABI_PAGE_BYTES) {
        const uint64_t entry = user_entry_at(entries, at / ABI_PAGE_BYTES);
        if (at < ABI_PROGRAMS_END && !space_shows(world_memory_spaces(), view, at) &&
            world_rules_entry_maps(heap, entry) &&
            world_memory_page_frame(NULL, user_page_of(entry)) != NULL) {
            show(view, at, entry);
        }
    }
}

/* After a write fault: also map the following pages, as long as they are writable already. */
static void show_ahead(const struct heap_pages *heap, const struct space_view *view, uint32_t table,
                       uint64_t address)
{
    const uint8_t *entries = world_memory_page_frame(NULL, table);
    for (unsigned i = 1; entries != NULL && i < PLACES_AROUND; i++) {
        const uint64_t at = address + i * ABI_PAGE_BYTES, index = at / ABI_PAGE_BYTES % ENTRIES;
        const uint64_t entry = user_entry_at(entries, index);
        if (index == 0 || at >= ABI_PROGRAMS_END || !world_rules_entry_maps(heap, entry) ||
            (entry & ABI_ENTRY_WRITABLE) == 0 || !world_memory_writable(user_page_of(entry)) ||
            !spaces_have_room(world_memory_spaces())) {
            return;
        }
        show(view, at, entry);
    }
}

static bool has_right(uint32_t page, bool write)
{
    return write ? world_memory_writable(page) : world_memory_page_frame(NULL, page) != NULL;
}

static bool can_grant(const struct user_access *access, bool overlaps, uint32_t page, bool write)
{
    return spaces_have_room(world_memory_spaces()) &&
           space_look_only_adds(world_memory_spaces(), access->registers->space, overlaps) &&
           (has_right(page, write) || node_cores_can_grant(access->node, page, write));
}

/* Make the page resident, and writable if need be. False: a miss, or the world cannot continue. */
static bool touch(struct user_access *access, uint32_t page, bool write)
{
    if (write && !spaces_have_room(world_memory_spaces())) {
        node_world_wait_for_room(access->node);
        return false;
    }
    return has_right(page, write) || user_access_touch(access, page, write);
}

/* A page is there, and may not be used as the kernel uses it: only QEMU does that to ring 3. */
static bool is_by_kernel(const struct user_exit *exit)
{
    return (exit->error & (FAULT_PRESENT | FAULT_USER | FAULT_FETCH)) == FAULT_PRESENT;
}

/* Do the world's tables allow what faulted? Then it becomes an entry of the processor's. */
static bool fill(struct user_access *access, const struct user_exit *exit)
{
    const struct user_registers *registers = access->registers;
    bool write = (exit->error & FAULT_WRITE) != 0, execute = (exit->error & FAULT_FETCH) != 0;
    const struct user_target target =
        user_target_of(registers, exit->address & ~(ABI_PAGE_BYTES - 1));
    const uint64_t address = target.address;
    if (registers->space == 0 || (exit->error & FAULT_RESERVED) != 0 ||
        (execute && target.overlaps)) {
        return false;
    }
    uint32_t table = 0;
    const uint64_t entry = user_access_entry(access, target, &table);
    if (entry == 0 || (write && (entry & ABI_ENTRY_WRITABLE) == 0) ||
        (execute && (entry & ABI_ENTRY_NO_EXECUTE) != 0)) {
        return false;
    }
    if (access->only_grants && !can_grant(access, target.overlaps, user_page_of(entry), write)) {
        return false;
    }
    if (!touch(access, user_page_of(entry), write) ||
        !space_may_look(world_memory_spaces(), registers->space)) {
        return !access->only_grants;
    }
    const struct space_view view =
        target.overlaps ? space_look_overlapping(world_memory_spaces(), registers->space, address)
                        : space_look(world_memory_spaces(), registers->space, address);
    if (!show(&view, address, entry)) {
        return !access->only_grants;
    }
    if (write) {
        show_ahead(&access->heap, &view, table, address);
    } else {
        show_around(&access->heap, &view, table, address);
    }
    return true;
}

/* A page of the world's own memory is missing. True: the instruction is one of its probes. */
static bool probe(struct user_access *access, const struct user_exit *exit)
{
    const bool write = (exit->error & FAULT_WRITE) != 0;
    if ((exit->error & (FAULT_PRESENT | FAULT_FETCH)) != 0 || user_is_foreign(access->registers) ||
        !node_world_takes_miss(access->node, false, access->registers->rip) ||
        !node_world_allows(access->node, exit->address, write, false)) {
        return false;
    }
    (void)user_access_touch(access, (uint32_t)(abi_place_of(exit->address) / ABI_PAGE_BYTES),
                            write);
    return true;
}

/* --- Instructions that are done here. True: it is done, or is repeated after a miss. --- */

/* Emulate RDTSC, which is disabled in ring 3 but which programs use from startup. It returns the
 * world's clock, which is monotonic across failovers. */
static bool report_counter(struct user_access *access, struct user_registers *registers)
{
    static const uint8_t rdtsc[2] = {0x0f, 0x31}, rdtscp[3] = {0x0f, 0x01, 0xf9};
    const uint64_t nothing[4] = {0};
    uint8_t bytes[3] = {0};
    uint64_t clock_ns;
    if (!user_access_read(access, registers->rip, bytes, 2)) {
        return user_access_missed(access);
    }
    bool with_processor = memcmp(bytes, rdtscp, 2) == 0 &&
                          user_access_read(access, registers->rip, bytes, 3) &&
                          bytes[2] == rdtscp[2];
    if (!with_processor && memcmp(bytes, rdtsc, sizeof rdtsc) != 0) {
        return user_access_missed(access);
    }
    if (node_world_call(access->node, ABI_CALL_CLOCK, nothing, &clock_ns)) {
        registers->rax = (uint32_t)clock_ns;
        registers->rdx = clock_ns >> 32;
        registers->rcx = with_processor ? registers->cpu_number % ABI_CORES_MAX : registers->rcx;
        registers->rip += with_processor ? sizeof rdtscp : sizeof rdtsc;
    }
    return true;
}

/* QEMU 7.2 reads the stack with the kernel's rights when ring 3 returns within itself, as runtimes do
 * to load all registers at once; SMAP lets that fault. */
static bool return_within(struct node *node, struct user_registers *registers)
{
    static const uint8_t iretq[2] = {0x48, 0xcf};
    struct user_access access = user_access_begin(node, registers, USER_MISS_WAITS);
    uint8_t bytes[2];
    uint64_t frame[5]; /* rip, cs, rflags, rsp, ss */
    if (!user_access_read(&access, registers->rip, bytes, sizeof bytes) ||
        memcmp(bytes, iretq, sizeof iretq) != 0 ||
        !user_access_read(&access, registers->rsp, frame, sizeof frame)) {
        return user_access_missed(&access);
    }
    registers->rip = frame[0];
    registers->rflags = frame[2];
    registers->rsp = frame[3];
    return true;
}

/* --- The world's handlers --- */

/* A fault comes again by itself, but a trap leaves rip so many bytes behind its instruction. A
 * single step cannot be repeated: it ends one instruction later. */
static unsigned trap_bytes(struct node *node, const struct user_registers *registers,
                           uint64_t vector)
{
    if (vector == TRAP_VECTOR_BREAKPOINT || vector == TRAP_VECTOR_OVERFLOW) {
        return user_access_last_byte(node, registers) == OPCODE_INT3 ? 1 : INT_N_BYTES;
    }
    return vector == TRAP_VECTOR_DEBUG && (registers->rflags & RFLAGS_TRAP) == 0 &&
           user_access_last_byte(node, registers) == OPCODE_INT1;
}

/* Is this exception the world's handler's to deal with? Whatever a program does is, and where the
 * world's own code touches an address that is not its own; after ABI_CALL_WATCH, all its faults. */
static bool is_for_handler(const struct node *node, const struct user_registers *registers,
                           const struct user_exit *exit)
{
    bool wanted = user_is_foreign(registers) || registers->watch_at != 0;
    if (registers->fault_handler == 0) {
        return false;
    }
    if (exit->vector != TRAP_VECTOR_PAGE_FAULT) {
        return wanted || exit->vector == TRAP_VECTOR_STACK ||
               exit->vector == TRAP_VECTOR_PROTECTION; /* an address that is none at all */
    }
    if (abi_place_of(exit->address) / ABI_PAGE_BYTES >= heap_of(node).end) {
        return true;
    }
    return wanted && (registers->keys != 0 ||
                      !node_world_allows(node, exit->address, (exit->error & FAULT_WRITE) != 0,
                                         (exit->error & FAULT_FETCH) != 0));
}

static void stop_in_handler(struct node *node, const struct user_registers *registers,
                            const struct user_exit *exit)
{
    char what[FAULT_REASON_BYTES_MAX], reason[FAULT_REASON_BYTES_MAX];
    user_describe_fault(registers, exit, what);
    (void)snprintf(reason, sizeof reason, "its handler of faults does not take one: %.150s", what);
    node_world_faulted(node, reason);
}

/* Deliver the fault to the handler, with rip advanced by `skipped` bytes. If the world has to wait
 * first, the instruction is repeated. False: the handler has not consumed the last fault. */
static bool try_to_report(struct node *node, struct user_registers *registers,
                          const struct user_exit *exit, unsigned skipped)
{
    const bool is_own = registers->watch_at != 0 && !user_is_foreign(registers);
    const bool has_address = exit->vector == TRAP_VECTOR_PAGE_FAULT ||
                             exit->vector == ABI_FAULT_MISS || exit->vector == ABI_FAULT_LOST;
    const struct abi_fault fault = {
        .rcx = registers->rcx,
        .r11 = registers->r11,
        .vector = exit->vector,
        .error = exit->error | (is_own ? ABI_FAULT_OWN : 0),
        .address = has_address ? exit->address : 0,
        .open = 1,
    };
    struct user_access access = user_access_begin(node, registers, USER_MISS_WAITS);
    uint64_t open = 0;
    /* With a bad address, node_world_give stops the world. */
    (void)user_access_read_own(&access, registers->fault_at + offsetof(struct abi_fault, open),
                               &open, sizeof open);
    if (open == 0 && !user_access_missed(&access) &&
        node_world_give(node, registers->fault_at, &fault, sizeof fault)) {
        registers->rip += skipped;
        user_divert(registers, registers->fault_handler);
    }
    return open == 0;
}

static void report_fault(struct node *node, struct user_registers *registers,
                         const struct user_exit *exit, unsigned skipped)
{
    if (!try_to_report(node, registers, exit, skipped)) {
        stop_in_handler(node, registers, exit);
    }
}

/* A miss is no defect: if the handler cannot take it, the world waits for the page. */
static void report_miss(const struct user_access *access, struct user_registers *registers,
                        const struct user_exit *exit)
{
    struct user_exit miss = *exit;
    miss.vector = access->outcome == NODE_TOUCH_LOST ? ABI_FAULT_LOST : ABI_FAULT_MISS;
    if (!try_to_report(access->node, registers, &miss, 0)) {
        (void)node_world_touch(access->node, access->missed_page, access->missed_write, false);
    }
}

/* False: the world's tables do not allow the access, or it is to the world's own memory. */
static bool handle_page_fault(struct node *node, struct user_registers *registers,
                              const struct user_exit *exit)
{
    if (is_by_kernel(exit) && return_within(node, registers)) {
        return true;
    }
    struct user_access access = user_access_begin(node, registers, USER_MISS_MAY_REPORT);
    const bool is_own =
        registers->keys == 0 && abi_place_of(exit->address) / ABI_PAGE_BYTES < access.heap.end;
    const bool is_done = is_own ? probe(&access, exit) : fill(&access, exit);
    if (user_access_must_report(&access)) {
        report_miss(&access, registers, exit);
    }
    return is_done || user_access_missed(&access);
}

/* QEMU 7.2 does not know int1. */
static bool report_int1(struct node *node, struct user_registers *registers)
{
    struct user_access access = user_access_begin(node, registers, USER_MISS_WAITS);
    uint8_t opcode;
    if (!user_access_read(&access, registers->rip, &opcode, 1) || opcode != OPCODE_INT1) {
        return user_access_missed(&access);
    }
    report_fault(node, registers, &(struct user_exit){.vector = TRAP_VECTOR_DEBUG}, 1);
    return true;
}

bool programs_handle(struct node *node, struct user_registers *registers,
                     const struct user_exit *exit)
{
    if (exit->vector == TRAP_VECTOR_PAGE_FAULT && handle_page_fault(node, registers, exit)) {
        return true;
    }
    if (exit->vector == TRAP_VECTOR_PROTECTION) {
        struct user_access access = user_access_begin(node, registers, USER_MISS_WAITS);
        if (report_counter(&access, registers)) {
            return true;
        }
    }
    if (!is_for_handler(node, registers, exit)) {
        return false;
    }
    if (exit->vector == TRAP_VECTOR_INVALID && report_int1(node, registers)) {
        return true;
    }
    const unsigned bytes = trap_bytes(node, registers, exit->vector);
    registers->rip -= bytes;
    report_fault(node, registers, exit, bytes);
    return true;
}

bool programs_serve_lent(struct node *node, struct user_registers *registers,
                         const struct user_exit *exit, bool only_grants)
{
    struct user_access access =
        user_access_begin(node, registers, only_grants ? USER_MISS_GIVES_UP : USER_MISS_MAY_REPORT);
    access.only_grants = only_grants;
    if (exit->vector == TRAP_VECTOR_PAGE_FAULT) {
        return !is_by_kernel(exit) && fill(&access, exit) && !user_access_must_report(&access);
    }
    return exit->vector == TRAP_VECTOR_PROTECTION && report_counter(&access, registers) &&
           !user_access_missed(&access);
}

/* --- Time --- */

uint64_t programs_tick_due_ns(const struct user_registers *registers, uint64_t now_ns)
{
    if (registers->tick_handler == 0) {
        return UINT64_MAX;
    }
    /* A record from a disk or a peer may say anything. */
    uint64_t after_ns = registers->tick_ns < ABI_TICK_NS_MAX ? registers->tick_ns : ABI_TICK_NS_MAX;
    if (registers->tick_used_ns < after_ns) {
        return now_ns + after_ns - registers->tick_used_ns;
    }
    const uint64_t retry_ns = registers->watch_at != 0 ? after_ns / TICK_RETRIES_PER_SLICE : 0;
    return now_ns + (retry_ns > TICK_RETRY_NS ? retry_ns : TICK_RETRY_NS);
}

/* False: a miss. At a bad address `data` stays as it is. */
static bool take_own(struct node *node, const struct user_registers *registers, uint64_t address,
                     void *data, size_t bytes)
{
    struct user_access access = user_access_begin(node, registers, USER_MISS_WAITS);
    (void)user_access_read_own(&access, address, data, bytes);
    return !user_access_missed(&access);
}

/* The watchdog of ABI_CALL_WATCH. */
static void watch(struct node *node, struct user_registers *registers, uint32_t progress,
                  uint64_t took_ns)
{
    const uint64_t before_ns = registers->watch_used_ns;
    if (progress != registers->watch_seen || user_is_foreign(registers)) {
        registers->watch_seen = progress;
        registers->watch_used_ns = 0;
    } else {
        registers->watch_used_ns += took_ns < WATCH_TURN_NS_MAX ? took_ns : WATCH_TURN_NS_MAX;
    }
    node_world_stalls(node, registers->watch_used_ns, registers->rip);
    /* A record from a disk or a peer may say anything. */
    if (registers->fault_handler == 0 || registers->watch_ns < ABI_WATCH_NS_MIN ||
        registers->watch_used_ns / registers->watch_ns <= before_ns / registers->watch_ns) {
        return;
    }
    if (node_world_runnable(node)) {
        report_fault(node, registers, &(struct user_exit){.vector = ABI_FAULT_WATCHDOG}, 0);
    }
    if (registers->rip != registers->fault_handler) { /* there was no room: after the next turn */
        registers->watch_used_ns = before_ns;
    }
}

/* A tick costs a program its TLB. */
static bool tick_is_needed(struct node *node, const struct user_registers *registers,
                           const struct abi_watch *watched)
{
    const uint64_t none[4] = {0};
    struct abi_receive_info receive = {0};
    struct abi_ring_state rings = {0};
    uint64_t now_ns = 0;
    if (watched->quiet_until_ns == 0 || !node_world_call(node, ABI_CALL_CLOCK, none, &now_ns)) {
        return true;
    }
    return !take_own(node, registers, ABI_RECEIVE_INFO_ADDRESS, &receive, sizeof receive) ||
           !take_own(node, registers, ABI_RING_STATE_ADDRESS, &rings, sizeof rings) ||
           now_ns >= watched->quiet_until_ns || receive.produced != rings.receive_consumed;
}

/* What finds no room in the epoch is tried again after the next turn. */
static void tick(struct node *node, struct user_registers *registers,
                 const struct abi_watch *watched)
{
    const uint64_t words[2] = {registers->rcx, registers->r11};
    const uint32_t is_due = 1;
    if (!user_is_foreign(registers)) {
        if (registers->watch_at != 0 && watched->tick_is_due == 0) {
            (void)node_world_give(node,
                                  registers->watch_at + offsetof(struct abi_watch, tick_is_due),
                                  &is_due, sizeof is_due);
        }
    } else if (!tick_is_needed(node, registers, watched)) {
        registers->tick_used_ns = 0;
    } else if (node_world_runnable(node) &&
               node_world_give(node, registers->tick_at, words, sizeof words)) {
        user_divert(registers, registers->tick_handler);
        registers->tick_used_ns = 0;
    }
}

void programs_count_time(struct node *node, struct user_registers *registers, uint64_t took_ns)
{
    struct abi_watch watched = {0};
    if (registers->watch_at != 0 &&
        take_own(node, registers, registers->watch_at, &watched, sizeof watched)) {
        watch(node, registers, watched.progress, took_ns);
    }
    if (registers->tick_handler == 0) {
        return;
    }
    registers->tick_used_ns += took_ns;
    if (registers->tick_used_ns >= registers->tick_ns && node_world_runnable(node)) {
        tick(node, registers, &watched);
    }
}

void programs_preempt(struct node *node, struct user_registers *registers)
{
    if (registers->tick_handler != 0) {
        tick(node, registers, &(struct abi_watch){0});
    }
}

void programs_heed_history(struct node *node, struct user_registers *registers)
{
    static uint64_t announced;
    uint64_t history = announced;
    if (!take_own(node, registers, ABI_INFO_ADDRESS + offsetof(struct abi_info, history), &history,
                  sizeof history)) {
        return;
    }
    if (history == announced) {
        return;
    }
    registers->tick_used_ns = registers->tick_ns;
    programs_preempt(node, registers);
    if (node_world_runnable(node)) {
        announced = history;
    }
}

void programs_heed_frames(struct node *node, struct user_registers *registers)
{
    if (registers->tick_used_ns < registers->tick_ns &&
        node_world_frame_is_overdue(node, registers->tick_used_ns)) {
        registers->tick_used_ns = registers->tick_ns;
        programs_preempt(node, registers);
    }
}

void programs_count_wait(struct user_registers *registers, uint64_t waited_ns)
{
    registers->tick_used_ns += registers->tick_handler != 0 ? waited_ns : 0;
}

/* --- Calls --- */

/* Its arguments are valid. False: `number` is not one of these calls. */
static bool carry_out(struct user_registers *registers, uint64_t number,
                      const uint64_t arguments[4])
{
    switch (number) {
    case ABI_CALL_FOREIGN:
        registers->foreign_handler = arguments[0];
        registers->own_first = arguments[1];
        registers->own_end = arguments[2];
        return true;
    case ABI_CALL_TICK:
        registers->tick_handler = arguments[0];
        registers->tick_ns = arguments[1];
        registers->tick_at = arguments[2];
        registers->tick_used_ns = 0;
        return true;
    case ABI_CALL_FAULT:
        registers->fault_handler = arguments[0];
        registers->fault_at = arguments[1];
        return true;
    case ABI_CALL_WATCH:
        registers->watch_at = arguments[0];
        registers->watch_ns = arguments[1];
        registers->watch_used_ns = 0;
        return true;
    case ABI_CALL_ISOLATE:
        registers->isolated = arguments[0];
        return true;
    case ABI_CALL_SPACE:
        registers->space = arguments[0];
        return true;
    case ABI_CALL_FORGET:
        space_forget(world_memory_spaces(), registers->space, arguments[0], arguments[1]);
        return true;
    default:
        return false;
    }
}

/* Resume ring 3 as a program. Returns its rax, as every call's result overwrites that register. */
static uint64_t leave(struct node *node, struct user_registers *registers, uint64_t at)
{
    struct user_access access = user_access_begin(node, registers, USER_MISS_WAITS);
    struct abi_program program;
    if (at == 0) {
        return 1;
    }
    registers->rip -= SYSCALL_BYTES; /* after a miss the call is repeated */
    if (!user_access_read(&access, at, &program, sizeof program)) {
        if (user_access_missed(&access)) {
            return ABI_CALL_LEAVE;
        }
        registers->rip += SYSCALL_BYTES;
        return (uint64_t)-ABI_EFAULT;
    }
    registers->rbx = program.rbx;
    registers->rcx = program.rcx;
    registers->rdx = program.rdx;
    registers->rsi = program.rsi;
    registers->rdi = program.rdi;
    registers->rbp = program.rbp;
    registers->rsp = program.rsp;
    registers->r8 = program.r8;
    registers->r9 = program.r9;
    registers->r10 = program.r10;
    registers->r11 = program.r11;
    registers->r12 = program.r12;
    registers->r13 = program.r13;
    registers->r14 = program.r14;
    registers->r15 = program.r15;
    registers->rip = program.rip;
    registers->rflags = program.flags;
    registers->keys = USER_KEYS_CLOSED;
    return program.rax;
}

bool programs_call(struct node *node, struct user_registers *registers, uint64_t number,
                   const uint64_t arguments[4], uint64_t *result)
{
    if (number == ABI_PROGRAM_CLOCK || number == ABI_PROGRAM_WALL_CLOCK) {
        uint64_t clock = number == ABI_PROGRAM_CLOCK ? ABI_CALL_CLOCK : ABI_CALL_WALL_CLOCK;
        return node_world_call(node, clock, arguments, result);
    }
    if (registers->keys != 0) { /* a program has strayed into the world's code: it is its call */
        *result = registers->rax;
        user_divert(registers, registers->foreign_handler);
        return true;
    }
    if (number == ABI_CALL_OVERLAP) {
        *result = registers->isolated != 0;
        return true;
    }
    if (number == ABI_CALL_LEAVE) {
        *result = leave(node, registers, arguments[0]);
        return true;
    }
    const struct heap_pages heap = heap_of(node);
    int64_t refusal = world_rules_check_programs_call(&heap, registers->space, number, arguments);
    if (refusal == 0 && number == ABI_CALL_FORGET &&
        !space_may_forget(world_memory_spaces(), registers->space)) {
        registers->rip -= SYSCALL_BYTES; /* it is repeated when the late core has stopped */
        *result = number;
        return true;
    }
    *result = refusal == 0 && number == ABI_CALL_ISOLATE ? user_isolation : (uint64_t)refusal;
    return refusal != 0 || carry_out(registers, number, arguments);
}
