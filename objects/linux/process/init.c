#include "objects/linux/process/init.h"

#include <asm-generic/errno.h>
#include <linux/capability.h>
#include <linux/reboot.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/signals/numbers.h"

#define FORCED                                                                            \
    (SIGNAL_BIT(SIGILL) | SIGNAL_BIT(SIGTRAP) | SIGNAL_BIT(SIGBUS) | SIGNAL_BIT(SIGFPE) | \
     SIGNAL_BIT(SIGSEGV) | SIGNAL_BIT(SIGSYS) | SIGNAL_BIT(SIGKILL))

struct init_state {
    enum { INIT_NONE, INIT_OF_SYSTEM, INIT_OF_IMAGE } kind;
    enum init_request request;
    int reserved_for; /* a parent; 0: the world */
    bool is_reserved, has_broadcast;
    uint16_t boot_id_mask[8];
    uint64_t reserved[4];
};

STATE_VARIABLE(struct init_state, init);

bool init_reserve(const struct process *parent)
{
    STATE(init).reserved_for = parent == NULL ? 0 : parent->id;
    STATE(init).is_reserved = process_of(INIT_ID) == NULL;
    return STATE(init).is_reserved;
}

void init_cancel_reservation(void)
{
    STATE(init).is_reserved = false;
}

bool init_take_reservation(const struct process *parent)
{
    if (!STATE(init).is_reserved || STATE(init).reserved_for != (parent == NULL ? 0 : parent->id))
        return false;
    STATE(init).is_reserved = STATE(init).has_broadcast = false;
    STATE(init).kind = parent == NULL ? INIT_OF_SYSTEM : INIT_OF_IMAGE;
    pid_namespaces_forget(INIT_ID);
    return true;
}

struct process *init_process(void)
{
    struct process *process = STATE(init).kind == INIT_NONE ? NULL : process_of(INIT_ID);
    return process == NULL || process->ending || process->ended ? NULL : process;
}

bool init_is_of_system(const struct process *process)
{
    return process->id == INIT_ID && STATE(init).kind == INIT_OF_SYSTEM;
}

/* --- Orphans ---------------------------------------------------------------------------------- */

bool init_is_guest(const struct process *process)
{
    return process->parent == INIT_ID && process->parent_task == 0;
}

/* True of the ancestor itself, too. `process` may be NULL. */
static bool descends_from(const struct process *process, int ancestor)
{
    for (unsigned i = 0; i < PROCESSES_MAX && process != NULL; i++) {
        if (process->id == ancestor)
            return true;
        process = init_is_guest(process) ? NULL : process_of(process->parent);
    }
    return false;
}

void init_adopt(struct process *orphan)
{
    const struct process *first = init_process();
    const bool is_child_subreaper = first != NULL && !descends_from(first, orphan->id);
    const bool is_own =
        is_child_subreaper && (init_is_of_system(first) || descends_from(orphan, INIT_ID));
    orphan->parent = is_child_subreaper ? INIT_ID : 0;
    orphan->parent_task = is_own ? INIT_ID : 0;
}

void init_note_end(const struct process *process)
{
    if (init_is_of_system(process) && STATE(init).request == INIT_NOTHING)
        STATE(init).request = INIT_DIED;
    if (STATE(init).has_broadcast && process->parent != INIT_ID && init_process() != NULL)
        signal_send(init_process(), NULL, SIGCHLD);
}

/* --- Signals ---------------------------------------------------------------------------------- */

bool init_ignores(const struct process *process, const struct signal_info *info)
{
    const bool is_nested = process->pid_namespace != NULL;
    const bool is_init = is_nested ? pid_namespace_is_init(process)
                                   : process->id == INIT_ID && STATE(init).kind != INIT_NONE;
    if (!is_init || process->actions[info->number].handler != HANDLER_DEFAULT)
        return false;
    if (is_nested && (SIGNAL_BIT(info->number) & SIGNALS_ALWAYS) != 0)
        return false; /* kill.c has dropped those that come from inside */
    if (info->code > 0)
        return (SIGNAL_BIT(info->number) & FORCED) == 0;
    if (is_nested || init_is_of_system(process) || info->code == SI_TIMER)
        return true;
    return descends_from(process_of((int)(uint32_t)info->words[0]), INIT_ID);
}

bool init_spares(const struct process *process)
{
    if (process->id == INIT_ID)
        return STATE(init).kind != INIT_NONE || process->cred.uids[REAL] == 0;
    return STATE(init).kind == INIT_OF_IMAGE && descends_from(process_current(), INIT_ID) &&
           !descends_from(process, INIT_ID);
}

void init_note_broadcast(void)
{
    if (init_is_of_system(process_current()))
        STATE(init).has_broadcast = true;
}

bool init_overlooks(const struct process *process)
{
    return init_is_of_system(process_current()) &&
           (process->is_builtin ||
            (STATE(init).has_broadcast && process->ended && process->parent != INIT_ID));
}

/* --- Reboots ---------------------------------------------------------------------------------- */

enum init_request init_take_request(void)
{
    const enum init_request request = STATE(init).request;
    if (request != INIT_NOTHING)
        STATE(init).request = INIT_NOTHING;
    return request;
}

void init_new_boot_id(void)
{
    abi_entropy(STATE(init).boot_id_mask, sizeof STATE(init).boot_id_mask);
}

void init_adjust_boot_id(uint16_t id[8])
{
    for (unsigned i = 0; i < 8; i++)
        id[i] ^= STATE(init).boot_id_mask[i];
}

static int64_t request_end(enum init_request request)
{
    STATE(init).request = request;
    if (!process_current()->is_builtin)
        process_end(process_current(), 0);
    return 0;
}

/* The parent of process 1 learns from the signal what was asked for. */
static int64_t end_namespace(uint32_t command)
{
    const bool restarts =
        command == LINUX_REBOOT_CMD_RESTART || command == LINUX_REBOOT_CMD_RESTART2;
    if (!restarts && command != LINUX_REBOOT_CMD_HALT && command != LINUX_REBOOT_CMD_POWER_OFF)
        return -EINVAL;
    process_end(pid_namespace_init(pid_namespace_current()), restarts ? SIGHUP : SIGINT);
    process_end(process_current(), 0);
    return 0;
}

int64_t linux_reboot(uint32_t magic, uint32_t second_magic, uint32_t command, uint64_t argument)
{
    char first_byte;
    if (!credentials_capable(credentials_current(), CAP_SYS_BOOT))
        return -EPERM;
    if (magic != LINUX_REBOOT_MAGIC1 ||
        (second_magic != LINUX_REBOOT_MAGIC2 && second_magic != LINUX_REBOOT_MAGIC2A &&
         second_magic != LINUX_REBOOT_MAGIC2B && second_magic != LINUX_REBOOT_MAGIC2C))
        return -EINVAL;
    if (pid_namespace_current() != NULL)
        return end_namespace(command);
    switch (command) {
    case LINUX_REBOOT_CMD_CAD_ON:
    case LINUX_REBOOT_CMD_CAD_OFF:
        return 0; /* there is no keyboard */
    case LINUX_REBOOT_CMD_RESTART:
        return request_end(INIT_REBOOT);
    case LINUX_REBOOT_CMD_RESTART2:
        return program_take(&first_byte, argument, 1) ? request_end(INIT_REBOOT) : -EFAULT;
    case LINUX_REBOOT_CMD_HALT:
    case LINUX_REBOOT_CMD_POWER_OFF:
        return request_end(INIT_HALT);
    default:
        return -EINVAL;
    }
}
