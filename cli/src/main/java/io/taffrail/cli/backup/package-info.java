/**
 * Commands for the recovery points of a whole cluster: {@code backup}, and {@code cluster restore}.
 */
package io.taffrail.cli.backup;
