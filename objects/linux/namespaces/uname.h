/* UTS namespaces, uname(2) and sysinfo(2). */
#ifndef OBJECTS_LINUX_NAMESPACES_UNAME_H
#define OBJECTS_LINUX_NAMESPACES_UNAME_H

#include <stddef.h>
#include <stdint.h>

#define SYSTEM_NAME_BYTES 65 /* with the NUL, as on Linux */

/* Host name and domain name of the initial UTS namespace. */
extern char system_names[2][SYSTEM_NAME_BYTES];

extern uint32_t system_name_changes[2]; /* change counters and wait channels */
/* A copy of the caller's, which `free` releases. NULL: there is no memory. */
struct uts_namespace *uts_namespace_new(void);
/* The host name (0) or domain name (1) in the caller's UTS namespace. */
char *system_name(unsigned which);
/* Truncates an overlong name. */
void system_set_name(unsigned which, const char *name, size_t bytes);

int64_t linux_uname(uint64_t user_at);
int64_t linux_sethostname(uint64_t name, int bytes);
int64_t linux_setdomainname(uint64_t name, int bytes);
int64_t linux_sysinfo(uint64_t user_at);

#endif
