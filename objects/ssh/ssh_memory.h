/* Frees the memory of SSH connections and WebSockets, which comes from malloc. Releases up to 0.16
 * took it from a pool, and their connections outlive an upgrade. */
#ifndef OBJECTS_SSH_SSH_MEMORY_H
#define OBJECTS_SSH_SSH_MEMORY_H

void ssh_memory_give(void *memory);

#endif
