#include "objects/programs/systemctl/accounts.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NAME, ID = 2, GROUP, MEMBERS = GROUP, HOME = 5, SHELL, FIELDS };

static const char *const paths[] = {[ACCOUNT_USER] = "/etc/passwd", [ACCOUNT_GROUP] = "/etc/group"};

struct reader {
    enum account_kind kind;
    FILE *file;
    int error;
    char *line;
    size_t room;
    char *fields[FIELDS]; /* "" for those that the line lacks */
};

bool account_read_id(const char *text, uint32_t *id)
{
    if (*text == 0 || text[strspn(text, "0123456789")] != 0)
        return false;
    unsigned long number = strtoul(text, NULL, 10);
    if (number < UINT32_MAX)
        *id = (uint32_t)number;
    return number < UINT32_MAX;
}

static struct reader reader_open(enum account_kind kind)
{
    FILE *file = fopen(paths[kind], "re");
    return (struct reader){
        .kind = kind, .file = file, .error = file == NULL && errno != ENOENT ? errno : 0};
}

static bool reader_next(struct reader *reader)
{
    if (reader->file == NULL)
        return false;
    if (getline(&reader->line, &reader->room, reader->file) < 0) {
        reader->error = feof(reader->file) ? 0 : errno;
        return false;
    }
    char *rest = reader->line, *end = rest + strcspn(rest, "\r\n");
    *end = 0;
    for (size_t i = 0; i < FIELDS; i++)
        reader->fields[i] = rest == NULL ? end : strsep(&rest, ":");
    return true;
}

static const char *reader_close(struct reader *reader)
{
    free(reader->line);
    if (reader->file != NULL)
        (void)fclose(reader->file);
    return reader->error == 0
               ? NULL
               : text_of("cannot read %s: %s", paths[reader->kind], strerror(reader->error));
}

const char *account_find(enum account_kind kind, const char *name, uint32_t id,
                         struct account *account)
{
    struct reader reader = reader_open(kind);
    const char *malformed = NULL;
    *account = (struct account){.name = NULL};
    while (account->name == NULL && malformed == NULL && reader_next(&reader)) {
        struct account entry = {.name = NULL};
        bool is_valid =
            account_read_id(reader.fields[ID], &entry.id) &&
            (kind != ACCOUNT_USER || account_read_id(reader.fields[GROUP], &entry.group));
        if (name == NULL ? !is_valid || entry.id != id : strcmp(reader.fields[NAME], name) != 0)
            continue;
        entry.name = text_of("%s", reader.fields[NAME]);
        entry.home = text_of("%s", reader.fields[HOME]);
        entry.shell = text_of("%s", reader.fields[SHELL]);
        if (is_valid)
            *account = entry;
        else
            malformed = text_of("the entry of `%s` in %s has no valid id", entry.name, paths[kind]);
    }
    const char *fault = reader_close(&reader);
    return fault != NULL ? fault : malformed;
}

const char *account_add_groups(const char *user, struct list *ids)
{
    struct reader reader = reader_open(ACCOUNT_GROUP);
    while (reader_next(&reader)) {
        uint32_t id;
        for (char *rest = reader.fields[MEMBERS]; rest != NULL;) {
            if (strcmp(strsep(&rest, ","), user) == 0 && account_read_id(reader.fields[ID], &id))
                list_add(ids, text_of("%u", id));
        }
    }
    return reader_close(&reader);
}
