/* Pipe buffers (pipe(7)). */
#ifndef OBJECTS_LINUX_FILES_PIPES_H
#define OBJECTS_LINUX_FILES_PIPES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct file;
struct pipe;

/* Creates a pipe with one reader and one writer. NULL: out of memory. */
struct pipe *pipe_new(void);
/* Zeroes data once read, so that data that passes through within one epoch is not replicated. */
void pipe_zero_when_read(struct pipe *pipe);
/* Reads. Returns the byte count, 0 at end of file, or -EAGAIN. */
int64_t pipe_take(struct pipe *pipe, void *buffer, size_t bytes);
/* As pipe_take, without consuming. */
int64_t pipe_peek(const struct pipe *pipe, void *buffer, size_t bytes);
/* Writes. Returns the byte count, -EAGAIN, -EPIPE or -ENOMEM. */
int64_t pipe_put(struct pipe *pipe, const void *data, size_t bytes);
size_t pipe_room(const struct pipe *pipe);
/* Preallocates, so that writing `bytes` (up to pipe_room) needs no memory. False: out of memory. */
bool pipe_reserve(struct pipe *pipe, size_t bytes);
size_t pipe_bytes(const struct pipe *pipe);
void pipe_leave(struct pipe *pipe, bool reader);
unsigned pipe_ready(const struct pipe *pipe, bool reader);
/* It is empty, and somebody wanted to read from it. */
bool pipe_is_wanted(const struct pipe *pipe);

/* Creates a pipe's read end and write end. False: out of memory. */
bool pipe_files(struct file *ends[2]);

/* NULL: the file is not a pipe. */
struct pipe *pipe_of(const struct file *file);
/* F_GETPIPE_SZ and F_SETPIPE_SZ. */
int64_t pipe_control_bytes(struct file *file, bool sets, uint64_t bytes);

#endif
