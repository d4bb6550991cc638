/* The program as `init`, `reboot`, `poweroff` and `halt`, and by the other names that the package
 * systemd-sysv links to `systemctl`. The world (boot/boot.h), systemd and the command run
 * SERVICES_INIT with one word:
 *
 *   builtin   as process 1: start the enabled services, reap orphans, pass on requests to reboot
 *   systemd   as process 1: prepare the system, then become systemd
 *   image     start the service of an image's program, which will be process 1
 *   stop      stop all services of the built-in manager, in the reverse order of their start
 *   watch     keep the list of systemd's failed units (systemd/watch.h)
 *   await     print the system's state when its services have started; SIGALRM ends a long wait */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_INIT_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_INIT_H

/* With the arguments of main. Returns only if they are for the built-in `systemctl`. */
void init_dispatch(int count, char **words);

/* Before the fork for the command `key` of a unit: an image's program becomes process 1. */
void init_before_fork(const char *unit, const char *key);

#endif
