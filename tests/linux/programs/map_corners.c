/* Corners of the calls for mappings. */
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/syscall.h>

#include "said.h"

#define PAGE 4096ul

static char *map(size_t pages, int flags)
{
    return mmap(NULL, pages * PAGE, PROT_READ | PROT_WRITE, MAP_ANONYMOUS | flags, -1, 0);
}

/* Present, swapped, of a file; exclusive. */
static uint64_t page_flags(int pagemap, const char *at)
{
    uint64_t entry = 0;
    SAY(pread(pagemap, &entry, 8, (off_t)((uintptr_t)at / PAGE * 8)));
    return entry >> 56 & 0xe1;
}

int main(void)
{
    char *shared = map(2, MAP_SHARED), *own = map(3, MAP_PRIVATE), *target = map(1, MAP_PRIVATE);
    const int pagemap = open("/proc/self/pagemap", O_RDONLY);
    unsigned char resident = 9;
    SAY(mincore(shared, 1, &resident) == 0 && resident == 0);
    SAY(page_flags(pagemap, shared));
    *shared = *own = 1;
    SAY(mincore(shared, 1, &resident) == 0 && resident == 1);
    SAY(page_flags(pagemap, shared));
    SAY(page_flags(pagemap, own));
    SAY(read(pagemap, shared, 7));
    SAY(pread(pagemap, shared, 8, 1l << 60));

    SAY(mremap(shared, 0, PAGE, 0));
    SAY(mprotect(own + 2 * PAGE, PAGE, PROT_NONE));
    SAY(mremap(own, 3 * PAGE, PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, target) == target);
    SAY(*target);
    SAY(msync(own + 2 * PAGE, PAGE, 0));
    SAY(mlock(target, PAGE));
    SAY(syscall(SYS_mremap, target, PAGE, PAGE, MREMAP_MAYMOVE | MREMAP_DONTUNMAP, 0l) > 0);
    SAY(msync(target, PAGE, MS_INVALIDATE));

    aio_context_t context = 0;
    SAY(syscall(SYS_io_setup, 1, &context));
    SAY(mremap((void *)context, PAGE, 999 * PAGE, MREMAP_MAYMOVE));

    struct shmid_ds state;
    const int segment = shmget(IPC_PRIVATE, 4 * PAGE, 0600);
    char *attached = shmat(segment, NULL, 0);
    SAY(shmctl(segment, IPC_RMID, NULL));
    SAY(munmap(attached, PAGE) + munmap(attached + 2 * PAGE, PAGE));
    SAY(shmdt(attached + PAGE));
    SAY(shmdt(attached));
    SAY(shmctl(segment, IPC_STAT, &state));
    return 0;
}
