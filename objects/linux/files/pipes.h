/* Bytes from one end to another, within the world. */
#ifndef OBJECTS_LINUX_FILES_PIPES_H
#define OBJECTS_LINUX_FILES_PIPES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct file;
struct pipe;

/* With one who reads and one who writes. NULL: there is no memory. */
struct pipe *pipe_new(void);
/* For a pipe that is refilled once in each epoch: what only passes through is then not replicated. */
void pipe_zero_when_read(struct pipe *pipe);
/* Bytes taken, 0 at the end, or -EAGAIN. */
int64_t pipe_take(struct pipe *pipe, void *buffer, size_t bytes);
/* As pipe_take, and all stays there. */
int64_t pipe_peek(const struct pipe *pipe, void *buffer, size_t bytes);
/* Bytes put, -EAGAIN, -EPIPE or -ENOMEM. */
int64_t pipe_put(struct pipe *pipe, const void *data, size_t bytes);
size_t pipe_room(const struct pipe *pipe);
/* So much will be taken, up to its room, whatever becomes of the memory. False: there is none. */
bool pipe_reserve(struct pipe *pipe, size_t bytes);
size_t pipe_bytes(const struct pipe *pipe);
void pipe_leave(struct pipe *pipe, bool reader);
unsigned pipe_ready(const struct pipe *pipe, bool reader);
/* It is empty, and somebody wanted to read from it. */
bool pipe_is_wanted(const struct pipe *pipe);

/* A new one as two open files, to read from and to write to. False: there is no memory. */
bool pipe_files(struct file *ends[2]);

/* Of an open file. NULL: it is none. */
struct pipe *pipe_of(const struct file *file);
/* How much it holds, for fcntl. */
int64_t pipe_control_bytes(struct file *file, bool sets, uint64_t bytes);

#endif
