/* Every bound of replicate/, with its reason. */
#ifndef EIDOLON_REPLICATE_LIMITS_H
#define EIDOLON_REPLICATE_LIMITS_H

#include <assert.h>
#include <stdint.h>

#include "include/disk/format.h"
#include "include/machine.h"

/* The largest delta of so many pages: each raw with its header, and the world record. */
#define DELTA_BYTES_FOR(pages) ((pages) * (REPLICATE_PAGE_BYTES + 16) + DELTA_HEADER_BYTES_MAX)

enum {
    REPLICATE_PAGE_BYTES = 4096,
    REPLICATE_LINE_BYTES = 64, /* of a processor's cache; a page has 64 */
    /* Pages that an epoch may change unless it grows (replicate/world/epoch/epoch_size.h). Every node
     * applies so many, in one step. */
    DIRTY_PAGES_MAX = 1024,
    /* A large epoch fits the smallest node's pool. A wide one needs 16 MiB more of buffers, which
     * only a node with EPOCH_WIDE_FRAMES_MIN frames reserves; others apply it in slices. */
    EPOCH_PAGES_LARGE = 6144,
    EPOCH_PAGES_WIDE = 10240,
    EPOCH_WIDE_FRAMES_MIN = 384 * 256,
    /* An epoch grows by so many pages at a time, */
    EPOCH_STEP_PAGES = DIRTY_PAGES_MAX / 2,
    /* ... while its delta seems smaller than this, since the next reply will wait for it: with no
     * epoch in flight, and behind others. */
    EPOCH_BYTES_ALONE = 4 << 20,
    EPOCH_BYTES_BEHIND = 3 << 19,
    /* That estimate compares one cache line in each of so many pages, in 0.1 ms under emulation. */
    EPOCH_SAMPLES = 128,
    EPOCH_SAMPLE_MS = 20,
    /* Shadows that are reserved at boot. The last DIRTY_PAGES_MAX are used only if the pool lends
     * no frame. It lends up to this share of its frames. */
    SHADOW_PAGES_OWN = 1536,
    SHADOW_POOL_SHARE = 3,
    /* With fewer left, no epoch grows and no page stays hot. */
    SHADOW_PAGES_SPARE = 768,
    /* Closed epochs that are captured or on their way to commit. Past it the world waits. There is
     * one more for each EPOCH_PATH_MS of the round trip to a majority. */
    EPOCHS_IN_FLIGHT_NEAR = 4,
    EPOCHS_IN_FLIGHT_MAX = 8,
    EPOCH_PATH_MS = 7,
    /* Pages that all of them together may have changed. */
    UNDO_PAGES_MAX = 16384,
    DELTA_HEADER_BYTES_MAX = 4096,
    DELTA_BYTES_MAX = DELTA_BYTES_FOR(EPOCH_PAGES_WIDE),
    /* One part of a delta, before sealing: 64 KiB take 0.6 ms to seal under software emulation, which bounds the handler. */
    DELTA_PART_BYTES_MAX = 64 * 1024,
    DELTA_PARTS_MAX = (DELTA_BYTES_MAX + DELTA_PART_BYTES_MAX - 1) / DELTA_PART_BYTES_MAX,
    /* A delta that a node cannot hold at once is applied in slices of so many pages, from a buffer
     * that has at least the largest item or the record. */
    SLICE_PAGES = 256,
    SLICE_BYTES_MIN = DELTA_PART_BYTES_MAX,
    /* Pages captured in one step of the event loop: about 160 us. */
    CAPTURE_STEP_PAGES = 32,
    /* ... of a world of programs, whose epochs have many: each turn between two steps costs an
     * interrupt, and the emulator's translations. */
    CAPTURE_STEP_PAGES_PROGRAMS = 256,
    /* Work on other cores (replicate/world/image/lookahead.h). A job has a delta part or so many pages,
     * which take about 0.2 ms under emulation. */
    LOOKAHEAD_PAGES = 16,
    LOOKAHEAD_JOBS = 8,
    /* Less is done before a halted core could contribute. */
    LOOKAHEAD_PAGES_MIN = 128,
    LOOKAHEAD_PARTS_MIN = 4,
    /* A job that outlasts so many others in the loop is late, and its batch is done again. */
    LOOKAHEAD_HELPS_MAX = 2,
    /* A hot page stays writable until it was not written for so many epochs: reading its dirty bits
     * so often costs about one fault. Only after two epochs in a row that were no longer than this:
     * in longer ones faults do not count. */
    HOT_EPOCHS = 96,
    HOT_EPOCH_MS = 250,
    /* Hot pages that one epoch has written. Further ones fault, which shows a heavy writer. */
    HOT_WRITTEN_MAX = 3072,
    /* Each freeze compares so many dirty pages whatever their dirty bits say. */
    HOT_SAMPLE_PAGES = 8,
    /* The bounds on hot pages while epochs must stay small. */
    HOT_EPOCHS_SMALL = 4,
    HOT_EPOCH_MS_SMALL = 80,
    HOT_PAGES_SMALL = 384,
    /* Zero pages that become writable after one that faults. The Linux layer maps 16 at a time. */
    WRITE_AHEAD_PAGES = 15,
    /* Pages that may differ from the checkpoint, discarded ones included: one checkpoint's most. */
    UNSAVED_PAGES_MAX = 65536,
    /* Frames that one eviction frees: its sweep and its flush cost the same for few. */
    EVICTION_PAGES = 512,
    /* Pages that one instruction or call needs at once, page tables included; but ABI_CALL_RENEW. */
    ACCESS_PAGES_MAX = 32,
    /* The ABI's pages and rings, which always stay in memory. */
    FIXED_PAGES = 272,
    /* With fewer frames a node takes no part. With so many it follows leaders that have no more. */
    POOL_FRAMES_MIN = FIXED_PAGES + 3 * ACCESS_PAGES_MAX,
    /* With so many, an epoch of DIRTY_PAGES_MAX and any call has room. */
    POOL_FRAMES_ENOUGH = 1536,
    /* Runs of pages that are being read for a world: for its misses, and ahead of them. */
    WORLD_MISSES_MAX = 64,
    WORLD_FETCHES_MAX = 16,
    /* Pages that are read ahead in one step of the loop: about 1 ms under software emulation. */
    FETCH_STEP_PAGES = 16,
    /* The same for a world's own read-ahead, which delays its replies. Beside a world that computes
     * it takes one part in so many of the time: the world's ticks do not count the kernel's time. */
    READ_AHEAD_STEP_PAGES = 6,
    READ_AHEAD_PACE = 4,
    /* A miss in a world that fits also reads this aligned group of pages. */
    READ_AROUND_PAGES = 32,
    /* Reading that nobody waits for takes one part in so many of the time: beside a world that
     * computes, and otherwise. */
    PRELOAD_PACE_BUSY = 8,
    PRELOAD_PACE = 2,
    /* The same for a world that fits, while the log has grown within so many ms: clients then wait
     * for commits, and a step on any node can delay one. So the steps are short too. */
    PRELOAD_PACE_COMMITTING = 24,
    PRELOAD_COMMITTING_MS = 50,
    PRELOAD_COMMITTING_STEP_PAGES = 4,
    /* For so long after a start, each page that is read on demand defers the preload's next step:
     * more demand will follow. */
    PRELOAD_YIELDS_MS = 5000,
    PRELOAD_DEFER_MS = 10,
    PRELOAD_DEFER_MS_MAX = 300,
    /* A leader tells its warm pages so often, if its world does not fit or a follower asks. */
    WARM_EVERY_MS = 1000,
    /* The list of pages that a start reads ahead: 32 MiB, several times a server's working set. */
    WARM_PAGES_MAX = 8192,
    /* Locked pages take at most this share of the pool. The rest is for changes and reads. */
    LOCKS_POOL_SHARE = 2,
    /* They are evicted while less than this share is evictable: half of what is kept for reads. */
    LOCKS_YIELD_SHARE = 16,
    /* Entries that one step or one eviction locks or unlocks: 1 or 2 ms under emulation. */
    LOCKS_STEP_ENTRIES = 4096,
    /* Steps that read nothing take one part in so many of the time, however often locks change. */
    LOCKS_PACE = 32,
    /* For so long after loading its image, a leader reads the locked pages before it resumes the
     * world. The second bound keeps the outage short. */
    LOCKS_START_MS = 10000,
    LOCKS_RESUME_MS = 2000,
    /* Their condition lasts at least so long: a world must not flood the log. */
    LOCKS_REPORT_MS = 5000,
    /* Page store: reads of pages under way, and the pages of one read. */
    STORE_READS_MAX = 32,
    STORE_READ_BLOCKS = 16,
    /* Page store: writes under way, and blocks of one write. Few, so that the log's own requests find room in the device's queue. */
    STORE_REQUESTS_MAX = 8,
    STORE_BATCH_BLOCKS = 16,
    /* Map nodes that are read ahead of a walk, and that are cached: the leaves of 256 MiB. */
    STORE_HINTS_MAX = 8,
    STORE_CACHED_NODES_MAX = 1024,
    /* Pages of one round of an install: what a restart loses at most. */
    STORE_ROUND_PAGES = 32768,
    /* A node with fewer frames has the smallest cache of map nodes, and rounds of its pool's size. */
    STORE_SMALL_POOL_FRAMES = 4096,
    /* Damaged blocks that a store remembers. Others are found again. */
    STORE_DAMAGED_MAX = 64,
    /* Each is read again after 25 ms. Its readers wait for so many attempts, 2.1 s in all. The
     * pauses then keep growing, up to 55 minutes. */
    STORE_REREAD_MS = 25,
    STORE_REREADS = 4,
    STORE_REREAD_DOUBLINGS_MAX = 17,
    /* Repaired blocks that it keeps in memory. One that stays unreadable is repaired again. */
    STORE_REWRITTEN_MAX = 8,
    /* A step that waits is tried again after a completion, or after so long. */
    STORE_RETRY_MS = 10,
    /* Blocks sealed in one step: sealing one takes 0.04 ms under software emulation. Then as many times as long for others: a fifth of the time. */
    STORE_STEP_BLOCKS = 4,
    STORE_PACE = 5,
    /* ... where the log is nearly full: half of the time, as the world will wait for the end of it anyway. */
    STORE_PACE_HURRY = 2,
    /* A checkpoint's step seals more pages, up to one batch, while it is younger than this: it then
     * holds the loop about as long as a part of a delta does. */
    STORE_STEP_US = 500,
    /* Pages that may change while a checkpoint has not sealed them yet: two full epochs. */
    STORE_COPIES_MAX = 2 * DIRTY_PAGES_MAX,
    /* Dirty pages that only the kernel may still add to a full epoch: the ABI page, the receive ring's facts, a frame that crosses. */
    DIRTY_PAGES_RESERVE = 8,
    /* Pages that one call of the world discards: a step of the loop, and at most a part of what an epoch may change. */
    DISCARD_STEP_PAGES = 64,
    /* Frames that arrived while the world was paused, its epoch had no room, or its ring was full:
     * 10,000 short requests, or three TCP windows. Beyond it they are dropped, as a wire may. */
    WORLD_QUEUE_BYTES = 1 << 20,
    /* A frame waits for a computing program for at most this part of a commit's time. The node
     * then looks for the reply as often, and ever less often the longer none comes. */
    FRAME_WAIT_PARTS = 8,
    /* A world that waits closes an epoch that has been dirty for so long: a user's change is durable soon, and a busy timer thread does
     * not make an epoch of each tick. */
    WAITING_DIRTY_AGE_MS = 20,
    /* The same for a world of programs after input other than a bare ACK. An epoch for it would
     * delay the next request; this outlasts a call to another cluster. */
    HEARD_DIRTY_AGE_MS = 60,
    /* A world that runs closes its epoch after so long: bounds what a takeover repeats. */
    RUNNING_DIRTY_AGE_MS = 100,
    /* ... and so long in which a world of programs heard nothing: servers wake some ten times a second to
     * look whether there is something to do. A takeover repeats that, and nobody outside can tell. */
    QUIET_DIRTY_AGE_MS = 1000,
    /* That would be just when a program wakes whose period divides a second. So such an epoch waits,
     * for QUIET_DELAY_MS at most, until the world sleeps for as long as closing one may take. */
    QUIET_PAUSE_MS = 8,
    QUIET_DELAY_MS = 100,
    /* What the management port may put in its place, to measure what snapshots cost: from faster than a commit to hardly ever. */
    DIRTY_AGE_US_MIN = 100,
    DIRTY_AGE_US_MAX = 10 * 1000 * 1000,
    /* No client waits for log lines: fewer bytes of them do not end an epoch early. */
    CONSOLE_PENDING_BYTES = 1024,
    /* A running world that produces output closes epochs no more often than this while one is in flight; a waiting one at once. */
    RUNNING_OUTPUT_INTERVAL_MS = 2,
    /* One that has computed for a while without input is interrupted only so often, to look for output. */
    QUIET_OUTPUT_INTERVAL_MS = 10,
    /* A world of programs gathers its answers for so many times as long as a commit takes, but no
     * longer than this: an epoch costs as much as thirty small requests. */
    GATHER_COMMITS = 2,
    GATHER_MS_MAX = 40,
    /* While a capture is under way the world and the capture take turns of this length. */
    CAPTURE_SLICE_US = 100,
    /* replicate/world/dry_run.h. One is shorter than a heartbeat, and sees the time of a failover pass. */
    DRY_RUN_MS = 10,
    DRY_RUN_OUTAGE_MS = 100,
    /* A series is long enough to translate what a Python program needs. The pause after it is so many
     * times as long as its runs could take. */
    DRY_RUN_SERIES_MAX = 24,
    DRY_RUN_PACE = 50,
    /* Runs that end at a miss translate little. In a world that fits, so many do not count. */
    DRY_RUN_MISSES_MAX = 128,

    /* A node looks at one page of its memory so often while it is awake anyway: hashing one is less than a thousandth of that time. */
    NODE_SCRUB_INTERVAL_MS = 10,
    /* ... and at so many in one step of `eidolon scrub`: about 0.3 ms under emulation. */
    NODE_SCRUB_STEP_PAGES = 64,
    /* A life younger than this began with reading what is wrong now: reading it once more helps nobody. */
    NODE_LIFE_YOUNG_MS = 60000,
    /* A checkpoint is due when applying what lies behind the last one would take so long: a start has
     * to do it before the world goes on, and more comes while the checkpoint is made. */
    NODE_REPLAY_MS = 2000,
    /* A checkpoint that failed is not begun again sooner. */
    NODE_CHECKPOINT_RETRY_MS = 1000,
    /* ... one that found no room, if some is being made: each try looks at all pages. */
    NODE_CHECKPOINT_ROOM_MS = 100,
    NODE_KEEP_MS = 60000,               /* a checkpoint is kept for who reads it on the disk; a reader asks again meanwhile */
    /* A planned move that takes longer is given up and the world goes on here: it takes milliseconds where nothing is wrong, and an election or two
     * where something is. */
    NODE_MOVE_DEADLINE_MS = 8000,
    /* A machine that is to be switched off waits so long for another node to take the world: two moves. Firmware switches it off at once when its button is
     * held. */
    NODE_LEAVE_DEADLINE_MS = 16000,
    /* Where this node's disk is unwell, a move waits so long for the last commits, then goes on without them. */
    NODE_MOVE_HURRY_MS = 300,
    /* What a move's target may lack of the log when the world is stopped for it: few enough for one message. */
    NODE_MOVE_LAG_ENTRIES = 16,
    /* After a move, switches and routers may take so long to follow the announcement. */
    NODE_MOVE_STRAGGLERS_MS = 200,
    /* What a person is told of (node_events.c): another node that was silent for so long is lost, and so is a majority. One that was never heard may boot far
     * more slowly than this one. */
    NODE_EVENTS_LOOK_MS = 100,
    NODE_LOST_MS = 2000,
    NODE_NEVER_CAME_MS = 15000,
    /* Above all that a clock strays by in a day, and below what misleads who reads a log. */
    NODE_CLOCK_WRONG_S = 60,
    /* Last words of the previous boot in the status, which is one line; longer ones are cut. */
    NODE_LAST_WORDS_BYTES = 160,
    /* Probes of a link: a number that comes back, and a body as large as a message's. Of the disk: as many requests as have blocks of their own. */
    NODE_PROBE_NUMBER_BYTES = 8,
    NODE_PROBE_BODY_BYTES_MAX = MACHINE_REQUEST_BYTES_MAX,
    NODE_PROBE_REQUESTS = DISK_PROBE_BULK_REQUESTS,

    /* Moments: their list is one block, and one answer of the management port. The schedule keeps up to 47. */
    MOMENTS_MAX = 60,
    /* ... of them with a name: the others still reach back a day. */
    MOMENTS_NAMED_MAX = 24,
    /* One keeps itself so often; the first one so long after a start, or after all were dropped. */
    MOMENTS_EVERY_MS = 10 * 60 * 1000,
    /* What the management port may put in its place, for tests: no less than a checkpoint takes. */
    MOMENTS_EVERY_MS_MIN = 100,
    /* Room for one checkpoint stays free beside them, but at most this part of the page store. */
    MOMENTS_RESERVE_SHARE = 8,
    /* Readers, such as backups, that can each hold one at a time. */
    MOMENTS_READERS_MAX = 8,
    /* A hold outlasts a stalled destination, or a workstation that sleeps for a night. */
    MOMENTS_HOLD_MS = 24 * 60 * 60 * 1000,
    /* Reads of a moment's blocks in one step: about 3 ms under software emulation. */
    MOMENTS_STEP_BLOCKS = 16,
    /* Blocks that a rewind verifies first, of those that differ: 64 MiB, a second or two. The scrub
     * covers the rest, and a damaged page is repaired when it is read. */
    MOMENTS_VERIFIED_MAX = 16384,
    /* How often a disk that takes its time, or a store that does something else, is asked again. */
    MOMENTS_RETRY_US = 1000,
    /* A node that lacks an image asks the next peer after so long: one that gives it has begun by then. */
    MOMENTS_ASK_MS = 1000,
    /* A fetch that yielded to other work resumes after this: the gaps between urgent checkpoints
     * can be short, and a busy peer gets at most 100 requests a second. */
    MOMENTS_RESUME_MS = 10,
    /* A request that nobody has repeated for so long is forgotten, unless it is in the log. */
    MOMENTS_REQUEST_MS = 10000,
};

/* For a function with a hot loop. An emulator takes up to twice as long for one across two pages. */
#define WITHIN_A_PAGE __attribute__((aligned(4096), noinline))

/* What a step that paces itself took; a machine that was held up in the middle of it did not work all that time. */
static inline uint64_t replicate_step_ns(uint64_t began_ns, uint64_t ended_ns)
{
    const uint64_t longest_ns = 50000000;
    uint64_t took_ns = ended_ns - began_ns;
    return took_ns < longest_ns ? took_ns : longest_ns;
}

static_assert(SHADOW_PAGES_OWN > DIRTY_PAGES_MAX + DIRTY_PAGES_RESERVE, "one epoch needs no loan");
static_assert(UNDO_PAGES_MAX >= EPOCH_PAGES_WIDE + DIRTY_PAGES_RESERVE, "any epoch can be undone");
static_assert(HOT_PAGES_SMALL < EPOCH_STEP_PAGES - DIRTY_PAGES_RESERVE, "room for others");
static_assert(DIRTY_PAGES_RESERVE < DIRTY_PAGES_MAX / 8, "the reserve is small");
static_assert(POOL_FRAMES_ENOUGH / 8 * 7 >= FIXED_PAGES + DIRTY_PAGES_MAX + ACCESS_PAGES_MAX,
              "an eighth of the pool is kept for reads");

#endif
