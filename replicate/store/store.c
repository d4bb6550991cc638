/* Creation, opening, and a new life of the disk. */
#include "replicate/store/store.h"

#include <stdio.h>
#include <string.h>

#include "include/check.h"
#include "include/machine_log.h"
#include "include/machine_read.h"
#include "replicate/store/store_private.h"

enum {
    SEQUENCE_STEP = 2, /* one more than a superblock that may still be on its way to the disk */
};

uint64_t store_now_ns(const struct store *store)
{
    return store->machine->now_ns(store->machine->context);
}

/* -- creation -- */

bool store_reserve(struct store *store, void *out, size_t count, size_t bytes)
{
    const size_t alignment = bytes == STORE_BLOCK_BYTES ? STORE_BLOCK_BYTES : 64;
    void *memory = store->machine->reserve(store->machine->context, count * bytes, alignment);
    memcpy(out, &memory, sizeof memory);
    return memory != NULL;
}

static uint32_t smaller(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

/* The most slots that one commit takes. */
static uint32_t commit_slots_max(const struct store *store)
{
    uint32_t slots = commit_head_slots(store);
    for (uint32_t level = 0; level <= store->levels; level++) {
        slots += smaller(store->changes.count_max, map_index(store->pages_max, level)) + 1;
    }
    return slots;
}

static bool reserve_all(struct store *store)
{
    struct changes *changes = &store->changes;
    struct saving *saving = &store->saving;
    return slots_create(&store->slots, store->machine, store->slots_max) && ledger_create(store) &&
           reads_create(store) && writes_create(store, commit_slots_max(store)) &&
           map_cache_create(store) && store_jobs_create(store) &&
           store_reserve(store, &changes->pages, changes->count_max, sizeof *changes->pages) &&
           store_reserve(store, &changes->references, changes->count_max,
                         sizeof *changes->references) &&
           store_reserve(store, &saving->spare, changes->count_max, sizeof *saving->spare) &&
           store_reserve(store, &saving->copies, STORE_COPIES_MAX, STORE_BLOCK_BYTES) &&
           store_reserve(store, &saving->copied, STORE_COPIES_MAX, sizeof *saving->copied) &&
           store_reserve(store, &store->repairs.buffers, STORE_REWRITTEN_MAX, STORE_BLOCK_BYTES) &&
           store_reserve(store, &store->copies, COPY_BLOCKS, STORE_BLOCK_BYTES) &&
           store_reserve(store, &store->control_buffer, 4, STORE_BLOCK_BYTES) &&
           store_reserve(store, &store->scratch, 1, STORE_BLOCK_BYTES);
}

static uint64_t usable_bytes(const struct store *store)
{
    const uint64_t bytes = store->machine->disk_bytes / STORE_BLOCK_BYTES * STORE_BLOCK_BYTES;
    return bytes < DISK_BYTES_MAX ? bytes : DISK_BYTES_MAX;
}

/* Forget what the disk had; the geometry is that of the whole disk. */
static void forget(struct store *store)
{
    checkpoint_end(store, false);
    store->superblock.disk_bytes = usable_bytes(store);
    store->superblock.store_offset = disk_store_offset(usable_bytes(store));
    store->current = store->base = store->pin = store->part = (struct stored_image){0};
    store->has_pin = store->pin_lost = false;
    store->part_index = 0;
    store->broken[0] = '\0';
    store->checks = (struct tally){0};
    store->scrub = (struct scrub_position){0};
    store->upkeep = (struct upkeep){0};
    store->ledger.warm_count = store->repairs.lost_before = store->repairs.lost_taken = 0;
    store->scrubbing = (struct scrubbing){0};
    reads_forget_all(store);
    map_cache_clear(store);
    table_clear(store);
    ledger_clear(store);
}

enum status store_create(struct store **out, const struct store_config *config)
{
    const struct machine *machine = config->machine;
    struct store *store = machine->reserve(machine->context, sizeof *store, 64);
    if (store == NULL) {
        return STATUS_NO_MEMORY;
    }
    store->config = *config;
    store->machine = machine;
    store->discard.policy = DISCARD_POLICY_DEFAULT;
    store->pages_max = config->world_pages_max;
    store->levels = map_levels_for(store->pages_max);
    CHECK(store->levels <= STORE_LEVELS_MAX);
    const uint64_t bytes = usable_bytes(store);
    store->slots_max = (uint32_t)disk_store_slots(bytes > DISK_BYTES_MIN ? bytes : DISK_BYTES_MIN);
    store->changes.count_max = smaller(store->pages_max + STORE_FANOUT, UNSAVED_PAGES_MAX);
    store->round_pages = smaller(config->round_pages != 0 ? config->round_pages : STORE_ROUND_PAGES,
                                 store->changes.count_max);
    if (!reserve_all(store)) {
        return STATUS_NO_MEMORY;
    }
    table_clear(store);
    *out = store;
    return STATUS_OK;
}

/* -- opening -- */

static bool geometry_valid(const struct store *store, const struct disk_superblock *superblock)
{
    uint64_t bytes = superblock->disk_bytes;
    return bytes >= DISK_BYTES_MIN && bytes % STORE_BLOCK_BYTES == 0 && superblock->log_offset == DISK_LOG_OFFSET &&
           superblock->log_bytes == disk_log_bytes(bytes) && superblock->store_offset == disk_store_offset(bytes) &&
           superblock->store_slots == disk_store_slots(bytes) && superblock->store_slots <= store->slots_max &&
           superblock->member_count <= DISK_MEMBERS_MAX && (superblock->map_levels == 0 || superblock->map_levels == map_levels_for(superblock->world_pages_max)) &&
           (!disk_has_table(superblock) || superblock->epoch != 0) && superblock->incarnation >= 1 && superblock->incarnation < 1ull << 56;
}

static bool all_zero(const uint8_t *bytes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (bytes[i] != 0) {
            return false;
        }
    }
    return true;
}

/* One superblock is used and the other one does not verify: so it stands after a power loss in mid-write, or something has harmed it. Only on a disk
 * that was just created nothing stands there yet. */
static void tell_bad_superblock(const struct store *store, const uint8_t *other, uint64_t sequence)
{
    if (sequence > 1 || !all_zero(other, STORE_BLOCK_BYTES)) {
        machine_log(store->machine, LOG_WARNING, "superblock %u does not verify: superblock %u is used", (unsigned)(1 - store->superblock_block),
                    (unsigned)store->superblock_block);
    }
}

/* The valid superblock with the higher sequence into *out. */
static enum store_disk choose_superblock(struct store *store, const uint8_t blocks[2 * STORE_BLOCK_BYTES], struct disk_superblock *out,
                                         char reason[REASON_BYTES_MAX])
{
    unsigned found = 0;
    enum status worst = STATUS_CORRUPT;
    for (uint32_t block = 0; block < 2; block++) {
        struct disk_superblock superblock;
        memcpy(&superblock, blocks + block * STORE_BLOCK_BYTES, sizeof superblock);
        enum status status = seal_check_superblock(store->config.keys, &superblock);
        if (status != STATUS_OK) {
            worst = status == STATUS_CORRUPT ? worst : status;
            continue;
        }
        if (found == 0 || superblock.sequence > out->sequence) {
            *out = superblock;
            store->superblock_block = block;
        }
        found++;
    }
    if (found == 0) {
        snprintf(reason, REASON_BYTES_MAX, worst == STATUS_FOREIGN            ? "the disk belongs to another cluster"
                              : worst == STATUS_UNKNOWN_VERSION ? "the disk was written by another version of this system"
                                                                 : "neither superblock verifies");
        return worst == STATUS_CORRUPT ? STORE_DISK_CORRUPT : STORE_DISK_FOREIGN;
    }
    if (found == 1) {
        tell_bad_superblock(store, blocks + (1 - store->superblock_block) * STORE_BLOCK_BYTES, out->sequence);
    }
    return STORE_DISK_OK;
}

/* A node uses what its disk has grown by, if the page store begins where it did. The next
 * checkpoint records that on the disk. */
static void take_growth(const struct store *store, struct disk_superblock *superblock)
{
    uint64_t bytes = usable_bytes(store);
    if (superblock->disk_bytes < bytes && superblock->store_offset == disk_store_offset(bytes) &&
        geometry_valid(store, superblock)) {
        superblock->disk_bytes = bytes;
        superblock->store_slots = disk_store_slots(bytes);
    }
}

/* Is the verified superblock one that this node can go on from? */
static enum store_disk judge_superblock(struct store *store, const struct disk_superblock *superblock, char reason[REASON_BYTES_MAX])
{
    if (superblock->node_number != store->config.node_number) {
        snprintf(reason, REASON_BYTES_MAX, "the disk is that of node %u of this cluster", (unsigned)superblock->node_number);
        return STORE_DISK_FOREIGN;
    }
    if (superblock->world_pages_max > store->pages_max || superblock->world_pages_max == 0) {
        snprintf(reason, REASON_BYTES_MAX, "the disk was made for a world of %u MiB", (unsigned)(superblock->world_pages_max / 256));
        return STORE_DISK_FOREIGN;
    }
    if (superblock->world_pages_max < store->pages_max && superblock->disk_bytes < disk_bytes_min((uint64_t)store->pages_max * STORE_BLOCK_BYTES)) {
        snprintf(reason, REASON_BYTES_MAX, "the disk was made for a world of %u MiB, and is too small for more", (unsigned)(superblock->world_pages_max / 256));
        return STORE_DISK_SMALL;
    }
    if (superblock->disk_bytes > store->machine->disk_bytes) {
        snprintf(reason, REASON_BYTES_MAX, "the disk was made with %llu MiB and has only %llu MiB now", (unsigned long long)(superblock->disk_bytes >> 20),
                 (unsigned long long)(store->machine->disk_bytes >> 20));
        return STORE_DISK_SMALL;
    }
    if (!geometry_valid(store, superblock)) {
        snprintf(reason, REASON_BYTES_MAX, "the superblock verifies but its fields are out of range");
        return STORE_DISK_CORRUPT;
    }
    return STORE_DISK_OK;
}

static void take_superblock(struct store *store, const struct disk_superblock *superblock)
{
    store->superblock = *superblock;
    store->sequence_seen = superblock->sequence;
    slots_clear(&store->slots, (uint32_t)superblock->store_slots);
    store->checkpoint = (struct checkpoint){
        .raft_index = superblock->raft_index,
        .raft_term = superblock->raft_term,
        .configuration_index = superblock->configuration_index,
        .member_count = superblock->member_count,
        .epoch = superblock->epoch,
        .digest = superblock->digest,
    };
    memcpy(store->checkpoint.members, superblock->members, sizeof superblock->members);
}

/* A host may show what it failed to write, and say nothing more of it at the next flush: only writing it again makes it durable. Where the power failed
 * in a change of version, the other superblock follows now. */
static bool write_superblock_again(struct store *store, const uint8_t blocks[2 * STORE_BLOCK_BYTES])
{
    const struct machine *machine = store->machine;
    uint64_t place = (uint64_t)store->superblock_block * STORE_BLOCK_BYTES, other_place = STORE_BLOCK_BYTES - place;
    struct disk_superblock other;
    memcpy(&other, blocks + other_place, sizeof other);
    bool lags = other.version != store->superblock.version && seal_check_superblock(store->config.keys, &other) == STATUS_OK;
    return machine->block_write(machine->context, place, blocks + place, STORE_BLOCK_BYTES) == STATUS_OK &&
           (!lags || machine->block_write(machine->context, other_place, blocks + place, STORE_BLOCK_BYTES) == STATUS_OK);
}

enum status store_open(struct store *store, enum store_disk *disk, char reason[REASON_BYTES_MAX])
{
    reason[0] = '\0';
    uint64_t least = disk_bytes_min((uint64_t)store->pages_max * STORE_BLOCK_BYTES);
    if (store->machine->disk_bytes < least) {
        snprintf(reason, REASON_BYTES_MAX, "the disk has %llu MiB; this world needs at least %llu", (unsigned long long)(store->machine->disk_bytes >> 20),
                 (unsigned long long)((least + (1u << 20) - 1) >> 20));
        *disk = STORE_DISK_SMALL;
        return STATUS_OK;
    }
    forget(store);
    uint8_t *blocks = store->control_buffer;
    uint32_t tolerated = 1;
    if (machine_read_around(store->machine, 0, blocks, 4 * STORE_BLOCK_BYTES, &tolerated) !=
        STATUS_OK) {
        snprintf(reason, REASON_BYTES_MAX, "the first blocks of the disk cannot be read");
        *disk = STORE_DISK_FAILED;
        return STATUS_OK;
    }
    if (all_zero(blocks, 4 * STORE_BLOCK_BYTES)) {
        *disk = STORE_DISK_BLANK;
        return STATUS_OK;
    }
    struct disk_superblock superblock;
    enum store_disk found = choose_superblock(store, blocks, &superblock, reason);
    if (found == STORE_DISK_OK) {
        take_growth(store, &superblock);
        found = judge_superblock(store, &superblock, reason);
    }
    if (found == STORE_DISK_OK) {
        take_superblock(store, &superblock);
        store->discard.awaits_commit =
            memcmp(blocks, blocks + STORE_BLOCK_BYTES, sizeof superblock) != 0;
        if (!write_superblock_again(store, blocks)) {
            snprintf(reason, REASON_BYTES_MAX, "the superblock cannot be written again");
            *disk = STORE_DISK_FAILED;
            return STATUS_OK;
        }
        switch (record_load(store, reason)) {
        case STATUS_OK:
            break;
        case STATUS_UNKNOWN_VERSION:
        case STATUS_FOREIGN:
            /* Nobody gives up a good world because an older or newer kernel was started, or a node of another size. */
            found = STORE_DISK_FOREIGN;
            break;
        case STATUS_IO_ERROR:
            found = STORE_DISK_FAILED;
            break;
        default:
            found = STORE_DISK_CORRUPT;
            break;
        }
    }
    *disk = found;
    return STATUS_OK;
}

/* Complete `superblock`, and write it to both blocks. */
static enum status write_superblocks(struct store *store, struct disk_superblock *superblock)
{
    seal_superblock(store->config.keys, superblock);
    uint8_t *block = store->control_buffer + STORE_BLOCK_BYTES;
    memset(block, 0, STORE_BLOCK_BYTES);
    memcpy(block, superblock, sizeof *superblock);
    /* The older one first: at any moment one of them verifies. */
    for (uint32_t turn = 0; turn < 2; turn++) {
        uint64_t offset = (uint64_t)(turn == 0 ? 1 - store->superblock_block : store->superblock_block) * STORE_BLOCK_BYTES;
        enum status status = store->machine->block_write(store->machine->context, offset, block, STORE_BLOCK_BYTES);
        if (status != STATUS_OK) {
            return STATUS_IO_ERROR;
        }
    }
    return STATUS_OK;
}

/* `version`: without a table. */
static enum status change_version(struct store *store, uint32_t version)
{
    if (store->failed || store->phase >= PHASE_SUPERBLOCK) {
        return store->failed ? STATUS_IO_ERROR : STATUS_BUSY;
    }
    /* The sequence stays, as it locates the copies. After a power failure either version is right,
     * and store_open makes both blocks equal. */
    struct disk_superblock superblock = store->superblock;
    superblock.version = version + disk_has_table(&superblock);
    store->failed = write_superblocks(store, &superblock) != STATUS_OK;
    if (store->failed) {
        return STATUS_IO_ERROR;
    }
    store->superblock = superblock;
    return STATUS_OK;
}

enum status store_finalize(struct store *store)
{
    return store->superblock.version >= DISK_VERSION ? STATUS_OK
                                                     : change_version(store, DISK_VERSION);
}

enum status store_mark_roster(struct store *store)
{
    return change_version(store, DISK_VERSION_ROSTER);
}

/* `superblock`, not sealed yet, becomes the disk's only one. */
static enum status begin_anew(struct store *store, struct disk_superblock *superblock)
{
    superblock->sequence = store->sequence_seen + SEQUENCE_STEP;
    if (write_superblocks(store, superblock) != STATUS_OK) {
        return STATUS_IO_ERROR;
    }
    uint8_t *block = store->control_buffer + STORE_BLOCK_BYTES;
    /* Last, so that no older incarnation is ever found without its votes. What they say of it is not needed any more, and slots that
     * cannot be read would keep the new one from starting. */
    memset(block, 0, STORE_BLOCK_BYTES);
    for (uint32_t slot = 0; slot < DISK_VOTE_BLOCKS; slot++) {
        uint64_t offset = (uint64_t)(DISK_VOTE_BLOCK_FIRST + slot) * STORE_BLOCK_BYTES;
        if (store->machine->block_write(store->machine->context, offset, block, STORE_BLOCK_BYTES) != STATUS_OK) {
            return STATUS_IO_ERROR;
        }
    }
    take_superblock(store, superblock);
    return STATUS_OK;
}

static enum status adopt(struct store *store, uint64_t incarnation, struct disk_block_reference record)
{
    struct disk_superblock superblock;
    forget(store);
    superblock_base(store, &superblock);
    /* A stranger promises no roster: its loss may be why the disk is given up. */
    superblock.version = DISK_VERSION;
    superblock.incarnation = incarnation;
    superblock.joining = 1;
    superblock.world_record = record;
    return begin_anew(store, &superblock);
}

enum status store_adopt(struct store *store, uint64_t incarnation)
{
    return adopt(store, incarnation, (struct disk_block_reference){0});
}

enum status store_rejoin(struct store *store, uint64_t incarnation)
{
    if (store->superblock.store_offset != disk_store_offset(usable_bytes(store))) {
        return store_adopt(store, incarnation); /* the slots move */
    }
    const struct disk_block_reference record = salvage_seal(store);
    const enum status status = adopt(store, incarnation, record);
    return status == STATUS_OK && record.slot != 0 ? salvage_write(store, record.slot) : status;
}

bool store_only_joined(const struct store *store)
{
    return store->superblock.joining != 0 && store->superblock.sequence == SEQUENCE_STEP;
}

enum status store_begin(struct store *store, const uint64_t *incarnations, unsigned nodes)
{
    forget(store);
    struct disk_superblock superblock =
        disk_superblock_first(store->superblock.disk_bytes, (uint64_t)store->pages_max * STORE_BLOCK_BYTES, store->config.node_number, incarnations, nodes);
    return begin_anew(store, &superblock);
}

const struct disk_superblock *store_superblock(const struct store *store)
{
    return &store->superblock;
}

uint64_t store_written_bytes(const struct store *store)
{
    return store->written_bytes;
}

const struct checkpoint *store_checkpoint(const struct store *store)
{
    return &store->checkpoint;
}

uint64_t store_read_blocks(const struct store *store)
{
    return store->read_blocks;
}

uint64_t store_node_visits(const struct store *store)
{
    return store->node_visits;
}

void store_check(const struct store *store)
{
    slots_check(&store->slots);
    CHECK((store->job == JOB_NONE) == (store->phase <= PHASE_LOADED));
    CHECK(store->phase != PHASE_IDLE || store->writes.filling == NULL);
    CHECK(store->phase != PHASE_IDLE || store->work.tree.levels == 0);
    CHECK(store->job == JOB_NONE || store->ledger.state == LEDGER_READY);
}
