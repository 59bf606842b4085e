/* derive: passes each message between two nodes to the module that understands it, whether or not the message is shown. */
#ifndef SPACETIME_PLAYER_DERIVE_H
#define SPACETIME_PLAYER_DERIVE_H

#include "cmd/spacetime/player/derive/registers.h"

/* All zero, except for the scene, is empty. */
struct derivation {
	struct scene *scene;
	struct numbering names, links;
	struct replica **node;          /* by the number of its name */
	struct fragments *fragments;    /* by the number of their link */
	size_t node_room, link_room;
	struct registers registers;
};

void derive_add_node(struct derivation *, struct wire_text name, int process);
/* Returns nullptr if the name is not a node's. */
struct replica *derive_find_node(const struct derivation *, struct wire_text name);

void derive_sent(struct derivation *, struct wire_text src, struct wire_text dest, const struct fieldset *body);
void derive_delivered(struct derivation *, struct wire_text src, struct wire_text dest, const struct fieldset *body);
void derive_start(struct derivation *, struct wire_text name);
void derive_death(struct derivation *, struct wire_text name);
void derive_release(struct derivation *);

#endif
