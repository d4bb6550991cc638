/* Where a program's parts are: in Linux's order, and elsewhere in each run unless it asks not. */
#include <stdint.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/personality.h>
#include <sys/wait.h>

#include "said.h"

enum { STACK, HEAP, MAPPING, VDSO, PARTS, RUNS = 4 };

static const char *const names[PARTS] = {"stack", "heap", "mapping", "vdso"};

static uintptr_t reserve(size_t bytes)
{
    return (uintptr_t)mmap(NULL, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
}

static int write_addresses(void)
{
    uintptr_t addresses[PARTS] = {(uintptr_t)addresses, (uintptr_t)sbrk(0), reserve(1),
                                  getauxval(AT_SYSINFO_EHDR)};
    return write(STDOUT_FILENO, addresses, sizeof addresses) != sizeof addresses;
}

static void read_addresses(uintptr_t addresses[PARTS])
{
    int ends[2];
    if (pipe(ends) != 0)
        exit(1);
    if (fork() == 0) {
        dup2(ends[1], STDOUT_FILENO);
        execl("/proc/self/exe", "layout", "child", NULL);
        _exit(1);
    }
    close(ends[1]);
    if (read(ends[0], addresses, PARTS * sizeof *addresses) <= 0 || wait(NULL) < 0)
        exit(1);
}

static void compare_runs(void)
{
    uintptr_t runs[RUNS][PARTS];
    for (int run = 0; run < RUNS; run++)
        read_addresses(runs[run]);
    for (int part = 0; part < PARTS; part++) {
        int moves = 0;
        for (int run = 1; run < RUNS; run++)
            moves |= runs[run][part] != runs[0][part];
        printf("the %s %s\n", names[part], moves ? "moves" : "stays");
    }
}

int main(int count, char **words)
{
    if (count > 1)
        return write_addresses();
    const uintptr_t first = reserve(1ul << 30), second = reserve(1ul << 30);
    SAY(second < first && first < (uintptr_t)words && (uintptr_t)sbrk(0) < second);
    SAY(reserve(1ul << 45) != (uintptr_t)MAP_FAILED);
    compare_runs();
    SAY(personality(ADDR_NO_RANDOMIZE));
    compare_runs();
    return 0;
}
