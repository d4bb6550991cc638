/* Creates a cluster's directory, and erases a disk in it. */
#ifndef EIDOLON_COMMAND_CREATE_H
#define EIDOLON_COMMAND_CREATE_H

#include <signal.h>

#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"
#include "cluster-sim/command/state/time_server.h"

struct cluster_secrets;

/* What a new cluster takes over from another one (restore.c, restore_directory.c). Both work in its folder and return 0, or
 * an errno value; ECANCELED: said already. */
struct create_heritage {
    /* Before anything is written: set what `secrets` has for the world; who is to be the same
     * cluster sets all of it, and the id. */
    int (*keys)(void *context, struct cluster *cluster, struct cluster_secrets *secrets);
    /* The disks are first ones: fill them. */
    int (*disks)(void *context, const struct cluster *cluster,
                 const struct cluster_secrets *secrets);
    void *context;
};

struct create_options {
    const char *directory;
    unsigned nodes;                 /* 1, 3 or 5 */
    unsigned memory_mib;
    unsigned world_memory_mib;
    unsigned program_mib;           /* as in struct cluster */
    unsigned disk_mib;
    unsigned cores;                 /* as in struct cluster */
    unsigned heartbeat_ms;
    unsigned election_timeout_ms;
    bool timers_fixed;              /* the user has set one of these two */
    struct time_server time_server;
    unsigned accel;                 /* enum accel */
    unsigned world_program;         /* enum boot_world_program */
    unsigned cpu_level;             /* enum boot_cpu_level */
    unsigned protection_keys;       /* as in struct cluster */
    unsigned python_first;          /* likewise */
    const char *system;             /* the tar of its Linux system, already checked (system_file.h); NULL: none */
    bool system_is_ready;           /* it is the small one with Python, which many clusters have */
    const char *settings;           /* that go with it (settings.h) */
    size_t settings_bytes;
    struct hosts hosts;             /* count 0: all nodes on this machine; otherwise as many as `nodes` */
    const struct create_heritage *heritage; /* NULL: none */
};

/* Draw identity and keys of a new cluster and make its folder, all or nothing: it is built beside its place and renamed into it.
 * USAGE: a number that makes no cluster. FAILED: the folder exists, or the system refused; said, and nothing is left behind. */
MUST_CHECK enum outcome create_cluster(const struct create_options *options);

/* Defer signals while a new directory is incomplete. The caller restores the mask `before`. */
void create_block_interrupts(sigset_t *before);

/* For who has long work to do before. FAILED: the folder exists; said. */
MUST_CHECK enum outcome create_check_place(const char *directory);

/* Write the bundle of each host in the cluster's folder, with the kernel that its node gets. Returns 0 or an errno value; ECANCELED: said
 * already. */
MUST_CHECK int create_bundles(const struct cluster *cluster);

/* Make the disk of `node` blank. Its QEMU must be down (checked by the caller). FAILED: said; the old disk is still whole then.
 * `keep`: the old disk stays as ERASED_DISK_FILE, unless it is blank. */
MUST_CHECK enum outcome create_blank_disk(const struct cluster *cluster, unsigned node, bool keep);

/* USAGE: no node boots with these; reported. */
MUST_CHECK enum outcome create_check_timers(unsigned heartbeat_ms, unsigned election_timeout_ms);

#endif
