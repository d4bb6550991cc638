/* Process 1, and reboot(2).
 *
 * The number 1 goes only to a process for which the layer above has reserved it. There are two kinds:
 *
 *   the system's init    has no parent. It gets only the signals that it handles, and its end asks
 *                        for a reboot
 *   an image's program   is a child of its supervisor. To its descendants it is the init of a PID
 *                        namespace; other processes signal it like any process
 *
 * Both adopt orphans. A process that an earlier release gave the number 1 is an ordinary one.
 *
 * Process 1 of another PID namespace (namespaces/pid_namespace.h) has an id like any process. Only
 * init_ignores and reboot(2) concern it here. */
#ifndef OBJECTS_LINUX_PROCESS_INIT_H
#define OBJECTS_LINUX_PROCESS_INIT_H

#include <stdbool.h>
#include <stdint.h>

#define INIT_ID 1

struct process;
struct signal_info;

enum init_request { INIT_NOTHING, INIT_REBOOT, INIT_HALT, INIT_DIED };

/* The next process that `parent` makes is process 1; NULL: the next that the world makes itself.
 * False: the number is in use. */
bool init_reserve(const struct process *parent);
void init_cancel_reservation(void);
/* Whether the process that `parent` is creating gets the reserved id. */
bool init_take_reservation(const struct process *parent);

/* NULL: there is none, or it is ending. */
struct process *init_process(void);
bool init_is_of_system(const struct process *process);

/* `orphan` has no subreaper above it: set its parent to process 1, or to none. */
void init_adopt(struct process *orphan);
/* Whether an image's program adopted it from outside, as from a shell. Most programs wait for no
 * unknown child, so it leaves no zombie. */
bool init_is_guest(const struct process *process);
/* A process has ended. */
void init_note_end(const struct process *process);

/* Is this signal discarded because `process` is process 1? */
bool init_ignores(const struct process *process, const struct signal_info *info);
/* Does kill(-1) of the current process leave `process` out? */
bool init_spares(const struct process *process);
/* The current process calls kill(-1). If it is the system's init, it will wait for all processes to
 * go. Those of shells and of Python are not its children, so from now on every end sends it SIGCHLD,
 * and init_overlooks their zombies. */
void init_note_broadcast(void);
/* Whether `process` is hidden from the caller's kill(2). Init never sees built-in processes. */
bool init_overlooks(const struct process *process);

/* What reboot(2) or the end of the system's init has asked for since the last call. */
enum init_request init_take_request(void);
/* Changes the boot id, at a reboot. */
void init_new_boot_id(void);
/* Turn the id of the world's first boot into that of the present one. */
void init_adjust_boot_id(uint16_t id[8]);

int64_t linux_reboot(uint32_t magic, uint32_t second_magic, uint32_t command, uint64_t argument);

#endif
