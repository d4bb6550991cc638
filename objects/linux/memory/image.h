/* The ELF loader, like Linux's binfmt_elf. */
#ifndef OBJECTS_LINUX_MEMORY_IMAGE_H
#define OBJECTS_LINUX_MEMORY_IMAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct inode;
struct space;

struct elf_image {
    uint64_t base, end, entry;
    uint64_t headers, header_count; /* AT_PHDR, AT_PHNUM */
};

/* Validates the file; the functions below rely on it. 0; -ENOEXEC: not an executable for this
 * machine; -ENOMEM: its fixed addresses collide with [ABI_WORLD_BASE, ABI_OWN_END), where the Linux
 * layer and its page frames are mapped (include/abi/abi.h). */
int64_t image_check(const struct inode *inode);

/* Reads PT_INTERP; an empty path: none. 0 or -ENOEXEC. */
int64_t image_loader(const struct inode *inode, char *path, size_t bytes_max);

/* Whether PT_GNU_STACK asks for an executable stack. */
bool image_executes_stack(const struct inode *inode);

/* Maps it into `space`, which must be the current address space (space_enter). If it is
 * position-independent, it goes to `from`, or with 0 among the other mappings.
 * 0; -ENOMEM; -EINVAL: inconsistent headers. */
int64_t image_map(struct space *space, struct inode *inode, uint64_t from, struct elf_image *image);

#endif
