#include "objects/programs/libeidolon/error.h"

#include <errno.h>
#include <string.h>

json_t *eidolon_fail(struct eidolon_error *error, int code, const char *format, ...)
{
    struct eidolon_error made = {.code = code}; /* an argument may point into `error` */
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(made.message, sizeof made.message, format, arguments);
    va_end(arguments);
    *error = made;
    return NULL;
}

void error_from_errno(struct eidolon_error *error, const char *action, const char *path)
{
    int code = EIDOLON_GONE;
    if (errno == EACCES || errno == EPERM || errno == EROFS)
        code = EIDOLON_DENIED;
    if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOSPC || errno == EAGAIN)
        code = EIDOLON_LIMIT;
    eidolon_fail(error, code, "cannot %s %.800s: %s", action, path, strerror(errno));
}
