/* Events: what a person wants to know the next morning, as marked lines of a node's log.
 *
 * A line of the log is `SECONDS.MILLIS LEVEL text` (kernel/log.h). That of an event has as its text
 *
 *   event TIME KIND sentence
 *
 * TIME: the time of day, in ms since 1970 (UTC), as most nodes have it; 0: nobody knew it. KIND: one
 * of the words below, which stay as they are; more may come. So the log itself tells what happened
 * when, whoever reads it and whatever has started anew since. Nodes of older releases mark
 * nothing. Nothing that a world, a peer or a user writes can begin a line's text.
 *
 *   start      a node has started           takeover   the world goes on where its node fell silent
 *   move       a planned move               node       another node is lost, or back
 *   majority   too few hear each other      disk       slow, silent, refusing, blank, damaged, well
 *   clock      a host's clock is wrong      world      the world was stopped, or begins anew
 *   defect     the world survived a defect of its own code
 *   python     a program of the world's Python has crashed, or that Python has ended
 *   history    a restore point was dropped or lost
 *   service    a service of the world is in a crash loop, or no longer
 *   network    a lost gateway, an address conflict, a flapping link
 *
 * Events that the host has to tell (cluster-sim/command/state/event_file.h) have the same form
 * and further kinds. */
#ifndef EIDOLON_EVENT_H
#define EIDOLON_EVENT_H

#define EVENT_MARK "event "

#define EVENT_START "start"
#define EVENT_TAKEOVER "takeover"
#define EVENT_MOVE "move"
#define EVENT_NODE "node"
#define EVENT_NETWORK "network"
#define EVENT_MAJORITY "majority"
#define EVENT_DISK "disk"
#define EVENT_CLOCK "clock"
#define EVENT_WORLD "world"
#define EVENT_DEFECT "defect"
#define EVENT_PYTHON "python"
#define EVENT_HISTORY "history"
#define EVENT_SERVICE "service"

#endif
