/* For a tool that only reads a disk: what is left of a store that does not open. */
#ifndef EIDOLON_REPLICATE_STORE_RESCUE_H
#define EIDOLON_REPLICATE_STORE_RESCUE_H

#include "replicate/store/store.h"

/* After store_open has found the disk CORRUPT: make the checkpoint readable without the blocks that
 * do not verify. Without its table the store has no restore points. Without its record, the
 * checkpoint's record has only the epoch. False: there is no valid superblock. */
MUST_CHECK bool store_rescue(struct store *store);

#endif
