/* Authentication of browsers.
 *
 * The cluster's owner requests a one-time link, valid for WEB_LINK_S. Opening it sets a cookie.
 * Beyond WEB_COOKIES_MAX, the least recently used cookie is revoked. Browsers share cookies across
 * ports, so each world uses its own cookie name.
 *
 * Links and cookies have a scope: the whole desktop, or the screen of one user. A browser keeps a
 * cookie for each scope.
 *
 * Other sites can make a browser send requests. So Host must be a loopback name (against DNS
 * rebinding), and a WebSocket's Origin must match it. */
#ifndef OBJECTS_WEB_ACCESS_H
#define OBJECTS_WEB_ACCESS_H

#include <stdbool.h>

#include "include/screen.h"
#include "objects/web/http.h"

#define ACCESS_KEY_BYTES 32u /* hex digits of a link or cookie: 128 bits */
#define ACCESS_NAME_BYTES 16u
#define ACCESS_COOKIE_BYTES (ACCESS_NAME_BYTES + SCREEN_USER_BYTES_MAX + ACCESS_KEY_BYTES + 3)
#define ACCESS_DESKTOP "" /* the scope that opens everything; any other is a valid user name */

/* Create a link, and return its NUL-terminated key. */
void access_new_link(const char *scope, char key[ACCESS_KEY_BYTES + 1]);

/* Redeem a link for a cookie, as NAME=VALUE. False: it is unknown, used or expired. */
bool access_take_link(struct http_text key, char cookie[ACCESS_COOKIE_BYTES]);

/* Does the request have a cookie of exactly this scope? */
bool access_is_known(const struct http_request *request, const char *scope);

/* Is Host a loopback name, and does Origin, if present, match it? */
bool access_is_local(const struct http_request *request);

#endif
