#include "objects/world/update/live_update.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "include/abi/access.h"
#include "include/abi/elf.h"
#include "include/release.h"
#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/entropy.h"
#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/core/threads.h"
#include "objects/linux/entry/registers.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/paging/paging.h"
#include "objects/linux/process/realtime.h"
#include "objects/linux/process/task.h"
#include "objects/linux/procfs/proc.h"
#include "objects/linux/tracing/tracee.h"
#include "objects/network/network.h"

#define ELF_PROGRAMS_MAX 16
#define REASON_BYTES 120
#define OTHER_FORM "its state has another form"
#define NO_MEMORY "there is no memory for it"

int64_t live_update_exchange(uint64_t buffer);
void live_update_take_over(uint64_t buffer);

/* What other code has to know of this one. It stands first of all, at ABI_IMAGE_BASE. */
struct code_facts {
    uint64_t magic;        /* ABI_CODE_MAGIC: it is a world of Linux programs */
    uint64_t state_digest; /* the form of the state (state_form) */
    uint64_t release;      /* larger for later ones: its form's count, then its number */
};

extern const char STATE_DIGEST, STATE_FORM; /* the build gives them their addresses */
extern const struct code_facts live_update_code;

KEPT(000)
const struct code_facts live_update_code = {
    .magic = ABI_CODE_MAGIC,
    .state_digest = (uint64_t)&STATE_DIGEST,
    .release = (uint64_t)&STATE_FORM +
               ((uint64_t)RELEASE_MAJOR << 32 | RELEASE_MINOR << 16 | RELEASE_PATCH),
};

static bool is_asked; /* at ABI_UPDATE_REQUEST_ADDRESS */
static enum live_update_result last_result;
static char reason[REASON_BYTES];

extern const uint64_t state_slots_end[]; /* world.ld */
extern const struct state_conversion state_conversions[], state_conversions_end[];

static unsigned form_of(const struct code_facts *code)
{
    return (unsigned)(code->release >> ABI_CODE_FORM_SHIFT);
}

/* Makes the state that `former` has left fit this code. False: there is no memory. */
static bool adopt_state(const struct code_facts *former)
{
    const struct state_code code = {
        .form = form_of(&live_update_code),
        .slots = state_slots,
        .slot_count = ((uintptr_t)state_slots_end - (uintptr_t)state_slots) / sizeof *state_slots,
        .conversions = state_conversions,
        .conversion_count = ((uintptr_t)state_conversions_end - (uintptr_t)state_conversions) /
                            sizeof *state_conversions,
        .allocate = budget_take};
    return state_adopt(&code, form_of(former));
}

void live_update_init(void)
{
    if (!adopt_state(&live_update_code))
        world_stop("the world's memory is too small for its own variables");
}

void live_update_ask(void)
{
    is_asked = true;
}

bool live_update_poll_is_due(void)
{
    return is_asked;
}

enum live_update_result live_update_result(void)
{
    return last_result;
}

const char *live_update_reason(void)
{
    return reason;
}

/* --- The new code's image --------------------------------------------------------------------- */

/* `to`: in the heap. False: the file ends before. */
static bool read_file(uint64_t offset, void *to, uint64_t bytes)
{
    for (uint64_t done = 0; done < bytes;) {
        uint64_t piece = bytes - done < ABI_CODE_PIECE_BYTES ? bytes - done : ABI_CODE_PIECE_BYTES;
        int64_t got = abi_call(ABI_CALL_CODE, offset + done, (uint64_t)to + done, piece);
        if (got <= 0)
            return false;
        done += (uint64_t)got;
    }
    return true;
}

/* What stands below the state, at `image`. `scratch`: a page for the file's heads. */
static bool read_image(uint8_t *image, uint8_t *scratch)
{
    struct elf_header header;
    struct elf_program programs[ELF_PROGRAMS_MAX] = {0};
    if (!read_file(0, scratch, sizeof header))
        return false;
    memcpy(&header, scratch, sizeof header);
    size_t bytes = header.program_count * sizeof *programs;
    if (memcmp(header.identification, "\177ELF", 4) != 0 ||
        header.program_count > ELF_PROGRAMS_MAX || header.program_bytes != sizeof *programs ||
        !read_file(header.program_offset, scratch, bytes))
        return false;
    memcpy(programs, scratch, bytes);
    for (unsigned i = 0; i < header.program_count; i++) {
        const struct elf_program *program = &programs[i];
        uint64_t at = program->address - ABI_IMAGE_BASE;
        if (program->type != ELF_LOAD || at >= ABI_CODE_BYTES)
            continue;
        if (program->file_bytes > ABI_CODE_BYTES - at ||
            !read_file(program->offset, image + at, program->file_bytes))
            return false;
    }
    return true;
}

/* --- The old code ----------------------------------------------------------------------------- */

static void end_with(enum live_update_result result, const char *why)
{
    last_result = result;
    if (why != reason)
        (void)snprintf(reason, sizeof reason, "%s", why);
    if (result == LIVE_UPDATE_REFUSED) {
        char line[REASON_BYTES + 80];
        (void)snprintf(line, sizeof line, "live update refused, the old code continues: %s", why);
        console_log(line);
    }
}

/* Returns if the code stays: why. */
static const char *try_exchange(uint8_t *image)
{
    const char *why;
    if (!threads_take_back()) {
        why = "a thread did not leave the older code";
    } else {
        network_leave();
        (void)snprintf(reason, sizeof reason, OTHER_FORM); /* exchange.S */
        paging_stop();
        int64_t error = live_update_exchange((uint64_t)image);
        paging_start();
        network_take_over();
        why = error != 0 ? "the kernel could not exchange them" : reason;
    }
    threads_let_go_on();
    return why;
}

/* Only a later release can know another form than its own. Earlier code is not even asked: the first
 * one wrote its refusal into the state, wherever that has its variables. */
static bool may_know_state(const struct code_facts *other)
{
    return other->state_digest == live_update_code.state_digest ||
           other->release > live_update_code.release;
}

void live_update_poll(void)
{
    if (!is_asked)
        return;
    is_asked = false;
    uint64_t pages = ABI_CODE_BYTES / PAGE_BYTES + 1, frames = frames_take_near(pages);
    uint8_t *image = (uint8_t *)frames;
    if (frames == 0) {
        end_with(LIVE_UPDATE_REFUSED, NO_MEMORY);
        return;
    }
    if (!read_image(image, image + ABI_CODE_BYTES) ||
        ((const struct code_facts *)image)->magic != ABI_CODE_MAGIC)
        end_with(LIVE_UPDATE_REFUSED,
                 "the host's release has no code for a world of Linux programs");
    else if (memcmp(image, (const void *)ABI_IMAGE_BASE, ABI_CODE_BYTES) == 0)
        end_with(LIVE_UPDATE_SAME, "");
    else if (!may_know_state((const struct code_facts *)image))
        end_with(LIVE_UPDATE_REFUSED, OTHER_FORM);
    else
        end_with(LIVE_UPDATE_REFUSED, try_exchange(image));
    frames_release(frames, pages);
}

/* --- The new code ----------------------------------------------------------------------------- */

/* Changes nothing. What is wrong, or NULL. It runs before the conversions, so the size of a thread
 * and the place of its `state` must stay. */
static const char *look_at_state(const struct code_facts *old)
{
    if (old->release > live_update_code.release)
        return "the world's code is of a later release";
    for (const struct thread *thread = threads_next(NULL); thread != NULL;
         thread = threads_next(thread)) {
        if (thread->state != THREAD_RESTS)
            return "a thread does not rest";
    }
    return NULL;
}

static void go_on_as_program(struct registers *registers)
{
    signals_deliver(registers, -1);
    task_rest(registers);
}

static void take_up_threads(void)
{
    for (struct thread *thread = threads_next(NULL); thread != NULL;
         thread = threads_next(thread)) {
        if (thread->rests_at == NULL) {
            thread_begin_again(thread);
            continue;
        }
        void (*how)(struct registers *) =
            thread->rests_how == REST_CALL ? entry_on_call : go_on_as_program;
        uintptr_t *area = (uintptr_t *)((uintptr_t)thread->rests_at - ENTRY_AREA_BYTES);
        thread_take_up(thread, area, (uintptr_t)&entry_again, (uintptr_t)thread->rests_at,
                       (uintptr_t)how);
    }
}

/* Called by exchange.S, on the stack that the old code was on; `buffer` has the old code. Returns if it
 * refuses. */
__attribute__((no_stack_protector)) void live_update_take_over(uint64_t buffer)
{
    const struct code_facts *old = (const struct code_facts *)buffer;
    const char *wrong = look_at_state(old);
    if (wrong == NULL && !adopt_state(old))
        wrong = NO_MEMORY;
    if (wrong != NULL) {
        (void)snprintf(reason, sizeof reason, "%s", wrong);
        return;
    }
    threads_take_over(&world_hooks);
    entropy_take_over();
    network_take_over();
    world_report_addresses();
    tracees_take_over();
    realtime_take_over();
    take_up_threads();
    frames_release(buffer, ABI_CODE_BYTES / PAGE_BYTES + 1);
    generated_inodes_update();
    console_log("live update complete; all programs continue");
    end_with(LIVE_UPDATE_DONE, "");
    const volatile struct abi_info *info = abi_info();
    __asm__ volatile("movq %0, %%rsp\n\txorl %%ebp, %%ebp\n\tcall threads_run"
                     :
                     : "r"((info->stack_base + info->stack_bytes) & ~15ull)
                     : "memory");
    __builtin_unreachable();
}
