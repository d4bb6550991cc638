/* Applies sysctl.d(5) and /etc/sysctl.conf at a boot without systemd, by the system's `sysctl`. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_BOOT_SYSCTL_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_BOOT_SYSCTL_H

/* Names each line that has no effect on standard error, and continues. */
void boot_sysctl_apply(void);

#endif
