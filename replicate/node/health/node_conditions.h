/* The conditions (include/condition.h) that this node has now. Each is a line of its `status`, and
 * an event when it begins and when it ends. They do not outlast a restart.
 *
 * Texts are printable ASCII, stand alone, and name the node where that matters. Callers repeat
 * either call as often as they like, and provide the hysteresis. */
#ifndef EIDOLON_REPLICATE_NODE_CONDITIONS_H
#define EIDOLON_REPLICATE_NODE_CONDITIONS_H

#include "include/condition.h"

struct node;
struct node_answer;

struct node_conditions {
    char texts[CONDITION_KINDS][CONDITION_TEXT_BYTES]; /* empty: not raised */
};

/* `format` says what is wrong. If it is raised already, only its text changes. */
void node_condition_raise(struct node *node, enum condition_kind kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* If it is raised, end it with the event `format`. */
void node_condition_clear(struct node *node, enum condition_kind kind, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* End it without an event, as when this node can no longer judge it. */
void node_condition_forget(struct node *node, enum condition_kind kind);

bool node_condition_is_raised(const struct node *node, enum condition_kind kind);

void node_conditions_say_status(const struct node *node, const struct node_answer *answer);

#endif
