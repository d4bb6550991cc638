#include "objects/linux/tracing/regsets.h"

#include <asm-generic/errno.h>
#include <linux/elf.h>
#include <string.h>

#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/fpu.h"

#define FXSAVE_BYTES 512
#define USER_CS 0x33
#define USER_SS 0x2b

/* Words of struct user_regs_struct. Those before are in the order of struct registers. */
enum { ORIG_RAX = 15, RIP, CS, EFLAGS, RSP, SS, FS_BASE, GS_BASE };
enum { XSTATE_BV = FXSAVE_BYTES / 8, XSTATE_X87_AND_SSE = 3 };

static_assert(offsetof(struct registers, whole) == ORIG_RAX * sizeof(uint64_t), "r15 up to rdi");

static int64_t get_general(const struct task *task, uint64_t *words)
{
    const struct registers *registers =
        task->registers != NULL ? task->registers : &task->initial_registers;
    memset(words, 0, REGSET_GENERAL_WORDS * sizeof *words);
    memcpy(words, registers, ORIG_RAX * sizeof *words);
    words[ORIG_RAX] = (uint64_t)task_call(task);
    words[RIP] = registers->rip;
    words[CS] = USER_CS;
    words[EFLAGS] = registers->flags | FLAGS_ALWAYS;
    words[RSP] = registers->rsp;
    words[SS] = USER_SS;
    words[FS_BASE] = task->fs_base;
    words[GS_BASE] = task->gs_base;
    return REGSET_GENERAL_WORDS * sizeof *words;
}

static int64_t set_general(struct task *task, const uint64_t *words)
{
    struct registers *registers = task->registers;
    if ((uint16_t)words[CS] != USER_CS || (uint16_t)words[SS] != USER_SS ||
        words[FS_BASE] >= PROGRAM_END || words[GS_BASE] >= PROGRAM_END)
        return -EIO;
    memcpy(registers, words, ORIG_RAX * sizeof *words);
    task_set_call(task, (int64_t)words[ORIG_RAX]);
    registers->rip = words[RIP];
    registers->flags = (words[EFLAGS] & FLAGS_OF_PROGRAMS) | FLAGS_ALWAYS;
    registers->rsp = words[RSP];
    registers->whole |= registers->rcx != registers->rip;
    task->fs_base = words[FS_BASE];
    task->gs_base = words[GS_BASE];
    return 0;
}

int64_t regset_get(const struct task *task, uint32_t set, uint64_t *words)
{
    switch (set) {
    case NT_PRSTATUS:
        return get_general(task, words);
    case NT_PRFPREG:
        (void)fpu_get(task, (uint8_t *)words);
        return FXSAVE_BYTES;
    case NT_X86_XSTATE:
        return entry_xsave == 0 ? -ENODEV : (int64_t)fpu_get(task, (uint8_t *)words);
    default:
        return -EINVAL;
    }
}

int64_t regset_set(struct task *task, uint32_t set, uint64_t *words)
{
    if (set == NT_PRSTATUS)
        return set_general(task, words);
    if (set == NT_PRFPREG)
        words[XSTATE_BV] |= XSTATE_X87_AND_SSE;
    return fpu_set(task, (const uint8_t *)words) ? 0 : -EINVAL;
}
