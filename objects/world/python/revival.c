#include "objects/world/python/revival.h"

#include <asm/signal.h>
#include <linux/elf.h>
#include <linux/mman.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/process/task.h"
#include "objects/linux/signals/numbers.h"
#include "objects/world/python/jobs.h"
#include "objects/world/python/limits.h"
#include "objects/world/python/requests.h"
#include "objects/world/python/seats.h"

#define NS_PER_MS 1000000ull
#define LOCK_IS_CONTENDED 2 /* the value of glibc's futex word */

struct revival {
    int process; /* 0: none is watched */
    int status;  /* with which it was to end */
    bool has_handler;
    uint32_t last_thread; /* threads_last_number() at the crash */
    uint32_t looks;
    int suspect; /* its task that was preempted at the last look; 0: none */
    uint64_t due_ns;
    uint64_t reserved[4];
};

STATE_VARIABLE(struct revival, last_revival);

#define REVIVAL (&STATE(last_revival))

/* The handler of PYTHON_SIGNAL_ABANDON. The addresses of `functions` follow its code. */
static const char functions[][24] = {"PyGILState_Check", "PyEval_SaveThread", "PyGILState_Ensure",
                                     "PyRun_SimpleStringFlags"};
enum { FUNCTIONS = sizeof functions / sizeof *functions };
extern const char revival_handler[], revival_handler_end[];
__asm__(".pushsection .rodata\n"
        "revival_handler:\n"
        "    andq $-16, %rsp\n"
        "    movl $39, %eax\n" /* getpid */
        "    syscall\n"
        "    movl %eax, %ebx\n"
        "    movl $186, %eax\n" /* gettid */
        "    syscall\n"
        "    cmpl %eax, %ebx\n"
        "    jne 1f\n"
        "    call *revival_handler_end+16(%rip)\n"
        "    leaq 3f(%rip), %rdi\n"
        "    xorl %esi, %esi\n"
        "    call *revival_handler_end+24(%rip)\n"
        "1:  call *revival_handler_end(%rip)\n"
        "    testl %eax, %eax\n"
        "    jz 2f\n"
        "    call *revival_handler_end+8(%rip)\n"
        "2:  movl $34, %eax\n" /* pause */
        "    syscall\n"
        "    jmp 2b\n"
        "3:  .ascii \"import _sessions.jobs as jobs; \"\n"
        "    .asciz \"jobs.install = jobs.join_others = lambda: None; jobs.serve()\"\n"
        "revival_handler_end:\n"
        ".popsection");

static bool is_copy(void)
{
    return abi_info()->history == ABI_HISTORY_STILL;
}

bool revival_begin(struct process *process)
{
    if (is_copy() && budget_program_room() * PAGE_BYTES < PYTHON_REVIVAL_ROOM_BYTES)
        return false;
    *REVIVAL = (struct revival){.process = process->id, .status = process->status};
    REVIVAL->last_thread = threads_last_number();
    process->ending = process->ends_at_once = false;
    process->status = 0;
    if (is_copy())
        seats_pause();
    return true;
}

/* --- Abandoning a thread ---------------------------------------------------------------------- */

static bool read_whole(const struct inode *file, uint64_t at, void *to, size_t bytes)
{
    return inode_read(file, at, to, bytes) == bytes;
}

static bool read_section(const struct inode *file, unsigned index, Elf64_Shdr *section)
{
    Elf64_Ehdr header;
    return read_whole(file, 0, &header, sizeof header) && header.e_type == ET_EXEC &&
           index < header.e_shnum &&
           read_whole(file, header.e_shoff + index * sizeof *section, section, sizeof *section);
}

/* False: the executable does not export them all. */
static bool find_functions(const struct inode *file, uint64_t addresses[FUNCTIONS])
{
    Elf64_Shdr symbols = {0}, names;
    Elf64_Sym symbol;
    unsigned found = 0;
    for (unsigned index = 0; symbols.sh_type != SHT_DYNSYM; index++) {
        if (!read_section(file, index, &symbols))
            return false;
    }
    if (!read_section(file, symbols.sh_link, &names))
        return false;
    for (uint64_t at = 0;
         at < symbols.sh_size && read_whole(file, symbols.sh_offset + at, &symbol, sizeof symbol);
         at += sizeof symbol) {
        char name[sizeof *functions] = "";
        (void)inode_read(file, names.sh_offset + symbol.st_name, name, sizeof name);
        for (unsigned i = 0; i < FUNCTIONS; i++) {
            if (strncmp(name, functions[i], sizeof name) == 0) {
                addresses[i] = symbol.st_value;
                found |= 1u << i;
            }
        }
    }
    return found == (1u << FUNCTIONS) - 1;
}

static bool install_handler(struct process *process)
{
    const size_t bytes = (uintptr_t)revival_handler_end - (uintptr_t)revival_handler;
    const struct region code = {.prot = PROT_READ | PROT_EXEC};
    uint64_t addresses[FUNCTIONS];
    if (!find_functions(process->exe.inode, addresses))
        return false;
    const int64_t mapped = space_map(process->space, 0, PAGE_BYTES, false, &code);
    const uint64_t at = (uint64_t)mapped;
    if (mapped < 0 ||
        process_copy_by_force(process, at, (void *)(uintptr_t)revival_handler, bytes, true) < 0 ||
        process_copy_by_force(process, at + bytes, addresses, sizeof addresses, true) < 0)
        return false;
    process->actions[PYTHON_SIGNAL_ABANDON] =
        (struct signal_action){.handler = at,
                               .flags = SA_RESTORER | SA_ONSTACK | SA_NODEFER,
                               .restorer = at,
                               .blocked = SIGNAL_BIT(PYTHON_SIGNAL_STAND)};
    return true;
}

/* Its own stack may have overflowed. */
static bool abandon(struct task *task)
{
    const struct region stack = {.prot = PROT_READ | PROT_WRITE};
    const int64_t at =
        space_map(task->process->space, 0, PYTHON_REVIVAL_STACK_BYTES, false, &stack);
    if (at < 0)
        return false;
    task->sigaltstack =
        (struct alternate_stack){.base = (uint64_t)at, .bytes = PYTHON_REVIVAL_STACK_BYTES};
    task->blocked = 0;
    signal_send(task->process, task, PYTHON_SIGNAL_ABANDON);
    return true;
}

bool revival_resume_task(bool is_culprit)
{
    struct task *task = task_current();
    if (!REVIVAL->has_handler)
        REVIVAL->has_handler = install_handler(task->process);
    if (!is_culprit)
        return true;
    if (!REVIVAL->has_handler || !abandon(task)) {
        task->process->ending = true; /* another crash point would hold the same */
        task->process->status = REVIVAL->status;
        process_end(task->process, SIGKILL);
        return false;
    }
    if (!is_copy())
        jobs_abandon_own(REVIVAL->status);
    return true;
}

/* --- Threads that hold others up -------------------------------------------------------------- */

static bool computes(const struct task *task)
{
    return task->thread->state == THREAD_RUNNABLE || thread_awaits_page(task->thread);
}

/* Only while no thread computes. The locks of malloc are among the C library's variables. */
static void break_locks(struct process *process)
{
    for (struct task *task = process->first; task != NULL; task = task->next) {
        const uint64_t at = task->futex.at;
        const struct region *region =
            task->futex.where == process->space ? space_region(process->space, at) : NULL;
        uint32_t word = 0, unlocked = 0;
        if (region == NULL || region->first > at || region->inode == NULL ||
            process_copy(process, at, &word, sizeof word, false) != sizeof word)
            continue;
        if (word == LOCK_IS_CONTENDED)
            (void)process_copy(process, at, &unlocked, sizeof unlocked, true);
        if (word == LOCK_IS_CONTENDED || word == unlocked)
            signal_send(process, task, PYTHON_SIGNAL_WAKE);
    }
}

/* Not one that waits for the GIL, which is woken often but makes a system call at once. */
static bool was_preempted(const struct task *task)
{
    return task->thread->state == THREAD_RUNNABLE && task->registers != NULL &&
           task->registers->whole != 0;
}

static void look(struct process *process, bool is_impatient)
{
    const uint32_t newest = threads_last_number(); /* numbers wrap, so compare ages */
    bool any_computes = false;
    struct task *suspect = NULL;
    for (struct task *task = process->first; task != NULL; task = task->next) {
        const bool is_of_then = newest - task->thread->number >= newest - REVIVAL->last_thread;
        any_computes = any_computes || computes(task);
        if (is_of_then && task->seat.session != NULL && was_preempted(task))
            suspect = task;
    }
    if (is_impatient && suspect != NULL && suspect->id == REVIVAL->suspect && abandon(suspect))
        seats_leave(suspect);
    REVIVAL->suspect = suspect == NULL ? 0 : suspect->id;
    if (!any_computes)
        break_locks(process);
}

uint64_t revival_poll(uint64_t now_ns)
{
    if (REVIVAL->process == 0)
        return ABI_NEVER;
    if (now_ns < REVIVAL->due_ns)
        return REVIVAL->due_ns;
    struct process *process = process_of(REVIVAL->process);
    const uint64_t since_ms = (uint64_t)REVIVAL->looks++ * PYTHON_REVIVAL_LOOK_MS;
    if (process == NULL || process->ending || since_ms > PYTHON_REVIVAL_WATCH_MS) {
        REVIVAL->process = 0;
        return ABI_NEVER;
    }
    if (REVIVAL->has_handler)
        look(process, is_copy() && since_ms >= PYTHON_REVIVAL_TIMEOUT_MS);
    REVIVAL->due_ns = now_ns + PYTHON_REVIVAL_LOOK_MS * NS_PER_MS;
    return REVIVAL->due_ns;
}
