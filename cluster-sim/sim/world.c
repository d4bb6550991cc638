/* The program in the world: a machine of small steps; each writes to at most one page, so that a write fault repeats just that step and a freeze may
 * come between any two. It serves numbered requests. Request n of a client chooses by its number what it changes: a few places, many, whole pages,
 * or nothing that differs; each place is checked first to hold what its last writer put there. It then writes a key of a small store, remembers what
 * it did, and is answered with its place in the order of all requests and the one that wrote the key before. */
#include <string.h>

#include "cluster-sim/sim/sim.h"
#include "include/abi/abi.h"
#include "include/abi/defects.h"
#include "include/check.h"
#include "include/disk/hash64.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/image/image_private.h"

enum { WORK_PAGES = 100, HEAVY_WORK_PAGES = 500, WHOLE_PAGES_MIN = 40, WHOLE_PAGES_MAX = 200, HEAVY_WHOLE_PAGES_MAX = 1400, STEPS_PER_RUN = 200, FRAME_BYTES = sizeof(struct sim_frame) };

/* What a request writes: places of 16 bytes, the same places with what stands there already, or whole pages. */
enum work_kind { WORK_PLACES, WORK_SILENT, WORK_WHOLE };

/* -- an ELF that only lays out memory -- */

#define ELF_WITH(headers) \
    [0] = 0x7f, 'E', 'L', 'F', 2, 1, 1, [16] = 2, [18] = 62, [20] = 1, \
    [25] = 0x00, [26] = 0x20, [27] = 0x10,       /* entry 0x10200000 */ \
    [32] = 64, [54] = 56, [56] = (headers),      /* program headers at 64 */ \
    [64] = 1, [68] = 5, [73] = 0x10,             /* loadable, read and execute, file offset 4096 */ \
    [82] = 0x20, [83] = 0x10,                    /* address 0x10200000 */ \
    [97] = 0x10, [105] = 0x10, [113] = 0x10,     /* 4096 bytes in file and memory, aligned to 4096 */ \
    [4096] = 0xf4

static const uint8_t elf_of_version_1[2 * 4096] = {ELF_WITH(1)};
static const uint8_t elf_of_version_2[2 * 4096] = {
    ELF_WITH(2),
    [120] = 4, [129] = 1, [152] = 24,            /* a note of 24 bytes at 256 */
    [256] = 8, [260] = 4, [264] = ABI_NOTE_VERSION,
    [268] = 'E', 'i', 'd', 'o', 'l', 'o', 'n', 0, ABI_VERSION_PROGRAMS,
};

void sim_oldest_abi_prepare(struct sim *sim)
{
    sim->has_oldest_abi = true;
}

const uint8_t *sim_world_elf(const struct sim *sim)
{
    return sim->has_oldest_abi ? elf_of_version_1 : elf_of_version_2;
}

size_t sim_world_elf_bytes(void)
{
    return sizeof elf_of_version_1;
}

/* The program's registers: what the kernel would keep of ring 3. */
struct program {
    uint64_t entry, stack;
    uint64_t step;           /* 0: at birth */
    uint64_t request, client;
    uint64_t write;          /* of this request, 0.. */
    uint64_t writes, kind;
    uint64_t done;           /* requests done: what the memory says, too */
    uint64_t produced;       /* what the frame of step 5 will be */
    struct sim_worker worker;
    struct sim_sweep sweep;
    uint8_t unused[256];     /* the kernel reads some of struct user_registers */
    struct sim_scheduler scheduler;
    uint64_t undoing;        /* the sound sequence plus one, while ABI_CALL_UNDO waits for a core */
};

static_assert(sizeof(struct program) <= WORLD_REGISTERS_BYTES, "it fits the registers");

struct work_page {
    uint64_t writer;         /* client << 48 | request */
    uint64_t mark;           /* hash of page number and writer */
};

enum { STEP_WAIT = 0, STEP_TAKE, STEP_CHECK, STEP_WRITE, STEP_DONE, STEP_ANSWER, STEP_PRODUCE, STEP_CONSUME };

void machine_registers_init(uint8_t registers[1024], uint64_t entry, uint64_t stack)
{
    struct program program = {.entry = entry, .stack = stack};
    memset(registers, 0, 1024);
    memcpy(registers, &program, sizeof program);
}

/* -- memory of the world as ring 3 sees it -- */

static uint8_t *frame_at(struct sim_node *node, uint64_t address, bool write)
{
    return sim_frame_use(node, (uint32_t)((address - ABI_WORLD_BASE) / 4096), write);
}

bool sim_world_get(struct sim_node *node, uint64_t address, void *data, size_t bytes)
{
    uint32_t page = (uint32_t)((address - ABI_WORLD_BASE) / 4096);
    if (node->frames[page] == NULL || node->rights[page] == PAGE_NONE) {
        node_world_page_fault(node->node, address, false, false);
        if (node->frames[page] == NULL || !node_world_runnable(node->node)) {
            return false;
        }
    }
    memcpy(data, frame_at(node, address, false) + address % 4096, bytes);
    return true;
}

/* As image_page_hash tells it once this content is captured. */
static uint64_t hash_of_frame(uint32_t page, const uint8_t *frame)
{
    static const uint8_t zero[REPLICATE_PAGE_BYTES];
    return memcmp(frame, zero, sizeof zero) == 0 ? 0 : image_hash_content(page, frame);
}

bool sim_world_put(struct sim_node *node, uint64_t address, const void *data, size_t bytes)
{
    uint32_t page = (uint32_t)((address - ABI_WORLD_BASE) / 4096);
    if (node->rights[page] != PAGE_WRITE) {
        const struct image *image = world_image(node->node->world);
        const struct page *entry = image_entry(image, page);
        bool frozen = entry != NULL && entry->state == PAGE_FROZEN;
        uint64_t hash = frozen ? hash_of_frame(page, node->frames[page]) : 0;
        node_world_page_fault(node->node, address, true, false);
        if (frozen && node->rights[page] == PAGE_WRITE && image_page_hash(image, page) != hash) {
            sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR, "NO-TEAR node %u: page %u is written before it was captured for the epoch that is closed",
                     node->number, page);
        }
        if (node->rights[page] != PAGE_WRITE || !node_world_runnable(node->node)) {
            return false;
        }
    }
    memcpy(frame_at(node, address, true) + address % 4096, data, bytes);
    return true;
}

/* -- the program -- */

static uint64_t heap_of(struct sim_node *node)
{
    struct abi_info info;
    bool read = sim_world_get(node, ABI_INFO_ADDRESS, &info, sizeof info);
    return read ? info.heap_base : 0;
}

uint64_t sim_frame_sum(const struct sim_frame *frame)
{
    return hash64(SIM_CLIENTS, &frame->client, offsetof(struct sim_frame, sum) - offsetof(struct sim_frame, client));
}

uint64_t sim_request_key(uint64_t client, uint64_t request)
{
    return hash64(client + 77, &request, sizeof request) % SIM_KEYS;
}

bool sim_world_state(struct sim_node *node, struct sim_state *out)
{
    struct abi_info info;
    *out = (struct sim_state){0};
    return sim_page_peek(node, 0, &info, sizeof info) &&
           (info.heap_base == 0 ||
            sim_page_peek(node, (uint32_t)((info.heap_base - ABI_WORLD_BASE) / 4096), out, sizeof *out));
}

const struct sim_worker *sim_world_worker(const uint8_t *registers)
{
    return &((const struct program *)(const void *)registers)->worker;
}

const struct sim_scheduler *sim_world_scheduler(const uint8_t *registers)
{
    return &((const struct program *)(const void *)registers)->scheduler;
}

/* Mostly little, now and then much, rarely so much that an epoch has many parts. */
static void plan_work(struct program *program, bool heavy)
{
    uint64_t pick = hash64(program->client, &program->request, 8), amount = pick >> 16;
    program->write = 0;
    program->kind = WORK_PLACES;
    switch (pick % 64) {
    case 0:
        program->kind = WORK_WHOLE;
        program->writes = amount % (heavy || amount % 8 == 0 ? 200 : 20);
        break;
    case 1:
        program->kind = WORK_WHOLE;
        program->writes = amount % (heavy ? 40 : 4);
        break;
    case 2: case 3: case 4:
        program->kind = WORK_SILENT;
        program->writes = amount % (heavy ? 30 : 10);
        break;
    case 5: case 6: case 7: case 8:
        program->writes = amount % (heavy ? 60 : 20);
        break;
    default:
        program->writes = amount % 4;
        break;
    }
}

static uint64_t work_address(uint64_t heap, const struct program *program, bool heavy)
{
    uint64_t pick = hash64(program->client * 1000003 + program->request, &program->write, sizeof program->write);
    uint64_t work_pages = heavy ? HEAVY_WORK_PAGES : WORK_PAGES;
    if (program->kind == WORK_WHOLE) { /* a heap that grows */
        uint64_t pages = WHOLE_PAGES_MIN + program->request, most = heavy ? HEAVY_WHOLE_PAGES_MAX : WHOLE_PAGES_MAX;
        return heap + 4096 * (1 + work_pages + pick % (pages < most ? pages : most));
    }
    return heap + 4096 + pick % work_pages * 4096 + 16 * (pick >> 32 & 255);
}

static uint64_t whole_word(uint64_t writer, uint64_t address, uint64_t at)
{
    uint64_t word = (writer + at) * 0x9e3779b97f4a7c15ull + address;
    return (word ^ word >> 29) * 0xbf58476d1ce4e5b9ull;
}

static void whole_fill(uint64_t words[512], uint64_t writer, uint64_t address)
{
    words[0] = writer;
    for (uint64_t i = 1; i < 512; i++) {
        words[i] = whole_word(writer, address, i);
    }
}

/* One step. False: it could not be done (a fault that waits, or the world waits). */
static bool step_wait(struct sim_node *node, struct program *program)
{
    uint64_t result;
    struct abi_info info;
    if (!sim_world_get(node, ABI_INFO_ADDRESS, &info, sizeof info)) {
        return false;
    }
    struct abi_ring_state ring;
    struct abi_receive_info receive;
    if (!sim_world_get(node, ABI_RING_STATE_ADDRESS, &ring, sizeof ring) || !sim_world_get(node, ABI_RECEIVE_INFO_ADDRESS, &receive, sizeof receive)) {
        return false;
    }
    if (receive.produced != ring.receive_consumed) {
        program->step = STEP_TAKE;
        return true;
    }
    if (sim_scheduler_plan(node, &program->scheduler, info.resumed, program->done) ||
        sim_worker_step(node, &program->worker, info.resumed)) {
        return true;
    }
    const uint64_t arguments[4] = {UINT64_MAX, info.resumed, 0, 0};
    return node_world_call(node->node, ABI_CALL_WAIT, arguments, &result);
}

static bool step_take(struct sim_node *node, struct program *program, uint64_t heap)
{
    struct abi_ring_state ring;
    struct sim_frame request;
    struct sim_state state;
    if (!sim_world_get(node, ABI_RING_STATE_ADDRESS, &ring, sizeof ring) || !sim_world_get(node, heap, &state, sizeof state)) {
        return false;
    }
    uint64_t slot = ABI_RECEIVE_ADDRESS + (uint64_t)(ring.receive_consumed % ABI_FRAME_SLOTS) * ABI_FRAME_SLOT_BYTES;
    if (!sim_world_get(node, slot + 4, &request, sizeof request)) {
        return false;
    }
    if (request.client >= SIM_CLIENTS || request.sum != sim_frame_sum(&request)) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR, "NO-TEAR node %u: the world reads a received frame that nobody sent", node->number);
        return false;
    }
    if (state.sequence != program->done) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR, "NO-TEAR node %u: registers know of %llu requests, memory of %llu", node->number,
                 (unsigned long long)program->done, (unsigned long long)state.sequence);
        return false;
    }
    program->client = request.client;
    program->request = request.request;
    plan_work(program, node->sim->heavy);
    program->step = request.request == state.last[request.client] + 1 ? STEP_CHECK : STEP_ANSWER;
    return true;
}

static bool torn(struct sim_node *node, uint64_t address)
{
    sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR, "NO-TEAR node %u: memory at 0x%llx is not what its last writer wrote", node->number,
             (unsigned long long)address);
    return false;
}

/* The work is done as the world does it itself, or as a program beside it does. */
static bool work_read(struct sim_node *node, uint64_t address, void *data, size_t bytes)
{
    if (!node->sim->programs) {
        return sim_world_get(node, address, data, bytes);
    }
    const uint8_t *page = sim_space_touch(node, address, false);
    if (page != NULL) {
        memcpy(data, page + address % 4096, bytes);
    }
    return page != NULL;
}

static bool work_put(struct sim_node *node, uint64_t address, const void *data, size_t bytes)
{
    if (!node->sim->programs) {
        return sim_world_put(node, address, data, bytes);
    }
    uint8_t *page = sim_space_touch(node, address, true);
    if (page != NULL) {
        memcpy(page + address % 4096, data, bytes);
    }
    return page != NULL;
}

static bool check_place(struct sim_node *node, uint64_t address)
{
    struct work_page work;
    if (!work_read(node, address, &work, sizeof work)) {
        return false;
    }
    return work.mark == (work.writer == 0 ? 0 : hash64(address, &work.writer, 8)) || torn(node, address);
}

static bool check_whole(struct sim_node *node, uint64_t address)
{
    uint64_t words[512], expected[512] = {0};
    if (!work_read(node, address, words, sizeof words)) {
        return false;
    }
    if (words[0] != 0) {
        whole_fill(expected, words[0], address);
    }
    return memcmp(words, expected, sizeof words) == 0 || torn(node, address);
}

static bool step_check(struct sim_node *node, struct program *program, uint64_t heap)
{
    if (program->write == program->writes) {
        program->step = STEP_DONE;
        return true;
    }
    uint64_t address = work_address(heap, program, node->sim->heavy);
    if (!(program->kind == WORK_WHOLE ? check_whole(node, address) : check_place(node, address))) {
        return false;
    }
    program->step = STEP_WRITE;
    return true;
}

static bool write_work(struct sim_node *node, const struct program *program, uint64_t address)
{
    uint64_t writer = (program->client + 1) << 48 | program->request;
    if (program->kind == WORK_WHOLE) {
        uint64_t words[512];
        whole_fill(words, writer, address);
        return work_put(node, address, words, sizeof words);
    }
    struct work_page work = {.writer = writer, .mark = hash64(address, &writer, 8)};
    if (program->kind == WORK_SILENT && !work_read(node, address, &work, sizeof work)) {
        return false;
    }
    return work_put(node, address, &work, sizeof work);
}

static bool step_write(struct sim_node *node, struct program *program, uint64_t heap)
{
    if (!write_work(node, program, work_address(heap, program, node->sim->heavy))) {
        return false;
    }
    program->write++;
    program->step = STEP_CHECK;
    return true;
}

static bool step_done(struct sim_node *node, struct program *program, uint64_t heap)
{
    struct sim_state state;
    if (!sim_world_get(node, heap, &state, sizeof state)) {
        return false;
    }
    uint64_t client = program->client, key = sim_request_key(client, program->request);
    if (state.last[client] + 1 != program->request) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR, "NO-TEAR node %u: registers are at request %llu, memory at %llu", node->number,
                 (unsigned long long)program->request, (unsigned long long)state.last[client]);
        return false;
    }
    state.sequence++;
    state.last[client] = program->request;
    state.last_sequence[client] = state.sequence;
    state.last_previous[client] = state.keys[key];
    state.keys[key] = state.sequence;
    sim_clock_read(node, &state.times);
    if (!sim_world_put(node, heap, &state, sizeof state)) {
        return false;
    }
    program->done = state.sequence;
    sim_worker_request(node->sim, &program->worker, state.sequence);
    program->step = STEP_ANSWER;
    return true;
}

static bool step_answer(struct sim_node *node, struct program *program, uint64_t heap)
{
    struct abi_ring_state ring;
    struct abi_info info;
    struct sim_state state;
    if (!sim_world_get(node, ABI_RING_STATE_ADDRESS, &ring, sizeof ring) || !sim_world_get(node, ABI_INFO_ADDRESS, &info, sizeof info) ||
        !sim_world_get(node, heap, &state, sizeof state)) {
        return false;
    }
    if (ring.transmit_produced - info.transmit_released == ABI_FRAME_SLOTS) {
        uint64_t result;
        const uint64_t arguments[4] = {UINT64_MAX, info.resumed, 0, 0};
        return node_world_call(node->node, ABI_CALL_WAIT, arguments, &result);
    }
    uint64_t client = program->client;
    struct sim_frame answer = {
        .client = client, .request = state.last[client], .sequence = state.last_sequence[client], .previous = state.last_previous[client]};
    answer.sum = sim_frame_sum(&answer);
    struct abi_frame_slot slot = {.bytes = FRAME_BYTES};
    memcpy(slot.frame, &answer, sizeof answer);
    uint64_t address = ABI_TRANSMIT_ADDRESS + (uint64_t)(ring.transmit_produced % ABI_FRAME_SLOTS) * ABI_FRAME_SLOT_BYTES;
    if (!sim_world_put(node, address, &slot, 4 + FRAME_BYTES)) {
        return false;
    }
    program->produced = ring.transmit_produced + 1;
    program->step = STEP_PRODUCE;
    return true;
}

static bool step_count(struct sim_node *node, struct program *program)
{
    uint32_t value = (uint32_t)program->produced;
    uint64_t field = offsetof(struct abi_ring_state, transmit_produced);
    if (program->step == STEP_CONSUME) {
        field = offsetof(struct abi_ring_state, receive_consumed);
        if (!sim_world_get(node, ABI_RING_STATE_ADDRESS + field, &value, 4)) {
            return false;
        }
        value++;
    }
    if (!sim_world_put(node, ABI_RING_STATE_ADDRESS + field, &value, 4)) {
        return false;
    }
    program->step = program->step == STEP_CONSUME ? STEP_WAIT : STEP_CONSUME;
    return true;
}

static bool step(struct sim_node *node, struct program *program)
{
    uint64_t heap = heap_of(node);
    if (heap == 0) {
        return false;
    }
    if (sim_scheduler_step(node, &program->scheduler)) {
        return true;
    }
    if (sim_sweep_is_due(node->sim, &program->sweep, program->done)) {
        return sim_sweep_step(node, &program->sweep);
    }
    switch (program->step) {
    case STEP_WAIT:
        return step_wait(node, program);
    case STEP_TAKE:
        return step_take(node, program, heap);
    case STEP_CHECK:
        return step_check(node, program, heap);
    case STEP_WRITE:
        return step_write(node, program, heap);
    case STEP_DONE:
        return step_done(node, program, heap);
    case STEP_ANSWER:
        return step_answer(node, program, heap);
    case STEP_PRODUCE:
    case STEP_CONSUME:
        return step_count(node, program);
    default:
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_NO_TEAR, "NO-TEAR node %u: the program's registers are not a program's", node->number);
        return false;
    }
}

enum { DEFECT_ONE_OF = 300 }; /* steps */

/* A defect overwrites the state, and asks for the undo. If the kernel refuses, it repairs the state. */
static void suffer_defect(struct sim_node *node, struct program *program)
{
    const uint64_t heap = heap_of(node), arguments[4] = {heap, 8, 0, 0}, garbage = sim_below(node->sim, 1u << 30) | 1ull << 40;
    const uint64_t place = heap + offsetof(struct sim_state, sequence);
    uint64_t sound, result;
    if (heap == 0 || !sim_world_get(node, place, &sound, sizeof sound) || !sim_world_put(node, place, &garbage, sizeof garbage)) {
        return;
    }
    sound = program->undoing != 0 ? program->undoing - 1 : sound;
    program->undoing = sound + 1; /* an undo restores the registers */
    if (node_world_call(node->node, ABI_CALL_UNDO, arguments, &result)) {
        program->undoing = 0;
        CHECK(result == (uint64_t)-ABI_EAGAIN);
        memcpy(frame_at(node, place, true) + place % 4096, &sound, sizeof sound);
    }
}

/* Real pools hold any epoch. Smaller ones do not if the leader's is larger, so it closes them early. */
static void bound_epoch(struct sim_node *node)
{
    const struct sim_paging *paging = &node->sim->paging;
    if (paging->small_pools && paging->frames == 0 && node_world_runnable(node->node) &&
        image_dirty_pages(world_image(node->node->world)) >= SIM_UNEQUAL_EPOCH_PAGES) {
        node_world_wait_for_room(node->node);
    }
}

uint64_t sim_world_run(struct sim_node *node)
{
    unsigned done = 0;
    unsigned limit = 1 + (unsigned)sim_below(node->sim, STEPS_PER_RUN);
    while (done < limit && node->sim->failed == 0 && !node->restart_asked && node_world_runnable(node->node)) {
        struct program *program = (struct program *)(void *)node_world_registers(node->node);
        done++;
        if (node->sim->defects &&
            (program->undoing != 0 || sim_below(node->sim, DEFECT_ONE_OF) == 0)) {
            suffer_defect(node, program);
        } else if (!step(node, program)) {
            break;
        }
        bound_epoch(node);
        sim_cores_interleave(node);
    }
    sim_cores_poll(node);
    return 1000ull * done;
}

uint64_t sim_world_dry_run(struct sim_node *node)
{
    struct sim_worker worker = *sim_world_worker(node_world_registers(node->node));
    unsigned done = 0;
    worker.owed = STEPS_PER_RUN;
    worker.is_parked = false;
    while (done < STEPS_PER_RUN && node_world_runnable(node->node) && sim_worker_step(node, &worker, 0)) {
        done++;
    }
    return 1000ull * done;
}

/* -- the machine -- */

static void frame_send(void *context, const void *frame, size_t bytes)
{
    sim_world_frame_out(context, frame, bytes);
}

static void console_write(void *context, const char *text, size_t bytes)
{
    (void)context;
    (void)text;
    (void)bytes;
}

static void address_hold(void *context, bool hold)
{
    struct sim_node *node = context;
    node->holds_address = hold;
    if (hold) {
        sim_lan_learn(node);
    }
}

void sim_world_attach(struct sim_node *node)
{
    sim_frames_attach(node);
    node->machine.world_frame_send = frame_send;
    node->machine.world_console_write = console_write;
    node->machine.world_address_hold = address_hold;
    node->spaces = NULL;
    if (node->sim->programs) {
        sim_spaces_attach(node);
    }
}
