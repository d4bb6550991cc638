#include "objects/linux/memory/image.h"

#include <asm-generic/errno.h>
#include <linux/elf.h>
#include <string.h>

#include "include/abi/overlap.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/kernel_calls.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"

#define HEADERS_MAX 1170 /* in 64 KiB, as on Linux */

/* A shared mapping can change the file between any two readings, so each one is checked. */
static Elf64_Ehdr header_of(const struct inode *inode)
{
    Elf64_Ehdr header = {.e_phnum = 0};
    (void)inode_read(inode, 0, &header, sizeof header);
    if (header.e_phnum > HEADERS_MAX)
        header.e_phnum = 0;
    return header;
}

static Elf64_Phdr segment_of(const struct inode *inode, unsigned number)
{
    Elf64_Phdr segment = {.p_type = PT_NULL};
    (void)inode_read(inode, header_of(inode).e_phoff + number * sizeof segment, &segment,
                     sizeof segment);
    return segment;
}

/* Whether it stands where the world's own memory is, or will be one day. */
static bool is_in_world(const Elf64_Phdr *segment)
{
    return segment->p_type == PT_LOAD && segment->p_vaddr < ABI_OWN_END &&
           segment->p_vaddr + segment->p_memsz > ABI_WORLD_BASE;
}

static bool may_overlap(const Elf64_Phdr *segment)
{
    return (segment->p_flags & PF_X) == 0 &&
           segment->p_vaddr + segment->p_memsz <= ABI_OVERLAP_END && kernel_allows_overlap();
}

int64_t image_check(const struct inode *inode)
{
    const Elf64_Ehdr header = header_of(inode);
    if (memcmp(header.e_ident, ELFMAG, SELFMAG) != 0 || header.e_ident[EI_CLASS] != ELFCLASS64 ||
        header.e_machine != EM_X86_64 || (header.e_type != ET_EXEC && header.e_type != ET_DYN) ||
        header.e_phentsize != sizeof(Elf64_Phdr) || header.e_phnum == 0 ||
        header.e_phoff > inode->size ||
        header.e_phnum * sizeof(Elf64_Phdr) > inode->size - header.e_phoff)
        return -ENOEXEC;
    for (unsigned i = 0; i < header.e_phnum && header.e_type == ET_EXEC; i++) {
        const Elf64_Phdr segment = segment_of(inode, i);
        if (is_in_world(&segment) && !may_overlap(&segment))
            return -ENOMEM;
    }
    return 0;
}

int64_t image_loader(const struct inode *inode, char *path, size_t bytes_max)
{
    *path = 0;
    for (unsigned i = 0; i < header_of(inode).e_phnum; i++) {
        const Elf64_Phdr segment = segment_of(inode, i);
        if (segment.p_type != PT_INTERP)
            continue;
        if (segment.p_filesz < 2 || segment.p_filesz > bytes_max ||
            inode_read(inode, segment.p_offset, path, segment.p_filesz) != segment.p_filesz ||
            path[segment.p_filesz - 1] != 0)
            return -ENOEXEC;
        return 0;
    }
    return 0;
}

bool image_executes_stack(const struct inode *inode)
{
    for (unsigned i = header_of(inode).e_phnum; i-- > 0;) {
        const Elf64_Phdr segment = segment_of(inode, i);
        if (segment.p_type == PT_GNU_STACK)
            return (segment.p_flags & PF_X) != 0;
    }
    return false;
}

/* What follows the file's bytes in their last page reads as zero. */
static int64_t clear_rest(uint64_t from)
{
    size_t bytes = PAGE_UP(from) - from;
    void *rest = program_write(from, &bytes);
    if (rest == NULL)
        return -ENOMEM;
    memset(rest, 0, bytes);
    return 0;
}

static int64_t check_segment(const Elf64_Phdr *segment)
{
    bool fits = segment->p_filesz <= segment->p_memsz && segment->p_memsz < PROGRAMS_END &&
                segment->p_vaddr < PROGRAMS_END;
    uint64_t within = segment->p_vaddr % PAGE_BYTES;
    return fits && (segment->p_filesz == 0 || within == segment->p_offset % PAGE_BYTES) ? 0
                                                                                        : -EINVAL;
}

/* The segment's bytes are the file's own frames; behind them stand zeros, which can be written to. */
static int64_t map_segment(struct space *space, struct inode *inode, const Elf64_Phdr *segment,
                           uint64_t base)
{
    uint64_t at = base + segment->p_vaddr, page = at & ~(PAGE_BYTES - 1);
    uint64_t file_end = at + segment->p_filesz, end = at + segment->p_memsz;
    unsigned executes = (segment->p_flags & PF_X) != 0 ? PROT_EXEC : 0;
    unsigned rights = ((segment->p_flags & PF_R) != 0 ? PROT_READ : 0u) |
                      ((segment->p_flags & PF_W) != 0 ? PROT_WRITE : 0u) | executes;
    const struct region content = {
        .inode = inode, .prot = rights, .offset = segment->p_offset & ~(PAGE_BYTES - 1)};
    const struct region more = {.prot = PROT_READ | PROT_WRITE | executes};
    uint64_t zeros = segment->p_filesz == 0 ? page : PAGE_UP(file_end);
    int64_t error = check_segment(segment);
    if (error == 0 && segment->p_filesz > 0)
        error = space_map(space, page, file_end - page, true, &content);
    if (error >= 0 && PAGE_UP(end) > zeros)
        error = space_map(space, zeros, PAGE_UP(end) - zeros, true, &more);
    if (error >= 0 && end > file_end && file_end < zeros && (rights & PROT_WRITE) != 0)
        error = clear_rest(file_end);
    return error < 0 ? error : 0;
}

/* Where a position-independent image goes, aligned as its segments ask. */
static uint64_t choose_base(const struct space *space, const struct inode *inode, uint64_t from)
{
    uint64_t alignment = PAGE_BYTES, bytes = 0;
    for (unsigned i = header_of(inode).e_phnum; i-- > 0;) {
        const Elf64_Phdr segment = segment_of(inode, i);
        if (segment.p_type != PT_LOAD || check_segment(&segment) != 0)
            continue;
        if (segment.p_align > alignment && (segment.p_align & (segment.p_align - 1)) == 0)
            alignment = segment.p_align;
        if (segment.p_vaddr + segment.p_memsz > bytes)
            bytes = segment.p_vaddr + segment.p_memsz;
    }
    return (from != 0 ? from : space_find_room(space, PAGE_UP(bytes))) & ~(alignment - 1);
}

int64_t image_map(struct space *space, struct inode *inode, uint64_t from, struct elf_image *image)
{
    const Elf64_Ehdr header = header_of(inode);
    uint64_t base = header.e_type == ET_EXEC ? 0 : choose_base(space, inode, from);
    *image = (struct elf_image){
        .base = base, .entry = base + header.e_entry, .header_count = header.e_phnum};
    int64_t error = image_check(inode); /* the file may have changed while exec waited */
    for (unsigned i = 0; i < header.e_phnum && error == 0; i++) {
        const Elf64_Phdr segment = segment_of(inode, i);
        if (segment.p_type != PT_LOAD)
            continue;
        uint64_t end = PAGE_UP(base + segment.p_vaddr + segment.p_memsz);
        image->end = end > image->end ? end : image->end;
        if (header.e_phoff >= segment.p_offset &&
            header.e_phoff - segment.p_offset < segment.p_filesz)
            image->headers = base + segment.p_vaddr + (header.e_phoff - segment.p_offset);
        error = map_segment(space, inode, &segment, base);
    }
    return error;
}
