/* Where a world has its own command `eidolon`, and libeidolon. Both come with its Python
 * (objects/python/pack). */
#ifndef EIDOLON_OBJECT_COMMAND_H
#define EIDOLON_OBJECT_COMMAND_H

/* Not "eidolon": `pidof eidolon` is the documented way to find the interpreter. */
#define OBJECT_COMMAND "/usr/lib/eidolon/python/bin/eidolon-rpc"
#define OBJECT_PKG_CONFIG "/usr/lib/eidolon/python/libeidolon/lib/pkgconfig/eidolon.pc"

#endif
