// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.monitoring;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Metrics that a node serves, read from its page {@code /metrics}.
 *
 * @param families metrics by name
 * @param samples names of all time series, such as {@code taffrail_flush_latency_seconds_bucket}
 */
public record MetricsPage(Map<String, Family> families, Set<String> samples) {
    /** Metrics of the JVM that the catalogue names. The others depend on the JDK. */
    private static final Set<String> OF_THE_JVM =
            Set.of(
                    "jvm_buffer_memory_used_bytes",
                    "jvm_gc_pause_seconds",
                    "jvm_memory_max_bytes",
                    "jvm_memory_used_bytes",
                    "jvm_threads_live_threads",
                    "process_cpu_usage",
                    "process_files_max_files",
                    "process_files_open_files",
                    "process_uptime_seconds");

    private static final Pattern LINE =
            Pattern.compile("# (HELP|TYPE) (\\S+) (.*)|([a-z0-9_]+)(?:\\{(.*)})? \\S+");
    private static final Pattern LABEL = Pattern.compile("([a-z_]+)=\"(?:[^\"\\\\]|\\\\.)*\",?");

    /** Name, type and help text of a metric, with the labels of its samples. */
    public record Family(String name, String help, String type, Set<String> labels) {
        private String row() {
            List<String> quoted = labels.stream().map(label -> "`" + label + "`").toList();
            return "| `%s` | %s | %s | %s | %s |%n"
                    .formatted(name, type, unit(), String.join(", ", quoted), help);
        }

        private String unit() {
            for (String unit : List.of("seconds", "bytes", "records", "entries")) {
                if (Pattern.compile("_" + unit + "(_total|_max)?$").matcher(name).find()) {
                    return unit;
                }
            }
            return "";
        }
    }

    /** Parses Prometheus' text format. */
    public static MetricsPage parse(String text) {
        Map<String, Family> families = new TreeMap<>();
        Set<String> samples = new TreeSet<>();
        String help = "";
        Family last = null;
        for (String line : text.lines().toList()) {
            Matcher matcher = LINE.matcher(line);
            if (!matcher.matches()) {
                throw new AssertionError("not a metric: " + line);
            }
            if ("HELP".equals(matcher.group(1))) {
                help = matcher.group(3).strip();
            } else if ("TYPE".equals(matcher.group(1))) {
                last = new Family(matcher.group(2), help, matcher.group(3), new TreeSet<>());
                families.put(last.name(), last);
                help = "";
            } else {
                samples.add(matcher.group(4));
                last.labels().addAll(labels(matcher.group(5)));
            }
        }
        return new MetricsPage(families, samples);
    }

    private static List<String> labels(String text) {
        List<String> names = new ArrayList<>();
        Matcher matcher = LABEL.matcher(text == null ? "" : text);
        while (matcher.find()) {
            if (!matcher.group(1).equals("le")) {
                names.add(matcher.group(1));
            }
        }
        return names;
    }

    /**
     * Returns the labels of a time series, such as {@code taffrail_flush_latency_seconds_bucket}.
     */
    Set<String> labelsOf(String sample) {
        Family family = families.get(sample);
        if (family == null) {
            family = families.get(sample.replaceFirst("_(bucket|sum|count)$", ""));
        }
        Set<String> labels = new TreeSet<>(family == null ? Set.of() : family.labels());
        if (sample.endsWith("_bucket")) {
            labels.add("le");
        }
        return labels;
    }

    /** Returns the table of the catalogue, in Markdown. */
    String catalogue() {
        return catalogue(name -> name.startsWith("taffrail_") || OF_THE_JVM.contains(name));
    }

    /** Returns a table of the metrics with these names, in Markdown. */
    public String catalogue(Predicate<String> listed) {
        StringBuilder table =
                new StringBuilder(
                        """
                        | name | type | unit | labels | meaning |
                        | --- | --- | --- | --- | --- |
                        """);
        families.values().stream()
                .filter(each -> listed.test(each.name()))
                .forEach(each -> table.append(each.row()));
        return table.toString();
    }
}
