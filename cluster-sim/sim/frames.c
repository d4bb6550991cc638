/* A node's pool of frames, with the rights and the accessed and dirty bits of the world's pages. */
#include <stdlib.h>

#include "cluster-sim/sim/sim.h"
#include "include/check.h"
#include "kernel/memory/space.h"

enum { WHOLE_PERCENT = 10, WHOLE_FRAMES = 8192, NO_SWEEP_PERCENT = 15 };

struct frame {
    uint8_t bytes[SIM_PAGE_BYTES];
    struct frame *next_unused;
    uint64_t serial;
    uint32_t at; /* in the pool's list */
    bool is_accessed, is_dirty;
};

static uint32_t pages_of(const struct sim_node *node)
{
    return (uint32_t)(node->sim->world_bytes / SIM_PAGE_BYTES);
}

static struct frame *frame_of(const struct sim_node *node, uint32_t page)
{
    CHECK(page < pages_of(node));
    return (struct frame *)(void *)node->frames[page];
}

static uint8_t *page_frame(void *context, uint32_t page)
{
    return (uint8_t *)frame_of(context, page);
}

static struct frame *allocate(struct sim_pool *pool)
{
    struct frame *frame = pool->unused;
    if (frame == NULL) {
        frame = malloc(sizeof *frame);
        CHECK(frame != NULL);
    } else {
        pool->unused = frame->next_unused;
    }
    return frame;
}

static void recycle(struct sim_pool *pool, struct frame *frame)
{
    frame->next_unused = pool->unused;
    pool->unused = frame;
}

static enum status page_add(void *context, uint32_t page)
{
    struct sim_node *node = context;
    CHECK(frame_of(node, page) == NULL);
    if (node->pool.count + node->pool.lent_count == node->machine.frames_max) {
        return STATUS_NO_MEMORY;
    }
    struct frame *frame = allocate(&node->pool);
    *frame = (struct frame){.serial = ++node->pool.serial, .at = node->pool.count++};
    node->pool.pages[frame->at] = page;
    node->frames[page] = (uint8_t *)frame;
    return STATUS_OK;
}

static void release(struct sim_node *node, uint32_t page)
{
    struct frame *frame = frame_of(node, page);
    CHECK(frame != NULL);
    const uint32_t last = node->pool.pages[--node->pool.count];
    node->pool.pages[frame->at] = last;
    frame_of(node, last)->at = frame->at;
    recycle(&node->pool, frame);
    node->frames[page] = NULL;
    node->rights[page] = PAGE_NONE;
}

static bool is_in_spaces(const struct sim_node *node, uint32_t page)
{
    return node->spaces != NULL && page < SIM_WORLD_BYTES / SIM_PAGE_BYTES;
}

static void page_remove(void *context, uint32_t page)
{
    struct sim_node *node = context;
    sim_cores_check_eviction(node, page);
    if (is_in_spaces(node, page)) {
        spaces_remove(node->spaces, page);
    }
    node->pool.needs_flush |= node->rights[page] != PAGE_NONE;
    release(node, page);
}

static void page_protect(void *context, uint32_t page, enum page_rights rights)
{
    struct sim_node *node = context;
    CHECK(frame_of(node, page) != NULL);
    if (is_in_spaces(node, page) && node->rights[page] == PAGE_WRITE && rights != PAGE_WRITE) {
        sim_cores_require_first(node, "takes a right away");
        spaces_protect(node->spaces, page);
    }
    node->rights[page] = (uint8_t)rights;
    frame_of(node, page)->is_dirty = false;
}

static bool page_take_dirty(void *context, uint32_t page)
{
    struct sim_node *node = context;
    sim_cores_require_first(node, "clears a dirty bit");
    CHECK(node->rights[page] == PAGE_WRITE);
    const bool by_world = frame_of(node, page)->is_dirty;
    frame_of(node, page)->is_dirty = false;
    node->pool.needs_flush = true;
    const bool is_dirty =
        (is_in_spaces(node, page) && spaces_take_dirty(node->spaces, page)) || by_world;
    const bool is_lossy = page != 0 && page == node->pool.lossy_page;
    return is_dirty && (!is_lossy || ++node->pool.lossy_writes % 10 != 0);
}

static uint8_t *frame_lend(void *context)
{
    struct sim_node *node = context;
    CHECK(node->pool.count + node->pool.lent_count < node->machine.frames_max);
    struct frame *frame = allocate(&node->pool);
    frame->at = node->pool.lent_count++;
    node->pool.lent[frame->at] = frame;
    return (uint8_t *)frame;
}

static void frame_return(void *context, uint8_t *bytes)
{
    struct sim_node *node = context;
    struct frame *frame = (void *)bytes, *last = node->pool.lent[--node->pool.lent_count];
    last->at = frame->at;
    node->pool.lent[last->at] = last;
    recycle(&node->pool, frame);
}

static void pages_flush(void *context)
{
    struct sim_node *node = context;
    node->pool.needs_flush = false;
}

struct sweep {
    void (*used)(void *user, uint32_t page, bool by_program);
    void *user;
};

static void report_frame(void *context, uint32_t frame)
{
    const struct sweep *sweep = context;
    sweep->used(sweep->user, frame, true);
}

static void pages_sweep(void *context, void (*used)(void *user, uint32_t page, bool by_program),
                        void *user)
{
    struct sim_node *node = context;
    sim_cores_require_first(node, "clears accessed bits");
    if (node->sim->parallel.thread_pages != 0) {
        spaces_sweep(node->spaces, report_frame, &(struct sweep){used, user});
    }
    for (uint32_t at = 0; at < node->pool.count; at++) {
        const uint32_t page = node->pool.pages[at];
        struct frame *frame = frame_of(node, page);
        if (frame->is_accessed) {
            frame->is_accessed = false;
            used(user, page, page >= SIM_PASS_PAGE_FIRST);
        }
    }
}

static uint32_t choose_frames(struct sim *sim)
{
    if (sim->paging.frames != 0) {
        return sim->paging.frames;
    }
    if (sim_chance(sim, WHOLE_PERCENT)) {
        return WHOLE_FRAMES;
    }
    return SIM_UNEQUAL_FRAMES_MIN + (uint32_t)sim_below(sim, SIM_ROAMED_PAGES / 2);
}

void sim_frames_create(struct sim_node *node)
{
    node->frames = sim_sparse_create(pages_of(node) * sizeof *node->frames);
    node->rights = sim_sparse_create(pages_of(node));
}

void sim_frames_attach(struct sim_node *node)
{
    struct sim *sim = node->sim;
    struct machine *machine = &node->machine;
    machine->pages_max = machine->frames_max = pages_of(node);
    machine->page_frame = page_frame;
    machine->page_add = page_add;
    machine->page_remove = page_remove;
    machine->page_protect = page_protect;
    machine->page_take_dirty = page_take_dirty;
    machine->frame_lend = frame_lend;
    machine->frame_return = frame_return;
    machine->pages_flush = pages_flush;
    machine->pages_sweep = pages_sweep;
    if (sim->paging.small_pools) {
        machine->frames_max = choose_frames(sim);
        if (sim->paging.roams && sim_chance(sim, NO_SWEEP_PERCENT)) {
            machine->pages_sweep = NULL;
        }
        sim_note(sim, node->number, "has %u frames for %u pages", machine->frames_max,
                 machine->pages_max);
    }
    node->pool = (struct sim_pool){.pages = calloc(machine->frames_max, sizeof(uint32_t)),
                                   .lent = (void **)calloc(machine->frames_max, sizeof(void *))};
    CHECK(node->pool.pages != NULL && node->pool.lent != NULL);
}

uint8_t *sim_frame_use(struct sim_node *node, uint32_t page, bool write)
{
    struct frame *frame = frame_of(node, page);
    CHECK(frame != NULL);
    if (node->pool.needs_flush) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR,
                 "NO-TEAR node %u: the world runs with a stale TLB", node->number);
    }
    frame->is_accessed = true;
    frame->is_dirty |= write;
    return frame->bytes;
}

uint64_t sim_frame_serial(const struct sim_node *node, uint32_t page)
{
    return frame_of(node, page) != NULL ? frame_of(node, page)->serial : 0;
}

void sim_frames_drop(struct sim_node *node)
{
    while (node->pool.count > 0) {
        release(node, node->pool.pages[node->pool.count - 1]);
    }
    while (node->pool.lent_count > 0) {
        free(node->pool.lent[--node->pool.lent_count]);
    }
    while (node->pool.unused != NULL) {
        free(allocate(&node->pool));
    }
    free(node->pool.pages);
    free((void *)node->pool.lent);
    node->pool = (struct sim_pool){0};
}

void sim_frames_destroy(struct sim_node *node)
{
    sim_sparse_destroy((void *)node->frames, pages_of(node) * sizeof *node->frames);
    sim_sparse_destroy(node->rights, pages_of(node));
}
