/* Notices: lines about a session's programs for who asks a node for its status. The kernel tells
 * them (struct abi_notice), so it also tells of a program that hangs.
 *
 * Each begins with its session's name. The module `control` keeps these, and `eidolon status` reads
 * them (cluster-sim/command/status/status_control.c):
 *
 *   SESSION task runs|former|safe|stopped NAME
 *   SESSION forced N       values that are forced
 *   SESSION alarms N       alarms that nobody has acknowledged
 *   SESSION dropped TEXT   the last command at which scans raised, and its place
 *
 * ABI_NOTICES_MAX - 1 find a place; where more came, the last place says `- more`. */
#ifndef OBJECTS_NOTICES_H
#define OBJECTS_NOTICES_H

#include <stddef.h>
#include <stdint.h>

struct session;

/* The session's notice `key` is `text` now. By the world's clock it is overdue from `until_ns` on
 * (0: never). An empty text takes it back. What is too long is cut. */
void notice_put(const struct session *session, unsigned key, uint64_t until_ns, const char *text,
                size_t bytes);

enum world_notice { NOTICE_OBJECTS = 1, NOTICE_CRASH_LOOPS, NOTICE_FULL };

/* A notice of the world itself, which takes a session's place if it has to:
 *
 *   - objects lost_ms N point N   when Python ended, since 1970; the restore point before, or 0
 *   - crash-loop NAME...          services that keep restarting
 *   - full                        little space is left for files
 *
 * An empty text takes it back. */
void notice_put_of_world(enum world_notice key, const char *text);

/* The session has ended. */
void notices_forget(const struct session *session);

#endif
