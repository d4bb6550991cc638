#include "objects/session/screen.h"

#include <string.h>

#include "objects/session/picture.h"

#define POOL_SHARE 3 /* of the memory, for pictures; the rest is for drawing them */
#define BLOCK_BYTES 1020
#define MEMORY_ALIGNMENT 16

/* Pictures lie in chains of blocks. Block 0 stands for none. */
struct block {
    uint32_t next;
    char text[BLOCK_BYTES];
};

static struct block *blocks;
static uint32_t block_count, blocks_used; /* those behind were never used */
static uint32_t free_block;

void screens_init(void *memory, size_t bytes)
{
    size_t pool = bytes / POOL_SHARE & ~(size_t)(MEMORY_ALIGNMENT - 1);
    blocks = memory;
    block_count = (uint32_t)(pool / sizeof(struct block));
    blocks_used = 1;
    picture_init((char *)memory + pool, bytes - pool);
}

/* --- Pictures' memory ------------------------------------------------------------------------- */

static uint32_t take_block(void)
{
    uint32_t block = free_block;
    if (block != 0)
        free_block = blocks[block].next;
    else if (blocks_used < block_count)
        block = blocks_used++;
    return block;
}

static void drop_picture(struct screen *screen)
{
    for (uint32_t block = screen->picture, next; block != 0; block = next) {
        next = blocks[block].next;
        blocks[block].next = free_block;
        free_block = block;
    }
    screen->picture = screen->picture_bytes = 0;
    screen->flows = true;
    screen->revision++;
}

static bool keep_picture(struct screen *screen, const char *text, size_t bytes)
{
    uint32_t *link = &screen->picture;
    drop_picture(screen);
    for (size_t at = 0; at < bytes; at += BLOCK_BYTES) {
        uint32_t block = take_block();
        if (block == 0) {
            drop_picture(screen);
            return false;
        }
        size_t part = bytes - at < BLOCK_BYTES ? bytes - at : BLOCK_BYTES;
        memcpy(blocks[block].text, text + at, part);
        blocks[block].next = 0;
        *link = block;
        link = &blocks[block].next;
    }
    screen->picture_bytes = (uint32_t)bytes;
    return true;
}

size_t screen_picture(const struct screen *screen, size_t from, const char **piece)
{
    uint32_t block = screen->picture;
    if (from >= screen->picture_bytes)
        return 0;
    for (size_t skipped = from / BLOCK_BYTES; skipped > 0; skipped--)
        block = blocks[block].next;
    *piece = blocks[block].text + from % BLOCK_BYTES;
    size_t run = BLOCK_BYTES - from % BLOCK_BYTES, left = screen->picture_bytes - from;
    return left < run ? left : run;
}

/* --- What was said ---------------------------------------------------------------------------- */

void screen_begin(struct screen *screen, unsigned columns, unsigned rows)
{
    screen->flows = true;
    screen_resize(screen, columns, rows);
}

void screen_forget(struct screen *screen)
{
    drop_picture(screen);
}

uint64_t screen_start(const struct screen *screen)
{
    return screen->end < SESSION_REPLAY_BYTES ? 0 : screen->end - SESSION_REPLAY_BYTES;
}

size_t screen_piece(const struct screen *screen, uint64_t position, const char **piece)
{
    size_t offset = position % SESSION_REPLAY_BYTES;
    size_t run = SESSION_REPLAY_BYTES - offset;
    uint64_t left = screen->end - position;
    *piece = screen->text + offset;
    return left < run ? (size_t)left : run;
}

static char byte_at(const struct screen *screen, uint64_t position)
{
    return screen->text[position % SESSION_REPLAY_BYTES];
}

/* The beginning of the last `lines` lines, not before `start`; *found says how many there are. */
static uint64_t last_lines(const struct screen *screen, uint64_t start, unsigned lines,
                           unsigned *found)
{
    uint64_t line_start = screen->end;
    *found = 0;
    for (uint64_t position = screen->end; position > start && *found < lines; position--) {
        if (byte_at(screen, position - 1) == '\n') {
            line_start = position;
            ++*found;
        }
    }
    return line_start;
}

uint64_t screen_replay(const struct screen *screen, unsigned lines)
{
    uint64_t start = screen_start(screen);
    unsigned found;
    uint64_t line_start = last_lines(screen, start, lines, &found);
    /* The ring may start inside a line or an escape sequence: skip to the first whole line. */
    return found < lines && (start == 0 || found == 0) ? start : line_start;
}

/* --- Reading escape sequences ----------------------------------------------------------------- */

enum reading { TEXT, ESCAPE, CONTROL, STRING, STRING_ESCAPE };

struct reader {
    enum reading state;
    unsigned character_left; /* bytes of a UTF-8 character that are to come */
    bool zero;               /* the parameters are nothing but zeros */
    bool private;            /* they have a mark of their own */
    bool lines_only; /* nothing came but text, colours, and what moves and erases in a line */
    bool coloured;   /* colours or attributes are on */
};

static void end_control(struct reader *reader, char final)
{
    reader->state = TEXT;
    if (final == 'm' && !reader->private)
        reader->coloured = !reader->zero;
    else if (strchr("KCD", final) == NULL || reader->private)
        reader->lines_only = false;
}

static void read_text(struct reader *reader, char byte)
{
    unsigned char value = (unsigned char)byte;
    if (reader->character_left > 0 && (value & 0xc0) == 0x80)
        reader->character_left--;
    else
        reader->character_left = value >= 0xf0 ? 3 : value >= 0xe0 ? 2 : value >= 0xc0 ? 1 : 0;
    if (byte == '\x1b')
        reader->state = ESCAPE;
    else if (value < ' ' && strchr("\a\b\t\n\r", byte) == NULL)
        reader->lines_only = false;
}

static void read_byte(struct reader *reader, char byte)
{
    if (reader->state == TEXT) {
        read_text(reader, byte);
    } else if (byte == '\x18' || byte == '\x1a') {
        reader->state = TEXT;
    } else if (reader->state == STRING) {
        if (byte == '\a' || byte == '\x1b')
            reader->state = byte == '\a' ? TEXT : STRING_ESCAPE;
    } else if (byte == '\x1b') {
        reader->state = ESCAPE;
    } else if (reader->state == CONTROL) {
        if (byte >= '@')
            end_control(reader, byte);
        reader->zero = reader->zero && (byte == '0' || byte == ';');
        reader->private = reader->private || (byte < '0') || (byte >= '<' && byte < '@');
    } else if (byte == '[') {
        reader->state = CONTROL;
        reader->zero = true;
        reader->private = false;
    } else {
        reader->lines_only = false;
        if (byte != '\0' && strchr("]P_^X", byte) != NULL)
            reader->state = STRING;
        else if (byte < ' ' || byte > '/') /* else more of it comes */
            reader->state = TEXT;
    }
}

/* Read on from what the picture shows; returns up to where, at most `to`, characters and sequences
 * are whole. */
static uint64_t read_whole(const struct screen *screen, uint64_t to, struct reader *reader)
{
    uint64_t whole = screen->drawn;
    *reader = (struct reader){.lines_only = true};
    for (uint64_t position = screen->drawn; position < to; position++) {
        read_byte(reader, byte_at(screen, position));
        if (reader->state == TEXT && reader->character_left == 0)
            whole = position + 1;
    }
    return whole;
}

/* --- Drawing ---------------------------------------------------------------------------------- */

/* Output up to `to` for the terminal; of the lines that leave it the last ones are kept. */
static void feed_output(const struct screen *screen, uint64_t to)
{
    unsigned found, wanted = PICTURE_LINES_MAX + screen->rows;
    uint64_t kept = last_lines(screen, screen->drawn, wanted, &found);
    if (found < wanted)
        kept = screen->drawn;
    for (uint64_t position = screen->drawn; position < to;) {
        const char *piece;
        size_t bytes = screen_piece(screen, position, &piece);
        uint64_t end = position < kept && kept < to ? kept : to;
        if (bytes > end - position)
            bytes = (size_t)(end - position);
        picture_feed(piece, bytes, position >= kept);
        position += bytes;
    }
}

static bool draw(struct screen *screen, uint64_t to)
{
    const char *piece;
    size_t bytes;
    if (!picture_begin(screen->columns, screen->rows))
        return false;
    for (size_t at = 0; (bytes = screen_picture(screen, at, &piece)) > 0; at += bytes)
        picture_feed(piece, bytes, true);
    feed_output(screen, to);
    bool flows;
    bool kept = picture_text(&piece, &bytes, &flows) && keep_picture(screen, piece, bytes);
    picture_end();
    if (kept) {
        screen->flows = flows;
        screen->drawn = to;
    }
    return kept;
}

bool screen_draw(struct screen *screen)
{
    struct reader reader;
    uint64_t whole = read_whole(screen, screen->end, &reader);
    return whole == screen->drawn || draw(screen, whole);
}

void screen_resize(struct screen *screen, unsigned columns, unsigned rows)
{
    struct reader reader;
    uint64_t whole = read_whole(screen, screen->end, &reader);
    /* Lines flow into the new size. What was placed was placed in the old one. */
    if (!reader.lines_only)
        (void)draw(screen, whole);
    screen->columns = (uint16_t)(columns < UINT16_MAX ? columns : UINT16_MAX);
    screen->rows = (uint16_t)(rows < UINT16_MAX ? rows : UINT16_MAX);
}

/* Output up to `least` gives way: the picture has to show it, unless nothing but lines came, and so
 * many behind it that those have left the screen. */
static void give_way(struct screen *screen, uint64_t least)
{
    uint64_t most = least + SESSION_REPLAY_BYTES / 4; /* not again with the next line */
    struct reader reader;
    unsigned found;
    if (most > screen->end)
        most = screen->end;
    uint64_t cut = last_lines(screen, most, UINT32_MAX, &found);
    uint64_t whole = read_whole(screen, cut, &reader);
    if (screen->flows && reader.lines_only && !reader.coloured && whole == cut &&
        found > screen->rows) {
        drop_picture(screen);
        screen->drawn = cut;
        return;
    }
    whole = read_whole(screen, screen->end, &reader);
    if (whole >= least && draw(screen, whole))
        return;
    drop_picture(screen);
    screen->drawn = cut;
}

void screen_write(struct screen *screen, const char *text, size_t bytes)
{
    if (screen->end + bytes - screen->drawn > SESSION_REPLAY_BYTES)
        give_way(screen, screen->end + bytes - SESSION_REPLAY_BYTES);
    for (size_t i = 0; i < bytes; i++)
        screen->text[(screen->end + i) % SESSION_REPLAY_BYTES] = text[i];
    screen->end += bytes;
}
