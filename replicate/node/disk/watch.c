#include "replicate/node/disk/watch.h"

#include "include/disk/format.h"
#include "replicate/sorted.h"

#define MS_NS 1000000ull

/* The polling interval during a probe, to distinguish a stalled node from a slow disk. */
enum { LOOK_MS = 100 };

static uint64_t now_ns(const struct disk_watch *watch)
{
    return watch->machine->now_ns(watch->machine->context);
}

enum status disk_watch_create(struct disk_watch *watch, const struct machine *machine)
{
    *watch = (struct disk_watch){.machine = machine, .read_due_ns = UINT64_MAX};
    awake_begin(&watch->awake, machine->now_ns(machine->context), LOOK_MS * MS_NS);
    watch->block = machine->reserve(machine->context, 2ull * DISK_BLOCK_BYTES, DISK_BLOCK_BYTES);
    watch->next_ns = machine->now_ns(machine->context) + DISK_WATCH_MS * MS_NS;
    return watch->block != NULL ? STATUS_OK : STATUS_NO_MEMORY;
}

static uint64_t shortest_ns(const struct disk_watch *watch)
{
    uint64_t shortest = UINT64_MAX;
    for (uint32_t i = 0; i < DISK_WATCH_SAMPLES; i++) {
        shortest = watch->samples[i] < shortest ? watch->samples[i] : shortest;
    }
    return shortest;
}

uint64_t disk_watch_late_ns(const struct disk_watch *watch)
{
    const uint64_t late_ns = DISK_LATE_FACTOR * shortest_ns(watch);
    return late_ns > DISK_SLOW_MS_MIN * MS_NS ? late_ns : DISK_SLOW_MS_MIN * MS_NS;
}

void disk_watch_doubt(struct disk_watch *watch)
{
    watch->has_doubt = true;
}

/* What the request under way has taken, as far as this node was there to see the disk answer. */
static void look(struct disk_watch *watch)
{
    watch->waited_ns = awake_look(&watch->awake, now_ns(watch)) - watch->begun_ns;
}

static void ended(struct disk_watch *watch, bool refused)
{
    watch->under_way = false;
    watch->answered = true;
    watch->refused = refused;
    watch->next_ns = now_ns(watch) + DISK_WATCH_MS * MS_NS;
    if (!refused) {
        watch->samples[watch->at] = watch->waited_ns;
        watch->at = (watch->at + 1) % DISK_WATCH_SAMPLES;
        watch->count += watch->count < DISK_WATCH_SAMPLES;
    }
    watch->has_doubt |= refused || watch->count < DISK_WATCH_SAMPLES ||
                        watch->waited_ns >= disk_watch_late_ns(watch);
    watch->waited_ns = 0;
    watch->has_doubt |= disk_watch_median_ns(watch) >= disk_watch_late_ns(watch);
}

static void request_done(struct block_request *request, enum status status)
{
    struct disk_watch *watch = request->context;
    look(watch);
    if (status == STATUS_OK && request->operation == BLOCK_WRITE) {
        *request = (struct block_request){
            .operation = BLOCK_FLUSH, .done = request_done, .context = watch};
        status = watch->machine->block_submit(watch->machine->context, request);
        if (status == STATUS_OK) {
            return;
        }
    }
    ended(watch, status != STATUS_OK && status != STATUS_FULL);
}

static void begin(struct disk_watch *watch)
{
    watch->request = (struct block_request){
        .operation = BLOCK_WRITE,
        .offset = (uint64_t)DISK_WATCH_BLOCK * DISK_BLOCK_BYTES,
        .buffer = watch->block,
        .bytes = DISK_BLOCK_BYTES,
        .done = request_done,
        .context = watch,
    };
    watch->begun_ns = awake_look(&watch->awake, now_ns(watch));
    watch->waited_ns = 0;
    watch->has_doubt = false;
    watch->calm_until_ns = now_ns(watch) + DISK_CALM_MS * MS_NS;
    watch->read_due_ns = UINT64_MAX;
    enum status status = watch->machine->block_submit(watch->machine->context, &watch->request);
    if (status == STATUS_OK) {
        watch->under_way = true;
    } else {
        /* A full queue is not the disk's answer: what fills it is watched by who submitted it. */
        ended(watch, status != STATUS_FULL);
    }
}

/* A late read has brought its probe already, unless only the node has stalled. */
static void read_done(struct block_request *request, enum status status)
{
    struct disk_watch *watch = request->context;
    watch->is_reading = false;
    if (status == STATUS_OK) {
        watch->read_due_ns = UINT64_MAX;
    }
}

/* Returns whether a read could take the place of a probe. */
static bool begin_read(struct disk_watch *watch)
{
    if (watch->has_doubt || watch->is_reading || watch->read_due_ns != UINT64_MAX ||
        now_ns(watch) >= watch->calm_until_ns) {
        return false;
    }
    watch->read = (struct block_request){
        .operation = BLOCK_READ,
        .offset = (uint64_t)DISK_WATCH_BLOCK * DISK_BLOCK_BYTES,
        .buffer = watch->block + DISK_BLOCK_BYTES,
        .bytes = DISK_BLOCK_BYTES,
        .done = read_done,
        .context = watch,
    };
    watch->read_due_ns = now_ns(watch) + DISK_READ_MS * MS_NS;
    watch->next_ns = now_ns(watch) + DISK_WATCH_MS * MS_NS;
    watch->is_reading =
        watch->machine->block_submit(watch->machine->context, &watch->read) == STATUS_OK;
    return watch->is_reading;
}

bool disk_watch_tick(struct disk_watch *watch)
{
    bool answered = watch->answered;
    watch->answered = false;
    if (now_ns(watch) < disk_watch_deadline_ns(watch)) {
        return answered;
    }
    if (watch->under_way) {
        look(watch);
    } else if (!begin_read(watch)) {
        begin(watch);
    }
    return true;
}

uint64_t disk_watch_deadline_ns(const struct disk_watch *watch)
{
    if (watch->under_way) {
        return awake_look_due_ns(&watch->awake);
    }
    return watch->read_due_ns < watch->next_ns ? watch->read_due_ns : watch->next_ns;
}

uint64_t disk_watch_median_ns(const struct disk_watch *watch)
{
    uint64_t sorted[DISK_WATCH_SAMPLES + 1];
    uint32_t count = 0;
    for (uint32_t i = 0; i <= watch->count; i++) {
        uint64_t sample = i < watch->count ? watch->samples[i] : watch->waited_ns;
        sorted_insert(sorted, count++, sample);
    }
    /* The one that waits may still be the shortest: then it says nothing yet. */
    return watch->count == 0 ? watch->waited_ns : sorted[count / 2];
}

enum disk_health disk_watch_health(const struct disk_watch *watch, uint64_t others_ns)
{
    if (watch->refused) {
        return DISK_HEALTH_REFUSING;
    }
    if (watch->waited_ns >= DISK_SILENT_MS * MS_NS) {
        return DISK_HEALTH_SILENT;
    }
    const uint64_t own_ns = shortest_ns(watch);
    const bool slow = others_ns != 0 && own_ns >= DISK_SLOW_MS_MIN * MS_NS &&
                      own_ns >= DISK_SLOW_FACTOR * others_ns;
    return slow ? DISK_HEALTH_SLOW : DISK_HEALTH_OK;
}

bool disk_watch_lags(const struct disk_watch *watch, uint64_t fastest_ns, bool has_lagged)
{
    const uint64_t own_ns = shortest_ns(watch) * (has_lagged ? 2 : 1);
    return fastest_ns != 0 && own_ns >= DISK_LAG_MS_MIN * MS_NS &&
           own_ns / DISK_LAG_FACTOR >= fastest_ns;
}
