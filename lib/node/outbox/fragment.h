/*
 * fragment: the text of fragments and of their acknowledgments.  faultline-messages(7) describes the fields.
 *
 *     {"type":"fragment","stream":71,"seq":4,"lane":0,"offset":0,"bytes":90210,"data":"{'src':'n1',...","leads":true}
 *     {"type":"fragment_ok","stream":71,"receiver":35,"next":3,"ranges":[4,9]}
 */
#ifndef NODE_OUTBOX_FRAGMENT_H
#define NODE_OUTBOX_FRAGMENT_H

#include "lib/base/json/wire.h"
#include "lib/core/flow/flow.h"

/* Both append the fields of a body. */
void fragment_write(struct buf *, const struct flow_fragment *);
void fragment_write_ack(struct buf *, const struct flow_ack *);

/* Both return nullptr, or why the line is malformed.  The fragment's data is decoded into `data`. */
const char *fragment_parse(const struct wire_line *, struct flow_fragment *, struct buf *data);
const char *fragment_parse_ack(const struct wire_line *, struct flow_ack *);

/* The field `leads` of a fragment with data. */
void fragment_write_leads(struct buf *, bool leads);
bool fragment_parse_leads(const struct wire_line *);

#endif
