/* Newer code for the world that runs (ABI_CALL_CODE, ABI_CALL_RENEW): the file that `code FILE` names,
 * as if the kernel of the world's host had it. */
#include <elf.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "objects/core/world_bounds.h"

#include "objects/core/limits.h"
#include "tests/world/world_run.h"

#define CONSTANTS_BYTES 0x100000ull /* code stands behind them */
/* Fixed places at the beginning of both (objects/core/gates.h). */
#define KEPT_BYTES (200 * 256)
#define GATES_BYTES (200 * 16)
/* Of the heap what is the world's own: stacks, then what it allocates. */
#define STACKS_BYTES                                                         \
    ((THREADS_SESSION_MAX + THREADS_EXEC_MAX) * THREAD_SESSION_STACK_BYTES + \
     THREADS_PROGRAM_STATIC * THREAD_PROGRAM_STACK_BYTES)
#define ALLOCATED_BYTES (16u << 20)

static uint8_t *elf;
static uint64_t elf_bytes;

/* The world's code as it runs here has some instructions marked, so newer code has to, too. */
static int mark_code(void)
{
    Elf64_Ehdr header;
    if (elf_bytes < sizeof header || memcmp(elf, ELFMAG, SELFMAG) != 0) {
        return 0;
    }
    memcpy(&header, elf, sizeof header);
    for (unsigned i = 0; i < header.e_phnum; i++) {
        Elf64_Phdr segment;
        if (header.e_phoff + (i + 1) * sizeof segment > elf_bytes) {
            return 0;
        }
        memcpy(&segment, elf + header.e_phoff + i * sizeof segment, sizeof segment);
        bool in_file =
            segment.p_offset <= elf_bytes && segment.p_filesz <= elf_bytes - segment.p_offset;
        if (segment.p_type == PT_LOAD && (segment.p_flags & PF_X) != 0 && in_file) {
            mark_base_instructions(elf + segment.p_offset, segment.p_filesz);
        }
    }
    return 1;
}

int code_take_file(const char *path)
{
    struct stat facts;
    int fd = open(path, O_RDONLY);
    free(elf);
    elf = NULL;
    elf_bytes = 0;
    if (fd < 0 || fstat(fd, &facts) != 0 || (elf = malloc((size_t)facts.st_size)) == NULL) {
        return 0;
    }
    ssize_t got = read(fd, elf, (size_t)facts.st_size);
    close(fd);
    elf_bytes = got < 0 ? 0 : (uint64_t)got;
    return mark_code();
}

int64_t call_code(uint64_t offset, uint64_t address, uint64_t bytes)
{
    uint64_t left = offset < elf_bytes ? elf_bytes - offset : 0;
    bytes = bytes < left ? bytes : left;
    memcpy((void *)address, elf + offset, bytes);
    return (int64_t)bytes;
}

/* Words of state that may be addresses in code or of constants, but for those with fixed places: newer
 * code would find something else there. */
static void scan(uint64_t first, uint64_t end)
{
    for (uint64_t at = first; at < end; at += sizeof at) {
        uint64_t place = *(const uint64_t *)at - ABI_IMAGE_BASE;
        bool is_kept = place < KEPT_BYTES ||
                       (place >= CONSTANTS_BYTES && place < CONSTANTS_BYTES + GATES_BYTES);
        if (place < ABI_CODE_BYTES && !is_kept) {
            fprintf(stderr, "state at %lx points to %llx\n", at, place + ABI_IMAGE_BASE);
        }
    }
}

int64_t call_renew(uint64_t address)
{
    uint8_t *code = (uint8_t *)ABI_IMAGE_BASE;
    uint32_t differing = 0;
    for (uint64_t at = 0; at < ABI_CODE_BYTES; at += ABI_PAGE_BYTES) {
        differing += memcmp(code + at, (void *)(address + at), ABI_PAGE_BYTES) != 0;
    }
    if (!world_rules_live_update_fits(differing)) {
        return -ABI_E2BIG;
    }
    uint64_t allocated = run.info->heap_base + STACKS_BYTES;
    scan(run.data_base, run.data_base + run.data_bytes);
    if (run.info->heap_bytes >= STACKS_BYTES + ALLOCATED_BYTES) { /* else it stands elsewhere */
        scan(allocated, allocated + ALLOCATED_BYTES);
    }
    static uint8_t kept[ABI_CODE_BYTES];
    protect(ABI_IMAGE_BASE, ABI_CODE_BYTES, PROT_READ | PROT_WRITE);
    memcpy(kept, code, sizeof kept);
    memcpy(code, (void *)address, sizeof kept);
    memcpy((void *)address, kept, sizeof kept);
    protect(ABI_IMAGE_BASE, CONSTANTS_BYTES, PROT_READ);
    protect(ABI_IMAGE_BASE + CONSTANTS_BYTES, ABI_CODE_BYTES - CONSTANTS_BYTES,
            PROT_READ | PROT_EXEC);
    return 0;
}
