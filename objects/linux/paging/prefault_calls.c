/* Which pages a system call will touch, by its arguments. A bad argument is left to the call. */
#include <asm-generic/errno.h>
#include <asm/unistd.h>
#include <linux/fcntl.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/paging/limits.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/paging/prefault.h"
#include "objects/linux/paging/readahead.h"

#define DIRENT_HEAD_BYTES 20 /* with the zero behind its name */

enum {
    READS = 1, /* descriptor, buffer, bytes */
    WRITES = 2,
    VECTOR = 4,      /* ... an iovec and its count in place of those */
    POSITIONED = 8,  /* ... and an offset */
    LISTS = 16,      /* descriptor, buffer, bytes */
    PATH = 32,       /* the first argument */
    AT = 64,         /* ... behind a descriptor */
    TWO_PATHS = 128, /* ... and another one follows in the same way */
    RUNS = 256,      /* ... the file is executed */
};

static const uint16_t uses[CALLS] = {
    [__NR_read] = READS,
    [__NR_recvfrom] = READS,
    [__NR_pread64] = READS | POSITIONED,
    [__NR_readv] = READS | VECTOR,
    [__NR_preadv] = READS | VECTOR | POSITIONED,
    [__NR_preadv2] = READS | VECTOR | POSITIONED,
    [__NR_write] = WRITES,
    [__NR_sendto] = WRITES,
    [__NR_pwrite64] = WRITES | POSITIONED,
    [__NR_writev] = WRITES | VECTOR,
    [__NR_pwritev] = WRITES | VECTOR | POSITIONED,
    [__NR_pwritev2] = WRITES | VECTOR | POSITIONED,
    [__NR_getdents] = LISTS,
    [__NR_getdents64] = LISTS,
    [__NR_execve] = PATH | RUNS,
    [__NR_execveat] = PATH | AT | RUNS,
    [__NR_link] = PATH | TWO_PATHS,
    [__NR_rename] = PATH | TWO_PATHS,
    [__NR_linkat] = PATH | AT | TWO_PATHS,
    [__NR_renameat] = PATH | AT | TWO_PATHS,
    [__NR_renameat2] = PATH | AT | TWO_PATHS,
    [__NR_access] = PATH,
    [__NR_chdir] = PATH,
    [__NR_chmod] = PATH,
    [__NR_chown] = PATH,
    [__NR_creat] = PATH,
    [__NR_getxattr] = PATH,
    [__NR_lchown] = PATH,
    [__NR_lgetxattr] = PATH,
    [__NR_lstat] = PATH,
    [__NR_mkdir] = PATH,
    [__NR_open] = PATH,
    [__NR_readlink] = PATH,
    [__NR_rmdir] = PATH,
    [__NR_stat] = PATH,
    [__NR_truncate] = PATH,
    [__NR_unlink] = PATH,
    [__NR_faccessat] = PATH | AT,
    [__NR_faccessat2] = PATH | AT,
    [__NR_fchmodat] = PATH | AT,
    [__NR_fchownat] = PATH | AT,
    [__NR_mkdirat] = PATH | AT,
    [__NR_newfstatat] = PATH | AT,
    [__NR_openat] = PATH | AT,
    [__NR_openat2] = PATH | AT,
    [__NR_readlinkat] = PATH | AT,
    [__NR_statx] = PATH | AT,
    [__NR_unlinkat] = PATH | AT,
    [__NR_utimensat] = PATH | AT,
};

/* --- Reads and writes ------------------------------------------------------------------------- */

/* Returns the bytes of the call's buffers, up to `bytes_max`, and probes them if there is a `probe`. */
static uint64_t visit_buffers(struct probe *probe, unsigned use, const struct registers *registers,
                              uint64_t bytes_max)
{
    const uint32_t count = (use & VECTOR) != 0 ? (uint32_t)registers->rdx : 1;
    struct user_iovec iov = {registers->rsi, registers->rdx};
    uint64_t left = bytes_max;
    for (uint32_t i = 0; i < count && count <= IOVECS_MAX && left > 0; i++) {
        if ((use & VECTOR) != 0 && !program_take(&iov, registers->rsi + i * sizeof iov, sizeof iov))
            break;
        const uint64_t bytes = iov.bytes < left ? iov.bytes : left;
        if (probe != NULL)
            (void)prefault_probe_memory(probe, iov.base, bytes);
        left -= bytes;
    }
    return bytes_max - left;
}

/* Returns how many pages of a file it will write. */
static uint64_t probe_transfer(struct probe *probe, unsigned use, const struct registers *registers)
{
    const struct file *file = file_or_path_of((int)registers->rdi);
    const bool writes = (use & WRITES) != 0;
    if (file == NULL || (file->kind != &file_regular && !paging_is_active()) ||
        !file_allows(file, writes))
        return 0;
    const uint64_t position =
        (use & POSITIONED) != 0 && registers->r10 != UINT64_MAX ? registers->r10 : file->position;
    uint64_t bytes = visit_buffers(NULL, use, registers, READ_CHUNK_BYTES);
    bytes = prefault_probe_file(probe, file, position, bytes, writes);
    if (paging_is_active())
        (void)visit_buffers(probe, use, registers, bytes);
    return writes ? prefault_written_pages(file, position, bytes) : 0;
}

/* --- Names ------------------------------------------------------------------------------------ */

static void probe_listing(struct probe *probe, const struct registers *registers)
{
    const struct file *file = file_of((int)registers->rdi);
    if (file == NULL || file->kind != &file_directory ||
        !paging_probe(probe, file->inode, sizeof *file->inode))
        return;
    const struct dentry *dentry = file->inode->listed;
    if (dentry != NULL && file->position > 0 && !dentry_is_resident(dentry, probe))
        return;
    if (dentry == NULL || file->position == 0 || dentry->number > file->position)
        dentry = file->inode->first;
    const uint32_t room = (uint32_t)registers->rdx;
    uint64_t bytes = 0;
    for (; dentry != NULL && bytes <= room && bytes <= LISTED_BYTES_MAX; dentry = dentry->next) {
        if (!dentry_is_resident(dentry, probe))
            return;
        if (dentry->number <= file->position)
            continue;
        if (!paging_probe(probe, dentry->inode, sizeof *dentry->inode))
            return;
        bytes += DIRENT_HEAD_BYTES + strlen(dentry->name);
    }
    if (file->inode->listed != NULL)
        (void)dentry_is_resident(file->inode->listed, probe);
    (void)prefault_probe_memory(probe, registers->rsi, bytes < room ? bytes : room);
}

static void probe_path(struct probe *probe, unsigned use, int from, uint64_t path)
{
    (void)prefault_probe_memory(probe, path, 1);
    const struct inode *inode = probe->missing != 0 ? NULL : path_probe(from, path, probe);
    if (inode != NULL && (use & RUNS) != 0)
        (void)readahead_probe(probe, inode, 0, 1);
}

static void probe_paths(struct probe *probe, unsigned use, const struct registers *registers)
{
    const bool is_at = (use & AT) != 0;
    probe_path(probe, use, is_at ? (int)registers->rdi : AT_FDCWD,
               is_at ? registers->rsi : registers->rdi);
    if ((use & TWO_PATHS) != 0)
        probe_path(probe, use, is_at ? (int)registers->rdx : AT_FDCWD,
                   is_at ? registers->r10 : registers->rsi);
}

/* --- Any call --------------------------------------------------------------------------------- */

static int64_t bring(unsigned use, const struct registers *registers)
{
    for (unsigned waits = 0; waits < PREFAULT_WAITS_MAX; waits++) {
        struct probe probe = {0};
        uint64_t written_pages = 0;
        if ((use & PATH) != 0)
            probe_paths(&probe, use, registers);
        else if (use == LISTS)
            probe_listing(&probe, registers);
        else
            written_pages = probe_transfer(&probe, use, registers);
        if (probe.is_lost)
            return -EIO;
        if (probe.missing == 0)
            return written_pages == 0 || paging_admit_writes(written_pages) ? 0 : -EINTR;
        if (!paging_wait_for(&probe))
            return -EINTR;
    }
    return 0;
}

int64_t prefault_call(uint64_t number, const struct registers *registers)
{
    const unsigned use = number < CALLS ? uses[number] : 0;
    if (use == 0 || ((use & (READS | WRITES)) == 0 && !paging_is_active()))
        return 0;
    const int64_t error = bring(use, registers);
    if (error == -EINTR)
        task_current()->record.is_unwinding = !task_is_ending(task_current());
    return error;
}
