/* A task's registers in the formats of ptrace(2) and of core files. The task must not be running its
 * program. A set is named by its ELF note: NT_PRSTATUS, NT_PRFPREG or NT_X86_XSTATE. */
#ifndef OBJECTS_LINUX_TRACING_REGSETS_H
#define OBJECTS_LINUX_TRACING_REGSETS_H

#include "objects/linux/process/task.h"

#define REGSET_GENERAL_WORDS 27 /* struct user_regs_struct */
#define REGSET_WORDS_MAX (ENTRY_AREA_BYTES / 8)

/* Returns the set's bytes; -EINVAL: it is unknown; -ENODEV: the processor lacks it. `words` has room
 * for REGSET_WORDS_MAX, or for REGSET_GENERAL_WORDS of NT_PRSTATUS. */
int64_t regset_get(const struct task *task, uint32_t set, uint64_t *words);
/* `words` is what regset_get gave, with changes. 0; or -EIO or -EINVAL for a value that a program
 * cannot have, and then nothing has changed. */
int64_t regset_set(struct task *task, uint32_t set, uint64_t *words);

#endif
