#!/bin/bash
# judge: applies the checks of cluster_simulate to the run in the current directory, as the --judge of a search.
#
#     judge.bash [--restart]
#
# netfault compares failures by the judge's last line, so that line names the kind of failure without the details of the run.
# shellcheck disable=SC1091,SC2034 # the library reads the variables
# shellcheck source=cmd/faultline/bats/faultline.bash
. "${BASH_SOURCE[0]%/*}/faultline.bash"
faultline_dir=$PWD faultline_is_search=1 faultline_restarts=${1:-}
message=$(faultline_check_simulation 2>&1) && exit 0
printf '%s\n' "$message"
faultline_kind_of_failure "$message"
exit 1
