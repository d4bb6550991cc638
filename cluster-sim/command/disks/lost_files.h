/* Names what lost pages held, by a walk of the file tree in a Linux world's stored memory.
 *
 * It needs no running world, and trusts none of that memory. It sees the root file system, but no
 * tmpfs, and no file that has been deleted. */
#ifndef EIDOLON_COMMAND_DISKS_LOST_FILES_H
#define EIDOLON_COMMAND_DISKS_LOST_FILES_H

#include "cluster-sim/command/disks/page_view.h"

/* Print the pages whose bits are set in `lost`, and each file or directory that has one of them, to
 * stderr. */
void lost_files_print(const struct page_view *pages, const uint64_t *lost);

#endif
