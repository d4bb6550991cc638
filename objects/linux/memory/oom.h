/* The OOM killer, which runs when a page fault finds no free frame. */
#ifndef OBJECTS_LINUX_MEMORY_OOM_H
#define OBJECTS_LINUX_MEMORY_OOM_H

#include <stdbool.h>

#include <linux/oom.h>

struct cgroup;
struct process;
struct space;

/* The value of /proc/PID/oom_score. oom_score_adj adds thousandths of all memory to the process's
 * size. One with OOM_SCORE_ADJ_MIN scores 0, and dies only if its own page fault fails. */
int oom_score(const struct process *process);

/* Kills a process and frees its memory at once, or a chunk of it if it is large. The victim is:
 * - if the caller has reached a memory.max, the largest process in that control group;
 * - if the page is `for_file` and programs have a promise (budget.h), the caller: what others free
 *   stays promised;
 * - if an ordinary user needs a page `for_file`, that user's largest in the caller's PID namespace,
 *   because killing others would not make room for files;
 * - else the largest, or if it is small (OOM_LARGE_SHARE), the largest of the user who uses most,
 *   so that nobody can hide behind many small processes.
 * False: do not retry. There is no victim, or it uses the caller's space or `wanting`. */
bool oom_kill_one(const struct space *wanting, bool for_file);
/* As oom_kill_one, in a control group that has reached memory.max. False if `group` is NULL. */
bool oom_kill_within(struct cgroup *group, const struct space *wanting);

#endif
