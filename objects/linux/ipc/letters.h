/* Messages that wait in a queue of either kind. All together stay within MESSAGES_ALL_BYTES_MAX. */
#ifndef OBJECTS_LINUX_IPC_LETTERS_H
#define OBJECTS_LINUX_IPC_LETTERS_H

#include <stddef.h>
#include <stdint.h>

struct letter {
    struct letter *next;
    int64_t mark; /* its type, or its priority */
    size_t bytes;
    char data[];
};

/* Zeros: it is empty. */
struct letters {
    struct letter *first, *last;
    uint64_t count, bytes;
};

/* Of the program's memory; returned. 0, -EFAULT or -ENOMEM. */
int64_t letter_new(uint64_t from, size_t bytes, int64_t mark, struct letter **letter);
void letter_free(struct letter *letter);
/* `before`: the one behind which it stands; NULL: it is the first. The first takes it, the second
 * returns it. */
void letters_put(struct letters *letters, struct letter *before, struct letter *letter);
struct letter *letters_take(struct letters *letters, struct letter *before);
void letters_clear(struct letters *letters);

#endif
