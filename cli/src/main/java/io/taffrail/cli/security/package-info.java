// SPDX-License-Identifier: Apache-2.0
/** Commands that create and renew the certificates of a cluster, without a server. */
package io.taffrail.cli.security;
