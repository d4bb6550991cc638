/* The release number, defined only here. Included by the command, the nodes, the simulator and the
 * world.
 *
 * Raise PATCH for fixes, MINOR for features. What any release has stored opens for ever. Parts that
 * run together have this release or the previous one (docs/formats.md). */
#ifndef EIDOLON_RELEASE_H
#define EIDOLON_RELEASE_H

#define RELEASE_MAJOR 0
#define RELEASE_MINOR 18
#define RELEASE_PATCH 0

/* Of the release before this MINOR, whatever its patch. */
#define RELEASE_PREVIOUS_MAJOR 0
#define RELEASE_PREVIOUS_MINOR 17

#define RELEASE_WORDS_OF(major, minor, patch) #major "." #minor "." #patch
#define RELEASE_WORDS(major, minor, patch) RELEASE_WORDS_OF(major, minor, patch)
#define RELEASE_TEXT RELEASE_WORDS(RELEASE_MAJOR, RELEASE_MINOR, RELEASE_PATCH)
#define RELEASE_PREVIOUS_TEXT RELEASE_WORDS(RELEASE_PREVIOUS_MAJOR, RELEASE_PREVIOUS_MINOR, 0)

/* Assumed for a node that advertises no release. */
#define RELEASE_TEXT_FIRST "0.1"

#endif
