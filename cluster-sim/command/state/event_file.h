/* What happened to a node, as its machine keeps it: events of the node's log (include/event.h), and
 * what the host has to tell.
 *
 *   nodeN/node.log         has those of the node itself, written by the node; nobody has to read along
 *   nodeN/events .1        those of logs that were set aside, and the host's: at most
 *                          COMMAND_EVENTS_BYTES each, the older one goes
 *
 * In the latter a line is `TIME LEVEL KIND sentence`: TIME in ms since 1970, LEVEL `info`, `warning`
 * or `error`. Further kinds: `stop`, `upgrade`, `backup`.
 *
 * Works in the cluster's folder, or in that of a node on its host. Nothing in these files is
 * trusted: a line that is none of ours is left out. */
#ifndef EIDOLON_COMMAND_EVENT_FILE_H
#define EIDOLON_COMMAND_EVENT_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/event.h"
#include "include/status.h"

enum event_level { EVENT_INFO, EVENT_WARNING, EVENT_ERROR };

#define EVENT_STOP "stop"
#define EVENT_UPGRADE "upgrade"
#define EVENT_BACKUP "backup"

struct event {
    uint64_t time_ms; /* since 1970; 0: nobody knew */
    enum event_level level;
    unsigned node;    /* whose machine tells */
    const char *kind; /* these two in `line` */
    const char *sentence;
    char *line; /* to be freed */
};

/* At most COMMAND_EVENTS_MAX; the oldest make room. Begins as zeros. */
struct event_list {
    struct event *events;
    size_t count;
};

const char *event_level_word(enum event_level level);

/* Add the line of a file `events`, without its end, `bytes` long. False: it is none. */
bool event_list_add(struct event_list *list, unsigned node, const char *line, size_t bytes);

/* Add all that this machine knows of `node` from `since_ms` on. What cannot be read is left out. */
void event_list_load(struct event_list *list, unsigned node, uint64_t since_ms);

/* In the order of their times; of lines that a machine has twice, one. */
void event_list_sort(struct event_list *list);
void event_list_free(struct event_list *list);

/* Note what only this machine can tell. False: it could not be written; nothing is printed. */
bool event_note(unsigned node, enum event_level level, const char *kind, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* The log of `node` is about to be set aside: keep its events for longer. */
void event_keep(unsigned node);

/* Call `tell` for each event that the node's log has from its byte *from on, and advance *from over
 * what is whole. A log that is shorter than that has begun anew. */
void event_follow(unsigned node, uint64_t *from,
                  void (*report)(void *context, const struct event *event), void *context);

/* Where the log ends now. */
uint64_t event_log_end(unsigned node);

#endif
