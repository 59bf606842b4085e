/*
 * html: writes the player's page, which is player.html with its style, its script and the scene.
 *
 * The scene is one line of JSON, private to the page.  Its rows have the fields of the structs in scene.h:
 *
 *     settings   an object, with the processes and the constants that the script shares with C
 *     steps      [at_ns, play_ms, weight, caption]
 *     facts      [kind, process, key, from, number, colour, is_unproven, [text, text, text]]
 *     transits   [src, dest, sent, ended, colour, is_heartbeat, is_reply, [x1, y1, x2, y2, x0, y0], label, loss, json_bytes, json]
 *     pieces     distinct texts
 *
 * A browser's time to open the page is proportional to its size, and most captions and most fields of messages repeat.  So a
 * caption is the number of a piece, and `json` is a list of such numbers.
 */
#ifndef SPACETIME_PLAYER_HTML_H
#define SPACETIME_PLAYER_HTML_H

#include "cmd/spacetime/player/scene/layout.h"

#include <stdio.h>

enum { HTML_MESSAGE_BYTES_MAX = 64 << 10 };

void html_write(const struct scene *, const struct layout *, FILE *);

#endif
