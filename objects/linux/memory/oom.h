/* The OOM killer: when there is no memory left for a program's page. */
#ifndef OBJECTS_LINUX_MEMORY_OOM_H
#define OBJECTS_LINUX_MEMORY_OOM_H

#include <stdbool.h>

#include <linux/oom.h>

struct cgroup;
struct process;
struct space;

/* As /proc/PID/oom_score: the process with the highest is killed first, one with 0 never. It counts
 * as if it used oom_score_adj thousandths of the world's memory more. With OOM_SCORE_ADJ_MIN it is
 * killed only if it asks for a page that is not there. */
int oom_score(const struct process *process);

/* A process ends, as by SIGKILL, and its memory is free at once, or some of it if it has much. It
 * is the one that uses most. If that one is not large, it is the largest of the user who uses most,
 * so that nobody can hide behind many small processes. Where an ordinary user needs a page
 * `for_file`, it is one of that user's in the caller's PID namespace: ending others would not make
 * room for files. Where the caller has reached a memory.max, it is the largest within that control
 * group.
 *
 * False: it is the current one, or of `wanting`, which needs a page, or nobody uses any: that page
 * cannot be had. */
bool oom_kill_one(const struct space *wanting, bool for_file);
/* As oom_kill_one, in a control group that has reached memory.max. False if `group` is NULL. */
bool oom_kill_within(struct cgroup *group, const struct space *wanting);

#endif
