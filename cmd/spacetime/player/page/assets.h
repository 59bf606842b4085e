/* assets: the page's source files, as strings. */
#ifndef SPACETIME_PLAYER_ASSETS_H
#define SPACETIME_PLAYER_ASSETS_H

extern const char player_template[], player_scene_style[], player_page_style[], player_script[];

#endif
