// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.topic;

import io.taffrail.model.config.TopicSetting;
import java.util.Iterator;
import java.util.stream.Stream;

/** Names of a topic's settings, for the Tab key. */
final class SettingNames implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
        return Stream.of(TopicSetting.values()).map(TopicSetting::key).iterator();
    }
}
