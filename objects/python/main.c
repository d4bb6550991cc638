/* The world at its birth: memory is laid out, the runtime and the network come up, session `main` begins; then the scheduler runs for
 * ever. After that there is no start again: every later start is a resume, between two instructions. */
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

#include "py/mpstate.h"
#include "py/runtime.h"

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/entropy.h"
#include "objects/core/history.h"
#include "objects/core/limits.h"
#include "objects/core/threads.h"
#include "objects/network/network.h"
#include "objects/python/language.h"
#include "objects/python/memory.h"
#include "objects/python/tree.h"
#include "objects/session/exec.h"
#include "objects/session/places.h"
#include "objects/session/port.h"
#include "objects/session/screen.h"
#include "objects/session/session.h"
#include "objects/session/viewers.h"
#include "objects/ssh/port_ssh.h"
#include "objects/ssh/ssh_memory.h"
#include "objects/web/browsers.h"
#include "objects/web/port_web.h"
#include "objects/web/socket.h"
#include "objects/web/state.h"

/* start.S has these numbers. */
_Static_assert(ABI_INFO_ADDRESS == 0x10000000, "start.S");
_Static_assert(offsetof(struct abi_info, stack_base) == 24 && offsetof(struct abi_info, stack_bytes) == 32, "start.S");

#define HEAP_BYTES_MIN (7168u * 1024u)    /* its reserve is a seventh of it then; programs have the rest */
#define HEAP_BYTES_WANTED (8192u * 1024u) /* before anything else has more than it needs */

_Noreturn void world_main(void);

uintptr_t __stack_chk_guard;
_Noreturn void __stack_chk_fail(void);

_Noreturn void __stack_chk_fail(void)
{
    world_stop("a buffer on a stack of the world was overrun");
}

extern const struct port_service port_session, port_terminal, port_files, port_sessions, port_exec;
const struct port_service *const port_services[] = {&port_session, &port_terminal, &port_files, &port_sessions, &port_exec,
                                                    &port_ssh, &port_web, NULL};

static bool poll_is_due(void)
{
    return viewers_poll_is_due() || execs_poll_is_due() || port_poll_is_due() || port_ssh_poll_is_due() || sockets_poll_is_due() || network_poll_is_due();
}

/* Restored from a backup: nothing that others know of the former history goes on, and numbers that nobody should guess are other ones. */
static void begin_history(void)
{
    network_end_history();
    python_random_anew();
    history_take();
}

/* Frames come in, what sessions and programs said goes out. What clients are sent needs timers too, or is on its way to a program of
 * the world. */
static uint64_t poll(uint64_t now_ns)
{
    if (history_is_new())
        begin_history();
    network_poll(now_ns);
    sessions_poll();
    viewers_poll();
    uint64_t places_due_ns = places_poll(now_ns);
    execs_poll();
    port_ssh_poll();
    sockets_poll();
    uint64_t port_due_ns = port_poll(now_ns);
    uint64_t browsers_due_ns = browsers_poll(now_ns);
    uint64_t network_due_ns = network_plan(now_ns);
    if (poll_is_due())
        return now_ns;
    uint64_t due_ns = network_due_ns < port_due_ns ? network_due_ns : port_due_ns;
    due_ns = places_due_ns < due_ns ? places_due_ns : due_ns;
    return browsers_due_ns < due_ns ? browsers_due_ns : due_ns;
}

static const struct threads_hooks hooks = {.poll = poll, .poll_is_due = poll_is_due, .enter = session_enter, .leave = session_leave};

/* What the heap can spare: in the smallest worlds next to nothing. */
static size_t spare_bytes(void)
{
    size_t bytes = abi_info()->heap_bytes, needed = threads_stack_bytes() + HEAP_BYTES_WANTED;
    return bytes > needed ? bytes - needed : 0;
}

/* 1/`part` of the memory behind the image, if there is so much to spare. */
static size_t share_bytes(size_t part, size_t spare)
{
    size_t share = abi_info()->heap_bytes / part;
    return (share < spare ? share : spare) & ~(size_t)(ABI_PAGE_BYTES - 1);
}

static size_t ssh_bytes(void)
{
    size_t bytes = share_bytes(SSH_MEMORY_SHARE, spare_bytes());
    return bytes > SSH_MEMORY_BYTES_MIN ? bytes : SSH_MEMORY_BYTES_MIN;
}

static size_t screens_bytes(void)
{
    size_t spare = spare_bytes();
    return share_bytes(SCREENS_MEMORY_SHARE, spare > ssh_bytes() ? spare - ssh_bytes() : 0);
}

static void check_abi(void)
{
    const volatile struct abi_info *info = abi_info();
    if (info->magic != ABI_MAGIC || info->version < ABI_VERSION_OLDEST)
        world_stop("the kernel is older than this world: it speaks an earlier version of the world ABI");
    if (info->heap_bytes < threads_stack_bytes() + HEAP_BYTES_MIN + SSH_MEMORY_BYTES_MIN)
        world_stop("the world's memory is too small: threads, network and heap need 32 MiB");
}

__attribute__((no_stack_protector)) _Noreturn void world_main(void)
{
    const volatile struct abi_info *info = abi_info();
    check_abi();
    abi_entropy(&__stack_chk_guard, sizeof __stack_chk_guard);
    entropy_init();
    history_init();
    uint8_t *heap = (uint8_t *)info->heap_base;
    size_t taken = threads_init(heap, info->heap_bytes, &hooks);
    screens_init(heap + taken, screens_bytes());
    taken += screens_bytes();
    ssh_memory_init(heap + taken, ssh_bytes());
    taken += ssh_bytes();
    mp_cstack_init_with_top((void *)(info->stack_base + info->stack_bytes), info->stack_bytes);
    memory_init(heap + taken, info->heap_bytes - taken, info->stack_base + info->stack_bytes);
    tree_init();
    mp_init();
    network_init();
    port_init();
    port_ssh_init();
    static struct web web_state;
    web = &web_state;
    CHECK(port_web_open());
    sessions_init(&language_python);
    char line[80];
    (void)snprintf(line, sizeof line, "world %u begins: %u KiB of heap", (unsigned)info->world_number,
                   (unsigned)((info->heap_bytes - taken) / 1024));
    console_log(line);
    threads_run();
}
