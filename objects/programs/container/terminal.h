/* The pseudo-terminal of a service with `tty: true`. The container creates it in its own /dev/pts,
 * so that it has a name there, and sends it to the supervisor, which logs its output. */
#ifndef OBJECTS_PROGRAMS_CONTAINER_TERMINAL_H
#define OBJECTS_PROGRAMS_CONTAINER_TERMINAL_H

/* Both are -1 if there is none. */
struct terminal {
    int master; /* non-blocking */
    int slave;  /* held, so that the master sees no hangup when the program closes its own */
};

/* Makes a new one the controlling terminal and the standard streams of the caller, a session
 * leader, and sends it over the Unix socket. */
void terminal_create(int socket);
/* Waits for it. There is none if the peer closes the socket first. */
struct terminal terminal_receive(int socket);
void terminal_close(struct terminal *terminal);

#endif
