/* EIDOLON_MAX_OUTAGE (docs/control.md): kills processes after an outage beyond their limit.
 *
 * The kernel knows only the shortest limit (include/abi/outages.h). That is raised only after an
 * outage, and not at an exit, because the output of a process outlives it. */
#ifndef OBJECTS_LINUX_PROCESS_OUTAGE_H
#define OBJECTS_LINUX_PROCESS_OUTAGE_H

#include <stdbool.h>
#include <stdint.h>

struct argv;
struct process;

/* Does this NAME=VALUE set the limit? */
bool outage_is_variable(const char *text);

/* For execve(2) of `path`: the limit in the environment, which follows the first `arguments`
 * strings. Returns it in ms, or 0 for none. -EINVAL: a bad value; -ENOSYS: the kernel is too old.
 * Both are logged. */
int64_t outage_find_limit(const struct argv *argv, uint64_t arguments, const char *path);
void outage_set_limit(struct process *process, uint32_t limit_ms);

/* Has the current process been killed within its system call? Then that must send nothing more. */
bool outage_forbids_sending(void);

/* From the scheduler, before the network. Returns when it is due again, or ABI_NEVER. */
uint64_t outage_poll(uint64_t now_ns);

#endif
