/* Probes file content, and reads ahead of sequential readers.
 *
 * A miss begins a stream. While reads follow each other, its window doubles up to
 * READAHEAD_PAGES_MAX, and is fetched again when half of it is used. The stream ends at a window
 * that was resident. Nothing here waits. */
#ifndef OBJECTS_LINUX_PAGING_READAHEAD_H
#define OBJECTS_LINUX_PAGING_READAHEAD_H

#include <stdbool.h>
#include <stdint.h>

struct inode;
struct probe;

/* Whether the pages from `first` to before `end` are resident. If not, they are being fetched. */
bool readahead_probe(struct probe *probe, const struct inode *inode, uint64_t first, uint64_t end);
/* Records an upcoming access; idempotent. */
void readahead_note(const struct inode *inode, uint64_t first, uint64_t end, bool has_missed);

#endif
