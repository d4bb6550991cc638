/* Conditions: faults that last, and what the owner does about each. `status`, its JSON, the metrics
 * and the events all come from this table, and docs/monitoring.md lists its rows.
 *
 * For a new one, add a row, and raise it in the node (replicate/node/health/node_conditions.h) or
 * derive it from a node's answer (cluster-sim/command/status/status_conditions.c). */
#ifndef EIDOLON_CONDITION_H
#define EIDOLON_CONDITION_H

#include <stdbool.h>

#include "include/event.h"

enum { CONDITION_TEXT_BYTES = 160 }; /* what is wrong; the advice follows it in a line of the log */

/* The prefix of the world's notice (struct abi_notice) that lists services in a crash loop. */
#define CONDITION_CRASH_LOOP_NOTICE "- crash-loop "
#define CONDITION_WORLD_FULL_NOTICE "- full"
#define CONDITION_FAILED_NOTICE "- failed "
#define CONDITION_ALARMS_NOTICE "- alarm-failed "

enum condition_kind {
    CONDITION_WORLD_HANGS,
    CONDITION_WORLD_EXHAUSTED,
    CONDITION_ADDRESS_TAKEN,
    CONDITION_ADDRESS_CONFLICT,
    CONDITION_SITE_CHECK,
    CONDITION_GATEWAY_LOST,
    CONDITION_GATEWAY_SILENT,
    CONDITION_LINK_FLAPPING,
    CONDITION_LINK_STALLS,
    CONDITION_LEADER_FAR,
    CONDITION_POINTS_LOST,
    CONDITION_OBJECTS_LOST,
    CONDITION_WORLD_DAMAGED,
    CONDITION_BLOCKS_LOST,
    CONDITION_STORE_FULL,
    CONDITION_WORLD_FULL,
    CONDITION_HOST_LOW,
    CONDITION_HOST_FULL,
    CONDITION_MELTDOWN,
    CONDITION_WRONG_RESULTS,
    CONDITION_DISK_FAILING,
    CONDITION_CRASH_LOOP,
    CONDITION_WORLD_CLOCK,
    CONDITION_NODE_CLOCK,
    CONDITION_LOCKS_EXCEED_RAM,
    CONDITION_KERNEL_TRIAL,
    CONDITION_KERNEL_FAILED,
    CONDITION_KEYS_EXPOSED,
    CONDITION_COLD_REBOOT,
    CONDITION_MEMORY_ERRORS,
    CONDITION_DIGEST_MISMATCH,
    CONDITION_WORLD_BLOCKED,
    CONDITION_OPERATION_ABANDONED,
    CONDITION_UNCONFINED,
    CONDITION_TWO_LEADERS,
    CONDITION_DISK_SLOW,
    CONDITION_SIZES_PENDING,
    CONDITION_DIVERGED,
    CONDITION_TASK_FAILING,
    CONDITION_TASK_OVERDUE,
    CONDITION_ALARM_FAILED,
    CONDITION_FOLLOW_STOPPED,
    CONDITION_FOLLOW_BEHIND,
    CONDITION_KINDS,
};

struct condition_type {
    const char *name;   /* in the management protocol, JSON and metrics: it never changes */
    const char *event;  /* the kind of its events */
    bool degrades;      /* it endangers data, a plant or the next failover */
    const char *advice; /* a line for each step, but only one line if a node raises it. The command
                         * fills in `: eidolon `, `; eidolon `, ` DIR` and ` NUMBER` */
};

static const struct condition_type condition_types[CONDITION_KINDS] = {
    [CONDITION_WORLD_HANGS] = {"world-hangs", EVENT_DEFECT, true,
                               "a watchdog ends a system call after 10 s; if it lasts longer, roll "
                               "back to a restore point: eidolon history DIR\n"
                               "or boot it again with its files: eidolon world reboot DIR --cold"},
    [CONDITION_WORLD_EXHAUSTED] = {"world-exhausted", EVENT_WORLD, true,
                                   "root has a reserve; end the program or remove the files that "
                                   "use it up: eidolon shell DIR"},
    [CONDITION_ADDRESS_TAKEN] =
        {"address-taken", EVENT_NETWORK, true,
         "give that machine another address; the world then starts by itself"},
    [CONDITION_ADDRESS_CONFLICT] =
        {"address-conflict", EVENT_NETWORK, true,
         "give that machine another address; if it is a router, exclude this one from proxy ARP"},
    [CONDITION_SITE_CHECK] =
        {"site-check", EVENT_WORLD, true,
         "it resumes sooner if `backup --follow` runs, and reaches the far end"},
    [CONDITION_GATEWAY_LOST] = {"gateway-lost", EVENT_NETWORK, true,
                                "check the router, and the switch port and VLAN of that node"},
    [CONDITION_GATEWAY_SILENT] = {"gateway-silent", EVENT_NETWORK, false,
                                  "check the router, and that this is its address"},
    [CONDITION_LINK_FLAPPING] = {"link-flapping", EVENT_NETWORK, true,
                                 "check the cables, the switch ports and the load of those hosts"},
    [CONDITION_LINK_STALLS] = {"link-stalls", EVENT_NETWORK, false,
                               "unless you cut links as a test, reduce this machine's load"},
    [CONDITION_LEADER_FAR] = {"leader-far", EVENT_NETWORK, false,
                              "check its link, or move the world: eidolon move DIR NODE"},
    [CONDITION_POINTS_LOST] = {"restore-points-lost", EVENT_HISTORY, true,
                               "see which, and why: eidolon history DIR; eidolon events DIR\n"
                               "acknowledge each: eidolon history drop DIR NUMBER"},
    [CONDITION_OBJECTS_LOST] =
        {"objects-lost", EVENT_PYTHON, true,
         "see why, and whether it has ended again since: eidolon events DIR\n"
         "or continue without them: eidolon world acknowledge DIR"},
    [CONDITION_WORLD_DAMAGED] =
        {"world-damaged", EVENT_DEFECT, true,
         "see which one, and please report it: eidolon events DIR\n"
         "roll back to an earlier restore point: eidolon history DIR\n"
         "or boot it again with its files: eidolon world reboot DIR --cold\n"
         "or continue as it is: eidolon world acknowledge DIR"},
    [CONDITION_BLOCKS_LOST] =
        {"blocks-lost", EVENT_DISK, true,
         "save all the rest first: eidolon backup DIR FILE; "
         "name the damaged files, and what to do with them: eidolon scrub DIR; "
         "if a block of the map is lost, roll back: eidolon rewind DIR MOMENT; "
         "or use that backup: eidolon restore FILE NEW_DIR"},
    [CONDITION_STORE_FULL] = {"store-full", EVENT_DISK, false,
                              "drop restore points that you no longer need: eidolon history DIR; "
                              "or enlarge the disks: eidolon resize DIR --disk SIZE"},
    [CONDITION_WORLD_FULL] = {"world-full", EVENT_WORLD, false,
                              "remove files, or enlarge it: eidolon resize DIR --size SIZE"},
    [CONDITION_HOST_LOW] = {"host-low", EVENT_DISK, false, "free some space there, or enlarge it"},
    [CONDITION_HOST_FULL] =
        {"host-full", EVENT_DISK, true,
         "free some space there; a node that cannot write pauses, and returns by itself"},
    [CONDITION_MELTDOWN] = {"meltdown", EVENT_NODE, false,
                            "run only programs that you trust, or replace that machine"},
    [CONDITION_WRONG_RESULTS] = {"wrong-results", EVENT_NODE, true,
                                 "it runs the world only while no sound voter can; start it again "
                                 "with KVM, or with Eidolon's QEMU"},
    [CONDITION_DISK_FAILING] = {"disk-failing", EVENT_DISK, false,
                                "replace it soon, after a backup: eidolon backup DIR FILE"},
    [CONDITION_CRASH_LOOP] = {"crash-loop", EVENT_SERVICE, false,
                              "see why: eidolon log DIR --service NAME"},
    [CONDITION_WORLD_CLOCK] =
        {"world-clock", EVENT_CLOCK, false,
         "if the nodes' time is wrong, correct their time server or their hosts' clocks; if it is "
         "right, step the world's clock: eidolon ntp DIR --step"},
    [CONDITION_NODE_CLOCK] =
        {"node-clock", EVENT_CLOCK, false,
         "correct the one that is wrong, or name a time server: eidolon ntp DIR ADDRESS"},
    [CONDITION_LOCKS_EXCEED_RAM] =
        {"locks-exceed-ram", EVENT_WORLD, false,
         "lock less, or give the nodes more memory: eidolon resize DIR --memory MIB"},
    [CONDITION_KERNEL_TRIAL] = {"kernel-trial", EVENT_UPGRADE, false,
                                "if the upgrade was interrupted, repeat it: eidolon upgrade DIR"},
    [CONDITION_KERNEL_FAILED] = {"kernel-failed", EVENT_UPGRADE, false,
                                 "see why: eidolon log DIR NUMBER\n"
                                 "the next upgrade that succeeds clears this: eidolon upgrade DIR"},
    [CONDITION_KEYS_EXPOSED] = {"keys-exposed", EVENT_NODE, true,
                                "until then, whoever has the old keys can decrypt new data"},
    [CONDITION_COLD_REBOOT] =
        {"cold-reboot", EVENT_WORLD, true,
         "unless that command still runs, finish it: eidolon world reboot DIR --cold\n"
         "or return to the old world: eidolon rewind DIR NUMBER\n"
         "only if you have done that already: eidolon history drop DIR NUMBER"},
    [CONDITION_MEMORY_ERRORS] =
        {"memory-errors", EVENT_DEFECT, true,
         "test that machine's RAM; a scrub that finds nothing clears this: eidolon scrub DIR"},
    [CONDITION_DIGEST_MISMATCH] =
        {"digest-mismatch", EVENT_DEFECT, true,
         "check your data, and test the nodes' RAM; once all agree, clear this: eidolon scrub DIR"},
    [CONDITION_WORLD_BLOCKED] =
        {"world-blocked", EVENT_DISK, true,
         "save all the rest: eidolon backup DIR FILE; then roll back: eidolon rewind DIR MOMENT; "
         "or continue without the lost pages: eidolon restore FILE NEW_DIR"},
    [CONDITION_OPERATION_ABANDONED] = {"operation-abandoned", EVENT_NODE, true,
                                       "until then other changes are refused, but no repair is"},
    [CONDITION_UNCONFINED] = {"unconfined", EVENT_NODE, false,
                              "see why on that host: journalctl -u 'eidolon-*'"},
    [CONDITION_TWO_LEADERS] =
        {"two-leaders", EVENT_NODE, true,
         "stop the old copy, which keeps its disk: eidolon node stop DIR NUMBER\n"
         "only that disk has what clients have written to the copy; save it if you need that\n"
         "repair its link to the others; it then gives up those writes, and rejoins: eidolon node "
         "start DIR NUMBER"},
    [CONDITION_DISK_SLOW] = {"disk-slow", EVENT_DISK, true,
                             "check that disk, and what else uses it; each reply waits for the "
                             "disks of a majority"},
    [CONDITION_SIZES_PENDING] = {"sizes-pending", EVENT_NODE, true,
                                 "or give that command the values that the node is to keep"},
    [CONDITION_DIVERGED] = {"diverged", EVENT_DISK, true,
                            "save the side that runs, if one does: eidolon backup DIR FILE\n"
                            "choose the side to keep, which erases the other: eidolon recover DIR "
                            "--from NODE"},
    [CONDITION_TASK_FAILING] = {"task-failing", EVENT_PYTHON, true,
                                "see the exception: eidolon session show DIR SESSION\n"
                                "then run the corrected program, or call the task's stop()"},
    [CONDITION_TASK_OVERDUE] = {"task-overdue", EVENT_PYTHON, true,
                                "see what its session does: eidolon session show DIR SESSION\n"
                                "a scan that hangs ends when you run the program again"},
    [CONDITION_ALARM_FAILED] =
        {"alarm-failed", EVENT_PYTHON, true,
         "see why: eidolon exec DIR 'import eidolon; eidolon.alarms(failed=True)'\n"
         "remove the cause, then repeat them: eidolon exec DIR 'for a in "
         "eidolon.alarms(failed=True): a.repeat()'\n"
         "or give them up in the same way, with a.cancel()"},
    [CONDITION_FOLLOW_STOPPED] =
        {"follow-stopped", EVENT_BACKUP, true,
         "see why on its machine, and free space or start it: journalctl -u 'eidolon-follow@*'\n"
         "if it has ended for good: eidolon backup DIR --unfollow"},
    [CONDITION_FOLLOW_BEHIND] =
        {"follow-behind", EVENT_BACKUP, true,
         "unless a backup is still on its way, check the link and the far end, and on the "
         "service's machine: journalctl -u 'eidolon-follow@*'"},
};

#endif
