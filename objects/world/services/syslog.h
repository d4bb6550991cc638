/* /dev/log in a world without systemd. Each message of syslog(3) becomes a line in the log of its
 * sender's service, or else in the log SERVICES_OTHERS_LOG. No process serves it. A syslog daemon
 * may replace the socket with its own. */
#ifndef OBJECTS_WORLD_SERVICES_SYSLOG_H
#define OBJECTS_WORLD_SERVICES_SYSLOG_H

/* Create the socket, unless somebody listens there. */
void syslog_listen(void);

/* Remove it, so that journald can have the name. */
void syslog_leave(void);

#endif
