/* The frame rings of include/abi/abi.h from version 2 on: what a freeze may erase, so that it is
 * not replicated.
 *
 * - A receive slot may become zeros once receive_consumed has passed it.
 * - A produced transmit slot may become ABI_FRAME_ERASED_BYTES zeros, if the world has marked it as
 *   expendable. The frame is still sent at the commit, but not again after a resume. No kernel sends
 *   an erased frame, because it lacks the world's source address. */
#ifndef EIDOLON_ABI_RINGS_H
#define EIDOLON_ABI_RINGS_H

#include "include/abi/abi.h"

#define ABI_FRAME_EXPENDABLE ABI_FRAME_BYTES_MAX /* the index in `frame` of the mark, which is 1 */
#define ABI_FRAME_ERASED_BYTES 14u

#endif
