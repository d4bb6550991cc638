/* Every bound of consensus/, with its reason. */
#ifndef EIDOLON_CONSENSUS_LIMITS_H
#define EIDOLON_CONSENSUS_LIMITS_H

#include <assert.h>

#include "crypto/limits.h"

enum {
    /* Body of one entry: a sealed delta part (64 KiB) with slack. */
    ENTRY_BODY_BYTES_MAX = 68 * 1024,
    /* Recent entry bodies kept in memory for sending and applying; older ones are read from disk. */
    LOG_MEMORY_BYTES = 24 << 20,
    /* So much of an epoch must fit that memory at once. The rest follows as the log is written. */
    LOG_PROMISED_BYTES_MAX = 5 << 20,
    /* Entries of one AppendEntries message, and the most bytes of bodies that any release sends. */
    APPEND_ENTRIES_MAX = 64,
    APPEND_BYTES_MAX = 256 * 1024,
    /* Entries between the checkpoint and the end of the log; the library keeps index and term of each. */
    LOG_ENTRIES_MAX = 65536,
    /* Of them, how many submissions must leave for barriers and changes of members, and what is received for barriers. */
    LOG_ENTRIES_RESERVE = 1024,
    /* A checkpoint is due when so many entries are applied behind the last one: a start reads and
     * applies them before the world goes on. */
    LOG_REPLAY_ENTRIES = 4096,
    /* ... and with so many the world waits until it is there. */
    LOG_REPLAY_ENTRIES_MAX = 8192,
    /* Entries of other kinds that may come between the parts of an epoch: changes of members, of which one is under way at a time. */
    LOG_ENTRIES_BETWEEN = 8,
    /* One write of the log: as large as a request may be, so that a group commit of small epochs is one request. */
    LOG_BATCH_BYTES_MAX = MACHINE_REQUEST_BYTES_MAX,
    /* Writes of one group commit; the next one waits for the flush. */
    LOG_BATCHES_MAX = 4,
    /* The first parts of an epoch wait for its last one up to this size, which leaves room for that
     * in the round, and for at most so long. */
    LOG_GATHER_BYTES_MAX = LOG_BATCHES_MAX * LOG_BATCH_BYTES_MAX * 2 / 3,
    LOG_GATHER_MS = 20,
    /* Disk and memory that submissions leave for barriers and changes of members, and by half for what comes in the place of entries never committed. */
    LOG_RESERVE_BYTES = 1 << 20,
    /* Quiet time after which a marker record covers the last entry. */
    LOG_MARKER_MS = 200,
    /* With more unreadable blocks in its log a disk has failed. Each may take seconds to fail. */
    LOG_UNREADABLE_MAX = 8,
    /* The smallest log region: format of the disk (include/disk/format.h). */
    LOG_REGION_BYTES_MIN = 16 << 20,
    LOG_REGION_BYTES_MAX = 128 << 20,

    /* With so many entries not yet applied, the next part of an epoch waits. Otherwise it would
     * evict parts from memory that the leader has yet to send. */
    GROUP_UNAPPLIED_ENTRIES_MAX = 300,
    /* Entries under way to one follower before it acknowledges: the widest window of a link
     * (2 MiB), and two rounds of the follower's log. */
    GROUP_INFLIGHT_BYTES_MAX = 72 * ENTRY_BODY_BYTES_MAX,
    /* A follower keeps up with the log if it lacks no older entry than this: a round trip around
     * the world. So does one that lacks only a few, however slowly they come. */
    GROUP_LAG_MS = 400,
    GROUP_LAG_ENTRIES = 72,
    /* Entries that were sent are not sent again over the same link sooner, unless the follower refuses: while it asks, the library repeats all that it
     * believes missing with each heartbeat, and a follower that takes longer than that to answer would drown in repetitions. */
    GROUP_REPEAT_MS = 1000,
    /* Messages of the library that wait for room on a link, for each peer. Past it they are dropped, as a network may. */
    GROUP_QUEUE_MAX = 128,
    /* One step of applying, so that a heartbeat is not late: small deltas may touch many pages, so time is what counts. */
    GROUP_APPLY_US_MAX = 3000,
    GROUP_APPLY_ENTRIES_MAX = 32,
    GROUP_APPLY_BYTES_MAX = 512 * 1024,
    /* While a follower stores new entries, it defers applying so many, up to this age: two TCP windows
     * of a transfer. With the default timers, a dead leader is detected later. */
    GROUP_DEFER_ENTRIES_MAX = 16,
    GROUP_DEFER_MS = 50,
    /* In hundredths of a heartbeat's interval: how often a node that hears nothing looks at its clock (consensus/awake.h). While a leader's
     * heartbeats come they wake it sooner. */
    GROUP_PULSE_PERCENT = 125,
    /* A node that has more committed entries to apply than one step takes does not stand for election: it could not host the world yet. */
    GROUP_STAND_LAG_ENTRIES = GROUP_APPLY_ENTRIES_MAX,
    /* Nor does one whose image is still read from its disk, or whose disk is unwell, for so many election timeouts: enough for one that is ready to be
     * elected. Who has the longest log alone must stand in the end. */
    GROUP_FILLING_TIMEOUTS = 5,
    /* A candidate that was refused asks again within two timeouts, unless it has found a leader. */
    GROUP_BEHIND_TIMEOUTS = 3,
    /* A node that has more than this to apply takes no leadership that is handed over. That is
     * 16 MiB at most. The parts of a larger epoch count as applied one by one. */
    GROUP_HOST_LAG_ENTRIES = 260,
    /* Who asks whether it would be elected, and is refused, asks again after one to two of these. */
    GROUP_ASK_MS = 15,
    GROUP_DEDICATED_ASK_MS = 5, /* consensus/timers.h */
    /* A vote takes the candidate's flush and the voter's, one of them often behind another. */
    GROUP_VOTE_FLUSHES = 3,
    /* After failed terms the timeout doubles until it exceeds this: enough for disks that are too
     * slow to count as healthy. */
    GROUP_BACKOFF_MS = 5000,
    GROUP_BACKOFF_DOUBLINGS_MAX = 10,
    /* Followers with equal timeouts stand so far apart, by node number: about a round trip. */
    GROUP_STAGGER_MS = 2,
    /* After such a silence of its leader a follower begins no pause: an election may need it. */
    GROUP_PAUSE_SILENCE_MS = 60,
    /* Heap of the raft library: index and term records, progress, messages; and, at start, 40 bytes for each entry of the log. */
    RAFT_HEAP_BYTES_MAX = 8 << 20,
    /* After this a leader believes that a follower's snapshot is lost; what is on its way is announced again. */
    GROUP_INSTALL_TIMEOUT_MS = 5000,
    /* Terms, indexes, sequences and boot numbers above this are believed neither of a peer nor of a disk, whatever their checksum says: nothing
     * counts that far, and above it sums could overflow. */
    GROUP_NUMBER_BITS = 56,
    /* By how much one message can raise our term: each costs an election, and who raised the term to its bound would have ended all of them. So many are a year
     * of an election in 30 s; who was off for longer, or joins later than that, needs some more messages. */
    GROUP_TERM_JUMP_MAX = 1 << 20,
    /* Two logs that have forked are told apart for so many terms with commits. They fit the vote's
     * block, and a message that delays no failover. */
    ANCESTRY_TERMS_MAX = 64,

    /* Peers. What may wait for a link with room, for each peer and lane: the largest message
     * and many small ones. Every node has queues for four peers, since any cluster can grow. */
    PEERS_QUEUE_BYTES = 320 << 10,
    /* A handshake takes milliseconds; a node that boots beside others on a busy machine may need longer. */
    PEERS_HANDSHAKE_MS = 2000,
    /* How long a node that was refused has to end the link, having read why. */
    PEERS_REFUSAL_MS = 500,
    /* In hundredths of an election timeout, for the raft lane and the bulk lane: a lane that sent nothing for the first time sends a keepalive;
     * one that received nothing for the second is ended. A peer thus counts as heard within an election timeout while it lives. */
    PEERS_KEEPALIVE_RAFT_PERCENT = 50,
    PEERS_SILENCE_RAFT_PERCENT = 300,
    PEERS_KEEPALIVE_BULK_PERCENT = 300,
    PEERS_SILENCE_BULK_PERCENT = 1000,
    /* In silences: a lane on which bytes arrive, but in all that time no message was whole and authentic, is ended too. An altered length would otherwise
     * keep it waiting for ever. A largest message gets through in time at 100 KiB a second. */
    PEERS_DEAF_SILENCES = 5,
    /* A lane's log line is not repeated sooner. */
    PEERS_SAME_LINE_MS = 1000,
    /* How often a queue that found no room on its link looks again. */
    PEERS_RETRY_US = 1000,
};

#define GROUP_NUMBER_MAX ((1ull << GROUP_NUMBER_BITS) - 1)

static_assert((int)LOG_REPLAY_ENTRIES_MAX >= 2 * (int)LOG_REPLAY_ENTRIES, "the world goes on while a checkpoint is made");
static_assert(GROUP_UNAPPLIED_ENTRIES_MAX * ENTRY_BODY_BYTES_MAX + LOG_RESERVE_BYTES <= LOG_MEMORY_BYTES,
              "unapplied parts stay in memory");
static_assert((int)LOG_RESERVE_BYTES * 4 <= (int)LOG_REGION_BYTES_MIN, "the reserve leaves most of the region");
static_assert((int)ENTRY_BODY_BYTES_MAX + 2 * (int)MACHINE_BLOCK_BYTES <= (int)LOG_BATCH_BYTES_MAX, "an entry fits one write");
static_assert((int)ENTRY_BODY_BYTES_MAX <= (int)APPEND_BYTES_MAX, "an entry fits one message");
static_assert((int)PEERS_QUEUE_BYTES >= (int)CHANNEL_RECORD_BYTES_MAX + (32 << 10),
              "the queue holds what it says");
static_assert((int)APPEND_BYTES_MAX <= (int)CHANNEL_BODY_BYTES_MAX, "a batch of entries is one message's body");
static_assert(3 * PEERS_KEEPALIVE_RAFT_PERCENT <= PEERS_SILENCE_RAFT_PERCENT, "two lost keepalives are not silence");
static_assert(3 * PEERS_KEEPALIVE_BULK_PERCENT <= PEERS_SILENCE_BULK_PERCENT, "two lost keepalives are not silence");

#endif
