/* What a program is told of the machine that it runs on. */
#ifndef OBJECTS_LINUX_NAMESPACES_UNAME_H
#define OBJECTS_LINUX_NAMESPACES_UNAME_H

#include <stddef.h>
#include <stdint.h>

#define SYSTEM_NAME_BYTES 65 /* with a zero, as Linux has it */

/* Of the host, and of its domain, in the first UTS namespace. */
extern char system_names[2][SYSTEM_NAME_BYTES];

extern uint32_t system_name_changes[2]; /* how often each was set; events */
/* A copy of the caller's, which `free` releases. NULL: there is no memory. */
struct uts_namespace *uts_namespace_new(void);
/* Of the host (0) or its domain, in the caller's UTS namespace. */
char *system_name(unsigned which);
/* Likewise; a longer one is cut. */
void system_set_name(unsigned which, const char *name, size_t bytes);

int64_t linux_uname(uint64_t user_at);
int64_t linux_sethostname(uint64_t name, int bytes);
int64_t linux_setdomainname(uint64_t name, int bytes);
int64_t linux_sysinfo(uint64_t user_at);

#endif
