#include "objects/linux/memory/program_memory.h"

#include <asm-generic/errno.h>
#include <string.h>

#include "include/abi/overlap.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/process/lending.h"

void *program_pointer(uint64_t at, size_t bytes)
{
    return (void *)(abi_overlaps(at, bytes) ? ABI_OVERLAP_WINDOW + at : at);
}

/* How many of the bytes can be used, without a gap. */
static size_t reach(uint64_t at, size_t bytes, bool writes)
{
    size_t done = 0;
    while (done < bytes && at + done < ABI_PROGRAMS_END &&
           space_reach(space_entered(), at + done, writes))
        done += PAGE_BYTES - (at + done) % PAGE_BYTES;
    return done < bytes ? done : bytes;
}

const void *program_read(uint64_t from, size_t *bytes)
{
    size_t wanted = *bytes;
    *bytes = reach(from, wanted, false);
    return *bytes == 0 && wanted > 0 ? NULL : program_pointer(from, *bytes);
}

void *program_write(uint64_t to, size_t *bytes)
{
    size_t wanted = *bytes;
    *bytes = reach(to, wanted, true);
    return *bytes == 0 && wanted > 0 ? NULL : program_pointer(to, *bytes);
}

void programs_stop_writing(const void *buffer, size_t bytes)
{
    const struct space *space = space_entered();
    if (lending_cpus() == 0 || space == NULL)
        return;
    uint64_t at = (uint64_t)buffer;
    if (at >= ABI_OVERLAP_WINDOW && at < ABI_OVERLAP_WINDOW + ABI_OVERLAP_END)
        at -= ABI_OVERLAP_WINDOW;
    for (const struct region *region = space_region(space, at);
         region != NULL && region->first < at + bytes; region = region->next) {
        if (region->shared || region->inode != NULL) /* even a private one shows the file's pages */
            lending_recall_all();
        else
            lending_recall_space(space_tables(space)->root);
    }
}

void program_copy(void *to, const void *from, size_t bytes)
{
    typedef volatile uint32_t __attribute__((aligned(1), may_alias)) any_u32;
    typedef volatile uint64_t __attribute__((aligned(1), may_alias)) any_u64;
    if (bytes == sizeof(uint32_t))
        *(any_u32 *)to = *(const any_u32 *)from;
    else if (bytes == sizeof(uint64_t))
        *(any_u64 *)to = *(const any_u64 *)from;
    else
        memcpy(to, from, bytes);
    __asm__ volatile("" : : "r"(to) : "memory");
}

int64_t program_compare_and_swap(uint64_t at, uint32_t expected, uint32_t value)
{
    size_t bytes = sizeof value;
    uint32_t *word = at % sizeof value == 0 ? program_write(at, &bytes) : NULL;
    if (word == NULL)
        return -EFAULT;
    if (__sync_bool_compare_and_swap(word, expected, value))
        return 0;
    programs_stop_writing(word, sizeof *word);
    return -EAGAIN;
}

bool program_take(void *to, uint64_t from, size_t bytes)
{
    size_t got = bytes;
    const void *at = program_read(from, &got);
    if (at != NULL && got > 0)
        program_copy(to, at, got);
    return got == bytes;
}

bool program_give(uint64_t to, const void *from, size_t bytes)
{
    size_t room = bytes;
    void *at = program_write(to, &room);
    if (at != NULL && room > 0)
        program_copy(at, from, room);
    return room == bytes;
}

int64_t program_take_growing(void *to, size_t bytes, uint64_t from, size_t reported_bytes,
                             size_t bytes_min)
{
    char given[PAGE_BYTES] = {0};
    if (reported_bytes < bytes_min || reported_bytes > sizeof given)
        return reported_bytes > sizeof given ? -E2BIG : -EINVAL;
    if (!program_take(given, from, reported_bytes))
        return -EFAULT;
    for (size_t i = bytes; i < reported_bytes; i++) {
        if (given[i] != 0)
            return -E2BIG;
    }
    memcpy(to, given, bytes);
    return 0;
}

int64_t program_take_text(char *to, uint64_t from, size_t bytes_max)
{
    for (size_t done = 0; done < bytes_max;) {
        size_t chunk = PAGE_BYTES - (from + done) % PAGE_BYTES;
        chunk = chunk < bytes_max - done ? chunk : bytes_max - done;
        const volatile char *at = program_read(from + done, &chunk);
        if (at == NULL)
            return -EFAULT;
        for (const size_t end = done + chunk; done < end; done++) {
            to[done] = *at++;
            if (to[done] == 0)
                return (int64_t)done;
        }
    }
    return -ENAMETOOLONG;
}
