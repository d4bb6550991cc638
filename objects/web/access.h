/* Who may enter by browser.
 *
 * The cluster's owner asks for a link, which is good once and for WEB_LINK_S. Who opens it gets a
 * cookie, which is good until WEB_COOKIES_MAX newer ones were given. Cookies do not know ports, so
 * each world's has a name of its own.
 *
 * Links and cookies have a scope: the whole desktop, or the screen of one user. A browser keeps a
 * cookie for each scope.
 *
 * A browser also sends what other pages ask it to. So the page's address must be this machine's own
 * (otherwise a name that leads here would do), and what opens a WebSocket must come from there. */
#ifndef OBJECTS_WEB_ACCESS_H
#define OBJECTS_WEB_ACCESS_H

#include <stdbool.h>

#include "include/screen.h"
#include "objects/web/http.h"

#define ACCESS_KEY_BYTES 32u /* letters of a link and of a cookie: 128 bits */
#define ACCESS_NAME_BYTES 16u
#define ACCESS_COOKIE_BYTES (ACCESS_NAME_BYTES + SCREEN_USER_BYTES_MAX + ACCESS_KEY_BYTES + 3)
#define ACCESS_DESKTOP "" /* the scope that opens everything; any other is a valid user name */

/* A new link's key, ended by zero. */
void access_new_link(const char *scope, char key[ACCESS_KEY_BYTES + 1]);

/* Use a link up, for a cookie as NAME=VALUE. False: it is none, was used or is too old. */
bool access_take_link(struct http_text key, char cookie[ACCESS_COOKIE_BYTES]);

/* Does the request have a cookie of exactly this scope? */
bool access_is_known(const struct http_request *request, const char *scope);

/* Is it for this machine, and from a page of ours if it says from where? */
bool access_is_local(const struct http_request *request);

#endif
