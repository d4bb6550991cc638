#include "replicate/node/health/node_conditions.h"

#include <stdarg.h>
#include <stdio.h>

#include "replicate/node/node_internal.h"

void node_condition_raise(struct node *node, enum condition_kind kind, const char *format, ...)
{
    const struct condition_type *type = &condition_types[kind];
    const bool is_new = !node_condition_is_raised(node, kind);
    char *text = node->conditions.texts[kind];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, CONDITION_TEXT_BYTES, format, arguments);
    va_end(arguments);
    if (is_new) {
        node_event(node, type->degrades ? LOG_ERROR : LOG_WARNING, type->event, "%s; %s", text,
                   type->advice);
    }
}

void node_condition_clear(struct node *node, enum condition_kind kind, const char *format, ...)
{
    char text[CONDITION_TEXT_BYTES];
    va_list arguments;
    if (!node_condition_is_raised(node, kind)) {
        return;
    }
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    node_event(node, LOG_INFO, condition_types[kind].event, "%s", text);
    node_condition_forget(node, kind);
}

void node_condition_forget(struct node *node, enum condition_kind kind)
{
    node->conditions.texts[kind][0] = '\0';
}

bool node_condition_is_raised(const struct node *node, enum condition_kind kind)
{
    return node->conditions.texts[kind][0] != '\0';
}

void node_conditions_say_status(const struct node *node, const struct node_answer *answer)
{
    for (enum condition_kind kind = 0; kind < CONDITION_KINDS; kind++) {
        if (node_condition_is_raised(node, kind)) {
            node_say(answer, "condition kind %s reason %s", condition_types[kind].name,
                     node->conditions.texts[kind]);
        }
    }
}
