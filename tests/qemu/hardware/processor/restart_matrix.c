/* Checks that each instruction that writes memory can be restarted after a page fault.
 *
 * It runs pairs of a setter, which sets flags, and a writer: once on a writable page, and once on a
 * page that a handler of SIGSEGV makes writable. Registers, flags and memory must be the same.
 * It runs on any x86-64 Linux. Exit status 1: something differed.
 *
 * For each writer that fails it names the setters: a plain name means wrong memory or registers,
 * one in brackets wrong flags alone. "+jmp": a jump stands between the two. */
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

enum {
    PAGE_BYTES = 4096,
    CODE_BYTES = 256,     /* of one pair, with its prologue and epilogue */
    COMPARED_BYTES = 512, /* of memory */
    ARITHMETIC_FLAGS = 0x8d5,
};

#define COUNT(array) (sizeof(array) / sizeof(array)[0])

/* Machine code that is only copied, so it is assembled among the constants. */
struct piece {
    const char *name;
    const uint8_t *first, *end;
    bool may_straddle; /* its operand may cross the boundary of a page */
};

#define PIECE(label, code, straddles)                                           \
    ({                                                                          \
        const uint8_t *first, *end;                                             \
        __asm__ volatile(".pushsection .rodata.pieces, \"a\"\n"                 \
                         "8: .intel_syntax noprefix\n" code "\n.att_syntax\n"   \
                         "9: .popsection\nlea 8b(%%rip), %0; lea 9b(%%rip), %1" \
                         : "=r"(first), "=r"(end));                             \
        (struct piece){label, first, end, straddles};                           \
    })
#define NAMED(name, code) PIECE(name, code, false)
#define ALIGNED(code) PIECE(code, code, false)
#define ANY(code) PIECE(code, code, true)
/* Only CF and ZF are defined after a bit test. */
#define BIT(code) PIECE(code, code "; setc al; setz ah; test eax, eax", false)
#define SET(condition) PIECE("set" condition, "set" condition " byte ptr [rdi]", false)
#define STACK(code) ANY("mov rbp, rsp; lea rsp, [rdi+8]; " code "; mov rdi, rsp; mov rsp, rbp")

/* The prologue loads the first six members, and the epilogue stores the first eight. */
struct state {
    uint64_t rax, rdx, rcx, rbx, rdi, rsi, x87, flags;
    uint8_t memory[COMPARED_BYTES];
};

enum verdict { SAME, WRONG_FLAGS, WRONG_RESULT, VERDICTS };

static uint8_t *target; /* the page that faults; the one before it is always writable */
static volatile sig_atomic_t faults;

static void require(bool condition, const char *what)
{
    if (!condition) {
        (void)fprintf(stderr, "restart_matrix: %s failed\n", what);
        _Exit(2);
    }
}

static void on_fault(int number, siginfo_t *info, void *context)
{
    (void)context;
    if ((uintptr_t)info->si_addr - (uintptr_t)target >= PAGE_BYTES ||
        mprotect(target, PAGE_BYTES, PROT_READ | PROT_WRITE) != 0) {
        (void)signal(number, SIG_DFL);
    }
    faults++;
}

static struct state run(const uint8_t *code, const int64_t values[2], int offset, bool protect)
{
    static const uint8_t source[64] = "what movs copies";
    const uint64_t a = (uint64_t)values[0], b = (uint64_t)values[1];
    uint8_t *to = target + offset;
    struct state state = {a, b, b % 7 + 1, a ^ b, (uintptr_t)to, (uintptr_t)source, 0, 0, {0}};
    memset(to, 0x5a, COMPARED_BYTES);
    memcpy(to, values, 2 * sizeof values[0]);
    require(!protect || mprotect(target, PAGE_BYTES, PROT_READ) == 0, "mprotect");
    sig_atomic_t before = faults;
    ((void (*)(struct state *))code)(&state);
    /* Some writers store nothing for some values. */
    if (protect && faults == before) {
        require(mprotect(target, PAGE_BYTES, PROT_READ | PROT_WRITE) == 0, "mprotect");
    }
    memcpy(state.memory, to, COMPARED_BYTES);
    state.flags &= ARITHMETIC_FLAGS;
    return state;
}

static enum verdict judge(const uint8_t *code, bool may_straddle)
{
    static const int64_t values[][2] = {
        {0, 0},          {1, 2},          {2, 1},           {-1, 1},
        {5, -7},         {-9, -9},        {INT64_MAX, 3},   {INT64_MIN, 3},
        {INT64_MAX, -2}, {INT64_MIN, -2}, {0x1234, 0xff00}, {0x80, 0x7f},
    };
    enum verdict worst = SAME;
    sig_atomic_t before = faults;
    for (unsigned at = 0; at < COUNT(values) && worst != WRONG_RESULT; at++) {
        int offset = may_straddle && at % 2 != 0 ? -1 : 0;
        struct state plain = run(code, values[at], offset, false);
        struct state restarted = run(code, values[at], offset, true);
        worst = plain.flags != restarted.flags ? WRONG_FLAGS : worst;
        plain.flags = restarted.flags;
        worst = memcmp(&plain, &restarted, sizeof plain) != 0 ? WRONG_RESULT : worst;
    }
    require(faults != before, "causing a page fault");
    return worst;
}

static uint8_t *append(uint8_t *at, struct piece piece)
{
    memcpy(at, piece.first, (size_t)(piece.end - piece.first));
    return at + (piece.end - piece.first);
}

/* Write a function of one `struct state *` to `code`. */
static void assemble(uint8_t *code, struct piece setter, bool jumps, struct piece writer)
{
    const struct piece prologue = NAMED(
        "", "push rbx; push rbp; mov r8, rdi; mov rax, [r8]; mov rdx, [r8+8]; mov rcx, [r8+16];"
            "mov rbx, [r8+24]; mov rdi, [r8+32]; mov rsi, [r8+40]; fninit; fild qword ptr [r8];"
            "fldpi; movdqu xmm0, [r8]; pcmpeqb xmm1, xmm1; movq xmm2, rax; movq xmm3, rdx;"
            "mov r9, rbx; add r9, 77; jmp 1f; 1:");
    const struct piece jump = NAMED("", "jmp 1f; 1:");
    const struct piece epilogue =
        NAMED("", "pushfq; pop qword ptr [r8+56]; mov [r8], rax; mov [r8+8], rdx; mov [r8+16], rcx;"
                  "mov [r8+24], rbx; mov [r8+32], rdi; mov [r8+40], rsi; fnstsw [r8+48]; fninit;"
                  "pop rbp; pop rbx; ret");
    uint8_t *end = append(append(code, prologue), setter);
    end = append(append(jumps ? append(end, jump) : end, writer), epilogue);
    require(end - code <= CODE_BYTES, "fitting a pair into CODE_BYTES");
}

static uint8_t *map(size_t bytes)
{
    void *pages = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    require(pages != MAP_FAILED, "mmap");
    return pages;
}

/* Run `writer` behind each setter, without and with a jump, and count the verdicts. */
static void check_writer(struct piece writer, unsigned counts[VERDICTS])
{
    const struct piece setters[] = {
        NAMED("test", "test rax, rax"),
        NAMED("cmp", "cmp rax, rdx"),
        NAMED("add", "add rax, rdx"),
        NAMED("adc", "adc rax, rdx"),
        NAMED("dec", "dec rax"),
        NAMED("shl", "shl rax, 1"),
        NAMED("shl-cl", "shl rax, cl"),
        NAMED("imul", "imul rax, rdx"),
        NAMED("popcnt", "popcnt rax, rax"),
        NAMED("ucomisd", "ucomisd xmm2, xmm3"),
    };
    const size_t pairs = 2 * COUNT(setters);
    uint8_t *code = map(pairs * CODE_BYTES);
    for (size_t at = 0; at < pairs; at++) {
        assemble(code + at * CODE_BYTES, setters[at / 2], at % 2 != 0, writer);
    }
    require(mprotect(code, pairs * CODE_BYTES, PROT_READ | PROT_EXEC) == 0, "mprotect");
    bool failed = false;
    for (size_t at = 0; at < pairs; at++) {
        enum verdict verdict = judge(code + at * CODE_BYTES, writer.may_straddle);
        counts[verdict]++;
        if (verdict != SAME) {
            printf("%s%s", failed ? "" : writer.name, failed ? "" : ":");
            printf(verdict == WRONG_RESULT ? " %s%s" : " [%s%s]", setters[at / 2].name,
                   at % 2 != 0 ? "+jmp" : "");
            failed = true;
        }
    }
    printf("%s", failed ? "\n" : "");
}

/* Some writers move the stack pointer into the target, so the handler has a stack of its own. */
static void handle_faults(void)
{
    static uint8_t stack[65536];
    const struct sigaction action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_ONSTACK};
    require(sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL) == 0 &&
                sigaction(SIGSEGV, &action, NULL) == 0,
            "installing the handler");
}

int main(void)
{
    /* clang-format off */
    const struct piece writers[] = {
        SET("o"), SET("no"), SET("b"), SET("ae"), SET("e"), SET("ne"), SET("be"), SET("a"),
        SET("s"), SET("ns"), SET("p"), SET("np"), SET("l"), SET("ge"), SET("le"), SET("g"),
        ANY("mov [rdi], rdx"), ANY("add [rdi], rdx"), ANY("adc [rdi], rdx"), ANY("sub [rdi], edx"),
        ANY("sbb [rdi], rdx"), ANY("xor [rdi], dx"), ANY("inc qword ptr [rdi]"),
        ANY("dec dword ptr [rdi]"), ANY("neg qword ptr [rdi]"), ANY("not qword ptr [rdi]"),
        ANY("shl qword ptr [rdi], 1"), ANY("sar qword ptr [rdi], cl"),
        ANY("rol qword ptr [rdi], 3"), ANY("ror qword ptr [rdi], cl"),
        ANY("rcl qword ptr [rdi], 1"), ANY("rcr qword ptr [rdi], cl"),
        ANY("shld [rdi], rdx, 5"), ANY("shrd [rdi], rdx, cl"), BIT("bts [rdi], rcx"),
        BIT("btc qword ptr [rdi], 3"), ANY("xadd [rdi], rdx"), ANY("cmpxchg [rdi], rdx"),
        ANY("cmpxchg [rdi], edx"), ANY("cmpxchg8b [rdi]"), ALIGNED("cmpxchg16b [rdi]"),
        ALIGNED("xchg [rdi], rdx"), ALIGNED("lock add [rdi], rdx"), ALIGNED("lock adc [rdi], rdx"),
        ALIGNED("lock sbb [rdi], rdx"), ALIGNED("lock sub [rdi], rdx"),
        ALIGNED("lock or [rdi], rdx"), ALIGNED("lock inc qword ptr [rdi]"),
        ALIGNED("lock neg qword ptr [rdi]"), ALIGNED("lock xadd [rdi], rdx"),
        BIT("lock bts [rdi], rcx"), ALIGNED("lock cmpxchg [rdi], rdx"),
        ALIGNED("lock cmpxchg8b [rdi]"), ALIGNED("lock cmpxchg16b [rdi]"),
        ANY("stosq"), ANY("rep stosb"), ANY("rep movsq"), ANY("push rdx; pop qword ptr [rdi]"),
        STACK("push rdx"), STACK("pushfq"), STACK("call 1f; 1:"),
        ANY("movups [rdi], xmm0"), ALIGNED("movaps [rdi], xmm0"), ANY("movhps [rdi], xmm0"),
        ANY("pextrd [rdi], xmm0, 1"), ANY("maskmovdqu xmm0, xmm1"), ANY("stmxcsr [rdi]"),
        ANY("fstp qword ptr [rdi]"), ANY("fstp tbyte ptr [rdi]"), ANY("fistp dword ptr [rdi]"),
        ANY("fisttp qword ptr [rdi]"), ANY("fbstp [rdi]"), ANY("fnstcw [rdi]"),
    };
    /* clang-format on */
    unsigned counts[VERDICTS] = {0};
    target = map((size_t)2 * PAGE_BYTES) + PAGE_BYTES;
    handle_faults();
    for (size_t at = 0; at < COUNT(writers); at++) {
        check_writer(writers[at], counts);
    }
    printf("%u pairs: %u with a wrong result, %u with wrong flags alone\n",
           counts[SAME] + counts[WRONG_FLAGS] + counts[WRONG_RESULT], counts[WRONG_RESULT],
           counts[WRONG_FLAGS]);
    return counts[WRONG_RESULT] + counts[WRONG_FLAGS] != 0;
}
