# pairs: summarizes the samples of one subject and its peer.
#
#     awk -v metric=METRIC -v subject=SERVER -v peer=SERVER -f pairs.awk SAMPLES
#
# A sample is METRIC, SERVER, ROUND and VALUE, separated by tabs.  The output is the subject's median, the peer's median, and the
# median, lowest and highest of the rounds' ratios.  The exit status is 1 if no round has a ratio.

BEGIN { FS = "\t" }

$1 == metric && $2 == subject { of_subject[$3] = $4 }
$1 == metric && $2 == peer { of_peer[$3] = $4 }

END {
	for (round in of_subject) {
		if (!(of_peer[round] > 0))
			continue
		count++
		insert(subjects, of_subject[round])
		insert(peers, of_peer[round])
		insert(ratios, of_subject[round] / of_peer[round])
	}
	if (!count)
		exit 1
	print rounded(median(subjects)), rounded(median(peers)), rounded(median(ratios)), rounded(ratios[1]), rounded(ratios[count])
}

# Keeps the `count` elements of a list sorted.
function insert(list, x,    i)
{
	for (i = count; i > 1 && list[i - 1] > x + 0; i--)
		list[i] = list[i - 1]
	list[i] = x + 0
}

function median(list) { return (list[int((count + 1) / 2)] + list[int(count / 2) + 1]) / 2 }

function rounded(x)
{
	if (x >= 100)
		return sprintf("%.0f", x)
	if (x >= 10)
		return sprintf("%.1f", x)
	return sprintf(x >= 1 ? "%.2f" : "%.3f", x)
}
