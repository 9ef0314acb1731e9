// SPDX-License-Identifier: Apache-2.0

package taffrail

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

const (
	fileVariable    = "TAFFRAIL_CLIENT_CONFIG"
	profileVariable = "TAFFRAIL_PROFILE"
)

var profileKeys = []string{"bootstrap", "tls-ca", "tls-cert", "tls-key", "token-file", "rack"}

// profile names a cluster, and the client's credentials and rack there.
type profile struct {
	addresses []string
	files     Credentials
	rack      string
}

// environment has the signature of os.LookupEnv.
type environment func(name string) (string, bool)

// get treats an empty variable as not set, because Compose and CI systems set variables so.
func (e environment) get(name string) string {
	if value, _ := e(name); strings.TrimSpace(value) != "" {
		return value
	}
	return ""
}

// resolve completes the caller's arguments as the command line does. An address without the name of
// a profile needs no more.
func resolve(bootstrap, name string, files Credentials, env environment) (found profile, err error) {
	found.addresses = strings.Split(bootstrap, ",")
	if bootstrap == "" || name != "" {
		if found, err = loadProfile(bootstrap, name, env); err != nil {
			return profile{}, err
		}
	}
	if found.files = files.or(found.files); (found.files.TLSCert == "") != (found.files.TLSKey == "") {
		return profile{}, errors.New("tls-cert and tls-key belong together: set both or none")
	}
	addresses := found.addresses
	for i := range addresses {
		addresses[i] = strings.TrimSpace(addresses[i])
		host, port, err := net.SplitHostPort(addresses[i])
		number, _ := strconv.Atoi(port)
		if err != nil || host == "" || strings.ContainsAny(host, "/ ") || number < 1 || number > 65535 {
			return profile{}, fmt.Errorf("expected host:port or [IPv6]:port, but found %q", addresses[i])
		}
	}
	return found, nil
}

// or takes the CAs and the identity from the first that has them. It never mixes two identities.
func (c Credentials) or(others Credentials) Credentials {
	ca := cmp.Or(c.TLSCA, others.TLSCA)
	if c == (Credentials{TLSCA: c.TLSCA}) {
		c = others
	}
	c.TLSCA = ca
	return c
}

func credentialsFrom(path func(key string) string) Credentials {
	return Credentials{path("tls-ca"), path("tls-cert"), path("tls-key"), path("token-file")}
}

func loadProfile(bootstrap, name string, env environment) (profile, error) {
	systemHome, _ := os.UserHomeDir() // without one, there is no usual file
	home := cmp.Or(env.get("HOME"), systemHome)
	usual := filepath.Join(cmp.Or(env.get("XDG_CONFIG_HOME"), filepath.Join(home, ".config")), "taffrail")
	file := profileFile{path: cmp.Or(env.get(fileVariable), filepath.Join(usual, "config.yaml"))}
	wanted := cmp.Or(name, env.get(profileVariable))
	err := file.read(wanted != "" || env.get(fileVariable) != "")
	_, hasDefault := file.profiles["default"]
	var stored map[string]string
	if err == nil && (wanted != "" || hasDefault) {
		stored, err = file.profile(cmp.Or(wanted, "default"))
	}
	override := env.get
	if name != "" { // the variables may belong to another cluster
		override = func(string) string { return "" }
	}
	address := cmp.Or(bootstrap, override("TAFFRAIL_BOOTSTRAP"))
	if err == nil && address == "" && wanted == "" {
		err = file.requireNoDoubt(env)
	}
	if err == nil && address == "" && stored != nil && stored["bootstrap"] == "" {
		err = fmt.Errorf("%s: the profile %q has no bootstrap", file.path, cmp.Or(wanted, "default"))
	}
	variables := credentialsFrom(func(key string) string {
		return override("TAFFRAIL_CLIENT_" + strings.ToUpper(strings.ReplaceAll(key, "-", "_")))
	})
	files := credentialsFrom(func(key string) string {
		if rest, isInHome := strings.CutPrefix(stored[key], "~/"); isInHome {
			return filepath.Join(home, rest)
		}
		if stored[key] == "" || filepath.IsAbs(stored[key]) {
			return stored[key]
		}
		return filepath.Join(filepath.Dir(file.path), stored[key])
	})
	return profile{
		addresses: strings.Split(cmp.Or(address, stored["bootstrap"], "localhost:9650"), ","),
		files:     variables.or(files),
		rack:      cmp.Or(strings.TrimSpace(override("TAFFRAIL_CLIENT_RACK")), stored["rack"]),
	}, err
}

type profileFile struct {
	path     string
	profiles map[string]map[string]yaml.Node
}

func (f *profileFile) read(required bool) error {
	text, err := os.ReadFile(f.path)
	if _, noEntry := os.Lstat(f.path); !required && errors.Is(noEntry, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot read the profiles: %w", err)
	}
	if err := yaml.Unmarshal(text, &f.profiles); err != nil {
		line := regexp.MustCompile(`line \d+: `).FindString(err.Error()) // the rest quotes the file, which may be a secret
		return fmt.Errorf("%s: %sexpected YAML with names of profiles, each with its keys below, and none repeated", f.path, line)
	}
	return nil
}

func (f *profileFile) profile(name string) (map[string]string, error) {
	nodes, exists := f.profiles[name]
	if !exists {
		return nil, fmt.Errorf("%s has no profile %q, only %q", f.path, name, slices.Sorted(maps.Keys(f.profiles)))
	}
	values := map[string]string{}
	for key, node := range nodes {
		if !slices.Contains(profileKeys, key) {
			return nil, fmt.Errorf("%s, profile %q: there is no key %q, only %q", f.path, name, key, profileKeys)
		}
		var text string
		var list []string
		if node.Decode(&text) != nil && (key != "bootstrap" || node.Decode(&list) != nil) {
			return nil, fmt.Errorf("%s, profile %q: %s must be text", f.path, name, key)
		}
		values[key] = strings.TrimSpace(text + strings.Join(list, ","))
	}
	return values, nil
}

// requireNoDoubt fails at any sign that another cluster was meant than the default one.
func (f *profileFile) requireNoDoubt(env environment) error {
	_, hasDefault := f.profiles["default"]
	hasOthers := len(f.profiles) > 1 || (len(f.profiles) == 1 && !hasDefault)
	for name, couldChoose := range map[string]bool{fileVariable: len(f.profiles) > 0, profileVariable: hasOthers} {
		if _, isSet := env(name); isSet && couldChoose && env.get(name) == "" {
			return fmt.Errorf("%s is empty, so it is unclear which cluster is meant", name)
		}
	}
	if hasDefault {
		return nil
	}
	needsDefault := env.get(fileVariable) != ""
	for name := range f.profiles {
		if _, err := f.profile(name); err != nil { // finds profiles that are one level too deep
			return err
		}
		needsDefault = needsDefault || strings.EqualFold(name, "default")
	}
	if needsDefault {
		_, err := f.profile("default")
		return err
	}
	misnamed := filepath.Join(filepath.Dir(f.path), "config.yml")
	if _, err := os.Stat(misnamed); err == nil && len(f.profiles) == 0 {
		return fmt.Errorf("%s is not read: rename it to config.yaml", misnamed)
	}
	return nil
}
