# pairs: summarizes the samples of one subject and its peer.
#
#     awk -v metric=METRIC -v subject=SERVER -v peer=SERVER -f pairs.awk SAMPLES
#
# A sample is METRIC, SERVER, ROUND and VALUE, separated by tabs.  The output is the subject's value, the peer's value and their
# ratio in the round with the median ratio, and then the lowest and highest ratio.  Of two middle rounds, the one with the lower
# ratio counts, so use an odd number.  The exit status is 1 if no round has a ratio.

BEGIN { FS = "\t" }

$1 == metric && $2 == subject { of_subject[$3] = $4 + 0 }
$1 == metric && $2 == peer { of_peer[$3] = $4 + 0 }

END {
	for (round in of_subject)
		if (of_peer[round] > 0)
			insert(round)
	if (!count)
		exit 1
	median = rounds[int((count + 1) / 2)]
	print rounded(of_subject[median]), rounded(of_peer[median]), rounded(ratio(median)),
		rounded(ratio(rounds[1])), rounded(ratio(rounds[count]))
}

function ratio(round) { return of_subject[round] / of_peer[round] }

# Keeps the rounds sorted by their ratios.
function insert(round,    i)
{
	for (i = ++count; i > 1 && ratio(rounds[i - 1]) > ratio(round); i--)
		rounds[i] = rounds[i - 1]
	rounds[i] = round
}

function rounded(x)
{
	if (x >= 100)
		return sprintf("%.0f", x)
	if (x >= 10)
		return sprintf("%.1f", x)
	return sprintf(x >= 1 ? "%.2f" : "%.3f", x)
}
