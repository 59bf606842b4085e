/* tables: the logs and the registers of an animation, with one row per node.  Each is drawn at the origin. */
#ifndef SPACETIME_PLAYER_TABLES_H
#define SPACETIME_PLAYER_TABLES_H

#include "cmd/spacetime/player/page/film.h"

enum { TABLE_WIDTH = 460 };

double table_height(const struct layout *);
/* Returns how far long node names extend to the left of the origin. */
double table_overhang(const struct film *);
void table_write_logs(const struct film *);
void table_write_registers(const struct film *);

#endif
