/* Standard streams of a task with a seat. They lead to its job's client, if any, else to its
 * session. Without a seat, output goes to the node's log and input is at end of file. */
#ifndef OBJECTS_WORLD_PYTHON_STREAMS_H
#define OBJECTS_WORLD_PYTHON_STREAMS_H

#include <stdbool.h>
#include <stdint.h>

struct file;

enum stream { STREAM_SCREEN, STREAM_OUTPUT, STREAM_ERRORS };

/* Standard input and output, or standard error, of whoever uses it. NULL: there is no memory. */
struct file *streams_file(enum stream stream);

/* Is such a file among the current process's standard descriptors? A seat alone gives no access, as
 * every descendant inherits it, whichever user it becomes. */
bool streams_are_open(void);

/* Each answers the request of its name, for the current task. */
int64_t streams_write(enum stream stream, uint64_t from, uint64_t bytes);
int64_t streams_wait_room(void);
int64_t streams_read(uint64_t to, uint64_t bytes);
int64_t streams_typed(bool keys, uint64_t to, uint64_t bytes);
bool streams_reads_client(void);

#endif
