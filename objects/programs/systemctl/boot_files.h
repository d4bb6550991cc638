/* The files that a boot changes before any service starts. Failures go to standard error, and the
 * boot continues. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_BOOT_FILES_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_BOOT_FILES_H

/* Create a world-readable file or a symlink, and its parent directories. */
void boot_files_write(const char *path, const char *text);
void boot_files_link(const char *path, const char *target);

/* Remove what the last boot left below `directory`. Directories stay, as nothing may make them
 * again, and so do the ids of dynamic users and the files of other mounts. */
void boot_files_clear(const char *directory);

/* At the first boot: set aside the policy-rc.d with which Debian's images forbid all services. */
void boot_files_allow_services(void);

/* Divert `systemctl` and `journalctl`, so that dpkg does not replace the built-in ones while they
 * manage services; begin a new utmp. */
void boot_files_for_builtin(void);
/* Undo those diversions, and put systemd's own programs in place. */
void boot_files_for_systemd(void);

#endif
