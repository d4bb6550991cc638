/* Keeps DIR/network as the event loop last wanted it, in a thread of its own. */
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
    uint64_t wanted; /* how often it was given a text */
    uint64_t kept;   /* the last of them that stands in the file, or could not be written */
    bool ending;
    int wake;
};

MUST_CHECK bool keeper_begin(struct keeper *keeper, int wake);

/* Write `text` to the file in place of what it holds or was to hold. Returns a number: it is
 * done when keeper_kept() has come that far. */
uint64_t keeper_keep(struct keeper *keeper, const char *text, size_t bytes);
uint64_t keeper_kept(struct keeper *keeper);

/* Returns when the last text is written. */
void keeper_end(struct keeper *keeper);

#endif
