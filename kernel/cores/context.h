/* Converts between a thread's context and what the processor loads. Portable, for tests. */
#ifndef EIDOLON_KERNEL_CORES_CONTEXT_H
#define EIDOLON_KERNEL_CORES_CONTEXT_H

#include <string.h>

#include "drivers/processor.h"
#include "kernel/cores/hardware.h"
#include "kernel/layout.h"
#include "kernel/trap.h"
#include "kernel/user/fpu_image.h"

static inline uint64_t core_loadable_base(uint64_t base)
{
    return user_is_canonical(base) ? base : 0;
}

/* Remove all that would fault in ring 0, or give ring 3 a privilege. */
static inline struct trap_frame core_context_to_frame(struct core_context *context)
{
    context->fs_base = core_loadable_base(context->fs_base);
    context->gs_base = core_loadable_base(context->gs_base);
    memset(context->fpu + FPU_MXCSR + 2, 0, 2);
    if (context->has_avx) {
        context->fpu[XSAVE_HEADER] &= XSAVE_X87_SSE_AVX;
        memset(context->fpu + XSAVE_HEADER + 1, 0, XSAVE_HEADER_BYTES - 1);
    }
    const struct abi_program *program = &context->program;
    return (struct trap_frame){
        .rax = program->rax,
        .rbx = program->rbx,
        .rcx = program->rcx,
        .rdx = program->rdx,
        .rsi = program->rsi,
        .rdi = program->rdi,
        .rbp = program->rbp,
        .rsp = program->rsp,
        .r8 = program->r8,
        .r9 = program->r9,
        .r10 = program->r10,
        .r11 = program->r11,
        .r12 = program->r12,
        .r13 = program->r13,
        .r14 = program->r14,
        .r15 = program->r15,
        .rip = program->rip < ABI_PROGRAMS_END ? program->rip : ABI_PROGRAMS_END, /* never mapped */
        .rflags = (program->flags & RFLAGS_OF_LINUX) | RFLAGS_ALWAYS_ONE | RFLAGS_INTERRUPT,
        .cs = SELECTOR_USER_CODE,
        .ss = SELECTOR_USER_DATA,
    };
}

static inline void core_context_from_frame(struct core_context *context,
                                           const struct trap_frame *frame)
{
    context->program = (struct abi_program){
        .rax = frame->rax,
        .rbx = frame->rbx,
        .rcx = frame->rcx,
        .rdx = frame->rdx,
        .rsi = frame->rsi,
        .rdi = frame->rdi,
        .rbp = frame->rbp,
        .rsp = frame->rsp,
        .r8 = frame->r8,
        .r9 = frame->r9,
        .r10 = frame->r10,
        .r11 = frame->r11,
        .r12 = frame->r12,
        .r13 = frame->r13,
        .r14 = frame->r14,
        .r15 = frame->r15,
        .own = context->program.own,
        .rip = frame->rip,
        .flags = (frame->rflags & RFLAGS_OF_LINUX) | RFLAGS_ALWAYS_ONE | RFLAGS_INTERRUPT,
    };
}

#endif
