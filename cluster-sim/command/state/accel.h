/* Chooses QEMU's accelerator for a node: emulation (TCG), which works everywhere, or KVM.
 *
 * `auto`, the default of new clusters, decides each time a node starts and stores nothing, so it
 * follows changes of the machine. A processor on which a world could read the kernel's memory
 * (Meltdown) gets emulation: the kernel stays mapped while a world runs. So does one that lacks
 * what a world for Linux programs needs. */
#ifndef EIDOLON_COMMAND_ACCEL_H
#define EIDOLON_COMMAND_ACCEL_H

#include <stdbool.h>

#include "include/status.h"

struct cluster;

/* The CPU model, as QEMU and libvirt name it. All nodes share it, because programs detect CPU
 * features at their start and may resume on any node. QEMU 7.2 emulates all of it; KVM supports it
 * since Intel's Broadwell (2014) and AMD's Zen (2017). */
#define ACCEL_PROCESSOR "Westmere,+fsgsbase,+rdrand,+rdtscp,+smap,+smep,+umip"
/* What `create --cpu x86-64-v3` adds. Without xsaveopt the emulator hangs when OSXSAVE is set. */
#define ACCEL_CPU_V3 ",+xsave,+xsaveopt,+avx,+avx2,+fma,+f16c,+bmi1,+bmi2,+movbe,+abm"
/* What `create --protection-keys` adds. */
#define ACCEL_KEYS ",+pku"

enum accel { ACCEL_TCG, ACCEL_KVM, ACCEL_AUTO };

/* False: `text` names none of them. */
MUST_CHECK bool accel_parse(const char *text, unsigned *accel);
const char *accel_name(unsigned accel);

/* The CPU model of the nodes of `cluster`. */
const char *accel_processor(const struct cluster *cluster);

/* For a new cluster or a newly installed node: replace ACCEL_KVM by emulation where KVM is unsafe
 * or insufficient, and say so. */
void accel_settle(struct cluster *cluster);

/* If `accel` is ACCEL_AUTO and this machine offers no KVM, say why and how to get it. */
void accel_explain(unsigned accel);

/* Would a node of `cluster` try KVM on this machine? Starts nothing and prints nothing. */
MUST_CHECK bool accel_tries_kvm(const struct cluster *cluster);

/* Shall a node that starts now use KVM? For ACCEL_AUTO this boots the file `kernel` by the program
 * `qemu`, for at most COMMAND_ACCEL_PROOF_MS. If a processor with VMX or SVM is not used, it says
 * why. */
MUST_CHECK bool accel_choose_kvm(const struct cluster *cluster, const char *qemu,
                                 const char *kernel);

#endif
