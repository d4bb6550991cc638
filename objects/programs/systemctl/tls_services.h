/* Finds the services whose random number generator a rewind, a restore or a clone has copied. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_TLS_SERVICES_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_TLS_SERVICES_H

/* Prints each service with a process that maps a TLS library, one a line, under either manager.
 * Returns an exit code. */
int tls_services_print(void);

#endif
