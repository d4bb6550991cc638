#include "kernel/loop.h"

#include "drivers/disk/disk.h"
#include "drivers/net/net.h"
#include "drivers/pci.h"
#include "drivers/power.h"
#include "drivers/serial.h"
#include "drivers/timer.h"
#include "drivers/watchdog/watchdog.h"
#include "include/abi/paging.h"
#include "kernel/cores/hardware.h"
#include "kernel/cores/lending.h"
#include "kernel/cores/start.h"
#include "kernel/epitaph.h"
#include "kernel/user/isolation.h"
#include "kernel/limits.h"
#include "kernel/log.h"
#include "kernel/management.h"
#include "kernel/user/programs.h"
#include "kernel/trap.h"
#include "kernel/user/user.h"
#include "kernel/memory/world_memory.h"
#include "replicate/limits.h"

enum { SYSCALL_INSTRUCTION_BYTES = 2 };

static const struct loop_agent *agent; /* NULL: there is none */
static bool node_has_ended;
static struct lending *lending; /* NULL: the node has one core */

void loop_set_cores(struct lending *threads, struct machine_cores *cores)
{
    user_cores = cores;
    __atomic_store_n(&lending, threads, __ATOMIC_RELEASE);
}

bool lending_core_step(unsigned core)
{
    struct lending *threads = __atomic_load_n(&lending, __ATOMIC_ACQUIRE);
    return threads != NULL && lending_step(threads, core);
}

static void poll_cores(void)
{
    if (lending != NULL) {
        lending_poll(lending);
    }
}

static void halt(void)
{
    if (user_cores == NULL) {
        processor_idle();
        return;
    }
    user_cores->unlock(user_cores);
    processor_idle();
    user_cores->lock(user_cores);
}

static bool is_world_address(uint64_t address)
{
    return abi_place_of(address) < world_memory_pages_max() * ABI_PAGE_BYTES;
}

static bool has_programs(const struct node *node)
{
    return node_world_abi(node) >= ABI_VERSION_PROGRAMS;
}

/* While the call is executed the registers stand before it, so that a freeze inside it takes a state that repeats the call. */
static void handle_call(struct node *node, struct user_registers *registers)
{
    const uint64_t arguments[4] = {registers->rdi, registers->rsi, registers->rdx, registers->r10};
    uint64_t result;
    if (has_programs(node) && programs_call(node, registers, registers->rax, arguments, &result)) {
        registers->rax = result;
        return;
    }
    registers->rip -= SYSCALL_INSTRUCTION_BYTES;
    if (lending_has_call(registers->rax) && has_programs(node)
            ? lending_call(lending, registers, &result)
            : node_world_call(node, registers->rax, arguments, &result)) {
        registers->rip += SYSCALL_INSTRUCTION_BYTES;
        registers->rax = result;
    }
}

/* The world is not to blame: it goes on where the machine is sound. */
static bool is_of_machine(const struct user_exit *exit)
{
    return exit->vector == TRAP_VECTOR_NMI || exit->vector == TRAP_VECTOR_DOUBLE_FAULT || exit->vector == TRAP_VECTOR_MACHINE_CHECK;
}

/* True: the fault was only one of the cached page tables. */
static bool refill(const struct user_exit *exit)
{
    return exit->vector == TRAP_VECTOR_PAGE_FAULT && (exit->error & FAULT_PRESENT) == 0 &&
           is_world_address(exit->address) &&
           world_memory_refill((uint32_t)(abi_place_of(exit->address) / ABI_PAGE_BYTES));
}

/* What the world's stay in ring 3 ended with. Interrupts have been handled already. */
static void handle_exit(struct node *node, struct user_registers *registers, const struct user_exit *exit)
{
    if (exit->vector == TRAP_VECTOR_SYSCALL) {
        handle_call(node, registers);
    } else if (refill(exit) || (has_programs(node) && !is_of_machine(exit) &&
                                programs_handle(node, registers, exit))) {
        return;
    } else if (exit->vector == TRAP_VECTOR_PAGE_FAULT && is_world_address(exit->address) && (exit->error & FAULT_RESERVED) == 0) {
        node_world_page_fault(node, exit->address, (exit->error & FAULT_WRITE) != 0, (exit->error & FAULT_FETCH) != 0);
    } else if (is_of_machine(exit)) {
        epitaph_write_and_reset("the processor reported a failure of this machine while the world ran");
    } else if (exit->vector < TRAP_VECTOR_FIRST) {
        char reason[FAULT_REASON_BYTES_MAX];
        user_describe_fault(registers, exit, reason);
        node_world_faulted(node, reason);
    }
}

static bool is_interrupt(const struct user_exit *exit)
{
    return exit->vector >= TRAP_VECTOR_FIRST && exit->vector != TRAP_VECTOR_SYSCALL;
}

/* No program runs before the world has handled an outage. False: the world has to wait. */
static bool preempt_after_outage(struct node *node, struct user_registers *registers)
{
    isolation_switch.traps_leave = has_programs(node) && node_world_has_outage(node);
    if (!isolation_switch.traps_leave) {
        return true;
    }
    programs_preempt(node, registers);
    return node_world_runnable(node);
}

/* Nor before it has recalled the threads that have returned from other cores. */
static bool preempt_after_return(struct node *node, struct user_registers *registers)
{
    isolation_switch.traps_leave = true;
    if (user_is_foreign(registers)) {
        programs_preempt(node, registers);
    }
    return node_world_runnable(node);
}

/* Ring 3 until an interrupt (the timer is armed), or until the world cannot go on. */
static void take_turn(struct node *node, struct user_registers *registers)
{
    for (unsigned traps = 0; traps < WORLD_TRAPS_PER_TURN_MAX; traps++) {
        if ((traps == 0 || isolation_switch.traps_leave) &&
            !preempt_after_outage(node, registers)) {
            return;
        }
        if (user_cores != NULL && user_cores->has_returned &&
            !preempt_after_return(node, registers)) {
            return;
        }
        core_set_cpu_number(registers->cpu_number % ABI_CORES_MAX);
        struct user_exit exit = user_run(registers, node_world_abi(node));
        if (is_interrupt(&exit)) {
            return;
        }
        handle_exit(node, registers, &exit);
        poll_cores();
        if (!node_world_runnable(node)) {
            return;
        }
    }
}

static void run_world(struct node *node, uint64_t now_ns)
{
    struct user_registers *registers = (struct user_registers *)node_world_registers(node);
    take_turn(node, registers);
    if (has_programs(node)) {
        programs_count_time(node, registers, timer_now_ns() - now_ns);
    }
}

/* Devices wait until it is over. False: none was due. */
static bool run_dry(struct node *node, uint64_t now_ns)
{
    const uint64_t until_ns = now_ns + DRY_RUN_MS * 1000000ull;
    if (!has_programs(node) || !node_dry_run_begin(node)) {
        return false;
    }
    for (; now_ns < until_ns && node_world_runnable(node); now_ns = timer_now_ns()) {
        timer_arm(until_ns);
        run_world(node, now_ns);
    }
    node_dry_run_end(node);
    return true;
}

/* Tell everyone what has happened. Returns true if more is waiting already. */
static bool deliver(struct node *node)
{
    pci_poll();
    bool more = disk_poll();
    more |= net_poll();
    more |= serial_poll();
    more |= management_poll(node); /* after it has taken or sent something, the port must be looked at again */
    return more;
}

static uint64_t earliest(uint64_t a_ns, uint64_t b_ns)
{
    return a_ns < b_ns ? a_ns : b_ns;
}

static void tell_link_up(void *context, unsigned peer, unsigned lane)
{
    node_link_up(context, peer, lane);
}

static void tell_link_data(void *context, unsigned peer, unsigned lane, const void *data, size_t bytes)
{
    node_link_data(context, peer, lane, data, bytes);
}

static void tell_link_down(void *context, unsigned peer, unsigned lane)
{
    node_link_down(context, peer, lane);
}

static void tell_world_frame(void *context, const void *frame, size_t bytes)
{
    node_world_frame_received(context, frame, bytes);
}

static void tell_time(void *context, const struct machine_time *time)
{
    node_time_told(context, time);
}

static void tell_arp(void *context, const struct machine_arp *packet)
{
    node_arp_received(context, packet);
}

static void tell_datagram(void *context, const void *data, size_t bytes)
{
    node_datagram_received(context, data, bytes);
}

static bool ask_majority(void *context)
{
    return node_majority(context);
}

enum status loop_start(struct node *node, const struct boot_config *boot,
                       const struct boot_network *network)
{
    static struct net_events events = {
        .link_up = tell_link_up,
        .link_data = tell_link_data,
        .link_down = tell_link_down,
        .world_frame = tell_world_frame,
        .time = tell_time,
        .arp = tell_arp,
        .datagram = tell_datagram,
        .majority = ask_majority,
    };
    events.context = node;
    return net_start(boot, network, &events);
}

/* Off, or as good as off where the machine does not obey. */
static _Noreturn void end_machine(void)
{
    cores_stop();
    log_flush();
    disk_shut_down();
    log_format(LOG_WARNING, "power: this node has ended in order; if the machine does not switch "
                            "itself off, it may be switched off now");
    watchdog_stop();
    power_off();
    for (;;) {
        timer_arm(UINT64_MAX);
        processor_idle();
    }
}

void loop_reboot(void)
{
    net_flush();
    log_flush();
    disk_shut_down();
    processor_reset();
}

/* `node` is NULL if none runs. */
static void heed_power_button(struct node *node)
{
    static bool leaving;
    if (!leaving && power_button_pressed()) {
        leaving = true;
        log_format(LOG_WARNING, "power: the button was pressed: this node ends, and gives the world away first if it runs here");
    }
    if (leaving && (node == NULL || node_leave(node)) && (agent == NULL || agent->sync())) {
        net_flush();
        end_machine();
    }
}

void loop_set_agent(const struct loop_agent *built_in)
{
    agent = built_in;
}

void loop_end_node(void)
{
    node_has_ended = true;
    cores_stop();
    net_stop();
}

static uint64_t devices_deadline_ns(uint64_t now_ns)
{
    return earliest(earliest(net_next_deadline_ns(), pci_next_deadline_ns()),
                    now_ns + LOOP_ROUND_NS_MAX);
}

void loop_run_without_node(uint64_t (*poll)(uint64_t now_ns))
{
    log_defer();
    for (;;) {
        const uint64_t interrupts = trap_interrupt_count();
        watchdog_feed();
        pci_poll();
        bool more = disk_poll();
        more |= net_poll();
        heed_power_button(NULL);
        uint64_t deadline_ns = poll(timer_now_ns());
        net_flush();
        deadline_ns = earliest(deadline_ns, log_poll());
        const uint64_t now_ns = timer_now_ns();
        deadline_ns = earliest(deadline_ns, devices_deadline_ns(now_ns));
        if (!more && deadline_ns > now_ns && trap_interrupt_count() == interrupts) {
            timer_arm(deadline_ns);
            processor_idle();
        }
    }
}

/* Returns when it is due again, or never if it ends the node. */
static uint64_t run_agent(void)
{
    if (agent == NULL) {
        return UINT64_MAX;
    }
    watchdog_feed();
    const uint64_t deadline_ns = agent->poll(timer_now_ns());
    if (node_has_ended) {
        loop_run_without_node(agent->poll);
    }
    return deadline_ns;
}

/* Returns when the node is due again. */
static uint64_t tick_node(struct node *node)
{
    node_tick(node);
    heed_power_button(node);
    poll_cores();
    const uint64_t deadline_ns = node_deadline_ns(node);
    if (deadline_ns > timer_now_ns()) {
        return deadline_ns;
    }
    /* The tick has made more due. That costs less now than after a turn of the world, which the
     * timer would have to end. */
    node_tick(node);
    poll_cores();
    return node_deadline_ns(node);
}

/* Returns when the log is due again. */
static uint64_t flush_output(void)
{
    net_flush();
    return log_poll();
}

/* True: that has stopped the world, so the node has work. */
static bool preempt_for_news(struct node *node)
{
    if (!has_programs(node) || !node_world_runnable(node)) {
        return false;
    }
    struct user_registers *registers = (struct user_registers *)node_world_registers(node);
    programs_heed_history(node, registers);
    if (node_world_runnable(node)) {
        programs_heed_frames(node, registers);
    }
    return !node_world_runnable(node);
}

/* Until the deadline, but for WORLD_TURN_NS_MIN at least. */
static void give_turn(struct node *node, uint64_t now_ns, uint64_t deadline_ns)
{
    static uint64_t missed_ns; /* since when the world has waited for a page; 0: it has not */
    const uint64_t least_until_ns = now_ns + WORLD_TURN_NS_MIN;
    if (has_programs(node)) {
        void *registers = node_world_registers(node);
        if (missed_ns != 0) {
            programs_count_wait(registers, now_ns - missed_ns);
        }
        deadline_ns = earliest(deadline_ns, programs_tick_due_ns(registers, now_ns));
    }
    timer_arm(deadline_ns < least_until_ns ? least_until_ns : deadline_ns);
    run_world(node, now_ns);
    missed_ns = node_world_awaits_page(node) ? timer_now_ns() : 0;
}

static void idle(struct node *node, bool is_emulated, uint64_t now_ns, uint64_t deadline_ns)
{
    if (is_emulated && run_dry(node, now_ns)) {
        return;
    }
    timer_arm(deadline_ns);
    halt();
}

void loop_run(struct node *node, bool is_emulated)
{
    log_defer();
    for (;;) {
        const uint64_t interrupts = trap_interrupt_count();
        bool more = deliver(node);
        uint64_t deadline_ns = run_agent();
        deadline_ns = earliest(deadline_ns, tick_node(node));
        deadline_ns = earliest(deadline_ns, flush_output());
        /* A read or a probe has waited, and may have taken another device's interrupt too. */
        more |= trap_interrupt_count() != interrupts;

        const uint64_t now_ns = timer_now_ns();
        deadline_ns = earliest(deadline_ns, devices_deadline_ns(now_ns));
        more |= preempt_for_news(node);
        if (node_world_runnable(node)) {
            give_turn(node, now_ns, more ? now_ns : deadline_ns);
        } else if (!more && deadline_ns > now_ns) {
            idle(node, is_emulated, now_ns, deadline_ns);
        }
    }
}
