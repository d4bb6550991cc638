/* Job control: whose controlling terminal it is, who is in the foreground, and hangups. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>

#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/process/groups.h"
#include "objects/linux/signals/numbers.h"
#include "objects/linux/terminals/pty.h"

struct terminal *jobs_own_terminal(void)
{
    const struct process *process = process_current();
    return process->has_left_terminal ? NULL : terminal_controlling(process->sid);
}

void jobs_signal_foreground(const struct terminal *terminal, int number)
{
    if (terminal->group > 0)
        group_signal(terminal->group, terminal->session, number);
}

int64_t jobs_check(const struct terminal *terminal, int signal)
{
    const struct process *process = process_current();
    if (process == NULL || process->sid != terminal->session || process->pgid == terminal->group ||
        process->has_left_terminal)
        return 0;
    if ((task_current()->blocked & SIGNAL_BIT(signal)) != 0 || signal_is_ignored(process, signal))
        return signal == SIGTTIN ? -EIO : 0;
    if (group_is_orphaned(process->pgid))
        return -EIO;
    group_signal(process->pgid, process->sid, signal);
    return -ERESTARTSYS;
}

void line_signal(struct line *line, int number)
{
    jobs_signal_foreground((const struct terminal *)line, number);
}

void terminal_set_session(struct terminal *terminal, int session)
{
    terminal->session = terminal->group = session;
}

void terminal_set_window(struct terminal *terminal, uint16_t rows, uint16_t columns)
{
    if (terminal->window[0] == rows && terminal->window[1] == columns)
        return;
    terminal->window[0] = rows;
    terminal->window[1] = columns;
    jobs_signal_foreground(terminal, SIGWINCH);
}

uint32_t terminal_of_session(int session, int *group)
{
    const struct terminal *terminal = terminal_controlling(session);
    if (terminal == NULL || session == 0)
        return 0;
    *group = terminal->group;
    return terminal->inode == NULL ? 0 : terminal->inode->rdev;
}

void terminals_end_session(int session)
{
    struct terminal *terminal = terminal_controlling(session);
    if (terminal == NULL)
        return;
    jobs_signal_foreground(terminal, SIGHUP);
    jobs_signal_foreground(terminal, SIGCONT);
    terminal->session = terminal->group = 0;
}

/* Only the first process of a session that has no terminal yet may take one; root also one that
 * others have. As /dev/tty then opens it for reading, the file must allow that. */
int64_t jobs_acquire(const struct file *file, bool steals)
{
    struct terminal *terminal = file->state;
    const struct process *process = process_current();
    bool is_admin = credentials_capable(credentials_current(), CAP_SYS_ADMIN);
    bool reads = (file->flags & O_ACCMODE) == O_RDONLY || (file->flags & O_ACCMODE) == O_RDWR;
    if (terminal->session == process->id)
        return 0;
    if (process->sid != process->id || terminal_controlling(process->sid) != NULL ||
        (terminal->session != 0 && !(steals && is_admin)) || (!reads && !is_admin))
        return -EPERM;
    terminal_set_session(terminal, process->sid);
    return 0;
}

int64_t jobs_release(struct terminal *terminal)
{
    struct process *process = process_current();
    if (terminal != jobs_own_terminal())
        return -ENOTTY;
    if (process->sid == process->id)
        terminals_end_session(process->sid);
    else
        process->has_left_terminal = true;
    return 0;
}

int64_t jobs_set_foreground(struct terminal *terminal, int group)
{
    const struct process *self = process_current(), *found = NULL;
    const int64_t error = jobs_check(terminal, SIGTTOU);
    if (error != 0 || terminal->session != self->sid || self->has_left_terminal)
        return error == -ERESTARTSYS ? error : -ENOTTY;
    if (group < 0)
        return -EINVAL;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process))
        found = process->pgid == group ? process : found;
    if (found == NULL)
        return -ESRCH;
    if (found->sid != self->sid)
        return -EPERM;
    terminal->group = group;
    return 0;
}

void jobs_hang_up(const struct terminal *terminal)
{
    struct process *leader = process_of(terminal->session);
    jobs_signal_foreground(terminal, SIGHUP);
    jobs_signal_foreground(terminal, SIGCONT);
    if (leader != NULL && leader->pgid != terminal->group) {
        signal_send(leader, NULL, SIGHUP);
        signal_send(leader, NULL, SIGCONT);
    }
}

void jobs_revoke(struct terminal *terminal)
{
    jobs_hang_up(terminal);
    terminal->session = terminal->group = 0;
    terminal->hangups++;
    line_flush(&terminal->line);
    line_init(&terminal->line, terminal->keys, terminal->screen);
    task_event(terminal->keys);
    task_event(terminal->screen);
}

int64_t linux_vhangup(void)
{
    struct terminal *terminal = jobs_own_terminal();
    if (!credentials_capable(credentials_current(), CAP_SYS_TTY_CONFIG))
        return -EPERM;
    if (terminal != NULL)
        jobs_revoke(terminal);
    return 0;
}
