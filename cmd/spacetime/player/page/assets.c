/* assets: see assets.h. */
#include "cmd/spacetime/player/page/assets.h"

#define CONTENTS(file) ".incbin \"cmd/spacetime/player/page/" file "\"\n"
#define EMBED(name, contents) __asm__(".pushsection .rodata\n.global " #name "\n" #name ":\n" contents ".byte 0\n.popsection")

EMBED(player_template, CONTENTS("player.html"));
EMBED(player_scene_style, CONTENTS("scene.css"));
EMBED(player_page_style, CONTENTS("player.css"));
EMBED(player_script, CONTENTS("scene.js") CONTENTS("format.js") CONTENTS("draw.js") CONTENTS("player.js") CONTENTS("main.js"));
