#include "objects/linux/time/due.h"

#include <stddef.h>

#include "objects/core/abi_calls.h"

static struct due *first;
static bool first_is_new; /* since dues_poll told its time */

void due_set(struct due *due, enum due_kind kind, uint64_t at_ns)
{
    if (due->at_ns != 0) {
        *due->link = due->next;
        if (due->next != NULL)
            due->next->link = due->link;
    }
    *due = (struct due){.kind = kind};
    if (at_ns == 0 || at_ns == ABI_NEVER)
        return;
    struct due **link = &first;
    while (*link != NULL && (*link)->at_ns <= at_ns)
        link = &(*link)->next;
    *due = (struct due){.next = *link, .link = link, .at_ns = at_ns, .kind = kind};
    if (due->next != NULL)
        due->next->link = &due->next;
    *link = due;
    first_is_new = first_is_new || first == due;
}

bool dues_poll_is_due(void)
{
    return first_is_new;
}

uint64_t dues_poll(uint64_t now_ns)
{
    while (first != NULL && first->at_ns <= now_ns) {
        struct due *due = first;
        enum due_kind kind = due->kind;
        due_set(due, kind, 0);
        switch (kind) {
        case DUE_FILE:
            timer_file_is_due(due);
            break;
        case DUE_SIGNAL:
            signal_timer_is_due(due, now_ns);
            break;
        case DUE_ALARM:
            alarm_is_due(due, now_ns);
            break;
        }
    }
    if (first_is_new) /* no page is written for nothing */
        first_is_new = false;
    return first == NULL ? ABI_NEVER : first->at_ns;
}
