/* The common end of all jobs: map nodes, table, ledger, copies, flush, superblocks. */
#include "replicate/store/store_private.h"

/* --- Pace --- */

bool pace_allows(const struct store *store, const struct pace *pace, uint64_t *now_ns)
{
    *now_ns = store_now_ns(store);
    return store->config.synchronous || *now_ns >= pace->next_ns;
}

void pace_note(const struct store *store, struct pace *pace, uint64_t begun_ns, uint32_t share,
               enum status status)
{
    pace->next_ns = begun_ns + replicate_step_ns(begun_ns, store_now_ns(store)) * share;
    pace->waits = status == STATUS_BUSY;
    pace->completions = store->completions;
}

uint64_t pace_deadline_ns(const struct store *store, const struct pace *pace)
{
    const bool waits = pace->waits && pace->completions == store->completions;
    return pace->next_ns + (waits ? STORE_RETRY_MS * 1000000ull : 0);
}

uint64_t store_deadline_ns(const struct store *store)
{
    if (store->job == JOB_NONE || store->job == JOB_UPKEEP || store->job == JOB_REBUILD ||
        store->commit.status == STATUS_BUSY) {
        return UINT64_MAX;
    }
    return pace_deadline_ns(store, &store->commit.pace);
}

/* --- Beginning --- */

void commit_open(struct store *store, enum store_job job, enum store_phase phase)
{
    store->job = job;
    store->phase = phase;
    store->changes.count = store->changes.missing = store->changes.nodes = 0;
    store->changes.graft = (struct graft){0};
    store->commit = (struct commit){.status = STATUS_OK};
    writes_begin(store);
}

uint32_t commit_head_slots(const struct store *store)
{
    return ledger_slots_max(store) + TABLE_BLOCKS + 2;
}

bool commit_fits(const struct store *store, uint32_t spare)
{
    const uint32_t blocks = store->changes.missing + store->changes.nodes + store->levels;
    return blocks + 2 * commit_head_slots(store) + spare <= store_free_slots(store);
}

void commit_begin(struct store *store, bool is_part)
{
    store->commit.is_part = is_part;
    store->past.blocks_sealed = 0;
    store->phase = PHASE_NODES;
    merge_begin(store);
}

bool commit_replaces_checkpoint(const struct store *store)
{
    return store->job != JOB_RESTORE_POINT && store->job != JOB_UPKEEP && !store->commit.is_part;
}

const struct checkpoint *commit_checkpoint(const struct store *store)
{
    return commit_replaces_checkpoint(store) ? &store->next_checkpoint : &store->checkpoint;
}

/* --- Blocks --- */

/* A part is kept until an install ends, or the node's own checkpoint has overtaken it. */
static void choose_part(struct store *store)
{
    struct commit *commit = &store->commit;
    if (store->job == JOB_INSTALL) {
        commit->part = commit->is_part ? store->next : (struct stored_image){0};
        commit->part_index = commit->is_part ? store->next_checkpoint.raft_index : 0;
    } else if (store->part_index > commit_checkpoint(store)->raft_index) {
        commit->part = store->part;
        commit->part_index = store->part_index;
    }
}

static enum status nodes_step(struct store *store)
{
    const enum status status = merge_step(store);
    if (status != STATUS_EMPTY) {
        return status;
    }
    if (install_is_running(store) && store->intake.lacks_sums && !store->commit.is_part) {
        store->next.totals.hashes = record_page_hashes(&store->next_checkpoint);
        store->next.totals.pages = store->intake.outlines.pages;
    }
    if (store->job != JOB_UPKEEP && !store->commit.is_part &&
        store->next.totals.hashes != record_page_hashes(&store->next_checkpoint)) {
        return STATUS_INVALID;
    }
    choose_part(store);
    store->upkeep.commit_wanted = false;
    store->phase = PHASE_TABLE;
    return STATUS_OK;
}

static enum status heads_step(struct store *store)
{
    if (store->phase == PHASE_TABLE) {
        if (!table_seal_step(store)) {
            return STATUS_BUSY;
        }
        ledger_seal_begin(store);
        store->phase = PHASE_LEDGER;
    }
    const enum status status = ledger_seal_step(store);
    if (status != STATUS_EMPTY) {
        return status;
    }
    if (!record_seal(store)) {
        return STATUS_BUSY;
    }
    writes_end(store);
    store->phase = PHASE_SETTLE;
    return STATUS_OK;
}

/* --- The superblock --- */

void superblock_base(const struct store *store, struct disk_superblock *out)
{
    uint64_t disk_bytes = store->superblock.disk_bytes;
    *out = (struct disk_superblock){
        .version = disk_version_like(&store->superblock, false),
        .sequence = store->sequence_seen + 1,
        .node_number = store->config.node_number,
        .world_pages_max = store->pages_max,
        .incarnation = store->superblock.incarnation,
        .disk_bytes = disk_bytes,
        .log_offset = DISK_LOG_OFFSET,
        .log_bytes = disk_log_bytes(disk_bytes),
        .store_offset = disk_store_offset(disk_bytes),
        .store_slots = disk_store_slots(disk_bytes),
    };
}

static void describe_checkpoint(const struct store *store, struct disk_superblock *superblock)
{
    const struct checkpoint *checkpoint = &store->next_checkpoint;
    superblock_base(store, superblock);
    superblock->raft_index = checkpoint->raft_index;
    superblock->raft_term = checkpoint->raft_term;
    superblock->configuration_index = checkpoint->configuration_index;
    superblock->member_count = checkpoint->member_count;
    memcpy(superblock->members, checkpoint->members, sizeof superblock->members);
    superblock->epoch = checkpoint->epoch;
    superblock->digest = checkpoint->digest;
    superblock->map_root = store->next.tree.root;
    superblock->map_levels = store->next.tree.levels;
    superblock->page_count = store->next.totals.pages;
}

static void prepare_superblock(struct store *store)
{
    struct disk_superblock *superblock = &store->commit.superblock;
    if (commit_replaces_checkpoint(store)) {
        describe_checkpoint(store, superblock);
    } else {
        *superblock = store->superblock;
        superblock->sequence = store->sequence_seen + 1;
    }
    superblock->version = disk_version_like(superblock, store->past.next.blocks[0].slot != 0);
    superblock->world_record = store->commit.record;
    seal_superblock(store->config.keys, superblock);
    memset(store->control_buffer, 0, STORE_BLOCK_BYTES);
    memcpy(store->control_buffer, superblock, sizeof *superblock);
}

static void control_done(struct block_request *request, enum status status)
{
    struct store *store = request->context;
    store->commit.status = status == STATUS_OK ? STATUS_OK : STATUS_IO_ERROR;
    store->completions++;
}

/* Submit the request of `phase`, and go there. BUSY: the machine takes none now. */
static enum status submit(struct store *store, enum store_phase phase, uint32_t block)
{
    struct block_request *request = &store->commit.request;
    *request =
        (struct block_request){.operation = BLOCK_FLUSH, .done = control_done, .context = store};
    if (phase == PHASE_SUPERBLOCK) {
        request->operation = BLOCK_WRITE;
        request->offset = (uint64_t)block * STORE_BLOCK_BYTES;
        request->buffer = store->control_buffer;
        request->bytes = STORE_BLOCK_BYTES;
    } else if (phase == PHASE_COPIES) {
        request->operation = BLOCK_WRITE;
        request->offset = copies_next_offset(store);
        request->buffer = store->copies;
        request->bytes = COPY_BLOCKS * sizeof *store->copies;
    }
    const enum status status = store->machine->block_submit(store->machine->context, request);
    if (status == STATUS_FULL) {
        return STATUS_BUSY;
    }
    store->commit.status = status == STATUS_OK ? STATUS_BUSY : STATUS_IO_ERROR;
    store->written_bytes += request->bytes;
    store->phase = phase;
    return STATUS_OK;
}

static void adopt(struct store *store)
{
    holders_retire_heads(store);
    store->writes.fresh_count = 0;
    store->superblock = store->commit.superblock;
    store->superblock_block = 1 - store->superblock_block;
    holders_set(store, &store->work, &store->next);
    table_adopt(store);
    holders_set(store, &store->part, &store->commit.part);
    store->part_index = store->commit.part_index;
    if (commit_replaces_checkpoint(store)) {
        store->checkpoint = store->next_checkpoint;
        store->checks = (struct tally){0};
        holders_set(store, &store->current, &store->next);
    }
    ledger_adopt(store);
    slots_settle(&store->slots);
    holders_take_heads(store);
    store->discard.awaits_commit = false;
}

static enum status superblock_step(struct store *store)
{
    struct commit *commit = &store->commit;
    if (commit->status != STATUS_OK) {
        /* Nobody knows which superblock the disk holds. */
        store->failed |= commit->status == STATUS_IO_ERROR && store->phase > PHASE_FLUSH;
        return commit->status;
    }
    if (store->phase == PHASE_COPIES) {
        return submit(store, PHASE_FLUSH, 0);
    }
    if (store->phase == PHASE_SUPERBLOCK) {
        return submit(store, PHASE_SEAL, 0);
    }
    if (store->phase == PHASE_FLUSH) {
        prepare_superblock(store);
        const enum status status = submit(store, PHASE_SUPERBLOCK, 1 - store->superblock_block);
        store->sequence_seen += status == STATUS_OK; /* it may be on the disk from now on */
        return status;
    }
    if (!commit->both_superblocks) {
        const enum status status = submit(store, PHASE_SUPERBLOCK, store->superblock_block);
        commit->both_superblocks = status == STATUS_OK;
        return status;
    }
    adopt(store);
    return STATUS_EMPTY;
}

enum status commit_step(struct store *store)
{
    enum status status = STATUS_BUSY;
    if (store->writes.failed) {
        return STATUS_IO_ERROR;
    }
    if (store->phase > PHASE_SETTLE) {
        return superblock_step(store);
    }
    if (store->phase < PHASE_SETTLE) {
        status = store->phase == PHASE_NODES ? nodes_step(store) : heads_step(store);
    } else if (store->writes.under_way == 0 && copies_complete(store) == STATUS_OK) {
        status = submit(store, PHASE_COPIES, 0);
    }
    writes_submit(store);
    return status;
}

void commit_close(struct store *store)
{
    writes_undo(store);
    holders_set(store, &store->work, NULL);
    store->phase = PHASE_IDLE;
    store->job = JOB_NONE;
}

bool store_failed(const struct store *store)
{
    return store->failed;
}
