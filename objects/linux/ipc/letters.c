#include "objects/linux/ipc/letters.h"

#include <asm-generic/errno.h>
#include <stdlib.h>

#include "objects/linux/ipc/calls.h"
#include "objects/linux/ipc/limits.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/shortage.h"

static size_t letters_bytes;

int64_t letter_new(uint64_t from, size_t bytes, int64_t mark, struct letter **letter)
{
    size_t all = sizeof **letter + bytes;
    if (!shortage_admits(SHORTAGE_MESSAGES, letters_bytes + all - 1, MESSAGES_ALL_BYTES_MAX)) {
        /* One huge message is no shortage. */
        shortage_released(SHORTAGE_MESSAGES, letters_bytes, MESSAGES_ALL_BYTES_MAX);
        return -ENOMEM;
    }
    struct letter *made = malloc(all);
    if (made == NULL)
        return -ENOMEM;
    *made = (struct letter){.mark = mark, .bytes = bytes};
    if (!program_take(made->data, from, bytes)) {
        free(made);
        return -EFAULT;
    }
    letters_bytes += all;
    *letter = made;
    return 0;
}

void letter_free(struct letter *letter)
{
    letters_bytes -= sizeof *letter + letter->bytes;
    shortage_released(SHORTAGE_MESSAGES, letters_bytes, MESSAGES_ALL_BYTES_MAX);
    free(letter);
}

void letters_put(struct letters *letters, struct letter *before, struct letter *letter)
{
    struct letter **link = before == NULL ? &letters->first : &before->next;
    letter->next = *link;
    *link = letter;
    if (letter->next == NULL)
        letters->last = letter;
    letters->count++;
    letters->bytes += letter->bytes;
}

struct letter *letters_take(struct letters *letters, struct letter *before)
{
    struct letter **link = before == NULL ? &letters->first : &before->next, *letter = *link;
    *link = letter->next;
    if (letter->next == NULL)
        letters->last = before;
    letters->count--;
    letters->bytes -= letter->bytes;
    return letter;
}

void letters_clear(struct letters *letters)
{
    while (letters->first != NULL)
        letter_free(letters_take(letters, NULL));
}

struct table_use table_use_message_bytes(void)
{
    return (struct table_use){letters_bytes, MESSAGES_ALL_BYTES_MAX};
}
