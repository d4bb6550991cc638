#include "objects/linux/memory/oom.h"

#include <stdio.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/misc/kmsg.h"
#include "objects/linux/misc/shortage.h"
#include "objects/linux/process/load.h"
#include "objects/linux/process/signal_numbers.h"
#include "objects/linux/process/task.h"

#define ANY_USER UINT32_MAX

static bool can_end(const struct process *process)
{
    return process->space != NULL && space_pages(process->space) > 0 &&
           process->oom_score_adj > OOM_SCORE_ADJ_MIN && !process->is_builtin;
}

static int64_t all_frames(void)
{
    return (int64_t)(abi_info()->memory_bytes / PAGE_BYTES);
}

static int64_t weight_of(const struct process *process)
{
    return (int64_t)space_frames(process->space) +
           process->oom_score_adj * all_frames() / OOM_SCORE_ADJ_MAX;
}

int oom_score(const struct process *process)
{
    if (!can_end(process))
        return 0;
    return (int)(OOM_SCORE_ADJ_MAX + weight_of(process) * OOM_SCORE_ADJ_MAX / all_frames()) * 2 / 3;
}

static uint32_t user_of(const struct process *process)
{
    return process->identity.users[EFFECTIVE];
}

static const struct process *largest_of(uint32_t user)
{
    const struct process *most = NULL;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (can_end(process) && (user == ANY_USER || user_of(process) == user) &&
            (most == NULL || weight_of(process) > weight_of(most)))
            most = process;
    }
    return most;
}

static int64_t frames_of(uint32_t user)
{
    uint64_t frames = 0;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (can_end(process) && user_of(process) == user)
            frames += space_frames(process->space);
    }
    return (int64_t)frames;
}

static bool is_large(int64_t frames)
{
    return frames >= all_frames() / OOM_LARGE_SHARE;
}

/* Root's processes make way for an ordinary user only if they are large together. */
static uint32_t heaviest_user(void)
{
    uint32_t heaviest = ANY_USER, last = ANY_USER;
    int64_t most = 0;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (!can_end(process) || user_of(process) == last)
            continue;
        last = user_of(process);
        int64_t frames = frames_of(last);
        if (frames > most && (last != 0 || shortage_is_exempt() || is_large(frames))) {
            most = frames;
            heaviest = last;
        }
    }
    return heaviest;
}

static const struct process *choose(bool for_file)
{
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (can_end(process) && space_was_cleared(process->space))
            return process; /* it has more to give */
    }
    if (for_file && !shortage_is_exempt())
        return largest_of(identity_current()->users[EFFECTIVE]);
    const struct process *most = largest_of(ANY_USER);
    return most == NULL || is_large(weight_of(most)) ? most : largest_of(heaviest_user());
}

bool oom_kill_one(const struct space *wanting, bool for_file)
{
    const struct process *most = choose(for_file);
    if (most == NULL)
        return false;
    struct space *space = most->space;
    if (!most->ending) {
        char line[400];
        (void)snprintf(line, sizeof line,
                       "no memory is left: process %d, %s, ends, which has %lu MiB", most->id,
                       most->program, space_frames(space) >> 8);
        console_log(line);
        kmsg_print(KERN_ERR, "Out of memory: Killed process %d (%s) total-vm:%lukB, rss:%llukB",
                   most->id, most->name, space_bytes(space) / 1024,
                   space_pages(space) * PAGE_BYTES / 1024);
        load_counters()->oom_kills++;
    }
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (process->space == space)
            process_end(process, SIGKILL);
    }
    const struct process *current = process_current();
    if (space == wanting || (current != NULL && current->space == space))
        return false;
    space_clear(space); /* none of its tasks goes on as a program */
    return true;
}
