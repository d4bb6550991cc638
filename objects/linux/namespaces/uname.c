#include "objects/linux/namespaces/uname.h"

#include <asm-generic/errno.h>
#include <linux/sysinfo.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/memory/meminfo.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/namespace.h"
#include "objects/linux/process/load.h"
#include "objects/linux/process/task.h"

char system_names[2][SYSTEM_NAME_BYTES] = {"world", "(none)"};
uint32_t system_name_changes[2];

struct uts_namespace {
    char names[2][SYSTEM_NAME_BYTES];
};

char *system_name(unsigned which)
{
    struct uts_namespace *namespace = namespace_current(NAMESPACE_UTS);
    return namespace == NULL ? system_names[which] : namespace->names[which];
}

struct uts_namespace *uts_namespace_new(void)
{
    struct uts_namespace *namespace = malloc(sizeof *namespace);
    for (unsigned which = 0; namespace != NULL && which < 2; which++)
        memcpy(namespace->names[which], system_name(which), SYSTEM_NAME_BYTES);
    return namespace;
}

int64_t linux_uname(uint64_t user_at)
{
    char names[6][SYSTEM_NAME_BYTES] = {"Linux", "", "6.1.0", "#1 Eidolon", "x86_64", ""};
    memcpy(names[1], system_name(0), sizeof names[1]);
    memcpy(names[5], system_name(1), sizeof names[5]);
    return program_give(user_at, names, sizeof names) ? 0 : -EFAULT;
}

void system_set_name(unsigned which, const char *name, size_t bytes)
{
    memset(system_name(which), 0, SYSTEM_NAME_BYTES);
    memcpy(system_name(which), name, bytes < SYSTEM_NAME_BYTES ? bytes : SYSTEM_NAME_BYTES - 1);
    system_name_changes[which]++;
    task_event(&system_name_changes[which]);
}

static int64_t set_name(unsigned which, uint64_t user_at, int bytes)
{
    char wanted[SYSTEM_NAME_BYTES] = {0};
    if (!credentials_capable(credentials_current(), CAP_SYS_ADMIN))
        return -EPERM;
    if (bytes < 0 || bytes >= SYSTEM_NAME_BYTES)
        return -EINVAL;
    if (!program_take(wanted, user_at, (size_t)bytes))
        return -EFAULT;
    system_set_name(which, wanted, (size_t)bytes);
    return 0;
}

int64_t linux_sethostname(uint64_t name, int bytes)
{
    return set_name(0, name, bytes);
}

int64_t linux_setdomainname(uint64_t name, int bytes)
{
    return set_name(1, name, bytes);
}

int64_t linux_sysinfo(uint64_t user_at)
{
    const struct meminfo memory = meminfo_read();
    struct sysinfo info = {.uptime = (int64_t)(timeline_now_ns(TIMELINE_BOOT) / 1000000000u),
                           .totalram = memory.total,
                           .freeram = memory.free,
                           .sharedram = memory.shared,
                           .totalswap = memory.swap_total,
                           .freeswap = memory.swap_free,
                           .mem_unit = 1};
    unsigned runnable;
    info.procs = (uint16_t)load_count_tasks(&runnable);
    for (unsigned i = 0; i < 3; i++)
        info.loads[i] = load_averages()[i];
    return program_give(user_at, &info, sizeof info) ? 0 : -EFAULT;
}
