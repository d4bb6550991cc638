#include "objects/linux/ipc/ipc_message.h"

#include <asm-generic/errno.h>
#include <stdlib.h>

#include "objects/linux/ipc/calls.h"
#include "objects/linux/ipc/limits.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/shortage.h"

static size_t ipc_messages_bytes;

static uint64_t count_bytes(uint32_t user)
{
    return msg_queues_count_bytes(user) + mqueues_count_bytes(user);
}

int64_t ipc_message_new(uint64_t from, size_t bytes, int64_t mark, struct ipc_message **message)
{
    size_t all = sizeof **message + bytes;
    if (!shortage_admits(SHORTAGE_MESSAGES, ipc_messages_bytes, all, MESSAGES_ALL_BYTES_MAX,
                         count_bytes))
        return -ENOMEM;
    struct ipc_message *made = malloc(all);
    if (made == NULL)
        return -ENOMEM;
    *made = (struct ipc_message){.mark = mark, .bytes = bytes};
    if (!program_take(made->data, from, bytes)) {
        free(made);
        return -EFAULT;
    }
    ipc_messages_bytes += all;
    *message = made;
    return 0;
}

void ipc_message_free(struct ipc_message *message)
{
    ipc_messages_bytes -= sizeof *message + message->bytes;
    shortage_released(SHORTAGE_MESSAGES, ipc_messages_bytes, MESSAGES_ALL_BYTES_MAX);
    free(message);
}

void ipc_messages_insert(struct ipc_messages *messages, struct ipc_message *before,
                         struct ipc_message *message)
{
    struct ipc_message **link = before == NULL ? &messages->first : &before->next;
    message->next = *link;
    *link = message;
    if (message->next == NULL)
        messages->last = message;
    messages->count++;
    messages->bytes += message->bytes;
}

struct ipc_message *ipc_messages_remove(struct ipc_messages *messages, struct ipc_message *before)
{
    struct ipc_message **link = before == NULL ? &messages->first : &before->next, *message = *link;
    *link = message->next;
    if (message->next == NULL)
        messages->last = before;
    messages->count--;
    messages->bytes -= message->bytes;
    return message;
}

void ipc_messages_clear(struct ipc_messages *messages)
{
    while (messages->first != NULL)
        ipc_message_free(ipc_messages_remove(messages, NULL));
}

struct table_use table_use_message_bytes(void)
{
    return (struct table_use){ipc_messages_bytes, MESSAGES_ALL_BYTES_MAX};
}
