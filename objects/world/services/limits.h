/* Bounds of what the personality does for a system's names and services, each with its reason. */
#ifndef OBJECTS_WORLD_SERVICES_LIMITS_H
#define OBJECTS_WORLD_SERVICES_LIMITS_H

#define OWN_TEXT_BYTES_MAX (1u << 20) /* of a file that is read whole: a longer one is left alone */
#define ARRIVAL_PORTS_BYTES_MAX 256   /* of their list: 32, as the command takes them, and more */

#define SYSLOG_MESSAGE_BYTES_MAX 8192 /* the rest is dropped, as by rsyslog */
#define SYSLOG_ANCESTORS_MAX 32       /* of a sender, among which its keeper is looked for */

#endif
