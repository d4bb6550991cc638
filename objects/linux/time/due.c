/* The timers of each timeline form a radix heap. List 0 has those that were due at `base_ns`. List n
 * has those whose time differs from it in bit n - 1 and no higher one: a lower list is due earlier.
 * When the time of the lowest list comes, it becomes the base, and its timers move to lower lists.
 * The other lists stay right, as the higher bits of the base have not changed. */
#include "objects/linux/time/due.h"

#include <stddef.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/linux/time/limits.h"

enum { LISTS = 64 }; /* times are below 2^63 */

struct dues {
    uint64_t base_ns, told_ns;
    uint64_t used; /* a bit for each list that may have timers */
    struct due *lists[LISTS];
    uint64_t earliest_ns[LISTS]; /* of each list since it was empty; that timer may be off by now */
};

STATE_VARIABLE(struct dues, dues);
static struct due *first; /* of those that have yet to move to their lists */
static bool first_is_new; /* one is due before the time that dues_poll returned */

/* The same for each timeline but the monotonic one. */
struct other_dues {
    struct dues heap;
    struct due *first;
    uint64_t wake_ns; /* monotonic: until then its clock need not be read */
    uint64_t reserved[2];
};

STATE_VARIABLE(struct other_dues[TIMELINES - 1], other_dues);

static void unlink_due(const struct due *due)
{
    *due->link = due->next;
    if (due->next != NULL)
        due->next->link = due->link;
}

static void link_due(struct dues *all, struct due *due)
{
    uint64_t at_ns = due->at_ns < INT64_MAX ? due->at_ns : INT64_MAX;
    unsigned list =
        at_ns <= all->base_ns ? 0 : 64 - (unsigned)__builtin_clzll(at_ns ^ all->base_ns);
    if (all->lists[list] == NULL || at_ns < all->earliest_ns[list])
        all->earliest_ns[list] = at_ns;
    all->used |= 1ull << list;
    due->link = &all->lists[list];
    due->next = *due->link;
    if (due->next != NULL)
        due->next->link = &due->next;
    *due->link = due;
}

/* If the wall clock was stepped back to before the base, all its timers move to new lists. */
static void follow_step_back(void)
{
    struct other_dues *wall = &STATE(other_dues)[TIMELINE_WALL - 1];
    struct due **end = &wall->first;
    if (timeline_now_ns(TIMELINE_WALL) >= wall->heap.base_ns)
        return;
    for (unsigned list = 0; list < LISTS; list++) {
        while (*end != NULL)
            end = &(*end)->next;
        *end = wall->heap.lists[list];
        if (*end != NULL)
            (*end)->link = end;
        wall->heap.lists[list] = NULL;
    }
    wall->heap.base_ns = wall->wake_ns = 0;
}

void due_set(struct due *due, enum due_kind kind, uint64_t at_ns)
{
    due_set_on(due, kind, TIMELINE_MONOTONIC, at_ns);
}

void due_set_on(struct due *due, enum due_kind kind, enum timeline timeline, uint64_t at_ns)
{
    const bool is_other = timeline != TIMELINE_MONOTONIC;
    struct dues *all = is_other ? &STATE(other_dues)[timeline - 1].heap : &STATE(dues);
    if (due->at_ns != 0)
        unlink_due(due);
    *due = (struct due){.kind = kind};
    if (at_ns == 0 || at_ns == ABI_NEVER)
        return;
    if (timeline == TIMELINE_WALL && at_ns <= all->base_ns)
        follow_step_back();
    /* One that is set to the past again and again must not overtake those that wait in list 0. */
    due->at_ns = at_ns > all->base_ns ? at_ns : all->base_ns + 1;
    link_due(all, due);
    if (at_ns >= all->told_ns)
        return;
    first_is_new = true;
    if (is_other)
        STATE(other_dues)[timeline - 1].wake_ns = 0;
}

bool dues_poll_is_due(void)
{
    return first_is_new;
}

static void expire(struct due *due, uint64_t now_ns)
{
    enum due_kind kind = due->kind;
    due_set(due, kind, 0);
    switch (kind) {
    case DUE_FILE:
        timer_file_is_due(due);
        break;
    case DUE_SIGNAL:
        signal_timer_is_due(due, now_ns);
        break;
    case DUE_ALARM:
        alarm_is_due(due, now_ns);
        break;
    }
}

/* LISTS: all are empty. */
static unsigned lowest_list(struct dues *all)
{
    while (all->used != 0 && all->lists[__builtin_ctzll(all->used)] == NULL)
        all->used &= all->used - 1;
    return all->used == 0 ? LISTS : (unsigned)__builtin_ctzll(all->used);
}

static uint64_t work(struct dues *all, struct due **moving, uint64_t now_ns)
{
    for (unsigned expired = 0, moved = 0; expired < DUES_A_ROUND && moved < DUE_MOVES_A_ROUND;) {
        if (*moving != NULL) {
            struct due *due = *moving;
            unlink_due(due);
            link_due(all, due);
            moved++;
            continue;
        }
        unsigned list = lowest_list(all);
        if (list == LISTS || all->earliest_ns[list] > now_ns)
            return list == LISTS ? ABI_NEVER : all->earliest_ns[list];
        if (list == 0) {
            expire(all->lists[0], now_ns);
            expired++;
        } else {
            all->base_ns = all->earliest_ns[list];
            *moving = all->lists[list];
            (*moving)->link = moving;
            all->lists[list] = NULL;
        }
    }
    return now_ns;
}

static void poll_other(enum timeline timeline, bool has_stepped, uint64_t now_ns)
{
    struct other_dues *other = &STATE(other_dues)[timeline - 1];
    /* No wake for a list whose timers were all cancelled. */
    const uint64_t used = other->heap.used;
    (void)lowest_list(&other->heap);
    if (has_stepped || now_ns >= other->wake_ns || other->heap.used != used) {
        other->heap.told_ns = work(&other->heap, &other->first, timeline_now_ns(timeline));
        other->wake_ns = timeline_wake_ns(timeline, other->heap.told_ns);
    }
}

uint64_t dues_poll(uint64_t now_ns)
{
    const bool has_stepped = timelines_poll();
    if (has_stepped)
        follow_step_back();
    poll_other(TIMELINE_WALL, has_stepped, now_ns);
    poll_other(TIMELINE_BOOT, has_stepped, now_ns);
    uint64_t next_ns = work(&STATE(dues), &first, now_ns);
    if (first_is_new) /* no page is written for nothing */
        first_is_new = false;
    if (STATE(dues).told_ns != next_ns)
        STATE(dues).told_ns = next_ns;
    return dues_next_ns();
}

uint64_t dues_next_ns(void)
{
    const uint64_t wall_ns = STATE(other_dues)[TIMELINE_WALL - 1].wake_ns;
    const uint64_t boot_ns = STATE(other_dues)[TIMELINE_BOOT - 1].wake_ns;
    const uint64_t others_ns = wall_ns < boot_ns ? wall_ns : boot_ns;
    return STATE(dues).told_ns < others_ns ? STATE(dues).told_ns : others_ns;
}
