/* What the command adds to the pax format, so that a world gets a stored file tree back exactly. */
#ifndef EIDOLON_TAR_EXTENSIONS_H
#define EIDOLON_TAR_EXTENSIONS_H

/* `MTIME,ATIME`: nanoseconds since 1970 modulo 2^64, which also covers earlier times. */
#define TAR_KEY_TIMES "EIDOLON.times"
/* The name of an extended attribute that contains `=`, a zero byte, and its value. */
#define TAR_KEY_XATTR "EIDOLON.xattr"

/* A member of this type has no data. As by FICLONERANGE, the existing file of its path gets pages
 * of the file of its link name, and keeps its size and times. Only its holes are filled. */
#define TAR_TYPE_CLONE 'C'
#define TAR_KEY_CLONE "EIDOLON.clone" /* `TO,FROM,COUNT`, in pages */
#define TAR_CLONE_PAGES_MAX 8192u     /* of one member: the world does nothing else meanwhile */

#endif
