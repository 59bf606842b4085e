/* results: formats a workload's measurements as text and as JSON, and checks them against the limits. */
#include "cmd/netfault/account/account.h"
#include "cmd/netfault/trial/inside.h"

static const double million = 1e6;

enum { P50 = 500000, P99 = 990000, MOST = 1000000 };

/* --- Limits --- */

static const char *comma(const struct buf *b)
{
	return b->len ? ", " : "";
}

/* Three digits are enough: 444us, 3.46ms, 1.02s. */
static void put_time(struct buf *b, const char *before, uint64_t ns)
{
	static const struct { uint64_t ns; const char *name; } unit[] = { { 1000000000, "s" }, { 1000000, "ms" }, { 1000, "us" } };
	size_t i = 0;
	double value;

	while (i < 2 && ns < unit[i].ns)
		i++;
	value = (double)ns / (double)unit[i].ns;
	buf_printf(b, "%s%.*f%s", before, i == 2 || value >= 100 ? 0 : value >= 10 ? 1 : 2, value, unit[i].name);
}

static void check_time(struct buf *b, const char *which, uint64_t ns, uint64_t limit_ns)
{
	if (!limit_ns || ns <= limit_ns)
		return;
	buf_puts(b, comma(b));
	put_time(b, which, ns);
	put_time(b, " instead of ", limit_ns);
}

void results_passed(const struct maelstrom_results *r, const struct maelstrom_limits *l, struct buf *b)
{
	/* The limits apply to the propagation delay if the workload measures it, else to the latency. */
	const struct histogram *times = r->delay ? r->delay : r->latency;

	if (l->messages && r->messages * million > (double)l->messages)
		buf_printf(b, "%.2f messages per operation instead of %.6g", r->messages,
			   (double)l->messages / million);
	check_time(b, "median ", histogram_quantile(times, P50), l->median_ns);
	check_time(b, "max ", histogram_quantile(times, MOST), l->max_ns);
	if (r->availability * million < (double)l->availability)
		buf_printf(b, "%savailability %.4g%% instead of %.6g%%", comma(b), 100 * r->availability, (double)l->availability / 1e4);
}

/* --- Text --- */

static void put_row(struct buf *b, const char *what, const struct histogram *times)
{
	buf_printf(b, FAILURE_ROW, what);
	put_time(b, "median ", histogram_quantile(times, P50));
	put_time(b, ", p99 ", histogram_quantile(times, P99));
	put_time(b, ", max ", histogram_quantile(times, MOST));
	buf_putc(b, '\n');
}

void results_rows(const struct maelstrom_results *r, const struct trial *t, struct buf *b)
{
	const struct maelstrom_count *c = &r->count;

	buf_printf(b, FAILURE_ROW "%ju: %ju succeeded, %ju failed, %ju with an unknown outcome\n", "operations",
		   (uintmax_t)c->ops, (uintmax_t)c->ok, (uintmax_t)c->failed, (uintmax_t)c->unknown);
	if (!c->ops)
		return;                 /* nothing was measured */
	buf_printf(b, FAILURE_ROW "%.4g%%\n", "availability", 100 * r->availability);
	if (c->ok)
		put_row(b, "latency", r->latency);
	if (c->ok && r->delay)
		put_row(b, "propagation", r->delay);
	buf_printf(b, FAILURE_ROW "%.2f per operation, between nodes\n", "messages", r->messages);
	if (!t->is_settled)
		return;
	buf_printf(b, FAILURE_ROW, "coverage");
	account_put(t->net.trial.account, b);
	buf_putc(b, '\n');
}

/* --- JSON --- */

static void put_times(struct buf *b, const char *what, const struct histogram *times)
{
	buf_printf(b, ",\"%s\":{\"p50_us\":%.3f,\"p99_us\":%.3f,\"max_us\":%.3f}", what,
		   (double)histogram_quantile(times, P50) / 1e3, (double)histogram_quantile(times, P99) / 1e3,
		   (double)histogram_quantile(times, MOST) / 1e3);
}

void results_json(const struct maelstrom_results *r, const struct trial *t, const struct buf *why, struct buf *b)
{
	const struct maelstrom_count *c = &r->count;

	buf_printf(b, "{\"workload\":\"%s\",\"valid\":%s,\"why\":", t->name, t->report.failed ? "false" : "true");
	wire_put_string(b, why->at, why->len);
	buf_printf(b, ",\"seed\":%ju,\"nodes\":%zu,\"seconds\":%.3f,\"ops\":%ju,\"ok\":%ju,\"failed\":%ju,\"unknown\":%ju",
		   (uintmax_t)t->options.seed, t->options.nodes, (double)c->spent_ns / 1e9, (uintmax_t)c->ops,
		   (uintmax_t)c->ok, (uintmax_t)c->failed, (uintmax_t)c->unknown);
	buf_printf(b, ",\"availability\":%.6g,\"messages_per_op\":%.6g", r->availability, r->messages);
	put_times(b, "latency", r->latency);
	if (r->delay)
		put_times(b, "everywhere", r->delay);
	if (*t->report.anomaly)
		buf_printf(b, ",\"anomaly\":\"%s\",\"anomaly_ns\":%ju", t->report.anomaly,
			   (uintmax_t)t->report.at_ns);
	if (t->is_settled) {
		buf_puts(b, ",\"coverage\":");
		account_put_json(t->net.trial.account, b);
	}
	buf_puts(b, ",\"warnings\":[");
	buf_add(b, t->warnings.at, t->warnings.len);
	buf_puts(b, "]}\n");
}
