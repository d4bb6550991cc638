/* Bounds of a file stream, each with its reason. */
#ifndef OBJECTS_PROGRAMS_FILE_STREAM_LIMITS_H
#define OBJECTS_PROGRAMS_FILE_STREAM_LIMITS_H

enum {
    STREAM_PIECE_BYTES = 64 << 10,         /* fills a pipe; holds any attribute's value */
    STREAM_XATTR_BYTES_MAX = 128 << 10,    /* of one file: more than a world stores */
    WALK_DEPTH_MAX = 512,                  /* each level holds a descriptor, of usually 1,024 */
    STREAM_DEFERRED_BYTES_MAX = 256 << 20, /* for directories' attributes: about two million */
    STREAM_NOTICES_MAX = 20,
    STREAM_MESSAGE_BYTES = 768,
};

#endif
