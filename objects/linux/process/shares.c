#include "objects/linux/process/shares.h"

#include "objects/core/state.h"
#include "objects/linux/process/balance.h"
#include "objects/linux/process/lending.h"
#include "objects/linux/process/task.h"

/* A lead that is tolerated, so that light work keeps its order. */
#define SLACK_NS (TURN_NS / 2)
/* Of a longer turn, most was a snapshot or a failover. */
#define CHARGE_NS_MAX (10 * TURN_NS)

struct share {
    uint32_t user;
    uint64_t lead_ns; /* over the waiting user who has computed least; 0: the entry is free */
};

struct shares {
    bool is_contended; /* several users waited in the last round, */
    bool is_charged;   /* ... and a thread of `turn_user` ran then */
    uint32_t turn_user;
    uint32_t used; /* no entry behind so many has a lead */
    uint64_t round_ns;
    struct share entries[SHARES_MAX];
    uint64_t reserved[4];
};

STATE_VARIABLE(struct shares, shares);

static uint32_t user_of(const struct thread *thread)
{
    const struct task *task = task_of_thread(thread);
    return task == NULL ? 0 : task->cred.uids[REAL];
}

static uint64_t lead_of(uint32_t user)
{
    for (unsigned i = 0; i < STATE(shares).used; i++) {
        if (STATE(shares).entries[i].user == user)
            return STATE(shares).entries[i].lead_ns;
    }
    return 0;
}

/* Without room, the smallest lead is forgotten. */
static struct share *entry_for(uint32_t user)
{
    struct shares *all = &STATE(shares);
    struct share *least = all->entries;
    for (struct share *entry = all->entries; entry < all->entries + all->used; entry++) {
        if (entry->user == user)
            return entry;
        least = entry->lead_ns < least->lead_ns ? entry : least;
    }
    if (all->used == 0 || (least->lead_ns != 0 && all->used < SHARES_MAX))
        least = &all->entries[all->used++];
    *least = (struct share){.user = user};
    return least;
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

/* The first thread whose user's lead is at most `enough_ns`, or else the first with the least. */
static struct thread *find_least(uint64_t enough_ns, uint64_t *least_ns)
{
    struct thread *found = NULL;
    uint32_t last_user = 0;
    for (struct thread *thread = threads_first_waiting(); thread != NULL; thread = thread->next) {
        if (found != NULL && user_of(thread) == last_user)
            continue;
        last_user = user_of(thread);
        const uint64_t lead_ns = lead_of(last_user);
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
        entry_for(all->turn_user)->lead_ns += took_ns < CHARGE_NS_MAX ? took_ns : CHARGE_NS_MAX;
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
}

/* The lead is bounded, as the waiting threads may have no use for that core. */
void shares_charge_lent(const struct task *task, uint64_t ns)
{
    if (STATE(shares).is_contended && shares_lead_ns(task) < CHARGE_NS_MAX)
        entry_for(task->cred.uids[REAL])->lead_ns += ns < CHARGE_NS_MAX ? ns : CHARGE_NS_MAX;
}

uint64_t shares_lead_ns(const struct task *task)
{
    return lead_of(task->cred.uids[REAL]);
}
