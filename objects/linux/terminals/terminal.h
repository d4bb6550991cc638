/* Terminals within the world: `/dev/ptmx`, what stands at the other end of it, and those of
 * the world's clients.
 *
 * One end is the user's, who types and reads a screen; the other one is the programs'. Between them
 * are line editing (line.c), echo, and the keys that send signals, as programs have set them. */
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
/* The programs' end. NULL: there is no memory. */
struct file *terminal_file(struct terminal *terminal);
/* The user's end: keys, for which there is so much room, and what the screen gets. A key that sends a
 * signal does so although the program reads nothing; what was typed before it is forgotten then. */
void terminal_type(struct terminal *terminal, const void *keys, size_t bytes);
size_t terminal_room(const struct terminal *terminal);
struct pipe *terminal_screen(const struct terminal *terminal);
/* Whose processes get signals by keys, and how large the screen is; they are told if it changes. */
void terminal_set_session(struct terminal *terminal, int session);
void terminal_set_window(struct terminal *terminal, uint16_t rows, uint16_t columns);
/* How it treats keys and output, as programs ask for that and set it. */
void terminal_get_modes(const struct terminal *terminal, struct termios *modes);
void terminal_set_modes(struct terminal *terminal, const struct termios *modes);
/* The user has gone. */
void terminal_leave(struct terminal *terminal);
/* The session's first process has ended: others may have its terminal. */
void terminals_end_session(int session);

/* The device number of a session's terminal, and who is in front there. 0: it has none. */
uint32_t terminal_of_session(int session, int *group);

int64_t linux_vhangup(void);

/* /dev/tty or /dev/ptmx, by its number. NULL: it is neither. */
const struct file_operations *terminal_device(uint32_t number);
/* Into the tree. */
void terminals_init(void);
/* The root of a new devpts, which the caller mounts. NULL: there is no memory. */
struct inode *terminals_new_instance(void);

struct table_use table_use_terminals(void);

#endif
