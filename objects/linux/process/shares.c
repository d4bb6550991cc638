#include "objects/linux/process/shares.h"

#include "objects/core/state.h"
#include "objects/linux/process/balance.h"
#include "objects/linux/process/lending.h"
#include "objects/linux/process/nice.h"
#include "objects/linux/process/task.h"

/* A lead that is tolerated, so that light work keeps its order. */
#define SLACK_NS (TURN_NS / 2)
/* Of a longer turn, most was a snapshot or a failover. */
#define CHARGE_NS_MAX (10 * TURN_NS)

/* A user's entry of level 0 counts all its threads. Each other one counts those of its level again,
 * by their weight. A thread waits for the larger of its two leads. */
struct share {
    uint32_t user;
    int level;
    uint64_t lead_ns; /* over the waiting user who has computed least; 0: the entry is free */
};

struct shares {
    bool is_contended; /* several users waited in the last round, */
    bool is_charged;   /* ... and a thread of `turn_user` ran then */
    uint32_t turn_user;
    uint32_t used; /* no entry behind so many has a lead */
    uint64_t round_ns;
    struct share entries[SHARES_MAX];
    int turn_level;
    uint64_t reserved[3];
};

STATE_VARIABLE(struct shares, shares);

static uint32_t user_of(const struct thread *thread)
{
    const struct task *task = task_of_thread(thread);
    return task == NULL ? 0 : task->cred.uids[REAL];
}

/* A task that is killed releases what it holds without delay. */
static int level_of(const struct thread *thread)
{
    const struct task *task = task_of_thread(thread);
    if (task == NULL || task->thread != thread || nice_level(task) <= 0 || task_is_ending(task))
        return 0;
    return nice_level(task);
}

static uint64_t lead_of(uint32_t user, int level)
{
    const struct shares *all = &STATE(shares);
    uint64_t lead_ns = 0;
    for (const struct share *entry = all->entries; entry < all->entries + all->used; entry++) {
        if (entry->user == user && (entry->level == 0 || entry->level == level) &&
            entry->lead_ns > lead_ns)
            lead_ns = entry->lead_ns;
    }
    return lead_ns;
}

/* Without room, the smallest lead is forgotten. */
static struct share *entry_for(uint32_t user, int level)
{
    struct shares *all = &STATE(shares);
    struct share *least = all->entries;
    for (struct share *entry = all->entries; entry < all->entries + all->used; entry++) {
        if (entry->user == user && entry->level == level)
            return entry;
        least = entry->lead_ns < least->lead_ns ? entry : least;
    }
    if (all->used == 0 || (least->lead_ns != 0 && all->used < SHARES_MAX))
        least = &all->entries[all->used++];
    *least = (struct share){.user = user, .level = level};
    return least;
}

/* The lead is bounded, as nice.h may run a thread that this module would pass over. */
static void charge_level(uint32_t user, int level, uint64_t ns)
{
    if (level == 0)
        return;
    struct share *entry = entry_for(user, level);
    if (entry->lead_ns < LOAN_LAG_NS + nice_scale(level, TURN_NS))
        entry->lead_ns += nice_scale(level, ns);
}

static bool several_users_wait(void)
{
    const struct thread *first = threads_first_waiting();
    for (const struct thread *thread = first; thread != NULL; thread = thread->next) {
        if (user_of(thread) != user_of(first))
            return true;
    }
    for (const struct loan *loan = NULL; first != NULL && (loan = loans_next(loan)) != NULL;) {
        if (loan->task->cred.uids[REAL] != user_of(first))
            return true;
    }
    return false;
}

/* The first thread whose lead is at most `enough_ns`, or else the first with the least. */
static struct thread *find_least(uint64_t enough_ns, uint64_t *least_ns)
{
    struct thread *found = NULL;
    uint32_t last_user = 0;
    int last_level = 0;
    for (struct thread *thread = threads_first_waiting(); thread != NULL; thread = thread->next) {
        if (found != NULL && user_of(thread) == last_user && level_of(thread) == last_level)
            continue;
        last_user = user_of(thread);
        last_level = level_of(thread);
        const uint64_t lead_ns = lead_of(last_user, last_level);
        if (found == NULL || lead_ns < *least_ns) {
            found = thread;
            *least_ns = lead_ns;
        }
        if (lead_ns <= enough_ns)
            break;
    }
    return found;
}

static void choose(void)
{
    struct shares *all = &STATE(shares);
    uint64_t least_ns = 0;
    (void)find_least(0, &least_ns);
    const uint64_t lag_ns = balance_lag_ns(least_ns);
    least_ns -= lag_ns;
    for (struct share *entry = all->entries; entry < all->entries + all->used; entry++)
        entry->lead_ns -= entry->lead_ns < least_ns ? entry->lead_ns : least_ns;
    thread_run_next(find_least(lag_ns + SLACK_NS, &least_ns));
}

void shares_poll(uint64_t now_ns)
{
    struct shares *all = &STATE(shares);
    if (all->is_charged) {
        const uint64_t took_ns = now_ns - all->round_ns;
        entry_for(all->turn_user, 0)->lead_ns += took_ns < CHARGE_NS_MAX ? took_ns : CHARGE_NS_MAX;
        charge_level(all->turn_user, all->turn_level, took_ns);
        all->is_charged = false;
    }
    if (all->is_contended != several_users_wait())
        all->is_contended = !all->is_contended;
    if (all->is_contended) {
        all->round_ns = now_ns;
        choose();
    }
}

void shares_note_turn(const struct thread *thread)
{
    struct shares *all = &STATE(shares);
    if (!all->is_contended || thread->priority != 0)
        return;
    all->is_charged = true;
    all->turn_user = user_of(thread);
    all->turn_level = level_of(thread);
}

/* The lead is bounded, as the waiting threads may have no use for that core. */
void shares_charge_lent(const struct task *task, uint64_t ns)
{
    const uint32_t user = task->cred.uids[REAL];
    if (!STATE(shares).is_contended)
        return;
    if (lead_of(user, 0) < CHARGE_NS_MAX)
        entry_for(user, 0)->lead_ns += ns < CHARGE_NS_MAX ? ns : CHARGE_NS_MAX;
    charge_level(user, level_of(task->thread), ns);
}

uint64_t shares_lead_ns(const struct task *task)
{
    return lead_of(task->cred.uids[REAL], level_of(task->thread));
}
