/* What CPUID answers: the features of ACCEL_PROCESSOR and no others, so that a world moves between
 * native nodes and QEMU's. */
#ifndef EIDOLON_TESTS_NATIVE_CPU_MODEL_H
#define EIDOLON_TESTS_NATIVE_CPU_MODEL_H

#include "drivers/processor.h"

/* Read the host's answers, while CPUID does not fault. Fails if the host lacks a feature. */
void cpu_model_create(void);

struct cpuid_result cpu_model_answer(uint32_t leaf, uint32_t subleaf);

#endif
