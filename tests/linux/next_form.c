/* What a later release might add to the state: a large variable, and a conversion that moves an
 * object of every process into new memory. Linked into build/tests/linux_next.elf. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/console.h"
#include "objects/core/state.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/process/task.h"

#ifndef NEXT_FORM /* the build defines it; linters do not */
#define NEXT_FORM 0
#endif

#define COUNTS (1 << 20)
#define ENTRY_BYTES 16 /* in a table of file descriptors */
#define TOO_MANY_BYTES (1u << 30)

STATE_VARIABLE(uint32_t[COUNTS], counts);
STATE_VARIABLE(unsigned, moved);

static size_t table_bytes(const struct process *process)
{
    return (size_t)process->fdtable.room * ENTRY_BYTES;
}

/* It runs out of memory at the end if the world has a file /full. */
static bool prepare(struct state_memory *memory)
{
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        void *table = process->fdtable.first;
        if (table != NULL && !state_reserve(memory, table_bytes(process)))
            return false;
    }
    return directory_lookup(tree_root(), "full") == NULL || state_reserve(memory, TOO_MANY_BYTES);
}

static void apply(struct state_memory *memory)
{
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        void *table = process->fdtable.first;
        if (table == NULL)
            continue;
        process->fdtable.first = memcpy(state_take(memory), table, table_bytes(process));
        free(table);
        STATE(moved)++;
    }
}

STATE_CONVERSION(NEXT_FORM, descriptor_tables, prepare, apply);

/* In place of what the port's `calls` does. */
void report(void) __asm__("__wrap_calls_report");

void report(void)
{
    char line[80];
    (void)snprintf(line, sizeof line, "next form: %u tables moved, report %u", STATE(moved),
                   (unsigned)++STATE(counts)[COUNTS - 1]);
    console_log(line);
}
