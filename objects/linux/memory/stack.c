#include "objects/linux/memory/stack.h"

#include <asm-generic/errno.h>
#include <linux/auxvec.h>
#include <linux/elf.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/memory/limits.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/vdso.h"
#include "objects/linux/process/process.h"

#define TICKS_A_SECOND 100
#define SIGNAL_FRAME_BYTES_MAX 3584 /* signals/handlers.c, with red zone and alignment */
#define PLATFORM "x86_64"

static uint64_t features(void)
{
    uint32_t a = 1, b, c = 0, d;
    __asm__("cpuid" : "+a"(a), "=b"(b), "+c"(c), "=d"(d));
    return d;
}

/* Writes downwards: each piece below the last one. */
struct writer {
    uint64_t at;
    bool failed;
    unsigned word_count; /* gathered, as each copy to a program has a cost of its own */
    uint64_t words[128];
};

static uint64_t put(struct writer *writer, const void *from, size_t bytes)
{
    writer->at -= bytes;
    writer->failed = !program_give(writer->at, from, bytes) || writer->failed;
    return writer->at;
}

/* From here on upwards. */
static void flush_words(struct writer *writer)
{
    const size_t bytes = writer->word_count * sizeof *writer->words;
    writer->failed = !program_give(writer->at, writer->words, bytes) || writer->failed;
    writer->at += bytes;
    writer->word_count = 0;
}

static void put_word(struct writer *writer, uint64_t word)
{
    if (writer->word_count == sizeof writer->words / sizeof *writer->words)
        flush_words(writer);
    writer->words[writer->word_count++] = word;
}

/* Addresses of the texts, which stand from `at` on; a zero behind the arguments and behind all. */
static void put_addresses(struct writer *writer, const struct start *start, uint64_t at)
{
    const char *text = start->argv.text;
    put_word(writer, start->arguments);
    for (uint64_t i = 0; i < start->argv.count; i++) {
        if (i == start->arguments)
            put_word(writer, 0);
        put_word(writer, at + (uint64_t)(text - start->argv.text));
        text += strlen(text) + 1;
    }
    if (start->arguments == start->argv.count)
        put_word(writer, 0);
    put_word(writer, 0);
}

static uint64_t arguments_bytes(const struct start *start)
{
    const char *text = start->argv.text;
    for (uint64_t i = 0; i < start->arguments; i++)
        text += strlen(text) + 1;
    return (uint64_t)(text - start->argv.text);
}

int64_t stack_make(struct process *process, const struct start *start, const struct layout *layout,
                   bool is_executable)
{
    const struct region stack = {.prot = PROT_READ | PROT_WRITE | (is_executable ? PROT_EXEC : 0),
                                 .flags = REGION_GROWS_DOWN};
    const uint64_t bytes =
        PAGE_UP(start->argv.bytes + start->argv.count * sizeof(uint64_t)) + STACK_FIRST_BYTES;
    const struct credentials *cred = &process->cred;
    const uint64_t end = layout->stack_end;
    uint64_t vdso = vdso_map(process->space);
    if (vdso == 0 || space_map(process->space, end - bytes, bytes, true, &stack) < 0)
        return -ENOMEM;
    uint8_t random[16];
    abi_entropy(random, sizeof random);
    struct writer writer = {.at = end - 16};
    uint64_t named = put(&writer, start->path, strlen(start->path) + 1);
    uint64_t argv = put(&writer, start->argv.text, start->argv.bytes);
    writer.at -= layout->stack_padding;
    uint64_t chance = put(&writer, random, sizeof random);
    uint64_t platform = put(&writer, PLATFORM, sizeof PLATFORM);
    bool secure = cred->has_gained || cred->uids[REAL] != cred->uids[EFFECTIVE] ||
                  cred->gids[REAL] != cred->gids[EFFECTIVE];
    const uint64_t facts[][2] = {
        {AT_SYSINFO_EHDR, vdso},
        {AT_MINSIGSTKSZ, SIGNAL_FRAME_BYTES_MAX},
        {AT_HWCAP, features()},
        {AT_PAGESZ, PAGE_BYTES},
        {AT_CLKTCK, TICKS_A_SECOND},
        {AT_PHDR, start->program.headers},
        {AT_PHENT, sizeof(Elf64_Phdr)},
        {AT_PHNUM, start->program.header_count},
        {AT_BASE, start->loader.base},
        {AT_FLAGS, 0},
        {AT_ENTRY, start->program.entry},
        {AT_UID, cred->uids[REAL]},
        {AT_EUID, cred->uids[EFFECTIVE]},
        {AT_GID, cred->gids[REAL]},
        {AT_EGID, cred->gids[EFFECTIVE]},
        {AT_SECURE, secure},
        {AT_RANDOM, chance},
        {AT_HWCAP2, 0}, /* wrfsbase works on nodes, but world_run does not notice it */
        {AT_EXECFN, named},
        {AT_PLATFORM, platform},
        {AT_NULL, 0}};
    uint64_t words = 1 + start->argv.count + 2;
    uint64_t first = (writer.at - words * sizeof words - sizeof facts) & ~15ull;
    writer.at = first;
    put_addresses(&writer, start, argv);
    flush_words(&writer);
    process->auxv[0] = writer.at;
    process->auxv[1] = writer.at + sizeof facts;
    writer.failed = !program_give(writer.at, facts, sizeof facts) || writer.failed;
    process->arguments[0] = argv;
    process->arguments[1] = process->environment[0] = argv + arguments_bytes(start);
    process->environment[1] = argv + start->argv.bytes;
    return writer.failed ? -ENOMEM : (int64_t)first;
}

uint64_t stack_start(const struct process *process)
{
    return process->auxv[0];
}

bool stack_may_grow(const struct space *space, const struct region *stack,
                    const struct region *below, uint64_t page)
{
    const struct process *process = process_current();
    const uint64_t more = stack->first - page;
    if ((stack->flags & REGION_GROWS_DOWN) == 0 || process == NULL || process->space != space)
        return false;
    if (below != NULL && below->prot != 0 && (below->flags & REGION_GROWS_DOWN) == 0 &&
        page - below->end < STACK_GAP_BYTES)
        return false;
    return space_is_for_programs(space, page, more) &&
           stack->end - page <= process_limit(process, RLIMIT_STACK) &&
           space_bytes(space) + more <= process_limit(process, RLIMIT_AS);
}
