// SPDX-License-Identifier: Apache-2.0

// Names prints the public names of the Go package with their types. Run it in the package's module.
package main

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"log"
	"os"
	"os/exec"
	"regexp"
	"strings"
)

// Callers do not depend on the names of parameters and results.
var parameterName = regexp.MustCompile(`(\(|, )\w+ `)

// A definition that has an internal type, such as that of an option, may change.
var internalName = regexp.MustCompile(`\btaffrail\.[a-z]`)

func main() {
	printPackage("taffrail.io/api/taffrail", "")
	if _, err := os.Stat("taffrailtest"); err == nil { // not every release has it
		printPackage("taffrail.io/api/taffrailtest", "taffrailtest.")
	}
}

func printPackage(path, prefix string) {
	pkg, err := importer.ForCompiler(token.NewFileSet(), "gc", compiled).Import(path)
	if err != nil {
		log.Fatal(err)
	}
	for _, name := range pkg.Scope().Names() {
		if !token.IsExported(name) {
			continue
		}
		switch object := pkg.Scope().Lookup(name).(type) {
		case *types.TypeName:
			printType(prefix+name, object.Type())
		case *types.Const:
			fmt.Println(prefix+name, "const", text(object.Type()), "=", object.Val())
		default:
			fmt.Println(prefix+name, text(object.Type()))
		}
	}
}

func compiled(path string) (io.ReadCloser, error) {
	list := exec.Command("go", "list", "-export", "-f", "{{.Export}}", path)
	list.Stderr = os.Stderr
	file, err := list.Output()
	if err != nil {
		return nil, err
	}
	return os.Open(strings.TrimSpace(string(file)))
}

func printType(name string, t types.Type) {
	if structure, ok := t.Underlying().(*types.Struct); ok {
		fmt.Println(name, "type struct")
		for field := range structure.Fields() {
			printMember(name, field)
		}
	} else if definition := text(t.Underlying()); internalName.MatchString(definition) {
		fmt.Println(name, "type")
	} else {
		fmt.Println(name, "type", definition)
	}
	for method := range types.NewMethodSet(t).Methods() {
		printMember(name, method.Obj())
	}
	for method := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		printMember("(*"+name+")", method.Obj())
	}
}

func printMember(owner string, member types.Object) {
	if member.Exported() {
		fmt.Println(owner+"."+member.Name(), text(member.Type()))
	}
}

func text(t types.Type) string {
	return parameterName.ReplaceAllString(types.TypeString(t, (*types.Package).Name), "$1")
}
