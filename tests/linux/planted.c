/* Defects planted in the world's own code. Linked into build/tests/linux_planted.elf.
 *
 * rename(2) to one of the names below renames the file, and then fails as the name says. Data that
 * arrives for PLANTED_PORT makes lwIP fault. Two names do not fail: "renamed" leaks a block, and
 * "/old-inotify" ages the inotify instance at OLD_INOTIFY by nearly 2^31 watches. */
#include <lwip/priv/tcp_priv.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/threads.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"

#define PLANTED_PORT 8001
#define OLD_INOTIFY 100

int64_t __real_linux_rename(uint64_t from, uint64_t to);
int64_t __wrap_linux_rename(uint64_t from, uint64_t to);
u32_t __real_tcp_update_rcv_ann_wnd(struct tcp_pcb *pcb);
u32_t __wrap_tcp_update_rcv_ann_wnd(struct tcp_pcb *pcb);

static void write_to(uint64_t address)
{
    __asm__ volatile("movb $1, (%0)" : : "r"(address) : "memory");
}

static void overrun_stack(void)
{
    memset(thread_current()->stack + ABI_PAGE_BYTES - 64, 0, 64);
}

static void wait_for_commit(void)
{
    const int64_t epoch = abi_call(ABI_CALL_COMMIT, 0, 0, 0);
    while (abi_call(ABI_CALL_COMMIT, (uint64_t)epoch, 0, 0) == 0)
        continue;
}

int64_t __wrap_linux_rename(uint64_t from, uint64_t to)
{
    char name[16] = "";
    if (program_take_text(name, to, sizeof name) < 0)
        return __real_linux_rename(from, to);
    const int64_t result = __real_linux_rename(from, to);
    CHECK(strcmp(name, "/undo-check") != 0);
    if (strcmp(name, "/undo-null") == 0)
        write_to(8);
    if (strcmp(name, "/undo-code") == 0)
        write_to(ABI_IMAGE_BASE);
    if (strcmp(name, "/undo-trap") == 0)
        __builtin_trap();
    if (strcmp(name, "/undo-jump") == 0)
        __asm__ volatile("call *%0" : : "r"(8ull) : "memory");
    if (strcmp(name, "/undo-stack") == 0) {
        overrun_stack();
        thread_yield();
    }
    if (strcmp(name, "/committed") == 0) {
        wait_for_commit();
        write_to(8);
    }
    if (strcmp(name, "/then-yield") == 0 || strcmp(name, "/then-park") == 0) {
        wait_for_commit();
        overrun_stack();
        if (strcmp(name, "/then-yield") == 0)
            thread_yield();
        else
            (void)thread_park(name, 0);
    }
    if (strcmp(name, "renamed") == 0)
        __asm__ volatile("" : : "r"(malloc(1)));
    // NOLINTNEXTLINE(clang-analyzer-unix.Malloc)
    if (strcmp(name, "/old-inotify") == 0) /* last_number follows a pointer */
        ((int *)file_of(OLD_INOTIFY)->state)[2] = INT32_MAX - 1;
    if (strcmp(name, "/unwatched") == 0)
        abi_require(ABI_CALL_FAULT, 0, 0, 0); /* the watchdog has no handler then */
    while (strcmp(name, "/endless") == 0 || strcmp(name, "/unwatched") == 0)
        __asm__ volatile("" ::: "memory");
    return result;
}

u32_t __wrap_tcp_update_rcv_ann_wnd(struct tcp_pcb *pcb)
{
    if (pcb == tcp_input_pcb && pcb->local_port == PLANTED_PORT)
        write_to(8);
    return __real_tcp_update_rcv_ann_wnd(pcb);
}
