/*
 * bands: the intervals in which faults were in force, from a trace (faultline-trace(5)).
 *
 * A client has its own clock. Its first request, which has msg_id 1, aligns the trace with that clock.
 */
#ifndef FORMAT_BANDS_H
#define FORMAT_BANDS_H

#include "lib/base/json/wire.h"

enum { BANDS_MAX = 4096, BAND_LABEL_BYTES = 80, BANDS_WHY_BYTES = 200 };

enum band_kind { BAND_PARTITION, BAND_LINK, BAND_DOWN, BAND_PAUSE, BAND_SKEW, BAND_DISK, BAND_KINDS };

extern const char *const band_kind_name[BAND_KINDS];

struct band {
	enum band_kind kind;
	double from_s, to_s;            /* seconds; HUGE_VAL: to the end */
	uint64_t id;
	char label[BAND_LABEL_BYTES];   /* PARTITION, LINK: the words of the order; else the node */
	char text[2 * BAND_LABEL_BYTES];        /* the whole fault, as `link n1>n2 loss=0.5` */
	bool unasked;                   /* DOWN: the node exited by itself */
	bool lost_files;                /* DOWN: unflushed writes were lost */
};

struct bands {
	struct band *band;
	size_t count, room;
	bool cut;                       /* there were more */
	bool calm;                      /* the last fault was a calm, so a killed node was stopped at the end */
	bool kills;                     /* the last order was a kill */
	double until_s;                 /* the trace's last line; HUGE_VAL: it has come to its end */
	uint64_t end_ns;                /* the last line, on the trace's clock */
	char options[4 * BAND_LABEL_BYTES];     /* the run's options for links, as ` --loss 5%` */
	double calm_s;                  /* when those ended, on the trace's clock; or HUGE_VAL */
};

/*
 * `src` sent its first request at first_s; NULL keeps the trace's clock. Returns 0, or -1 with the reason in `why`.
 * *data is false if the file cannot be read. A torn last line is skipped.
 */
__attribute__((warn_unused_result))
int bands_read(struct bands *, const char *path, const char *src, double first_s, char why[static BANDS_WHY_BYTES],
	       bool *data);
void bands_release(struct bands *);
/* Appends the fields of a fault as ` loss=0.5`, except those in `skipped`, which has the form `"type"id"`. */
void band_put_settings(struct buf *, struct wire_text fault, const char *skipped);

#endif
