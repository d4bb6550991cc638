/* Reads the disk of a node on another host through its agent (include/agent/agent.h). */
#ifndef EIDOLON_COMMAND_HOST_DISK_H
#define EIDOLON_COMMAND_HOST_DISK_H

#include <stddef.h>
#include <stdint.h>

#include "include/status.h"

struct host_disk;
struct owner_client;

/* Takes `client`, which is unconnected, even on failure.
 * `*disk_bytes` gets the disk's size. IO_ERROR, NO_MEMORY: `reason` says why. */
MUST_CHECK enum status host_disk_open(struct host_disk **out, struct owner_client *client,
                                      uint64_t *disk_bytes, char reason[REASON_BYTES_MAX]);
/* The read callback of struct store_source. Recent reads may be served from a cache. */
MUST_CHECK enum status host_disk_read(void *disk, uint64_t offset, void *buffer, size_t bytes);
/* From now on, transfer only the blocks that are asked for, except in long sequential runs. */
void host_disk_expect_scattered(struct host_disk *disk);
/* Empty the cache. */
void host_disk_forget(struct host_disk *disk);
/* How much it has requested from the agent. */
uint64_t host_disk_read_bytes(const struct host_disk *disk);
void host_disk_free(struct host_disk *disk);

#endif
