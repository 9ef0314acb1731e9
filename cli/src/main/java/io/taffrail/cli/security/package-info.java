// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the commands that create and renew a secured cluster's CA, certificates and
 * configuration files. They need no server.
 */
package io.taffrail.cli.security;
