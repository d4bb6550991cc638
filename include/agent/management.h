/* The management port: each node's second serial line, so that a node that is cut off can still speak.
 *
 * The host sends one command a line (ASCII, ended by LF, at most MANAGEMENT_LINE_BYTES_MAX with it). The node answers with zero or
 * more lines `KEY VALUES...` and a last line that is either `ok` or `error NAME sentence` (NAME: a status name). Every answer is
 * complete before the next command is read. A line that is too long, has other bytes than printable ASCII, or names no command is
 * answered by an error; nothing else happens. Everything after ` reason ` in a line is free text to its end.
 *
 * Commands:
 *   status        node lines (below)
 *   move N        ask for a planned switchover of the world to node N. Answer at once; progress shows in status. A node that does
 *                 not host answers `error NOT_LEADER ... reason host is node K`.
 *   stay          the owner has chosen this leader: if it is far from a
 *                 majority now, it keeps the world nevertheless. That also suspends the
 *                 roster's preferences, and a follower remembers this part for 30 s
 *   reset         a fresh world in place of a stopped one (host only; `error REFUSED` if the world is not stopped)
 *   suspend idle|now|hung
 *                 (host only) stop the world for a cold reboot. Ask again until
 *                 `suspended 1`: it is stopped, and that is committed. idle: only if it is between
 *                 two system calls. hung: as now, but the reason says that it did not answer
 *   resume        let a suspended world continue; ask again until `resumed 1`. It also does so
 *                 after a rewind to that state, and in a copy. `error REFUSED`: it has crashed
 *   site unknown|clear|taken
 *                 (any node) has another site taken over? taken: suspend the world; repeat it
 *                 until `status` has the line `site suspended` (replicate/node/node_site.h)
 *   grow          give the world all the memory that this node has for it (host only). `error BUSY`
 *                 until that is committed: ask again. A node that has less stands aside then.
 *                 `error UNSUPPORTED`: the world's code cannot use that much; upgrade it first
 *   accept-features
 *                 within the next 30 s this node may resume the world although its processor lacks
 *                 features; the world then forgets those (replicate/node/node_features.h)
 *   leave         this node is to end: give the world to another one. `left 1`: nothing keeps it any more; the world is elsewhere, or nobody can take
 *                 it. `left 0`: ask again, soon
 *   ping TEXT     `pong TEXT`
 *   metrics       `metric NAME VALUE` lines (counters, ns) and `histogram` lines (below); names are stable within a version
 *   probe NAME COUNT
 *                 begin to measure what this machine can do at best, COUNT samples (1..100000), in bounded steps of the event loop; NAME is one of
 *                 entry, flush, fault (processor), copy, compare, hash, seal, open (a page), memcpy, memcmp (the library's), clock (reading it),
 *                 echo (round trip to a peer), stream (768 KiB to a peer and its answer), write (4 KiB and a flush), bulk (768 KiB and a flush),
 *                 read (256 KiB of the page store), gap (between two rounds of the loop: how long this node was held up).
 *                 Nothing is measured unless asked for. `error BUSY` while one is under way.
 *   probe         a line `probe NAME state running|done|failed batch N`, then its histogram; a sample is `batch` operations. `error EMPTY` if nothing was
 *                 measured since this boot
 *
 *   dirty-age N   while the world runs on this node, close an epoch that has been dirty for N microseconds (100..10000000; 0: as usual), until this node's
 *                 next boot: to measure what snapshots cost
 *
 *   hold-core N   for tests: the next core that has to stop its thread does so N ms late (up to
 *                 3600000). It ends an earlier hold. UNSUPPORTED on a node with one core
 *
 *   scrub         verify all stored blocks and the pages in RAM at full speed, and repair what is
 *                 damaged. The line `store` of the status tells how far that is
 *
 *   keep-checkpoint EPOCH | none
 *                 for who reads this node's disk, as `eidolon backup` does: make a checkpoint of EPOCH or later, and do not
 *                 overwrite it for a minute. Ask again until the line `kept 1 epoch N` comes (`kept 0`: not yet), and while
 *                 it is read. none: it is needed no more. `error BUSY`: the node takes a checkpoint from another one, or
 *                 gives one
 *
 *   moments       the world's past, as this node knows it (any node whose disk is ok). One line
 *                   moments count N takes N room N short_ms N every_ms N format 3 older 0 counting 0|1
 *                           every_min N keep_min N damaged_rows N
 *                 takes, room: bytes of this node's page store that they take, and may. short_ms: when one last went for
 *                 lack of room (ms since 1970; 0: never). format, older: constants that the previous
 *                 release's command expects. counting 1: what they take is not known yet, for some
 *                 seconds after a change. every_min, keep_min: the retention. damaged_rows: a bit for
 *                 each line below whose image a disk keeps, but cannot read. Then for each, oldest first:
 *                   moment NUMBER time_ms N epoch N kind scheduled|named|upgrade|rewind takes N nodes N,N...|- name NAME|-
 *                 kind upgrade, rewind: kept before one. takes: bytes that neither the present nor a later moment has.
 *                 nodes: this one and those linked to it on whose disks it can be read (replicate/store/store_restore_points.h)
 *   moments hold TOKEN NUMBER
 *   moments release TOKEN NUMBER
 *                 (any node) somebody reads this restore point on the disks. For a day, or until the
 *                 release or this node's next boot, it is not thinned, and outlasts other scheduled ones. Repeat the
 *                 hold to renew it. TOKEN: as below. `readers N`: how many hold it now
 *   moments every MS
 *                 moments keep themselves each MS (100..600000; 0: as usual) and age that much faster, while this node
 *                 hosts and until its next boot: for tests
 *
 *                 The next four are for the host (else `error NOT_LEADER`).
 *                 Each is asked again, also of a new host,
 *                 until its line has 1 in place of 0; one that is not repeated for ten seconds may be forgotten. TOKEN: a
 *                 number from 1 to 2^63 that the asker draws, so that what is asked again is done once. `error BUSY`:
 *                 another request is under way; ask again. Each error's reason is a sentence for a person
 *   moments keep TOKEN NAME|-|+
 *                 keep the present under NAME (a letter, then up to 30 letters, digits, '.', '_', '-'); -: as before an
 *                 upgrade; +: as by the schedule. `kept 1 number N`: most nodes have it on their disks. `error REFUSED`:
 *                 the name is taken, or there is no world. `error FULL`: 24 have names. `error NO_SPACE`: the disk could
 *                 not keep it, or only at the cost of a named, undo or held one
 *   moments drop NUMBER
 *                 `dropped 1`: there is no such moment any more
 *   moments retention EVERY KEEP
 *                 in minutes: replicate/world/retention.h. `set 1`: the
 *                 leader's checkpoint has it
 *   rewind TOKEN NUMBER [discard]
 *                 keep the present, then take the world back. `rewound 1 present N epoch N`: it runs again (or is stopped,
 *                 if it was then); present: the moment that undoes this; epoch: in which it went back. While the host
 *                 reads its image it answers `rewound 0`. `error NOT_FOUND`: no such moment. `error REFUSED`: no node
 *                 that runs has it (while only some do, it waits for most). `error CORRUPT`: the host's disk has it
 *                 damaged. `error NO_SPACE`: the present could not be kept. After an error the world goes on as it was
 *                 discard: for a leader that has the condition `world-blocked` and does not run
 *                 the world, which refuses otherwise. It keeps nothing, and present is 0
 *
 *   roster get OFFSET
 *                 (any node, also a removed one) its
 *                 committed roster (include/disk/roster.h): `roster generation N`, then lines
 *                 `data BASE64` with up to MANAGEMENT_ROSTER_GET_BYTES in all; none at generation 0
 *   roster put OFFSET BASE64
 *                 up to MANAGEMENT_ROSTER_LINE_BYTES of a proposed roster, into this node's RAM
 *   roster submit GENERATION CHECKSUM
 *                 commit the proposal with these two fields (decimal). Ask again, also of a new
 *                 leader, until `committed 1`; any node that has it says so. `error NOT_LEADER`.
 *                 `error NOT_FOUND`: put it (again). `error STALE`: this node has another roster of
 *                 that generation, or a later one. `error BUSY`, `error REFUSED`: the reason says why
 *                 not; BUSY may pass within seconds
 *   roster suspend-spare SECONDS
 *                 (tell each node; 0..3600, 0 ends it) for so long, or until its next boot, this node
 *                 as the leader gives no silent voter's place to a spare
 *
 *   arp ADDRESS   send an ARP probe. A line `holder MAC` names the machine that
 *                 answered the previous one, if that was for the same address
 *
 *   time-server ADDRESS:PORT | none
 *                 ask this one for the time (IPv4), until this node's next boot
 *   time-step     (leader only) set the world's wall clock to the time of most
 *                 nodes. Ask again until `stepped 1 time_ms N`: that is committed
 *   time-suspended SECONDS
 *                 the host was suspended for so long, so a step of that size is no fault
 *
 * histogram NAME count N sum_ns N max_ns N buckets B:N B:N ...      durations; empty buckets are left out; numbers as in include/histogram.h
 *
 * Lines of `status`, each once unless said otherwise:
 *   version 1
 *   release A.B.C
 *   node N raft_id HEX incarnation HEX boot N uptime_ms N
 *   processor lacks WORD,WORD...|- has HEX
 *                 what its processor lacks of fsgsbase, smep and smap, to run worlds of Linux programs
 *                 HEX: its features (include/disk/cpu_features.h)
 *   features missing WORD,WORD...
 *                 only if its processor lacks features that the world has seen: it does not run it
 *   raft role leader|follower|candidate|joining term N commit_index N applied_index N last_index N leader N voter 0|1 majority 0|1
 *   disk state ok|blank|corrupt|foreign|small|failed reason TEXT
 *   disk_health ok|slow|silent|refusing takes_us N others_us N
 *                 whether the disk answers, and what a block takes: here, and in the median of the other nodes (0: not known). slow: a hundred times
 *                 theirs; silent: for a second; refusing: it reported an error. The world leaves such a node (if the disk is ok)
 *   writes bytes N flushes N    to its disk, since it started
 *   behind ms N disk_ms N start over|filling|applying done N of N
 *                 (if the disk is ok) ms: how long ago the first epoch came
 *                 that this node's image lacks, of those that it knows to be committed; disk_ms: the
 *                 same of its disk; 0: it lacks nothing. start: after its start a node reads its image
 *                 (filling: the fixed pages), then applies the log behind it (applying: entries)
 *   current age_ms N margin_ms N
 *                 (once it has been in step with a majority) its committed epoch has every commit
 *                 that is older than their sum. The margin is constant
 *   time source none|hardware|server asks ADDRESS:PORT|- answered_s N|- refusal none|denied|too-often
 *                 where this node has real time from; its time server, and how long ago that told it.
 *                 What the server said last instead: denied: nothing ever, so it is asked no more;
 *                 too-often: it is asked more rarely from now on
 *   capabilities HEX all HEX    consensus/release_hello.h: of this node; of all nodes, now that all are linked (if the disk is ok)
 *   formats finalized 1 cipher aegis|chacha
 *                 (if the disk is ok) cipher: of what this node writes now
 *   peer N link 0|1 heard_ms N raft_id HEX role voter|standby|none match_index N release A.B.C|-
 *                 behind_ms N|- (in the same line; one for each other node, if the disk is ok)
 *                 heard_ms 4294967295: never. release -: it is not linked. behind_ms:
 *                 how long ago the first entry came that the peer's disk lacks, as its
 *                 leader knows; 0: it has all; -: this node does not lead
 *   roster generation N keys N removed 0|1 ready 0|1 settled 0|1
 *                 (always) removed: the roster lacks this node's key, so it has
 *                 halted; its disk's state is then `foreign`. ready: it is up to date and has its
 *                 wanted role. settled (leader only): the committed configuration is as the roster
 *                 wants it, without the nodes that leave
 *   member N wanted voter|spare|leaving actual voter|standby|none lead any|prefer|avoid|never
 *         generation N|- ready 0|1 waiting 0|1
 *                 (one line for each node of the roster, also this one) actual: in
 *                 this node's Raft configuration. generation: of that node's roster; -: it is not
 *                 linked. ready: only the leader knows it of others. waiting: it has
 *                 all data, but the sole voter waits for another newcomer before it gives votes
 *   lineage suspended 0|1 hears_suspended N
 *                 (only after a `recover`) suspended: it has ended this node's lineage; the disk's
 *                 state is then `foreign`. N: a bit for each node number that says so of itself in
 *                 broadcasts, which anybody can forge
 *   world NAME state none|standby|filling|running|moving|waiting-commit|stopped host 0|1 epoch N committed N digest HEX resumed N reason TEXT
 *                 epoch: last epoch applied to this node's image (host: last captured); digest: of the last committed one
 *   site suspended              (only if) the committed epoch is that of a take-over's suspension
 *   memory used N of N          bytes of the world's memory
 *   memory room N               bytes that this node has for the world
 *   store scrubbed_ms N scrub_done N scrub_blocks N scrubbing 0|1 repaired N lost N catchup_done N
 *         catchup_left N catchup_ms N damaged N
 *                 (one line) when the last scrub ended, since 1970 (0: never); the
 *                 blocks of the present one, and whether `scrub` began it; damaged blocks since this
 *                 boot; the pages of a checkpoint that is coming, and how long that has taken; the
 *                 blocks that are lost now
 *   history disk N free N lost N oldest N
 *                 bytes of the disk that this node uses, and that are free in its page store; how
 *                 many named and undo points are on no disk, and the number of the oldest of them
 *   cold_reboot point N
 *                 (while one is unfinished) the old world's restore point
 *   restorable since_ms N
 *                 the time of the oldest restore point that is not lost
 *   paging cache N resident N unsaved N misses N misses_per_s N waited_ms N waiting_percent N
 *                 bytes that this node's RAM can hold of the world, that it holds,
 *                 and that its checkpoint lacks. misses: pages read on demand since this boot.
 *                 waited_ms: time in which the world had nothing to run but waited for a page. The
 *                 two rates are averages over about ten seconds
 *   past started_ms N takeovers N last_ms N waited_ms N from N
 *                 when this node started (ms since 1970; 0: it had no time of day); how often it took the world over from one that fell silent, since
 *                 then; when it did so last, how long clients waited, and from which node
 *   health isolation roots|flush|off|emulator|old-code|old-kernel stalled_ms N damaged_ms N exhausted NAMES|-
 *                 (of the node that runs a world of programs) stalled_ms: the world's
 *                 own code has computed for so long without progress. The rest: struct abi_notices
 *   condition kind NAME reason TEXT
 *                 (for each one that the node has) include/condition.h
 *   vlan setting ID:ADDRESS/PREFIX|none
 *                 (of a node on a host) include/world/vlan.h
 *   network reach online|offline
 *                 (of a node on a host) include/disk/boot_network.h
 *   machine accelerator kvm|tcg|other|none
 *                 by CPUID; other: another hypervisor; none: bare metal
 *   timers election_ms N cause none|late|host|peer|fixed
 *                 its timeout as a follower, and why that is longer than on
 *                 calm, dedicated nodes (docs/replication.md)
 *   cores configured N online N
 *                 (only if several are configured)
 *   throttled pid N name NAME
 *                 (only while the world throttles a heavy writer) struct abi_throttled
 *   notice overdue 0|1 reason TEXT
 *                 (for each line that the world's programs keep for who asks; of the node that runs it) overdue 1: the program was to change it by
 *                 now, and hangs. objects/session/notices.h has the texts
 *   move state idle|under-way|done|failed target N stopped_us N reason TEXT             (of the last move this node led)
 *   last_words TEXT                                                                   (epitaph of the previous boot, if any) */
#ifndef EIDOLON_MANAGEMENT_H
#define EIDOLON_MANAGEMENT_H

#define MANAGEMENT_LINE_BYTES_MAX 256
#define MANAGEMENT_ANSWER_BYTES_MAX 8192
#define MANAGEMENT_VERSION 1
#define MANAGEMENT_ROSTER_LINE_BYTES 128 /* in standard base64, with padding */
#define MANAGEMENT_ROSTER_GET_BYTES 4096
#define MANAGEMENT_SUSPEND_SPARE_S_MAX 3600

/* The reasons of a suspended world. The command looks for them. */
#define MANAGEMENT_SUSPENDED "it is suspended for a cold reboot"
#define MANAGEMENT_SUSPENDED_HUNG MANAGEMENT_SUSPENDED ", as it did not answer"
#define MANAGEMENT_TAKEN_OVER "it is suspended, as another site has taken it over"

/* In the reason of a disk that has the state `corrupt` only because it awaits a repair. */
#define MANAGEMENT_DISK_INTACT "nothing is damaged"

/* How the reason of a world begins that cannot be born. The command looks for it. */
#define MANAGEMENT_NO_PROGRAM \
    "this node's release does not have the program that this cluster's worlds are born of"

#endif
