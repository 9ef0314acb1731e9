// SPDX-License-Identifier: Apache-2.0
// Prints the public names of the Node package with their types. A new optional parameter only adds a line.
// Run it in the package's folder, after tsc.
import { existsSync, readFileSync } from "node:fs";
import ts from "typescript";

const entries = ["build/index.d.ts", "build/testing.d.ts"].filter(existsSync); // not every release has both
const { compilerOptions } = JSON.parse(readFileSync("tsconfig.json", "utf8"));
const program = ts.createProgram(entries, ts.convertCompilerOptionsFromJson(compilerOptions, ".").options);
const checker = program.getTypeChecker();

/** Prints a line for each alternative of a type. */
function printType(name, type) {
  for (const each of type.isUnion() ? type.types : [type]) {
    console.log(`${name}: ${checker.typeToString(each, undefined, ts.TypeFormatFlags.NoTruncation)}`);
  }
}

function printSignature(name, signature) {
  const required = signature.parameters.filter((each) => !checker.isOptionalParameter(each.valueDeclaration));
  console.log(`${name} requires ${required.length}`);
  signature.parameters.forEach((each, n) =>
    printType(`${name} takes at ${n}`, checker.getTypeOfSymbol(each)),
  );
  printType(`${name} returns`, signature.getReturnType());
}

function printValue(name, symbol) {
  const type = checker.getTypeOfSymbol(symbol);
  if (type.getCallSignatures().length === 0) printType(name, type);
  for (const signature of type.getCallSignatures()) printSignature(name, signature);
}

function isPublic(declaration) {
  return (
    declaration !== undefined &&
    !declaration.getSourceFile().fileName.includes("node_modules") &&
    !(declaration.name && ts.isPrivateIdentifier(declaration.name)) &&
    !(ts.getCombinedModifierFlags(declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier)
  );
}

function printMembers(prefix, type) {
  for (const member of type.getProperties().filter((each) => isPublic(each.declarations?.[0]))) {
    printValue(prefix + member.declarations[0].name.getText(), member);
  }
  for (const signature of type.getConstructSignatures().filter((each) => isPublic(each.declaration))) {
    printSignature(`${prefix}new`, signature);
  }
}

for (const path of Object.keys(JSON.parse(readFileSync("package.json", "utf8")).exports)) {
  console.log(`exports ${path}`);
}
const modules = entries.map((entry) => checker.getSymbolAtLocation(program.getSourceFile(entry)));
for (const item of modules.flatMap((each) => checker.getExportsOfModule(each))) {
  const symbol = item.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(item) : item;
  const type = checker.getDeclaredTypeOfSymbol(symbol);
  console.log(item.name);
  if (type.isClass()) printMembers(`${item.name} static `, checker.getTypeOfSymbol(symbol));
  if (type.isClassOrInterface()) printMembers(`${item.name}.`, type);
  else if (symbol.flags & ts.SymbolFlags.TypeAlias) printType(item.name, type);
  else printValue(item.name, symbol);
}
