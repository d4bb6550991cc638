#include "replicate/store/slots.h"

#include <string.h>

#include "include/check.h"

enum {
    CHUNK_SLOTS = LEDGER_BLOCK_SLOTS,
    CHUNK_WORDS = CHUNK_SLOTS / 64,
    GROUP_SLOTS = STORE_BATCH_BLOCKS,
    /* Whole groups are preferred below twice the slots in use, plus these. Beyond that holes are
     * filled, so a sparse disk does not grow without need. */
    SPREAD_SLOTS = 16384,
};
static_assert(64 % GROUP_SLOTS == 0 && GROUP_SLOTS < 64, "a group is part of a word");

static bool has(const uint64_t *bits, uint32_t bit)
{
    return (bits[bit / 64] >> bit % 64 & 1) != 0;
}

static void flip(uint64_t *bits, uint32_t bit)
{
    bits[bit / 64] ^= 1ull << bit % 64;
}

static uint64_t *words_of(uint64_t *bits, uint32_t chunk)
{
    return bits + (size_t)chunk * CHUNK_WORDS;
}

static uint32_t count_chunk(const uint64_t *words)
{
    uint32_t count = 0;
    for (uint32_t at = 0; at < CHUNK_WORDS; at++) {
        uint64_t sums = words[at] - (words[at] >> 1 & 0x5555555555555555ull);
        sums = (sums & 0x3333333333333333ull) + (sums >> 2 & 0x3333333333333333ull);
        sums = (sums + (sums >> 4)) & 0x0f0f0f0f0f0f0f0full;
        count += (uint32_t)(sums * 0x0101010101010101ull >> 56);
    }
    return count;
}

bool slots_create(struct slots *slots, const struct machine *machine, uint32_t count_max)
{
    const size_t chunks = (count_max + CHUNK_SLOTS - 1) / CHUNK_SLOTS;
    slots->chunks_max = (uint32_t)chunks;
    slots->owned = machine->reserve(machine->context, chunks * DISK_BLOCK_BYTES, 64);
    slots->taken = machine->reserve(machine->context, chunks * DISK_BLOCK_BYTES, 64);
    slots->chunks = machine->reserve(machine->context, chunks * sizeof *slots->chunks, 64);
    return slots->owned != NULL && slots->taken != NULL && slots->chunks != NULL;
}

void slots_clear(struct slots *slots, uint32_t count)
{
    for (uint32_t chunk = 0; chunk < slots->chunks_max; chunk++) {
        if (slots->chunks[chunk].taken != 0) { /* untouched RAM costs the host nothing */
            memset(words_of(slots->owned, chunk), 0, DISK_BLOCK_BYTES);
            memset(words_of(slots->taken, chunk), 0, DISK_BLOCK_BYTES);
        }
        slots->chunks[chunk] = (struct chunk){0};
    }
    slots->count = count;
    slots->owned_count = slots->taken_count = slots->retired_count = 0;
    slots->lowest_free = slots->lowest_group = 0;
}

const uint64_t *slots_chunk(const struct slots *slots, uint32_t chunk)
{
    return words_of(slots->owned, chunk);
}

static void note_free(struct slots *slots, uint32_t bit)
{
    const uint32_t group = bit - bit % GROUP_SLOTS;
    slots->chunks[bit / CHUNK_SLOTS].fragmented = false;
    slots->lowest_free = bit < slots->lowest_free ? bit : slots->lowest_free;
    slots->lowest_group = group < slots->lowest_group ? group : slots->lowest_group;
}

static uint64_t region_of(uint32_t bit)
{
    return 1ull << bit % CHUNK_SLOTS / SLOTS_PER_REGION;
}

static void mark_freed(struct slots *slots, uint32_t chunk, uint64_t regions)
{
    slots->chunks[chunk].freed |= regions;
    slots->chunks[chunk].due &= ~regions;
    slots->has_freed = true;
}

static void take_only_owned(struct slots *slots, uint32_t chunk)
{
    const uint32_t count = count_chunk(slots_chunk(slots, chunk));
    memcpy(words_of(slots->taken, chunk), slots_chunk(slots, chunk), DISK_BLOCK_BYTES);
    slots->taken_count += count - slots->chunks[chunk].taken;
    slots->chunks[chunk].taken = count;
    note_free(slots, chunk * CHUNK_SLOTS);
}

bool slots_load_chunk(struct slots *slots, uint32_t chunk, const uint8_t *block)
{
    const uint32_t first = chunk * CHUNK_SLOTS;
    for (uint32_t bit = slots->count > first ? slots->count - first : 0; bit < CHUNK_SLOTS; bit++) {
        if ((block[bit / 8] >> bit % 8 & 1) != 0) {
            return false;
        }
    }
    memcpy(words_of(slots->owned, chunk), block, DISK_BLOCK_BYTES);
    take_only_owned(slots, chunk);
    slots->owned_count += slots->chunks[chunk].taken;
    return true;
}

bool slots_is_owned(const struct slots *slots, uint32_t slot)
{
    return slot - 1 < slots->count && has(slots->owned, slot - 1);
}

bool slots_is_free(const struct slots *slots, uint32_t slot)
{
    return slot - 1 < slots->count && !has(slots->taken, slot - 1);
}

/* Moves lowest_group to a free group that ends by `end`. False: there is none. */
static bool find_group(struct slots *slots, uint32_t end)
{
    uint32_t *bit = &slots->lowest_group;
    while (*bit + GROUP_SLOTS <= end) {
        struct chunk *chunk = &slots->chunks[*bit / CHUNK_SLOTS];
        if (chunk->fragmented || chunk->taken > CHUNK_SLOTS - GROUP_SLOTS) {
            *bit += CHUNK_SLOTS - *bit % CHUNK_SLOTS;
        } else if ((slots->taken[*bit / 64] >> *bit % 64 & ((1ull << GROUP_SLOTS) - 1)) == 0) {
            return true;
        } else {
            *bit += GROUP_SLOTS;
            chunk->fragmented = *bit % CHUNK_SLOTS == 0;
        }
    }
    return false;
}

uint32_t slots_choose(struct slots *slots)
{
    const uint32_t spread = 2 * slots->taken_count + SPREAD_SLOTS;
    CHECK(slots->taken_count < slots->count);
    if (find_group(slots, spread < slots->count ? spread : slots->count)) {
        return slots->lowest_group + 1;
    }
    uint32_t bit = slots->lowest_free;
    while (has(slots->taken, bit)) {
        if (slots->chunks[bit / CHUNK_SLOTS].taken == CHUNK_SLOTS) {
            bit += CHUNK_SLOTS - bit % CHUNK_SLOTS;
        } else {
            bit += slots->taken[bit / 64] == UINT64_MAX ? 64 - bit % 64 : 1;
        }
        CHECK(bit < slots->count);
    }
    slots->lowest_free = bit;
    return bit + 1;
}

static struct chunk *chunk_of(const struct slots *slots, uint32_t slot)
{
    CHECK(slot - 1 < slots->count);
    return &slots->chunks[(slot - 1) / CHUNK_SLOTS];
}

static void set_owned(struct slots *slots, uint32_t slot, bool owned)
{
    struct chunk *chunk = chunk_of(slots, slot);
    if (has(slots->owned, slot - 1) != owned) {
        flip(slots->owned, slot - 1);
        slots->owned_count = owned ? slots->owned_count + 1 : slots->owned_count - 1;
        chunk->changed = true;
    }
}

void slots_take(struct slots *slots, uint32_t slot)
{
    struct chunk *chunk = chunk_of(slots, slot);
    if (!has(slots->taken, slot - 1)) {
        flip(slots->taken, slot - 1);
        chunk->taken++;
        slots->taken_count++;
    }
}

void slots_own(struct slots *slots, uint32_t slot)
{
    slots_take(slots, slot);
    set_owned(slots, slot, true);
}

void slots_free(struct slots *slots, uint32_t slot)
{
    set_owned(slots, slot, false);
    if (has(slots->taken, slot - 1)) {
        flip(slots->taken, slot - 1);
        chunk_of(slots, slot)->taken--;
        slots->taken_count--;
        note_free(slots, slot - 1);
        mark_freed(slots, (slot - 1) / CHUNK_SLOTS, region_of(slot - 1));
    }
}

void slots_retire(struct slots *slots, uint32_t slot)
{
    set_owned(slots, slot, false);
    chunk_of(slots, slot)->retired |= region_of(slot - 1);
    slots->retired_count++;
}

void slots_settle(struct slots *slots)
{
    for (uint32_t chunk = 0; chunk < slots->chunks_max; chunk++) {
        if (slots->chunks[chunk].retired != 0) {
            mark_freed(slots, chunk, slots->chunks[chunk].retired);
            take_only_owned(slots, chunk);
        }
        slots->chunks[chunk].retired = 0;
        slots->chunks[chunk].changed = false;
    }
    slots->retired_count = 0;
}

void slots_mark_freed(struct slots *slots, uint32_t chunk_count)
{
    for (uint32_t bit = 0; bit < slots->count && bit / CHUNK_SLOTS < chunk_count;
         bit += SLOTS_PER_REGION) {
        mark_freed(slots, bit / CHUNK_SLOTS, region_of(bit));
    }
}

uint32_t slots_unswept_chunks(const struct slots *slots)
{
    for (uint32_t count = slots->chunks_max; count > 0; count--) {
        const struct chunk *last = &slots->chunks[count - 1];
        if ((last->retired | last->freed | last->due) != 0) {
            return count;
        }
    }
    return 0;
}

void slots_age(struct slots *slots)
{
    for (uint32_t chunk = 0; chunk < slots->chunks_max; chunk++) {
        slots->chunks[chunk].due |= slots->chunks[chunk].freed;
        slots->chunks[chunk].freed = 0;
    }
    slots->has_freed = false;
}

bool slots_is_due(const struct slots *slots, uint32_t slot)
{
    return (slots->chunks[(slot - 1) / CHUNK_SLOTS].due & region_of(slot - 1)) != 0;
}

void slots_end_due(struct slots *slots, uint32_t slot)
{
    slots->chunks[(slot - 1) / CHUNK_SLOTS].due &= ~region_of(slot - 1);
}

uint32_t slots_next_due(const struct slots *slots, uint32_t slot)
{
    while (slot <= slots->count && !slots_is_due(slots, slot)) {
        const uint32_t span = chunk_of(slots, slot)->due == 0 ? CHUNK_SLOTS : SLOTS_PER_REGION;
        slot += span - (slot - 1) % span;
    }
    return slot <= slots->count ? slot : 0;
}

void slots_check(const struct slots *slots)
{
    uint32_t owned = 0, taken = 0;
    for (uint32_t chunk = 0; chunk < slots->chunks_max; chunk++) {
        if (slots->chunks[chunk].taken == 0) {
            continue;
        }
        const uint64_t *words = words_of(slots->taken, chunk);
        for (uint32_t at = 0; at < CHUNK_WORDS; at++) {
            CHECK((slots_chunk(slots, chunk)[at] & ~words[at]) == 0);
        }
        CHECK(count_chunk(words) == slots->chunks[chunk].taken);
        owned += count_chunk(slots_chunk(slots, chunk));
        taken += slots->chunks[chunk].taken;
    }
    CHECK(owned == slots->owned_count);
    CHECK(taken == slots->taken_count);
}
