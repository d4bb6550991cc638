/* Core files (core(5)): whether a process leaves one, and where. elf_core.h has the content.
 *
 * The thread that took the signal writes the file, in pieces between which other processes run. The
 * other threads of its process wait in task_exit meanwhile. SIGKILL or a live update cuts the file
 * short. */
#ifndef OBJECTS_LINUX_TRACING_CORE_H
#define OBJECTS_LINUX_TRACING_CORE_H

#include <stdbool.h>
#include <stddef.h>

/* /proc/PID/coredump_filter: the kinds of mappings that a core file contains. */
enum {
    CORE_ANONYMOUS_PRIVATE = 1,
    CORE_ANONYMOUS_SHARED = 2,
    CORE_FILE_PRIVATE = 4,
    CORE_FILE_SHARED = 8,
    CORE_ELF_HEADERS = 16,
    CORE_FILTER_DEFAULT = 0x33,
    CORE_FILTER_ALL = 0x1ff,
};

struct process;
struct signal_info;

/* Whether the default action of this signal would try to write a core file. */
bool core_is_wanted(const struct process *process, int signal);
/* End the current process by this signal, with a core file if wanted. task_exit must follow. */
void core_end_process(const struct signal_info *info);

/* /proc/sys/kernel/core_pattern. A new one ends at its first newline, and is cut to fit. */
const char *core_pattern(void);
void core_set_pattern(const char *text, size_t bytes);
/* /proc/sys/kernel/core_uses_pid. */
bool core_uses_pid(void);
void core_set_uses_pid(bool on);

#endif
