# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Class caches for bin/taffrail, which sets java, classpath and jars first. Java maps a cache instead of reading and checking classes.
#
# A run records the classes that it loads. A background job at the lowest priority then adds them to the cache, so no command waits
# for that. A command is recorded until several of its runs have added next to nothing. Any failure only leaves the cache as it was.
#
#   taffrail/classes/ID/       one folder for each installation, build and Java
#     KIND.jsa                 the cache; KIND is node or commands
#     KIND.list                the classes in it
#     KIND.lock/               exists while a job writes the cache
#     run.PID/                 the recording of one run, until its job ends
#     COMMAND.runs             one character for each run that added nothing
# shellcheck disable=SC2154 # the variables of bin/taffrail

readonly CACHES_KEPT=4
readonly FEW_CLASSES=100 # not worth the seconds that it takes to write a cache
readonly ENOUGH_RUNS=5 # a single one may have ended early, as with a usage error
readonly RECORDING_TENTHS=100 # how long a job waits for a command that goes on running, such as a server
readonly ABANDONED_MINUTES=10
readonly LEAST_LIMIT_BYTES=$((2 << 30)) LEAST_FREE_KIB=$((1 << 20)) # writing needs 300 MiB, which must not cost a node its life

# Sets cache_folder, and creates it. Fails if the folder would belong to another user, as under sudo: a cache is code.
find_cache_folder() {
  local base=${XDG_CACHE_HOME:-${HOME:+$HOME/.cache}} nearest id
  [[ $base == /* && $base != *[:%]* ]] || return 1 # Java reads these characters in a path as a separator and a pattern
  nearest=$base/taffrail/classes
  until [[ -e ${nearest:-/} ]]; do nearest=${nearest%/*}; done
  [[ -O $nearest && -w $nearest ]] || return 1
  # Java only compares size and modification time, which two reproducible builds can share.
  # shellcheck disable=SC2012 # the output is not parsed
  id=$(LC_ALL=C TZ=UTC0 ls -Lcin "$java" "${jars[@]}" | cksum) || return 1
  cache_folder=$base/taffrail/classes/${id%% *}
  [[ -d $cache_folder ]] || (umask 077 && mkdir -p "$cache_folder") || return 1
  [[ -O $cache_folder ]]
}

# Looks at the machine, and at the limits of this container or systemd unit and of all above it.
has_memory_to_spare() {
  local group file limit
  [[ -r /proc/meminfo ]] || return 0
  (($(awk '/^MemAvailable:/ { print $2 }' /proc/meminfo) >= LEAST_FREE_KIB)) || return 1
  group=$(sed -n -E 's/^[0-9]+:(memory)?://p' /proc/self/cgroup | head -n 1)/
  while [[ $group == */* ]]; do
    group=${group%/*}
    for file in "/sys/fs/cgroup$group/memory.max" "/sys/fs/cgroup/memory$group/memory.limit_in_bytes"; do
      read -r limit <"$file" || continue
      [[ $limit == max ]] || ((limit >= LEAST_LIMIT_BYTES)) || return 1
    done
  done
}

remove_old_caches() {
  local name
  # shellcheck disable=SC2012 # the names are numbers
  ls -t "${cache_folder%/*}" | tail -n "+$((CACHES_KEPT + 1))" | while read -r name; do
    rm -rf "${cache_folder%/*}/${name:?}"
  done
}

# Writes the cache $1 with the classes of $work/list. Fails if that is impossible, as on a Java without class sharing.
write_cache() {
  env -u JAVA_TOOL_OPTIONS -u JDK_JAVA_OPTIONS -u _JAVA_OPTIONS \
    "$java" -Xshare:dump -XX:SharedClassListFile="$work/list" -XX:SharedArchiveFile="$work/jsa" -cp "$classpath" >"$1.log" 2>&1 || return 1
  sync "$work/jsa" || sync # or a power failure could leave a cache with holes
  mv -f "$work/jsa" "$1.jsa" # running programs keep the old file
  mv -f "$work/list" "$1.list"
  remove_old_caches
}

# Adds the classes that this script's process records in $work to the cache of the kind $1. $2 is the file that counts its runs.
extend_cache() {
  local cache=$cache_folder/$1 tenths=0
  renice -n 19 -p "$(exec sh -c 'echo $PPID')" # Bash 3 has no BASHPID
  while kill -0 $$ && ((tenths++ < RECORDING_TENTHS)); do sleep 0.1; done
  # These belonged to jobs that were killed.
  find "$cache_folder" -maxdepth 1 \( -name 'run.*' -o -name '*.lock' \) -mmin "+$ABANDONED_MINUTES" -exec rm -rf {} +
  [[ -s $work/loaded ]] && mkdir "$cache.lock" || return 0
  held=$cache.lock
  [[ -f $cache.jsa && -f $cache.list ]] || : >"$cache.list"
  # The last line may be incomplete. Ids differ between runs, and only classes of other loaders, which have a source, need them.
  sed -e '$d' -e '/ source: /d' -e 's/ id: [0-9]*$//' "$work/loaded" | cat "$cache.list" - | awk '!seen[$0]++' >"$work/list"
  if (($(wc -l <"$work/list") >= $(wc -l <"$cache.list") + FEW_CLASSES)); then
    has_memory_to_spare || return 0
    write_cache "$cache" || printf '%*s' $ENOUGH_RUNS '' >>"$2"
  elif [[ $1 != node ]] || ((tenths > RECORDING_TENTHS)); then # a node that cannot start may be tried any number of times
    printf . >>"$2"
  fi
}

# Closes all inherited files, because whoever waits for the end of a pipe, or for a lock, must not wait for the job.
detach() {
  local file
  exec </dev/null >/dev/null 2>&1
  for file in /dev/fd/*; do
    file=${file##*/}
    [[ ! $file =~ ^[0-9]+$ ]] || ((file < 3)) || eval "exec $file>&-"
  done
  cd / || exit
}

run_job() {
  set +e
  held=
  trap 'rm -rf ${held:+"$held"} "$work"' EXIT
  detach
  extend_cache "$@"
}

# Adds the options that read the cache of the kind $1, and starts to record the command $2 if that is still needed.
use_class_cache() {
  local cache_folder cache runs=
  find_cache_folder 2>/dev/null || return 0
  cache=$cache_folder/$1.jsa
  [[ -f $cache || ! -s $cache_folder/$1.list ]] || rm -f "$cache_folder/$1.list" "$cache_folder"/*.runs # somebody has deleted it
  [[ -f $cache ]] || cache=$cache_folder/node.jsa # it has most classes of a command too
  if [[ -f $cache ]]; then
    # Java ignores a cache that does not fit, and would say so among the output.
    options+=("-XX:SharedArchiveFile=$cache" "-Xlog:cds*=off")
    [[ $1 != node ]] || options+=(-XX:+VerifySharedSpaces) # a node must start also after damage to this file
  fi
  [[ $2 =~ ^[a-z-]{1,20}$ ]] || return 0
  IFS= read -r runs 2>/dev/null <"$cache_folder/$2.runs" || true
  work=$cache_folder/run.$$ # not local, because the job's trap needs it
  ((${#runs} < ENOUGH_RUNS)) && mkdir "$work" 2>/dev/null || return 0
  options+=("-XX:DumpLoadedClassList=$work/loaded" -XX:+DisplayVMOutputToStderr) # Java warns if it cannot write that
  (run_job "$1" "$cache_folder/$2.runs" &) # not a child of Java, which would never collect it
}
