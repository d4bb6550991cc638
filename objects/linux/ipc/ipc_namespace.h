/* IPC namespaces (ipc_namespaces(7)). System V objects share global tables and limits; each is
 * tagged with its namespace's number. */
#ifndef OBJECTS_LINUX_IPC_IPC_NAMESPACE_H
#define OBJECTS_LINUX_IPC_IPC_NAMESPACE_H

#include <stdint.h>

struct volume;

#define IPC_NAMESPACE_GONE UINT16_MAX /* tags an attached segment whose namespace is gone */

/* 0 or -ENOMEM. Fewer than NAMESPACES_MAX exist. */
int64_t ipc_namespace_new(void **content);
/* Also removes its IPC objects. */
void ipc_namespace_free(void *content);

/* The caller's namespace: its number (0 for the initial one), and its POSIX message queues. */
uint32_t ipc_namespace_number(void);
struct volume *ipc_namespace_queues(void);

#endif
