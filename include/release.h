/* The release that this source is: the one place where its number stands. Included by the command,
 * the nodes, the simulator and the world.
 *
 * Each release has a higher number than the one before: raise PATCH for fixes, MINOR for features.
 * What a released number stood for keeps working in every later one. */
#ifndef EIDOLON_RELEASE_H
#define EIDOLON_RELEASE_H

#define RELEASE_MAJOR 0
#define RELEASE_MINOR 11
#define RELEASE_PATCH 0

#define RELEASE_WORDS_OF(major, minor, patch) #major "." #minor "." #patch
#define RELEASE_WORDS(major, minor, patch) RELEASE_WORDS_OF(major, minor, patch)
#define RELEASE_TEXT RELEASE_WORDS(RELEASE_MAJOR, RELEASE_MINOR, RELEASE_PATCH)

/* A node that does not tell its release is of the first one. */
#define RELEASE_TEXT_FIRST "0.1"

#endif
