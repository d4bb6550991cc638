#undef _GNU_SOURCE /* the C library's time structures would clash with Linux's */
#include "tests/fuzz/hosted/hosted.h"

#include <elf.h>
#include <sanitizer/asan_interface.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "include/abi/defects.h"
#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/entropy.h"
#include "objects/core/history.h"
#include "objects/linux/cgroups/cgroupfs.h"
#include "objects/linux/entry/hooks.h"
#include "objects/linux/files/dropping.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/exec.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/mounts/calls.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/namespaces/namespace.h"
#include "objects/linux/process/group_lists.h"
#include "objects/linux/process/shares.h"
#include "objects/linux/process/turns.h"
#include "objects/linux/procfs/proc.h"
#include "objects/linux/sockets/calls.h"
#include "objects/linux/syscalls/calls.h"
#include "objects/network/network.h"
#include "objects/session/screen.h"
#include "tests/fuzz/hosted/blocks.h"
#include "tests/fuzz/hosted/places.h"
#include "tests/fuzz/hosted/script.h"
#include "tests/fuzz/hosted/snapshot.h"

#define PROGRAM_MODE 0100755
#define SECOND_NS 1000000000ull
#define BIRTH_NS (1700000000 * SECOND_NS) /* by the wall clock */
#define CLOCK_STEP_NS 1000                /* each reading takes so long */

/* In rounds of the scheduler in which the script does not advance. */
#define ROUNDS_UNTIL_SIGNAL 6
#define ROUNDS_UNTIL_PROCESS 12
#define ROUNDS_UNTIL_END 18
#define ROUNDS_TO_DIE_MAX 500
/* lwIP runs at most so many of its ticks at once. */
#define TIME_STEP_NS (NETWORK_TICKS_PER_POLL * SECOND_NS / 4)
#define TIME_OUT_NS (3600 * SECOND_NS)

static struct abi_info *const info = (struct abi_info *)ABI_INFO_ADDRESS;
static uint64_t clock_ns = 1, entropy = 1;
static void (*on_frame)(const uint8_t *frame, size_t bytes);
static bool takes_back;

static jmp_buf scheduler_left;
static bool (*is_done)(void);
static unsigned rounds;
static size_t script_left_before;

static struct level {
    size_t blocks;
    uint64_t frames;
} *volatile level; /* on the heap, outside the snapshot; the compiler must not make it static */

uint64_t hosted_bases[2]; /* of fs and gs (seams.h) */

/* --- The kernel ------------------------------------------------------------------------------- */

void entropy_fill(void *buffer, size_t bytes)
{
    entropy = entropy * 6364136223846793005u + 1442695040888963407u;
    memset(buffer, (int)(entropy >> 56), bytes);
    uint32_t word = (uint32_t)(entropy >> 32);
    memcpy(buffer, &word, bytes < sizeof word ? bytes : sizeof word);
}

int64_t hosted_kernel(uint64_t a, uint64_t b, uint64_t c, uint64_t number);
int64_t hosted_kernel(uint64_t a, uint64_t b, uint64_t c, uint64_t number)
{
    switch (number) {
    case ABI_CALL_WAIT:
        clock_ns = a > clock_ns ? a : clock_ns;
        return 0;
    case ABI_CALL_CLOCK:
        return (int64_t)(clock_ns += CLOCK_STEP_NS);
    case ABI_CALL_WALL_CLOCK:
        return (int64_t)(BIRTH_NS + (clock_ns += CLOCK_STEP_NS));
    case ABI_CALL_ENTROPY:
        entropy_fill((void *)a, b);
        return 0;
    case ABI_CALL_COMMIT:
        return 1;
    case ABI_CALL_TICK:
    case ABI_CALL_FAULT:
    case ABI_CALL_REPORT:
        return 0;
    case ABI_CALL_SPACE:
        snapshot_use_space(a);
        return 0;
    case ABI_CALL_FORGET:
        CHECK((a | b) % ABI_PAGE_BYTES == 0);
        snapshot_forget(a, b);
        return 0;
    case ABI_CALL_DISCARD:
        snapshot_discard(a, b);
        return (int64_t)b;
    case ABI_CALL_EXIT:
        (void)fprintf(stderr, "the world stops: %.*s\n", (int)c, (const char *)b);
        abort();
    default:
        return -ABI_ENOSYS;
    }
}

/* A defect is a finding, whatever a world would do to survive it. */
_Noreturn void world_defect(const char *reason)
{
    (void)fprintf(stderr, "defect: %s\n", reason);
    abort();
}

void world_overdue(const char *reason)
{
    world_defect(reason);
}

static void release_output(void)
{
    const struct abi_frame_slot *slots = (const struct abi_frame_slot *)ABI_TRANSMIT_ADDRESS;
    while (info->transmit_released != abi_ring_state()->transmit_produced) {
        const struct abi_frame_slot *slot = &slots[info->transmit_released++ % ABI_FRAME_SLOTS];
        CHECK(slot->bytes >= 14 && slot->bytes <= ABI_FRAME_BYTES_MAX);
        if (on_frame != NULL)
            on_frame(slot->frame, slot->bytes);
    }
    info->console_released = abi_ring_state()->console_produced;
}

/* Tells AddressSanitizer which stack is next. */
void __real_thread_switch_stacks(uintptr_t *save, uintptr_t load);
void __wrap_thread_switch_stacks(uintptr_t *save, uintptr_t load);
void __wrap_thread_switch_stacks(uintptr_t *save, uintptr_t load)
{
    static const void *host_stack;
    static size_t host_stack_bytes;
    const struct thread *thread = thread_current();
    bool enters = load - (uintptr_t)thread->stack < thread->stack_bytes;
    if (!enters && thread->state == THREAD_FREE)
        __asan_unpoison_memory_region(thread->stack, thread->stack_bytes);
    __sanitizer_start_switch_fiber(NULL, enters ? thread->stack : host_stack,
                                   enters ? thread->stack_bytes : host_stack_bytes);
    __sanitizer_finish_switch_fiber(NULL, enters ? &host_stack : NULL,
                                    enters ? &host_stack_bytes : NULL);
    __real_thread_switch_stacks(save, load);
}

/* --- The layers above ------------------------------------------------------------------------- */

static void note_clone(struct task *child)
{
    (void)child;
}

static bool answer_prctl(int option, const uint64_t arguments[4], int64_t *result)
{
    (void)option, (void)arguments, (void)result;
    return false;
}

static bool is_admin_port(unsigned port)
{
    return port == WORLD_PORT;
}

static struct inode *plain_view(const struct path_lookup *lookup, uint64_t view)
{
    (void)view;
    return lookup->inode;
}

const struct syscall_hooks syscall_hooks = {
    .clone = note_clone, .prctl = answer_prctl, .is_admin_port = is_admin_port, .view = plain_view};

void screens_init(void *memory, size_t bytes)
{
    (void)memory, (void)bytes;
}

static bool poll_is_due(void)
{
    return takes_back || network_poll_is_due() || dues_poll_is_due();
}

static uint64_t earlier(uint64_t one_ns, uint64_t other_ns)
{
    return one_ns < other_ns ? one_ns : other_ns;
}

static uint64_t poll(uint64_t now_ns)
{
    turns_poll(now_ns);
    if (takes_back) {
        takes_back = false;
        (void)threads_take_back();
        threads_let_go_on();
    }
    sockets_tidy();
    budget_poll();
    while (dropping_is_due())
        (void)dropping_poll(clock_ns);
    network_poll(now_ns);
    shares_poll(now_ns);
    uint64_t due_ns = signals_poll(now_ns);
    due_ns = earlier(due_ns, network_plan(now_ns));
    release_output();
    rounds++;
    if (is_done())
        longjmp(scheduler_left, 1);
    return poll_is_due() ? now_ns : earlier(due_ns, now_ns + SECOND_NS);
}

static const struct threads_hooks hooks = {.poll = poll,
                                           .poll_is_due = poll_is_due,
                                           .enter = task_enter,
                                           .leave = task_leave,
                                           .event = observers_note_event};

/* `done` is asked in each round. */
static void run_until(bool (*done)(void))
{
    is_done = done;
    rounds = 0;
    if (setjmp(scheduler_left) == 0)
        threads_run();
}

static bool nothing_is_due(void)
{
    return !network_poll_is_due() || rounds == ROUNDS_UNTIL_END;
}

/* --- Programs --------------------------------------------------------------------------------- */

static void add_program(void)
{
    const struct {
        Elf64_Ehdr header;
        Elf64_Phdr code, data;
    } image = {.header = {.e_ident = {ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64},
                          .e_type = ET_EXEC,
                          .e_machine = EM_X86_64,
                          .e_entry = SCRIPT_CODE,
                          .e_phoff = sizeof image.header,
                          .e_phentsize = sizeof image.code,
                          .e_phnum = 2},
               .code = {.p_type = PT_LOAD,
                        .p_flags = PF_R | PF_X,
                        .p_vaddr = SCRIPT_CODE,
                        .p_filesz = sizeof image,
                        .p_memsz = sizeof image},
               .data = {.p_type = PT_LOAD,
                        .p_flags = PF_R | PF_W,
                        .p_vaddr = SCRIPT_DATA,
                        .p_memsz = SCRIPT_DATA_BYTES}};
    CHECK(tree_make("/x", PROGRAM_MODE, &image, sizeof image) != NULL);
}

/* False: a script has left no room or no program for it. */
static bool start_process(void)
{
    struct process *process = process_new(NULL, NULL);
    if (process == NULL)
        return false;
    const char *const arguments[] = {"x", NULL}, *const environment[] = {"A=b", NULL};
    struct registers begins;
    if (exec_load(process, NULL, "/x", arguments, environment, &begins) != 0 ||
        task_new(process, &begins) == NULL) {
        process_drop(process);
        return false;
    }
    process->actions[SIGURG].handler = SCRIPT_HANDLER;
    return true;
}

static bool script_has_ended(void)
{
    if (script_left() != script_left_before)
        rounds = 0;
    script_left_before = script_left();
    if (script_left() == 0)
        return rounds > 0 || nothing_is_due();
    for (struct process *process = processes_next(NULL);
         process != NULL && rounds == ROUNDS_UNTIL_SIGNAL; process = processes_next(process)) {
        if (!process->ended)
            signal_send(process, NULL, SIGURG);
    }
    if (rounds == ROUNDS_UNTIL_PROCESS || tasks_next(NULL) == NULL)
        return !start_process();
    return rounds == ROUNDS_UNTIL_END;
}

void hosted_run(const char *text, size_t bytes)
{
    script_begin(text, bytes);
    script_left_before = bytes;
    run_until(script_has_ended);
    script_begin("", 0);
}

void hosted_receive(const uint8_t *frame, size_t bytes)
{
    struct abi_receive_info *ring = (struct abi_receive_info *)ABI_RECEIVE_INFO_ADDRESS;
    struct abi_frame_slot *slot =
        (struct abi_frame_slot *)ABI_RECEIVE_ADDRESS + ring->produced++ % ABI_FRAME_SLOTS;
    CHECK(bytes <= ABI_FRAME_BYTES_MAX);
    slot->bytes = (uint32_t)bytes;
    memcpy(slot->frame, frame, bytes);
    __asan_poison_memory_region(slot->frame + bytes, sizeof slot->frame - bytes);
    run_until(nothing_is_due);
    __asan_unpoison_memory_region(slot, sizeof *slot);
}

void hosted_pass_time(uint64_t ns)
{
    for (uint64_t step_ns; ns > 0; ns -= step_ns) {
        step_ns = earlier(ns, TIME_STEP_NS);
        clock_ns += step_ns;
        run_until(nothing_is_due);
    }
}

void hosted_take_over(void)
{
    info->resumed++;
    info->resume_kind = ABI_RESUME_TAKEOVER;
}

void hosted_take_back(void)
{
    takes_back = true;
}

/* --- Beginnings and ends ---------------------------------------------------------------------- */

void hosted_boot(void (*sent)(const uint8_t *frame, size_t bytes))
{
    snapshot_init();
    on_frame = sent;
    *info = (struct abi_info){.magic = ABI_MAGIC,
                              .version = ABI_VERSION,
                              .world_number = 1,
                              .memory_bytes = HOSTED_HEAP_BASE + HOSTED_HEAP_BYTES - ABI_WORLD_BASE,
                              .heap_base = HOSTED_HEAP_BASE,
                              .heap_bytes = HOSTED_HEAP_BYTES,
                              .programs_end = HOSTED_PROGRAMS_END,
                              .resumed = 1,
                              .mac = {HOSTED_MAC},
                              .address = {HOSTED_ADDRESS},
                              .netmask = {255, 255, 255, 0},
                              .gateway = {HOSTED_GATEWAY}};
    history_init();
    budget_init(&hooks);
    network_init();
    tree_init();
    devices_init();
    turns_init();
    add_program();
    CHECK(start_process());
}

static bool all_have_died(void)
{
    CHECK(rounds < ROUNDS_TO_DIE_MAX);
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process))
        process_end(process, SIGKILL);
    return tasks_next(NULL) == NULL;
}

static void remove_files(void)
{
    mounts_remove_all();
    cgroupfs_reset();
    for (unsigned type = 0; type < VOLUME_TYPES_ALL; type++) {
        struct inode *root = volume_of_type(type)->root;
        while (root->first != NULL)
            directory_remove(root, root->first->name);
        attributes_free(&root->xattrs);
    }
    /* The files of the first namespaces stay, and root can change them. */
    static const char *const kinds[NAMESPACE_KINDS] = {"mnt", "uts", "ipc", "cgroup", "pid", "net"};
    for (unsigned kind = 0; kind < NAMESPACE_KINDS; kind++)
        attributes_free(&namespace_inode(&(struct process){0}, kinds[kind])->xattrs);
    struct inode *name_space = proc_target_name_space(NULL).inode;
    CHECK(inode_resize(name_space, 0));
    attributes_free(&name_space->xattrs);
}

static bool all_have_ended(void)
{
    CHECK(rounds < ROUNDS_TO_DIE_MAX);
    return tasks_next(NULL) == NULL;
}

/* Only a task can remove objects of System V. This one needs no program. */
static void remove_queue_by_perm(void)
{
    if (!script_has_keyed())
        return;
    struct space *space = space_new();
    struct process *process = space == NULL ? NULL : process_new(NULL, space);
    CHECK(process != NULL);
    CHECK(task_new(process, &(struct registers){.rip = SCRIPT_CLEANER}) != NULL);
    run_until(all_have_ended);
}

static void remove_all(void)
{
    blocks_fail(0, 0);
    run_until(all_have_died);
    CHECK(processes_next(NULL) == NULL);
    remove_files();
    remove_queue_by_perm();
    while (dropping_is_due())
        (void)dropping_poll(clock_ns);
}

void hosted_keep(void)
{
    level = calloc(1, sizeof *level);
    CHECK(level != NULL);
    blocks_keep();
    snapshot_take();
    remove_all();
    hosted_pass_time(TIME_OUT_NS);
    *level = (struct level){.blocks = blocks_count(), .frames = frames_used()};
}

void hosted_begin(void)
{
    blocks_restore();
    snapshot_restore();
}

void hosted_end(void)
{
    remove_all();
}

void hosted_check_level(void)
{
    if (blocks_count() > level->blocks)
        (void)group_lists_free_unused();
    for (uint64_t ns = 0; ns < TIME_OUT_NS && blocks_count() > level->blocks; ns += TIME_STEP_NS)
        hosted_pass_time(TIME_STEP_NS);
    if (blocks_count() > level->blocks)
        blocks_describe();
    CHECK(blocks_count() <= level->blocks);
    CHECK(frames_used() <= level->frames);
}
