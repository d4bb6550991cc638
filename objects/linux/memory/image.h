/* Programs as files have them (ELF), and their places in a space. */
#ifndef OBJECTS_LINUX_MEMORY_IMAGE_H
#define OBJECTS_LINUX_MEMORY_IMAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct inode;
struct space;

struct elf_image {
    uint64_t base, end, entry;
    uint64_t headers, header_count; /* where the program finds its own, and how many */
};

/* 0; -ENOEXEC: it is none for this machine; -ENOMEM: it has a fixed place where the world's own memory
 * is. All else that is said of such a file relies on this. */
int64_t image_check(const struct inode *inode);

/* The program that is to load this one; an empty path: none. 0, or -ENOEXEC. */
int64_t image_loader(const struct inode *inode, char *path, size_t bytes_max);

/* Whether PT_GNU_STACK asks for an executable stack. */
bool image_executes_stack(const struct inode *inode);

/* Into a space that was entered, at `from` if the program may stand anywhere. 0; -ENOMEM;
 * -EINVAL: it contradicts itself. */
int64_t image_map(struct space *space, struct inode *inode, uint64_t from, struct elf_image *image);

#endif
