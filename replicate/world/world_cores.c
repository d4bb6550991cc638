#include "replicate/world/world_cores.h"

#include "replicate/world/world_internal.h"

bool world_cores_may_run(const struct world *world)
{
    return world->hosting && world->record.life == WORLD_LIFE_RUNNING && !world->paused &&
           !world->is_dry_run && !world->cores.owes_undo && !world_outage_holds(&world->outage) &&
           !world_outage_is_pending(world);
}

bool world_cores_may_start(const struct world *world)
{
    return world_cores_may_run(world) && !world->blocked && world->awaits == WORLD_AWAITS_NOTHING &&
           !image_capture_excludes_world(world->image) && !machine_cores_are_late(world->machine);
}

uint64_t world_cores_dirtied(const struct world *world)
{
    return world->write_faults + world->pages_written_ahead;
}

/* -- work that needs stopped cores -- */

bool world_cores_save(struct world *world)
{
    struct machine_cores *cores = world->machine->cores;
    if (cores == NULL) {
        return true;
    }
    if (world->cores.owes_undo || !cores->stop(cores)) {
        return false;
    }
    cores->save(cores);
    return true;
}

void world_cores_drop(struct world *world)
{
    world->cores.owes_undo = false;
    if (world->machine->cores != NULL) {
        world->machine->cores->drop(world->machine->cores);
    }
}

void world_cores_roll_back(struct world *world)
{
    world->cores.owes_rollback = !machine_cores_stop(world->machine);
    if (!world->cores.owes_rollback) {
        world_cores_drop(world);
        image_undo_open(world->image);
        image_undo_closed(world->image);
    }
}

bool world_is_settled(const struct world *world)
{
    return !world->cores.owes_rollback;
}

bool world_cores_owe_work(const struct world *world)
{
    return world->cores.owes_rollback || world->cores.owes_undo ||
           image_owes_eviction(world->image);
}

void world_cores_tick(struct world *world)
{
    if (!world_cores_owe_work(world) || !machine_cores_stop(world->machine)) {
        return;
    }
    if (world->cores.owes_rollback) {
        world_cores_roll_back(world);
        image_refresh_rights(world->image); /* the segments may have gone back, too */
    }
    image_finish_eviction(world->image);
    if (world->cores.owes_undo) {
        uint64_t refusal; /* the world stands before its call, and gets that when it repeats it */
        world->cores.owes_undo = false;
        if (world->record.life == WORLD_LIFE_RUNNING) {
            (void)world_undo(world, world->cores.undo_arguments, &refusal);
        }
    }
}
