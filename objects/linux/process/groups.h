/* Process groups and their sessions, as job control needs them. */
#ifndef OBJECTS_LINUX_PROCESS_GROUPS_H
#define OBJECTS_LINUX_PROCESS_GROUPS_H

#include <stdbool.h>

struct process;

/* No member has a parent in another group of the same session, which could continue it. */
bool group_is_orphaned(int group);
/* Signals the group only within `session`, because another user may have reused its id. */
void group_signal(int group, int session, int number);
/* One of the two has ended. If that has orphaned the child's group, and a member is stopped, all
 * get SIGHUP and SIGCONT. `parent` may be NULL. */
void group_note_separation(const struct process *child, const struct process *parent);

#endif
