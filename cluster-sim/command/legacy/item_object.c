/* Copies an object of a MicroPython world from a restore point into the running world. All else is
 * deleted from the temporary copy, and the rest is transferred as in a migration. Until it is
 * complete, the object has a name that no user can type. */
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/history/copy.h"
#include "cluster-sim/command/history/item.h"
#include "cluster-sim/command/legacy/item_object.h"
#include "cluster-sim/command/legacy/migration_objects.h"
#include "cluster-sim/command/legacy/migration_words.h"

enum { LISTED_MAX = 10 };

/* Both have `names` before them: those of a path. */
static const char single_out[] = "thing = root\n"
                                 "for name in names:\n"
                                 "    thing = thing[name]\n"
                                 "for name in list(root.keys()):\n"
                                 "    del root[name]\n"
                                 "root['\\0back'] = thing\n";
static const char give_name[] =
    "folder = root\n"
    "for name in names[:-1]:\n"
    "    if name not in folder:\n"
    "        folder[name] = Directory()\n"
    "    folder = folder[name]\n"
    "there = folder[names[-1]] if names[-1] in folder else Directory()\n"
    "if type(there) is not Directory or len(there) > 0:\n"
    "    raise ValueError('something else has taken that name meanwhile')\n"
    "folder[names[-1]] = root['\\0back']\n";
static const char tidy[] = "import eidolon\n"
                           "for name in '\\0back', '\\0renewal':\n"
                           "    if name in root:\n"
                           "        del root[name]\n"
                           "if '" MIGRATION_SESSION "' in eidolon.sessions():\n"
                           "    eidolon.stop('" MIGRATION_SESSION "')\n";

static enum outcome run_with_path(const struct cluster *cluster, const char *path,
                                  const char *source)
{
    char hex[2 * REMOTE_NAME_BYTES_MAX + 1], all[sizeof hex + sizeof give_name + 80];
    format_hex((const uint8_t *)path, strlen(path), hex);
    (void)snprintf(all, sizeof all,
                   "names = __import__('binascii').unhexlify('%s').decode().split('/')\n%s", hex,
                   source);
    return migration_ask(cluster, MIGRATION_SESSION, all, "get failed: the world reported");
}

/* The session that does it is one of its own, and leaves no name in another. */
static enum outcome tidy_up(const struct cluster *cluster)
{
    char source[sizeof tidy + 32];
    (void)snprintf(source, sizeof source, "exec(r'''%s''', {})", tidy);
    return migration_ask(cluster, "main", source, "get failed: the world reported");
}

static enum outcome write_now(const struct item_transfer *transfer,
                              struct migration_objects *objects)
{
    enum outcome outcome = migration_objects_write(transfer->now, objects);
    if (outcome == OUTCOME_OK) {
        outcome = run_with_path(transfer->now, transfer->to, give_name);
    }
    enum outcome tidied = tidy_up(transfer->now);
    if (outcome == OUTCOME_OK && objects->left_out > 0) {
        progress("%u objects in it live only in a running program, and are None:",
                 objects->left_out);
        migration_objects_report(objects, LISTED_MAX);
    }
    return outcome == OUTCOME_OK ? tidied : outcome;
}

enum outcome item_carry_object(const struct item_transfer *transfer)
{
    static struct migration_objects objects;
    enum outcome outcome = run_with_path(transfer->then, transfer->from, single_out);
    if (outcome != OUTCOME_OK) {
        return outcome;
    }
    outcome = migration_objects_read(transfer->then, MIGRATION_READ_ROOT, &objects);
    outcome = outcome == OUTCOME_OK ? copy_turn_to(transfer->now) : outcome;
    outcome = outcome == OUTCOME_OK ? write_now(transfer, &objects) : outcome;
    enum outcome turned = copy_turn_to(transfer->then); /* its file is there */
    migration_objects_free(&objects);
    return outcome == OUTCOME_OK ? turned : outcome;
}
