/* Lists of structs with `next`, and `link`: the pointer that points to them. musl has no queue(3). */
#ifndef OBJECTS_LIBEIDOLON_LIST_H
#define OBJECTS_LIBEIDOLON_LIST_H

#define LIST_PUSH(head, item)                   \
    do {                                        \
        (item)->link = (head);                  \
        (item)->next = *(head);                 \
        if ((item)->next != NULL)               \
            (item)->next->link = &(item)->next; \
        *(head) = (item);                       \
    } while (0)

#define LIST_UNLINK(item)                      \
    do {                                       \
        *(item)->link = (item)->next;          \
        if ((item)->next != NULL)              \
            (item)->next->link = (item)->link; \
    } while (0)

#endif
