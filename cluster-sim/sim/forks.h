/* Disks that go back in time or lose the end of their log, whatever the other nodes do.
 *
 *   rollbacks.c  the scenarios `rollbacks` and `cut-logs`
 *   forks.c      the invariant KEPT, which replaces the others once the log can fork */
#ifndef EIDOLON_CLUSTER_SIM_FORKS_H
#define EIDOLON_CLUSTER_SIM_FORKS_H

#include "include/disk/boot_config.h"
#include "include/disk/roster.h"

struct sim;
struct sim_node;

/* An image that some leader has submitted. Together they form a tree. */
struct sim_image {
    uint64_t epoch, digest;
    unsigned sole_voter; /* that has submitted it; 0: there were several */
    const struct sim_image *parent;
    struct sim_image *same_epoch;
};

/* The commits that an intact disk holds. Each image is NULL while there is none. */
struct sim_holding {
    uint64_t incarnation;           /* 0: not seen yet */
    const struct sim_image *known;  /* the newest that the node knows to be committed */
    const struct sim_image *stored; /* it has known that long enough to know it after a restart */
    const struct sim_image *next;   /* ... as it will this one, after `next_ns` */
    uint64_t next_ns;
    bool is_copy;       /* the disk was rolled back */
    bool has_confessed; /* an event says that it gives up what it committed alone */
};

/* Of each machine. */
struct sim_timeline {
    struct sim_holding holding;
    bool has_old_boot_module; /* no agent refreshes it */
    /* What belongs to the disk's `older` copy. */
    struct sim_holding older_holding;
    struct boot_config older_boot;
    struct roster older_trailer;
};

struct sim_forks {
    bool is_watched;           /* KEPT is checked */
    bool is_unguarded;         /* ... and no invariant that presumes one log */
    bool may_fork;             /* a disk has gone back in a way that no node may notice */
    struct sim_image **images; /* by epoch */
    size_t image_count;
    const struct sim_image *newest; /* that was committed */
    unsigned rounds, supersessions;
    bool has_ended; /* the world waits, or has forked, until its owner decides */
};

/* --- forks.c --- */
/* After each turn of a node, also of one that takes no part. */
void sim_forks_turn(struct sim_node *node);
/* A line of its log. */
void sim_forks_line(struct sim_node *node, const char *line);
void sim_forks_boot(struct sim_node *node);
/* When all nodes have met: each whose commits a running world lacks must say so. */
void sim_forks_check_reported(struct sim *sim);
void sim_forks_print(const struct sim *sim);
void sim_forks_destroy(struct sim *sim);

/* --- rollbacks.c --- */
void sim_rollbacks_run(struct sim *sim);
void sim_cut_logs_run(struct sim *sim);

#endif
