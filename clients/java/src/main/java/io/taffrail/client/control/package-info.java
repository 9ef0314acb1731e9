// SPDX-License-Identifier: Apache-2.0
/** Admin calls over gRPC, and the conversion of their answers. Internal. */
package io.taffrail.client.control;
