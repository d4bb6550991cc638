/* Stores and reads a node's events (include/event.h), and those that its host adds.
 *
 *   nodeN/node.log    the node's own events, which it writes directly
 *   nodeN/events, .1  those of rotated logs, and the host's; rotated at COMMAND_EVENTS_BYTES
 *
 * A line of `events` is `TIME LEVEL KIND sentence`: TIME in ms since 1970, LEVEL `info`, `warning`
 * or `error`. Further kinds: `stop`, `upgrade`, `backup`.
 *
 * Works in the directory that has nodeN. The files are untrusted: malformed lines are skipped. */
#ifndef EIDOLON_COMMAND_EVENT_FILE_H
#define EIDOLON_COMMAND_EVENT_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/event.h"
#include "include/status.h"

enum event_level { EVENT_INFO, EVENT_WARNING, EVENT_ERROR };

struct event {
    uint64_t time_ms; /* since 1970; 0: unknown */
    enum event_level level;
    unsigned node;    /* whose host recorded it */
    const char *kind; /* this and `sentence` point into `line` */
    const char *sentence;
    char *line; /* to be freed */
};

/* Holds at most COMMAND_EVENTS_MAX, and drops the oldest. Initialize with zeros. */
struct event_list {
    struct event *events;
    size_t count;
};

const char *event_level_word(enum event_level level);

/* Add a line of an `events` file, without its newline. False: it is malformed. */
bool event_list_add(struct event_list *list, unsigned node, const char *line, size_t bytes);

/* Add all that this machine knows of `node` from `since_ms` on. What cannot be read is left out. */
void event_list_load(struct event_list *list, unsigned node, uint64_t since_ms);

/* Sort by time, and drop each node's duplicate lines. */
void event_list_sort(struct event_list *list);
void event_list_free(struct event_list *list);

/* Record an event of the host. False: it could not be written; nothing is printed. */
bool event_note(unsigned node, enum event_level level, const char *kind, const char *format, ...)
    __attribute__((format(printf, 4, 5)));

/* Save the events of the node's log before that is rotated. */
void event_keep(unsigned node);

/* Call `report` for each event in the node's log from offset *from, and advance *from past complete
 * lines. A log shorter than *from was rotated, and is read from its start. */
void event_follow(unsigned node, uint64_t *from,
                  void (*report)(void *context, const struct event *event), void *context);

/* The current size of the log. */
uint64_t event_log_end(unsigned node);

#endif
