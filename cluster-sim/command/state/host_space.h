/* Space on the file system that holds a node's disk image. The image is sparse, so the node can run
 * out of space long before its disk is full. Works in the directory that has nodeN. */
#ifndef EIDOLON_COMMAND_STATE_HOST_SPACE_H
#define EIDOLON_COMMAND_STATE_HOST_SPACE_H

#include <stdbool.h>
#include <stdint.h>

#include "include/condition.h"

struct host_space {
    uint64_t size_bytes; /* 0: not known */
    uint64_t free_bytes;
    uint64_t sparse_bytes; /* by so much the cluster's images there can still grow */
};

enum host_level {
    HOST_HAS_SPACE,
    HOST_LOW,  /* less than a tenth is free, and the images would not fit */
    HOST_FULL, /* ... and less than 1 GiB; or less than 128 MiB, whatever the share */
};

struct host_space host_space_measure(unsigned node);

enum host_level host_space_level(const struct host_space *space);

/* For a level other than HOST_HAS_SPACE: returns its condition, and writes what is wrong. */
enum condition_kind host_space_describe(const struct host_space *space, unsigned node,
                                        char text[CONDITION_TEXT_BYTES]);

/* May other files grow on the file system of `path`? Not if that would soon make a node's host low
 * on space, or fill it. */
bool host_space_may_fill(const char *path);

/* Warn on standard error if the images of a new cluster cannot reach their size. */
void host_space_warn(void);

#endif
