/* `/ws`: the desktop's WebSocket (browsers.h). Each message is reassembled, then held until the
 * program reads it. */
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/core/limits.h"
#include "objects/core/threads.h"
#include "objects/session/exec.h"
#include "objects/web/browsers.h"
#include "objects/web/handlers.h"
#include "objects/web/provided.h"
#include "objects/web/state.h"

struct browser {
    struct web_place *place;
    bool whole; /* the message is */
    size_t bytes;
    char message[WEB_MESSAGE_BYTES_MAX];
};

/* --- The program ------------------------------------------------------------------------------ */

static void end_all(unsigned code, const char *sentence)
{
    web->program_runs = false;
    web->pause_ns = 0;
    for (struct web_place *place = web->places; place < web->places + WEB_BROWSERS_MAX; place++) {
        if (place->browser != NULL)
            socket_close(socket_of_state(place->browser), code, sentence);
        else
            *place = (struct web_place){.used = false};
    }
}

/* What it says is its session's, where one can look for it. */
static void named(void *client, const char *session)
{
    (void)client, (void)session;
}

static bool take_output(void *client, enum exec_stream stream, const char *text, size_t bytes)
{
    (void)client, (void)stream, (void)text, (void)bytes;
    return true;
}

static bool ended(void *client, int status)
{
    (void)client, (void)status;
    end_all(WEB_CLOSED_AGAIN, "the desktop's program has ended; `eidolon session show DIR desktop` "
                              "says why");
    return true;
}

static void refused(void *client, const char *reason)
{
    (void)client;
    end_all(WEB_CLOSED_REFUSED, reason);
}

KEPT(170)
static const struct exec_handler handler = {
    .named = named, .write = take_output, .ended = ended, .refused = refused};

static bool begin_program(const char **refusal)
{
    static const struct word name = {"desktop", 7};
    if (web->program_runs)
        return true;
    struct exec *exec = exec_open_own(name, strlen(browsers_program), &handler, NULL, refusal);
    web->program_runs = exec != NULL;
    web->given = NULL;
    if (exec != NULL)
        exec_feed(exec, browsers_program, strlen(browsers_program));
    return exec != NULL;
}

/* --- For the program -------------------------------------------------------------------------- */

const void *browsers_event(void)
{
    return web->places;
}

static void wake(void)
{
    threads_wake_all(browsers_event());
}

void browsers_poke(void)
{
    web->poked = true;
    wake();
}

/* The message that it had is done with: more may come. */
static void take_back(void)
{
    if (web->given == NULL)
        return;
    web->given->whole = false;
    web->given->bytes = 0;
    socket_resume(socket_of_state(web->given));
    web->given = NULL;
}

/* What the program has to hear of the place next. False: nothing. */
static bool look_at(struct web_place *place, struct browser_event *event)
{
    struct browser *browser = place->browser;
    bool whole = browser != NULL && browser->whole;
    if (!place->used || (place->came && browser != NULL && !place->ready && !whole))
        return false;
    event->number = (unsigned)(place - web->places) + 1;
    if (!place->came) {
        place->came = true;
        event->kind = BROWSER_CAME;
    } else if (browser == NULL) {
        *place = (struct web_place){.used = false};
        event->kind = BROWSER_GONE;
    } else if (place->ready) {
        place->ready = false;
        event->kind = BROWSER_READY;
    } else {
        web->given = browser;
        event->kind = BROWSER_MESSAGE;
        event->text = browser->message;
        event->bytes = browser->bytes;
    }
    return true;
}

uint64_t browsers_poll(uint64_t now_ns)
{
    if (web->pause_ns == 0 || web->pause_ns == ABI_NEVER || browsers_news() == web->news_seen)
        return ABI_NEVER;
    if (now_ns - web->waits_from_ns < web->pause_ns)
        return web->waits_from_ns + web->pause_ns;
    web->pause_ns = 0;
    browsers_poke();
    return now_ns;
}

static bool find_event(struct browser_event *event)
{
    *event = (struct browser_event){.kind = BROWSERS_POKED};
    if (web->poked) {
        web->poked = false;
        return true;
    }
    for (unsigned i = 0; i < WEB_BROWSERS_MAX; i++) {
        web->last_place = (web->last_place + 1) % WEB_BROWSERS_MAX;
        if (look_at(&web->places[web->last_place], event))
            return true;
    }
    return false;
}

bool browsers_next(uint64_t pause, struct browser_event *event)
{
    take_back();
    if (find_event(event)) {
        if (event->kind == BROWSERS_POKED) /* only then the program looks at everything */
            web->news_seen = browsers_news();
        web->pause_ns = 0;
        return true;
    }
    web->waits_from_ns = abi_clock();
    web->pause_ns = pause > 0 ? pause : 1;
    return false;
}

bool browsers_send(unsigned number, const char *text, size_t bytes)
{
    struct web_place *place =
        number >= 1 && number <= WEB_BROWSERS_MAX ? &web->places[number - 1] : NULL;
    if (place == NULL || place->browser == NULL)
        return false;
    struct socket *socket = socket_of_state(place->browser);
    /* `waits` stays set even if a later, shorter message fits. */
    if (!socket_send_message(socket, WEBSOCKET_TEXT, text, bytes)) {
        place->waits = true;
        return false;
    }
    socket_flush(socket);
    return true;
}

/* --- Socket callbacks ------------------------------------------------------------------------- */

static void begin(struct socket *socket, struct http_text query)
{
    struct browser *browser = socket_state(socket);
    struct web_place *place = web->places;
    const char *refusal = "too many browsers are open";
    (void)query;
    while (place < web->places + WEB_BROWSERS_MAX && place->used)
        place++;
    if (place == web->places + WEB_BROWSERS_MAX || !begin_program(&refusal)) {
        socket_close(socket, WEB_CLOSED_REFUSED, refusal);
        return;
    }
    browser->place = place;
    *place = (struct web_place){.browser = browser, .used = true};
    wake();
}

/* One byte more than fits, so that a fragment behind a full buffer is read and refused. */
static size_t room(const struct socket *socket)
{
    const struct browser *browser = socket_state(socket);
    return browser->whole ? 0 : sizeof browser->message - browser->bytes + 1;
}

static void take_message(struct socket *socket, const struct websocket_piece *piece)
{
    struct browser *browser = socket_state(socket);
    if (piece->kind != WEBSOCKET_TEXT || piece->bytes > sizeof browser->message - browser->bytes) {
        socket_close(socket, WEBSOCKET_TOO_LONG, "a message is no text, or too long");
        return;
    }
    memcpy(browser->message + browser->bytes, piece->data, piece->bytes);
    browser->bytes += piece->bytes;
    browser->whole = piece->last;
    if (piece->last)
        wake();
}

static void writable(struct socket *socket)
{
    struct web_place *place = ((struct browser *)socket_state(socket))->place;
    if (place == NULL || !place->waits || socket_room(socket) < WEB_MESSAGE_BYTES_MAX)
        return;
    place->waits = false;
    place->ready = true;
    wake();
}

static void gone(struct socket *socket)
{
    struct browser *browser = socket_state(socket);
    if (web->given == browser)
        web->given = NULL;
    if (browser->place == NULL)
        return;
    browser->place->browser = NULL;
    if (!web->program_runs)
        *browser->place = (struct web_place){.used = false};
    wake();
}

KEPT(171)
const struct socket_handler handler_browser = {.path = "/ws",
                                               .state_bytes = sizeof(struct browser),
                                               .message_bytes_max = WEB_MESSAGE_BYTES_MAX,
                                               .begin = begin,
                                               .room = room,
                                               .take = take_message,
                                               .writable = writable,
                                               .gone = gone};
