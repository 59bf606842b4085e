/* assets: see assets.h. */
#include "cmd/spacetime/player/page/assets.h"

const char player_template[] = {
#embed "player.html" suffix(, 0)
};

const char player_scene_style[] = {
#embed "scene.css" suffix(, 0)
};

const char player_page_style[] = {
#embed "player.css" suffix(, 0)
};

const char player_script[] = {
#embed "scene.js" suffix(,)
#embed "format.js" suffix(,)
#embed "draw.js" suffix(,)
#embed "player.js" suffix(,)
#embed "main.js" suffix(, 0)
};
