/* The world's first boot and the scheduler's poll loop. */
#include <stddef.h>
#include <stdio.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/entropy.h"
#include "objects/core/gates.h"
#include "objects/core/history.h"
#include "objects/core/limits.h"
#include "objects/core/state.h"
#include "objects/core/threads.h"
#include "objects/linux/entry/isolation.h"
#include "objects/linux/entry/registers.h"
#include "objects/linux/files/dropping.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/kmsg.h"
#include "objects/linux/files/random.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/compaction.h"
#include "objects/linux/memory/mlock.h"
#include "objects/linux/memory/sweep.h"
#include "objects/linux/memory/vdso.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/process/balance.h"
#include "objects/linux/process/lending.h"
#include "objects/linux/process/load.h"
#include "objects/linux/process/nice.h"
#include "objects/linux/process/outage.h"
#include "objects/linux/process/shares.h"
#include "objects/linux/process/task.h"
#include "objects/linux/process/throttle.h"
#include "objects/linux/process/turns.h"
#include "objects/linux/sockets/calls.h"
#include "objects/network/network.h"
#include "objects/session/exec.h"
#include "objects/session/port.h"
#include "objects/session/viewers.h"
#include "objects/ssh/port_ssh.h"
#include "objects/web/port_web.h"
#include "objects/world/access/record.h"
#include "objects/world/boot/arrival.h"
#include "objects/world/boot/boot.h"
#include "objects/world/defects.h"
#include "objects/world/health.h"
#include "objects/world/login/ssh_listeners.h"
#include "objects/world/port/port_live_update.h"
#include "objects/world/python/desktop.h"
#include "objects/world/python/python.h"
#include "objects/world/python/servers.h"
#include "objects/world/run/run.h"
#include "objects/world/screen/relay.h"
#include "objects/world/services/crash_loops.h"
#include "objects/world/update/live_update.h"

#define XSAVE_BYTES_MAX 2784 /* entry.S has room for so much */

_Noreturn void world_main(void);
_Noreturn void __stack_chk_fail(void);

uintptr_t __stack_chk_guard;

_Noreturn void __stack_chk_fail(void)
{
    world_defect("a buffer on a stack of the world was overrun");
}

/* For libsodium's assertions; the C library's own would print. */
_Noreturn void __assert_func(const char *file, int line, const char *function, const char *claim)
{
    (void)file, (void)line, (void)function;
    world_defect(claim);
}

/* What port 7000 offers; the first one is for who says nothing. */
extern const struct port_service port_greeting, port_program, port_plain, port_system,
    port_more_files, port_tar, port_session, port_terminal, port_exec, port_calls, port_trace,
    port_live_update, port_sessions, port_new_session, port_system_files, port_no_exec, port_user,
    port_settings, port_screen;
const struct port_service *const port_services[] = {
    &port_greeting,     &port_program, &port_plain,    &port_system,   &port_more_files,
    &port_tar,          &port_session, &port_terminal, &port_sessions, &port_new_session,
    &port_system_files, &port_exec,    &port_calls,    &port_trace,    &port_live_update,
    &port_ssh,          &port_no_exec, &port_web,      &port_user,     &port_settings,
    &port_screen,       NULL};

static bool poll_is_due(void)
{
    return runs_poll_is_due() || execs_poll_is_due() || viewers_poll_is_due() ||
           port_poll_is_due() || port_ssh_poll_is_due() || network_poll_is_due() ||
           dues_poll_is_due() || desktop_poll_is_due() || live_update_poll_is_due() ||
           dropping_is_due() || boot_poll_is_due() || ssh_listeners_poll_is_due() ||
           screens_poll_is_due() || lending_poll_is_due();
}

static uint64_t earlier(uint64_t one_ns, uint64_t other_ns)
{
    return one_ns < other_ns ? one_ns : other_ns;
}

STATE_VARIABLE(uint64_t, clients_scanned_ns);

/* runs_poll and port_poll look at every client. With many, that would cost more than a context
 * switch, so a busy world does it only every PORT_SCAN_NS. */
static bool scans_clients(uint64_t now_ns)
{
    if (!threads_have_runnable() || runs_poll_is_due() || port_poll_is_due() ||
        (!port_has_grown() && !runs_are_many()))
        return true;
    if (now_ns - STATE(clients_scanned_ns) < PORT_SCAN_NS)
        return false;
    STATE(clients_scanned_ns) = now_ns;
    return true;
}

static uint64_t poll(uint64_t now_ns)
{
    defects_poll();
    isolation_poll();
    balance_begin_round();
    paging_poll(now_ns);
    turns_poll(now_ns);
    load_poll(now_ns);
    live_update_poll();
    live_update_reply();
    access_record_poll(now_ns);
    if (history_is_new()) {
        vdso_update();
        network_end_history();
        python_begin_history();
        servers_begin_history();
        history_take();
    }
    uint64_t outage_due_ns = outage_poll(now_ns);
    sockets_tidy();
    budget_poll();
    mlock_poll();
    uint64_t dropping_due_ns = dropping_poll(now_ns);
    arrival_poll(python_start_ahead, python_end_ahead);
    throttle_poll(now_ns);
    network_poll(now_ns);
    uint64_t boot_due_ns = earlier(boot_poll(now_ns), crash_loops_poll(now_ns));
    const bool scans = scans_clients(now_ns);
    if (scans)
        runs_poll(!boot_holds_programs());
    uint64_t python_due_ns = earlier(python_poll(now_ns), servers_poll(now_ns));
    viewers_poll();
    uint64_t screens_due_ns = screens_poll(now_ns);
    port_ssh_poll();
    ssh_listeners_poll();
    python_due_ns = earlier(python_due_ns, desktop_poll(now_ns));
    uint64_t port_due_ns = scans ? port_poll(now_ns) : STATE(clients_scanned_ns) + PORT_SCAN_NS;
    uint64_t signals_due_ns = signals_poll(now_ns);
    uint64_t network_due_ns = network_plan(now_ns);
    uint64_t balance_due_ns = earlier(balance_poll(now_ns), load_due_ns());
    shares_poll(now_ns);
    nice_poll();
    balance_choose();
    health_poll();
    uint64_t compaction_due_ns = compaction_poll(now_ns);
    uint64_t sweep_due_ns = sweep_poll(now_ns); /* last, as the others release frames */
    if (poll_is_due())
        return now_ns;
    uint64_t due_ns = earlier(earlier(signals_due_ns, network_due_ns), boot_due_ns);
    due_ns = earlier(due_ns, earlier(throttle_due_ns(now_ns), screens_due_ns));
    due_ns = earlier(due_ns, earlier(dropping_due_ns, earlier(compaction_due_ns, sweep_due_ns)));
    due_ns = earlier(due_ns, earlier(outage_due_ns, balance_due_ns));
    return earlier(due_ns, earlier(port_due_ns, python_due_ns));
}

static void enter(struct thread *thread, uint64_t now_ns)
{
    desktop_note_turn(thread);
    task_enter(thread, now_ns);
    if (history_is_new()) /* it was frozen after this round's poll */
        vdso_update();
}

KEPT(001)
const struct threads_hooks world_hooks = {.poll = poll,
                                          .poll_is_due = poll_is_due,
                                          .enter = enter,
                                          .leave = task_leave,
                                          .event = observers_note_event,
                                          .watched_nodes = desktop_watched_nodes};

void world_report_addresses(void)
{
    abi_require(ABI_CALL_FAULT, (uint64_t)&entry_fault, (uint64_t)&entry_fault_words, 0);
    turns_init();
    if (abi_call(ABI_CALL_FOREIGN, (uint64_t)&entry_call, (uint64_t)&world_code_first,
                 (uint64_t)&world_code_end) != 0)
        world_stop("this kernel cannot run Linux programs");
    vdso_update();
    isolation_start();
    defects_start();
    paging_start();
}

/* A kernel that lets programs use AVX says so by this bit; then its registers are kept, too. */
static void look_at_processor(void)
{
    uint32_t a = 1, b, c = 0, d;
    __asm__("cpuid" : "+a"(a), "=b"(b), "+c"(c), "=d"(d));
    if ((c & (1u << 27)) != 0)
        entry_xsave = XSAVE_BYTES_MAX;
}

__attribute__((no_stack_protector)) _Noreturn void world_main(void)
{
    const volatile struct abi_info *info = abi_info();
    abi_entropy(&__stack_chk_guard, sizeof __stack_chk_guard);
    entropy_init();
    random_clear_warning();
    history_init();
    look_at_processor();
    budget_init(&world_hooks);
    live_update_init();
    network_init();
    tree_init();
    devices_init();
    world_report_addresses();
    char line[80];
    (void)snprintf(line, sizeof line, "world %u begins: Linux programs",
                   (unsigned)info->world_number);
    console_log(line);
    kmsg_print(KERN_NOTICE, "Linux version 6.1.0 (eidolon) #1 Eidolon");
    port_init();
    port_ssh_init();
    threads_run();
}
