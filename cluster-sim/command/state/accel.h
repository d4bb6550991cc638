/* Chooses QEMU's accelerator for a node: emulation (TCG), which works everywhere, or KVM.
 *
 * `auto`, the default of new clusters, decides each time a node starts and stores nothing, so it
 * follows changes of the machine. It avoids KVM on a processor with Meltdown, as the kernel stays
 * mapped while a world runs; `kvm` only warns there. A processor that lacks what the world's
 * programs need always gets emulation. */
#ifndef EIDOLON_COMMAND_ACCEL_H
#define EIDOLON_COMMAND_ACCEL_H

#include <stdbool.h>
#include <stdint.h>

#include "cluster-sim/command/base/outcome.h"
#include "include/status.h"

struct cluster;

/* The CPU model, as QEMU and libvirt name it. All nodes share it, because programs detect CPU
 * features at their start and may resume on any node. QEMU 7.2 emulates all of it; KVM supports it
 * since Intel's Broadwell (2014) and AMD's Zen (2017). */
#define ACCEL_PROCESSOR "Westmere,+fsgsbase,+rdrand,+rdtscp,+smap,+smep,+umip"
/* What `create --cpu x86-64-v3` adds. Without xsaveopt the emulator hangs when OSXSAVE is set. */
#define ACCEL_CPU_V3 ",+xsave,+xsaveopt,+avx,+avx2,+fma,+f16c,+bmi1,+bmi2,+movbe,+abm"
/* For a stored cluster with `protection_keys`. */
#define ACCEL_KEYS ",+pku"

enum accel { ACCEL_TCG, ACCEL_KVM, ACCEL_AUTO };

/* False: `text` names none of them. */
MUST_CHECK bool accel_parse(const char *text, unsigned *accel);
const char *accel_name(unsigned accel);

/* *level is an enum boot_cpu_level, and stays without `text`. USAGE: it names none; reported. */
MUST_CHECK enum outcome accel_parse_cpu_level(const char *text, unsigned *level);
const char *accel_cpu_level_name(unsigned level);
/* The highest level that a node of `cluster` can have on this machine without losing KVM. */
uint8_t accel_cpu_level_max(const struct cluster *cluster);

/* The CPU model of the nodes of `cluster`. */
const char *accel_processor(const struct cluster *cluster);

/* Why this machine's processor is unsafe or insufficient for `cluster` under KVM; or NULL. */
const char *accel_objection(const struct cluster *cluster);

/* FAILED: `accel` is ACCEL_KVM, which this machine lacks; reported. */
MUST_CHECK enum outcome accel_require(unsigned accel);

/* For a new cluster or node: print why ACCEL_AUTO finds no KVM here, or why ACCEL_KVM is unsafe. */
void accel_explain(unsigned accel);

/* Would a node of `cluster` try KVM on this machine? Starts nothing and prints nothing. */
MUST_CHECK bool accel_tries_kvm(const struct cluster *cluster);

/* Shall a node that starts now use KVM? For ACCEL_AUTO this runs the command line `probe`, for at
 * most COMMAND_ACCEL_PROOF_MS. It must boot the kernel without a boot configuration, with the log
 * on standard output. If a processor with VMX or SVM is not used, the reason is printed. */
MUST_CHECK bool accel_choose_kvm(const struct cluster *cluster, const char *const probe[]);

#endif
