/* What the files of this directory share: a terminal, its job control and its ioctl requests. */
#ifndef OBJECTS_LINUX_TERMINALS_PTY_H
#define OBJECTS_LINUX_TERMINALS_PTY_H

#include "objects/linux/terminals/line.h"
#include "objects/linux/terminals/terminal.h"

struct terminal {
    struct line line; /* first, so that its callbacks find the terminal */
    struct terminal *next;
    struct pipe *keys, *screen; /* input and output queues */
    uint16_t window[4];         /* rows, columns */
    int number, session, group; /* pts index, controlled session, foreground group */
    unsigned files;             /* open files of the slave */
    bool was_used;              /* the slave has been opened */
    bool user_gone;
    bool packets;                 /* TIOCPKT mode */
    uint8_t news;                 /* its pending status byte */
    bool is_locked, is_exclusive; /* TIOCSPTLCK, TIOCEXCL */
    uint16_t hangups;             /* vhangup(2) count; a file's `position` has its value at open */
    struct inode *inode;
};

/* -- terminal.c -- */

/* The controlling terminal of a session; NULL: it has none. */
struct terminal *terminal_controlling(int session);
/* Whether this slave file was opened before the last vhangup(2). */
bool terminal_file_is_revoked(const struct file *file);
/* TIOCGPTPEER. Returns a file descriptor, or a negative error number. */
int64_t terminal_open_peer(const struct file *ptmx, uint32_t flags);

/* -- jobs.c -- */

/* The controlling terminal of the current process; NULL: it has none. */
struct terminal *jobs_own_terminal(void);
void jobs_signal_foreground(const struct terminal *terminal, int number);
/* Before the current task reads (SIGTTIN) or changes (SIGTTOU) the terminal. 0: it may;
 * -ERESTARTSYS: it is in the background, and its group has got the signal; -EIO: that cannot stop. */
int64_t jobs_check(const struct terminal *terminal, int signal);
/* SIGHUP and SIGCONT, to the session's leader and to the foreground group. */
void jobs_hang_up(const struct terminal *terminal);
/* TIOCSCTTY, TIOCNOTTY, TIOCSPGRP and TIOCVHANGUP. */
int64_t jobs_acquire(const struct file *file, bool steals);
int64_t jobs_release(struct terminal *terminal);
int64_t jobs_set_foreground(struct terminal *terminal, int group);
void jobs_revoke(struct terminal *terminal);

/* -- ioctl.c -- */

int64_t terminal_program_ioctl(struct file *file, uint64_t request, uint64_t argument);
int64_t terminal_user_ioctl(struct file *file, uint64_t request, uint64_t argument);

#endif
