"""Defects that each break a rule of docs/design.md. defects.py adds them to its list."""

LENDING = "kernel/cores/lending.c"
WORLD = "replicate/world/world_cores.c"
NODE = "replicate/node/node_cores.c"
LOOKAHEAD = "replicate/world/image/lookahead.c"
CACHE = "replicate/world/image/image_cache.c"
SPACE = "kernel/memory/space.c"

# Without these assertions, only the simulator's model can notice a missing stop.
NO_PIN_CHECKS = [(SPACE, "CHECK(space->pins == 0);", ""),
                 (SPACE, "CHECK(spaces->pinned_tables == 0);", "")]

# Name, scenario, edits.
DEFECTS = [
    ("2_slot_stays_clean", "cores-full", [(LENDING, " || !make_dirty(lending, core->slot)", "")]),
    ("3_freeze_ignores_late_core", "cores", NO_PIN_CHECKS + [
        (WORLD, "|| !cores->stop(cores)", "|| (cores->stop(cores), false)"),
        (LENDING, "CHECK(lending->active == 0);", "")]),
    ("3_registers_not_saved", "cores", [(WORLD, "cores->save(cores);", "")]),
    ("3_vectors_not_saved", "cores", [
        (LENDING, "memcpy(slot->fpu, core->thread.fpu, sizeof slot->fpu);", "")]),
    ("4_rollback_ignores_late_core", "cores-held", NO_PIN_CHECKS + [
        (WORLD, "    if (!world->cores.owes_rollback) {\n",
         "    image_undo_open(world->image);\n    if (!world->cores.owes_rollback) {\n")]),
    ("4_undo_keeps_registers", "cores-undo", [
        ("replicate/world/world_defects.c", "world_cores_drop(world);", "")]),
    ("4_runs_while_paused", "cores-rewinds", [(WORLD, " !world->paused &&", "")]),
    ("5_recall_does_not_save", "cores", [
        (LENDING, "save(lending, lending_core(lending, number));\n    release(", "release(")]),
    ("6_forget_does_not_stop", "cores", NO_PIN_CHECKS + [
        ("kernel/user/programs.c", "refusal == 0 && number == ABI_CALL_FORGET", "false")]),
    ("6_eviction_does_not_stop", "cores-paging", NO_PIN_CHECKS + [
        (CACHE, "= !machine_cores_stop(image->machine);", "= false;"),
        (CACHE, "if (!machine_cores_stop(image->machine))", "if (false)")]),
    ("6_used_space_is_dropped", "cores", [(SPACE, "besides && space->pins == 0", "besides")]),
    ("6_no_flush", "cores-full", [(LENDING, "pin.is_stale || ", "")]),
    ("7_other_core_reads_disk", "cores-paging", [
        (NODE, "return world_can_grant(", "return true || world_can_grant(")]),
    ("8_loop_waits", "cores", [(LENDING, "LENDING_STOP_SPIN_NS", "1000 * LENDING_STOP_SPIN_NS")]),
    ("8_no_hand_over", "cores-held", [(NODE, "        hand_over(node);\n", "")]),
    ("18_running_job_is_used", "cores-full", [
        (LOOKAHEAD, "RUNNING] = SLOT_SUBMITTED", "RUNNING] = SLOT_DONE")]),
    ("18_old_result_is_used", "cores-full", [(LOOKAHEAD, "slot->batch = NO_BATCH;", "")]),
    ("hot_capture_races", "cores-large", [
        (WORLD, "!image_capture_excludes_world(world->image)", "true")]),
    ("dirty_bit_stays_cached", "cores", [
        ("kernel/memory/space_writers.c", "space_invalidate_other_cores(space);", "")]),
    ("runs_during_outage", "cores-outages", [
        (WORLD, "!world_outage_holds(&world->outage)", "true")]),
    ("runs_after_outage", "cores-outages", [(WORLD, "!world_outage_is_pending(world)", "true")]),
]
