/* Runs queued requests one at a time, and one step in each round of the loop.
 *
 *   READY        `due_ns` passes: the step runs      -> READY, SUBMITTING, or the next request
 *   SUBMITTING   the disk accepts the request        -> IN_FLIGHT
 *   IN_FLIGHT    the disk completes it               -> READY */
#include <string.h>

#include "include/check.h"
#include "replicate/agent/handlers.h"

static struct builtin_queue_entry *current(struct builtin_queue *queue)
{
    CHECK(queue->count > 0);
    return &queue->entries[queue->first];
}

bool builtin_queue_add(struct builtin_agent *agent, const struct builtin_request *request,
                       const void *data, builtin_step *first)
{
    struct builtin_queue *queue = &agent->queue;
    if (queue->count == BUILTIN_QUEUE_MAX) {
        return false;
    }
    struct builtin_queue_entry *entry =
        &queue->entries[(queue->first + queue->count++) % BUILTIN_QUEUE_MAX];
    entry->request = *request;
    entry->request.arguments =
        memcpy(entry->arguments, request->arguments, strlen(request->arguments) + 1);
    entry->step = first;
    if (request->data_bytes > 0) {
        memcpy(entry->data, data, request->data_bytes);
    }
    return true;
}

bool builtin_queue_internal(struct builtin_agent *agent, builtin_step *first)
{
    const struct builtin_request request = {.arguments = "", .is_internal = true};
    return builtin_queue_add(agent, &request, "", first);
}

void builtin_queue_remove(struct builtin_agent *agent, const struct builtin_request *request)
{
    struct builtin_queue *queue = &agent->queue;
    if (queue->count > 0 && request == &current(queue)->request) {
        CHECK(current(queue)->step == NULL);
        queue->first = (queue->first + 1) % BUILTIN_QUEUE_MAX;
        queue->count--;
    }
}

void builtin_wait(struct builtin_agent *agent, unsigned delay_ms, builtin_step *next)
{
    CHECK(current(&agent->queue)->step == NULL);
    current(&agent->queue)->step = next;
    agent->queue.due_ns = builtin_now_ns(agent) + delay_ms * 1000000ull;
}

void builtin_reply_disk_error(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_reply_error(agent, request, STATUS_IO_ERROR,
                        "the node's disk reported a %s error; replace the disk if this persists",
                        agent->queue.io.operation == BLOCK_READ ? "read" : "write");
}

static void complete(struct block_request *io, enum status status)
{
    struct builtin_queue *queue = io->context;
    struct builtin_queue_entry *entry = current(queue);
    queue->state = QUEUE_READY;
    if (status != STATUS_OK) {
        entry->step =
            entry->request.on_error != NULL ? entry->request.on_error : builtin_reply_disk_error;
    }
}

static void prepare(struct builtin_agent *agent, enum block_operation operation, uint64_t offset,
                    const void *buffer, size_t bytes, builtin_step *next)
{
    builtin_wait(agent, 0, next);
    agent->queue.state = QUEUE_SUBMITTING;
    agent->queue.io = (struct block_request){
        .operation = operation,
        .offset = offset,
        .buffer = buffer,
        .bytes = bytes,
        .done = complete,
        .context = &agent->queue,
    };
}

void builtin_read(struct builtin_agent *agent, uint64_t offset, void *buffer, size_t bytes,
                  builtin_step *next)
{
    prepare(agent, BLOCK_READ, offset, buffer, bytes, next);
}

void builtin_write(struct builtin_agent *agent, uint64_t offset, const void *buffer, size_t bytes,
                   builtin_step *next)
{
    prepare(agent, BLOCK_WRITE, offset, buffer, bytes, next);
}

void builtin_flush(struct builtin_agent *agent, builtin_step *next)
{
    prepare(agent, BLOCK_FLUSH, 0, NULL, 0, next);
}

static void run_step(struct builtin_agent *agent)
{
    struct builtin_queue *queue = &agent->queue;
    struct builtin_queue_entry *entry = current(queue);
    struct builtin_request *request = &entry->request;
    builtin_step *step = entry->step;
    entry->step = NULL;
    if (request->data == NULL) {
        request->data = memcpy(queue->buffer, entry->data, request->data_bytes);
        if (agent->reboot_why != NULL && step != builtin_serve_start) {
            builtin_reply_error(agent, request, STATUS_CLOSED,
                                "the machine is rebooting; try again when it is back");
            return;
        }
    }
    step(agent, request);
    CHECK(queue->count == 0 || current(queue)->step != NULL);
}

uint64_t builtin_queue_poll(struct builtin_agent *agent)
{
    struct builtin_queue *queue = &agent->queue;
    if (queue->count > 0 && queue->state == QUEUE_READY && builtin_now_ns(agent) >= queue->due_ns) {
        run_step(agent);
    }
    if (queue->state == QUEUE_SUBMITTING) {
        const enum status status =
            agent->platform->block_submit(agent->platform->context, &queue->io);
        if (status == STATUS_FULL) {
            return builtin_now_ns(agent) + BUILTIN_POLL_MS * 1000000ull;
        }
        queue->state = QUEUE_IN_FLIGHT;
        if (status != STATUS_OK) {
            complete(&queue->io, status);
        }
    }
    return queue->count > 0 && queue->state == QUEUE_READY ? queue->due_ns : UINT64_MAX;
}
