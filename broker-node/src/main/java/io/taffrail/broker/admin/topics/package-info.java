// SPDX-License-Identifier: Apache-2.0
/**
 * This package serves the methods of AdminService that create, describe, change and delete topics,
 * and that delete their oldest records. It has the checks and steps that need a broker, such as the
 * recovery point before a deletion ({@code TopicDeletion}). The controllers decide the change
 * itself, and {@code model.config} defines the settings of topics.
 */
package io.taffrail.broker.admin.topics;
