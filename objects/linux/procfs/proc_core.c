/* The settings of core files (core(5)). */
#include <asm-generic/errno.h>
#include <string.h>

#include "objects/linux/lib/text.h"
#include "objects/linux/process/task.h"
#include "objects/linux/procfs/proc.h"
#include "objects/linux/tracing/core.h"

int64_t proc_fill_core_pattern(struct text *text, const struct inode *inode)
{
    (void)inode;
    text_add(text, "%s\n", core_pattern());
    return 0;
}

/* No program is run for a core. The one by which systemd turns cores off need not be. */
int64_t proc_store_core_pattern(const struct inode *inode, const char *text, size_t bytes)
{
    static const char off[] = "|/bin/false\n";
    const bool is_off =
        bytes >= strlen(off) - 1 && bytes <= strlen(off) && memcmp(text, off, bytes) == 0;
    (void)inode;
    if (bytes > 0 && *text == '|' && !is_off)
        return -EOPNOTSUPP;
    core_set_pattern(text, bytes);
    return (int64_t)bytes;
}

int64_t proc_fill_core_uses_pid(struct text *text, const struct inode *inode)
{
    (void)inode;
    text_add(text, "%d\n", core_uses_pid());
    return 0;
}

int64_t proc_store_core_uses_pid(const struct inode *inode, const char *text, size_t bytes)
{
    long number;
    (void)inode;
    if (!proc_parse_number(text, bytes, &number) || number < 0)
        return -EINVAL;
    core_set_uses_pid(number != 0);
    return (int64_t)bytes;
}

int64_t proc_fill_coredump_filter(struct text *text, const struct inode *inode)
{
    const struct process *process = proc_process(inode);
    if (process == NULL)
        return -ESRCH;
    text_add(text, "%08x\n", (unsigned)(process->coredump_filter ^ CORE_FILTER_DEFAULT));
    return 0;
}

int64_t proc_store_coredump_filter(const struct inode *inode, const char *text, size_t bytes)
{
    struct process *process = proc_process(inode);
    long filter;
    if (process == NULL || !proc_parse_number(text, bytes, &filter) || filter < 0)
        return process == NULL ? -ESRCH : -EINVAL;
    if (!proc_may_ptrace(inode))
        return -EACCES;
    process->coredump_filter = (uint16_t)((filter & CORE_FILTER_ALL) ^ CORE_FILTER_DEFAULT);
    return (int64_t)bytes;
}
