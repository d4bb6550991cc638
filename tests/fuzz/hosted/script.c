#undef _GNU_SOURCE /* the C library's time structures would clash with Linux's */
#include "tests/fuzz/hosted/script.h"

#include <asm/unistd.h>
#include <linux/ipc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/ipc/calls.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/task.h"
#include "objects/linux/syscalls/calls.h"
#include "tests/fuzz/hosted/blocks.h"
#include "tests/fuzz/hosted/hosted.h"

#define ARGUMENTS 6
#define NAME_BYTES 32
#define OBJECT_BYTES_MAX 512
#define DEPTH_MAX 4
#define RING_BYTES 4096 /* at SCRIPT_DATA, for arguments; the large buffer follows */
#define IPC_IDS_MAX 1024
#define FAILING_MAX 64
/* Handlers and restarted calls read no script, and a timer can cause them without end. */
#define REPEATS_MAX 200

#define CALL_AT (SCRIPT_CODE + 2) /* the program's `syscall` instruction, of two bytes */

struct line {
    uint64_t arguments[ARGUMENTS];
    char name[NAME_BYTES];
    int result, output; /* variables; 0: none */
    uint64_t output_at;
};

struct object {
    uint8_t bytes[OBJECT_BYTES_MAX];
    size_t count;
};

static const char *next, *end;
static uint64_t variables[128];
static uint64_t ring_used, last_bytes;
static unsigned repeats;
static bool is_traced;
static struct {
    uint64_t call;
    int number;
} perm[IPC_IDS_MAX];
static unsigned ipc_ids_count;

void script_begin(const char *text, size_t bytes)
{
    if (next == NULL)
        is_traced = getenv("EIDOLON_FUZZ_TRACE") != NULL;
    next = text;
    end = text + bytes;
    if (bytes > 0)
        threads_wake_all(&next);
}

size_t script_left(void)
{
    return (size_t)(end - next);
}

bool script_has_keyed(void)
{
    return ipc_ids_count > 0;
}

/* --- Reading ---------------------------------------------------------------------------------- */

static bool line_has_ended(void)
{
    return next == end || *next == '\n' || *next == ';';
}

/* 0 at the end of the line, which is not passed. */
static int take(void)
{
    return line_has_ended() ? 0 : *next++ & 127;
}

static bool take_if(char wanted)
{
    return !line_has_ended() && *next == wanted && take() != 0;
}

static bool has_more(void)
{
    while (take_if(' '))
        continue;
    return !line_has_ended();
}

static uint64_t read_digits(unsigned base, unsigned count_max)
{
    uint64_t value = 0;
    for (; count_max > 0 && !line_has_ended(); count_max--, next++) {
        unsigned digit = (unsigned)(*next >= 'a' ? *next - 'a' + 10 : *next - '0');
        if (digit >= base)
            break;
        value = value * base + digit;
    }
    return value;
}

static void append(struct object *object, uint64_t value, uint64_t bytes)
{
    for (uint64_t i = 0; i < bytes && object->count < OBJECT_BYTES_MAX; i++, value >>= 8)
        object->bytes[object->count++] = (uint8_t)value;
}

static void read_text(struct object *object, char quote)
{
    while (!line_has_ended() && !take_if(quote)) {
        uint64_t letter = (uint64_t)take();
        if (letter == '\\')
            letter = take_if('n') ? '\n' : take_if('x') ? read_digits(16, 2) : letter;
        append(object, letter, 1);
    }
}

/* Into the program's memory. If the script has unmapped that, the call gets a bad address. */
static uint64_t place(const struct object *object)
{
    if (ring_used + object->count > RING_BYTES)
        ring_used = 0;
    uint64_t at = SCRIPT_DATA + ring_used;
    ring_used += (object->count + 7) & ~7ull;
    last_bytes = object->count;
    (void)program_give(at, object->bytes, object->count);
    return at;
}

static uint64_t read_value(struct line *line, unsigned depth);

static void read_members(struct line *line, struct object *object, unsigned depth)
{
    while (has_more() && !take_if(']')) {
        int width = end - next > 1 && next[1] == ':' ? take() : 0;
        if (width != 0)
            next++;
        if (take_if('\''))
            read_text(object, '\'');
        else if (width == 'z')
            append(object, 0, read_value(line, depth));
        else
            append(object, read_value(line, depth), width == 0 ? 8 : (uint64_t)width & 7);
    }
}

/* Passes at least one letter, unless the line has ended. DEPTH_MAX bounds the recursion. */
static uint64_t read_term(struct line *line, unsigned depth)
{
    struct object object;
    object.count = 0;
    if (take_if('"')) {
        read_text(&object, '"');
        append(&object, 0, 1);
        return place(&object);
    }
    if (depth < DEPTH_MAX && take_if('[')) {
        read_members(line, &object, depth + 1);
        return place(&object);
    }
    if (take_if('&')) {
        append(&object, 0, 8);
        line->output = take();
        return line->output_at = place(&object);
    }
    const char *first = next;
    bool is_negative = take_if('-');
    uint64_t number = read_digits(!take_if('0') ? 10 : take_if('x') ? 16 : 8, 24);
    if (next != first)
        return is_negative ? -number : number;
    int letter = take();
    return letter == '$'   ? variables[take()]
           : letter == '#' ? last_bytes
           : letter == '@' ? SCRIPT_DATA + RING_BYTES
                           : 0;
}

static uint64_t read_value(struct line *line, unsigned depth)
{
    uint64_t sum = read_term(line, depth);
    while (take_if('+'))
        sum += read_term(line, depth);
    return sum;
}

static void read_line(struct line *line)
{
    *line = (struct line){.result = 0};
    if (has_more() && end - next > 1 && next[1] == '=') {
        line->result = take();
        next++;
    }
    for (size_t i = 0; i < NAME_BYTES - 1 && !line_has_ended() && *next != ' '; i++)
        line->name[i] = (char)take();
    for (size_t i = 0; i < ARGUMENTS && has_more() && line->name[0] != '#'; i++)
        line->arguments[i] = read_value(line, 0);
    while (!line_has_ended())
        next++;
    next += next != end;
}

/* --- Running ---------------------------------------------------------------------------------- */

static void enter_call(struct registers *registers)
{
    if (registers->rax == __NR_rt_sigreturn)
        registers->rsp += sizeof(uint64_t); /* the handler has returned */
    registers->rip = CALL_AT + 2;
    registers->whole = 0;
    entry_on_call(registers);
}

static void enter_tick(struct registers *registers)
{
    registers->whole = 1;
    entry_on_tick(registers);
}

static void keep_results(const struct line *line, uint64_t result)
{
    if (line->result != 0)
        variables[line->result] = result;
    uint64_t output;
    if (line->output != 0 && program_take(&output, line->output_at, sizeof output)) {
        bool is_pair = line->output >= 'a' && line->output < 'z';
        variables[line->output] = is_pair ? (uint32_t)output : output;
        if (is_pair)
            variables[line->output + 1] = output >> 32;
    }
}

static void make_call(struct registers *registers, const struct line *line, uint64_t number)
{
    const uint64_t *arguments = line->arguments;
    registers->rax = number;
    registers->rdi = arguments[0];
    registers->rsi = arguments[1];
    registers->rdx = arguments[2];
    registers->r10 = arguments[3];
    registers->r8 = arguments[4];
    registers->r9 = arguments[5];
    enter_call(registers);
    if (is_traced)
        (void)fprintf(stderr, "%d: %s = %ld\n", task_current()->id, line->name, registers->rax);
    if (registers->rip == CALL_AT + 2 && (int64_t)registers->rax >= 0)
        keep_results(line, registers->rax);
}

static void run_line(struct registers *registers)
{
    struct line line;
    read_line(&line);
    const uint64_t *arguments = line.arguments;
    for (uint64_t number = 0; number < CALLS; number++) {
        const char *name = calls[number].name;
        if (name != NULL && name[0] == line.name[0] && name[1] == line.name[1] &&
            strcmp(name, line.name) == 0) {
            make_call(registers, &line, number);
            return;
        }
    }
    uint8_t copied[OBJECT_BYTES_MAX];
    if (strcmp(line.name, "fail") == 0) {
        blocks_fail(arguments[0], arguments[1] % FAILING_MAX);
    } else if (strcmp(line.name, "store") == 0) {
        if (arguments[2] <= sizeof copied && program_take(copied, arguments[1], arguments[2]))
            (void)program_give(arguments[0], copied, arguments[2]);
    } else if (strcmp(line.name, "stack") == 0) {
        registers->rsp = arguments[0];
    } else if (strcmp(line.name, "fault") == 0) {
        entry_fault_words = (struct abi_fault){
            .vector = arguments[0] % 32, .error = arguments[1], .address = arguments[2], .open = 1};
        registers->whole = 1;
        entry_on_fault(registers);
    } else if (strcmp(line.name, "tick") == 0) {
        enter_tick(registers);
    } else if (strcmp(line.name, "take_over") == 0) {
        hosted_take_over();
    } else if (strcmp(line.name, "take_back") == 0) {
        hosted_take_back();
        enter_tick(registers);
    }
}

/* --- Objects of System V ---------------------------------------------------------------------- */

/* They outlive all processes, so their numbers are kept, also if their maker is killed. */
#define KEEP_NUMBERS_OF(name)                                                     \
    int64_t __real_linux_##name(uint64_t key, uint64_t second, uint64_t third);   \
    int64_t __wrap_linux_##name(uint64_t key, uint64_t second, uint64_t third);   \
    int64_t __wrap_linux_##name(uint64_t key, uint64_t second, uint64_t third)    \
    {                                                                             \
        return keep_number(__NR_##name, __real_linux_##name(key, second, third)); \
    }

static int64_t keep_number(uint64_t call, int64_t number)
{
    if (number >= 0 && ipc_ids_count < IPC_IDS_MAX) {
        perm[ipc_ids_count].call = call;
        perm[ipc_ids_count++].number = (int)number;
    }
    return number;
}

KEEP_NUMBERS_OF(shmget)
KEEP_NUMBERS_OF(semget)
KEEP_NUMBERS_OF(msgget)

static void remove_queue_by_perm(void)
{
    for (unsigned i = 0; i < ipc_ids_count; i++) {
        if (perm[i].call == __NR_shmget)
            (void)linux_shmctl(perm[i].number, IPC_RMID, 0);
        else if (perm[i].call == __NR_semget)
            (void)linux_semctl(perm[i].number, 0, IPC_RMID, 0);
        else
            (void)linux_msgctl(perm[i].number, IPC_RMID, 0);
    }
}

/* Where a task would go on as a program (entry.S). */
_Noreturn void __wrap_entry_go(struct registers *begins);
_Noreturn void __wrap_entry_go(struct registers *begins)
{
    if (begins->rip == SCRIPT_CLEANER && script_left() == 0) {
        remove_queue_by_perm();
        task_exit();
    }
    struct {
        _Alignas(64) uint8_t area[ENTRY_AREA_BYTES];
        struct registers registers;
    } saved = {.registers = *begins};
    for (struct registers *registers = &saved.registers;;) {
        bool returns = registers->rip == SCRIPT_HANDLER;
        if ((returns || registers->rip == CALL_AT) && repeats++ < REPEATS_MAX) {
            registers->rax = returns ? __NR_rt_sigreturn : registers->rax;
            enter_call(registers);
        } else if (script_left() > 0) {
            run_line(registers);
        } else if (!signal_is_due(task_current()) && !threads_rest) {
            (void)thread_park(&next, ABI_NEVER);
        } else {
            enter_tick(registers);
        }
    }
}
