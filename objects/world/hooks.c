/* What Python, the desktop and the boot add to system calls. */
#include "objects/linux/entry/hooks.h"

#include <asm-generic/errno.h>

#include "include/world/object_servers.h"
#include "include/world/world_identity.h"
#include "objects/core/abi_calls.h"
#include "objects/core/limits.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/process.h"
#include "objects/ssh/owner.h"
#include "objects/world/access/record.h"
#include "objects/world/boot/boot.h"
#include "objects/world/defects.h"
#include "objects/world/python/desktop.h"
#include "objects/world/python/installation.h"
#include "objects/world/python/loss.h"
#include "objects/world/python/python.h"
#include "objects/world/python/requests.h"
#include "objects/world/python/servers.h"
#include "objects/world/services/places.h"

static int64_t get_identity(uint64_t address)
{
    struct world_identity identity = {.history =
                                          abi_info()->history + access_record_grant_removals()};
    struct owner_keys keys;
    owner_read(&keys);
    memcpy(identity.cluster, keys.admins.identity, sizeof identity.cluster);
    return program_give(address, &identity, sizeof identity) ? 0 : -EFAULT;
}

static bool answer_prctl(int option, const uint64_t arguments[4], int64_t *result)
{
    if (option == WORLD_GET_IDENTITY) {
        *result = get_identity(arguments[0]);
        return true;
    }
    if (option == SERVICES_CONTROL) {
        *result = pid_namespace_current() != NULL ? -EPERM : boot_answer(arguments[0]);
        return true;
    }
    if (option == SERVER_CONTROL) {
        *result = servers_answer(arguments[0], arguments[1]);
        return true;
    }
    if (option == WITHDRAWALS_CONTROL) {
        *result = access_record_answer(arguments[0], arguments[1], arguments[2]);
        return true;
    }
    if (option != PYTHON_CONTROL)
        return false;
    *result = pid_namespace_confines_caller()
                  ? -EPERM
                  : python_answer(arguments[0], arguments[1], arguments[2], arguments[3]);
    return true;
}

/* A client of WORLD_PORT is root. The desktop asks for a key, but its clients use up connections
 * that the owner needs. */
static bool is_admin_port(unsigned port)
{
    return port == WORLD_PORT || (port == WEB_PORT && desktop_listens());
}

static void note_ending(struct process *process)
{
    if (process->is_builtin)
        loss_begin(process);
    else
        servers_note_ending(process);
}

static bool hold_task(void)
{
    return process_current()->is_builtin ? loss_hold_task() : servers_hold_task();
}

const struct syscall_hooks syscall_hooks = {.clone = seats_hand_on,
                                            .prctl = answer_prctl,
                                            .is_admin_port = is_admin_port,
                                            .undone = defects_forbid_call,
                                            .view = installation_view,
                                            .close = seats_note_close,
                                            .may_map = seats_may_take,
                                            .unmapped = seats_give_back,
                                            .ending = note_ending,
                                            .survives = hold_task};
