/* NUMA memory policies, with the first node only. */
#include <linux/mempolicy.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "said.h"

static void show(const void *address, long flags)
{
    int mode = -1;
    unsigned long nodes[16] = {6};
    if (SAY(syscall(SYS_get_mempolicy, &mode, nodes, 1025l, address, flags)) == 0)
        printf("mode %x, node 0: %lu\n", (unsigned)mode, nodes[0] & 1);
}

int main(void)
{
    char *pages = mmap(NULL, 3 * 4096ul, PROT_READ, MAP_ANONYMOUS | MAP_PRIVATE, -1, 0);
    const unsigned long first = 1;
    for (int mode = MPOL_DEFAULT; mode <= MPOL_LOCAL; mode++) {
        for (int flags = 0; flags < 4; flags++) {
            for (long maxnode = 0; maxnode < 3; maxnode++) {
                if (SAY(syscall(SYS_set_mempolicy, mode | flags << 14, &first, maxnode)) == 0)
                    show(NULL, 0);
            }
        }
    }
    SAY(syscall(SYS_set_mempolicy, 99, &first, 2l));
    SAY(syscall(SYS_set_mempolicy, MPOL_BIND, nowhere, 2l));
    show(NULL, MPOL_F_NODE);
    SAY(syscall(SYS_set_mempolicy, MPOL_INTERLEAVE, &first, 2l));
    SAY(munmap(pages + 8192, 4096));
    SAY(syscall(SYS_mbind, pages + 1, 1l, (long)MPOL_BIND, &first, 2l, 0));
    SAY(syscall(SYS_mbind, pages, 9000l, (long)MPOL_BIND, &first, 2l, 0));
    SAY(syscall(SYS_mbind, pages, 1l, (long)MPOL_BIND, &first, 2l, 64));
    SAY(syscall(SYS_mbind, pages, 0l, (long)MPOL_BIND, &first, 2l, 0));
    SAY(syscall(SYS_mbind, pages, 1l, (long)MPOL_BIND, &first, 2l, 0));
    (void)fflush(stdout);
    if (fork() != 0)
        return wait(NULL) < 0;
    for (long flags = 0; flags < 9; flags++)
        show(NULL, flags);
    show(pages, 0);
    show(pages, MPOL_F_ADDR);
    show(pages + 4096, MPOL_F_ADDR);
    return 0;
}
