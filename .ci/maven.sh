# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Runs Maven with a time limit, and reads the reports of its tests.

export CI=true # a missing tool fails its test instead of skipping it
readonly OUT_OF_TIME=124
job=     # process group of the running Maven, with its test JVMs and their nodes
scratch= # temporary folder of its tests

die() {
  echo "$0: $*" >&2
  exit 2
}

# Ends the running Maven and all that it started, and removes the files and mounts of its tests.
end_job() {
  [[ -n $job ]] || return 0
  { kill -KILL -- "-$job" && wait "$job"; } 2>/dev/null || true
  job=
  if [[ -r /proc/mounts ]]; then
    awk -v folder="$scratch/" 'index($2, folder) == 1 { print $2 }' /proc/mounts | xargs -r umount --lazy
  fi
  [[ ${1:-} == keep-files ]] || rm -rf "$scratch" || true
}
trap end_job EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

# Waits until the process $1 has ended, or SECONDS has reached $2. Fails if it still runs.
await_process() {
  local start=$SECONDS
  while kill -0 "$1" 2>/dev/null; do
    ((SECONDS < $2)) || return 1
    if ((SECONDS - start < 10)); then sleep 0.2; else sleep 2; fi # each sleep is a process, and a run has thousands
  done
}

# Runs Maven, and returns its exit code or OUT_OF_TIME. Unless it passes, the files of its tests stay, and their reports
# are copied beside the log. The log ends with the output of `times`.
#
#   $1   value of SECONDS at which the time is up
#   $2   file that receives a copy of the output
#   ...  arguments of Maven
maven_until() {
  local deadline=$1 log=$2 code=0
  shift 2
  reports '*' -prune -exec rm -r {} +
  scratch=$(mktemp -d)
  chmod 755 "$scratch" # some tests run programs as another user
  set -m               # gives the job its own process group
  (
    trap 'LC_ALL=C times >>"$log"' EXIT
    mvn --batch-mode --no-transfer-progress "-Dtest.tmpdir=$scratch" "$@" 2>&1 | tee "$log"
  ) </dev/null &
  job=$!
  set +m
  if await_process "$job" "$deadline"; then wait "$job" || code=$?; else code=$OUT_OF_TIME; fi
  if ((code == 0)); then
    end_job
  else
    end_job keep-files
    mkdir -p "${log%.log}-reports" # the next run deletes the originals
    reports '*.txt' -exec cp {} "${log%.log}-reports" \;
  fi
  rmdir "$scratch" 2>/dev/null || true
  return $code
}

# Prints "MODULE CLASS" for the test classes that match the pattern $1, or that include tests named *Tests which do.
classes_matching() {
  local parts
  parts=$(files_matching "$1" --include='*Tests.java' | sed 's#.*/\(.*\)\.java#|(implements|extends|,|^ +) \1#' | tr -d '\n')
  files_matching "$1$parts" --include='*Test.java' --include='*IT.java' | sed 's#^\./##; s#/src/test/.*/\(.*\)\.java# \1#' | sort
}

files_matching() {
  grep -r -l -E "${@:2}" --exclude-dir=target --exclude-dir=node_modules --exclude-dir='.?*' -e "$1" . || true
}

# Applies the actions of find to the reports whose names match $1.
reports() {
  find . -maxdepth 5 -path '*/target/surefire-reports/*' -name "$@"
}

class_reports() {
  reports '*.txt' ! -name '*-output.txt' -exec cat {} +
}

# Prints the numbers of passed, failed and skipped tests.
test_counts() {
  class_reports | awk '/^Tests run:/ { all += $3; failed += $5 + $7; skipped += $9 }
    END { print all - failed - skipped, failed + 0, skipped + 0 }'
}

# Prints the time of each class, the slowest first.
class_times() {
  class_reports | awk '/^Tests run:/ { gsub(/,/, "", $12); sub(/.*\./, "", $NF); printf "%7d s  %s\n", $12, $NF }' | sort -rn
}

# Prints the CPU seconds of the Maven with the log $1, and of all processes that it waited for.
cpu_seconds() {
  awk -F '[ms ]' '/^[0-9]+m[0-9.]+s [0-9]+m[0-9.]+s$/ { sum = 60 * $1 + $2 + 60 * $4 + $5 } END { print int(sum) }' "$1"
}

# Prints the seconds that all cores together have been idle, or 0 on systems other than Linux.
idle_seconds() {
  awk -v ticks="$(getconf CLK_TCK)" '$1 == "cpu" { print int(($5 + $6) / ticks) }' /proc/stat 2>/dev/null || echo 0
}

reasons_to_skip() {
  reports 'TEST-*.xml' -exec sed -n 's/.*<skipped.*TestAbortedException: \(Assumption failed: \)*/    skipped: /p' {} + | sort -u
}

failures() {
  class_reports | awk '/<<< (FAILURE|ERROR)!/ { left = 12 } left-- > 0 && lines++ < 80 { print substr($0, 1, 300) }'
}

# Prints what the compiler, the linters and other plugins found, from the log $1.
build_errors() {
  awk '/^\[(WARNING|ERROR)\] .*\.java/ || /^\[ERROR\] Failed to execute goal/ { if (!seen[$0]++ && lines++ < 20) print substr($0, 1, 300) }' "$1"
}

clock() {
  printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}
