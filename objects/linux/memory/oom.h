/* When there is no memory left for a program's page. */
#ifndef OBJECTS_LINUX_MEMORY_OOM_H
#define OBJECTS_LINUX_MEMORY_OOM_H

#include <stdbool.h>

struct process;
struct space;

/* A process counts as if it used so many thousandths of the world's memory more, or less, as its
 * bias says (oom_score_adj). With the least one it ends only if it asks for what is not there. */
#define SHORTAGE_BIAS_MAX 1000

/* As Linux tells it (oom_score): the highest ends first, 0 never. */
int shortage_score(const struct process *process);

/* The process that uses most ends, as by SIGKILL, and its memory is free at once. False: it is the
 * current one, or of `wanting`, which needs a page, or nobody uses any: that page cannot be had. */
bool shortage_end_one(const struct space *wanting);

#endif
