// SPDX-License-Identifier: Apache-2.0
/**
 * Reader of Surefire's XML reports, which tells the scripts in {@code .ci} whether a run of Maven
 * has passed, has failed, or may be repeated. They compile this package by itself before Maven
 * runs, so it may use only the JDK.
 */
package io.taffrail.testsupport.reports;
