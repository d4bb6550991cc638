/* Memory of Linux programs in a world (objects/linux/memory): frames, regions and spaces, with a
 * piece of this process as the world's heap. Spaces are held against a plain list of what each page
 * should be, through random orders of all that can happen. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "include/abi/paging.h"
#include "objects/core/console.h"
#include "objects/linux/cgroups/memory.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/compaction.h"
#include "objects/linux/memory/frame_locks.h"
#include "objects/linux/memory/kernel_calls.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/oom.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/region_slab.h"
#include "objects/linux/memory/space_internal.h"
#include "objects/linux/memory/stack.h"
#include "objects/linux/memory/sweep.h"
#include "objects/linux/memory/writable_code.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/credentials.h"
#include "objects/linux/process/lending.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/task.h"
#include "objects/linux/process/usage.h"
#include "tests/unit/support/test.h"

enum { HEAP_PAGES = 8192, WINDOW = 1200, SPACES = 3, STEPS = 30000, FILE_PAGES = 40 };

static uint64_t seed;
static unsigned shortages, pauses;
static bool is_throttled, are_counts_cold;
static struct credentials cred;
static struct inode file;
static uint64_t file_first; /* of its frames */

/* --- What stands in for the world ------------------------------------------------------------- */

void world_check_failed(const char *condition, const char *name, int line)
{
    (void)fprintf(stderr, "%s:%d: %s (seed %lu)\n", name, line, condition, seed);
    abort();
}

void kernel_use_space(uint64_t root)
{
    (void)root;
}

void kernel_forget(uint64_t at, uint64_t bytes)
{
    assert_true(bytes > 0 && (at | bytes) % PAGE_BYTES == 0);
    assert_true(at + bytes <= ABI_WORLD_BASE || at >= ABI_OWN_END);
}

void kernel_note_locks(uint32_t root)
{
    (void)root;
}

bool kernel_allows_overlap(void)
{
    return false;
}

uint64_t kernel_programs_end(void)
{
    return ABI_PROGRAMS_END;
}

uint64_t kernel_discard(uint64_t at, uint64_t bytes)
{
    uint64_t step = bytes < 100 * PAGE_BYTES ? bytes : 100 * PAGE_BYTES;
    memset((void *)at, 0, step);
    return step;
}

/* Every third frame is on the disk. Only counts are probed in the middle of a page, or before the
 * first frame. */
uint64_t kernel_probe(uint64_t at)
{
    if (at % PAGE_BYTES != 0 || at < ABI_WORLD_BASE + HEAP_PAGES * sizeof(uint32_t))
        return are_counts_cold ? ABI_FAULT_MISS : 0;
    return at / PAGE_BYTES % 3 == 0 ? ABI_FAULT_MISS : 0;
}

bool paging_is_throttled(void)
{
    return is_throttled;
}

bool paging_probe(struct probe *probe, const void *at, size_t bytes)
{
    (void)probe, (void)at, (void)bytes;
    return true;
}

uint64_t memcg_take_frames(uint64_t *count, enum charge charge)
{
    (void)charge;
    return frames_take_some(count);
}

bool budget_has_promise(void)
{
    return false;
}

uint64_t budget_program_allowance(uint64_t extra)
{
    (void)extra;
    return UINT64_MAX;
}

bool compaction_make_run(uint64_t count)
{
    (void)count;
    return false;
}

uint64_t sysctl_get(enum sysctl setting)
{
    assert_int_equal(setting, SYSCTL_MAX_MAP_COUNT);
    return REGIONS_MAX;
}

uint64_t census_sum(uint32_t user, uint64_t (*weigh)(const struct process *process))
{
    (void)user, (void)weigh;
    return 0;
}

void memcg_uncharge(uint64_t frame)
{
    (void)frame;
}

void usage_note_fault(void)
{
}

bool stack_may_grow(const struct space *space, const struct region *stack,
                    const struct region *below, uint64_t page)
{
    (void)space, (void)stack, (void)below, (void)page;
    return false;
}

bool oom_kill_one(const struct space *wanting, bool for_file)
{
    (void)wanting, (void)for_file;
    shortages++;
    return false;
}

bool pid_namespace_confines_caller(void)
{
    return false;
}

const struct credentials *credentials_current(void)
{
    return &cred;
}

bool pause_for_others(void)
{
    pauses++;
    return true;
}

struct task *tasks_next(const struct task *previous)
{
    (void)previous;
    return NULL;
}

struct task *task_current(void)
{
    return NULL;
}

void thread_hold(struct thread *thread)
{
    fail_msg("there is no thread %p", (void *)thread);
}

void threads_release(void)
{
}

bool inode_lacks_room(const struct inode *inode, uint64_t number)
{
    (void)inode, (void)number;
    return false;
}

uint64_t inode_page(struct inode *inode, uint64_t number, bool make)
{
    (void)inode, (void)make;
    return file_first + number * PAGE_BYTES;
}

uint64_t pages_find(const struct pages *pages, uint64_t number)
{
    (void)pages;
    return file_first + number * PAGE_BYTES;
}

bool pages_is_cloned(const struct pages *pages, uint64_t frame)
{
    (void)pages, (void)frame;
    return false;
}

void inode_release(struct inode *inode)
{
    (void)inode;
}

/* A space with a thread on another core, and that thread's view of the page at ABI_OWN_END. */
static struct space *lent;
static uint64_t lent_entry;

void lending_recall_space(uint64_t root)
{
    if (lent == NULL || lent->tables.root != root)
        return;
    assert_int_equal(*tables_entry(&lent->tables, ABI_OWN_END), lent_entry);
    assert_true(frame_user_count(tables_frame(lent_entry)) > 0);
    lent = NULL;
}

const struct loan *loans_next(const struct loan *previous)
{
    static struct process process;
    static struct task task = {.process = &process};
    static const struct loan loan = {.task = &task};
    process.space = lent;
    return previous == NULL && lent != NULL ? &loan : NULL;
}

static uint64_t chance(uint64_t below)
{
    seed ^= seed << 13;
    seed ^= seed >> 7;
    seed ^= seed << 17;
    return seed % below;
}

static int set_up(void **state)
{
    (void)state;
    const char *reported = getenv("SEED");
    seed = reported != NULL ? strtoull(reported, NULL, 10) : 0x9e3779b97f4a7c15ull;
    shortages = pauses = 0;
    cred.uids[EFFECTIVE] = 0;
    void *heap = mmap((void *)ABI_WORLD_BASE, HEAP_PAGES * PAGE_BYTES, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE, -1, 0);
    if (heap != (void *)ABI_WORLD_BASE)
        return -1;
    frames_init(ABI_WORLD_BASE, ABI_WORLD_BASE + HEAP_PAGES * PAGE_BYTES);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    return munmap((void *)ABI_WORLD_BASE, HEAP_PAGES * PAGE_BYTES);
}

/* --- Frames ----------------------------------------------------------------------------------- */

static bool is_zero(uint64_t frame)
{
    const uint64_t *words = (const uint64_t *)frame;
    uint64_t all = 0;
    for (unsigned i = 0; i < PAGE_BYTES / sizeof *words; i++)
        all |= words[i];
    return all == 0;
}

TEST(test_frames_used_before_read_as_zero, set_up, tear_down)
{
    for (uint64_t count = 1; count < 600; count += 37) {
        uint64_t frames = frames_take(count);
        for (uint64_t i = 0; i < count; i++) {
            assert_true(is_zero(frames + i * PAGE_BYTES));
            memset((void *)(frames + i * PAGE_BYTES), 7, PAGE_BYTES);
        }
        frames_release(frames, count);
    }
}

TEST(test_frames_between_others_are_found, set_up, tear_down)
{
    uint64_t before = frames_free(), all = frames_take(2000);
    frames_release(all + 500 * PAGE_BYTES, 600);
    frames_release(all + 3 * PAGE_BYTES, 2);
    assert_int_equal(frames_take(600), all + 500 * PAGE_BYTES);
    assert_int_equal(frames_take(3), all + 2000 * PAGE_BYTES);
    uint64_t count = 16;
    assert_int_equal(frames_take_some(&count), all + 3 * PAGE_BYTES);
    assert_int_equal(count, 2);
    frames_release(all, 2003);
    assert_int_equal(frames_free(), before);
}

TEST(test_frame_with_100000_users_is_free_after_the_last, set_up, tear_down)
{
    uint64_t before = frames_free(), frame = frames_take(1);
    for (unsigned i = 0; i < 100000; i++)
        frame_share(frame);
    for (unsigned i = 0; i < 100000; i++) {
        assert_true(frame_is_shared(frame));
        frames_release(frame, 1);
    }
    assert_false(frame_is_shared(frame));
    frames_release(frame, 1);
    assert_int_equal(frames_free(), before);
}

TEST(test_frames_of_a_world_that_grows_are_all_there_and_zero, set_up, tear_down)
{
    const uint64_t quarter = HEAP_PAGES / 4 * PAGE_BYTES;
    frames_init(ABI_WORLD_BASE, ABI_WORLD_BASE + quarter);
    uint64_t kept = frames_take(1), count;
    frame_share(kept);
    assert_false(frames_grow(ABI_WORLD_BASE + quarter + PAGE_BYTES));
    assert_true(frames_grow(ABI_WORLD_BASE + 2 * quarter));
    assert_true(frames_grow(ABI_WORLD_BASE + 4 * quarter));
    assert_true(frame_is_shared(kept));
    assert_int_equal(frames_used(), 1);
    uint64_t left = frames_free();
    assert_true(left > HEAP_PAGES - HEAP_PAGES / 100);
    for (; left > 0; left--) {
        count = 1;
        uint8_t *frame = (uint8_t *)frames_take_some(&count);
        assert_true(count == 1 && frame[0] == 0 && memcmp(frame, frame + 1, PAGE_BYTES - 1) == 0);
        frame[0] = 1;
    }
    assert_int_equal(frames_take_some(&count), 0);
}

TEST(test_frames_of_files_that_grow_side_by_side_are_in_runs, set_up, tear_down)
{
    uint64_t last[2] = {0}, breaks = 0;
    for (uint64_t page = 0; page < 1500; page++) {
        uint64_t one = 1;
        assert_int_not_equal(frames_take_some(&one), 0);
        for (unsigned i = 0; i < 2; i++) {
            const uint64_t frame = frames_take_content(last[i], page);
            breaks += page >= LARGE_FILE_PAGES && frame != last[i] + PAGE_BYTES;
            last[i] = frame;
        }
    }
    assert_in_range(breaks, 2, 16);
}

static void take_all_for_programs(void)
{
    for (uint64_t count = HEAP_PAGES; frames_take_some(&count) != 0;)
        count = HEAP_PAGES;
}

TEST(test_frames_for_files_leave_some_for_programs, set_up, tear_down)
{
    while (frames_take(1) != 0)
        ;
    assert_true(frames_free() >= HEAP_PAGES / 17);
    take_all_for_programs();
    assert_int_equal(frames_free(), 0);
}

TEST(test_frames_in_a_row_are_left_for_root, set_up, tear_down)
{
    cred.uids[EFFECTIVE] = 1000;
    uint64_t first = frames_take(1), count = 1;
    while (frames_take(1) != 0)
        count++;
    assert_int_equal(shortages_now(), 1u << SHORTAGE_MEMORY);
    take_all_for_programs();
    for (uint64_t i = 0; i < 100; i += 2)
        frames_release(first + i * PAGE_BYTES, 1);
    cred.uids[EFFECTIVE] = 0;
    assert_true(frame_is_reserved(frames_take(ABI_CODE_BYTES / PAGE_BYTES + 1)));
    assert_int_equal(shortages_now(), 1u << SHORTAGE_MEMORY);
    frames_release(first + 100 * PAGE_BYTES, count - 100);
    assert_int_equal(shortages_now(), 0);
}

/* --- The sweep -------------------------------------------------------------------------------- */

enum { LITTER_PAGES = 5000 };

/* Fills frames, and releases every second one. */
static uint64_t litter(void)
{
    const uint64_t first = frames_take(LITTER_PAGES);
    memset((void *)first, 7, LITTER_PAGES * PAGE_BYTES);
    for (uint64_t i = 0; i < LITTER_PAGES; i += 2)
        frames_release(first + i * PAGE_BYTES, 1);
    return first;
}

static void assert_swept(uint64_t first)
{
    for (uint64_t i = 0; i < LITTER_PAGES; i++)
        assert_int_equal(is_zero(first + i * PAGE_BYTES), i % 2 == 0);
}

/* Polls when the sweep asks for it. False: it still asks at `end_ns`. */
static bool sweep_until(uint64_t now_ns, uint64_t end_ns)
{
    while (now_ns < end_ns)
        now_ns = sweep_poll(now_ns);
    return now_ns == UINT64_MAX;
}

TEST(test_sweep_discards_single_frames_and_then_rests, set_up, tear_down)
{
    assert_int_equal(sweep_poll(1), UINT64_MAX);
    const uint64_t first = litter();
    assert_true(sweep_until(1, 2 * SWEEP_QUIET_NS));
    assert_swept(first);
}

TEST(test_sweep_finds_what_older_code_has_left, set_up, tear_down)
{
    const uint64_t first = litter(); /* before the first poll, so no section is marked */
    assert_true(sweep_until(1, 2 * SWEEP_QUIET_NS));
    assert_swept(first);
}

TEST(test_sweep_of_a_busy_world_is_late_but_comes, set_up, tear_down)
{
    const uint64_t first = litter();
    for (uint64_t now_ns = 1; now_ns < 2 * SWEEP_DELAY_NS_MAX; now_ns += SWEEP_STEP_NS) {
        if (now_ns < SWEEP_DELAY_NS_MAX)
            assert_false(is_zero(first + 2 * PAGE_BYTES));
        frames_release(frames_take(1), 1);
        (void)sweep_poll(now_ns);
    }
    assert_swept(first);
}

TEST(test_sweep_waits_for_cold_counts_and_while_writers_are_throttled, set_up, tear_down)
{
    const uint64_t first = litter();
    are_counts_cold = true;
    assert_false(sweep_until(1, SWEEP_DELAY_NS_MAX));
    are_counts_cold = false;
    is_throttled = true;
    assert_false(sweep_until(SWEEP_DELAY_NS_MAX, 2 * SWEEP_DELAY_NS_MAX));
    assert_false(is_zero(first));
    is_throttled = false;
    assert_true(sweep_until(2 * SWEEP_DELAY_NS_MAX, 3 * SWEEP_DELAY_NS_MAX));
    assert_swept(first);
}

/* --- Regions ---------------------------------------------------------------------------------- */

TEST(test_regions_find_what_a_search_of_all_finds)
{
    static struct region all[WINDOW];
    static bool in[WINDOW];
    struct regions regions = {0};
    memset(in, 0, sizeof in);
    for (unsigned step = 0; step < STEPS; step++) {
        uint64_t at = chance(WINDOW), wanted = chance(12) + 1, from = chance(WINDOW);
        if (in[at])
            regions_remove(&regions, &all[at]);
        else
            all[at] = (struct region){.first = at * 10, .end = at * 10 + 1 + chance(10)};
        if (!in[at])
            regions_add(&regions, &all[at]);
        in[at] = !in[at];
        uint64_t end = from * 10;
        for (uint64_t i = WINDOW; i-- > 0;) {
            if (in[i] && all[i].first < end && all[i].end + wanted > end)
                end = all[i].first;
        }
        assert_int_equal(regions_find_gap(&regions, from * 10, wanted),
                         end > wanted ? end - wanted : 0);
        if (step % 100 == 0)
            regions_check(&regions);
    }
}

/* --- Spaces ----------------------------------------------------------------------------------- */

/* What a page should be. */
struct page {
    unsigned rights;
    bool mapped;
    bool is_file; /* it shows the file: until it is written to, if it is not shared */
    bool shared;
    uint64_t file_page, value; /* value: the first word, if it is its own */
};

struct model {
    struct space *space;
    struct page pages[WINDOW];
};

static struct model models[SPACES];
static uint64_t file_values[FILE_PAGES];

static uint64_t address_of(uint64_t page)
{
    return ABI_OWN_END + (1ull << 30) - 600 * PAGE_BYTES +
           page * PAGE_BYTES; /* over tables' ends */
}

static uint64_t *word_at(struct space *space, uint64_t address)
{
    return (uint64_t *)tables_frame(*tables_entry(&space->tables, address));
}

static uint64_t expected(const struct page *page)
{
    return page->is_file ? file_values[page->file_page] : page->value;
}

static void look(struct model *model, uint64_t number)
{
    const struct page *page = &model->pages[number];
    uint64_t at = address_of(number);
    assert_int_equal(space_is_free(model->space, at, PAGE_BYTES), !page->mapped);
    bool readable = page->mapped && page->rights != 0;
    assert_int_equal(space_reach(model->space, at, false), readable);
    if (!readable)
        return;
    assert_int_equal(*word_at(model->space, at), expected(page));
    const uint64_t *entry = tables_entry(&model->space->tables, at);
    const bool is_locked = (space_region(model->space, at)->flags & REGION_LOCKED) != 0;
    assert_int_equal((*entry & ENTRY_LOCKED) != 0, is_locked);
    if (is_locked) {
        assert_true(frame_is_locked(tables_frame(*entry)));
        assert_true(frame_is_locked((uint64_t)entry));
        assert_true(frame_is_locked(model->space->tables.root));
    }
}

static void write_to(struct model *model, uint64_t number)
{
    struct page *page = &model->pages[number];
    uint64_t at = address_of(number), value = chance(1000000);
    bool writable = page->mapped && (page->rights & PROT_WRITE) != 0;
    assert_int_equal(space_reach(model->space, at, true), writable);
    if (!writable)
        return;
    *word_at(model->space, at) = value;
    if (page->shared) {
        file_values[page->file_page] = value;
    } else {
        page->value = value;
        page->is_file = false;
    }
}

static void map(struct model *model, uint64_t first, uint64_t count)
{
    bool is_file = chance(3) == 0, shared = is_file && chance(2) == 0;
    uint64_t file_page = chance(FILE_PAGES);
    count = is_file && count > FILE_PAGES - file_page ? FILE_PAGES - file_page : count;
    struct region what = {.prot = (unsigned)chance(8),
                          .flags = chance(2) == 0 ? REGION_LOCKED : 0,
                          .shared = shared,
                          .inode = is_file ? &file : NULL,
                          .offset = is_file ? file_page * PAGE_BYTES : 0};
    assert_int_equal(space_map(model->space, address_of(first), count * PAGE_BYTES, true, &what),
                     address_of(first));
    for (uint64_t i = 0; i < count; i++) {
        model->pages[first + i] = (struct page){.rights = what.prot,
                                                .mapped = true,
                                                .is_file = is_file,
                                                .shared = shared,
                                                .file_page = file_page + i};
    }
}

static void protect(struct model *model, uint64_t first, uint64_t count)
{
    unsigned rights = (unsigned)chance(8);
    uint64_t mapped = 0;
    while (mapped < count && model->pages[first + mapped].mapped)
        model->pages[first + mapped++].rights = rights;
    assert_int_equal(space_protect(model->space, address_of(first), count * PAGE_BYTES, rights),
                     mapped == count ? 0 : -ENOMEM);
}

static void unmap(struct model *model, uint64_t first, uint64_t count)
{
    assert_int_equal(space_unmap(model->space, address_of(first), count * PAGE_BYTES), 0);
    memset(&model->pages[first], 0, count * sizeof *model->pages);
}

/* In place of another one. */
static void fork_model(struct model *from, struct model *to)
{
    if (from == to)
        return;
    space_release(to->space);
    *to = *from;
    to->space = space_fork(from->space);
    assert_non_null(to->space);
}

static uint64_t *own_word(struct space *space, uint64_t at)
{
    assert_true(space_reach(space, at, true));
    return (uint64_t *)tables_frame(*tables_entry(&space->tables, at));
}

TEST(test_large_space_is_copied_moved_and_emptied_in_pieces, set_up, tear_down)
{
    const uint64_t count = 300, bytes = count * TABLE_COVERS, before = frames_free();
    const uint64_t first = ABI_OWN_END + TABLE_COVERS - PAGE_BYTES, to = first + 2 * bytes;
    const struct region what = {.prot = PROT_READ | PROT_WRITE};
    struct space *space = space_new();
    assert_int_equal(space_map(space, first, bytes, true, &what), first);
    for (uint64_t i = 0; i < count; i++)
        *own_word(space, first + i * TABLE_COVERS) = i;

    struct space *child = space_fork(space);
    assert_int_equal(pauses, 1);
    assert_int_equal(child->regions.count, 1);
    assert_int_equal(space_map(child, to, bytes, true, &what), to);
    assert_true(space_move(child, first, bytes, to));
    assert_true(pauses > count / CHUNK_TABLES);
    for (uint64_t i = 0; i < count; i++)
        assert_int_equal((*own_word(child, to + i * TABLE_COVERS))++, i);
    pauses = 0;
    space_drain(child);
    assert_true(pauses > 0 && space_is_small(child));
    space_release(child);

    assert_int_equal(*own_word(space, first + TABLE_COVERS), 1);
    pauses = 0;
    space_forget_in_chunks(space, first, first + bytes);
    assert_true(pauses >= count / CHUNK_TABLES && space_pages(space) == 0);
    space_release(space);
    assert_int_equal(frames_free(), before);
}

TEST(test_space_does_what_a_plain_list_says, set_up, tear_down)
{
    file_first = frames_take(FILE_PAGES);
    uint64_t before = frames_free();
    file = (struct inode){.open_count = 1, .size = FILE_PAGES * PAGE_BYTES};
    memset(file_values, 0, sizeof file_values);
    memset(models, 0, sizeof models);
    for (unsigned i = 0; i < SPACES; i++)
        models[i].space = space_new();
    for (unsigned step = 0; step < STEPS; step++) {
        struct model *model = &models[chance(SPACES)];
        uint64_t first = chance(WINDOW), count = chance(chance(20) == 0 ? WINDOW : 12) + 1;
        count = count < WINDOW - first ? count : WINDOW - first;
        switch (chance(8)) {
        case 0:
            map(model, first, count);
            break;
        case 1:
            unmap(model, first, count);
            break;
        case 2:
            protect(model, first, count);
            break;
        case 3:
            if (chance(20) == 0)
                fork_model(model, &models[chance(SPACES)]);
            break;
        default:
            write_to(model, first);
            look(&models[chance(SPACES)], first);
        }
        if (step % 1000 == 0)
            regions_check(&model->space->regions);
    }
    for (unsigned i = 0; i < SPACES; i++) {
        for (uint64_t page = 0; page < WINDOW; page++)
            look(&models[i], page);
        space_release(models[i].space);
    }
    assert_int_equal(file.open_count, 1);
    assert_int_equal(frames_free(), before);
    assert_int_equal(frame_locks_use().frames + frame_locks_use().mapped, 0);
    assert_int_equal(shortages, 0);
}

TEST(test_space_without_memory_asks_for_an_end, set_up, tear_down)
{
    uint64_t before = frames_free();
    struct space *space = space_new();
    const struct region what = {.prot = PROT_READ | PROT_WRITE};
    int64_t at = space_map(space, 0, HEAP_PAGES * PAGE_BYTES, false, &what);
    assert_true(at > 0);
    uint64_t held = 0;
    while (space_reach(space, (uint64_t)at + held * PAGE_BYTES, true))
        held++;
    assert_int_equal(shortages, 1);
    assert_true(held > HEAP_PAGES * 9 / 10);
    assert_null(space_fork(space));
    assert_int_equal(space_pages(space), held);
    space_clear(space);
    assert_true(space_is_free(space, (uint64_t)at, PAGE_BYTES));
    space_release(space);
    assert_int_equal(frames_free(), before);
}

TEST(test_lock_without_memory_fails_and_leaves_nothing, set_up, tear_down)
{
    const uint32_t failures = frame_locks_use().failures;
    uint64_t frame = 0, one = 1;
    while (frames_free() > 2)
        frame = frames_take_some(&one);
    assert_int_equal(frame_lock(frame, true), 0);
    assert_int_equal(frame_locks_use().failures, failures + 1);
    assert_int_equal(frames_free(), 2);
}

TEST(test_space_has_a_bound_of_regions, set_up, tear_down)
{
    struct space *space = space_new();
    const struct region what = {.prot = PROT_READ}, other = {.prot = PROT_WRITE};
    uint64_t at = ABI_OWN_END, count = 0;
    while (space_map(space, at, PAGE_BYTES, true, count % 2 == 0 ? &what : &other) > 0) {
        at += PAGE_BYTES;
        count++;
    }
    assert_int_equal(count, REGIONS_MAX);
    regions_check(&space->regions);
    assert_int_equal(space_protect(space, ABI_OWN_END, PAGE_BYTES, PROT_WRITE), 0);
    assert_int_equal(space->regions.count, REGIONS_MAX - 1);
    space_release(space);
}

TEST(test_space_gives_tables_back_that_hold_nothing, set_up, tear_down)
{
    struct space *space = space_new();
    const struct region what = {.prot = PROT_READ | PROT_WRITE};
    uint64_t before = space_frames(space);
    for (uint64_t at = ABI_OWN_END; at < ABI_FAR_BASE; at += 1ull << 38) {
        assert_true(space_map(space, at, PAGE_BYTES, true, &what) > 0);
        assert_true(space_reach(space, at, true));
        assert_int_equal(space_unmap(space, at, PAGE_BYTES), 0);
    }
    assert_int_equal(space_frames(space), before);
    space_release(space);
}

TEST(test_truncation_visits_regions_only_of_a_mapped_file, set_up, tear_down)
{
    file_first = frames_take(FILE_PAGES);
    file = (struct inode){.open_count = 1, .size = PAGE_BYTES}; /* as of an earlier release */
    struct space *parent = space_new();
    spaces_forget_file(&file);
    parent->regions.first = (struct region *)PAGE_BYTES; /* a visit would crash */
    spaces_forget_file(&file);
    parent->regions.first = NULL;

    const struct region what = {.prot = PROT_READ, .shared = true, .inode = &file};
    const uint64_t at = (uint64_t)space_map(parent, 0, PAGE_BYTES, false, &what);
    struct space *child = space_fork(parent);
    space_release(parent);
    for (unsigned i = 0; i < 2; i++) {
        assert_true(space_reach(child, at, false));
        spaces_forget_file(&file);
        assert_false(space_holds(child, at));
    }
    space_release(child);
}

/* --- Other cores ------------------------------------------------------------------------------ */

static struct space *space_with(struct region what)
{
    struct space *space = space_new();
    assert_int_equal(space_map(space, ABI_OWN_END, 4 * TABLE_COVERS, true, &what), ABI_OWN_END);
    return space;
}

/* The previous one must have been recalled. */
static struct space *lend(struct space *space)
{
    assert_null(lent);
    assert_true(space_reach(space, ABI_OWN_END, false));
    lent_entry = *tables_entry(&space->tables, ABI_OWN_END);
    return lent = space;
}

TEST(test_threads_are_recalled_before_a_page_goes, set_up, tear_down)
{
    struct space *space = space_with((struct region){.prot = PROT_READ | PROT_WRITE});
    struct space *child = space_fork(lend(space));
    assert_true(space_reach(lend(space), ABI_OWN_END, true));
    assert_true(space_move(lend(space), ABI_OWN_END, PAGE_BYTES, ABI_OWN_END + TABLE_COVERS));
    space_forget_pages(lend(space), ABI_OWN_END + TABLE_COVERS, PAGE_BYTES);
    tables_trim(&lend(space)->tables, ABI_OWN_END + TABLE_COVERS, PROGRAMS_END);
    assert_int_equal(space_unmap(lend(space), ABI_OWN_END, PAGE_BYTES), 0);
    space_release(lend(child));
    assert_null(lent);
    space_release(space);
}

TEST(test_new_pages_and_rights_recall_nobody, set_up, tear_down)
{
    struct space *space = lend(space_with((struct region){.prot = PROT_READ}));
    assert_int_equal(space_protect(space, ABI_OWN_END, 2 * TABLE_COVERS, PROT_WRITE), 0);
    assert_true(space_reach(space, ABI_OWN_END, true));
    assert_true(space_reach(space, ABI_OWN_END + TABLE_COVERS, true));
    assert_non_null(lent);
    lent = NULL;
    space_release(space);
}

TEST(test_file_mapped_both_ways_pins_both_spaces, set_up, tear_down)
{
    file_first = frames_take(FILE_PAGES);
    file = (struct inode){.open_count = 1, .size = PAGE_BYTES};
    const struct region code = {.prot = PROT_EXEC, .inode = &file};
    const struct region data = {.prot = PROT_WRITE, .inode = &file, .shared = true};
    struct space *runner = space_with(code), *writer = space_with(data); /* before any question */
    assert_true(writable_code_pins(runner, false) && writable_code_pins(writer, false));
    space_release(runner);
    space_release(writer);

    runner = space_with(code);
    space_release(space_with((struct region){.prot = PROT_WRITE, .inode = &file}));
    assert_false(writable_code_pins(lend(runner), true));
    writable_code_note_write(&file);
    (void)lend(runner);
    writer = space_with(data);
    assert_null(lent);
    assert_true(writable_code_pins(runner, false) && writable_code_pins(writer, false));
    space_release(runner);
    space_release(writer);
}

TEST(test_own_writable_code_pins_only_threads, set_up, tear_down)
{
    struct space *space = space_with((struct region){.prot = PROT_EXEC});
    assert_false(writable_code_pins(space, true));
    assert_int_equal(space_protect(lend(space), ABI_OWN_END, PAGE_BYTES, PROT_WRITE | PROT_EXEC),
                     0);
    assert_null(lent);
    struct space *child = space_fork(space);
    assert_true(writable_code_pins(space, true) && writable_code_pins(child, true));
    assert_false(writable_code_pins(space, false));
    space_release(child);
    space_release(space);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
