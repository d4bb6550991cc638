#include "objects/linux/terminals/terminal.h"

#include <asm-generic/errno.h>
#include <asm-generic/ioctls.h>
#include <asm/signal.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/pipes.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/terminals/limits.h"
#include "objects/linux/terminals/pty.h"

#define VTIME_NS 100000000ull
#define PTMX_DEVICE 0x502
#define TTY_GROUP 5 /* as Debian mounts devpts: only that group may write to others' terminals */

static struct terminal *terminals;

static int64_t program_open(struct file *file);
static const struct file_operations program_kind;

struct terminal *terminal_controlling(int session)
{
    struct terminal *terminal = terminals;
    while (terminal != NULL && terminal->session != session)
        terminal = terminal->next;
    return terminal;
}

bool terminal_file_is_revoked(const struct file *file)
{
    return file->position != ((const struct terminal *)file->state)->hangups;
}

void line_note(struct line *line, uint8_t change)
{
    struct terminal *terminal = (struct terminal *)line;
    if ((change & (TIOCPKT_STOP | TIOCPKT_START)) != 0)
        terminal->news &= (uint8_t) ~(TIOCPKT_STOP | TIOCPKT_START);
    if (terminal->packets)
        terminal->news |= change;
    task_event(terminal->screen);
}

/* --- The programs' end ------------------------------------------------------------------------ */

/* VMIN and VTIME (termios(3)). The timer begins with the call, or again with each byte. */
static bool waits_for_more(const struct file *file, size_t bytes)
{
    const struct line *line = &((const struct terminal *)file->state)->line;
    const size_t least = line->modes.c_cc[VMIN], tenths = line->modes.c_cc[VTIME];
    const size_t ready = line->ready_bytes;
    struct call_record *record = &task_current()->record;
    uint64_t due_ns = record->terminal_due_ns;
    record->terminal_due_ns = 0;
    if ((line->modes.c_lflag & ICANON) != 0 ||
        (ready > 0 && (ready >= least || ready >= bytes || (file->flags & O_NONBLOCK) != 0)))
        return false;
    if (tenths == 0 || (least > 0 && ready == 0))
        return least > 0;
    if (due_ns == 0 || record->terminal_bytes != ready)
        due_ns = abi_clock() + tenths * VTIME_NS;
    record->terminal_due_ns = due_ns;
    record->terminal_bytes = (uint32_t)ready;
    return abi_clock() < due_ns;
}

static uint64_t program_due_ns(const struct file *file)
{
    const struct task *task = task_current();
    (void)file;
    return task == NULL || task->record.terminal_due_ns == 0 ? ABI_NEVER
                                                             : task->record.terminal_due_ns;
}

/* A read that waits already is not stopped when its job moves to the background. */
static int64_t programs_read(struct file *file, void *buffer, size_t bytes)
{
    struct terminal *terminal = file->state;
    struct call_record *record = &task_current()->record;
    if (terminal_file_is_revoked(file))
        return 0;
    if (terminal->user_gone)
        return record->reads_terminal ? -EIO : 0;
    const int64_t error = record->reads_terminal ? 0 : jobs_check(terminal, SIGTTIN);
    if (error != 0 || bytes == 0)
        return error;
    record->reads_terminal = true;
    return waits_for_more(file, bytes) ? -EAGAIN : line_read(&terminal->line, buffer, bytes);
}

static int64_t programs_write(struct file *file, const void *data, size_t bytes)
{
    struct terminal *terminal = file->state;
    if (terminal->user_gone || terminal_file_is_revoked(file))
        return -EIO;
    const bool stops = (terminal->line.modes.c_lflag & TOSTOP) != 0;
    const int64_t error = stops ? jobs_check(terminal, SIGTTOU) : 0;
    return error != 0 ? error : line_write(&terminal->line, data, bytes);
}

static unsigned program_ready(struct file *file)
{
    const struct terminal *terminal = file->state;
    if (terminal->user_gone || terminal_file_is_revoked(file))
        return POLLIN | POLLOUT | POLLERR | POLLHUP;
    return (line_is_ready(&terminal->line) ? POLLIN : 0) |
           (pipe_room(terminal->screen) > 0 && !terminal->line.is_stopped ? POLLOUT : 0);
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
static const struct file_operations program_kind = {.mode = S_IFCHR | 0620,
                                                    .read = programs_read,
                                                    .tolerates_races = true,
                                                    .write = programs_write,
                                                    .poll = program_ready,
                                                    .due_ns = program_due_ns,
                                                    .ioctl = terminal_program_ioctl,
                                                    .close = program_close,
                                                    .open = program_open};

static void attach(struct file *file, struct terminal *terminal)
{
    file->state = terminal;
    file_await(file, terminal->keys, terminal->screen);
    file->position = terminal->hangups;
    terminal->files++;
    terminal->was_used = true;
}

/* By its name in /dev/pts. */
static int64_t program_open(struct file *file)
{
    struct terminal *terminal = file->inode->bound;
    if (terminal == NULL || terminal->is_locked)
        return -EIO;
    if (terminal->is_exclusive && !credentials_capable(credentials_current(), CAP_SYS_ADMIN))
        return -EBUSY;
    attach(file, terminal);
    if ((file->flags & O_NOCTTY) == 0)
        (void)jobs_acquire(file, false);
    return 0;
}

/* /dev/tty is the terminal of whoever opens it. */
static int64_t own_open(struct file *file)
{
    struct terminal *terminal = jobs_own_terminal();
    if (terminal == NULL)
        return -ENXIO;
    file->kind = &program_kind;
    attach(file, terminal);
    return 0;
}

KEPT(121)
static const struct file_operations own_kind = {.mode = S_IFCHR | 0666, .open = own_open};

struct file *terminal_file(struct terminal *terminal)
{
    struct file *file = file_new(&program_kind, O_RDWR, terminal);
    if (file == NULL)
        return NULL;
    file->inode = terminal->inode;
    inode_get(file->inode);
    attach(file, terminal);
    return file;
}

/* --- The user's end --------------------------------------------------------------------------- */

/* There are fewer than TERMINALS_MAX. */
static int free_number(const struct volume *devpts)
{
    bool used[TERMINALS_MAX] = {false};
    int number = 0;
    for (const struct terminal *terminal = terminals; terminal != NULL; terminal = terminal->next) {
        if (!terminal->user_gone && terminal->inode->volume == devpts &&
            terminal->number < TERMINALS_MAX)
            used[terminal->number] = true;
    }
    while (used[number])
        number++;
    return number;
}

static bool add_inode(struct terminal *terminal, struct inode *dir)
{
    char name[16];
    uint32_t number = (uint32_t)terminal->number;
    (void)snprintf(name, sizeof name, "%u", number);
    directory_remove(dir, name); /* an archive may have brought one */
    struct inode *inode = directory_add(dir, name, S_IFCHR | 0620);
    if (inode == NULL)
        return false;
    inode->gid = TTY_GROUP;
    inode->device = &program_kind;
    inode->rdev = 0x8800u | (number & 255) | (number & ~255u) << 12;
    inode->bound = terminal;
    inode_get(inode);
    terminal->inode = inode;
    return true;
}

static bool is_own_instance(const struct volume *volume)
{
    return volume->type == VOLUME_TERMINALS && volume != volume_of_type(VOLUME_TERMINALS);
}

/* Weighs the slaves whose master is closed: they have no inode to name their user. */
static uint64_t weigh_hung_up(const struct file *file)
{
    const struct terminal *terminal = file->state;
    if (file->kind != &program_kind || !terminal->user_gone)
        return 0;
    return CENSUS_WHOLE / file->references / terminal->files;
}

static uint64_t count_terminals_of(uint32_t user)
{
    uint64_t count = census_sum_files(user, weigh_hung_up) / CENSUS_WHOLE;
    for (const struct terminal *terminal = terminals; terminal != NULL; terminal = terminal->next)
        count += !terminal->user_gone && terminal->inode->uid == user;
    return count;
}

/* Until terminal_leave, it counts as a mount of an instance that could otherwise end. */
static struct terminal *new_terminal_in(struct volume *devpts)
{
    if (!shortage_admits(SHORTAGE_TERMINALS, count_terminals(), 1, TERMINALS_MAX,
                         count_terminals_of))
        return NULL;
    struct terminal *terminal = calloc(1, sizeof *terminal);
    if (terminal == NULL)
        return NULL;
    terminal->keys = pipe_new();
    terminal->screen = pipe_new();
    terminal->number = free_number(devpts);
    if (terminal->keys == NULL || terminal->screen == NULL || !add_inode(terminal, devpts->root)) {
        free_terminal(terminal);
        return NULL;
    }
    line_init(&terminal->line, terminal->keys, terminal->screen);
    terminal->next = terminals;
    terminals = terminal;
    devpts->mounts += is_own_instance(devpts);
    return terminal;
}

struct terminal *terminal_new(void)
{
    return new_terminal_in(volume_of_type(VOLUME_TERMINALS));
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
    jobs_hang_up(terminal);
    terminal->session = terminal->group = 0;
    struct inode *inode = terminal->inode;
    struct volume *devpts = volume_of(inode);
    terminal->inode = NULL;
    inode->bound = NULL;
    directory_remove(inode->parent, name);
    inode_put(inode);
    if (is_own_instance(devpts) && --devpts->mounts == 0)
        volume_clear(devpts);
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
    bytes = bytes < TERMINAL_CHUNK_BYTES ? bytes : TERMINAL_CHUNK_BYTES;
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

static void user_close(struct file *file)
{
    terminal_leave(file->state);
}

/* What is mounted on `pts` beside a ptmx; without such a name, the ptmx itself. */
static struct path pts_of(const struct file *ptmx)
{
    const struct dentry *name = ptmx->inode->aliases;
    const struct dentry *beside = name == NULL ? NULL : directory_lookup(name->dir, "pts");
    return beside == NULL ? (struct path){ptmx->mount, ptmx->inode}
                          : path_follow_mounts((struct path){ptmx->mount, beside->inode});
}

/* The devpts that a ptmx is in, or that is mounted on `pts` beside it; otherwise the world's. */
static struct volume *devpts_of(const struct file *ptmx)
{
    const struct inode *inode = pts_of(ptmx).inode;
    return is_own_instance(volume_of(inode)) ? inode->volume : volume_of_type(VOLUME_TERMINALS);
}

int64_t terminal_open_peer(const struct file *ptmx, uint32_t flags)
{
    const struct terminal *terminal = ptmx->state;
    struct mount *mount = pts_of(ptmx).mount;
    const bool shows_it = mount != NULL && mount->root == volume_of(terminal->inode)->root;
    return path_open((struct path){shows_it ? mount : NULL, terminal->inode}, flags);
}

static int64_t user_open(struct file *file)
{
    struct terminal *terminal = new_terminal_in(devpts_of(file));
    if (terminal == NULL)
        return (shortages_now() >> SHORTAGE_TERMINALS & 1) != 0 ? -ENOSPC : -ENOMEM;
    file->state = terminal;
    terminal->is_locked = true;
    file_await(file, terminal->screen, terminal->keys);
    return 0;
}

KEPT(122)
static const struct file_operations user_kind = {.mode = S_IFCHR | 0666,
                                                 .read = user_read,
                                                 .tolerates_races = true,
                                                 .write = user_write,
                                                 .poll = user_ready,
                                                 .ioctl = terminal_user_ioctl,
                                                 .close = user_close,
                                                 .open = user_open};

const struct file_operations *terminal_device(uint32_t number)
{
    return number == 0x500 ? &own_kind : number == PTMX_DEVICE ? &user_kind : NULL;
}

struct inode *terminals_new_instance(void)
{
    struct volume *devpts = volume_new_of_type(VOLUME_TERMINALS);
    if (devpts == NULL)
        return NULL;
    struct inode *ptmx = directory_add(devpts->root, "ptmx", user_kind.mode);
    if (ptmx == NULL) {
        volume_clear(devpts);
        return NULL;
    }
    ptmx->rdev = PTMX_DEVICE;
    ptmx->device = &user_kind;
    return devpts->root;
}

void terminals_init(void)
{
    static const char *const paths[] = {"/dev/tty", "/dev/ptmx", "/dev/pts/ptmx"};
    for (unsigned i = 0; i < sizeof paths / sizeof *paths; i++) {
        struct inode *inode = tree_make(paths[i], S_IFCHR | 0666, NULL, 0);
        if (inode == NULL)
            continue;
        inode->rdev = i == 0 ? 0x500 : PTMX_DEVICE;
        inode->device = terminal_device(inode->rdev);
    }
}

struct table_use table_use_terminals(void)
{
    return (struct table_use){count_terminals(), TERMINALS_MAX};
}
