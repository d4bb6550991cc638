/* Locked memory, stacks that grow, and the limits of both and of data. */
#include <linux/capability.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include "apart.h"

#define PAGE 4096ul
#define MIB (1ul << 20)

static void set_limit(__rlimit_resource_t resource, rlim_t soft)
{
    struct rlimit limit;
    if (getrlimit(resource, &limit) != 0)
        exit(1);
    limit.rlim_cur = soft;
    if (setrlimit(resource, &limit) != 0)
        exit(1);
}

static char *map(size_t bytes, int flags)
{
    return mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | flags, -1, 0);
}

static int mapped(const void *at)
{
    return at == MAP_FAILED ? -1 : 0;
}

static int is_locked(void *at)
{
    return msync(at, PAGE, MS_INVALIDATE) != 0 && errno == EBUSY;
}

static int is_resident(void *at)
{
    unsigned char page = 0;
    return mincore(at, PAGE, &page) == 0 && (page & 1) != 0;
}

static char *locked;

static void after_fork(void)
{
    SAY(is_locked(locked));
    SAY(is_locked(map(PAGE, 0)));
}

static void lock_ranges(void)
{
    set_limit(RLIMIT_MEMLOCK, 4 * PAGE);
    locked = map(8 * PAGE, 0);
    SAY(mlock2(locked, PAGE, MLOCK_ONFAULT));
    SAY(is_resident(locked));
    SAY(mlock(locked, 3 * PAGE));
    SAY(is_resident(locked + 2 * PAGE));
    SAY(mlock(locked + 4 * PAGE, 2 * PAGE));
    SAY(mlock(locked + PAGE, 3 * PAGE));
    SAY(madvise(locked, PAGE, MADV_DONTNEED));
    SAY(mapped(map(PAGE, MAP_LOCKED)));
    SAY(mapped(mremap(locked, 4 * PAGE, 5 * PAGE, MREMAP_MAYMOVE)));
    SAY(munlock(locked + PAGE, 7 * PAGE));
    SAY(is_locked(locked + PAGE));
    locked = mremap(locked, PAGE, 2 * PAGE, MREMAP_MAYMOVE);
    SAY(is_locked(locked + PAGE));
    SAY(mlockall(MCL_CURRENT));
    SAY(mlockall(MCL_FUTURE));
    SAY(is_locked(map(PAGE, 0)));
    in_child(after_fork);
    SAY(munlockall());
    after_fork();
    set_limit(RLIMIT_MEMLOCK, 0);
    SAY(mlock(locked, PAGE));
    SAY(mapped(map(PAGE, MAP_LOCKED)));
}

static void use_12_mib_of_stack(void)
{
    volatile char field[12 * MIB];
    field[0] = 1;
    SAY(field[0]);
}

static void limit_data(void)
{
    set_limit(RLIMIT_DATA, 16 * MIB);
    SAY(mapped(map(10 * MIB, 0)));
    SAY(mapped(map(10 * MIB, 0)));
    SAY(mapped(mmap(NULL, 10 * MIB, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)));
}

static void grow_mapping(void)
{
    const int flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED | MAP_GROWSDOWN;
    char *below = map(4 * MIB, 0);
    SAY(munmap(below + PAGE, 4 * MIB - PAGE));
    volatile char *stack = mmap(below + 3 * MIB, PAGE, PROT_READ | PROT_WRITE, flags, -1, 0);
    SAY(*(stack - MIB) = 7);
    SAY(*(volatile char *)(below + MIB / 2)); /* within the gap */
}

int main(void)
{
    struct __user_cap_header_struct head = {_LINUX_CAPABILITY_VERSION_3, 0};
    struct __user_cap_data_struct none[2] = {{0}};
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
    SAY(syscall(SYS_capset, &head, none));
    set_limit(RLIMIT_CORE, 0);
    in_child(lock_ranges);
    set_limit(RLIMIT_STACK, 8 * MIB);
    in_child(use_12_mib_of_stack);
    set_limit(RLIMIT_STACK, 16 * MIB);
    in_child(use_12_mib_of_stack);
    in_child(limit_data);
    in_child(grow_mapping);
    return 0;
}
