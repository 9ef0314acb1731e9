// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.reports;

import io.taffrail.testsupport.reports.TestCase.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilder;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;
import org.xml.sax.helpers.DefaultHandler;

/** Parser of the files that Surefire writes. Not thread-safe. */
final class ReportFiles {
    /**
     * Surefire writes these beside the XML report. Output outside of classes has the name "null".
     */
    private static final Pattern TEXT_OF_CLASS =
            Pattern.compile("(io\\.taffrail\\.[\\w.]+?)(\\$.*|-output)?\\.txt");

    private final List<TestCase> tests = new ArrayList<>();
    private final Map<String, Double> seconds = new TreeMap<>();
    private final List<String> problems = new ArrayList<>();
    private final DocumentBuilder parser;

    private ReportFiles() {
        try {
            parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
        } catch (ParserConfigurationException e) {
            throw new IllegalStateException(e);
        }
        parser.setErrorHandler(new DefaultHandler()); // throws without printing
    }

    /** Reads all reports in a folder and below it. */
    static Reports read(Path folder) throws IOException {
        ReportFiles reader = new ReportFiles();
        try (Stream<Path> files = Files.walk(folder)) {
            files.sorted().forEach(reader::add);
        }
        return new Reports(reader.tests, reader.seconds, reader.problems);
    }

    private void add(Path file) {
        String name = file.getFileName().toString();
        Matcher text = TEXT_OF_CLASS.matcher(name);
        if (text.matches()
                && !Files.exists(file.resolveSibling("TEST-" + text.group(1) + ".xml"))) {
            problems.add(text.group(1) + " has started, but has no XML report beside " + file);
        } else if (name.startsWith("TEST-") && name.endsWith(".xml")) {
            try {
                addClass(parser.parse(file.toFile()).getDocumentElement());
            } catch (IOException | SAXException | NumberFormatException e) {
                problems.add("cannot read " + file + ": " + e.getMessage());
            }
        }
    }

    private void addClass(Element suite) {
        String className = suite.getAttribute("name").replaceFirst("\\$.*", "");
        seconds.merge(className, Double.parseDouble(suite.getAttribute("time")), Double::sum);
        List<TestCase> cases =
                elements(suite, "testcase").map(test -> testCase(className, test)).toList();
        tests.addAll(cases);
        int failures =
                Integer.parseInt(suite.getAttribute("failures"))
                        + Integer.parseInt(suite.getAttribute("errors"));
        if (failures > 0 && cases.stream().noneMatch(test -> test.result() == Result.FAILED)) {
            problems.add("the report of " + className + " counts failures, but names none");
        }
    }

    private static TestCase testCase(String className, Element test) {
        String name = test.getAttribute("classname") + "." + test.getAttribute("name");
        // Surefire takes a failure for a flake if another test with the same name has passed.
        List<Trace> failures =
                traces(
                        test,
                        "failure",
                        "error",
                        "flakyFailure",
                        "flakyError",
                        "rerunFailure",
                        "rerunError");
        if (!failures.isEmpty()) {
            return new TestCase(className, name, Result.FAILED, failures);
        }
        List<Trace> skips = traces(test, "skipped");
        return new TestCase(
                className, name, skips.isEmpty() ? Result.PASSED : Result.SKIPPED, skips);
    }

    private static List<Trace> traces(Element test, String... tags) {
        return Stream.of(tags)
                .flatMap(tag -> elements(test, tag))
                .map(each -> new Trace(each.getAttribute("message"), each.getTextContent().strip()))
                .toList();
    }

    private static Stream<Element> elements(Element parent, String tag) {
        NodeList nodes = parent.getElementsByTagName(tag);
        return IntStream.range(0, nodes.getLength()).mapToObj(i -> (Element) nodes.item(i));
    }
}
