/* The simulator's parts for paging: frame pools, a workload that exceeds them, and the simulator's
 * own reading of page stores. sim.h includes this. */
#ifndef EIDOLON_CLUSTER_SIM_PAGING_H
#define EIDOLON_CLUSTER_SIM_PAGING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "replicate/store/store_format.h"
#include "replicate/store/store_inspect.h"

struct sim;
struct sim_node;

enum {
    SIM_PAGE_BYTES = 4096,
    /* The smallest of unequal pools, and the epoch size that fits in it. */
    SIM_UNEQUAL_FRAMES_MIN = 448,
    SIM_UNEQUAL_EPOCH_PAGES = 100,
    SIM_ROAMED_PAGES = 512, /* that the worker uses at random */
    SIM_RUN_PAGES = 8,      /* consecutive pages; the worker's runs are spread over the world */
    SIM_PASS_PAGE_FIRST = 2048,
    SIM_PASSES_MAX = 8,
};

/* What a page of the worker holds. ONE and TWO differ in one byte, and are mostly zeros. */
enum sim_value { SIM_VALUE_ZEROS, SIM_VALUE_ONE, SIM_VALUE_TWO, SIM_VALUE_DENSE };

struct sim_paging {
    bool small_pools;
    bool roams;           /* each request gives the worker some random accesses to do */
    bool takes_misses;    /* only the worker waits for its pages, and it reads ahead */
    bool dry_runs;        /* followers run the worker, too, and undo that */
    uint32_t frames;      /* of every pool; 0: each boot chooses */
    uint32_t swept_pages; /* of each sweep; 0: there are none */
    /* A script's passes over `pass_pages` pages, by the value that each leaves. */
    uint32_t pass_pages, pass_count;
    enum sim_value passes[SIM_PASSES_MAX];
    uint64_t reads, told_misses, surveys, repairs; /* for the report */
    uint64_t read_blocks, node_visits;             /* by the stores of earlier boots */
};

/* --- frames.c: a node's frames --- */

struct sim_pool {
    uint32_t *pages; /* that have a frame */
    void **lent;     /* frames that hold shadows */
    void *unused;    /* a list; as in RAM, a late job may still read these frames */
    uint64_t serial; /* of the frame that was added last */
    uint32_t count, lent_count;
    bool needs_flush;
    uint32_t lossy_page; /* it loses every tenth of its dirty bits; 0: none does */
    uint32_t lossy_writes;
};

void sim_frames_create(struct sim_node *node);
/* At each boot: chooses the size of the pool. */
void sim_frames_attach(struct sim_node *node);
/* The frame of `page`, for an access by the world. */
uint8_t *sim_frame_use(struct sim_node *node, uint32_t page, bool write);
/* It differs each time that `page` gets a frame. 0: it has none. */
uint64_t sim_frame_serial(const struct sim_node *node, uint32_t page);
void sim_frames_drop(struct sim_node *node);
void sim_frames_destroy(struct sim_node *node);

/* --- worker.c: the second thread of the world's program --- */

/* Part of the registers, so no defect of paging can change what it expects. */
struct sim_worker {
    uint64_t done, owed;        /* random accesses */
    uint64_t arrivals, resumed; /* when it was parked */
    uint32_t is_parked, has_announced;
    uint32_t pass, cursor;
    uint8_t values[SIM_ROAMED_PAGES / 4]; /* two bits each: enum sim_value */
};

void sim_worker_request(const struct sim *sim, struct sim_worker *worker, uint64_t sequence);
bool sim_worker_has_work(const struct sim *sim, const struct sim_worker *worker);
/* `resumed`: from the ABI page. False: it has nothing to do, or is parked. */
bool sim_worker_step(struct sim_node *node, struct sim_worker *worker, uint64_t resumed);
/* The number of the worker's page `at`. */
uint32_t sim_worker_page(const struct sim *sim, uint32_t at);
/* In a quiet cluster: the worker has finished, and the node has all that it wrote. */
void sim_worker_check(struct sim_node *node);

/* --- sweep.c: writes to thousands of pages, for large epochs and hot pages --- */

/* Part of the registers. */
struct sim_sweep {
    uint32_t number, cursor;
};

void sim_sweep_prepare(struct sim *sim);
void sim_less_ram_prepare(struct sim *sim);
void sim_less_ram_run(struct sim *sim);
bool sim_sweep_is_due(const struct sim *sim, const struct sim_sweep *sweep, uint64_t requests);
/* False: the world has to wait. */
bool sim_sweep_step(struct sim_node *node, struct sim_sweep *sweep);

/* --- maps.c: page stores as they are on the disks; the node notices none of these reads --- */

struct sim_block {
    uint32_t level; /* 0: a page */
    uint32_t index, slot;
    const uint8_t *nonce, *tag;
};

/* Returns whether to visit the block's children. It must not read a map itself. */
typedef bool sim_visit_fn(void *user, const struct sim_block *block);
/* Visits what `holder` holds, parents first. False: a map node does not verify. */
bool sim_map_walk(struct sim_node *node, const struct store_holder *holder, sim_visit_fn *visit,
                  void *user);
/* Do all its map nodes and pages verify? */
bool sim_map_verify(struct sim_node *node, const struct store_holder *holder);
/* False: a map node does not verify. */
bool sim_map_find(struct sim_node *node, const struct store_holder *holder, uint32_t page,
                  struct store_page_reference *out);
/* The slot of the checkpoint's block at `level` above `page`, or 0. */
uint32_t sim_map_slot(struct sim_node *node, uint32_t level, uint32_t page);
struct store_holder sim_map_of(const struct disk_superblock *superblock);
/* The first bytes of the page's captured content, resident or not. False: the disk is damaged. */
bool sim_page_peek(struct sim_node *node, uint32_t page, void *data, size_t bytes);

/* --- survey.c: the invariant SLOTS --- */

struct sim_survey {
    struct sim_mark *marks; /* by slot */
    uint32_t number, guard_number;
    uint64_t life, sequence, owned; /* at the last survey */
    uint64_t guarded_checksum;      /* of the superblock whose slots are guarded */
};

void sim_survey_create(struct sim_node *node);
/* After each turn. Surveys the store if it is idle and has changed. */
void sim_survey_turn(struct sim_node *node);
void sim_survey_write(struct sim_node *node, const struct block_request *request);
void sim_survey_destroy(struct sim_node *node);

/* --- scale.c: scripted scenarios. `prepare` runs before the nodes are created. --- */

void sim_roaming_prepare(struct sim *sim);
void sim_passes_prepare(struct sim *sim);
void sim_scattered_run(struct sim *sim);
void sim_full_run(struct sim *sim);
void sim_cold_rot_run(struct sim *sim);
void sim_spread_rot_prepare(struct sim *sim);
void sim_spread_rot_run(struct sim *sim);
void sim_bad_reads_run(struct sim *sim);
void sim_sizes_prepare(struct sim *sim);
void sim_sizes_run(struct sim *sim);

#endif
