/* ioctl_ficlone(2): regular files of the first volume share frames until one of them is written.
 *
 * 1. A frame that several pages of files have is never written, and never mapped writable. Every
 *    writer gets its frame from inode_page, which copies it first.
 * 2. No mapping of a file shows a frame that only other files have (memory/rmap.h).
 * 3. Cloning and shrinking read no content, which may be paged out. So the last page may have stale
 *    bytes after the end of the file. inode.c clears them before the file grows or that page is
 *    mapped; if they are zeros already, the frame stays shared. */
#ifndef OBJECTS_LINUX_FILES_FICLONE_H
#define OBJECTS_LINUX_FILES_FICLONE_H

#include <stdint.h>

struct file;

/* FICLONE or FICLONERANGE. Other tasks run after each CLONE_CHUNK_PAGES. Returns 0 or a negative
 * error number; after -ENOSPC the first part of the range may be cloned. */
int64_t ficlone_ioctl(struct file *target, uint32_t request, uint64_t argument);

#endif
