/* Bounds of namespaces, with their reasons. */
#ifndef OBJECTS_LINUX_NAMESPACES_LIMITS_H
#define OBJECTS_LINUX_NAMESPACES_LIMITS_H

/* Of all kinds together: four for each process. Only CAP_SYS_ADMIN makes any. */
#define NAMESPACES_MAX 2048

#endif
