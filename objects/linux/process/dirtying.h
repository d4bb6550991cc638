/* The policy of write throttling: which task is a heavy writer, and what it has to wait for.
 * No state and no calls of its own; throttle.h applies it.
 *
 * Pages that a task dirties while an epoch is in flight are its debt. Commits and computing pay the
 * debt off. A task is heavy from DIRTYING_HEAVY_PAGES of debt until it has none.
 *
 * A heavy task writes in batches, and waits between them. A batch is an amount of the nodes' work:
 * each dirtied page costs one unit, and so does each KiB of delta. So a page that is all new costs
 * five times as much as one in which a few bytes change. */
#ifndef OBJECTS_LINUX_PROCESS_DIRTYING_H
#define OBJECTS_LINUX_PROCESS_DIRTYING_H

#include <stdbool.h>
#include <stdint.h>

#include "include/abi/backlog.h"

#define DIRTYING_HEAVY_PAGES 1024u /* a full epoch; most programs start with less */
#define DIRTYING_BATCH_COST 240u   /* takes about twice as long to commit as a small reply */
#define DIRTYING_STRICT_COST 120u  /* for a late control task: the nodes do it between scans */
#define DIRTYING_PAGE_COST_MAX 5u
#define DIRTYING_COMMIT_PAGES 128u /* paid off per commit, unless the task is heavy */
/* ... and for any task that has waited for input: commits already pace a server or an upload. */
#define DIRTYING_SERVER_PAGES 384u
#define DIRTYING_PAGE_NS 1000000u /* CPU time that pays off a page: any cluster keeps up */
#define DIRTYING_IN_FLIGHT 2u     /* epochs keep both the leader and the followers busy */

struct dirtying {
    uint16_t debt_pages;
    uint16_t batch_pages; /* dirtied since it last waited */
    uint16_t committed;   /* low bits of the last committed epoch, as of its last turn */
    uint8_t batch_pages_max;
    bool is_heavy;
    bool has_waited; /* the caller sets it when the task sleeps or polls */
};

enum dirtying_wait {
    DIRTYING_NO_WAIT,
    DIRTYING_WAIT_OLDEST, /* for the next commit */
    DIRTYING_WAIT_ALL,    /* until all that it wrote is committed */
};

/* A turn of `took_ns` has ended, in which the task dirtied `pages`. `is_strict`: a real-time
 * thread was late; large epochs delay it even if the cluster keeps up. Then every page counts, and
 * a commit pays only for a task that has waited. */
void dirtying_charge(struct dirtying *task, uint32_t pages, uint64_t took_ns,
                     const struct abi_backlog *backlog, bool is_strict);
/* Before the task continues. `is_contended`: others need short epochs. */
enum dirtying_wait dirtying_decide(const struct dirtying *task, const struct abi_backlog *backlog,
                                   bool is_contended);
/* The task has waited. The world's deltas have grown by `delta_kib` since its batch began; the next
 * batch is taken to be of the same kind. */
void dirtying_begin_batch(struct dirtying *task, uint32_t delta_kib, bool is_strict);

#endif
