// SPDX-License-Identifier: Apache-2.0
/**
 * This package has the commands that change the controllers' Raft group, and that report a lost
 * disk.
 */
package io.taffrail.cli.controller;
