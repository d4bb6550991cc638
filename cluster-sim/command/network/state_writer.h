/* A thread, the `keeper`, that writes the event loop's latest state to DIR/network. */
#ifndef EIDOLON_COMMAND_NETWORK_STATE_WRITER_H
#define EIDOLON_COMMAND_NETWORK_STATE_WRITER_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster-sim/command/base/limits.h"
#include "include/status.h"

struct keeper {
    pthread_t thread;
    pthread_mutex_t lock; /* guards all below */
    pthread_cond_t changed;
    char text[COMMAND_SMALL_FILE_BYTES_MAX];
    size_t bytes;
    uint64_t wanted; /* sequence number of the latest text */
    uint64_t kept;   /* that of the last finished write, even if it failed */
    bool ending;
    int wake;
};

MUST_CHECK bool keeper_begin(struct keeper *keeper, int wake);

/* Queue `text` as the file's content, replacing any queued text. Returns a sequence number: the
 * write is finished when keeper_kept() reaches it. */
uint64_t keeper_keep(struct keeper *keeper, const char *text, size_t bytes);
uint64_t keeper_kept(struct keeper *keeper);

/* Returns when the last text is written. */
void keeper_end(struct keeper *keeper);

#endif
