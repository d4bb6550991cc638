/* A world with threads on other cores (include/machine_cores.h): when they may run, and the work
 * that has waited for a late one. Called by replicate/node/node_cores.c, which has the details. */
#ifndef EIDOLON_REPLICATE_WORLD_CORES_H
#define EIDOLON_REPLICATE_WORLD_CORES_H

#include "include/machine_cores.h"

struct world;

/* Embedded in struct world. */
struct world_cores {
    bool owes_rollback; /* after a step-down */
    bool owes_undo;     /* ABI_CALL_UNDO, with these arguments; no freeze may come first */
    uint64_t undo_arguments[4];
};

bool world_cores_may_run(const struct world *world);
bool world_cores_may_start(const struct world *world);
uint64_t world_cores_dirtied(const struct world *world);

/* False: it has stepped down, but a late core keeps the image from going back to the committed
 * epoch. Until then the image must not be changed, saved or run. */
bool world_is_settled(const struct world *world);
/* Has work been put off until the cores have stopped? world_cores_tick does it. */
bool world_cores_owe_work(const struct world *world);
void world_cores_tick(struct world *world);

/* -- for replicate/world -- */

/* Stop the threads, and write their slots. False: a core is late. */
bool world_cores_save(struct world *world);
/* Forget the threads, which have stopped. */
void world_cores_drop(struct world *world);
/* Take the image back to the committed epoch, now or when the cores have stopped. */
void world_cores_roll_back(struct world *world);

#endif
