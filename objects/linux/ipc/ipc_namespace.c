#include "objects/linux/ipc/ipc_namespace.h"

#include <asm-generic/errno.h>
#include <stdlib.h>

#include "objects/core/state.h"
#include "objects/linux/ipc/keys.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/namespaces/limits.h"
#include "objects/linux/namespaces/namespace.h"

_Static_assert(NAMESPACES_MAX < IPC_NAMESPACE_GONE, "each has a number");

struct ipc_namespace {
    uint32_t number;
    struct volume *queues; /* the namespace counts as one of its mounts */
    uint64_t reserved[2];
};

STATE_VARIABLE(bool[NAMESPACES_MAX + 1], ipc_numbers_taken);

int64_t ipc_namespace_new(void **content)
{
    struct ipc_namespace *namespace = malloc(sizeof *namespace);
    struct volume *queues = namespace == NULL ? NULL : volume_new();
    if (queues == NULL) {
        free(namespace);
        return -ENOMEM;
    }
    queues->type = VOLUME_QUEUES;
    queues->mounts = 1;
    *namespace = (struct ipc_namespace){.number = 1, .queues = queues};
    while (STATE(ipc_numbers_taken)[namespace->number])
    namespace->number++;
    STATE(ipc_numbers_taken)[namespace->number] = true;
    *content = namespace;
    return 0;
}

static void remove_queue_by_perm(uint32_t number)
{
    segments_remove_all(number);
    semaphores_remove_all(number);
    msg_queues_remove_all(number);
}

void ipc_namespace_free(void *content)
{
    struct ipc_namespace *namespace = content;
    remove_queue_by_perm(namespace->number);
    STATE(ipc_numbers_taken)[namespace->number] = false;
    if (--namespace->queues->mounts == 0)
        volume_clear(namespace->queues);
    free(namespace);
}

uint32_t ipc_namespace_number(void)
{
    const struct ipc_namespace *namespace = namespace_current(NAMESPACE_IPC);
    return namespace == NULL ? 0 : namespace->number;
}

struct volume *ipc_namespace_queues(void)
{
    const struct ipc_namespace *namespace = namespace_current(NAMESPACE_IPC);
    return namespace == NULL ? volume_of_type(VOLUME_QUEUES) : namespace->queues;
}
