/* Events: marked lines of a node's log that matter to the operator.
 *
 * A log line is `SECONDS.MILLIS LEVEL text` (kernel/log.h). An event's text is
 *
 *   event TIME KIND sentence
 *
 * TIME is the wall-clock time of the majority of nodes, in ms since 1970 (UTC); 0: unknown. So the
 * log alone dates each event, even across restarts. KIND is one of the stable words below; more may
 * be added. Input from a world, a peer or a user never begins a line's text, so it cannot forge
 * one.
 *
 *   start      a node has started           `takeover` a failover
 *   move       a planned move               node       another node is lost, or back
 *   majority   quorum is lost               disk       slow, silent, refusing, blank, damaged, ok
 *   clock      a host's clock is wrong      world      the world was stopped, or restarts
 *   defect     the world survived a defect of its own code
 *   python     a program of the world's Python has crashed, or that Python has ended
 *   history    a restore point was dropped or lost
 *   service    a service of the world is in a crash loop, or no longer
 *   network    a lost gateway, an address conflict, a flapping link
 *   outage     a process was killed after an outage that exceeded its limit
 *
 * The host's events (cluster-sim/command/state/event_file.h) have the same form and more kinds. */
#ifndef EIDOLON_EVENT_H
#define EIDOLON_EVENT_H

#define EVENT_MARK "event "

#define EVENT_START "start"
#define EVENT_FAILOVER "takeover"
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
#define EVENT_OUTAGE "outage"

/* Recorded by the agent or the command. */
#define EVENT_STOP "stop"
#define EVENT_UPGRADE "upgrade"
#define EVENT_BACKUP "backup"

#endif
