#include "objects/world/screen/installation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/world/services/own_text.h"
#include "objects/world/services/places.h"

#define ENABLED SERVICES_UNITS "/multi-user.target.wants/" SCREEN_UNIT

bool screen_is_installed(void)
{
    return own_inode("/usr/lib/systemd/system/eidolon-screen@.service", true) != NULL;
}

bool screen_find_default_user(char name[SCREEN_USER_BYTES_MAX + 1])
{
    char *text = own_text_read(SCREEN_DEFAULT_USER, NULL);
    if (text == NULL)
        return false;
    const char *word = text + strspn(text, "\xef\xbb\xbf \t\r\n"); /* with a byte order mark */
    const size_t bytes = strcspn(word, " \t\r\n");
    const bool is_valid = screen_user_is_valid(word, bytes);
    if (is_valid)
        (void)snprintf(name, SCREEN_USER_BYTES_MAX + 1, "%.*s", (int)bytes, word);
    free(text);
    return is_valid;
}

bool screen_starts_at_boot(void)
{
    char name[SCREEN_USER_BYTES_MAX + 1], path[sizeof ENABLED + sizeof name];
    if (!screen_find_default_user(name))
        return false;
    (void)snprintf(path, sizeof path, ENABLED, name);
    return own_inode(path, true) != NULL;
}
