#include "cluster-sim/command/rootfs/python.h"

#include <archive_entry.h>
#include <string.h>

const struct command_option python_option = {"--python", "VERSION",
                                             .help = "the built-in Python: 3.11 or 3.13",
                                             .fallback = "3.11 for Debian 12, otherwise 3.13"};

enum outcome python_parse(const struct arguments *arguments, unsigned *minor)
{
    const char *text = arguments_option(arguments, &python_option);
    if (text != NULL && strcmp(text, "3.11") != 0 && strcmp(text, "3.13") != 0) {
        return outcome_fail(OUTCOME_USAGE, "--python takes 3.11 or 3.13, not `%s`", text);
    }
    *minor = text == NULL ? 0 : strcmp(text, "3.11") == 0 ? PYTHON_MINOR_OLD : PYTHON_MINOR;
    return OUTCOME_OK;
}

unsigned python_for_system(const char *debian_version, bool has_own)
{
    return strncmp(debian_version, "12.", 3) == 0 && !has_own ? PYTHON_MINOR_OLD : PYTHON_MINOR;
}

unsigned python_for_tar(struct stretch tar)
{
    char version[8] = "";
    bool has_own = false;
    struct archive_entry *entry;
    struct archive *archive = stretch_read_tar(&tar);
    for (int result; (result = archive_read_next_header(archive, &entry)) == ARCHIVE_OK ||
                     result == ARCHIVE_WARN;) {
        const char *name = archive_entry_pathname(entry);
        name = name == NULL ? "" : name + (strncmp(name, "./", 2) == 0 ? 2 : name[0] == '/');
        has_own |= strcmp(name, PYTHON_OF_IMAGE) == 0;
        if (strcmp(name, PYTHON_DEBIAN_VERSION) == 0) {
            const la_ssize_t bytes = archive_read_data(archive, version, sizeof version - 1);
            version[bytes > 0 ? bytes : 0] = 0;
        }
    }
    archive_read_free(archive);
    return python_for_system(version, has_own);
}

enum own_file python_archive(unsigned minor)
{
    return minor == PYTHON_MINOR_OLD ? OWN_FILE_PYTHON_OLD : OWN_FILE_PYTHON;
}
