# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Class caches for bin/taffrail, which sets java, classpath and jars first. Java maps a cache instead of reading and checking classes.
#
# A run records the classes that it loads. A background job at the lowest priority then adds them to the cache, so no command waits
# for that. A command is recorded until one of its runs adds next to nothing. Any failure only leaves the cache as it was.
#
#   taffrail/classes/ID/       one folder for each installation, build and Java
#     KIND.jsa                 the cache; KIND is node or commands
#     KIND.list                the classes in it
#     KIND.lock/               exists while a job runs
#     COMMAND.done             this command needs no further recording
# shellcheck disable=SC2154 # the variables of bin/taffrail

readonly CACHES_KEPT=4
readonly FEW_CLASSES=100         # not worth the seconds that it takes to write a cache
readonly RECORDING_TENTHS=100    # how long a job waits for a command that goes on running, such as a server
readonly ABANDONED_MINUTES=10
readonly LEAST_MEMORY_BYTES=$((2 << 30)) # writing needs 300 MiB, which must not cost a node in a container its life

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

has_memory_to_spare() {
  local file limit
  for file in /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes; do
    [[ -r $file ]] || continue
    read -r limit <"$file" || continue
    [[ $limit == max ]] || ((limit >= LEAST_MEMORY_BYTES)) || return 1
  done
}

# Takes the lock $1, unless a job has it. Removes the lock of a job that was killed, or lost with its machine.
lock_cache() {
  local owner=
  if [[ -d $1 ]]; then
    read -r owner <"$1/pid" || true
    if [[ -z $owner ]] || kill -0 "$owner"; then
      [[ -n $(find "$1" -prune -mmin "+$ABANDONED_MINUTES") ]] || return 1
    fi
    rm -rf "$1"
  fi
  mkdir "$1"
}

remove_old_caches() {
  local name
  # shellcheck disable=SC2012 # the names are numbers
  ls -t "${cache_folder%/*}" | tail -n "+$((CACHES_KEPT + 1))" | while read -r name; do
    rm -rf "${cache_folder%/*}/${name:?}"
  done
}

# Adds the classes that the process $3 records to the cache of the kind $1. $2 is its command.
extend_cache() {
  local cache=$cache_folder/$1 mark=$cache_folder/$2.done tenths=0 self
  work=$cache.lock # not local, because the trap runs after this function
  trap 'rm -rf "$work"' EXIT
  self=$(exec sh -c 'echo $PPID') # Bash 3 has no BASHPID
  echo "$self" >"$work/pid"
  while kill -0 "$3" && ((tenths++ < RECORDING_TENTHS)); do sleep 0.1; done
  [[ -s $work/loaded ]] || return 0
  renice -n 19 -p "$self" || true
  [[ -f $cache.jsa ]] || : >"$cache.list"
  # The last line may be incomplete. Ids differ between runs, and only classes of other loaders, which have a source, need them.
  sed -e '$d' -e '/ source: /d' -e 's/ id: [0-9]*$//' "$work/loaded" | cat "$cache.list" - | awk '!seen[$0]++' >"$work/list"
  if (($(wc -l <"$work/list") < $(wc -l <"$cache.list") + FEW_CLASSES)); then
    touch "$mark"
  elif env -u JAVA_TOOL_OPTIONS -u JDK_JAVA_OPTIONS -u _JAVA_OPTIONS \
    "$java" -Xshare:dump -XX:SharedClassListFile="$work/list" -XX:SharedArchiveFile="$work/jsa" -cp "$classpath" >"$cache.log" 2>&1; then
    sync "$work/jsa" # or a power failure could leave a cache with holes
    mv -f "$work/jsa" "$cache.jsa" # running programs keep the old file
    mv -f "$work/list" "$cache.list"
    remove_old_caches
  else
    touch "$mark" # another attempt would fail too, as on a Java without class sharing
  fi
}

# Closes all inherited files, because whoever waits for the end of a pipe, or for a lock, must not wait for the job.
detach() {
  local file
  exec </dev/null >/dev/null 2>&1
  for file in /dev/fd/*; do
    file=${file##*/}
    ((file < 3)) || eval "exec $file>&-"
  done
  cd /
}

# Adds the options that read the cache of the kind $1, and starts to record the command $2 if that is still needed.
use_class_cache() {
  local cache_folder
  find_cache_folder 2>/dev/null || return 0
  if [[ -f $cache_folder/$1.jsa ]]; then
    # Java ignores a cache that does not fit, and would say so among the output.
    options+=("-XX:SharedArchiveFile=$cache_folder/$1.jsa" "-Xlog:cds*=off")
    [[ $1 != node ]] || options+=(-XX:+VerifySharedSpaces) # a node must start also after damage to this file
  fi
  [[ $2 =~ ^[a-z-]{1,20}$ && ! -e $cache_folder/$2.done ]] && has_memory_to_spare || return 0
  lock_cache "$cache_folder/$1.lock" 2>/dev/null || return 0
  options+=("-XX:DumpLoadedClassList=$cache_folder/$1.lock/loaded")
  ( (detach && extend_cache "$1" "$2" $$) &) # not a child of Java, which would never collect it
}
