// SPDX-License-Identifier: Apache-2.0
package io.taffrail.manual;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Check of the references to files in a source tree or an unpacked package. Not thread-safe. */
public final class Links {
    /** Folders of tools, and the data of a node that was started in the tree. */
    private static final Pattern NOT_OURS =
            Pattern.compile("(.*/)?(target|node_modules|\\.(?!ci$)[^/]+)|data");

    private static final Pattern URL = Pattern.compile("[a-z]+:.*");

    /** Path of a page without a leading {@code ../} or variable, and its anchor. */
    private static final Pattern NAMED_PAGE =
            Pattern.compile("(?<![\\w$-])((?:[\\w-]++/)*+[\\w-]++\\.md)\\b(#[\\w-]+)?");

    private final Path root;
    private final Map<Path, Set<String>> anchors = new HashMap<>();

    public Links(Path root) {
        this.root = root.toAbsolutePath().normalize();
    }

    /** Returns the paths of the files from the root, in order. */
    public List<String> files() throws IOException {
        List<String> files = new ArrayList<>();
        Files.walkFileTree(
                root,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes unused) {
                        return NOT_OURS.matcher(root.relativize(dir).toString()).matches()
                                ? FileVisitResult.SKIP_SUBTREE
                                : FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                        if (attributes.isRegularFile()) {
                            files.add(root.relativize(file).toString());
                        }
                        return FileVisitResult.CONTINUE;
                    }
                });
        return files.stream().sorted().toList();
    }

    /** Returns a message for each relative link of the Markdown files that leads nowhere. */
    public List<String> brokenLinks(List<String> files) throws IOException {
        List<String> broken = new ArrayList<>();
        for (String file : files.stream().filter(name -> name.endsWith(".md")).toList()) {
            for (String link : Page.read(root.resolve(file)).links()) {
                if (!URL.matcher(link).matches()) {
                    problem(root.resolve(file), link)
                            .ifPresent(why -> broken.add(file + ": " + link + " " + why));
                }
            }
        }
        return broken;
    }

    /**
     * Returns a message for each page or heading that the text of the files names, and that is
     * missing. A name may leave out folders: {@code operate/alerts.md} fits every path that ends
     * so.
     */
    List<String> missingPages(List<String> files) throws IOException {
        List<String> pages = files().stream().filter(file -> file.endsWith(".md")).toList();
        List<String> missing = new ArrayList<>();
        for (String file : files) {
            String text = Files.readString(root.resolve(file), ISO_8859_1);
            Matcher name = NAMED_PAGE.matcher(text.contains(".md") ? text : "");
            while (name.find()) {
                String anchor = Objects.requireNonNullElse(name.group(2), "");
                problemAmong(pages, name.group(1), anchor)
                        .ifPresent(why -> missing.add(file + ": " + name.group() + " " + why));
            }
        }
        return missing;
    }

    private Optional<String> problemAmong(List<String> pages, String name, String anchor)
            throws IOException {
        // A message may put the folder of the installation first.
        String end = "/" + name.replaceFirst(".*/docs/", "docs/");
        Optional<String> why = Optional.of("does not exist");
        for (String page : pages) {
            if (why.isPresent() && ("/" + page).endsWith(end)) {
                why = problem(root.resolve(page), anchor);
            }
        }
        return why;
    }

    private Optional<String> problem(Path from, String link) throws IOException {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? from : from.resolveSibling(parts[0]).normalize();
        if (!target.startsWith(root) || !Files.exists(target)) {
            return Optional.of("does not exist");
        }
        if (parts.length == 1 || !target.toString().endsWith(".md")) {
            return Optional.empty();
        }
        if (!anchors.containsKey(target)) {
            anchors.put(target, Page.read(target).anchors());
        }
        return anchors.get(target).contains(parts[1])
                ? Optional.empty()
                : Optional.of("names no heading");
    }
}
