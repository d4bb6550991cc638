/* Faults of the processor itself: machine checks, and the Meltdown vulnerability. */
#ifndef EIDOLON_KERNEL_CPU_FAULTS_H
#define EIDOLON_KERNEL_CPU_FAULTS_H

#include <stdbool.h>

/* Log and clear what the machine-check banks have kept over the reset, and enable them. */
void cpu_faults_init(void);
/* The same on another core, without the log. */
void cpu_faults_enable(void);

/* Log the errors in the machine-check banks. Callable from a trap. */
void cpu_faults_log(void);

/* Can ring 3 read the kernel's memory? False under a hypervisor that hides the answer. */
bool cpu_faults_has_meltdown(void);

/* Does a hypervisor hide that answer? */
bool cpu_faults_is_meltdown_hidden(void);

#endif
