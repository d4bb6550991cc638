/* `get --at --to` for a MicroPython world (history/item.h). */
#ifndef EIDOLON_COMMAND_LEGACY_ITEM_OBJECT_H
#define EIDOLON_COMMAND_LEGACY_ITEM_OBJECT_H

#include "cluster-sim/command/history/item.h"

/* Call it in the directory of `transfer->then`. Every failure is reported. */
MUST_CHECK enum outcome item_carry_object(const struct item_transfer *transfer);

#endif
