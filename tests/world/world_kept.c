/* A world that waits, in a file: any number of worlds go on from there. The file is sparse. It has
 * the world's memory, each page at its distance from ABI_WORLD_BASE, and behind that a struct kept.
 * It fits only the image and the size of memory that it was made with. Connections are not in it. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "tests/world/world_run.h"

static struct kept {
    struct _libc_fpstate floats __attribute__((aligned(16)));
    gregset_t registers;
    uint64_t clock_ns, space;
    struct world_run run;
} kept;

/* Where an address of the world stands in the file. */
static off_t place_of(uint64_t address)
{
    return (off_t)(address - ABI_WORLD_BASE);
}

static void write_pages(int file, uint64_t first, uint64_t bytes)
{
    static const uint8_t zeros[ABI_PAGE_BYTES];
    for (uint64_t page = first; page < first + bytes; page += sizeof zeros) {
        if (memcmp((void *)page, zeros, sizeof zeros) != 0 &&
            pwrite(file, (void *)page, sizeof zeros, place_of(page)) != sizeof zeros)
            fail("writing a kept world");
    }
}

void kept_write(const char *path)
{
    kept.floats = *run.caller->uc_mcontext.fpregs;
    memcpy(kept.registers, run.caller->uc_mcontext.gregs, sizeof kept.registers);
    kept.clock_ns = world_clock();
    kept.space = space_root();
    kept.run = run;
    int file = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0644);
    if (file < 0 || pwrite(file, &kept, sizeof kept, (off_t)run.memory_bytes) != sizeof kept)
        fail(path);
    for (uint32_t i = 0; i < run.record.segment_count; i++) {
        const struct world_segment *segment = &run.record.segments[i];
        uint64_t first = ABI_WORLD_BASE + segment->first_page * ABI_PAGE_BYTES;
        if (first < ABI_IMAGE_BASE || segment->rights == PAGE_WRITE)
            write_pages(file, first, segment->pages * ABI_PAGE_BYTES);
    }
    close(file);
}

/* To `view`, which has zeros. NULL: to the heap's file, which spares a fault for each page. */
static void read_pages(int file, uint64_t address, uint64_t bytes, uint8_t *view)
{
    const off_t first = place_of(address), end = place_of(address + bytes);
    for (off_t at = first; (at = lseek(file, at, SEEK_DATA)) >= 0 && at < end;) {
        off_t hole = lseek(file, at, SEEK_HOLE), from = at;
        size_t piece = (size_t)((hole < end ? hole : end) - at);
        (void)lseek(run.heap_fd, at - first, SEEK_SET);
        ssize_t got = view != NULL ? pread(file, view + (at - first), piece, at)
                                   : sendfile(run.heap_fd, file, &from, piece);
        if (got <= 0)
            fail("reading a kept world");
        at += got;
    }
}

void kept_read(const char *path)
{
    errno = EINVAL; /* for a file of another size */
    int file = open(path, O_RDONLY);
    if (file < 0 || lseek(file, 0, SEEK_END) != (off_t)(run.memory_bytes + sizeof kept) ||
        pread(file, &kept, sizeof kept, (off_t)run.memory_bytes) != sizeof kept)
        fail(path);
    if (madvise((void *)run.data_base, run.data_bytes, MADV_DONTNEED) != 0)
        fail("madvise");
    read_pages(file, ABI_WORLD_BASE, ABI_IMAGE_BASE - ABI_WORLD_BASE, (uint8_t *)run.info);
    read_pages(file, run.data_base, run.data_bytes, (uint8_t *)run.data_base);
    read_pages(file, run.info->stack_base, run.info->stack_bytes, (uint8_t *)run.info->stack_base);
    read_pages(file, run.info->heap_base, run.info->heap_bytes, NULL);
    close(file);
    run.born_ns -= kept.clock_ns;
    run.transmit_taken = kept.run.transmit_taken;
    run.epoch = kept.run.epoch;
    run.epoch_committed = kept.run.epoch_committed;
    run.told = kept.run.told;
    space_begin_in(kept.space);
}

/* The call that waited is made again. It destroys rcx, so that may hold its address. */
_Noreturn void kept_enter(void)
{
    static_assert(REG_R8 == 0 && REG_RCX == 14 && REG_RSP == 15, "the order of the pops");
    kept.registers[REG_RCX] = kept.registers[REG_RIP] - 2;
    __asm__ volatile("fxrstor64 %0; movq %1, %%rsp\n\t"
                     ".irp name, r8, r9, r10, r11, r12, r13, r14, r15, rdi, rsi, rbp, rbx, rdx, "
                     "rax, rcx, rsp\n\t"
                     "popq %%\\name\n\t"
                     ".endr\n\t"
                     "jmp *%%rcx"
                     :
                     : "m"(kept.floats), "r"(kept.registers)
                     : "memory");
    __builtin_unreachable();
}
