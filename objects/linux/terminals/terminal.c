#include "objects/linux/terminals/terminal.h"

#include <asm-generic/errno.h>
#include <asm-generic/ioctls.h>
#include <asm/signal.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/linux/entry/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/pipes.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/misc/shortage.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/terminals/limits.h"
#include "objects/linux/terminals/line.h"

#define TTY_GROUP 5 /* as Debian mounts devpts: only that group may write to others' terminals */

struct terminal {
    struct line line; /* first: its signals come back here */
    struct terminal *next;
    struct pipe *keys, *screen; /* typed; written and not shown yet */
    uint16_t window[4];         /* rows, columns */
    int number, session, group; /* the session whose terminal it is, and who is in front there */
    unsigned files;             /* of programs */
    bool was_used;              /* by one of them */
    bool user_gone;
    bool packets; /* the user's end gets a byte before the others, */
    uint8_t news; /* ... which tells of this */
    struct node *node;
};

static struct terminal *terminals;

static int64_t program_open(struct file *file);
static const struct file_kind program_kind;

/* --- Who has it ------------------------------------------------------------------------------- */

static void signal_group(const struct terminal *terminal, int number)
{
    for (struct process *process = processes_next(NULL); process != NULL && terminal->group > 0;
         process = processes_next(process)) {
        /* The group may have ended, and its id be that of another user's by now. */
        if (process->group == terminal->group && process->session == terminal->session)
            signal_send(process, NULL, number);
    }
}

void line_signal(struct line *line, int number)
{
    signal_group((const struct terminal *)line, number);
}

static struct terminal *terminal_of(int session)
{
    struct terminal *terminal = terminals;
    while (terminal != NULL && terminal->session != session)
        terminal = terminal->next;
    return terminal;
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
    signal_group(terminal, SIGWINCH);
}

uint32_t terminal_of_session(int session, int *group)
{
    const struct terminal *terminal = terminal_of(session);
    if (terminal == NULL || session == 0)
        return 0;
    *group = terminal->group;
    return terminal->node == NULL ? 0 : terminal->node->device_number;
}

void terminals_end_session(int session)
{
    struct terminal *terminal = terminal_of(session);
    if (terminal == NULL)
        return;
    signal_group(terminal, SIGHUP);
    signal_group(terminal, SIGCONT);
    terminal->session = terminal->group = 0;
}

/* Only the first process of a session that has no terminal yet may take one; root also one that
 * others have. As /dev/tty then opens it for reading, the file must allow that. */
static int64_t take(const struct file *file, bool steals)
{
    struct terminal *terminal = file->state;
    const struct process *process = process_current();
    bool is_admin = identity_can(identity_current(), CAP_SYS_ADMIN);
    bool reads = (file->flags & O_ACCMODE) == O_RDONLY || (file->flags & O_ACCMODE) == O_RDWR;
    if (terminal->session == process->session)
        return 0;
    if (process->session != process->id || terminal_of(process->session) != NULL ||
        (terminal->session != 0 && !(steals && is_admin)) || (!reads && !is_admin))
        return -EPERM;
    terminal_set_session(terminal, process->session);
    return 0;
}

static int64_t release(struct terminal *terminal)
{
    const struct process *process = process_current();
    if (terminal->session != process->session)
        return -ENOTTY;
    if (process->session == process->id)
        terminals_end_session(process->session);
    return 0;
}

static int64_t set_group(struct terminal *terminal, int group)
{
    const struct process *self = process_current(), *found = NULL;
    if (terminal->session != self->session)
        return -ENOTTY;
    if (group < 0)
        return -EINVAL;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process))
        found = process->group == group && !process->ended ? process : found;
    if (found == NULL)
        return -ESRCH;
    if (found->session != self->session)
        return -EPERM;
    bool blocked = (task_current()->blocked >> (SIGTTOU - 1) & 1) != 0;
    if (self->group != terminal->group && !blocked &&
        self->actions[SIGTTOU].handler != HANDLER_IGNORE) {
        signal_send(process_current(), NULL, SIGTTOU);
        return -ERESTARTSYS;
    }
    terminal->group = group;
    return 0;
}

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
    struct newer_modes told = {.modes = terminal->line.modes, .speeds = {38400, 38400}};
    uint32_t kind = NUMBER_OF(request);
    if (kind == TCGETS || kind == NUMBER_OF(TCGETS2)) {
        size_t bytes = kind == NUMBER_OF(TCGETS2) ? sizeof told : sizeof told.modes;
        return program_give(argument, &told, bytes) ? 0 : -EFAULT;
    }
    if (!program_take(&told.modes, argument, sizeof told.modes))
        return -EFAULT;
    if (kind == TCSETSF || kind == NUMBER_OF(TCSETSF2))
        line_flush(&terminal->line);
    line_set_modes(&terminal->line, &told.modes);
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
    signal_group(terminal, SIGWINCH);
    return 0;
}

static int64_t control(const struct file *file, uint64_t request, uint64_t argument)
{
    struct terminal *terminal = file->state;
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
    case TIOCSCTTY:
        return take(file, argument != 0);
    case TCSBRK:
    case TCSBRKP:
    case TCXONC:
        return 0;
    default:
        return -ENOTTY;
    }
}

/* --- The programs' end ------------------------------------------------------------------------ */

static int64_t programs_read(struct file *file, void *buffer, size_t bytes)
{
    struct terminal *terminal = file->state;
    int64_t got = line_read(&terminal->line, buffer, bytes);
    return got == -EAGAIN && terminal->user_gone ? -EIO : got;
}

static int64_t programs_write(struct file *file, const void *data, size_t bytes)
{
    struct terminal *terminal = file->state;
    return terminal->user_gone ? -EIO : line_write(&terminal->line, data, bytes);
}

static unsigned program_ready(struct file *file)
{
    const struct terminal *terminal = file->state;
    return (line_is_ready(&terminal->line) ? POLLIN : 0) |
           (terminal->user_gone               ? POLLHUP | POLLIN | POLLOUT
            : pipe_room(terminal->screen) > 0 ? POLLOUT
                                              : 0);
}

static int64_t program_control(struct file *file, uint64_t request, uint64_t argument)
{
    int32_t group;
    struct terminal *terminal = file->state;
    bool is_own = terminal->session == process_current()->session;
    switch ((uint32_t)request) {
    case TIOCNOTTY:
        return release(terminal);
    case TIOCGPGRP:
    case TIOCGSID:
        if (!is_own)
            return -ENOTTY;
        return control_tell(argument,
                            (uint32_t)request == TIOCGPGRP ? terminal->group : terminal->session);
    case TIOCSPGRP:
        return program_take(&group, argument, sizeof group) ? set_group(terminal, group) : -EFAULT;
    case FIONREAD:
        return control_tell(argument, (int32_t)terminal->line.ready_bytes);
    case TCFLSH:
        return flush(terminal, argument, false);
    default:
        return control(file, request, argument);
    }
}

static unsigned count_terminals(void)
{
    unsigned count = 0;
    for (const struct terminal *terminal = terminals; terminal != NULL; terminal = terminal->next)
        count++;
    return count;
}

static void free_pipe(struct pipe *pipe)
{
    if (pipe == NULL)
        return;
    pipe_leave(pipe, true);
    pipe_leave(pipe, false);
}

static void free_terminal(struct terminal *terminal)
{
    free_pipe(terminal->keys);
    free_pipe(terminal->screen);
    free(terminal);
}

static void free_if_unused(struct terminal *terminal)
{
    if (terminal->files > 0 || !terminal->user_gone)
        return;
    struct terminal **link = &terminals;
    while (*link != terminal)
        link = &(*link)->next;
    *link = terminal->next;
    free_terminal(terminal);
    shortage_released(SHORTAGE_TERMINALS, count_terminals(), TERMINALS_MAX);
}

static void program_close(struct file *file)
{
    struct terminal *terminal = file->state;
    terminal->files--;
    task_event(terminal->screen);
    free_if_unused(terminal);
}

KEPT(120)
static const struct file_kind program_kind = {.mode = S_IFCHR | 0620,
                                              .read = programs_read,
                                              .write = programs_write,
                                              .ready = program_ready,
                                              .control = program_control,
                                              .close = program_close,
                                              .open = program_open};

static void attach(struct file *file, struct terminal *terminal)
{
    file->state = terminal;
    file_await(file, terminal->keys, terminal->screen);
    terminal->files++;
    terminal->was_used = true;
}

/* By its name in /dev/pts. */
static int64_t program_open(struct file *file)
{
    struct terminal *terminal = file->node->bound;
    if (terminal == NULL)
        return -EIO;
    attach(file, terminal);
    if ((file->flags & O_NOCTTY) == 0)
        (void)take(file, false);
    return 0;
}

/* /dev/tty is the terminal of whoever opens it. */
static int64_t own_open(struct file *file)
{
    struct terminal *terminal = terminal_of(process_current()->session);
    if (terminal == NULL)
        return -ENXIO;
    file->kind = &program_kind;
    attach(file, terminal);
    return 0;
}

KEPT(121)
static const struct file_kind own_kind = {.mode = S_IFCHR | 0666, .open = own_open};

struct file *terminal_file(struct terminal *terminal)
{
    struct file *file = file_new(&program_kind, O_RDWR, terminal);
    if (file == NULL)
        return NULL;
    file->node = terminal->node;
    file->node->opened++;
    attach(file, terminal);
    return file;
}

/* --- The user's end --------------------------------------------------------------------------- */

/* There are fewer than TERMINALS_MAX. */
static int free_number(void)
{
    bool used[TERMINALS_MAX] = {false};
    int number = 0;
    for (const struct terminal *terminal = terminals; terminal != NULL; terminal = terminal->next) {
        if (!terminal->user_gone && terminal->number < TERMINALS_MAX)
            used[terminal->number] = true;
    }
    while (used[number])
        number++;
    return number;
}

static bool add_node(struct terminal *terminal)
{
    char name[16];
    uint32_t number = (uint32_t)terminal->number;
    (void)snprintf(name, sizeof name, "%u", number);
    struct node *folder = volume_of_type(VOLUME_TERMINALS)->root;
    folder_remove(folder, name); /* an archive may have brought one */
    struct node *node = folder_add(folder, name, S_IFCHR | 0620);
    if (node == NULL)
        return false;
    node->group = TTY_GROUP;
    node->device = &program_kind;
    node->device_number = 0x8800u | (number & 255) | (number & ~255u) << 12;
    node->bound = terminal;
    node->opened++;
    terminal->node = node;
    return true;
}

struct terminal *terminal_new(void)
{
    if (!shortage_admits(SHORTAGE_TERMINALS, count_terminals(), TERMINALS_MAX))
        return NULL;
    struct terminal *terminal = calloc(1, sizeof *terminal);
    if (terminal == NULL)
        return NULL;
    terminal->keys = pipe_new();
    terminal->screen = pipe_new();
    terminal->number = free_number();
    if (terminal->keys == NULL || terminal->screen == NULL || !add_node(terminal)) {
        free_terminal(terminal);
        return NULL;
    }
    line_init(&terminal->line, terminal->keys, terminal->screen);
    terminal->next = terminals;
    terminals = terminal;
    return terminal;
}

void terminal_get_modes(const struct terminal *terminal, struct termios *modes)
{
    *modes = terminal->line.modes;
}

void terminal_set_modes(struct terminal *terminal, const struct termios *modes)
{
    line_set_modes(&terminal->line, modes);
}

size_t terminal_room(const struct terminal *terminal)
{
    return pipe_room(terminal->keys);
}

void terminal_type(struct terminal *terminal, const void *keys, size_t bytes)
{
    (void)pipe_put(terminal->keys, keys, bytes);
    line_work(&terminal->line);
    if (pipe_bytes(terminal->keys) > 0)
        line_interrupt(&terminal->line, keys, bytes);
    task_event(terminal->keys);
}

/* All programs have let go of it. */
static bool is_over(const struct terminal *terminal)
{
    return terminal->was_used && terminal->files == 0;
}

static int64_t show(struct terminal *terminal, void *buffer, size_t bytes)
{
    int64_t got = pipe_take(terminal->screen, buffer, bytes);
    return got == -EAGAIN && is_over(terminal) ? 0 : got;
}

struct pipe *terminal_screen(const struct terminal *terminal)
{
    return terminal->screen;
}

void terminal_leave(struct terminal *terminal)
{
    char name[16];
    (void)snprintf(name, sizeof name, "%d", terminal->number);
    terminal->user_gone = true;
    signal_group(terminal, SIGHUP);
    signal_group(terminal, SIGCONT);
    struct node *node = terminal->node;
    terminal->node = NULL;
    node->bound = NULL;
    folder_remove(node->parent, name);
    node->opened--;
    node_release(node);
    task_event(terminal->keys);
    task_event(terminal->screen);
    free_if_unused(terminal);
}

/* A program may be the user: /dev/ptmx. */
static int64_t user_read(struct file *file, void *buffer, size_t bytes)
{
    struct terminal *terminal = file->state;
    char *text = buffer;
    if (bytes == 0)
        return 0;
    if (terminal->news != 0) {
        *text = (char)terminal->news;
        terminal->news = 0;
        return 1;
    }
    size_t head = terminal->packets ? 1 : 0;
    int64_t got = show(terminal, text + head, bytes - head);
    if (got > 0 && head > 0)
        *text = 0;
    return got == 0 ? -EIO : got > 0 ? got + (int64_t)head : got;
}

static int64_t user_write(struct file *file, const void *data, size_t bytes)
{
    struct terminal *terminal = file->state;
    bytes = bytes < TERMINAL_PIECE_BYTES ? bytes : TERMINAL_PIECE_BYTES;
    int64_t taken = pipe_put(terminal->keys, data, bytes);
    line_work(&terminal->line);
    return taken;
}

static unsigned user_ready(struct file *file)
{
    const struct terminal *terminal = file->state;
    return (pipe_room(terminal->keys) > 0 ? POLLOUT : 0) | pipe_ready(terminal->screen, true) |
           (terminal->news != 0 ? POLLIN | POLLPRI : 0) | (is_over(terminal) ? POLLHUP : 0);
}

static int64_t user_control(struct file *file, uint64_t request, uint64_t argument)
{
    int32_t on;
    struct terminal *terminal = file->state;
    switch ((uint32_t)request) {
    case TIOCGPTN:
        return control_tell(argument, terminal->number);
    case TIOCSPTLCK:
        return 0;
    case TIOCPKT:
        if (!program_take(&on, argument, sizeof on))
            return -EFAULT;
        terminal->packets = on != 0;
        return 0;
    case TIOCGPGRP:
        return control_tell(argument, terminal->group);
    case TIOCGPTPEER:
        return node_open(terminal->node, (uint32_t)argument);
    case FIONREAD:
        return control_tell(argument, (int32_t)pipe_bytes(terminal->screen));
    case TCFLSH:
        return flush(terminal, argument, true);
    default:
        return control(file, request, argument);
    }
}

static void user_close(struct file *file)
{
    terminal_leave(file->state);
}

static int64_t user_open(struct file *file)
{
    struct terminal *terminal = terminal_new();
    if (terminal == NULL)
        return (shortages_now() >> SHORTAGE_TERMINALS & 1) != 0 ? -ENOSPC : -ENOMEM;
    file->state = terminal;
    file_await(file, terminal->screen, terminal->keys);
    return 0;
}

KEPT(122)
static const struct file_kind user_kind = {.mode = S_IFCHR | 0666,
                                           .read = user_read,
                                           .write = user_write,
                                           .ready = user_ready,
                                           .control = user_control,
                                           .close = user_close,
                                           .open = user_open};

const struct file_kind *terminal_device(uint32_t number)
{
    return number == 0x500 ? &own_kind : number == 0x502 ? &user_kind : NULL;
}

void terminals_init(void)
{
    static const char *const paths[] = {"/dev/tty", "/dev/ptmx", "/dev/pts/ptmx"};
    for (unsigned i = 0; i < sizeof paths / sizeof *paths; i++) {
        struct node *node = tree_make(paths[i], S_IFCHR | 0666, NULL, 0);
        if (node == NULL)
            continue;
        node->device_number = i == 0 ? 0x500 : 0x502;
        node->device = terminal_device(node->device_number);
    }
}
