/* assets: the page's source files, which the assembler embeds as strings.  The Makefile rebuilds assets.o when one changes. */
#ifndef SPACETIME_PLAYER_ASSETS_H
#define SPACETIME_PLAYER_ASSETS_H

extern const char player_template[], player_scene_style[], player_page_style[], player_script[];

#endif
