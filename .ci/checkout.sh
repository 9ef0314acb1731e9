# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Copies the checkout, and tells which suites its changes need.

# Copies the files that git knows or would add. The clone has the history, from which tests build the releases.
copy_checkout() {
  git clone --quiet --shared --no-checkout . "$1"
  git -C "$1" reset --quiet
  git ls-files -z --cached --others --exclude-standard | while IFS= read -r -d '' file; do
    [[ ! -e $file ]] || printf '%s\0' "$file"
  done | tar -c --null -T - | tar -x -C "$1"
}

# Prints the files that differ from the commit $1, whether committed or not. A moved file has both of its names.
changed_files() {
  git -c core.quotePath=false diff --name-only --no-renames "$1" --
  git -c core.quotePath=false ls-files --others --exclude-standard
}

# Prints "REGEX SUITE..." for each path in .ci/paths.
suite_rules() {
  awk -F ': ' '/^[a-z]/ {
    count = split($2, paths, " ")
    for (i = 1; i <= count; i++) {
      path = paths[i]
      gsub(/\./, "[.]", path); gsub(/\*/, "[^/]*", path); gsub(/[{]/, "(", path); gsub(/[}]/, ")", path); gsub(/,/, "|", path)
      print "(^|/)" path "(/|$)", $1
    }
  }' .ci/paths
}

# Prints the tags of the tests in the files and folders that the arguments name.
tags_in() {
  { grep -r -h -s -E '^ *@Tag\("' "$@" || true; } | cut -d '"' -f 2
}

# Prints the suites that a change of the file $1 needs, or "all", among other words. $2 has the lines of suite_rules.
suites_for() {
  local regex suites known=
  case $1 in
    */src/test/java/*Test.java | */src/test/java/*IT.java) tags_in "$1" && return ;;
    */src/test/*) tags_in "${1%%/src/test/*}/src/test" && return ;; # any test of the module may use it
  esac
  while read -r regex suites; do
    [[ ! $1 =~ $regex ]] || { known=yes && echo "$suites"; }
  done <<<"$2"
  [[ -n $known ]] || echo all
}

# Prints "SUITE FILE" for each of the suites $2... that the changes since the commit $1 need, with the first such file.
suites_of_changes() {
  local rules file
  rules=$(suite_rules)
  changed_files "$1" | while IFS= read -r file; do
    echo "$(suites_for "$file" "$rules" | xargs) :$file"
  done | awk -v suites="${*:2}" 'BEGIN { count = split(suites, suite, " ") }
    {
      colon = index($0, ":")
      for (i = 1; i <= count; i++)
        if (!(i in file) && (" " substr($0, 1, colon)) ~ (" (all|" suite[i] ") ")) file[i] = substr($0, colon + 1)
    }
    END { for (i = 1; i <= count; i++) if (i in file) print suite[i], file[i] }'
}

# Extracts the latest release to where the tests look for it (ReleasedBuild), and prints that folder.
released_sources() {
  local commit home
  commit=$(<released-commit)
  home=${XDG_CACHE_HOME:-$HOME/.cache}/taffrail/released-$commit
  if [[ ! -e $home/pom.xml ]]; then
    rm -rf "$home" "$home.$$"
    mkdir -p "$home.$$"
    git archive "$commit" | tar -xm -C "$home.$$" || { rm -rf "$home.$$" && return 1; }
    mv "$home.$$" "$home"
  fi
  echo "$home"
}
