#include "objects/session/places.h"

#include <stddef.h>

#include "objects/core/abi_calls.h"
#include "objects/core/limits.h"
#include "objects/session/input.h"
#include "objects/session/session.h"

#define NS_PER_MS 1000000ull

static struct place *places; /* newest last */
static unsigned sought;

static bool is_at_prompt(const struct thread *thread)
{
    return thread->state == THREAD_PARKED &&
           thread->awaited == session_input_event(thread->session);
}

/* Does a thread of the kind still end that gave way? One of a session does when it is back at its
 * prompt: then the session can make room. */
static bool somebody_leaves(enum thread_kind kind)
{
    for (struct thread *thread = threads_next(NULL); thread != NULL;
         thread = threads_next(thread)) {
        if (thread->gives_way && is_at_prompt(thread))
            thread->gives_way = false;
        if (thread->gives_way && thread->kind == kind)
            return true;
    }
    return false;
}

static bool keeps_waiting(const struct place *place)
{
    for (const struct thread *thread = threads_next(NULL); thread != NULL;
         thread = threads_next(thread)) {
        if (thread->state == THREAD_PARKED && thread->awaited == place->event)
            return true;
    }
    return false;
}

/* False: nobody gives way. */
static bool make_room(const struct place *seeker)
{
    struct place *leaving = NULL;
    for (struct place *place = places; place != NULL; place = place->next) {
        if (place->thread != NULL && place->thread->kind == seeker->user->kind &&
            (!seeker->alike || place->user == seeker->user) &&
            (leaving == NULL || place->heard_ns < leaving->heard_ns) && keeps_waiting(place))
            leaving = place;
    }
    if (leaving == NULL)
        return false;
    struct thread *thread = leaving->thread;
    thread->gives_way = true;
    leaving->user->give_way(leaving);
    thread->ending = thread->running;
    session_interrupt_thread(thread);
    return true;
}

/* The place gets its thread, or is refused, or waits on. */
static void look_for_thread(struct place *place, uint64_t now_ns)
{
    const struct place_user *user = place->user;
    place->alike = false;
    if (user->begin(place)) {
        sought--;
    } else if (!somebody_leaves(user->kind) && !make_room(place) && now_ns >= place->until_ns) {
        place_leave(place);
        user->refused(place);
    }
}

void place_seek(struct place *place, const struct place_user *user)
{
    uint64_t now_ns = abi_clock();
    *place = (struct place){
        .user = user, .heard_ns = now_ns, .until_ns = now_ns + PLACE_WAIT_MS * NS_PER_MS};
    struct place **link = &places;
    while (*link != NULL)
        link = &(*link)->next;
    *link = place;
    sought++;
    look_for_thread(place, now_ns);
}

void place_heard(struct place *place)
{
    place->heard_ns = abi_clock();
}

void place_leave(struct place *place)
{
    if (place->user == NULL)
        return;
    struct place **link = &places;
    while (*link != NULL && *link != place)
        link = &(*link)->next;
    *link = place->next;
    sought -= place->thread == NULL;
    place->user = NULL;
}

/* Who looks for a thread in this round, and has not yet; NULL: nobody. */
static struct place *next_seeker(uint32_t round)
{
    struct place *place = places;
    while (place != NULL && (place->thread != NULL || place->round == round))
        place = place->next;
    return place;
}

uint64_t places_poll(uint64_t now_ns)
{
    static uint32_t round;
    struct place *place;
    uint64_t due_ns = ABI_NEVER;
    if (sought == 0)
        return due_ns;
    round++;
    while ((place = next_seeker(round)) != NULL) { /* rescan: others may have left */
        place->round = round;
        look_for_thread(place, now_ns);
    }
    for (place = places; place != NULL; place = place->next) {
        if (place->thread == NULL && place->until_ns < due_ns)
            due_ns = place->until_ns;
    }
    return due_ns;
}
