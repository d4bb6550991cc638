#include "objects/linux/events/fasync.h"

#include <asm-generic/errno.h>
#include <asm/siginfo.h>
#include <asm/signal.h>
#include <asm/sockios.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <stdlib.h>

#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"

enum { LAST_SIGNAL = 64 };

struct listener {
    struct observer observer; /* first: of the file, while it is on */
    bool on;
    int number;
    int kind, id;  /* 0: nobody */
    int signal;    /* 0: the usual one */
    uint32_t user; /* who chose `id`: the signal goes only where this user may send one */
};

struct owner {
    int32_t kind, id;
};

static struct listener *listener_of(struct file *file)
{
    if (file->listener != NULL)
        return file->listener;
    return file->listener = calloc(1, sizeof *file->listener);
}

void listener_forget(struct file *file)
{
    if (file->listener == NULL)
        return;
    observer_leave(&file->listener->observer);
    free(file->listener);
    file->listener = NULL;
}

int64_t listener_switch(struct file *file, int number, bool on)
{
    if (!on && file->listener == NULL)
        return 0;
    struct listener *listener = listener_of(file);
    if (listener == NULL)
        return -ENOMEM;
    if (on && !listener->on) {
        listener->number = number;
        listener->observer.kind = OBSERVER_LISTENER;
        observer_join(&listener->observer, file);
    } else if (!on) {
        observer_leave(&listener->observer);
    }
    listener->on = on;
    return 0;
}

static bool may_signal(uint32_t user, const struct credentials *target)
{
    return user == 0 || user == target->uids[REAL] || user == target->uids[SAVED];
}

static int64_t set_owner(struct file *file, int kind, int id)
{
    bool exists = id == 0 || (kind == F_OWNER_TID ? task_of(id) != NULL : process_of(id) != NULL);
    for (const struct process *process = processes_next(NULL);
         kind == F_OWNER_PGRP && process != NULL; process = processes_next(process))
        exists = exists || process->pgid == id;
    if (!exists)
        return -ESRCH;
    struct listener *listener = listener_of(file);
    if (listener == NULL)
        return -ENOMEM;
    const struct credentials *own = credentials_current();
    listener->user = own->uids[may_signal(own->uids[EFFECTIVE], own) ? EFFECTIVE : REAL];
    listener->kind = kind;
    listener->id = id;
    return 0;
}

/* As F_SETOWN has it: groups are negative. */
static int64_t set_by_sign(struct file *file, int id)
{
    if (id == INT32_MIN)
        return -EINVAL;
    return set_owner(file, id < 0 ? F_OWNER_PGRP : F_OWNER_PID, pid_to_id(id < 0 ? -id : id));
}

static int by_sign(const struct listener *listener)
{
    return listener == NULL                 ? 0
           : listener->kind == F_OWNER_PGRP ? -pid_of(listener->id)
                                            : pid_of(listener->id);
}

int64_t listener_control(struct file *file, int command, uint64_t argument)
{
    struct listener *listener = file->listener;
    struct owner owner = {F_OWNER_TID, 0};
    switch (command) {
    case F_SETOWN:
        return set_by_sign(file, (int)argument);
    case F_GETOWN:
        return by_sign(listener);
    case F_SETOWN_EX:
        if (!program_take(&owner, argument, sizeof owner))
            return -EFAULT;
        if (owner.kind < F_OWNER_TID || owner.kind > F_OWNER_PGRP)
            return -EINVAL;
        return set_owner(file, owner.kind, pid_to_id(owner.id));
    case F_GETOWN_EX:
        if (listener != NULL)
            owner = (struct owner){listener->kind, pid_of(listener->id)};
        return program_give(argument, &owner, sizeof owner) ? 0 : -EFAULT;
    case F_GETSIG:
        return listener == NULL ? 0 : listener->signal;
    case F_SETSIG:
        if (argument > LAST_SIGNAL)
            return -EINVAL;
        listener = listener_of(file);
        if (listener == NULL)
            return -ENOMEM;
        listener->signal = (int)argument;
        return 0;
    default:
        return -EINVAL;
    }
}

int64_t listener_ioctl(struct file *file, uint32_t request, uint64_t argument)
{
    int32_t id;
    switch (request) {
    case FIOSETOWN:
    case SIOCSPGRP:
        return program_take(&id, argument, sizeof id) ? set_by_sign(file, id) : -EFAULT;
    case FIOGETOWN:
    case SIOCGPGRP:
        return ioctl_put_int(argument, by_sign(file->listener));
    default:
        return -ENOTTY;
    }
}

static void signal_owner(const struct listener *listener, const struct signal_info *info)
{
    if (listener->kind == F_OWNER_TID) {
        struct task *task = task_of(listener->id);
        if (task != NULL && may_signal(listener->user, &task->cred))
            signal_send_info(task->process, task, info);
        return;
    }
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if ((listener->kind == F_OWNER_PGRP ? process->pgid : process->id) != listener->id ||
            !may_signal(listener->user, &process->cred))
            continue;
        if (listener->kind == F_OWNER_PGRP)
            signals_note_group(process, info->number);
        signal_send_info(process, NULL, info);
    }
}

void listener_report_urgent(const struct file *file)
{
    const struct signal_info info = {.number = SIGURG, .code = SI_KERNEL};
    if (file->listener != NULL && file->listener->id != 0)
        signal_owner(file->listener, &info);
}

static void report(const struct listener *listener, unsigned ready)
{
    int number = listener->signal == 0 ? SIGIO : listener->signal;
    struct signal_info info = {.number = number, .code = SI_KERNEL};
    if (listener->signal != 0) {
        bool reads = (ready & POLLIN) != 0;
        info.code = (ready & POLLMSG) != 0 ? POLL_MSG : reads ? POLL_IN : POLL_OUT;
        info.words[0] =
            ready & (reads ? POLLIN | POLLRDNORM | POLLMSG : POLLOUT | POLLWRNORM | POLLWRBAND);
        info.words[1] = (uint32_t)listener->number;
    }
    signal_owner(listener, &info);
}

bool listener_begin_lease(struct file *file, int number)
{
    struct listener *listener = listener_of(file);
    if (listener == NULL)
        return false;
    listener->number = number;
    return listener->id != 0 || set_owner(file, F_OWNER_PID, process_current()->id) == 0;
}

void listener_break_lease(const struct file *file)
{
    if (file->listener->id != 0)
        report(file->listener, POLLIN | POLLRDNORM | POLLMSG);
}

void listener_end_lease(struct file *file)
{
    file->listener->id = file->listener->signal = 0;
}

/* Sending the signal may itself cause an event, on a signalfd. */
void listener_note_change(const struct observer *observer)
{
    static bool reports;
    const struct listener *listener = (const struct listener *)observer;
    if (reports || listener->id == 0)
        return;
    reports = true;
    report(listener, file_ready(observer->file));
    reports = false;
}
