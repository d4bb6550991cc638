"""The defects that tests/sim/mutants plants: a name, edits (the file, what stands there once, what stands there instead), the scenarios that look for it.
A scenario is NAME[:NODES[:SECONDS]].

A file raft/NAME is a source of the raft library: without a replacement the change of our patch that contains the text is taken out (None: all of
the file's)."""
from collections import namedtuple

import core_defects

Defect = namedtuple("Defect", "name edits scenarios")


def own(name, file, old, new, *scenarios):
    return Defect(name, [(file, old, new)], scenarios or ("mix", "moves", "power"))


def several(name, edits, *scenarios):
    return Defect(name, edits, scenarios)


def patch(name, source, text, *scenarios):
    return Defect(name, [("raft/" + source, text, None)], scenarios or ("one-way", "lost-disks", "mix:5", "moves"))


DEFECTS = [
    # -- the gate --
    own("release_before_commit", "replicate/world/epoch/world_epoch.c",
        "    unblock(world, flight->frozen_ns);\n",
        "    unblock(world, flight->frozen_ns);\n"
        "    gate_release_epoch(world->gate, epoch);\n", "one-way", "power"),
    own("old_host_keeps_sending", "replicate/world/world.c", "    gate_discard(world->gate);\n    world->hosting = false;",
        "    gate_release_epoch(world->gate, UINT64_MAX);\n    gate_discard(world->gate);\n    world->hosting = false;", "one-way", "deposed"),
    own("ring_state_outside_the_image", "replicate/world/world.c", "gate_resume(world->gate, info.transmit_released, info.console_released);",
        "gate_resume(world->gate, gate_transmit_released(world->gate), gate_console_released(world->gate));", "moves", "one-way"),
    own("old_host_keeps_address", "replicate/world/world.c",
        "    world->machine->world_address_hold(world->machine->context, false);\n"
        "    world_cores_roll_back(world);\n", "    world_cores_roll_back(world);\n", "one-way", "moves"),
    own("address_is_not_refreshed", "replicate/node/health/node_arp.c",
        "node->machine->world_address_announce(node->machine->context);", "", "placement"),
    own("move_drops_the_queue", "replicate/world/world.c",
        "    world->left_epoch = world->committed;\n",
        "    world->left_epoch = world->committed;\n    world->queue_bytes = 0;\n", "handovers:3:3"),
    own("move_drops_later_frames", "replicate/node/node_world.c",
        " || node_move_takes_frames(node)", "", "handovers:3:3"),
    # -- the reader of `backup --follow` --
    own("tail_takes_uncommitted_entries", "cluster-sim/tail/tail.c",
        "record->term == tail->view.term;", "true;", "follow", "follow:5"),
    own("tail_skips_a_gap", "cluster-sim/tail/tail.c",
        "delta.epoch != tail->epoch + 1", "false", "follow-rewinds"),
    own("tail_pins_a_checkpoint", "cluster-sim/tail/tail.c", "    const uint64_t before = tail->epoch;",
        "    const uint64_t before = tail->epoch;\n"
        '    if (tail->is_open) tail->ops->ask(tail->context, "keep-checkpoint 1");', "follow"),
    own("tail_counts_from_its_question", "cluster-sim/tail/tail.c",
        "tail->complete_ms = asked_ms - view->age_ms;", "tail->complete_ms = asked_ms;", "follow"),
    own("lagging_node_is_current", "consensus/group_behind.c",
        " && group->applied_index >= group->current.awaited_index", "", "follow", "follow:5"),
    # -- a witness --
    own("witness_resumes", "replicate/node/node_features.c", "return !node_is_witness(node) && ",
        "return ", "witness:3:1"),
    own("witness_keeps_leading", "replicate/node/node_placement.c",
        "heirs &= ~node_witnesses(node);", "heirs = 0;", "witness:3:1"),
    own("needed_node_stands_late", "consensus/group_election.c",
        "election->needed_until_ns = until_ns;", "", "witness:3:1"),
    own("late_read_brings_no_probe", "replicate/node/disk/watch.c",
        "} else if (!begin_read(watch)) {", "} else if (watch->is_reading) {\n"
        "watch->read_due_ns = watch->next_ns = now_ns(watch) + DISK_WATCH_MS * MS_NS;\n"
        "} else if (!begin_read(watch)) {", "half-dead"),
    # -- the timers of dedicated nodes --
    own("timeout_is_not_capped", "consensus/timers.c", "larger(TIMERS_CAP_MS, ", "larger(wanted_ms, ",
        "pauses:3:1"),
    own("cap_is_never_lifted", "consensus/timers.c", "2 * (beat_ms + repeated_ms)", "0 * repeated_ms",
        "long-stalls:3:20"),
    # -- faults of memory, and reads that fail --
    own("shadow_is_not_verified", "replicate/world/image/image_capture.c",
        "image->is_damaged |= check != entry->check;", "(void)image, (void)check;", "bad-memory"),
    own("hot_pages_are_not_sampled", "replicate/world/image/image_capture.c",
        "distance < HOT_SAMPLE_PAGES", "distance > count", "bad-memory"),
    own("one_failed_read_is_a_loss", "replicate/store/store_reread.c",
        "uint32_t needed = STORE_REREADS;", "uint32_t needed = 0;", "bad-reads:1:1"),
    own("unreadable_restore_point_is_dropped", "replicate/store/store_scrub.c",
        "return scrub_visit(store, scope.tree, &visit);",
        "{ const enum status result = scrub_visit(store, scope.tree, &visit);\n"
        "if (store->repairs.count > 0) store_moment_forget(store, store->scrub.moment);\n"
        "return result; }", "bad-reads:1:1"),
    # -- undo and resume --
    own("undo_forgotten", "replicate/world/world_cores.c",
        "    image_undo_closed(world->image);\n", "", "one-way"),
    own("undo_oldest_first", "replicate/world/image/image_shadows.c", "old_page_at(image, --image->old_count));",
        "old_page_at(image, 0));\n        image->old_first++, image->old_count--;", "deposed", "one-way"),
    own("undo_open_epoch_forgotten", "replicate/world/world_cores.c",
        "    image_undo_open(world->image);\n", "", "deposed", "one-way"),
    own("defect_not_undone", "replicate/world/world_defects.c", "    image_undo_open(world->image);\n", "", "defects"),
    own("defect_keeps_registers", "replicate/world/world_defects.c",
        "    memcpy(world->registers, world->record.registers, sizeof world->registers);\n", "", "defects"),
    # An undo during a capture is left to test_world_one_story: one step captures a simulated epoch.
    own("record_kept_at_step_down", "replicate/world/world.c",
        "world->record = world->committed_record;", "", "deposed"),
    own("registers_not_resumed", "replicate/world/world.c", "    memcpy(world->registers, world->record.registers, sizeof world->registers);\n", "", "mix"),
    own("parts_not_applied_again", "consensus/group_step.c", "            group->apply_again = true;\n", "", "deposed"),
    # -- programs beside the world's own code --
    own("a_frozen_page_stays_writable_for_programs", "kernel/memory/space_writers.c",
        "            *entry &= ~(ENTRY_WRITABLE | ENTRY_DIRTY);\n", "", "programs"),
    own("tables_of_programs_kept_over_a_takeover", "replicate/world/world.c", "        world->machine->pages_replaced(world->machine->context);\n", "", "programs"),
    # -- capture --
    own("dirty_bit_of_a_dropped_mapping_lost", "kernel/memory/space_writers.c",
        "writers->has_written = writers->has_old_record = true;", "writers->has_old_record = true;",
        "defects"),
    own("changed_lines_not_copied_to_the_shadow", "replicate/world/image/image_shadows.c",
        "        __builtin_memcpy(entry->shadow + at, entry->frame + at, REPLICATE_LINE_BYTES);\n",
        "", "defects"),
    # The simulator finds neither an unseen write of the kernel to a hot page, nor a world that runs
    # before its hot pages are captured. test_image does.
    own("checkpoint_of_half_a_delta", "replicate/node/node_checkpoint.c",
        "(image_is_torn(image) && !spills)", "false", "large-epochs:3:20"),
    own("frozen_page_written", "replicate/world/image/image.c", "        image_capture_page(image, entry);",
        "        image->frozen_left--;", "cores-full:3:4"),
    own("shadow_not_renewed", "replicate/world/image/image_capture.c",
        "        image_shadow_take(image, entry);\n", "", "defects"),
    own("frozen_page_stays_writable", "replicate/world/image/image_capture.c", "} else if (entry->rights == PAGE_WRITE) {",
        "} else if (entry->rights == PAGE_WRITE && entry->number % 7 != 0) {", "calm", "busy"),
    # -- the log --
    own("log_flush_skipped", "consensus/log_write.c", "if (log->machine->block_submit(log->machine->context, &log->flush) == STATUS_OK) {\n            log->round = LOG_ROUND_FLUSHING;",
        "if (true) {\n            log->round = LOG_ROUND_FLUSHING;\n            flush_done(&log->flush, STATUS_OK);", "power"),
    own("log_acknowledged_at_once", "consensus/log.c", "    return log->persisted;", "    return log->last;", "aimed"),
    own("torn_batch_accepted", "consensus/log_recover.c", "    bool whole = log_batch_checksum(in_place) == out->checksum;", "    bool whole = true;", "aimed"),
    # A record is behind its own checksum, its body's and the batch's. Without its own alone nothing
    # changes that a power cut can do, so all three are taken out.
    several("torn_record_accepted", [
        ("consensus/log_recover.c", "    bool whole = log_batch_checksum(in_place) == out->checksum;", "    bool whole = true;"),
        ("consensus/log_recover.c", "out->checksum == log_record_checksum(out)", "true"),
        ("consensus/log_recover.c", "out->body_check == hash64(out->index, at + sizeof *out, out->body_bytes)", "true")], "aimed", "power"),
    own("flushed_batch_may_be_missing", "consensus/log_recover.c", "    if (recovery->flushed == 0 || recovery->flushed < recovery->live) {", "    if (true) {", "bad-disks"),
    own("log_cut_too_far", "consensus/group_apply.c", "    log_cut(group->log, group->raft.trail.offset);", "    log_cut(group->log, group->raft.trail.offset + 1);", "busy"),
    # Either alone keeps the bound.
    several("log_cut_by_bytes_alone", [
        ("consensus/group_apply.c", "group->applied_index >= group->raft.trail.snapshot.index + LOG_REPLAY_ENTRIES;", "false;"),
        ("consensus/group_step.c", "           group_replay_entries(group) + entries <= LOG_REPLAY_ENTRIES_MAX &&\n", "")],
        "long-log"),
    own("silent_disk_waited_for", "consensus/log.c",
        "    return read_entry(log, index, scratch, out, log->machine->block_fetch);",
        "    return read_entry(log, index, scratch, out, log->machine->block_read);", "mix", "mix:5"),
    own("sequence_used_twice", "consensus/log_write.c", "    batch.sequence = log->next_sequence++;", "    batch.sequence = log->next_sequence;", "power"),
    # -- term, vote, identity --
    own("vote_flush_skipped", "consensus/vote.c", "} else if (vote->phase == VOTE_WRITTEN && submit(vote, BLOCK_FLUSH)) {\n        vote->phase = VOTE_FLUSHING;",
        "} else if (vote->phase == VOTE_WRITTEN) {\n        flush_done(&vote->request, STATUS_OK);", "aimed"),
    own("vote_not_awaited", "consensus/group_send.c", "    if (!group_running(group) || !vote_durable(group->vote)) {", "    if (!group_running(group)) {", "aimed"),
    own("boot_number_not_raised", "consensus/vote.c", "    vote->state.boot_number++;", "    vote->state.boot_number += vote->state.boot_number == 0;", "power"),
    own("blank_disk_keeps_its_id", "replicate/node/disk/node_disk.c", "        node->machine->entropy(node->machine->context, &incarnation, 7);", "        incarnation = node->boot->node_number;",
        "lost-disks", "lost-disks:5"),
    own("stale_disk_accepted", "consensus/group_hello.c",
        "if (is_stale(group, peer, hello)) {", "if (false && is_stale(group, peer, hello)) {",
        "bad-disks", "bad-disks:5"),
    own("boots_have_no_names", "consensus/group_hello.c", "hello->lives[since] != evidence->life", "evidence->life == 1", "old-disks", "old-disks:5"),
    own("replaced_id_stays_member", "consensus/membership.c", "            return remove_member(group, other);", "            break;", "lost-disks"),
    own("late_hello_taken_for_stale", "consensus/group_hello.c",
        ">= acknowledged || same_life", ">= acknowledged || (same_life && false)", "moves", "mix:5"),
    # -- disks that go back in time --
    own("old_copy_is_not_superseded", "consensus/standing.c",
        "return is_sole_voter(copy) &&", "return false && is_sole_voter(copy) &&", "rollbacks:1"),
    own("old_copy_asks_for_no_roster", "replicate/node/roster/roster.c",
        " || node_is_sole_voter(node)", "", "rollbacks:1"),
    own("one_word_erases_a_disk", "replicate/node/node_apply.c",
        "node_await_rejoin(context, why);",
        "struct node *node = context;\n"
        "if (store_adopt(node->store, node_now_ns(node)) == STATUS_OK) node_restart(node, why);",
        "rollbacks"),
    own("forks_are_not_told_apart", "consensus/ancestry.c",
        "if (spans_conflict(", "if (false && spans_conflict(", "rollbacks", "rollbacks:1"),
    own("cut_log_taken_for_torn", "consensus/log_mark.c", "return mark->sequence > sequence &&",
        "return false && mark->sequence > sequence &&", "cut-logs"),
    # -- the image on a standby, checkpoints, catch-up --
    own("barrier_not_awaited", "consensus/group_apply.c", "group->barrier_index != 0 && group->applied_index >= group->barrier_index", "group->barrier_index != 0", "one-way", "power"),
    own("checkpoint_without_copies", "replicate/node/node.c", "    store_page_changing(node->store, page, captured);", "    (void)node;\n    (void)page;\n    (void)captured;", "power",
        "busy"),
    own("checkpoint_between_parts", "replicate/node/node_checkpoint.c", "    if (!hosting && node->assembly_next != 0) {", "    if (false) {", "heavy"),
    own("checkpoint_of_a_busy_host", "replicate/node/node_checkpoint.c", "    if (hosting && !world_pipeline_empty(node->world)) {", "    if (false) {", "aimed", "busy"),
    own("superblock_before_flush", "replicate/store/store_commit.c", "return submit(store, PHASE_FLUSH, 0);",
        "store->phase = PHASE_FLUSH;", "aimed", "busy"),
    own("log_without_parity", "consensus/log_parity.c",
        "parity->is_ready = true;", "parity->is_ready = false;", "spread-rot"),
    own("copies_of_the_other_commit", "replicate/store/store_copies.c",
        "store->sequence_seen + 1", "store->sequence_seen", "spread-rot"),
    own("checkpoint_frees_a_live_slot", "replicate/store/map_merge.c", "    *old = *fresh;",
        "    if (old->slot != 0) {\n        slots_free(&store->slots, old->slot);\n    }\n    *old = *fresh;",
        "aimed", "busy"),
    own("installed_image_not_filled", "replicate/node/node.c",
        "slices_index = 0;\n    node_begin_filling(node);\n",
        "slices_index = 0;\n", "lost-disks", "busy"),
    own("epoch_applied_before_its_last_entry", "replicate/node/node_apply.c", "return node->assembly_next == node->assembly_parts ?", "return true ?", "heavy"),
    own("epoch_committed_by_its_first_entry", "replicate/node/node_apply.c", "    } else if (entry->part + 1 == entry->parts) {", "    } else if (entry->part == 0) {", "heavy"),
    own("digest_not_compared", "replicate/world/world.c", "    return agrees ? STATUS_OK : STATUS_REFUSED;", "    return (void)agrees, STATUS_OK;", "flips"),
    own("idle_world_makes_epochs", "replicate/world/epoch/world_epoch.c", "    if (world->dirty_since_ns == 0) {\n        return UINT64_MAX;\n    }",
        "    if (world->dirty_since_ns == 0) {\n        return world->last_freeze_ns + 1000000000u;\n    }", "calm"),
    # -- moments --
    own("rewound_image_not_filled", "replicate/node/restore_points/apply.c",
        "    node_begin_filling(node);\n", "", "moments"),
    own("rewind_to_another_moment", "replicate/node/restore_points/apply.c",
        "store_moment_load(node->store, &keeper->back, rewind->number);",
        "store_moment_load(node->store, &keeper->back, rewind->present);", "moments"),
    own("rewind_keeps_the_registers", "replicate/store/store_load.c",
        "    checkpoint->record = load->checkpoint.record;\n",
        "    checkpoint->record = store->checkpoint.record;\n"
        "    checkpoint->digest += world_record_hash(&checkpoint->record) -\n"
        "                          world_record_hash(&load->checkpoint.record);\n", "moments"),
    own("clock_goes_back_with_the_world", "replicate/world/restore_point_list.c",
        "    record->clock_ns = later(record->clock_ns, rewind->clock_ns);\n", "", "moments"),
    own("rewind_begins_no_history", "replicate/world/world.c", "    info->history = rewound.history;\n", "",
        "moments"),
    own("rewind_done_again", "replicate/node/restore_points/management.c",
        "    if (rewind->token != request->token) {",
        "    if (rewind->token != request->token || node->keeper.list_index == 0) {", "moments"),
    own("survey_forgets_pages", "replicate/store/store_survey.c",
        "slots_own(&store->slots, visit->leaf->pages[map_first_child(left)].slot);",
        "(store->upkeep.surveyed == 0 ? slots_own : slots_take)(&store->slots, visit->leaf->pages[map_first_child(left)].slot);",
        "bad-moments"),
    own("slots_used_before_the_bitmap_is_read", "replicate/store/store_upkeep.c",
        "store->ledger.state == LEDGER_READY && store->dropped_count", "store->dropped_count", "moments"),
    own("checkpoint_travels_without_its_list", "replicate/catchup/catchup_server.c",
        "has_moments ? TRANSFER_LIST : TRANSFER_MANIFEST", "TRANSFER_MANIFEST", "moments"),
    own("node_that_lacks_a_moment_waits", "replicate/node/restore_points/apply.c",
        "            catchup_ask(node->catchup, leader, 0);\n", "", "moments"),
    own("images_not_taken_from_peers", "replicate/node/restore_points/fetch.c",
        "catchup_ask(node->catchup, fetch->offer.peer, fetch->offer.moment);", "", "moments"),
    # -- paging --
    # 1. A frame goes only when a checkpoint that began after its last change is durable.
    own("page_changed_during_a_checkpoint_is_saved", "replicate/world/image/image_paging.c",
        "if (entry->generation != image->generation) {", "if (true) {", "paging"),
    # 2. A read counts only if its reference is still the page's.
    own("stale_frame_survives_a_rewind", "replicate/store/store_stale.c",
        "{visit.pages, visit", "{visit.pages & (visit.pages - 1), visit", "paging-moments"),
    own("unsaved_frame_survives_an_install", "replicate/world/image/image_paging.c",
        "stale != NULL && entry->generation == 0 &&", "stale != NULL &&", "paging"),
    own("stale_read_delivered", "replicate/store/block_reads.c",
        "read->tags[at] == hash64_load(reference->tag)", "true", "paging"),
    # 3. A lack of frames begins a checkpoint.
    own("no_checkpoint_for_frames", "replicate/node/node_checkpoint.c",
        "|= pressure_of(node) >=", "|= node->leading && pressure_of(node) >=", "paging"),
    # 4. No read, eviction or hint writes into the world.
    own("sweep_writes_into_the_world", "replicate/node/node_paging.c", "    image_sweep(image);\n",
        "    image_sweep(image);\n"
        "    (void)world_give(node->world, ABI_RING_STATE_ADDRESS + 0xf00, &paging->told_ns, 8);\n", "paging"),
    # 5. Only the map says that a page is zeros.
    own("page_without_a_frame_is_zeros", "replicate/world/image/image.c",
        "*is_zero = sums.hash == 0;", "*is_zero = true;", "paging"),
    # 6. Each page that is read is verified.
    own("damaged_page_delivered", "replicate/store/store_pages.c",
        "    repairs_note(store, page, reference);\n    return STATUS_CORRUPT;",
        "    *out = (struct page_sums){.hash = reference->hash, .check = reference->check};\n    return STATUS_OK;",
        "cold-rot:3:4"),
    # 7. A slot is free when no other image has it, and only then.
    own("slot_of_a_restore_point_freed", "replicate/store/map_walk.c",
        "family->births[at] > birth ||", "(family->births[at] == birth && other != &store->current.tree) ||",
        "paging-moments"),
    own("discard_before_the_superblock", "replicate/store/store_discard.c",
        "slots_is_free(slots, slot + count)",
        "slot + count <= slots->count && !slots_is_owned(slots, slot + count)", "discards-power"),
    own("write_overtakes_a_discard", "replicate/store/store_discard.c",
        "return store->discard.is_under_way &&", "return false &&", "discards-power"),
    own("dropped_images_forgotten_at_a_start", "replicate/store/store_ledger.c",
        "        store->dropped[store->dropped_count++] = ledger->listed[at];\n", "", "paging"),
    # 8. The world's size is granted: restore points give way.
    own("restore_points_keep_their_room", "replicate/node/restore_points/room.c",
        "    if (least == NULL) {", "    if (true) {", "full:3:4"),
    # 9. No operation walks all pages or slots.
    own("start_walks_the_map", "replicate/store/store_ledger.c",
        "header->magic != LEDGER_MAGIC ||", "true ||", "sizes:3:1"),
    # 10. A thread that was told of a miss tries again.
    own("parked_thread_not_woken", "replicate/world/world_paging.c",
        "    world->wake |= world->hosting && world_takes_miss(world, true, 0);\n", "", "paging"),
    # -- nodes that half die --
    own("hold_up_counts_as_silence", "consensus/group_step.c", "    if (node_set_count(roster_members(&group->membership.roster)) == 1) {\n        return UINT64_MAX;", "    if (true) {\n        return UINT64_MAX;",
        "half-dead"),
    own("world_stays_with_a_dead_disk", "replicate/node/node_placement.c",
        ': "has a healthy disk";', ": NULL;", "half-dead"),
    own("elections_without_backoff", "consensus/group_election.c", "timeout_ms *= 2;",
        "timeout_ms += 0;", "slow"),
    own("address_taken_without_a_probe", "replicate/node/node_site.c",
        " && node_arp_is_claimed(node)", "", "placement"),
    own("world_stays_without_gateway", "replicate/node/node_placement.c",
        '"reaches the gateway"', "NULL", "placement"),
    # -- time --
    own("outage_not_in_the_clock", "replicate/world/clock/world_clock.c",
        "later(estimate_ns, world_ns + (now_ns - came_ns))",
        "world_ns", "moves", "one-way"),
    own("one_hardware_clock_believed", "replicate/node/clock/node_clock.c", "node_quorum(node), time->wall_ns",
        "1, time->wall_ns", "moves", "one-way"),
    # -- the channel --
    # Not planted: a message's ids are not checked. They are those of the hello that its channel was
    # opened with, for as long as the link lives.
    own("altered_change_accepted", "consensus/group_receive.c", "seal_check_members(group->config.keys, body, entry->body_bytes, entry->entry.tag);", "STATUS_OK;", "changes", "changes:5"),
    own("altered_message_accepted", "consensus/peers.c", "        if (status != STATUS_OK && lane->state == LANE_UP) {\n            lane_violated(peers, lane, \"message\", status);",
        "        if (status != STATUS_OK && lane->state == LANE_UP) {", "altered"),
    several("channel_replay_accepted", [
        ("crypto/channel.c", "    if (crypto_secretstream_xchacha20poly1305_pull(&channel->incoming.state, channel->front,",
         "    crypto_secretstream_xchacha20poly1305_state same = channel->incoming.state;\n    if (crypto_secretstream_xchacha20poly1305_pull(&same, channel->front,"),
        ("crypto/channel.c", "    CHECK(crypto_secretstream_xchacha20poly1305_push(&channel->outgoing.state,",
         "    crypto_secretstream_xchacha20poly1305_state same = channel->outgoing.state;\n    CHECK(crypto_secretstream_xchacha20poly1305_push(&same,")], "bad-wire"),
    # -- the rules of membership (docs/replication.md) --
    several("rule_1_generation_applies_twice", [
        ("replicate/node/roster/log.c",
         "state->submitted_generation > node->roster.head.generation", "false"),
        ("replicate/node/roster/log.c", "entry->epoch <= node->", "entry->epoch < node->"),
        ("crypto/roster.c", "generation <= known->", "generation < known->")], "rosters"),
    own("rule_2_demotes_first", "consensus/membership.c", "(wanted & ~voters) != 0", "false",
        "rosters"),
    own("rule_2_sole_voter_hurries", "consensus/membership.c",
        "group_is_sole_voter(group) ? wanted : node_set_of(node)", "node_set_of(node)",
        "rosters:1"),
    own("rule_2_rest_not_checked", "consensus/membership.c",
        "is_next && node_set_is_majority(up_to_date, voters & ~node_set_of(node))", "true",
        "rosters-aimed:5"),
    own("rule_3_leaving_node_is_dismissed", "consensus/membership.c",
        "return !keeps_disk && ", "(void)keeps_disk;\n    return ", "rosters"),
    own("rule_4_demotes_directly", "consensus/membership.c", "member->raft_id, DISK_ROLE_SPARE",
        "member->raft_id, DISK_ROLE_STANDBY", "rosters-aimed"),
    own("rule_4_late_answer_gets_entry", "consensus/group_send.c",
        " || is_withheld(group, message)", "", "rosters"),
    own("rule_5_no_broadcast", "replicate/node/roster/peers.c",
        "(void)node_roster_adopt(node, roster);", "", "rosters-aimed"),
    own("rule_6_spare_stays_idle", "consensus/group_roster.c", "named & ~silent & ", "named & ",
        "rosters-aimed"),
    own("rule_6_not_suspended", "consensus/group_roster.c", "return is_suspended ?",
        "return false ?", "rosters-aimed"),
    own("rule_6_swap_forgotten", "consensus/group_roster.c", " & ~group->membership.replaced", "",
        "rosters-aimed"),
    own("rule_7_old_link_stays", "replicate/node/roster/roster.c",
        "peers_set_key(node->peers, peer, head->nodes[peer - 1].key);",
        "if (!peers_is_up(node->peers, peer, 0))\n"
        "    peers_set_key(node->peers, peer, head->nodes[peer - 1].key);", "rosters"),
    own("rule_7_quorum_not_checked", "consensus/group_roster.c", "return revoked == 0 ||",
        "return true ||", "rosters-aimed"),
    own("rule_8_new_key_unused", "replicate/node/roster/roster.c",
        "roster_update_keys(&node->roster.head, secrets, &node->keys);", "", "rosters"),
    own("rule_9_minority_endorses", "crypto/roster.c",
        "node_set_is_majority(endorsers, roster_staying(known))", "endorsers != 0", "rosters"),
    own("rule_10_quorum_counts_spares", "replicate/node/node_members.c",
        "node_set_count(node_voters(node)) / 2", "node_set_count(node_members(node)) / 2",
        "rosters-aimed"),
    own("rule_10_stale_sole_voter", "consensus/group_roster.c", "last != 0 ? last : ", "",
        "rosters-disks:1"),
    # -- the raft library: its own rules, and each of our changes taken out --
    # Of our changes a cluster shows these. The others have unit tests (make test-raft-hunks), as here
    # something else defends the same place:
    #   3, 5 in membership.c  an answer of an older term cannot overtake another, as links keep order
    #   7 alone               the follower stalls until the next leader, and faults come often
    #   8, 11, 14             what they mend is brief or not used: spares, the threshold, InstallSnapshot
    #   9, 12, half of 21     two survivors block each other only if the third loses its disk while
    #                         they differ; the simulator takes a disk only while all others are equal
    #   13, 16 to 20          an election, a move or an admission takes longer, and comes by itself
    own("raft_half_is_a_majority", "raft/replication.c", "votes > n_voters / 2", "votes + 1 > n_voters / 2", "one-way", "power"),
    patch("patch_01", "replication.c", "membershipUncommittedChange(r, index + i, entry)", "lost-disks"),
    patch("patch_02", "membership.c", "the previous one must have been committed by the leader", "lost-disks", "lost-disks:5"),
    patch("patch_04", "convert.c", "r->current_term += 1", "power:1"),
    patch("patch_05", "convert.c", "(void)isDqliteUnitTest", "calm"),
    # A follower that has compacted what the leader asks for rejects it: with both out the leader believes that of entries which it knows are there.
    several("stale_rejection_accepted", [("raft/progress.c", None, None), ("raft/recv_append_entries.c", "was compacted into our snapshot", None)],
            "aimed", "crossed"),
    patch("patch_10", "timeout.c", "candidate_state.in_pre_vote = r->pre_vote", "crossed", "one-way"),
    patch("patch_15", "replication.c", "if (last_new_entry > r->commit_index)", "busy:5"),
    *(several("cores_" + name, edits, scenario + "::5")
      for name, scenario, edits in core_defects.DEFECTS),
]
