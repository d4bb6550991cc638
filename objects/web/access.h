/* Authentication of browsers.
 *
 * An administrator requests a one-time link, valid for WEB_LINK_S. The page exchanges it for a key,
 * keeps that in its origin's storage, and sends it with each WebSocket. A cookie would not do:
 * browsers send those to every port of a host (RFC 6265, 8.5), and so to every forwarded server.
 *
 * Links and keys have a scope: the whole desktop, or the screen of one user. When their table is
 * full, the least recently used entry is revoked.
 *
 * All links, keys and WebSockets end when the ssh host key changes, as in a key rotation or a
 * clone, and when an administrator is removed. A rewind does not bring them back, because the
 * kernel keeps those keys current.
 *
 * Other sites can make a browser send requests. So Host must be a loopback name (against DNS
 * rebinding), and a WebSocket's Origin must match it. */
#ifndef OBJECTS_WEB_ACCESS_H
#define OBJECTS_WEB_ACCESS_H

#include <stdbool.h>

#include "include/world/screen.h"
#include "objects/web/http.h"

#define ACCESS_KEY_BYTES 32u /* hex digits of a link or key: 128 bits */
#define ACCESS_DESKTOP ""    /* the scope that opens everything; any other is a valid user name */

/* Create a link, and return it NUL-terminated. */
void access_new_link(const char *scope, char link[ACCESS_KEY_BYTES + 1]);

/* Exchange a link for a NUL-terminated key. Returns its scope, borrowed until the next exchange.
 * NULL: the link is unknown, used or expired. */
const char *access_take_link(struct http_text link, char key[ACCESS_KEY_BYTES + 1]);

/* Is this a key of exactly this scope? */
bool access_is_known(struct http_text key, const char *scope);

/* In each round of the scheduler: end all access if the cluster's keys require it. */
void access_poll(void);
bool access_poll_is_due(void);
/* After a rewind, in which a link that was used since would be unused again. */
void access_end_links(void);

/* Is Host a loopback name, and does Origin, if present, match it? */
bool access_is_local(const struct http_request *request);

#endif
