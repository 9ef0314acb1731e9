// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

/**
 * Example of {@code clients/examples}. Its commands run in a copy of its folder.
 *
 * @param table table that it fills
 * @param build command that follows the installation of the client package
 */
record Application(
        Toolchain toolchain,
        String folder,
        String group,
        String table,
        String build,
        String start) {
    static final Application SERVICE =
            new Application(
                    Toolchain.PYTHON,
                    "service",
                    "invoices",
                    "invoices",
                    "pip install -r requirements.txt",
                    "uvicorn main:app --no-access-log --port $PORT");
    static final Application SINK =
            new Application(
                    Toolchain.GO,
                    "sink",
                    "sink",
                    "orders",
                    "go vet . && go build -o sink .",
                    "./sink");
    static final Application WORKER =
            new Application(
                    Toolchain.NODE,
                    "worker",
                    "shipping",
                    "shipments",
                    "npm install",
                    "node main.mjs");
}
