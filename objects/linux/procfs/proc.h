/* procfs (proc(5)): files whose text is generated on read.
 *
 * An inode stores an index into a table of struct proc_file, so it stays valid across live updates.
 * Only append rows. Other directories see only files/inode_operations.h. */
#ifndef OBJECTS_LINUX_PROCFS_PROC_H
#define OBJECTS_LINUX_PROCFS_PROC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/linux/mounts/mount.h"

struct file_operations;
struct inode;
struct process;
struct task;
struct text;

struct proc_file {
    const char *name; /* NULL: a number, or none */
    uint32_t mode;
    /* Generates the content or link target. 0, or an error, which discards the text. */
    int64_t (*fill)(struct text *text, const struct inode *inode);
    /* In place of `fill`, for a file that may be long: appends some lines. *next is 0 at first, and
     * then what the previous part has left there. 1: more may follow; 0: the end; or an error. */
    int64_t (*fill_part)(struct text *text, const struct inode *inode, uint64_t *next);
    /* Handles a write to the file. */
    int64_t (*store)(const struct inode *inode, const char *text, size_t bytes);
    struct path (*target)(const struct inode *link); /* resolves a magic link */
    void (*list)(struct inode *dir);                 /* refreshes a directory's entries */
    const struct file_operations *kind;              /* NULL for a text file */
    const uint32_t *changes; /* change counter, and the event address for poll */
    bool secret;             /* reading needs ptrace access, whatever the mode */
};

/* The inode's table row; all zeros if it is not generated. Never NULL. */
const struct proc_file *proc_file_of(const struct inode *inode);

/* Whether the current task has ptrace access to the inode's process. */
bool proc_may_ptrace(const struct inode *inode);

/* The user who owns the process's files: root, if it is not dumpable and not the current one. */
uint32_t proc_user_of(const struct process *process);

enum proc_table {
    PROC_NONE,
    PROC_DIRECTORIES,
    PROC_PROCESS,
    PROC_SYSTEM,
    PROC_NETWORK,
    PROC_SYSCTL,
    PROC_SYSFS,
    PROC_NET_SYSCTL,
    PROC_SYSFS_CPU
};

extern const struct file_operations file_filled;   /* for rows with `fill` */
extern const struct file_operations file_changing; /* for rows with `changes` */
extern const struct proc_file proc_process_files[], proc_system_files[], proc_network_files[];
extern const struct proc_file proc_sysctl_files[], proc_sysfs_files[], proc_net_sysctl_files[];
extern const struct proc_file proc_sysfs_cpu_files[];

/* Rows of PROC_DIRECTORIES: the kinds of entries with numeric names. */
enum proc_numbered { PROC_A_PROCESS, PROC_A_TASK, PROC_A_FILE, PROC_A_FILE_STATE };

/* Adds rows [first, end) of a table, for the process `owner` (0: none) and `item`. Existing files
 * get the process's current ownership. */
void proc_add_files(struct inode *dir, enum proc_table table, unsigned first, unsigned end,
                    int owner, int item);
/* Find or create `path` below `dir` with `mode`, and missing parent directories. NULL: out of
 * memory, or `dir` is NULL. */
struct inode *proc_make_path(struct inode *dir, const char *path, uint32_t mode);
/* As proc_make_path, for a generated file that belongs to no process. */
void proc_add_path(struct inode *dir, const char *path, enum proc_table table, unsigned which,
                   int item);
/* As proc_add_files, for one entry with a numeric name. NULL: out of memory. */
struct inode *proc_add_number(struct inode *dir, int number, enum proc_numbered what,
                              const struct process *process, int item);
/* Removes an entry with its few descendants, if it exists. */
void proc_remove(struct inode *dir, const char *name);
/* Removes numeric entries for which `exists` is false. `needed` were just added or found. */
void proc_drop_gone(struct inode *dir, unsigned needed, bool (*exists)(const struct inode *inode));

/* The inode's process or task (a process's first task). NULL: it is gone. */
struct process *proc_process(const struct inode *inode);
struct task *proc_task(const struct inode *inode);
/* Translate `id` to the PID namespace of this procfs; 0: not visible. */
int proc_pid(const struct inode *inode, int id);

/* numbers.c */
/* False: what was written is no number. */
bool proc_parse_number(const char *text, size_t bytes, long *number);
/* A line `NAME: N kB` for each word of `names`, of 15 characters at most. NULL: zeros. */
void proc_add_sizes(struct text *text, const char *names, const uint64_t *bytes);

/* proc_process.c */
void proc_list_task(struct inode *dir);

/* proc_links.c */
int64_t proc_fill_file(struct text *text, const struct inode *link);
int64_t proc_fill_file_state(struct text *text, const struct inode *inode);
int64_t proc_fill_directory(struct text *text, const struct inode *link);
int64_t proc_fill_name_space(struct text *text, const struct inode *link);
struct path proc_target_file(const struct inode *link);
struct path proc_target_cwd(const struct inode *link);
struct path proc_target_program(const struct inode *link);
struct path proc_target_root(const struct inode *link);
struct path proc_target_name_space(const struct inode *link);
void proc_list_files(struct inode *dir);
void proc_list_file_states(struct inode *dir);

/* proc_memory.c */
extern const struct file_operations file_memory, file_pagemap;
int64_t proc_fill_maps(struct text *text, const struct inode *inode, uint64_t *next);
int64_t proc_fill_sizes(struct text *text, const struct inode *inode, uint64_t *next);
int64_t proc_fill_rollup(struct text *text, const struct inode *inode, uint64_t *next);
int64_t proc_fill_oom_score(struct text *text, const struct inode *inode);
int64_t proc_fill_oom_score_adj(struct text *text, const struct inode *inode);
int64_t proc_store_oom_score_adj(const struct inode *inode, const char *text, size_t bytes);

/* proc_slabinfo.c */
int64_t proc_fill_slabinfo(struct text *text, const struct inode *inode);

/* proc_mounts.c */
int64_t proc_fill_mounts(struct text *text, const struct inode *inode);
int64_t proc_fill_mountinfo(struct text *text, const struct inode *inode);

/* proc_system.c, proc_network.c */
void proc_add_system(struct inode *dir);
void proc_list_network(struct inode *dir);
/* The network namespace that a file of /proc/PID/net shows: an empty one once PID has ended. */
unsigned proc_netns(const struct inode *inode);

/* proc_snmp.c */
int64_t proc_fill_snmp(struct text *text, const struct inode *inode);
int64_t proc_fill_sockstat(struct text *text, const struct inode *inode);
int64_t proc_fill_netstat(struct text *text, const struct inode *inode);
int64_t proc_fill_softnet(struct text *text, const struct inode *inode);
int64_t proc_fill_arp(struct text *text, const struct inode *inode);

/* proc_sysctl.c, proc_net_sysctl.c, sysfs.c: each adds what is missing to its volume. */
void proc_add_sysctl(struct inode *root);
void proc_add_net_sysctl(struct inode *root);
void sysfs_add(struct inode *root);

/* sysfs_cpu.c */
void sysfs_add_cpus(struct inode *root);
/* The CPUs that the reading process sees, as a count and as a mask. */
unsigned proc_cpu_count(void);
uint32_t proc_all_cpus(void);
/* Add a line in the formats of cpuset(7). `cpus` is not 0, and has at most ABI_CORES_MAX bits. */
void proc_add_cpu_mask(struct text *text, uint32_t cpus);
void proc_add_cpu_list(struct text *text, uint32_t cpus);
/* The size of the last-level cache; 0: CPUID describes none. */
unsigned proc_last_cache_kib(void);

/* proc_core.c */
int64_t proc_fill_core_pattern(struct text *text, const struct inode *inode);
int64_t proc_store_core_pattern(const struct inode *inode, const char *text, size_t bytes);
int64_t proc_fill_core_uses_pid(struct text *text, const struct inode *inode);
int64_t proc_store_core_uses_pid(const struct inode *inode, const char *text, size_t bytes);
int64_t proc_fill_coredump_filter(struct text *text, const struct inode *inode);
int64_t proc_store_coredump_filter(const struct inode *inode, const char *text, size_t bytes);

/* Only for a generated inode. */
const struct inode_operations *proc_inode_operations(const struct inode *inode);
/* Adds the generated inodes to the tree, unless they are there. */
void generated_inodes_init(void);
/* Adds those that a world of an earlier release lacks. */
void generated_inodes_update(void);
/* The root of a new proc for the caller's PID namespace, which is not the first. The caller mounts
 * it. NULL: there is no memory. */
struct inode *generated_inodes_new_proc(void);

#endif
