#include "objects/world/services/environment.h"

#include <assert.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/world/services/limits.h"
#include "objects/world/services/own_text.h"
#include "objects/world/services/places.h"
#include "objects/world/services/text_form.h"

/* NOLINTNEXTLINE(misc-redundant-expression): two bounds that must agree */
static_assert(OWN_TEXT_BYTES_MAX == TEXT_BYTES_MAX, "services and shells accept the same files");

/* In place. Returns what is wrong, or NULL. */
static const char *pack_variables(char *text, unsigned *count)
{
    char *kept = text, *rest = text, end = text_line_end(text);
    for (const char *variable; (variable = text_take_variable(&rest, end)) != NULL; (*count)++) {
        size_t bytes = strlen(variable) + 1;
        if (*count == SERVICES_VARIABLES_MAX || bytes > SERVICES_VARIABLE_BYTES_MAX)
            return SERVICES_VARIABLES_FAULT;
        memmove(kept, variable, bytes);
        kept += bytes;
    }
    return NULL;
}

char *environment_read(unsigned *count, const char **fault)
{
    size_t bytes;
    const struct inode *inode = own_inode(SERVICES_ENVIRONMENT, true);
    char *text = own_text_read(SERVICES_ENVIRONMENT, &bytes);
    *count = 0;
    if (text != NULL)
        *fault = text_fault(text, bytes);
    else if (inode == NULL || S_ISCHR(inode->mode)) /* a link to /dev/null is an empty file */
        *fault = NULL;
    else if (!S_ISREG(inode->mode))
        *fault = "it is not a regular file";
    else
        *fault = inode->size > OWN_TEXT_BYTES_MAX ? TEXT_TOO_LONG : "the world's memory is full";
    if (text != NULL && *fault == NULL)
        *fault = pack_variables(text, count);
    if (*fault == NULL)
        return text;
    free(text);
    *count = 0;
    return NULL;
}
