#include "cluster-sim/command/state/rekey.h"

#include "cluster-sim/command/base/file.h"

#define KEYWORD "renew-keys"

enum { PREFIX_BYTES = 8, WORD_BYTES = 1 + 2 * PREFIX_BYTES };

/* With its newline. */
static size_t line_bytes(const char *line)
{
    const size_t bytes = strcspn(line, "\n");
    return bytes + (line[bytes] == '\n');
}

/* The line, or else the end of the text. */
static const char *find_line(const struct roster_draft *draft)
{
    const char *line = draft->secrets.settings;
    while (*line != 0 && (strcspn(line, " \n") != strlen(KEYWORD) ||
                          strncmp(line, KEYWORD, strlen(KEYWORD)) != 0)) {
        line += line_bytes(line);
    }
    return line;
}

static void format_word(const struct roster_draft *draft, unsigned node, char word[WORD_BYTES + 1])
{
    word[0] = ' ';
    format_hex(draft->head.nodes[node - 1].key, PREFIX_BYTES, word + 1);
}

bool rekey_begin(struct roster_draft *draft)
{
    char line[sizeof KEYWORD + ROSTER_NODES_MAX * WORD_BYTES] = KEYWORD;
    char *text = draft->secrets.settings;
    FOR_EACH_NODE (node, roster_members(&draft->head)) {
        format_word(draft, node, line + strlen(line));
    }
    const size_t bytes = strlen(line) + 1;
    if (strlen(text) - line_bytes(find_line(draft)) + bytes >= ROSTER_SETTINGS_BYTES) {
        return false;
    }
    rekey_end(draft);
    line[bytes - 1] = '\n';
    memmove(text + bytes, text, strlen(text) + 1);
    memcpy(text, line, bytes);
    return true;
}

void rekey_end(struct roster_draft *draft)
{
    char *text = draft->secrets.settings;
    while (rekey_is_pending(draft)) {
        char *line = text + (find_line(draft) - text);
        const size_t bytes = line_bytes(line), rest = strlen(line + bytes);
        memmove(line, line + bytes, rest);
        memset(line + rest, 0, bytes);
    }
}

bool rekey_is_pending(const struct roster_draft *draft)
{
    return *find_line(draft) != 0;
}

node_set rekey_nodes(const struct roster_draft *draft)
{
    const char *line = find_line(draft);
    node_set nodes = 0;
    FOR_EACH_NODE (node, roster_members(&draft->head)) {
        char word[WORD_BYTES + 1];
        format_word(draft, node, word);
        nodes |= memmem(line, line_bytes(line), word, WORD_BYTES) != NULL ? node_set_of(node) : 0;
    }
    return nodes;
}
