/* The requests of ioctl_tty(2), at both ends of a terminal. */
#include <asm-generic/errno.h>
#include <asm/signal.h>
#include <asm/termios.h>
#include <linux/tty.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/files/pipes.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/terminals/pty.h"

/* --- Both ends -------------------------------------------------------------------------------- */

static void empty(struct pipe *pipe)
{
    char lost[256];
    while (pipe_take(pipe, lost, sizeof lost) > 0)
        ;
}

static int64_t flush(struct terminal *terminal, uint64_t which, bool by_user)
{
    if (which > TCIOFLUSH)
        return -EINVAL;
    bool reads = which != TCOFLUSH, writes = which != TCIFLUSH;
    if (by_user ? writes : reads)
        line_flush(&terminal->line);
    if (by_user ? reads : writes)
        empty(terminal->screen);
    task_event(terminal->keys);
    task_event(terminal->screen);
    if (!by_user && terminal->packets)
        terminal->news |= (reads ? TIOCPKT_FLUSHREAD : 0) | (writes ? TIOCPKT_FLUSHWRITE : 0);
    return 0;
}

/* An ioctl request without its direction and size. */
#define NUMBER_OF(request) ((request)&0xffff)

/* The newer calls have the speed of both directions behind the modes. */
struct newer_modes {
    struct termios modes;
    uint32_t speeds[2];
};

static int64_t move_modes(struct terminal *terminal, uint32_t request, uint64_t argument)
{
    struct newer_modes given = {.modes = terminal->line.modes, .speeds = {38400, 38400}};
    uint32_t kind = NUMBER_OF(request);
    if (kind == TCGETS || kind == NUMBER_OF(TCGETS2)) {
        size_t bytes = kind == NUMBER_OF(TCGETS2) ? sizeof given : sizeof given.modes;
        return program_give(argument, &given, bytes) ? 0 : -EFAULT;
    }
    if (!program_take(&given.modes, argument, sizeof given.modes))
        return -EFAULT;
    if (kind == TCSETSF || kind == NUMBER_OF(TCSETSF2))
        line_flush(&terminal->line);
    line_set_modes(&terminal->line, &given.modes);
    task_event(terminal->keys);
    return 0;
}

/* struct termio has the low halves of the flags, and the first control characters. */
static int64_t move_old_modes(struct terminal *terminal, uint32_t request, uint64_t argument)
{
    struct termios modes = terminal->line.modes;
    tcflag_t *const flags[] = {&modes.c_iflag, &modes.c_oflag, &modes.c_cflag, &modes.c_lflag};
    uint16_t old[sizeof(struct termio) / 2] = {0};
    uint8_t *keys = (uint8_t *)old + offsetof(struct termio, c_cc);
    for (unsigned i = 0; i < 4; i++)
        old[i] = (uint16_t)*flags[i];
    memcpy(keys, modes.c_cc, NCC);
    if (request == TCGETA)
        return program_give(argument, old, sizeof old) ? 0 : -EFAULT;
    if (!program_take(old, argument, sizeof old))
        return -EFAULT;
    for (unsigned i = 0; i < 4; i++)
        *flags[i] = (*flags[i] & ~0xffffu) | old[i];
    memcpy(modes.c_cc, keys, NCC);
    if (request == TCSETAF)
        line_flush(&terminal->line);
    line_set_modes(&terminal->line, &modes);
    task_event(terminal->keys);
    return 0;
}

static int64_t set_window(struct terminal *terminal, uint64_t argument)
{
    uint16_t window[4];
    if (!program_take(window, argument, sizeof window))
        return -EFAULT;
    if (memcmp(terminal->window, window, sizeof window) == 0)
        return 0;
    memcpy(terminal->window, window, sizeof window);
    jobs_signal_foreground(terminal, SIGWINCH);
    return 0;
}

static int64_t control(const struct file *file, uint64_t request, uint64_t argument)
{
    struct terminal *terminal = file->state;
    int32_t value;
    switch (NUMBER_OF((uint32_t)request)) {
    case TCGETS:
    case TCSETS:
    case TCSETSW:
    case TCSETSF:
    case NUMBER_OF(TCGETS2):
    case NUMBER_OF(TCSETS2):
    case NUMBER_OF(TCSETSW2):
    case NUMBER_OF(TCSETSF2):
        return move_modes(terminal, (uint32_t)request, argument);
    case TIOCGWINSZ:
        return program_give(argument, terminal->window, sizeof terminal->window) ? 0 : -EFAULT;
    case TIOCSWINSZ:
        return set_window(terminal, argument);
    case TCGETA:
    case TCSETA:
    case TCSETAW:
    case TCSETAF:
        return move_old_modes(terminal, (uint32_t)request, argument);
    case TIOCSCTTY:
        return jobs_acquire(file, argument == 1);
    case TIOCGPGRP:
        return ioctl_put_int(argument, pid_of(terminal->group));
    case TIOCSPGRP:
        return program_take(&value, argument, sizeof value)
                   ? jobs_set_foreground(terminal, pid_to_id(value))
                   : -EFAULT;
    case TIOCGSID:
        return terminal->session == 0 ? -ENOTTY
                                      : ioctl_put_int(argument, pid_of(terminal->session));
    case NUMBER_OF(TIOCGDEV):
        return terminal->inode == NULL ? -EIO
                                       : ioctl_put_int(argument, (int32_t)terminal->inode->rdev);
    case TIOCGETD: /* N_TTY */
    case TIOCOUTQ: /* what is written is at the other end at once */
        return ioctl_put_int(argument, 0);
    case TIOCSETD:
        return !program_take(&value, argument, sizeof value) ? -EFAULT
               : value == N_TTY                              ? 0
                                                             : -EINVAL;
    case TCSBRK: /* a pseudo-terminal has no breaks */
    case TCSBRKP:
    case TIOCSBRK:
    case TIOCCBRK:
        return 0;
    default:
        return -ENOTTY;
    }
}

static int64_t control_flow(struct terminal *terminal, uint64_t action, bool by_user)
{
    const cc_t key = terminal->line.modes.c_cc[action == TCIOFF ? VSTOP : VSTART];
    if (action > TCION || (by_user && action == TCOOFF))
        return -EINVAL;
    if (action <= TCOON && !by_user)
        line_suspend(&terminal->line, action == TCOOFF);
    else if (action > TCOON && key != 0 && by_user)
        terminal_type(terminal, &key, 1);
    else if (action > TCOON && key != 0)
        (void)pipe_put(terminal->screen, &key, 1);
    return 0;
}

/* --- The programs' end ------------------------------------------------------------------------ */

/* Only for an administrator: a program could type commands for the shell that has started it. */
static int64_t insert_key(struct terminal *terminal, uint64_t argument)
{
    char key;
    if (!credentials_capable(credentials_current(), CAP_SYS_ADMIN))
        return -EIO;
    if (!program_take(&key, argument, 1))
        return -EFAULT;
    terminal_type(terminal, &key, 1);
    return 0;
}

static bool needs_foreground(uint32_t request)
{
    static const uint32_t requests[] = {TCSETS,   TCSETSW, TCSETSF, TCSETS2, TCSETSW2, TCSETSF2,
                                        TCSETA,   TCSETAW, TCSETAF, TCSBRK,  TCSBRKP,  TIOCSBRK,
                                        TIOCCBRK, TCXONC,  TCFLSH,  TIOCSETD};
    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
        if (NUMBER_OF(requests[i]) == NUMBER_OF(request))
            return true;
    }
    return false;
}

int64_t terminal_program_ioctl(struct file *file, uint64_t request, uint64_t argument)
{
    struct terminal *terminal = file->state;
    if (terminal_file_is_revoked(file) || terminal->user_gone)
        return (uint32_t)request == TIOCSPGRP ? -ENOTTY : -EIO;
    const int64_t error = needs_foreground((uint32_t)request) ? jobs_check(terminal, SIGTTOU) : 0;
    if (error != 0)
        return error;
    switch ((uint32_t)request) {
    case TIOCNOTTY:
        return jobs_release(terminal);
    case TIOCGPGRP:
    case TIOCGSID:
        return terminal == jobs_own_terminal() ? control(file, request, argument) : -ENOTTY;
    case TIOCVHANGUP:
        if (!credentials_capable(credentials_current(), CAP_SYS_ADMIN))
            return -EPERM;
        jobs_revoke(terminal);
        return 0;
    case TIOCEXCL:
    case TIOCNXCL:
        terminal->is_exclusive = (uint32_t)request == TIOCEXCL;
        return 0;
    case TIOCGEXCL:
        return ioctl_put_int(argument, terminal->is_exclusive);
    case TIOCSTI:
        return insert_key(terminal, argument);
    case FIONREAD:
        return ioctl_put_int(argument, (int32_t)terminal->line.ready_bytes);
    case TCFLSH:
        return flush(terminal, argument, false);
    case TCXONC:
        return control_flow(terminal, argument, false);
    default:
        return control(file, request, argument);
    }
}

/* --- The user's end --------------------------------------------------------------------------- */

static int64_t take_switch(bool *on, uint64_t argument)
{
    int32_t value;
    if (!program_take(&value, argument, sizeof value))
        return -EFAULT;
    *on = value != 0;
    return 0;
}

int64_t terminal_user_ioctl(struct file *file, uint64_t request, uint64_t argument)
{
    struct terminal *terminal = file->state;
    switch ((uint32_t)request) {
    case TIOCGPTN:
        return ioctl_put_int(argument, terminal->number);
    case TIOCSPTLCK:
        return take_switch(&terminal->is_locked, argument);
    case TIOCGPTLCK:
        return ioctl_put_int(argument, terminal->is_locked);
    case TIOCPKT:
        return take_switch(&terminal->packets, argument);
    case TIOCGPKT:
        return ioctl_put_int(argument, terminal->packets);
    case TIOCSIG:
        if (argument != SIGINT && argument != SIGQUIT && argument != SIGTSTP)
            return -EINVAL;
        jobs_signal_foreground(terminal, (int)argument);
        return 0;
    case TIOCGPTPEER:
        return terminal_open_peer(file, (uint32_t)argument);
    case FIONREAD:
        return ioctl_put_int(argument, (int32_t)pipe_bytes(terminal->screen));
    case TCFLSH:
        return flush(terminal, argument, true);
    case TCXONC:
        return control_flow(terminal, argument, true);
    default:
        return control(file, request, argument);
    }
}
