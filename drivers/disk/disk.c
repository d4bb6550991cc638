/* The driver-independent block layer: request queues, completion order, waiting.
 *
 * A slot is FREE, WAITS for room in the device's queue, is WITH_DEVICE, or is DONE and awaits its
 * callback. A bounce buffer's slot goes directly from WITH_DEVICE to FREE. */
#include "drivers/disk/disk.h"

#include <string.h>

#include "drivers/disk/disk_device.h"
#include "drivers/limits.h"
#include "drivers/platform.h"
#include "drivers/timer.h"
#include "drivers/watchdog/watchdog.h"
#include "include/check.h"

enum {
    WAIT_SPINS = 200,       /* looks before the processor halts: a cached read takes microseconds */
    WAIT_HALT_NS = 2000000, /* longest halt while waiting */
};

enum slot_state { SLOT_FREE, SLOT_WAITS, SLOT_WITH_DEVICE, SLOT_DONE };

/* Who asks for a copy does not lend its memory, so an answer after its time hits nobody's. */
enum bounce_state { BOUNCE_FREE, BOUNCE_IN_FLIGHT, BOUNCE_DONE };

struct bounce {
    enum bounce_state state;
    enum status status; /* DONE */
    uint64_t done_ns;
    uint64_t offset;
    size_t bytes;
    bool outdated; /* written to since it was asked for */
};

struct slot {
    struct block_request *request; /* NULL: it is for `bounce` */
    struct bounce *bounce;
    struct disk_transfer left; /* its first bytes, as many as the device takes, are under way */
    enum slot_state state;
    enum status outcome;
    bool is_raw;
    unsigned age_s; /* WITH_DEVICE */
};

static const char *const command_names[] = {"read", "write", "flush", "discard"};

static const struct disk_kind *kind; /* NULL: no disk is open */
static struct disk_shape shape;
static struct disk_extent store;
static bool failed = true;
static bool is_store_abandoned;
static unsigned raw_count;           /* submitted raw requests */
static bool owes_flush_error;        /* a raw flush got it in place of the node */
static bool has_refused;             /* a write or a flush of the node */
static struct disk_transfer refused; /* the last such write; 0 bytes: none */

static struct slot slots[BLOCK_REQUESTS_MAX];
static uint16_t free_slots[BLOCK_REQUESTS_MAX];
static unsigned free_count;
static unsigned with_device;
static uint64_t aged_at_ns;

/* Rings; positions count for ever. Slots that wait for the device, and those that are done, in order
 * of completion. */
static uint16_t waiting[BLOCK_REQUESTS_MAX];
static unsigned waiting_put, waiting_taken;
static uint16_t completed[BLOCK_REQUESTS_MAX];
static unsigned completed_put, completed_taken;

/* Submitted reads wait in a ring of their own, so that the log's writes and flushes pass them. */
static struct {
    uint16_t waiting[BLOCK_REQUESTS_MAX];
    unsigned put, taken;
    unsigned count, with_device;
    unsigned passed; /* requests that have passed the first one */
} reads;

/* The first is for disk_read and disk_write, the others for disk_fetch. */
enum { BOUNCES = 1 + DISK_FETCHES_MAX };
static struct bounce bounces[BOUNCES];
static uint8_t bounce_memory[BOUNCES][MACHINE_REQUEST_BYTES_MAX] __attribute__((aligned(4096)));

uint64_t disk_bytes(void)
{
    return store.bytes;
}

bool disk_can_discard(void)
{
    return shape.discard_bytes_max != 0;
}

/* Check a request's range, and make its offset relative to the disk. */
static bool locate_range(bool is_raw, uint64_t *offset, size_t bytes)
{
    CHECK(platform_is_core_0());
    const struct disk_extent within = is_raw ? (struct disk_extent){0, shape.bytes} : store;
    if (bytes == 0 || *offset % MACHINE_BLOCK_BYTES != 0 || *offset > within.bytes ||
        bytes > within.bytes - *offset ||
        (bytes % MACHINE_BLOCK_BYTES != 0 && bytes != within.bytes - *offset)) {
        return false;
    }
    *offset += within.offset;
    return true;
}

static bool locate(bool is_raw, uint64_t *offset, size_t bytes)
{
    return bytes <= MACHINE_REQUEST_BYTES_MAX && locate_range(is_raw, offset, bytes);
}

/* -- the device -- */

static size_t part_bytes(const struct slot *slot)
{
    const size_t most =
        slot->left.command == DISK_DISCARD ? shape.discard_bytes_max : shape.transfer_bytes_max;
    return slot->left.bytes < most ? slot->left.bytes : most;
}

static bool is_read(const struct block_request *request)
{
    return request != NULL && request->operation == BLOCK_READ;
}

static void give_to_device(unsigned number)
{
    struct slot *slot = &slots[number];
    struct disk_transfer part = slot->left;
    part.bytes = part_bytes(slot);
    slot->state = SLOT_WITH_DEVICE;
    slot->age_s = 0;
    with_device++;
    reads.with_device += is_read(slot->request);
    kind->put(number, &part);
}

/* Reads get at most half of the device's queue. */
static void give_waiting(void)
{
    while (with_device < shape.transfers_max) {
        const bool may_read =
            reads.taken != reads.put && 2 * reads.with_device < shape.transfers_max;
        if (waiting_taken != waiting_put && !(may_read && reads.passed >= DISK_READ_PASSED_MAX)) {
            reads.passed += may_read;
            give_to_device(waiting[waiting_taken++ % BLOCK_REQUESTS_MAX]);
        } else if (may_read) {
            reads.passed = 0;
            give_to_device(reads.waiting[reads.taken++ % BLOCK_REQUESTS_MAX]);
        } else {
            return;
        }
    }
}

static void begin(struct disk_transfer transfer, struct block_request *request,
                  struct bounce *bounce, bool is_raw)
{
    CHECK(free_count > 0);
    uint16_t number = free_slots[--free_count];
    slots[number] =
        (struct slot){.state = SLOT_WAITS, .left = transfer, .request = request, .bounce = bounce};
    slots[number].is_raw = is_raw;
    if (is_read(request)) {
        reads.count += !is_raw;
        reads.waiting[reads.put++ % BLOCK_REQUESTS_MAX] = number;
    } else if (request != NULL) {
        waiting[waiting_put++ % BLOCK_REQUESTS_MAX] = number;
    } else {
        waiting[--waiting_taken % BLOCK_REQUESTS_MAX] = number; /* the whole node waits for it */
    }
    give_waiting();
}

static void complete(unsigned number, enum status outcome)
{
    struct slot *slot = &slots[number];
    if (slot->request != NULL) {
        slot->state = SLOT_DONE;
        slot->outcome = outcome;
        completed[completed_put++ % BLOCK_REQUESTS_MAX] = (uint16_t)number;
    } else {
        struct bounce *bounce = slot->bounce;
        slot->state = SLOT_FREE;
        free_slots[free_count++] = (uint16_t)number;
        bounce->state = bounce->outdated ? BOUNCE_FREE : BOUNCE_DONE;
        bounce->status = outcome;
        bounce->done_ns = timer_now_ns();
    }
}

/* A device that broke the rules is not asked again: everything under way ends with an error. It is
 * stopped first, as the buffers go back to their owners: what they write there next must not reach
 * the disk. */
static void fail_all(void)
{
    platform_log(LOG_ERROR, "disk: %s: it broke the rules, or is gone, and is given up",
                 kind->name);
    kind->stop();
    failed = true;
    for (unsigned i = 0; i < BLOCK_REQUESTS_MAX; i++) {
        if (slots[i].state == SLOT_WAITS || slots[i].state == SLOT_WITH_DEVICE) {
            complete(i, STATUS_IO_ERROR);
        }
    }
}

static void take_back(unsigned number, enum status outcome)
{
    struct slot *slot = &slots[number];
    size_t done = part_bytes(slot);
    with_device--;
    reads.with_device -= is_read(slot->request);
    if (slot->left.command == DISK_FLUSH && slot->is_raw) {
        owes_flush_error |= outcome != STATUS_OK && store.bytes > 0;
    } else if (slot->left.command == DISK_FLUSH && owes_flush_error) {
        owes_flush_error = false;
        outcome = STATUS_IO_ERROR;
    }
    if (outcome != STATUS_OK && slot->left.command != DISK_DISCARD) {
        platform_log(LOG_ERROR, "disk: a %s at byte %llu failed", command_names[slot->left.command],
                     (unsigned long long)slot->left.offset);
        has_refused |= !slot->is_raw && slot->left.command != DISK_READ;
        refused = !slot->is_raw && slot->left.command == DISK_WRITE ? slot->left : refused;
    } else if (outcome == STATUS_OK && done < slot->left.bytes) {
        slot->left.offset += done;
        slot->left.address += done;
        slot->left.bytes -= done;
        give_to_device(number);
        return;
    }
    complete(number, outcome);
}

/* Take back what the device has finished, note it, and give it what has waited. */
static void collect(void)
{
    CHECK(platform_is_core_0());
    unsigned number;
    enum status outcome, status;
    while (!failed && (status = kind->take(&number, &outcome)) != STATUS_EMPTY) {
        if (status != STATUS_OK || number >= BLOCK_REQUESTS_MAX ||
            slots[number].state != SLOT_WITH_DEVICE) {
            fail_all();
            return;
        }
        take_back(number, outcome);
        give_waiting();
    }
}

/* -- requests -- */

/* What was read of these blocks, or is on its way, is no longer what stands there. */
static void outdate(uint64_t offset, size_t bytes)
{
    for (struct bounce *bounce = bounces + 1; bounce < bounces + BOUNCES; bounce++) {
        if (offset < bounce->offset + bounce->bytes && bounce->offset < offset + bytes) {
            bounce->outdated = true;
            bounce->state = bounce->state == BOUNCE_DONE ? BOUNCE_FREE : bounce->state;
        }
    }
}

static enum status submit_request(struct block_request *request, bool is_raw)
{
    uint64_t offset = request->offset;
    if (failed) {
        return STATUS_IO_ERROR;
    }
    if (request->operation == BLOCK_DISCARD) {
        if (!disk_can_discard() || !locate_range(is_raw, &offset, request->bytes)) {
            return STATUS_INVALID;
        }
    } else if (request->operation != BLOCK_FLUSH && !locate(is_raw, &offset, request->bytes)) {
        return STATUS_INVALID;
    }
    /* A slot stays for each bounce buffer. */
    if (free_count <= BOUNCES || (is_raw ? raw_count == DISK_RAW_REQUESTS_MAX
                                         : is_read(request) && reads.count == DISK_READS_MAX)) {
        return STATUS_FULL;
    }
    struct disk_transfer transfer = {.command = DISK_FLUSH};
    if (request->operation == BLOCK_WRITE) {
        transfer = (struct disk_transfer){DISK_WRITE, offset, platform_physical(request->buffer),
                                          request->bytes};
        outdate(offset, request->bytes);
    } else if (request->operation == BLOCK_DISCARD) {
        transfer = (struct disk_transfer){DISK_DISCARD, offset, 0, request->bytes};
    } else if (is_read(request)) {
        transfer = (struct disk_transfer){DISK_READ, offset, platform_physical(request->buffer),
                                          request->bytes};
    }
    raw_count += is_raw;
    begin(transfer, request, NULL, is_raw);
    return STATUS_OK;
}

enum status disk_submit(struct block_request *request)
{
    return submit_request(request, false);
}

enum status disk_raw_submit(struct block_request *request)
{
    return submit_request(request, true);
}

static void wait_for(const struct bounce *bounce, uint64_t longest_ns)
{
    uint64_t deadline_ns = timer_now_ns() + longest_ns;
    for (unsigned spins = 0; bounce->state == BOUNCE_IN_FLIGHT; spins++) {
        collect();
        if (bounce->state != BOUNCE_IN_FLIGHT || spins < WAIT_SPINS) {
            continue;
        }
        uint64_t now_ns = timer_now_ns();
        if (now_ns >= deadline_ns) {
            return;
        }
        uint64_t halt_ns = now_ns + WAIT_HALT_NS;
        timer_arm(halt_ns < deadline_ns ? halt_ns : deadline_ns);
        platform_idle();
    }
}

static uint8_t *memory_of(const struct bounce *bounce)
{
    return bounce_memory[bounce - bounces];
}

/* Ask for it, and wait `longest_ns` at most. */
static void ask(struct bounce *bounce, enum disk_command command, uint64_t offset, size_t bytes,
                bool is_raw, uint64_t longest_ns)
{
    *bounce = (struct bounce){.state = BOUNCE_IN_FLIGHT, .offset = offset, .bytes = bytes};
    begin((struct disk_transfer){command, offset, platform_physical(memory_of(bounce)), bytes},
          NULL, bounce, is_raw);
    wait_for(bounce, longest_ns);
}

/* Is the first bounce buffer ours? A request that missed its deadline still owns it. */
static bool sync_possible(void)
{
    collect();
    return !failed && bounces[0].state != BOUNCE_IN_FLIGHT && free_count > 0;
}

/* One request through the first bounce buffer (0 bytes: a flush), waited for. */
static enum status sync_request(enum disk_command command, uint64_t offset, size_t bytes,
                                bool is_raw)
{
    watchdog_feed();
    ask(&bounces[0], command, offset, bytes, is_raw, BLOCK_SYNC_DEADLINE_MS * 1000000ull);
    if (bounces[0].state == BOUNCE_IN_FLIGHT) {
        platform_log(LOG_ERROR, "disk: no answer to a %s at byte %llu within %d ms",
                     command_names[command], (unsigned long long)offset, BLOCK_SYNC_DEADLINE_MS);
        return STATUS_IO_ERROR;
    }
    return bounces[0].status;
}

static enum status sync_read(uint64_t offset, void *buffer, size_t bytes, bool is_raw)
{
    if (kind != NULL && !locate(is_raw, &offset, bytes)) {
        return STATUS_INVALID;
    }
    if (!sync_possible()) {
        return STATUS_IO_ERROR;
    }
    enum status status = sync_request(DISK_READ, offset, bytes, is_raw);
    if (status == STATUS_OK) {
        memcpy(buffer, bounce_memory[0], bytes);
    }
    return status;
}

static enum status sync_write(uint64_t offset, const void *buffer, size_t bytes, bool is_raw)
{
    if (kind != NULL && !locate(is_raw, &offset, bytes)) {
        return STATUS_INVALID;
    }
    if (!sync_possible()) {
        return STATUS_IO_ERROR;
    }
    outdate(offset, bytes);
    memcpy(bounce_memory[0], buffer, bytes);
    enum status status = sync_request(DISK_WRITE, offset, bytes, is_raw);
    return status == STATUS_OK ? sync_request(DISK_FLUSH, 0, 0, is_raw) : status;
}

enum status disk_read(uint64_t offset, void *buffer, size_t bytes)
{
    return sync_read(offset, buffer, bytes, false);
}

enum status disk_write(uint64_t offset, const void *buffer, size_t bytes)
{
    return sync_write(offset, buffer, bytes, false);
}

enum status disk_raw_read(uint64_t offset, void *buffer, size_t bytes)
{
    return sync_read(offset, buffer, bytes, true);
}

enum status disk_raw_write(uint64_t offset, const void *buffer, size_t bytes)
{
    return sync_write(offset, buffer, bytes, true);
}

enum status disk_retry(void)
{
    if (!has_refused) {
        return STATUS_EMPTY;
    }
    if (!sync_possible() || with_device > 0) {
        return failed ? STATUS_IO_ERROR : STATUS_BUSY;
    }
    if (refused.bytes > 0 &&
        (sync_request(DISK_READ, refused.offset, refused.bytes, false) != STATUS_OK ||
         sync_request(DISK_WRITE, refused.offset, refused.bytes, false) != STATUS_OK)) {
        return STATUS_IO_ERROR;
    }
    return sync_request(DISK_FLUSH, 0, 0, false);
}

/* What was asked for before, whether it is there or not; NULL: it was not, or was written to
 * since. */
static struct bounce *asked_before(uint64_t offset, size_t bytes)
{
    for (struct bounce *bounce = bounces + 1; bounce < bounces + BOUNCES; bounce++) {
        if (bounce->state != BOUNCE_FREE && !bounce->outdated && bounce->offset == offset &&
            bounce->bytes == bytes) {
            return bounce;
        }
    }
    return NULL;
}

/* A buffer for another one; NULL: others wait for all of them. */
static struct bounce *free_bounce(void)
{
    for (struct bounce *bounce = bounces + 1; bounce < bounces + BOUNCES; bounce++) {
        bool left = bounce->state == BOUNCE_DONE &&
                    timer_now_ns() - bounce->done_ns >= DISK_FETCHED_MS * 1000000ull;
        if (bounce->state == BOUNCE_FREE || left) {
            return bounce;
        }
    }
    return NULL;
}

enum status disk_fetch(uint64_t offset, void *buffer, size_t bytes)
{
    if (!locate(false, &offset, bytes)) {
        return STATUS_INVALID;
    }
    collect();
    struct bounce *bounce = asked_before(offset, bytes);
    if (bounce == NULL) {
        if (failed) {
            return STATUS_IO_ERROR;
        }
        bounce = free_count > 0 ? free_bounce() : NULL;
        if (bounce == NULL) {
            return STATUS_BUSY;
        }
        ask(bounce, DISK_READ, offset, bytes, false, DISK_FETCH_WAIT_US * 1000ull);
    }
    if (bounce->state == BOUNCE_IN_FLIGHT) {
        return STATUS_BUSY;
    }
    bounce->state = BOUNCE_FREE;
    if (bounce->status == STATUS_OK) {
        memcpy(buffer, memory_of(bounce), bytes);
    }
    return bounce->status;
}

/* Only seconds in which the loop ran count: a paused virtual machine's disk was paused too. */
static void check_timeouts(void)
{
    const uint64_t now_ns = timer_now_ns();
    if (now_ns / 1000000000 == aged_at_ns / 1000000000) {
        return;
    }
    aged_at_ns = now_ns;
    for (struct slot *slot = slots; slot < slots + BLOCK_REQUESTS_MAX; slot++) {
        if (slot->state == SLOT_WITH_DEVICE && ++slot->age_s > DISK_COMMAND_TIMEOUT_S) {
            platform_log(LOG_ERROR, "disk: no answer to a %s at byte %llu within %d s",
                         command_names[slot->left.command], (unsigned long long)slot->left.offset,
                         DISK_COMMAND_TIMEOUT_S);
            platform_restart("a disk command timed out, so the disk is reset and read again; if "
                             "this comes back, replace the disk");
        }
    }
}

bool disk_poll(void)
{
    collect();
    if (with_device > 0 && kind->has_timeout) {
        check_timeouts();
    }
    /* `done` may submit again, and read, which completes others: those are for the next poll. */
    unsigned end = completed_put;
    while (completed_taken != end) {
        struct slot *slot = &slots[completed[completed_taken++ % BLOCK_REQUESTS_MAX]];
        struct block_request *request = slot->request;
        enum status outcome = slot->outcome;
        slot->state = SLOT_FREE;
        free_slots[free_count++] = (uint16_t)(slot - slots);
        reads.count -= is_read(request) && !slot->is_raw;
        raw_count -= slot->is_raw;
        if (slot->is_raw || !is_store_abandoned) {
            request->done(request, outcome);
        }
    }
    return completed_taken != completed_put;
}

bool disk_abandon_store(void)
{
    is_store_abandoned = true;
    for (const struct slot *slot = slots; slot < slots + BLOCK_REQUESTS_MAX; slot++) {
        if (!slot->is_raw && (slot->state == SLOT_WAITS || slot->state == SLOT_WITH_DEVICE)) {
            return failed;
        }
    }
    return true;
}

void disk_shut_down(void)
{
    if (kind == NULL || kind->shut_down == NULL) {
        return;
    }
    const uint64_t deadline_ns = timer_now_ns() + BLOCK_SYNC_DEADLINE_MS * 1000000ull;
    while (!failed && with_device > 0 && timer_now_ns() < deadline_ns) {
        collect();
    }
    if (!failed && kind->shut_down()) {
        platform_log(LOG_INFO, "disk: it is shut down");
    } else {
        platform_log(LOG_WARNING, "disk: it does not confirm its shutdown");
    }
}

/* -- which disk -- */

enum status disk_device_open(const struct disk_kind *of, unsigned n, uint64_t *bytes)
{
    enum status status = of->start(n, &shape);
    if (status != STATUS_OK) {
        return status;
    }
    kind = of;
    failed = has_refused = owes_flush_error = is_store_abandoned = false;
    refused.bytes = 0;
    memset(bounces, 0, sizeof bounces);
    *bytes = shape.bytes;
    CHECK(shape.transfers_max >= 1);
    CHECK(shape.transfer_bytes_max >= MACHINE_BLOCK_BYTES);
    memset(slots, 0, sizeof slots);
    memset(&reads, 0, sizeof reads);
    free_count = with_device = raw_count = 0;
    waiting_put = waiting_taken = completed_put = completed_taken = 0;
    for (unsigned i = 0; i < BLOCK_REQUESTS_MAX; i++) {
        free_slots[free_count++] = (uint16_t)(BLOCK_REQUESTS_MAX - 1 - i);
    }
    return STATUS_OK;
}

void disk_device_close(void)
{
    if (kind != NULL) {
        kind->stop();
    }
    kind = NULL;
    failed = true;
    with_device = 0;
    store = (struct disk_extent){0};
}

void disk_device_set_store(struct disk_extent extent)
{
    CHECK(extent.offset + extent.bytes <= shape.bytes);
    store = extent;
}
