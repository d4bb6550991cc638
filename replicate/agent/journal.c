#include "replicate/agent/journal.h"

#include <string.h>

#include "include/check.h"
#include "include/event.h"
#include "replicate/agent/record.h"

enum { PIECE_BLOCKS = BUILTIN_DATA_BYTES_MAX / MACHINE_BLOCK_BYTES };

static_assert(BUILTIN_EVENTS_CHUNKS <= BUILTIN_LOG_CHUNKS, "the log is the larger ring");
static_assert(2 * BUILTIN_EVENTS_CHUNKS % PIECE_BLOCKS == 0, "read in whole pieces");
static_assert(2 * BUILTIN_LOG_CHUNKS % PIECE_BLOCKS == 0, "read in whole pieces");

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* --- The rings in RAM --- */

static size_t capacity_of(const struct builtin_ring *ring)
{
    CHECK(ring->chunks > 0);
    return (size_t)ring->chunks * BUILTIN_CHUNK_BYTES;
}

/* The start of the oldest chunk that is not partly overwritten. */
static uint64_t oldest_of(const struct builtin_ring *ring)
{
    const uint64_t chunks = (ring->end + BUILTIN_CHUNK_BYTES - 1) / BUILTIN_CHUNK_BYTES;
    return chunks > ring->chunks ? (chunks - ring->chunks) * BUILTIN_CHUNK_BYTES : 0;
}

static void append(struct builtin_ring *ring, const char *text, size_t bytes)
{
    while (bytes > 0) {
        const size_t at = ring->end % capacity_of(ring);
        const size_t part = smaller(bytes, capacity_of(ring) - at);
        memcpy(ring->text + at, text, part);
        ring->end += part;
        text += part;
        bytes -= part;
    }
}

size_t builtin_ring_read_line(const struct builtin_ring *ring, uint64_t *position,
                              char line[BUILTIN_LINE_BYTES])
{
    const size_t capacity = capacity_of(ring);
    bool is_intact = *position >= oldest_of(ring);
    uint64_t next = is_intact ? *position : oldest_of(ring);
    size_t length = 0;
    for (size_t at = next % capacity; next < ring->end; at = at + 1 < capacity ? at + 1 : 0) {
        const char byte = ring->text[at];
        next++;
        is_intact = is_intact && byte != '\0' && length < BUILTIN_LINE_BYTES - 1;
        if (is_intact) {
            line[length++] = byte;
        }
        if (byte == '\n' && is_intact) {
            line[length] = '\0';
            *position = next;
            return length;
        }
        if (byte == '\n') {
            is_intact = true;
            length = 0;
        }
    }
    *position = next;
    return 0;
}

/* A log line `SECONDS LEVEL event TIME KIND sentence` is recorded as `TIME LEVEL KIND sentence`. */
static bool append_event(struct builtin_ring *ring, const char *line, const char *end)
{
    static const char mark[] = " " EVENT_MARK;
    const char *level = memchr(line, ' ', (size_t)(end - line));
    const char *text = level != NULL ? memchr(level + 1, ' ', (size_t)(end - level - 1)) : NULL;
    if (text == NULL || (size_t)(end - text) < sizeof mark ||
        memcmp(text, mark, strlen(mark)) != 0) {
        return false;
    }
    const char *time = text + strlen(mark);
    const char *rest = memchr(time, ' ', (size_t)(end - time));
    if (rest == NULL) {
        return false;
    }
    append(ring, time, (size_t)(rest - time));
    append(ring, level, (size_t)(text - level));
    append(ring, rest, (size_t)(end - rest));
    return true;
}

static void schedule(struct builtin_agent *agent, unsigned delay_ms)
{
    struct builtin_journal *journal = &agent->journal;
    delay_ms = journal->has_failed ? BUILTIN_JOURNAL_RETRY_MS : delay_ms;
    journal->due_ns = smaller(journal->due_ns, builtin_now_ns(agent) + delay_ms * 1000000ull);
}

void builtin_agent_log(struct builtin_agent *agent, const char *lines, size_t bytes)
{
    const char *const end = lines + bytes;
    const char *newline;
    while ((newline = memchr(lines, '\n', (size_t)(end - lines))) != NULL) {
        append(&agent->journal.log, lines, (size_t)(newline + 1 - lines));
        const bool is_event = append_event(&agent->journal.events, lines, newline + 1);
        schedule(agent, is_event ? BUILTIN_EVENT_DELAY_MS : BUILTIN_LOG_DELAY_MS);
        lines = newline + 1;
    }
}

/* --- Loading --- */

static uint64_t offset_of(const struct builtin_ring *ring, uint64_t block)
{
    return ring->offset + block * MACHINE_BLOCK_BYTES;
}

/* `ends`: that of the newest chunk so far, for each place in the ring. */
static void load_block(struct builtin_agent *agent, struct builtin_ring *ring, unsigned block,
                       const uint8_t *record, uint64_t *ends)
{
    struct builtin_chunk chunk;
    const size_t place = block / 2;
    if (builtin_record_decrypt(agent, offset_of(ring, block), record, &chunk, sizeof chunk) !=
            STATUS_OK ||
        chunk.end <= ends[place] || chunk.end > INT64_MAX / 2 ||
        (chunk.end - 1) / BUILTIN_CHUNK_BYTES % ring->chunks != place) {
        return;
    }
    ends[place] = chunk.end;
    memcpy(ring->text + place * BUILTIN_CHUNK_BYTES, chunk.text, sizeof chunk.text);
    if (chunk.end > ring->end) {
        ring->end = ring->durable = chunk.end;
        ring->durable_copy = block % 2;
    }
}

static bool read_blocks(const struct builtin_platform *platform, uint64_t offset, void *buffer,
                        size_t count, unsigned *errors)
{
    const bool is_read =
        *errors < BUILTIN_JOURNAL_ERRORS_MAX &&
        platform->block_read(platform->context, platform->layout.state.offset + offset, buffer,
                             count * MACHINE_BLOCK_BYTES) == STATUS_OK;
    *errors += !is_read;
    return is_read;
}

static void load_ring(struct builtin_agent *agent, struct builtin_ring *ring)
{
    uint64_t ends[BUILTIN_LOG_CHUNKS] = {0};
    unsigned errors = 0;
    bool has_piece = false;
    for (unsigned block = 0; block < 2 * ring->chunks; block++) {
        const uint64_t offset = offset_of(ring, block);
        uint8_t *record = agent->queue.buffer + (size_t)block % PIECE_BLOCKS * MACHINE_BLOCK_BYTES;
        if (block % PIECE_BLOCKS == 0) {
            has_piece = read_blocks(agent->platform, offset, record, PIECE_BLOCKS, &errors);
        }
        if (has_piece || read_blocks(agent->platform, offset, record, 1, &errors)) {
            load_block(agent, ring, block, record, ends);
        }
    }
    for (size_t place = 0; place < ring->chunks; place++) {
        if (ends[place] != 0 && ends[place] <= oldest_of(ring)) {
            memset(ring->text + place * BUILTIN_CHUNK_BYTES, 0, BUILTIN_CHUNK_BYTES);
        }
    }
    /* Half a line must not swallow the next one. */
    if (ring->end > 0 && ring->text[(ring->end - 1) % capacity_of(ring)] != '\n') {
        append(ring, "\0\n", 2);
    }
    if (errors > 0) {
        builtin_log(agent, LOG_WARNING, "agent: a part of the stored %s cannot be read",
                    ring == &agent->journal.log ? "log" : "events");
    }
}

enum status builtin_journal_load(struct builtin_agent *agent)
{
    const struct builtin_platform *platform = agent->platform;
    struct builtin_journal *journal = &agent->journal;
    *journal = (struct builtin_journal){
        .log = {.offset = BUILTIN_LOG_OFFSET, .chunks = BUILTIN_LOG_CHUNKS},
        .events = {.offset = BUILTIN_EVENTS_OFFSET, .chunks = BUILTIN_EVENTS_CHUNKS},
        .due_ns = UINT64_MAX,
        .block = platform->reserve(platform->context, MACHINE_BLOCK_BYTES, MACHINE_BLOCK_BYTES),
    };
    journal->log.text = platform->reserve(platform->context, capacity_of(&journal->log), 64);
    journal->events.text = platform->reserve(platform->context, capacity_of(&journal->events), 64);
    if (journal->block == NULL || journal->log.text == NULL || journal->events.text == NULL) {
        return STATUS_NO_MEMORY;
    }
    if (agent->has_state) {
        load_ring(agent, &journal->log);
        load_ring(agent, &journal->events);
    }
    return STATUS_OK;
}

/* --- Writing --- */

static void begin_batch(struct builtin_ring *ring)
{
    ring->written = ring->durable;
    ring->written_copy = ring->durable_copy;
    ring->batch_end = ring->end;
}

static void commit_batch(struct builtin_ring *ring)
{
    ring->durable = ring->written;
    ring->durable_copy = ring->written_copy;
}

static void complete(struct block_request *io, enum status status)
{
    struct builtin_agent *agent = io->context;
    struct builtin_journal *journal = &agent->journal;
    journal->is_in_flight = false;
    if (status != STATUS_OK) {
        if (!journal->has_failed) {
            builtin_log(agent, LOG_WARNING, "agent: disk error; new log lines are only in RAM");
        }
        journal->state = JOURNAL_IDLE;
        journal->has_failed = true;
        journal->due_ns = builtin_now_ns(agent) + BUILTIN_JOURNAL_RETRY_MS * 1000000ull;
    } else if (io->operation == BLOCK_FLUSH) {
        commit_batch(&journal->log);
        commit_batch(&journal->events);
        journal->state = JOURNAL_IDLE;
        journal->has_failed = false;
    } else {
        journal->state = JOURNAL_PREPARING;
    }
}

/* Prepare the write of the ring's next chunk. False: the batch has no more of it. */
static bool prepare_chunk(struct builtin_agent *agent, struct builtin_ring *ring)
{
    struct builtin_journal *journal = &agent->journal;
    if (ring->written < oldest_of(ring)) {
        ring->written = oldest_of(ring); /* the disk is a whole ring behind */
    }
    if (ring->written >= ring->batch_end) {
        return false;
    }
    const uint64_t number = ring->written / BUILTIN_CHUNK_BYTES;
    const uint64_t start = number * BUILTIN_CHUNK_BYTES;
    struct builtin_chunk chunk = {.end = smaller(ring->batch_end, start + BUILTIN_CHUNK_BYTES)};
    memcpy(chunk.text, ring->text + start % capacity_of(ring), chunk.end - start);
    ring->written = chunk.end;
    ring->written_copy ^= 1;
    const uint64_t offset = offset_of(ring, 2 * (number % ring->chunks) + ring->written_copy);
    builtin_record_encrypt(agent, offset, &chunk, sizeof chunk, journal->block);
    journal->io = (struct block_request){
        .operation = BLOCK_WRITE,
        .offset = agent->platform->layout.state.offset + offset,
        .buffer = journal->block,
        .bytes = MACHINE_BLOCK_BYTES,
    };
    return true;
}

uint64_t builtin_journal_poll(struct builtin_agent *agent)
{
    struct builtin_journal *journal = &agent->journal;
    if (!agent->has_state || journal->is_in_flight) {
        return UINT64_MAX;
    }
    if (journal->state == JOURNAL_IDLE) {
        if (journal->due_ns == UINT64_MAX || builtin_now_ns(agent) < journal->due_ns) {
            return journal->due_ns;
        }
        journal->due_ns = UINT64_MAX;
        journal->state = JOURNAL_PREPARING;
        begin_batch(&journal->log);
        begin_batch(&journal->events);
    }
    if (journal->state == JOURNAL_PREPARING) {
        if (!prepare_chunk(agent, &journal->events) && !prepare_chunk(agent, &journal->log)) {
            journal->io = (struct block_request){.operation = BLOCK_FLUSH};
        }
        journal->io.done = complete;
        journal->io.context = agent;
        journal->state = JOURNAL_PREPARED;
    }
    const enum status status =
        agent->platform->block_submit(agent->platform->context, &journal->io);
    journal->is_in_flight = status == STATUS_OK;
    if (status != STATUS_OK && status != STATUS_FULL) {
        complete(&journal->io, status);
    }
    return status == STATUS_OK ? UINT64_MAX : builtin_now_ns(agent) + BUILTIN_POLL_MS * 1000000ull;
}

bool builtin_agent_sync(struct builtin_agent *agent)
{
    struct builtin_journal *journal = &agent->journal;
    if (!agent->has_state || journal->has_failed) {
        return !journal->is_in_flight;
    }
    if (journal->due_ns != UINT64_MAX) {
        journal->due_ns = 0;
    }
    return journal->due_ns == UINT64_MAX && journal->state == JOURNAL_IDLE;
}
