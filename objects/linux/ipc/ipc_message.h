/* Message lists of System V and POSIX queues, together limited to MESSAGES_ALL_BYTES_MAX. */
#ifndef OBJECTS_LINUX_IPC_IPC_MESSAGE_H
#define OBJECTS_LINUX_IPC_IPC_MESSAGE_H

#include <stddef.h>
#include <stdint.h>

struct ipc_message {
    struct ipc_message *next;
    int64_t mark; /* its type, or its priority */
    size_t bytes;
    char data[];
};

/* Zeros: it is empty. */
struct ipc_messages {
    struct ipc_message *first, *last;
    uint64_t count, bytes;
};

/* What the list takes of MESSAGES_ALL_BYTES_MAX. */
static inline uint64_t ipc_messages_cost(const struct ipc_messages *messages)
{
    return messages->bytes + messages->count * sizeof(struct ipc_message);
}

/* That cost, of the System V queues (msg.c) and the POSIX queues (mqueue.c) of a user. */
uint64_t msg_queues_count_bytes(uint32_t user);
uint64_t mqueues_count_bytes(uint32_t user);

/* Copy a message from user memory; the caller owns it. 0, -EFAULT or -ENOMEM. */
int64_t ipc_message_new(uint64_t from, size_t bytes, int64_t mark, struct ipc_message **message);
void ipc_message_free(struct ipc_message *message);
/* `before` is the predecessor, or NULL at the head. The list owns its messages. */
void ipc_messages_insert(struct ipc_messages *messages, struct ipc_message *before,
                         struct ipc_message *message);
struct ipc_message *ipc_messages_remove(struct ipc_messages *messages, struct ipc_message *before);
void ipc_messages_clear(struct ipc_messages *messages);

#endif
