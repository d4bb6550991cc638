/* A small block from frames stands in a slab: one frame with slots of one size. A large one has
 * frames of its own. The word before each is its size with FROM_FRAMES, a bit that the C library
 * leaves clear in the word before its own blocks. */
#include "objects/linux/memory/own_heap.h"

#include <stddef.h>
#include <string.h>

#include "objects/core/console.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/process/credentials.h"
#include "objects/linux/process/shortage.h"

/* Weak, for tests that link this file beside another allocator. */
void *arena_malloc(size_t bytes) __asm__("__real_malloc") __attribute__((weak));
void arena_free(void *block) __asm__("__real_free") __attribute__((weak));
void *own_malloc(size_t bytes) __asm__("__wrap_malloc");
void *own_calloc(size_t count, size_t bytes) __asm__("__wrap_calloc");
void *own_realloc(void *block, size_t bytes) __asm__("__wrap_realloc");
void own_free(void *block) __asm__("__wrap_free");

#define ALIGNMENT 16u
#define WORD_BYTES sizeof(uint64_t)
#define FROM_FRAMES 2ull
#define FLAGS 3ull
#define SLAB_HEAD_BYTES 40u
#define SLOT_BYTES_MAX 2016u /* two fit a slab */
#define SIZES (SLOT_BYTES_MAX / ALIGNMENT + 1)

struct slab {
    struct slab *next, **link; /* of those with a free slot */
    void *free;                /* blocks that were used before; each points to the next */
    uint32_t used, begun;      /* slots; from `begun` on none was ever used */
    uint64_t is_reserved;      /* its frame is of root's reserve */
};

/* The slabs with a free slot, by size. Root's reserve has lists of its own, as one block of
 * another user would keep a whole frame of it. */
struct slab_lists {
    struct slab *open[2][SIZES];
};

static_assert(sizeof(struct slab) == SLAB_HEAD_BYTES, "slots follow");
static_assert((SLAB_HEAD_BYTES + WORD_BYTES) % ALIGNMENT == 0, "blocks are aligned");
static_assert(sizeof(struct slab_lists) <= PAGE_BYTES, "they fit a frame");

/* No STATE_VARIABLE: a live update allocates before those exist. */
static struct slab_lists *slab_lists;
static uint64_t grown_frames;
static struct own_heap_use heap_use;
static int64_t freed_since_refusal; /* bytes, less those that were allocated since */
static uint32_t grower, grower_lead_bytes;

/* --- Shares ----------------------------------------------------------------------------------- */

/* Finds the ordinary user who has caused most of the recent growth, by a majority vote (Boyer and
 * Moore, "MJRTY", 1991). */
static void note_growth(uint64_t bytes)
{
    uint32_t user = credentials_current()->uids[EFFECTIVE];
    if (shortage_is_exempt())
        return;
    if (user != grower && bytes <= grower_lead_bytes) {
        grower_lead_bytes -= (uint32_t)bytes;
        return;
    }
    uint64_t lead = user == grower ? grower_lead_bytes + bytes : bytes - grower_lead_bytes;
    grower = user;
    grower_lead_bytes = lead < OWN_HEAP_LEAD_BYTES_MAX ? (uint32_t)lead : OWN_HEAP_LEAD_BYTES_MAX;
}

/* The user who fills the heap stops before the others, whose calls need some of it, too. */
bool own_heap_may_extend(uint64_t more_bytes, uint64_t left_bytes, uint64_t all_bytes)
{
    uint64_t kept = shortage_is_exempt() ? 0 : all_bytes - shortage_share(all_bytes);
    if (credentials_current()->uids[EFFECTIVE] == grower)
        kept += kept / 2;
    if (more_bytes + kept > left_bytes)
        return false;
    note_growth(more_bytes);
    return true;
}

struct own_heap_use own_heap_use(void)
{
    return heap_use;
}

void own_heap_assume_used(uint64_t arena_bytes)
{
    heap_use.bytes = arena_bytes + grown_frames * PAGE_BYTES;
}

uint64_t own_heap_frames(void)
{
    return grown_frames;
}

/* --- Blocks from frames ----------------------------------------------------------------------- */

static uint64_t grow(uint64_t pages)
{
    uint64_t frames = pages == 1 ? frames_take_pinned() : frames_take(pages);
    if (frames != 0) {
        grown_frames += pages;
        note_growth(pages * PAGE_BYTES);
    }
    return frames;
}

static void shrink(uint64_t frames, uint64_t pages)
{
    frames_release(frames, pages);
    grown_frames -= pages;
}

static uint64_t *word_of(void *block)
{
    return (uint64_t *)block - 1;
}

static void *mark(uint64_t block, uint64_t bytes)
{
    *word_of((void *)block) = bytes | FROM_FRAMES;
    return (void *)block;
}

static uint64_t slots_of(uint64_t slot_bytes)
{
    return (PAGE_BYTES - SLAB_HEAD_BYTES) / slot_bytes;
}

static void open_slab(struct slab *slab, uint64_t slot_bytes)
{
    slab->link = &slab_lists->open[slab->is_reserved][slot_bytes / ALIGNMENT];
    slab->next = *slab->link;
    if (slab->next != NULL)
        slab->next->link = &slab->next;
    *slab->link = slab;
}

static void close_slab(const struct slab *slab)
{
    *slab->link = slab->next;
    if (slab->next != NULL)
        slab->next->link = slab->link;
}

static struct slab *find_slab(uint64_t slot_bytes)
{
    if (slab_lists == NULL && (slab_lists = (struct slab_lists *)grow(1)) == NULL)
        return NULL;
    struct slab *slab = slab_lists->open[false][slot_bytes / ALIGNMENT];
    if (slab == NULL && shortage_is_exempt())
        slab = slab_lists->open[true][slot_bytes / ALIGNMENT];
    if (slab == NULL && (slab = (struct slab *)grow(1)) != NULL) {
        slab->is_reserved = frame_is_reserved((uint64_t)slab);
        open_slab(slab, slot_bytes);
    }
    return slab;
}

static void *take_slot(uint64_t slot_bytes)
{
    struct slab *slab = find_slab(slot_bytes);
    if (slab == NULL)
        return NULL;
    uint64_t block = (uint64_t)slab->free;
    if (block != 0)
        slab->free = *(void **)block;
    else
        block = (uint64_t)(slab + 1) + slab->begun++ * slot_bytes + WORD_BYTES;
    if (++slab->used == slots_of(slot_bytes))
        close_slab(slab);
    return mark(block, slot_bytes);
}

static void give_slot(void *block, uint64_t slot_bytes)
{
    struct slab *slab = (struct slab *)((uint64_t)block & ~(PAGE_BYTES - 1));
    if (slab->used-- == slots_of(slot_bytes))
        open_slab(slab, slot_bytes);
    *word_of(block) = FROM_FRAMES; /* a second free finds no size */
    *(void **)block = slab->free;
    slab->free = block;
    if (slab->used > 0)
        return;
    close_slab(slab);
    shrink((uint64_t)slab, 1);
}

static void *take_from_frames(size_t bytes)
{
    if (bytes > OWN_BLOCK_BYTES_MAX)
        return NULL;
    uint64_t slot_bytes = (bytes + WORD_BYTES + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    if (slot_bytes <= SLOT_BYTES_MAX)
        return take_slot(slot_bytes);
    uint64_t all = PAGE_UP(bytes + ALIGNMENT), frames = grow(all / PAGE_BYTES);
    return frames == 0 ? NULL : mark(frames + ALIGNMENT, all - WORD_BYTES);
}

/* --- The C library's functions ---------------------------------------------------------------- */

/* With its word, as the C library counts, too. */
static uint64_t bytes_of(void *block)
{
    return *word_of(block) & ~FLAGS;
}

static bool is_exhausted(void)
{
    return (shortages_now() & 1u << SHORTAGE_HEAP) != 0;
}

void *own_malloc(size_t bytes)
{
    void *block = arena_malloc(bytes);
    if (block == NULL)
        block = take_from_frames(bytes);
    if (block != NULL) {
        heap_use.blocks++;
        heap_use.bytes += bytes_of(block);
    }
    if (block != NULL && is_exhausted())
        freed_since_refusal -= (int64_t)bytes_of(block);
    if (block == NULL && bytes <= OWN_HEAP_RELIEF_BYTES && frames_are_exhausted()) {
        freed_since_refusal = 0;
        shortage_set(SHORTAGE_HEAP, true);
    }
    return block;
}

void own_free(void *block)
{
    if (block == NULL)
        return;
    uint64_t bytes = bytes_of(block);
    CHECK(bytes > 0);
    heap_use.blocks -= heap_use.blocks > 0;
    heap_use.bytes -= bytes;
    if (is_exhausted() && (freed_since_refusal += (int64_t)bytes) > OWN_HEAP_RELIEF_BYTES)
        shortage_set(SHORTAGE_HEAP, false);
    if ((*word_of(block) & FROM_FRAMES) == 0)
        arena_free(block);
    else if (bytes <= SLOT_BYTES_MAX)
        give_slot(block, bytes);
    else
        shrink((uint64_t)block - ALIGNMENT, (bytes + WORD_BYTES) / PAGE_BYTES);
}

void *own_calloc(size_t count, size_t bytes)
{
    size_t all;
    void *block = __builtin_mul_overflow(count, bytes, &all) ? NULL : own_malloc(all);
    return block == NULL ? NULL : memset(block, 0, all);
}

void *own_realloc(void *block, size_t bytes)
{
    size_t had = block == NULL ? 0 : bytes_of(block) - WORD_BYTES;
    if (block != NULL && bytes <= had)
        return block;
    void *larger = own_malloc(bytes);
    if (larger != NULL && block != NULL) {
        memcpy(larger, block, had);
        own_free(block);
    }
    return larger;
}
