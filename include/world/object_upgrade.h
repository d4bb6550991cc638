/* How `eidolon object upgrade` stops the world's Python: words for the request `set`
 * (objects/world/port_settings.c), and the refusals that the command interprets. */
#ifndef EIDOLON_OBJECT_UPGRADE_H
#define EIDOLON_OBJECT_UPGRADE_H

/* Take a crash point, then end the interpreter. Without a crash point it continues. In a temporary
 * copy of the world, all interpreters just end. */
#define OBJECT_UPGRADE_BEGIN "python-stop"
/* Succeeds if it has ended for an upgrade that is not finished. */
#define OBJECT_UPGRADE_QUERY "python-stopped"
/* Let all sessions run again. The loss stays until `restored-N`, which implies this. */
#define OBJECT_UPGRADE_FINISH "python-resume"
/* Keep the present files for the processes that use them (objects/world/python/installation.h). */
#define OBJECT_UPGRADE_RETIRE "python-retire"
/* The same once the interpreter has ended; then remove the files, except the manifest. */
#define OBJECT_UPGRADE_CLEAR "python-clear"

#define OBJECT_UPGRADE_BUSY "an interpreter is still ending" /* repeat the request */
#define OBJECT_UPGRADE_NONE "no upgrade is under way"

/* The only session that runs during an upgrade. */
#define OBJECT_RESTORE_SESSION "eidolon-restore"

#endif
