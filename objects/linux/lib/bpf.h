/* Classic BPF: the checker and the interpreter, for seccomp and for socket filters.
 *
 * A checked program jumps only forwards, so a run takes at most BPF_MAXINSNS steps. Neither function
 * allocates or waits. */
#ifndef OBJECTS_LINUX_LIB_BPF_H
#define OBJECTS_LINUX_LIB_BPF_H

#include <linux/filter.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum bpf_use {
    BPF_FOR_SOCKET,  /* loads are big-endian, of any size and at any offset */
    BPF_FOR_SECCOMP, /* loads are aligned, native words of a struct seccomp_data */
};

/* What a program reads. All of it is borrowed. */
struct bpf_input {
    const void *data;
    uint32_t bytes;
    /* Loads `bytes` (1, 2 or 4) at an offset outside of `data`, such as SKF_AD_OFF + SKF_AD_PROTOCOL.
     * If it is NULL or returns false, the program returns 0. */
    bool (*load_other)(const struct bpf_input *input, int32_t offset, unsigned bytes,
                       uint32_t *value);
    const void *context;  /* for load_other */
    uint32_t *words_read; /* only for seccomp: gets a bit for each word of `data` that is loaded */
};

/* Whether Linux accepts these `count` instructions. */
bool bpf_check(const struct sock_filter *program, size_t count, enum bpf_use use);
/* The result of a program that bpf_check has accepted for the same use. */
uint32_t bpf_run(const struct sock_filter *program, enum bpf_use use,
                 const struct bpf_input *input);

#endif
