/* Several documents as one: `extends`, override files, !reset and !override.
 *
 * Mappings are merged by key and lists are joined; a command replaces the earlier one. Duplicates
 * in a joined list are left to the code that reads it. */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_MERGE_H
#define EIDOLON_COMMAND_COMPOSE_FILE_MERGE_H

#include "cluster-sim/command/compose/file/item.h"

/* Interpolate the documents of the list, which is used up, and merge them in order. Returns a
 * mapping without tags or `extends`, whose services have the forms of forms.h. */
struct item *merge_documents(struct item *documents);

#endif
