/* Pseudoterminals (pty(7)), for /dev/ptmx and for the world's clients. The user's end is the
 * master, the programs' end the slave; the line discipline (line.h) connects them. */
#ifndef OBJECTS_LINUX_TERMINALS_TERMINAL_H
#define OBJECTS_LINUX_TERMINALS_TERMINAL_H

#include <stddef.h>
#include <stdint.h>

struct file;
struct pipe;
struct terminal;
struct termios;

/* NULL: there are too many, or there is no memory. */
struct terminal *terminal_new(void);
/* Open the slave. NULL: out of memory. */
struct file *terminal_file(struct terminal *terminal);
/* The master: write input, get the room for it, get the output pipe. A signal character acts even
 * if the program is not reading, and flushes earlier input. */
void terminal_type(struct terminal *terminal, const void *keys, size_t bytes);
size_t terminal_room(const struct terminal *terminal);
struct pipe *terminal_screen(const struct terminal *terminal);
/* Set the controlled session, and the window size; a new size sends SIGWINCH. */
void terminal_set_session(struct terminal *terminal, int session);
void terminal_set_window(struct terminal *terminal, uint16_t rows, uint16_t columns);
void terminal_get_modes(const struct terminal *terminal, struct termios *modes);
void terminal_set_modes(struct terminal *terminal, const struct termios *modes);
/* Close the master. */
void terminal_leave(struct terminal *terminal);
/* The session leader has exited: release its controlling terminal. */
void terminals_end_session(int session);

/* The device number of a session's terminal (0: none), and its foreground group. */
uint32_t terminal_of_session(int session, int *group);

int64_t linux_vhangup(void);

/* /dev/tty or /dev/ptmx, by its number. NULL: it is neither. */
const struct file_operations *terminal_device(uint32_t number);
/* Create the device files. */
void terminals_init(void);
/* The root of a new devpts, which the caller mounts. NULL: there is no memory. */
struct inode *terminals_new_instance(void);

struct table_use table_use_terminals(void);

#endif
