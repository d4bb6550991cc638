/* A dry run: a follower briefly resumes its copy of the world, and then undoes all of it.
 *
 * An emulator translates code when it first runs, which takes a new leader longer than the election
 * does. After a dry run, the code that a resume and the programs' timers reach is translated.
 *
 * Nothing remains of it (GATE, ONE-STORY): it closes no epoch, logs nothing, and the world stops
 * being runnable at the first call that would have an effect outside its memory.
 * Called by the kernel's loop, through the node. */
#ifndef EIDOLON_REPLICATE_DRY_RUN_H
#define EIDOLON_REPLICATE_DRY_RUN_H

#include <stdbool.h>
#include <stdint.h>

struct world;

/* Begins one if it is due. Until dry_run_end, the caller only runs the world, for DRY_RUN_MS at most,
 * and handles its calls and faults. The image must be that of the committed epoch. */
bool dry_run_begin(struct world *world);

/* O(pages written). */
void dry_run_end(struct world *world);

/* Whether a dry run may make this call of the ABI. */
bool dry_run_allows(uint64_t number);

#endif
