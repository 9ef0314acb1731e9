# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Runs Maven with a time limit, and reads the reports of its tests.

export CI=true # a missing tool fails its test instead of skipping it
job=     # process group of the running Maven, with its test JVMs and their nodes
scratch= # temporary folder of its tests
judge=   # class path of the program that reads the reports, from compile_judge
first=   # the run whose failed classes are being repeated, if any

# Results of the latest maven_until. Verdict.java explains the verdicts, to which this file adds OUT_OF_TIME.
verdict='' good=0 bad=0 omitted=0 failed_classes=''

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

# Runs Maven, and sets the results above. Unless it passes, the files of its tests stay, and so does a copy of their
# reports.
#
#   $1   value of SECONDS at which the time is up
#   $2   name of the run. RUN.log receives a copy of the output, and ends with that of `times`. JudgeRun.java describes
#        the other files
#   ...  arguments of Maven
maven_until() {
  local deadline=$1 run=$2 code=0 is_late='' folder
  shift 2
  report_folders -exec rm -r {} +
  scratch=$(mktemp -d)
  chmod 755 "$scratch" # some tests run programs as another user
  : >"$run.log"
  set -m # gives the job its own process group
  (
    trap 'LC_ALL=C times >>"$run.log"' EXIT
    mvn --batch-mode --no-transfer-progress "-Dtest.tmpdir=$scratch" "$@" 2>&1 | tee "$run.log"
  ) </dev/null &
  job=$!
  set +m
  if await_process "$job" "$deadline"; then wait "$job" || code=$?; else code=124 is_late=yes; fi
  end_job keep-files
  mkdir -p "$run-reports" # the next run deletes the originals
  while IFS= read -r folder; do
    cp -R "$folder" "$(mktemp -d "$run-reports/$(basename "${folder%/target/*}").XXX")" || code=2
  done < <(report_folders -print)
  judge_run "$code" "$run"
  [[ -z $is_late ]] || verdict=OUT_OF_TIME
  [[ $verdict != PASSED && $verdict != EMPTY ]] || rm -rf "$scratch" "$run-reports" || true
  rmdir "$scratch" 2>/dev/null || true
}

# Sets the results of the run $2, which has ended with the exit code $1.
judge_run() {
  local line
  touch "$2-classes.txt" "$2-details.txt"
  line=$("${JAVA_HOME:+$JAVA_HOME/bin/}java" -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xlog:disable -cp "$judge" \
    io.taffrail.testsupport.reports.JudgeRun "$1" "$2" ${first:+"$first"}) || line="FAILED 0 0 0"
  # shellcheck disable=SC2034 # the scripts read them
  read -r verdict good bad omitted failed_classes <<<"$line"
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

# Applies the actions of find to each module's folder of reports.
report_folders() {
  find . -maxdepth 4 -path '*/target/surefire-reports' -prune "$@"
}

# Prints the CPU seconds of the Maven with the log $1, and of all processes that it waited for.
cpu_seconds() {
  awk -F '[ms ]' '/^[0-9]+m[0-9.]+s [0-9]+m[0-9.]+s$/ { sum = 60 * $1 + $2 + 60 * $4 + $5 } END { print int(sum) }' "$1"
}

# Prints the seconds that all cores together have been idle, or 0 on systems other than Linux.
idle_seconds() {
  awk -v ticks="$(getconf CLK_TCK)" '$1 == "cpu" { print int(($5 + $6) / ticks) }' /proc/stat 2>/dev/null || echo 0
}

# Prints what the compiler, the linters and other plugins found, from the log $1.
build_errors() {
  awk '/^\[(WARNING|ERROR)\] .*\.java/ || /^\[ERROR\] (Failed to execute goal|.*Could not transfer)/ { if (!seen[$0]++ && lines++ < 20) print substr($0, 1, 300) }' "$1"
}

clock() {
  printf '%d:%02d' $(($1 / 60)) $(($1 % 60))
}
