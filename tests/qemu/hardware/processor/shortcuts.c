/* Checks the shortcuts of our QEMU (cluster-sim/qemu-10.0.13.speed.patch) against what a processor
 * does. It prints the line of the first wrong result, and also runs on Linux. */
#include <emmintrin.h>
#include <setjmp.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <ucontext.h>
#include <unistd.h>

#define PAGE 4096L
#define AREA (4 * PAGE)
#define ALL_RIGHTS (PROT_READ | PROT_WRITE | PROT_EXEC)
#define EXPECT(condition) expect(condition, __LINE__)

enum { STRING_CASES = 2000, CALLS = 5 };
enum { OPCODE_MOV_EAX = 0xb8, OPCODE_RET = 0xc3, OPCODE_JMP = 0xe9 };

static int file;
static sigjmp_buf faulted;
static volatile long count_at_fault;

static void expect(bool holds, int line)
{
    if (!holds) {
        printf("wrong in line %d\n", line);
        exit(1);
    }
}

static void on_fault(int number, siginfo_t *info, void *context)
{
    (void)number, (void)info;
    count_at_fault = ((ucontext_t *)context)->uc_mcontext.gregs[REG_RCX];
    siglongjmp(faulted, 1);
}

static long draw(long bound)
{
    static uint64_t state;
    state = state * 6364136223846793005u + 1;
    return (long)(state >> 33) % bound;
}

static uint8_t *map(uint8_t *at, long bytes, long offset)
{
    at = mmap(at, (size_t)bytes, ALL_RIGHTS, MAP_SHARED | (at ? MAP_FIXED : 0), file, offset);
    EXPECT(at != MAP_FAILED);
    return at;
}

struct string {
    uint8_t *to, *from; /* NULL: it stores `value` */
    long count, step;   /* the size of an element; negative: downwards */
    uint64_t value;
};

#define REPEAT(instruction)                                                      \
    __asm__ volatile("test %4, %4; jns 1f; std; 1: rep " instruction "; cld"     \
                     : "+&D"(string.to), "+&S"(string.from), "+&c"(string.count) \
                     : "a"(string.value), "r"(string.step)                       \
                     : "memory", "cc")

static struct string repeat(struct string string)
{
    switch (string.from != NULL ? labs(string.step) : -labs(string.step)) {
    case 1:
        REPEAT("movsb");
        break;
    case 4:
        REPEAT("movsl");
        break;
    case 8:
        REPEAT("movsq");
        break;
    case -1:
        REPEAT("stosb");
        break;
    case -4:
        REPEAT("stosl");
        break;
    default:
        REPEAT("stosq");
        break;
    }
    return string;
}

static void repeat_slowly(struct string string)
{
    for (long at = 0; at != string.count * string.step; at += string.step) {
        volatile uint8_t *element = (uint8_t *)&string.value;
        for (long i = 0; string.from != NULL && i < labs(string.step); i++)
            element[i] = string.from[at + i];
        for (long i = 0; i < labs(string.step); i++)
            string.to[at + i] = element[i];
    }
}

/* Any alignment, direction and overlap. */
static void check_strings(uint8_t *area)
{
    static uint8_t model[AREA];
    static const long steps[] = {1, 1, 4, 8, 8, -1, -8};
    for (unsigned round = 0; round < STRING_CASES; round++) {
        for (long at = 0; round % 8 == 0 && at < AREA; at++)
            area[at] = model[at] = (uint8_t)draw(256);
        const long to = AREA / 2 - 999 + draw(1998), step = steps[draw(7)];
        const long from = to + (draw(2) ? draw(32) - 16 : draw(PAGE) - PAGE / 2);
        const long count = draw(draw(2) ? 5000 : 40) / labs(step);
        const uint64_t value = (uint64_t)draw(256) * 0x0101010101010101u + (uint64_t)draw(2);
        const bool moves = draw(3) != 0;
        const struct string after =
            repeat((struct string){area + to, moves ? area + from : NULL, count, step, value});
        repeat_slowly((struct string){model + to, moves ? model + from : NULL, count, step, value});
        EXPECT(after.count == 0 && after.to == area + to + count * step);
        EXPECT(after.from == (moves ? area + from + count * step : NULL));
        EXPECT(memcmp(area, model, AREA) == 0);
    }
}

/* Of 100 words, the one after the first ten reaches a protected page. */
static void check_string_fault(uint8_t *area, long misalignment)
{
    EXPECT(mprotect(area + 2 * PAGE, PAGE, PROT_READ) == 0);
    count_at_fault = 0;
    if (sigsetjmp(faulted, 1) == 0)
        repeat((struct string){area + 2 * PAGE - 80 - misalignment, area, 100, 8, 0});
    EXPECT(count_at_fault == 90);
    EXPECT(memcmp(area + 2 * PAGE - 80 - misalignment, area, 80) == 0);
    EXPECT(mprotect(area + 2 * PAGE, PAGE, ALL_RIGHTS) == 0);
}

static void check_vector_loads(const uint8_t *area)
{
    for (const uint8_t *at = area + PAGE - 32; at < area + PAGE + 32; at++) {
        __m128i value = _mm_loadu_si128((const void *)at);
        __asm__("" : "+x"(value));
        const long long halves[2] = {value[0], value[1]};
        EXPECT(memcmp(halves, at, sizeof halves) == 0);
    }
}

static void write_code(uint8_t *at, uint8_t opcode, int32_t operand)
{
    uint8_t code[6] = {opcode, [5] = OPCODE_RET};
    memcpy(code + 1, &operand, sizeof operand);
    repeat((struct string){at, code, sizeof code, 1, 0});
}

/* Often enough for its jumps to be linked. -1: it faults. */
static bool returns(const uint8_t *code, int expected)
{
    if (sigsetjmp(faulted, 1) != 0)
        return expected == -1;
    for (unsigned i = 0; i < CALLS; i++) {
        if (((int (*)(void))code)() != expected)
            return false;
    }
    return true;
}

/* The code on the second page changes in every way: behind a jump, or in the middle of an instruction. */
static void check_code(uint8_t *area, long target)
{
    uint8_t *code = map(NULL, 2 * PAGE, 0);
    write_code(area, OPCODE_JMP, (int32_t)target - 5);
    write_code(area + target, OPCODE_MOV_EAX, 1);
    write_code(area + target + 2 * PAGE, OPCODE_MOV_EAX, 3);
    EXPECT(returns(code, 1));
    write_code(area + target, OPCODE_MOV_EAX, 2);
    EXPECT(returns(code, 2));
    map(code + PAGE, PAGE, 3 * PAGE);
    EXPECT(returns(code, 3));
    EXPECT(returns(area, 2));
    EXPECT(mprotect(area + PAGE, PAGE, PROT_READ) == 0);
    EXPECT(area[target + 1] == 2);
    EXPECT(returns(area, -1));
    EXPECT(mprotect(area + PAGE, PAGE, ALL_RIGHTS) == 0);
    EXPECT(returns(area, 2));
}

int main(void)
{
    const struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO};
    file = memfd_create("shortcuts", 0);
    EXPECT(ftruncate(file, AREA) == 0 && sigaction(SIGSEGV, &action, NULL) == 0);
    uint8_t *area = map(NULL, AREA, 0);
    check_strings(area);
    check_string_fault(area, 0);
    check_string_fault(area, 3);
    for (long at = 0; at < AREA; at++)
        area[at] = (uint8_t)draw(256);
    check_vector_loads(area);
    check_code(area, PAGE + 64);
    check_code(area, PAGE - 1);
    puts("all right");
    return 0;
}
