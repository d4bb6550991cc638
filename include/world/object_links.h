/* The interface between the command and the relay of object links (objects/programs/relay).
 *
 * `RELAY_PROGRAM control` reads one JSON-RPC request from standard input, and prints the reply.
 *
 *   method   params                     result
 *   grant    path, methods?             {id, token}; the token has no address
 *   revoke   ids                        those of them that existed
 *   link     path, address, token?      null
 *   unlink   path                       null
 *   list                                {grants, links}, as in docs/object-protocol.md */
#ifndef EIDOLON_OBJECT_LINKS_H
#define EIDOLON_OBJECT_LINKS_H

#define RELAY_PROGRAM "/usr/lib/eidolon/relay"
#define RELAY_STORE "/var/lib/eidolon/links" /* each grant is a file `grants/ID` there */
#define RELAY_TOKEN_PREFIX "eidolon1-"

enum {
    RELAY_PORT = 707, /* privileged, so that no user can take it while the relay restarts */
    RELAY_ID_DIGITS = 16,
    RELAY_TOKEN_DIGITS = 96, /* after the prefix */
};

#endif
