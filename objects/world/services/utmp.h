/* Records of logins in /run/utmp and /var/log/wtmp, for `who` and `last` (utmp(5)). A file that
 * does not exist is not created. Nothing waits. */
#ifndef OBJECTS_WORLD_SERVICES_UTMP_H
#define OBJECTS_WORLD_SERVICES_UTMP_H

struct inode;

/* `host`: where the user comes from, up to the first blank; it may be empty. */
void utmp_log_in(int process, const struct inode *terminal, const char *user, const char *host);
void utmp_log_out(int process);

#endif
