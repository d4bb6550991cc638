/* Notices: lines about a session's programs that appear in a node's status. The kernel reports them
 * (struct abi_notice), so they are visible even if the program hangs.
 *
 * Each starts with its session's name. The module `control` publishes these, and `eidolon status`
 * reads them (cluster-sim/command/status/status_control.c):
 *
 *   SESSION task runs|former|safe|stopped SCANS MISSED FAILED NAME    older modules omit the counts
 *   SESSION forced N        forced values
 *   SESSION alarms N        unacknowledged alarms
 *   SESSION dropped TEXT    the last command that made scans raise, and its location
 *
 * There are ABI_NOTICES_MAX - 1 slots; on overflow, a last one reads `- more`. */
#ifndef OBJECTS_NOTICES_H
#define OBJECTS_NOTICES_H

#include <stddef.h>
#include <stdint.h>

struct session;

/* Set the session's notice `key` to `text`, truncated to fit. It becomes overdue at `until_ns` on
 * the world's clock (0: never). An empty text removes it. */
void notice_put(const struct session *session, unsigned key, uint64_t until_ns, const char *text,
                size_t bytes);

enum world_notice {
    NOTICE_OBJECTS = 1,
    NOTICE_CRASH_LOOPS,
    NOTICE_FULL,
    NOTICE_SERVERS,
    NOTICE_FAILED,
    NOTICE_ALARMS,
};

/* Set a notice of the world itself, evicting a session's if necessary:
 *
 *   - objects lost_ms N point N    when Python ended, since 1970; the restore point before, or 0.
 *                                  `upgrade 1` follows during `object upgrade`
 *   - servers lost_ms N point N    the same for a server that has not saved its objects
 *   - crash-loop NAME...           services that keep restarting
 *   - failed N                     so many units have failed
 *   - alarm-failed N NAME          so many alarms of `eidolon.call_at` have failed; the last one
 *   - full                        little space is left for files
 *
 * An empty text removes it. */
void notice_put_of_world(enum world_notice key, const char *text);

/* Remove the notices of a session that has ended. */
void notices_forget(const struct session *session);

#endif
