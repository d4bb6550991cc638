#include "objects/linux/memory/vdso.h"

#include <string.h>

#include "include/world/world_identity.h"
#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/linux/entry/registers.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/time/calls.h"

/* vdso.ld and vdso.S */
enum { ENTRIES_AT = 0x800, DIRECT_AT = 0x900, DIRECT_BYTES = 0x80, DIRECT_COUNT = 3 };
enum { CODE_END = DIRECT_AT + DIRECT_COUNT * DIRECT_BYTES };
enum { LOAD_BYTES = 7, JUMP_BYTES = 5, OPCODE_JUMP = 0xe9 };

static_assert(WORLD_HISTORY_VDSO_OFFSET + sizeof(uint64_t) == DIRECT_AT, "behind the entries");

extern const uint8_t vdso_image[], vdso_image_end[];

GATE(070, linux_clock_gettime);
GATE(071, linux_gettimeofday);
GATE(072, linux_time);
GATE(073, linux_clock_getres);

static struct inode vdso_inode;

/* Function n begins by loading entry n. The loads are searched for, because the linker of the
 * machine that built a running world has chosen their places. */
static void redirect(uint8_t page[CODE_END])
{
    static const uint8_t load[] = {0x48, 0x8b, 0x05}; /* mov DISTANCE(%rip), %rax */
    for (int32_t at = 0; at + LOAD_BYTES <= ENTRIES_AT; at++) {
        int32_t distance;
        memcpy(&distance, page + at + sizeof load, sizeof distance);
        const int64_t entry = ((int64_t)at + LOAD_BYTES + distance - ENTRIES_AT) / 8;
        if (memcmp(page + at, load, sizeof load) != 0 || entry < 0 || entry >= DIRECT_COUNT)
            continue;
        distance = DIRECT_AT + (int32_t)entry * DIRECT_BYTES - (at + JUMP_BYTES);
        page[at] = OPCODE_JUMP;
        memcpy(page + at + 1, &distance, sizeof distance);
    }
}

void vdso_update(void)
{
    const uint64_t history = abi_info()->history;
    uint8_t page[CODE_END] = {0};
    if (vdso_inode.open_count == 0)
        return;
    (void)inode_read(&vdso_inode, 0, page, ENTRIES_AT);
    memcpy(page + ENTRIES_AT, vdso_image + ENTRIES_AT, CODE_END - ENTRIES_AT);
    memcpy(page + WORLD_HISTORY_VDSO_OFFSET, &history, sizeof history);
    redirect(page);
    (void)inode_write(&vdso_inode, 0, page, sizeof page); /* it has its page, so this cannot fail */
}

uint64_t vdso_map(struct space *space)
{
    const size_t bytes = (size_t)(vdso_image_end - vdso_image);
    if (vdso_inode.open_count == 0) {
        if (inode_write(&vdso_inode, 0, vdso_image, bytes) < bytes)
            return 0;
        vdso_inode.open_count = 1;
        vdso_update();
    }
    const struct region what = {.inode = &vdso_inode, .prot = PROT_READ | PROT_EXEC};
    int64_t at = space_map(space, 0, PAGE_BYTES, false, &what);
    return at < 0 ? 0 : (uint64_t)at;
}

bool vdso_answer_jump(uint64_t address, const struct registers *registers, uint64_t *result)
{
    if (address == (uint64_t)gate_linux_clock_gettime)
        *result = (uint64_t)linux_clock_gettime((int)registers->rdi, registers->rsi);
    else if (address == (uint64_t)gate_linux_gettimeofday)
        *result = (uint64_t)linux_gettimeofday(registers->rdi, registers->rsi);
    else if (address == (uint64_t)gate_linux_time)
        *result = (uint64_t)linux_time(registers->rdi);
    else if (address == (uint64_t)gate_linux_clock_getres)
        *result = (uint64_t)linux_clock_getres((int)registers->rdi, registers->rsi);
    else
        return false;
    return true;
}
